# shellcheck shell=bash
# Installs the programs that tests need. bin/test.sh sources this file. A test that lacks a program is skipped with a reason that
# names it, such as "--install=jq" (see the class Programs).

programs_of_ci=(ip nft haproxy chromium faketime kvrocks gcc jq curl openssl pyarrow deltalake pyiceberg promtool valkey redis-cli node java)
programs=("${programs_of_ci[@]}" feast spark debootstrap systemd-nspawn)
program_cache=${XDG_CACHE_HOME:-${HOME:-}/.cache}/sluice

has() { command -v "$1" >/dev/null 2>&1; }

# Reports a program that could not be installed. With CI=true a skipped test fails the run, so the run ends before the tests.
missing() {
  local message="the tests that need $1 will not run: $2"
  [ "${CI:-}" != true ] || die "$message"
  say "$message"
}

# Takes a program, and its Debian package if that has another name.
install_with_apt() {
  if ! has "$1" && can_install; then
    (install_package "${2:-$1}") || true
  fi
  has "$1" || missing "$1" "put it on PATH (Debian, Ubuntu: apt-get install ${2:-$1})"
}

# Takes a program, a directory of the cache, and conda-forge packages. Each program has its own directory, because versions conflict.
# The packages must include Python, or the program that $executable names.
install_with_conda() {
  local environment=$program_cache/$2 executable=${executable:-python}
  if [ ! -x "$environment/bin/$executable" ] && has micromamba; then
    say "installing $1 in $environment"
    micromamba create -q -y -p "$environment" -c conda-forge "${@:3}" >&2 || rm -rf "$environment"
  fi
  [ -x "$environment/bin/$executable" ] || missing "$1" 'it is installed with micromamba, which must be on PATH'
}

install_haproxy() {
  # The package would start a server.
  if ! has haproxy && can_install && [ -d /run/systemd/system ]; then systemctl mask haproxy.service >&2; fi
  install_with_apt haproxy
}

# The tests of disk faults compile a small library, which they preload into real servers.
install_compiler() {
  if ! has_compiler && can_install; then
    (install_package gcc && install_package libc6-dev) || true
  fi
  has_compiler || missing gcc "install it with the C library's headers (Debian, Ubuntu: apt-get install gcc libc6-dev)"
}

has_compiler() {
  gcc -E -x c - <<<'#include <dlfcn.h>' >/dev/null 2>&1
}

# Node.js, with the Redis clients that read through the gateway.
install_node() {
  local directory=$program_cache/redis/node
  if ! has npm || ! node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)'; then
    missing node 'put Node.js 26 or later, and its npm, on PATH'
    return
  fi
  if [ ! -d "$directory/node_modules/redis" ]; then
    say "installing ioredis and node-redis in $directory"
    npm install --silent --ignore-scripts --no-audit --no-fund --prefix "$directory" ioredis@6.2.0 redis@6.4.0 >&2 || rm -rf "$directory"
  fi
  [ -d "$directory/node_modules/redis" ] || missing node 'npm could not install ioredis and node-redis'
}

# Debian's package is only unpacked, because installing it would start a server.
install_promtool() {
  local directory=$program_cache/prometheus scratch
  if [ -n "${PROMTOOL:-}" ] || has promtool; then return; fi
  if [ ! -x "$directory/usr/bin/promtool" ] && has apt-get; then
    say "unpacking promtool in $directory"
    scratch=$(mktemp -d)
    (
      cd "$scratch" || exit
      apt-get download -qq prometheus || { can_install && apt-get update -qq && apt-get download -qq prometheus; } || exit
      # Debian 13 has a separate package.
      apt-get download -qq promtool 2>/dev/null
      mkdir -p "$directory"
      for package in *.deb; do dpkg-deb --extract "$package" "$directory" || exit; done
    ) >&2 || rm -rf "$directory"
    rm -rf "$scratch"
  fi
  [ -x "$directory/usr/bin/promtool" ] || missing promtool 'put it on PATH, or name it with the variable PROMTOOL'
}

install_programs() {
  local name
  for name; do
    case "$name" in
      ip)
        install_with_apt ip iproute2
        unshare --net ip link >/dev/null 2>&1 || missing 'network namespaces' 'they require root and iproute2'
        ;;
      nft) install_with_apt nft nftables ;;
      haproxy) install_haproxy ;;
      chromium) [ -n "${CHROMIUM:-}" ] || has google-chrome || install_with_apt chromium ;;
      kvrocks)
        prepare_peers ''
        has kvrocks || missing kvrocks 'it is installed with micromamba, which must be on PATH'
        ;;
      gcc) install_compiler ;;
      pyarrow) [ -n "${PYARROW_PYTHON:-}" ] || install_with_conda pyarrow pyarrow 'pyarrow-core>=21' libparquet ;;
      deltalake) install_with_conda deltalake deltalake deltalake=1.5 pyarrow ;;
      pyiceberg) install_with_conda pyiceberg pyiceberg pyiceberg=0.11 pyarrow sqlalchemy ;;
      feast) install_with_conda feast feast feast=0.59 redis-py=7.4 ;;
      valkey) install_with_conda valkey redis/conda valkey-server=9.1 redis-py=7.4 ;;
      promtool) install_promtool ;;
      redis-cli) install_with_apt redis-cli redis-tools ;;
      node) install_node ;;
      java) executable=java install_with_conda java java-17 openjdk=17 ;;
      spark)
        (quiet_maven -f bulkload/lake/src/test/writers/pom.xml dependency:build-classpath \
          "-Dmdep.outputFile=$program_cache/lake-spark-classpath.txt") ||
          missing spark 'Maven could not download Spark, Delta Lake and Iceberg'
        ;;
      systemd-nspawn) install_with_apt systemd-nspawn systemd-container ;;
      faketime | jq | curl | openssl | debootstrap) install_with_apt "$name" ;;
      *) die "--install=$name: expected one of: ${programs[*]}" ;;
    esac
  done
}
