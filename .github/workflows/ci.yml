name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call: # from release.yml

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  # The libraries are those of Debian 12. The tests need root for their namespaces and FUSE.
  ci:
    runs-on: ubuntu-24.04
    container: {image: 'debian:12', options: --privileged --init}
    timeout-minutes: 90
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: ./.github/actions/toolchains
      - run: .ci/run

  # What a user runs, on other systems.
  test:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchains
      - name: Allow the namespaces that tests run in
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: make test

  dist:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: make dist
      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: dist
          overwrite: true

  install:
    needs: dist
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm, macos-26]
        package: [archive, wheel, npm, source]
        include:
          - {runner: ubuntu-24.04, system: linux-x86_64}
          - {runner: ubuntu-24.04-arm, system: linux-arm64}
          - {runner: macos-26, system: macos-arm64}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    env:
      PACKAGE: ${{ matrix.package }}
      SYSTEM: ${{ matrix.system }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - if: matrix.package == 'source' && runner.os == 'Linux'
        uses: ./.github/actions/toolchains
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - name: Install
        working-directory: dist
        run: |
          shasum -a 256 -c SHA256SUMS
          prefix=$RUNNER_TEMP/prefix
          python3 -m venv "$prefix"
          case $PACKAGE in
            archive) tar -xzf coalition-*-"$SYSTEM".tar.gz --strip-components 1 -C "$prefix/bin" ;;
            wheel) "$prefix/bin/pip" install --no-index --find-links . --only-binary :all: coalition-agents ;;
            npm) npm install --global --prefix "$prefix" ./coalition-agents-*.tgz ;;
            source) "$prefix/bin/pip" install --no-index ./coalition_agents-*.tar.gz ;;
          esac
          echo "$prefix/bin" >>"$GITHUB_PATH"
      - name: Load the Python package
        if: matrix.package == 'wheel' || matrix.package == 'source'
        run: python -c 'import coalition; coalition.Agent().close()'
      - name: Run the README's example
        working-directory: ${{ runner.temp }}
        run: sh "$GITHUB_WORKSPACE/test/dist/example.sh"
