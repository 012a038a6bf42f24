#!/usr/bin/env bash
# The HBase side of `bin/sluice benchmark visible --peer benchmarks/hbase`, which builds this module, and runs this script in a
# temporary directory. ExternalStoreRunner documents the arguments.
set -euo pipefail

target=$(dirname "${BASH_SOURCE[0]}")/target
if [ ! -f "$target/classpath.txt" ]; then
  echo 'the HBase peer is not built: run bin/sluice benchmark visible --peer benchmarks/hbase' >&2
  exit 1
fi

# Hadoop and HBase use these internals of the JDK.
options=(--add-opens=java.base/{java.{io,lang,lang.reflect,math,net,nio,util,util.concurrent},jdk.internal.{misc,ref},sun.nio.ch}"=ALL-UNNAMED")
options+=(--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow)
[ "${1:-}" = tsv ] || options+=(-Xms6g -Xmx6g -XX:+UseG1GC -XX:+AlwaysPreTouch)
work=$PWD/hbase-peer
rm -rf "$work"
mkdir "$work"
exec "${JAVA_HOME:+$JAVA_HOME/bin/}java" "${options[@]}" -Djava.net.preferIPv4Stack=true -Djava.io.tmpdir="$work" \
  -cp "$target/classes:$(cat "$target/classpath.txt")" dev.sluice.benchmarks.hbase.HBasePeer "$@"
