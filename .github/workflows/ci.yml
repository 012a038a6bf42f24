name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # Debian 12 with Git and npm. The tests install Debian packages, create network namespaces and kill process trees.
    container:
      image: node:20-bookworm
      options: --privileged --init --shm-size=1g
    steps:
      - uses: actions/checkout@v5
        with:
          # The compatibility tests build earlier releases from their commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - uses: actions/cache@v4
        with:
          path: /root/.m2/repository
          key: maven-${{ hashFiles('**/pom.xml') }}
          restore-keys: maven-
      - name: Build and test
        # The runner changes HOME, but Java takes the home directory from /etc/passwd.
        run: |
          export HOME=/root
          git config --global --add safe.directory '*'
          .ci/run
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: test-reports
          path: '**/target/surefire-reports'
