# shellcheck shell=bash
# `bin/sluice test`. bin/checkout.sh sources this file and calls run_tests.
# shellcheck disable=SC2154 # bin/sluice sets the variables

# Reports a program that could not be installed. With CI=true a skipped test fails the run, so the run ends before the tests.
missing() {
  [ "${CI:-}" != true ] || die "$@"
  say "$@"
}

# Some tests simulate machines with network namespaces, and drop their packets. One runs the production guide's HAProxy.
prepare_machines() {
  if ! command -v ip >/dev/null 2>&1 && can_install; then
    (install_first_of iproute2) || true
  fi
  if ! command -v nft >/dev/null 2>&1 && can_install; then
    (install_first_of nftables) || true
  fi
  if ! command -v haproxy >/dev/null 2>&1 && can_install; then
    # The package would start a server.
    if [ -d /run/systemd/system ]; then systemctl mask haproxy.service >&2; fi
    (install_first_of haproxy) || true
  fi
  command -v haproxy >/dev/null 2>&1 || missing "HaproxyGuideTest will not run: it needs haproxy on PATH"
  unshare --net ip link >/dev/null 2>&1 ||
    missing "NetworkPartitionTest will not run: it needs network namespaces, which require root and iproute2"
}

# One soak test boots hosts with a real systemd.
prepare_hosts() {
  local pair
  for pair in debootstrap:debootstrap systemd-nspawn:systemd-container; do
    if ! command -v "${pair%:*}" >/dev/null 2>&1 && can_install; then
      (install_first_of "${pair#*:}") || true
    fi
    command -v "${pair%:*}" >/dev/null 2>&1 || missing "DebianHostsTest will not run: it needs root, and ${pair%:*} on PATH"
  done
}

# One test checks the web page in a real browser.
prepare_browser() {
  [ -z "${CHROMIUM:-}" ] || return 0
  if ! command -v chromium >/dev/null 2>&1 && can_install; then
    (install_first_of chromium) || true
  fi
  command -v chromium >/dev/null 2>&1 || command -v google-chrome >/dev/null 2>&1 ||
    missing "WebPageTest will not run: it needs Chromium, on PATH or named by the variable CHROMIUM"
}

# The old-cluster test steps the clocks of real servers.
prepare_clocks() {
  if ! command -v faketime >/dev/null 2>&1 && can_install; then
    (install_first_of faketime) || true
  fi
  command -v faketime >/dev/null 2>&1 || missing "tests with stepped clocks will not run: they need faketime on PATH"
}

# The tests of disk faults compile a small library, which they preload into real servers.
prepare_compiler() {
  if ! has_compiler && can_install; then
    (install_first_of gcc && install_first_of libc6-dev) || true
  fi
  has_compiler || missing "tests with faulty disks will not run: they need gcc and the C library's headers"
}

has_compiler() {
  gcc -E -x c - <<<'#include <dlfcn.h>' >/dev/null 2>&1
}

# The tests of the manual's scripts call these programs.
prepare_recipes() {
  local program
  for program in jq curl openssl; do
    if ! command -v "$program" >/dev/null 2>&1 && can_install; then
      (install_first_of "$program") || true
    fi
    command -v "$program" >/dev/null 2>&1 || missing "the tests of the manual's scripts will not run: they need $program on PATH"
  done
}

# One test compares the Parquet reader and writer with pyarrow.
prepare_pyarrow() {
  local environment=${XDG_CACHE_HOME:-$HOME/.cache}/sluice/pyarrow
  if [ -z "${PYARROW_PYTHON:-}" ] && [ ! -x "$environment/bin/python" ] && command -v micromamba >/dev/null 2>&1; then
    say "installing pyarrow in $environment"
    micromamba create -q -y -p "$environment" -c conda-forge 'pyarrow-core>=21' libparquet >&2 || rm -rf "$environment"
  fi
  [ -n "${PYARROW_PYTHON:-}" ] || [ -x "$environment/bin/python" ] ||
    missing "PyarrowTest will not run: it needs micromamba, or a Python with pyarrow named by the variable PYARROW_PYTHON"
}

