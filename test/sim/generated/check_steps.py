#!/usr/bin/env python3
"""Each step of an answer that the protocol defines is a kind of the generated liar.

  check_steps.py WIRE_H KINDS_H
"""
import re
import sys
from pathlib import Path

defined, listed = (set(re.findall(r'MK_EXEC_STEP_\w+', Path(path).read_text(encoding='utf-8'))) for path in sys.argv[1:])
assert defined and defined == listed, f'kinds.h lacks {sorted(defined - listed)}'
