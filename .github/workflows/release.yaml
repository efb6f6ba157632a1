# Builds the artifacts of a release and attaches them to the workflow run. It pushes no image and creates no GitHub release.
name: Release artifacts
on:
  workflow_dispatch:
    inputs:
      registry:
        description: The registry that the manifests and the chart will name, such as registry.example.com/team
        required: true
permissions:
  contents: read
jobs:
  build:
    strategy:
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-24.04}
          - {architecture: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    container:
      image: buildpack-deps:bookworm-scm
      # buildah needs to mount file systems.
      options: --privileged
      volumes: [/var/lib/containers]
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: scripts/release "$REGISTRY" dist
        env:
          REGISTRY: ${{ inputs.registry }}
      - uses: actions/upload-artifact@v4
        with:
          name: penstock-${{ matrix.architecture }}
          path: dist
          if-no-files-found: error
