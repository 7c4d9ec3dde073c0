"""The first name of the package `coalition`: both names give the same modules and classes."""
from coalition import *  # noqa: F401, F403 (type checkers do not see what happens to sys.modules)
from coalition import Entry as Entry, Lock as Lock, Result as Result, read as read  # noqa: F401
from coalition._alias import alias

alias(__name__)
