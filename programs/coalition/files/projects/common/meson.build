project_templates += files('example.toml.in')
