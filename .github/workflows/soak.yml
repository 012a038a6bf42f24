name: Soak

on:
  schedule:
    - cron: '17 1 * * 6'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}

jobs:
  parts:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: List the parts
        id: list
        shell: bash
        run: |
          names=$(bin/sluice test --help | jq -Rsce '[capture("\nParts: (?<names>[^:]+)$").names | scan("\\S+")] | select(length > 0)')
          echo "names=$names" >>"$GITHUB_OUTPUT"

  soak:
    needs: parts
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.names) }}
    uses: ./.github/workflows/ci.yml
    with:
      soak-part: ${{ matrix.part }}
