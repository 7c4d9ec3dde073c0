organisms_src += files('build.c', 'cache.c', 'chain.c', 'compiler.c', 'effects.c', 'follows.c', 'host.c', 'host_crypto.c', 'host_define.c',
  'host_state.c', 'instance.c', 'locate.c', 'manifest.c', 'memory.c', 'module.c', 'prepare.c', 'sections.c',
  'guest_stack.c', 'pool.c', 'types.c', 'wasmtime.c')
organisms_src += files('engine_version.c')
organisms_src += files('rollback.c')