# Takes a test and its conda-forge packages. Each list gets an environment named after its first package, because their versions conflict.
prepare_python() {
  local environment=${XDG_CACHE_HOME:-$HOME/.cache}/sluice/${2%=*}
  if [ ! -x "$environment/bin/python" ] && command -v micromamba >/dev/null 2>&1; then
    say "installing ${2%=*} in $environment"
    micromamba create -q -y -p "$environment" -c conda-forge "${@:2}" >&2 || rm -rf "$environment"
  fi
  [ -x "$environment/bin/python" ] || missing "$1 cannot run completely: it needs ${2%=*}, which micromamba installs"
}

# LakeHistoriesTest also writes tables with Spark.
prepare_lake_spark() {
  (quiet_maven -f bulkload/lake/src/test/writers/pom.xml dependency:build-classpath \
    "-Dmdep.outputFile=${XDG_CACHE_HOME:-$HOME/.cache}/sluice/lake-spark-classpath.txt") ||
    missing "parts of LakeHistoriesTest will not run: Maven could not download Spark, Delta Lake and Iceberg"
}

# One test compares the Redis gateway with Valkey, and reads through it with real clients.
prepare_redis() {
  local directory=${XDG_CACHE_HOME:-$HOME/.cache}/sluice/redis
  if [ ! -x "$directory/conda/bin/valkey-server" ] && command -v micromamba >/dev/null 2>&1; then
    say "installing Valkey and redis-py in $directory"
    micromamba create -q -y -p "$directory/conda" -c conda-forge valkey-server=9.1 redis-py=7.4 >&2 || rm -rf "$directory/conda"
  fi
  if ! command -v redis-cli >/dev/null 2>&1 && can_install; then
    (install_first_of redis-tools) || true
  fi
  if ! command -v npm >/dev/null 2>&1 && can_install; then
    (install_first_of npm) || true
  fi
  if [ ! -d "$directory/node/node_modules/redis" ] && command -v npm >/dev/null 2>&1; then
    say "installing ioredis and node-redis in $directory"
    npm install --silent --ignore-scripts --no-audit --no-fund --prefix "$directory/node" ioredis@6.2.0 redis@6.4.0 >&2 || rm -rf "$directory/node"
  fi
  if [ ! -x "$directory/conda/bin/valkey-server" ] || [ ! -d "$directory/node/node_modules/redis" ]; then
    missing "parts of RedisGatewayTest will not run: they need micromamba and npm on PATH"
  fi
}

# One test checks the alert rules with promtool. Debian's package is only unpacked, because installing it would start a server.
prepare_promtool() {
  local directory=${XDG_CACHE_HOME:-$HOME/.cache}/sluice/prometheus scratch
  if [ -n "${PROMTOOL:-}" ] || command -v promtool >/dev/null 2>&1; then return; fi
  if [ ! -x "$directory/usr/bin/promtool" ] && command -v apt-get >/dev/null 2>&1; then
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
  [ -x "$directory/usr/bin/promtool" ] || missing "AlertsTest will not run: it needs promtool, on PATH or named by the variable PROMTOOL"
}

prepare_programs() {
  prepare_machines
  prepare_browser
  prepare_clocks
  prepare_peers ''
  command -v kvrocks >/dev/null 2>&1 || missing "the tests of the benchmarks will not run: they need Kvrocks, which micromamba installs"
  prepare_compiler
  prepare_recipes
  prepare_pyarrow
  prepare_python LakeHistoriesTest deltalake=1.5 pyarrow
  prepare_python LakeHistoriesTest pyiceberg=0.11 pyarrow sqlalchemy
  prepare_promtool
  prepare_redis
}

