# Every job calls a make target, so a failure can be repeated in any clone.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # The tests of .ci/run, side by side: each kind's fast and slow files, and some long ones.
  # Without root, the pods of e2e are processes.
  test:
    if: github.event_name != 'schedule'
    strategy:
      fail-fast: false
      matrix:
        include:
          - { target: verify }
          - { target: unit }
          - { target: contracts }
          - { target: integration }
          - { target: e2e }
          - { target: e2e, root: true }
          - { target: test-long, variables: MINUTES=40, root: true }
    runs-on: ubuntu-24.04
    timeout-minutes: 65
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/make
        with:
          target: ${{ matrix.target }}
          variables: ${{ matrix.variables }} SINCE=${{ github.event.pull_request.base.sha }}
          root: ${{ matrix.root }}

  platforms:
    if: github.event_name != 'schedule'
    strategy:
      fail-fast: false
      matrix:
        runner: [macos-15, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          cache: npm
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - run: make plugin
      - run: cli/build/kubectl-symphony try --data examples/try/north.csv "SELECT sex, avg(creatinine) FROM patient GROUP BY 1"
      - run: make quick SINCE=HEAD~1

  # This job has never run. Its test has passed only against the embedded devnet.
  aptos:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    env:
      APTOS_CLI: 9.6.0
      APTOS_CLI_SHA256: 4e28e71659a53e8eacff29d127685f2f282a8c008ff6e51047daedc72576bb8d
      APTOS_DISABLE_TELEMETRY: 'true'
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - name: Start the Aptos CLI's local network
        working-directory: ${{ runner.temp }}
        run: |
          curl --fail --location --output aptos.zip \
            "https://github.com/aptos-labs/aptos-core/releases/download/aptos-cli-v$APTOS_CLI/aptos-cli-$APTOS_CLI-Linux-x86_64.zip"
          echo "$APTOS_CLI_SHA256  aptos.zip" | sha256sum --check
          unzip aptos.zip
          sudo install aptos /usr/local/bin
          aptos node run-localnet --force-restart --assume-yes > localnet.log 2>&1 &
          curl --fail --silent --retry 100 --retry-delay 3 --retry-all-errors http://127.0.0.1:8070
      - run: make test-aptos
      - if: failure()
        run: cat "$RUNNER_TEMP/localnet.log"

  shards:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    outputs:
      numbers: ${{ steps.list.outputs.numbers }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: make node_modules
      - id: list
        run: |
          numbers=$(node_modules/.bin/node tools/scripts/test.ts shards)
          echo "numbers=$numbers" >> "$GITHUB_OUTPUT"

  test-long:
    needs: shards
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.shards.outputs.numbers) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/make
        with:
          target: test-long
          variables: SHARD=${{ matrix.shard }}
          root: true
