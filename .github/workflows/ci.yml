name: CI

on:
  push:
    branches: [main]
  pull_request:
  # These two start a soak run with new seeds.
  schedule:
    - cron: '17 1 * * 6'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        java: ${{ fromJSON((github.event_name == 'push' || github.event_name == 'pull_request') && '[17]' || '[17, 21, 25]') }}
    timeout-minutes: ${{ (github.event_name == 'push' || github.event_name == 'pull_request') && 90 || 360 }}
    # Debian 12 with Git and npm. The tests install Debian packages, create network namespaces and kill process trees.
    container:
      image: node:24-bookworm
      options: --privileged --init --shm-size=1g
    steps:
      - uses: actions/checkout@v7
        with:
          # The compatibility tests build earlier releases from their commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: ${{ matrix.java }}
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - uses: actions/cache@v6
        with:
          path: |
            /root/.m2/repository
            /root/.cache/sluice/releases
          key: maven-${{ hashFiles('**/pom.xml', '**/released/Release.java') }}
          restore-keys: maven-
      - name: Build and test
        # The runner changes HOME, but Java takes the home directory from /etc/passwd.
        run: |
          export HOME=/root
          git config --global --add safe.directory '*'
          case "$GITHUB_EVENT_NAME" in
            push | pull_request) .ci/run ;;
            *) .ci/run --soak --explore ;;
          esac
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: test-reports-jdk-${{ matrix.java }}
          path: '**/target/surefire-reports'
