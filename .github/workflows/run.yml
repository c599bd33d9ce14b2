name: .ci/run

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: true

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      # The check installs its other tools as root with Debian's apt. The image has Go, git and a compiler of C23.
      image: golang:1.27-trixie
      # The tester creates namespaces and mounts. Killed orphans need an init that reaps them.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # The oldest Node that must be able to start the check, which then installs its own.
      - uses: actions/setup-node@v7
        with:
          node-version: 18
      # The workspace belongs to the runner's user, so git would refuse it to root.
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      # The cargo of Debian is too old for the verifier.
      - run: apt-get -qq update && apt-get -qq install -y --no-install-recommends rustup && rustup default 1.100.1
      - run: .ci/run
