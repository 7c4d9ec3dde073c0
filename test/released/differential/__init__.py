"""Runs one seeded sequence of calls against two programs, and compares what they do. ../README.md is the manual."""
