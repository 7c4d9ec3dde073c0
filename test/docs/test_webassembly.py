"""run_page.py for a page that needs the WebAssembly engine and the C compiler. Without them it is skipped.

  test_webassembly.py PAGE PROGRAM
"""
import build_bed
import run_page
from tap import Missing

try:
    build_bed.use_engine()
    build_bed.use_zig()
except Missing as why:
    print(f'1..0 # SKIP {why}')
else:
    run_page.PATIENCE *= 3  # the first build compiles the C library
    run_page.main()