# The parts of a soak, each with the patterns of its test classes. A class belongs to the first part that matches it.
soak_parts=(
  'simulation SimulationTest'
  'attack PartitionAttackTest'
  'newer-data NewerDataTest'
  'model ModelTest'
  'histories ShortHistoriesTest'
  'crash-loop CrashLoopTest'
  'network NetworkPartitionTest'
  'month ProductionMonthTest'
  'old-cluster OldClusterTest'
  'upgrades UpgradeTest'
  'formats StoredDataTest'
  'hosts DebianHostsTest,RackClusterTest'
  'stores MountFaultsTest,StoreRequestsTest,RemoteStoreLoadTest'
  'scenarios **/integration/simulation/*Test'
  'processes **/integration/process/*Test,**/integration/damage/*Test'
  'integration **/integration/**/*Test'
  'modules *Test'
)
# Tags select the tests of the first two.
soak_part_names=(extended calm-nights "${soak_parts[@]%% *}" mutants)
soak_options=(-Dsluice.effort=soak -Djunit.jupiter.execution.timeout.default=3h)

# What the part `mutants` mutates: a package below dev.sluice, or only the classes listed after it. "!" omits a class.
# If an entry lists a test, the package's other tests do not run.
mutated_packages=(
  # Commits, elections and removals
  replica.replication
  meta.guardian
  # The state machines of a load
  bulkload.load.app
  bulkload.load.group
  bulkload.load.member
  # Download slots
  'bulkload.transfer TransferSlots TransferSlotsTest'
  'replica.load SlotRequest'
  # Kept writes. The omitted classes call RocksDB, where a mutant can crash the JVM.
  'replica.history !AscendingSeeker !HistoryCursor !HistoryStore'
  'bulkload.load KeepFrom KeepWrites LoadOrder'
  'meta.load ExportComparison ServedData WriteRequirements'
  'meta.admin ReplacementLoss'
  'meta.state RestoredWrites'
  'replica.engine PublishedState PublishedStateTest'
  # The deletion of replicas, generations, logs, app checkpoints and meta images
  'meta.node DiscardRules'
  'replica.driver Timelines'
  'replica.lifecycle ReplicaDirectoryTrash ReplicaRemover TrashSpace'
  'replica.upkeep GenerationRetention'
  'replica.storage Flusher'
  'meta.checkpoint Retention'
  'meta.image ImageStore'
)
killed_percent_min=90

test_usage() {
  cat <<'END'
Usage: bin/sluice test [--quick [MODULE] | --long | --all | --soak[=PARTS] | --mutate=NAME]
                       [--explore[=SEED]] [--tries=FACTOR] [MAVEN ARGUMENTS]
Builds Sluice and runs the core tests, with fixed seeds. Maven's output goes to target/test.log.
With -pl or -Dtest=, it builds with all checkers, and selects from all tests that are not tagged long.
  --quick [MODULE]  compile what changed, without the checkers; run the tests that start no server or process, with few seeds
  --long            run the long tests instead: most clusters, real processes, S3, HDFS, Spark, earlier releases
  --all             run the checkers and the tests of CI: also slow classes, plugins and whole clusters
  --soak            like --all, with many more seeds and rounds
  --soak=PART,...   run only these parts of a soak, each meant to take under 45 minutes; extended has the cases that CI omits
  --mutate=NAME     run the mutation tests of one package or class, such as replica.history or replica.history.KeepRule
  --explore[=SEED]  run randomized tests with new seeds; SEED repeats such a run
  --tries=FACTOR    multiply the tries of every property test
  --install         only install the programs that the long tests need
END
  echo "Parts: ${soak_part_names[*]}" | fold -s -w 120
}

