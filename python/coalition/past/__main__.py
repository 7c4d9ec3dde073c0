"""Runs a node's stored script so that it, and the processes that it starts, can `import mosaik`."""
import os
import sys

if __name__ == '__main__':
    os.environ['PYTHONPATH'] = os.pathsep.join(filter(None, [os.path.dirname(__file__), os.environ.get('PYTHONPATH')]))
    os.execv(sys.executable, [sys.executable, *sys.argv[1:]])
