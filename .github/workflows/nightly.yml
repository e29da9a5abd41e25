name: nightly
on:
  schedule: [{ cron: "0 3 * * *" }]
  workflow_dispatch:
concurrency: nightly
permissions:
  contents: read
# These jobs have no cache, so they also show that a new computer passes.
jobs:
  gate:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with: { fetch-depth: 0 }
      - run: rustup toolchain install 1.100 --profile minimal && rustup default 1.100
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - run: .ci/run
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    outputs:
      shards: ${{ steps.list.outputs.shards }}
    steps:
      - uses: actions/checkout@v4
      - run: rustup toolchain install 1.100 --profile minimal && rustup default 1.100
      - id: list
        run: shards=$(cargo xtask shards) && echo "shards=$shards" >>"$GITHUB_OUTPUT"
  shard:
    needs: list
    runs-on: ubuntu-latest
    # The emulated ARM computer and the examples of servers need Debian 12.
    container:
      image: rust:1.100-bookworm
      options: --init --security-opt seccomp=unconfined
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.list.outputs.shards) }}
    steps:
      - uses: actions/checkout@v4
        with: { fetch-depth: 0 }
      # The checkout belongs to a user outside of the container.
      - run: git config --global safe.directory '*'
      - if: startsWith(matrix.shard, 'examples')
        uses: mamba-org/setup-micromamba@v2
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - run: .ci/run --shard ${{ matrix.shard }}
  # The five machines under fresh seeds. The branch `ledger` remembers the seeds and the failures of earlier nights.
  campaign:
    runs-on: ubuntu-latest
    timeout-minutes: 300
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
        with: { fetch-depth: 0 }
      - run: rustup toolchain install 1.100 --profile minimal && rustup default 1.100
      - run: git worktree add ledger ledger || git worktree add --orphan -b ledger ledger
      - run: cargo run --release --locked -p stormglass-cli -- campaign all --for 4h --ledger ledger/machines --github
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v4
        with: { name: report, path: stormglass-logs }
      - if: ${{ !cancelled() }}
        working-directory: ledger
        run: |
          git config user.name nightly && git config user.email nightly@example.com
          git add machines && git commit -m "Update the ledger"
          git push origin ledger || { git pull --rebase origin ledger && git push origin ledger; }
