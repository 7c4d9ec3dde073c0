subdir('coalition')
subdir('run')
