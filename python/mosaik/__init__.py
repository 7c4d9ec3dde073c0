"""A second name for the package `mosaik`: both names give the same modules and classes."""
from mosaik import *  # noqa: F401, F403 (type checkers do not see what happens to sys.modules)
from mosaik import Entry as Entry, Lock as Lock, Result as Result, read as read  # noqa: F401
from mosaik._alias import alias

alias(__name__)
