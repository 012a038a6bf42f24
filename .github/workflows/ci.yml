name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      soak-part:
        description: Runs this part of a soak with new seeds, instead of the tests of CI.
        type: string
        default: ''

permissions:
  contents: read

# In a call, github.workflow is the caller's name. The group must differ from the caller's, and from those of its other calls.
concurrency:
  group: ci-${{ github.workflow }}-${{ github.ref }}-${{ inputs.soak-part }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    # A soak's test times out after three hours, and only then reports where it hangs.
    timeout-minutes: ${{ inputs.soak-part && 240 || 90 }}
    # Debian 12 with Git and npm. The tests install Debian packages, create network namespaces and kill process trees.
    container:
      image: node:26-bookworm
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
          java-version: 25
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
        env:
          SOAK_PART: ${{ inputs.soak-part }}
        # The runner changes HOME, but Java takes the home directory from /etc/passwd.
        run: |
          export HOME=/root
          git config --global --add safe.directory '*'
          if [ -n "$SOAK_PART" ]; then .ci/run "--soak=$SOAK_PART" --explore; else .ci/run; fi
      - name: Pack the server logs of failed tests
        if: failure() || cancelled()
        timeout-minutes: 4
        run: .ci/logs /tmp server-logs.tar.gz
      - uses: actions/upload-artifact@v7
        if: failure() || cancelled()
        with:
          name: test-reports-${{ inputs.soak-part || 'ci' }}
          path: |
            **/target/surefire-reports
            server-logs.tar.gz
          overwrite: true
