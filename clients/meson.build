# Code that uses several services and has no machine. It adds to the variables of lib/meson.build.
foreach folder : ['browser', 'compute', 'erase', 'gateway', 'import', 'rotation', 'setup', 'society', 'verifier']
  subdir(folder)
endforeach
