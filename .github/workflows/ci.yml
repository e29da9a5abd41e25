name: ci
on:
  push:
  pull_request:
permissions:
  contents: read
jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: gate, arguments: "" }
          - { name: published, arguments: --shard published }
    steps:
      - uses: actions/checkout@v4
        with:
          # `simulator/upgrades/released` and `.ci/api` build earlier commits.
          fetch-depth: 0
      # The oldest compiler that is promised to work.
      - run: rustup toolchain install 1.100 --profile minimal --component rustfmt,clippy && rustup default 1.100
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      # The mirror with its builds, the tools of the checks, and the descriptions of the released API.
      - uses: actions/cache@v4
        with:
          path: |
            ~/.cache/stormglass
            ~/.cargo/registry/cache
            ~/.cargo/bin/cargo-nextest
            ~/.cargo/bin/cargo-semver-checks
          key: ${{ matrix.name }}-${{ hashFiles('**/Cargo.lock', 'Cargo.toml', '.ci/*') }}
      - run: .ci/run ${{ matrix.arguments }}
  arm:
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - run: rustup toolchain install 1.100 --profile minimal && rustup default 1.100
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - run: . .ci/debian && need busybox-static nats-server php-cli postgresql python3-venv redis-server ruby
      - run: .ci/arm test
  site:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
      - run: .ci/site
        env:
          SOURCE_URL: ${{ github.server_url }}/${{ github.repository }}/blob/${{ github.sha }}
      - uses: actions/upload-artifact@v4
        with: { name: manual, path: target/site/html }
