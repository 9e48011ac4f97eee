name: CI
on:
  push:
  pull_request:
permissions:
  contents: read
jobs:
  check:
    name: ${{ matrix.part }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        part: [lint, faults, tests, runs, selftest]
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # for the subjects of commits
      - uses: actions/setup-go@v7
        with:
          go-version: "1.26.x"
      # The runner's own tsc is npm's latest, whose findings change without a commit.
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq node-typescript
      - run: .ci/run ${{ matrix.part }}
