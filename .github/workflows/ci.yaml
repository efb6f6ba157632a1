name: CI
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
permissions:
  contents: read
concurrency:
  # When the release workflow calls this one, github.workflow is the caller's name, which is the caller's group too.
  group: ci-${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      # Debian 12 with git.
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
      # scripts/install-tools gets Go, helm and its other tools through micromamba.
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          init-shell: none
      - run: tests/e2e/nest-cgroups
      - run: .ci/run
