# The groups and signatures of mosaik/crypto.h.
foreach name, extra : {
  'signatures': [],
  'suites': [],
  'suites_open': files('../unit/vectors.c'),
}
  test(name, executable('test_' + name, 'test_' + name + '.c', extra, dependencies: [mosaik_dep, cmocka_dep]),
    protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP', 'MK_VECTORS=' + vectors], suite: 'unit', timeout: 300)
endforeach
test('verified', executable('test_verified', 'test_verified.c', dependencies: [mosaik_dep, cmocka_dep, thread_dep],
    link_args: '-Wl,--wrap=mk_s2n,--wrap=crypto_sign_verify_detached'),
  protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'unit', timeout: 300)
test('cofactored', executable('test_cofactored', 'test_cofactored.c', dependencies: [mosaik_dep, cmocka_dep],
    include_directories: include_directories('../organisms'),
    link_args: '-Wl,--wrap=mk_s2n,--wrap=crypto_sign_verify_detached'),
  protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'unit', timeout: 300)
if s2n_fits
  test('s2n', executable('test_s2n', 'test_s2n.c', '../unit/vectors.c', dependencies: [mosaik_dep, cmocka_dep, thread_dep],
      include_directories: include_directories('../organisms', '../unit'), c_args: s2n_args,
      link_args: '-Wl,--wrap=mk_edwards25519_decode'),
    protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP', 'MK_VECTORS=' + vectors], suite: 'unit', timeout: 300)
endif
