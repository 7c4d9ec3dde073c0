# docs/development/releasing.md has the setup. PyPI and npm trust this file by its name.
name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

# This must differ from the group of ci.yml, or each would wait for the other.
concurrency: publish

defaults:
  run:
    shell: bash

jobs:
  version:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: tools/check-tag "$GITHUB_REF_NAME" --notes "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" >notes.md
      - uses: actions/upload-artifact@v7
        with:
          name: notes
          path: notes.md
          overwrite: true

  ci:
    needs: version
    uses: ./.github/workflows/ci.yml

  client:
    needs: version
    runs-on: ubuntu-24.04
    timeout-minutes: 45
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
      - run: tools/setup dist && make npm
      - uses: actions/upload-artifact@v7
        with:
          name: client
          path: build/coalition-client.tgz
          overwrite: true
      - name: Install and import the package
        working-directory: ${{ runner.temp }}
        run: |
          npm install --prefix . --ignore-scripts --no-audit "$GITHUB_WORKSPACE/build/coalition-client.tgz"
          node --input-type=module -e 'import "coalition-client"'

  crate:
    needs: ci
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - run: rustup toolchain install 1.100 --profile minimal && rustup default 1.100
      - name: Package the crate, and build it with the wheel's library
        run: |
          unzip -j dist/*-manylinux*_x86_64.whl coalition/libmosaik_ffi.so -d "$RUNNER_TEMP"
          cp LICENSE rust/coalition
          COALITION_LIB_DIR=$RUNNER_TEMP cargo package --locked --allow-dirty --manifest-path rust/coalition/Cargo.toml

  # The site includes files of Debian's MkDocs.
  site:
    needs: version
    runs-on: ubuntu-24.04
    container: debian:12
    timeout-minutes: 20
    outputs:
      # Pages refuses a name that two attempts have used.
      artifact: site-${{ github.run_attempt }}
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make docs
      - uses: actions/upload-pages-artifact@v5
        with:
          name: site-${{ github.run_attempt }}
          path: build-docs/site
          retention-days: 30

  # Only the jobs below can publish, and they run none of the project's code.
  # This one is first, because libraft's licence requires the source archive beside any binary.
  publish-archives:
    needs: [ci, client, crate, site]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: '{dist,client,notes}'
      - name: Add the client to the files
        working-directory: dist
        run: |
          mv ../client/coalition-client.tgz .
          sha256sum coalition-client.tgz >>SHA256SUMS
          sha256sum -c SHA256SUMS
      - name: Fill a draft, and then publish it
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          tag=$GITHUB_REF_NAME
          case $(gh release view "$tag" --json isDraft --jq .isDraft) in
            false)
              gh release download "$tag" --pattern SHA256SUMS
              diff SHA256SUMS dist/SHA256SUMS && exit
              echo "::error::$tag is already published with other files. Release a new version."
              exit 1 ;;
            true) ;;
            *) gh release create "$tag" --draft --verify-tag --title "$tag" --notes '' ;;
          esac
          gh release upload "$tag" --clobber dist/*
          gh release edit "$tag" --draft=false --notes-file notes/notes.md

  publish-pypi:
    needs: publish-archives
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: pypi
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: dist
      - run: mkdir dist && mv coalition_agents-* dist
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          skip-existing: true

  publish-npm:
    needs: publish-archives
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: npm
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: '{dist,client}'
          merge-multiple: true
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Publish the packages that npm lacks
        run: |
          for name in coalition-agents coalition-client; do
            [ -n "$(npm view "$name@${GITHUB_REF_NAME#v}" version 2>/dev/null)" ] || npm publish ./"$name"*.tgz
          done

  publish-crate:
    needs: publish-archives
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: crates
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup toolchain install 1.100 --profile minimal && rustup default 1.100
      - name: Publish the crate if the registry lacks it
        env:
          CARGO_REGISTRY_TOKEN: ${{ secrets.CARGO_REGISTRY_TOKEN }}
        # Inside the crate's folder, `cargo info` could answer with the local copy.
        run: |
          cargo info --registry crates-io "coalition@${GITHUB_REF_NAME#v}" && exit
          cp LICENSE rust/coalition
          cargo publish --locked --allow-dirty --no-verify --manifest-path rust/coalition/Cargo.toml

  publish-site:
    needs: [site, publish-archives]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: github-pages
    permissions:
      pages: write
      id-token: write
    steps:
      - uses: actions/deploy-pages@v5
        with:
          artifact_name: ${{ needs.site.outputs.artifact }}
