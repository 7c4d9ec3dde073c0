"""The manual as a site: tools/check-docs checks its pages, and tools/docs builds it."""
