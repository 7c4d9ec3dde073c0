# The library for other languages. It reads any service's files, so it holds all services.
ffi_src = files('admission.c', 'atlas.c', 'chronicle.c', 'collections.c', 'commands.c', 'compute.c', 'crypto.c', 'door.c',
  'embed.c', 'errors.c', 'excerpt.c', 'fabric.c', 'files.c', 'follower.c', 'growth.c', 'history.c', 'main.c', 'network.c', 'organism.c', 'parsed.c',
  'queries.c', 'ranges.c', 'read_transactions.c', 'receipts.c', 'requests.c', 'signed.c', 'signer.c', 'streams.c', 'tickets.c', 'transactions.c',
  'voice.c', 'watch.c', 'when.c', 'provenance.c', 'sharing.c', 'zipnet.c')
if get_option('units')
  names = []
  foreach file : ffi_src
    names += fs.parent(file) / fs.name(file)
  endforeach
  ffi_src = []
  foreach name : run_command(units_tool, meson.current_build_dir(), meson.current_source_dir(), ' '.join(names), check: true).stdout().split()
    ffi_src += name.startswith('units_') ? configure_file(output: name, kwargs: unit_written) : files(name)
  endforeach
endif
ffi_inc = [include_directories('..'), units_inc]
ffi_exports = meson.current_source_dir() / 'exports.map'
install_headers('ffi.h', 'organism.h', subdir: 'mosaik')
