from mosaik.aio import *  # noqa: F401, F403 (for type checkers)
