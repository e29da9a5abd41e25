name: ci
on:
  push:
  pull_request:
  schedule:
    - cron: "0 3 * * *"
jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        part: [lints, workspace, published]
    steps:
      - uses: actions/checkout@v4
        with:
          # `simulator/upgrades/released` and `.ci/api` build earlier commits.
          fetch-depth: 0
      # The oldest compiler that is promised to work.
      - run: rustup toolchain install 1.95 --profile minimal --component rustfmt,clippy && rustup default 1.95
      # The builds of dependencies, the tools of the checks, and the descriptions of the released API.
      - uses: actions/cache@v4
        with:
          path: |
            ~/.cache/stormglass
            ~/.cargo/registry/cache
            ~/.cargo/bin/cargo-semver-checks
          key: ${{ matrix.part }}-${{ hashFiles('**/Cargo.lock', 'Cargo.toml', '.ci/*') }}
      - run: .ci/run --part=${{ matrix.part }} ${{ github.event_name == 'schedule' && '--all' || '' }}
  arm:
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - run: rustup toolchain install 1.95 --profile minimal && rustup default 1.95
      - run: . .ci/debian && need busybox-static nats-server nodejs postgresql python3-venv redis-server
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
