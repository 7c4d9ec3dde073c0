"""A WebAssembly module has no driver, but its source may import the name."""


class Driver:
    pass
