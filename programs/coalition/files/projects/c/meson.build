project_templates += files('Makefile.in', 'README.md.in', 'gitignore.in', 'main.c.in', 'name.c.in', 'name.h.in', 'test.c.in')
