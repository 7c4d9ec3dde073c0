# The sandbox of Compute's providers. Its system call filter knows two architectures.
run_exe = []
if host_machine.cpu_family() in ['x86_64', 'aarch64']
  run_exe = executable('coalition-run', 'cgroup.c', 'check.c', 'confine.c', 'door.c', 'enter.c',
                       'guest.c', 'image.c', 'main.c', 'network.c', 'os.c', 'quote.c', 'sandbox.c', 'supervisor.c', 'vm.c',
                       'init/init.c', 'init/input.c', 'init/quotes.c', 'init/system.c',
                       dependencies: organisms_dep, link_args: '-Wl,--gc-sections', install: true)
endif
