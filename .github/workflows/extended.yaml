# Runs `scripts/test --all` once a week. Each stage has its own job, because a job may run for at most six hours.
name: Extended tests
on:
  schedule:
    - cron: "17 3 * * 0"
  workflow_dispatch:
  workflow_call:
    inputs:
      stages:
        description: The stages to run, as a JSON list
        type: string
        required: true
permissions:
  contents: read
jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        stage: >-
          ${{ fromJSON(inputs.stages ||
          '["release", "asan", "tsan", "fuzz", "e2e", "browser", "troubles", "monitoring", "packages", "arm64"]') }}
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
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          # The upgrade test builds the previous release from its commit.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          init-shell: none
      - run: tests/e2e/nest-cgroups
      - run: scripts/test --all "$STAGE"
        env:
          STAGE: ${{ matrix.stage }}
