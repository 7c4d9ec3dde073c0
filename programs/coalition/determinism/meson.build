coalition_src += files('against.c', 'check_organism.c', 'compare.c', 'defaults.c', 'extremes.c', 'launch.c', 'meter.c',
                       'pythons.c', 'replica.c', 'shrink.c', 'trials.c')
# The program carries this library inside itself, so that it is there wherever an author's program runs.
false_clock = []
if host_machine.system() == 'linux' and cc.get_define('__GLIBC__', prefix: '#include <limits.h>') != ''
  false_clock = shared_module('false_clock', 'false_clock.c', link_args: '-s',
                              override_options: ['b_sanitize=none', 'b_coverage=false'])
endif
coalition_generated += custom_target(output: 'false_clock_bytes.c', capture: true, command: [python, '-c', '''
import pathlib, sys
data = b"".join(pathlib.Path(name).read_bytes() for name in sys.argv[1:])
print("const unsigned char false_clock_bytes[] = {%s0};" % "".join("%d," % byte for byte in data))
print("const unsigned false_clock_size = %d;" % len(data))
''', false_clock])
