name: test
on: [push, pull_request]

env:
  # Folder for the logs of failing tests, and the default folder of campaigns.
  STORMGLASS_OUT: stormglass-logs

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          submodules: true
      - uses: actions/cache@v4
        with:
          path: |
            ~/.cargo/registry
            ~/.cargo/git
            target
          key: cargo-${{ runner.os }}-${{ hashFiles('Cargo.lock') }}-${{ github.run_id }}
          restore-keys: cargo-${{ runner.os }}-
      - run: cargo test
      # Each run of this workflow tries 10,000 seeds of its own.
      - run: >
          cargo run --example simulate -- campaign all --junit report.xml
          --seeds ${{ github.run_number }}00000..${{ github.run_number }}10000
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: failures
          path: |
            stormglass-logs
            report.xml
