mosaik_src += files('digest.c', 'ecdsa.c', 'edwards.c', 'hash.c', 'hash_long.c', 'hmac.c', 'id.c',
                    'keccak.c', 'key.c', 'last_blocks.c', 'rs256.c', 'rsa.c', 'seal.c', 'secp256k1.c',
                    'suite.c', 'verified.c', 'vrf.c', 'box.c', 'x25519.c')

# BLS12-381. Every build asks whether blst has been fetched, so a build directory follows when it
# comes or goes. The three sources include blst's and bls.c, or else bls_missing.c alone.
bls_src = custom_target('bls_sources', output: ['bls_suites.c', 'blst_server.c', 'blst_assembly.S'],
  command: [find_program('../../tools/blst'), 'sources', '@OUTDIR@'], build_always_stale: true)
bls_libs = [
  static_library('bls', bls_src[0], include_directories: inc,
    c_args: ['-fno-lto', '-isystem' + meson.project_source_root() / 'build-deps/blst/bindings']),
  static_library('blst', bls_src[1], bls_src[2], override_options: ['optimization=2', 'debug=false'],
    c_args: ['-w', '-D__BLST_PORTABLE__', '-fno-builtin', '-fno-lto', '-fno-sanitize=all',
             '-Wa,--noexecstack']),
]
# They become one object in which blst's names are local: a program may link a blst of its own.
bls_joined = custom_target('bls_joined', input: bls_libs, output: 'bls_joined.o',
  command: [find_program('ld'), '-r', '-d', '--force-group-allocation', '--whole-archive', '@INPUT@',
            '-o', '@OUTPUT@'])
mosaik_src += custom_target('bls_object', input: bls_joined, output: 'bls.o',
  command: [find_program('objcopy'), '-w', '--keep-global-symbol=mk_*', '@INPUT@', '@OUTPUT@'])
