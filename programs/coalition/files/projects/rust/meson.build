project_templates += files('Cargo.toml.in', 'README.md.in', 'build.rs.in', 'gitignore.in', 'src/main.rs.in', 'tests/check.rs.in')
