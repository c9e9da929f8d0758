name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # .ci/run needs Debian 12. Its Kubernetes needs the machine's cgroups, loop devices and modules, and a /tmp that is no overlay.
    container:
      image: buildpack-deps:bookworm
      options: --privileged --init --cgroupns=host
      volumes: ["/tmp", "/dev:/dev", "/lib/modules:/lib/modules:ro"]
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the tests of what has changed run first
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 11.0.x
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Prepare the container
        run: |
          git config --global --add safe.directory "$PWD"
          apt-get update
          apt-get install -y --no-install-recommends kmod procps
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-logs
          include-hidden-files: true
          path: |
            .redoubt/test-logs
            .redoubt/kubernetes-logs
