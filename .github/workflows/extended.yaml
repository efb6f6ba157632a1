# Runs `scripts/test --all` once a week. Each stage has its own job, because a job may run for at most six hours.
name: Extended tests
on:
  schedule:
    - cron: "17 3 * * 0"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        stage: [release, asan, tsan, e2e, browser, troubles, monitoring, packages, arm64]
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    container:
      image: buildpack-deps:bookworm-scm
      # The tests build an image and run Kubernetes, whose overlay mounts need volumes.
      options: --privileged --init
      volumes: [/var/lib/containers, /var/lib/penstock-node]
    env:
      # The checkout belongs to the runner's user, and the tests run as root.
      GIT_CONFIG_COUNT: "1"
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: "*"
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # The upgrade test builds the previous release from its commit.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: tests/e2e/nest-cgroups
      - run: scripts/test --all "$STAGE"
        env:
          STAGE: ${{ matrix.stage }}