# Applies a `find` action to the XML reports of the tests of all modules.
find_test_reports() {
  local directory
  for directory in "$home"/{*,bulkload/*}/"$target"/surefire-reports; do
    [ ! -d "$directory" ] || find "$directory" -name 'TEST-*.xml' "$@"
  done
}

# Prints a line for each test, starting with RAN, FAILED or SKIPPED, and "CLASS seconds name" for each class.
read_test_reports() {
  # Captured output is in CDATA sections, where it may look like a report.
  find_test_reports -exec cat {} + | LC_ALL=C awk '
    function attribute(name) {
      match($0, " " name "=\"[^\"]*")
      return substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3)
    }
    !in_text && /<testsuite / { seconds = attribute("time"); gsub(/,/, "", seconds); print "CLASS", seconds, attribute("name") }
    !in_text && /^ *<testcase / { print "RAN"; test = attribute("classname") "." attribute("name") }
    !in_text && /^ *<(failure|error)[ >\/]/ { print "FAILED " test }
    !in_text && /^ *<skipped[ >\/]/ { print "SKIPPED " test }
    { last = split($0, parts, /<!\[CDATA\[/); in_text = (in_text || last > 1) && !index(parts[last], "]]>") }'
}

# Runs the integration tests beside the tests of the other modules. A single Maven would start them only after those have ended.
# The first argument is the number of test JVMs for each of the other modules.
maven_side_by_side() {
  local processes=-Dtest.processes=$1
  set -- "$concurrent_downloads" "${@:2}"
  # Unlike a background job, a pipeline gets the user's Ctrl-C.
  { maven -Ponly-integration-tests "$@" >&3 | maven -Pno-integration-tests "$processes" "$@"; } 3>&1
}

# Appends Maven's output to $log, and shows only its progress, its errors, and the reports of failed tests.
logged_maven() {
  local code=0 report
  maven "$@" 2>&1 | tee -a "$log" | show_progress || code=$?
  [ "$code" = 0 ] || grep -a '^\[ERROR\]' "$log" || tail -n 40 "$log"
  for report in "$home"/{*,bulkload/*}/target/surefire-reports/TEST-*.xml; do
    report=${report%/*}/${report##*/TEST-}
    ! grep -qsE '<<< (FAILURE|ERROR)!' "${report%.xml}.txt" || cat "${report%.xml}.txt"
  done
  return "$code"
}

# Runs a Maven command as the named stage, unless an earlier stage broke, or was red with CI=true. Adds to $results, $durations and
# the file $times, and sets $status.
run_stage() {
  local name=$1 start=$SECONDS color=auto seconds reports classes
  shift
  [ "$status" = 0 ] || return 0
  if [ "${CI:-}" = true ] && grep -qE '^(FAILED|SKIPPED) ' <<<"$results"; then
    durations+="$name: not run, because an earlier stage is red"$'\n'
    return 0
  fi
  say "stage: $name"
  [[ -t 1 && -z $log ]] || color=never
  find_test_reports -delete
  # A failed test does not stop the modules after it. The summary decides the exit code.
  "$@" -Dstyle.color=$color -Dmaven.test.failure.ignore=true ${options[@]+"${options[@]}"} || status=$?
  # Maven may leave an escape sequence without a line break.
  echo
  seconds=$((SECONDS - start))
  reports=$(read_test_reports)
  results+=$reports$'\n'
  classes=$(LC_ALL=C sort -k2,2nr <<<"$reports" | LC_ALL=C awk -v stage="$name" '$1 == "CLASS" { print $2 "\t" $3 "\t" stage }')
  [ -z "$classes" ] || echo "$classes" >>"$times"
  durations+=$(
    echo "$name: $((seconds / 60)) min $((seconds % 60)) s"
    LC_ALL=C awk -v ci="${CI:-}" 'NF && (NR <= 10 || ci == "true") { printf "%8.1f s  %s\n", $1, $2 }' <<<"$classes"
  )$'\n'
}

