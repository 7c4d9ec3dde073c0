# The library for other languages: its functions alone are exported.
# It reads any service's files, so it holds all services.
mosaik_ffi = shared_library('mosaik_ffi', 'admission.c', 'organism.c', 'atlas.c', 'tickets.c',
  'collections.c', 'door.c', 'embed.c', 'files.c', 'network.c', 'streams.c',
  'chronicle.c', 'commands.c', 'compute.c', 'fabric.c', 'transactions.c', 'voice.c', 'watch.c', 'when.c',
  'main.c', 'zipnet.c',
  'signer.c', 'excerpt.c', 'follower.c', 'parsed.c', 'requests.c', 'signed.c',
  include_directories: inc, dependencies: program_dep, objects: runtime_objects,
  # macOS has no version scripts, and binds each symbol to its own library anyway.
  link_args: host_machine.system() == 'darwin' ? [] : ['-Wl,--version-script,' + meson.current_source_dir() / 'exports.map'],
  link_depends: files('exports.map'), install: true)
install_headers('ffi.h', 'organism.h', subdir: 'mosaik')
import('pkgconfig').generate(name: 'mosaik_ffi', libraries: ['-L${libdir}', '-lmosaik_ffi'],
  description: 'the library of coalition for other languages')
