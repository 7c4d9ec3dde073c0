# What services share. Each folder here, in clients/ and in organisms/ adds to these variables.
organisms_src = []
organisms_generated = [] # custom targets that write sources
organisms_headers = []  # to install: 'NAME/NAME.h'
organisms_tests = {}    # {test: files of a cmocka program}
organisms_live = {}     # {test: a Python file that speaks TAP}
organisms_long = {}     # the same, run by `make nightly` alone
organisms_interop = {} # live tests against the programs of tools/outside: `make interop`
organisms_bench = {}    # {NAME: files of the program bench/NAME_bench}
organisms_vectors = []  # files with sections for the judge of vectors
foreach folder : ['kit', 'web', 'tlog', 'evm', 'threshold', 'credentials', 'membership', 'voice', 'span',
                  'sources', 'chains', 'lattice', 'image', 'guest', 'backlog', 'organism', 'wasm', 'supervisor']
  subdir(folder)
endforeach
