name: Toolchains
description: GCC, Python, Node.js, Go and Rust for Debian or Ubuntu, whose own are too old.

runs:
  using: composite
  steps:
    - run: | # for the compiler, the installers and Node.js
        $(command -v sudo) apt-get update
        $(command -v sudo) apt-get install -y --no-install-recommends libc6-dev binutils bzip2 curl libatomic1
      shell: bash
    - uses: mamba-org/setup-micromamba@v3
      with:
        micromamba-binary-path: /tmp/micromamba-bin/micromamba
        init-shell: none
    - run: $(command -v sudo) .github/actions/toolchains/install /tmp/micromamba-bin/micromamba /opt /usr/local/bin
      shell: bash
    - uses: actions/setup-node@v7
      with:
        node-version: 26
    - uses: actions/setup-go@v7
      with:
        go-version: '1.27'
        cache: false
    - uses: dtolnay/rust-toolchain@master
      with:
        toolchain: '1.100'
        components: rustfmt, clippy
