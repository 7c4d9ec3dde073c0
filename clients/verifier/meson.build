# wasm.c and web/ are built by tools/verifier.
organisms_src += files('check.c', 'commands.c', 'trust.c')
organisms_live += {'verifier': files('test/live_verifier.py')}
organisms_interop += {'verifier_wasm': files('test/interop_wasm.py')}
