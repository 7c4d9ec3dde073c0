subdir('static')
subdir('coalition')
if host_machine.system() == 'linux'
  subdir('run')
endif
