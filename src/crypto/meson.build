mosaik_src += files('digest.c', 'ecdsa.c', 'edwards.c', 'hash.c', 'hash_long.c', 'hmac.c', 'id.c',
                    'keccak.c', 'key.c', 'last_blocks.c', 'rs256.c', 'rsa.c', 'seal.c', 'secp256k1.c',
                    'suite.c', 'verified.c', 'vrf.c', 'box.c', 'x25519.c')

s2n_dep = declare_dependency(link_with: static_library('s2n', 's2n.c', s2n_src, include_directories: [inc, s2n_inc],
  c_args: ['-fno-lto', s2n_args, visible], dependencies: sodium_dep))

bls_libs = [static_library('bls', 'bls.c', include_directories: [inc, blst_inc], c_args: ['-fno-lto', visible]), blst_lib]
bls_dep = declare_dependency(link_with: bls_libs)
# With GNU binutils they become one object in which blst's names are local, so a program may link a blst of its own.
gnu_ld = find_program('ld.bfd', required: false)
gnu_objcopy = find_program('objcopy', required: false)
if host_machine.system() == 'linux' and not meson.is_cross_build() and gnu_ld.found() and gnu_objcopy.found()
  bls_joined = custom_target('bls_joined', input: bls_libs, output: 'bls_joined.o',
    command: [gnu_ld, '-r', '-d', '--force-group-allocation', '--whole-archive', '@INPUT@', '-o', '@OUTPUT@'])
  mosaik_generated += custom_target('bls_object', input: bls_joined, output: 'bls.o',
    command: [gnu_objcopy, '-w', '--keep-global-symbol=mk_*', '@INPUT@', '@OUTPUT@'])
  bls_dep = declare_dependency()
endif
