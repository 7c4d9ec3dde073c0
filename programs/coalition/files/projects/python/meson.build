project_templates += files('README.md.in', 'gitignore.in', 'name.py.in', 'test_name.py.in')
