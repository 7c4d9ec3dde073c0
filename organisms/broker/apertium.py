#!/usr/bin/env python3
"""Debian's apertium-eng-spa as a broker's model: English and a zero byte in, Spanish and a zero byte out."""
import os
import re
import subprocess
import sys
from typing import Iterator

MODE = '/usr/share/apertium/modes/eng-spa.mode'
END = b'.[]'  # a full stop ends Apertium's sentence, and the empty blank marks it as ours


def texts(fd: int) -> Iterator[bytes]:
    rest = b''
    while chunk := os.read(fd, 65536):
        *whole, rest = (rest + chunk).split(b'\0')
        yield from whole


def main() -> None:
    # The command `apertium` buffers its input, so its pipeline is run directly. -n leaves unknown words unmarked.
    pipeline = subprocess.check_output(['apertium-wblank-mode', '-z', MODE], text=True)
    with subprocess.Popen(['sh', '-c', pipeline, 'sh', '-n'], env={**os.environ, 'LC_ALL': 'C.UTF-8'},
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as apertium:
        assert apertium.stdin and apertium.stdout
        answers = filter(None, texts(apertium.stdout.fileno()))
        for text in texts(sys.stdin.fileno()):
            apertium.stdin.write(re.sub(rb'([\\\[\]{}^$/@<>])', rb'\\\1', text) + END + b'\0')
            answer = re.sub(rb'\.?\[\]\s*$', b'', next(answers))
            sys.stdout.buffer.write(re.sub(rb'\\(.)', rb'\1', answer) + b'\0')
            sys.stdout.flush()


if __name__ == '__main__':
    main()
