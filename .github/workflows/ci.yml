name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: true

jobs:
  test-all:
    name: Lint, type checks and all test suites
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # The suites install Debian packages, and create network namespaces and mounts.
    container:
      image: python:3.14-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the compatibility and upgrade tests build earlier commits
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          check-latest: true
          cache: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/cache@v4
        with:
          path: |
            ~/.cache/go-build
            ~/.cache/cohort
            ~/go/pkg/mod
          key: ci-${{ hashFiles('**/go.sum', '.ci/tools.sum') }}
          restore-keys: ci-
      - run: git config --global --add safe.directory '*'
      - run: bash .ci/run

  macos:
    name: make run and make install on macOS
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
      - run: make run
      - run: make install PREFIX=~/.local
      - run: ~/.local/bin/cohort version