# Lists the stages and the failed tests, and prints the totals as the last line. Fails if Maven or a test failed, or if no test ran;
# with CI=true, also if a test was skipped.
summarize_tests() {
  printf %s "$durations"
  echo "The time of every class is in $times"
  LC_ALL=C awk -v maven_status="$status" -v ci="${CI:-}" '
    $1 == "RAN" { tests++ }
    $1 == "FAILED" { failed++; print }
    $1 == "SKIPPED" { skipped++; print }
    END {
      if (maven_status != 0) print "sluice: the build failed before all tests had run, see above"
      else if (tests == 0) print "sluice: no test ran; --soak runs a test whatever its tag, and --quick none that starts a server or process"
      must_not_skip = skipped > 0 && ci == "true"
      if (must_not_skip) print "sluice: no test may be skipped with CI=true; the reasons are in target/surefire-reports"
      printf "%d passed, %d failed, %d skipped\n", tests - failed - skipped, failed, skipped
      exit maven_status != 0 || failed > 0 || tests == 0 || must_not_skip
    }' <<<"$results"
}

# Marks one module, or all, and lists them in $modules. The profile `quick` compiles only the tests of marked modules.
select_modules() {
  local tests directory
  modules=''
  for tests in "$home"/{*,bulkload/*}/src/test/java; do
    directory=${tests%/src/test/java}
    rm -f "$directory/target/quick/selected"
    [[ -d $tests && $directory/ == "$home/${1:+$1/}"* ]] || continue
    mkdir -p "$directory/target/quick"
    touch "$directory/target/quick/selected"
    modules+=${modules:+,}${directory#"$home"/}
  done
}

# Runs the untagged tests of one module, or of all.
run_quick_tests() {
  local modules
  select_modules "$1"
  [ -n "$modules" ] || die "--quick $1: the module has no tests of its own; run bin/sluice test -pl $1 -am"
  run_stage 'quick tests' maven -Pquick -pl "$modules" -am test -DexcludedGroups=long,process -Dsluice.effort=quick
}

# Mutates an entry of $mutated_packages, and runs only that package's tests. The other arguments go to Maven. The package counts as
# one test in $results.
mutate_package() {
  local name classes class directory modules globs='' omitted='' tests='' glob reports package
  read -r name classes <<<"$1"
  package=dev.sluice.$name
  reports=$home/target/mutants/$name
  for directory in "$home"/{*,bulkload/*} ''; do
    [ ! -d "$directory/src/main/java/${package//.//}" ] || break
  done
  [ -n "$directory" ] || die "cannot mutate $package: no such package; expected a name such as replica.history or replica.history.KeepRule"
  for class in $classes; do
    if [[ $class == *Test ]]; then
      tests+=${tests:+,}$package.$class
      continue
    fi
    [ -f "$directory/src/main/java/${package//.//}/${class#!}.java" ] || die "cannot mutate $package.$class: no such class"
    glob="$package.${class#!},$package.${class#!}\$*"
    if [[ $class == '!'* ]]; then omitted+=,$glob; else globs+=${globs:+,}$glob; fi
  done
  select_modules "${directory#"$home"/}"
  rm -rf "$reports"
  mkdir -p "$reports"
  say "mutating $1"
  # A star matches dots too, so the subpackages are excluded.
  if ! maven -Pquick,mutants -pl "$modules" -am process-test-classes "-DreportsDirectory=$reports" \
    "-DtargetClasses=${globs:-$package.*}" "-DexcludedClasses=$package.*.*$omitted" \
    "-DtargetTests=${tests:-$package.*}" "-DexcludedTestClasses=$package.*.*" "${@:2}" >"$reports/maven.log" 2>&1; then
    tail -n 40 "$reports/maven.log"
    return 1
  fi
  results+=$'RAN\n'
  durations+=$(score_mutants "$name" "$reports")$'\n' || results+="FAILED $name: the tests must kill $killed_percent_min % of the mutants"$'\n'
}

# Takes a package and the directory of its reports. Prints the share of killed mutants, and fails if that is too low.
score_mutants() {
  # PIT's columns are the file, class, mutator, method, line, status and killing test.
  LC_ALL=C sort -t, -k1,1 -k5,5n "$2/mutations.csv" |
    LC_ALL=C awk -F, -v name="$1" -v survivors="$2/survivors.txt" -v percent_min="$killed_percent_min" '
      BEGIN { printf "" >survivors }
      $6 == "TIMED_OUT" { timeouts++ }
      $6 ~ /^(KILLED|TIMED_OUT|MEMORY_ERROR)$/ { killed++; next }
      { sub(/.*\./, "", $3); print $1 ":" $5, $4, $3, $6 >survivors }
      END {
        percent = NR ? int(100 * killed / NR) : 0
        printf "%s: %d of %d mutants killed (%d %%), %d by timeout; see %s\n", name, killed, NR, percent, timeouts, survivors
        exit percent < percent_min
      }'
}

mutate_packages() {
  local entry
  for entry in "${mutated_packages[@]}"; do
    with_build_lock mutate_package "$entry" "$@" || return
  done
}

# Reduces $mutated_packages to one package or class, which need not be listed there.
select_mutants() {
  local entry selected=$1
  [[ ${1##*.} != [[:upper:]]* ]] || selected="${1%.*} ${1##*.}"
  for entry in "${mutated_packages[@]}"; do
    [[ ${entry%% *} != "$1" && $entry != "$selected ${1##*.}Test" ]] || selected=$entry
  done
  mutated_packages=("$selected")
}

# The README's command. It omits the checkers, the slow classes, and the modules with large downloads.
run_core_tests() {
  local modules=(-pl 'dist,bulkload/parquet' -am)
  log=$home/target/test.log
  mkdir -p "${log%/*}"
  : >"$log"
  need_java jdk
  need_maven
  say "Maven's output goes to $log; bin/sluice test --all runs the checkers and the tests of CI"
  run_stage build with_build_lock unchecked logged_maven "${parallel_modules[@]}" "${modules[@]}" package -DskipTests
  run_stage 'core tests' logged_maven -T2 "$concurrent_downloads" "${modules[@]}" -Dunchecked -Pbuilt package \
    -Dtest.processes=1 -DexcludedGroups=long,slow
}

# Runs one of $soak_part_names as a stage.
run_soak_part() {
  local part patterns earlier='' arguments=(-Pbuilt package "${soak_options[@]}")
  case "$1" in
    extended) run_stage "$1" maven_side_by_side 1 -Pbuilt package -Dsluice.effort=extended -Dgroups=extended ;;
    calm-nights) run_stage "$1" maven -Ponly-integration-tests "${arguments[@]}" -Dtest.processes=1 -Dgroups=alone ;;
    mutants) run_stage "$1" mutate_packages ;;
    # Only one month fits into a part.
    month) arguments+=(-Dsluice.seeds=1) ;;
  esac
  for part in "${soak_parts[@]}"; do
    patterns=${part#* }
    [ "${part%% *}" != "$1" ] ||
      run_stage "$1" maven "${arguments[@]}" -DexcludedGroups=alone "-Dtest=$patterns$earlier" -Dsurefire.failIfNoSpecifiedTests=false
    earlier+=",!${patterns//,/,!}"
  done
}

# Builds once with all checkers, and then runs the stages of the given mode on that build.
run_checked_tests() {
  # The format check takes a minute on a fresh checkout, so it runs with the long tests.
  local skip_format=true excluded=soak part
  if [ "$1" != --short ]; then
    skip_format=false
    prepare_programs
  fi
  if [ "$1" = --soak ]; then
    [[ ${parts:-modules} != *modules* ]] || prepare_lake_spark
    prepare_python FeastTest feast=0.59 redis-py=7.4
    [[ ${parts:-hosts} != *hosts* ]] || prepare_hosts
    [ -n "$parts" ] || options+=("${soak_options[@]}")
    excluded=''
  fi
  run_stage build with_build_lock maven "${parallel_modules[@]}" verify -DskipTests -Dspotless.check.skip=$skip_format
  for part in $parts; do
    run_soak_part "$part"
  done
  [ -z "$parts" ] || return 0
  [ "$1" = --long ] || run_stage 'short tests' maven_side_by_side 2 -T2 -Pbuilt package -DexcludedGroups=long
  [ "$1" != --short ] || return 0
  # With one JVM, the other modules take about as long as the integration tests, and use the CPU while those wait.
  run_stage 'long tests' maven_side_by_side 1 -Pbuilt package -Dgroups=long "-DexcludedGroups=alone${excluded:+,$excluded}"
  run_stage 'tests that run alone' maven -Ponly-integration-tests -Pbuilt package -Dtest.processes=1 -Dgroups=alone \
    ${excluded:+"-DexcludedGroups=$excluded"}
  [[ $1 != --soak || -n $selects ]] || run_soak_part mutants
}

run_tests() {
  local mode=--short module='' seed='' target=target status=0 results='' durations='' options=() log='' selects=''
  local part parts='' major times=$home/target/test-times.tsv
  while [ $# -gt 0 ]; do
    case "$1" in
      -h | --help) test_usage && return ;;
      --install)
        prepare_programs
        return
        ;;
      --quick | --long | --all | --soak | --soak=* | --mutate | --mutate=*)
        [ "$mode" = --short ] || die "$mode and $1: give only one of --quick, --long, --all, --soak and --mutate"
        mode=${1%%=*}
        if [[ $1 == --soak=* ]]; then
          parts=${1#*=}
          [[ $parts =~ ^[a-z-]+(,[a-z-]+)*$ ]] || die "$1: expected parts, separated by commas: ${soak_part_names[*]}"
          parts=${parts//,/ }
          for part in $parts; do
            is_one_of "$part" "${soak_part_names[@]}" || die "$1: no part is named $part; expected: ${soak_part_names[*]}"
          done
        fi
        if [ "$mode" = --mutate ]; then
          [[ $1 =~ ^--mutate=([[:alnum:]]+(\.[[:alnum:]]+)*)$ ]] || die "$1: expected a package or class, such as --mutate=replica.history"
          select_mutants "${BASH_REMATCH[1]#dev.sluice.}"
          parts=mutants
        fi
        if [[ $1 == --quick && ${2:--} != -* ]]; then
          shift
          module=${1%/}
          module=${module#./}
          [ -f "$home/$module/pom.xml" ] || die "--quick $1: expected the directory of a module, such as replica-server or bulkload/core"
        fi
        ;;
      --explore) seed=$((RANDOM * 30000 + RANDOM)) ;;
      --explore=*)
        seed=${1#*=}
        [[ $seed =~ ^(0|[1-9][0-9]{0,8})$ ]] || die "$1: expected a seed from 0 to 999999999"
        ;;
      --tries | --tries=*)
        [[ $1 =~ ^--tries=([1-9][0-9]{0,4})$ ]] || die "$1: expected --tries=FACTOR, with a factor from 1 to 99999"
        options+=("-Dsluice.tries.factor=${BASH_REMATCH[1]}")
        ;;
      -pl | -pl=* | --projects | --projects=* | -Dtest=* | -Dgroups=*)
        selects=true
        options+=("$1")
        ;;
      *) options+=("$1") ;;
    esac
    shift
  done
  if [ -n "$seed" ]; then
    say "exploring new seeds; repeat this run with --explore=$seed"
    options+=("-Dsluice.seeds.first=$seed")
  fi
  if [ "${CI:-}" = true ]; then
    need_java jdk
    find_major "$java"
    # Each JDK adds warnings, which must not keep the tests from running on it.
    [ "$major" != 17 ] || options+=(-Dmaven.compiler.failOnWarning=true)
  fi
  mkdir -p "${times%/*}"
  : >"$times"
  if [ "$mode" = --quick ]; then
    target=target/quick
    with_build_lock run_quick_tests "$module"
  elif [ "$parts" = mutants ]; then
    # This part needs neither the checked build nor any program.
    run_soak_part mutants
  elif [[ $mode == --short && -z $selects ]]; then
    run_core_tests
  else
    run_checked_tests "$mode"
  fi
  [ -z "$seed" ] || say "repeat this run with --explore=$seed"
  summarize_tests
}
