"""A WebAssembly module runs no unit tests, but its source may import the name."""


class Replica:
    def __init__(self, *arguments: object, **named: object) -> None:
        raise RuntimeError('Replica is not available in a WebAssembly module; move the tests to another file')
