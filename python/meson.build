# The package finds libmosaik_ffi.so in the folders above it (coalition/_library.py).
python_folder = get_option('prefix') / run_command(python, '-c', '''
import sysconfig
scheme = "deb_system" if "deb_system" in sysconfig.get_scheme_names() else "posix_prefix"
print(sysconfig.get_path("purelib", scheme, {"base": "."}))
''', check: true).stdout().strip()
install_subdir('coalition', install_dir: python_folder,
               exclude_directories: ['__pycache__', 'organism/__pycache__', 'past/__pycache__'])
# Below /usr/local or ~/.local, Debian's Python searches another folder than meson's. A .pth file there leads it on.
searched = run_command(python, '-c', '''
import os, site, sys
below, target = sys.argv[1:]
folders = [f for f in (*site.getsitepackages(), site.getusersitepackages()) if f.startswith(below)]
if folders and os.path.normpath(target) not in folders:
    print(folders[0], os.path.relpath(target, folders[0]), sep=os.linesep, end="")
''', get_option('prefix') / 'lib/', python_folder, check: true).stdout().split('\n')
if searched.length() == 2
  configure_file(output: 'coalition.pth', command: ['echo', searched[1]], capture: true, install_dir: searched[0])
endif

# The Python package, against real members.
if python_loads_library
  foreach name : ['agent', 'clients', 'command', 'copies', 'crypto', 'examples', 'groups', 'growth', 'layout', 'memory', 'mosaik', 'move',
                  'organism', 'organism_indexes.Module', 'organism_indexes.Native', 'organism_logical', 'organism_ordered', 'pauses',
                  'ranges', 'reads.BesideALiar', 'reads.DefaultTrust', 'reads.OneHost', 'rows_auth', 'rows_cells', 'rows_maps',
                  'rows_sequences', 'rows_sync', 'served', 'signed', 'streams', 'threads', 'transactions', 'trials', 'trust_pins',
                  'types', 'watch']
    test('python_' + name.replace('.', '_').to_lower(), python, args: [apart, files('tests/run.py'), 'test_' + name],
         depends: [mosaik_ffi, coalition_exe, clock_shift],
         env: python_env + ['MK_CLOCK_SHIFT=' + clock_shift.full_path()], protocol: 'tap', suite: 'live', timeout: 600)
  endforeach
  test('python_reads_sums', python,
       args: [apart, files('tests/run.py'), 'test_reads.BesideALiar.test_paged_sums_are_right_while_transfers_run'],
       depends: [mosaik_ffi, coalition_exe], env: python_env + ['SUMS=1000'], protocol: 'tap', suite: 'live', timeout: 600)
  foreach name : ['live.Tools', 'live.Members', 'live.Mistakes', 'check.Inputs', 'check.Versions', 'check.Layouts']
    test('python_organism_' + name.split('.')[1].to_lower(), python,
         args: [apart, files('tests/run.py'), 'test_organism_' + name],
         depends: [mosaik_ffi, coalition_exe, counter_exe], env: python_env + ['COUNTER=' + counter_exe.full_path()],
         protocol: 'tap', suite: 'live', timeout: 600)
  endforeach
endif
