name: release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  command:
    strategy:
      matrix:
        include:
          - { processor: x86_64, runner: ubuntu-latest, tests: "" }
          # The guides show the runs of x86-64.
          - { processor: aarch64, runner: ubuntu-24.04-arm, tests: "-k 'test_packages or test_platforms'" }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
      - run: rustup toolchain install 1.100 --profile minimal && rustup default 1.100
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - run: packages/build.py
      - run: .ci/installs target/release/stormglass ${{ matrix.tests }}
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.processor }}
          path: target/release/stormglass
  packages:
    needs: command
    permissions:
      contents: write
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          path: target/commands
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - run: packages/build.py --command target/commands/x86_64/stormglass --command target/commands/aarch64/stormglass
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: target/dist
      # A draft, which a maintainer publishes. Nothing goes to a registry.
      - if: github.ref_type == 'tag'
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file CHANGELOG.md target/dist/*
        env:
          GH_TOKEN: ${{ github.token }}
