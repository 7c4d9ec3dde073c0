"""Chromium behind browser.js. SCREENSHOTS=DIR keeps a picture of each audit."""
import contextlib
import json
import os
from pathlib import Path

from check_page import browser
from stock import node_env
from stray_words import refuse_stray_words
from tap import Missing, skip_all
from wire_bed import Tool


def need_chromium(cases):
    """Skips them all where the browser or its driver is missing."""
    try:
        os.environ.update(node_env('operations'))
    except Missing as e:
        skip_all(cases, e)
    if browser() is None:
        skip_all(cases, 'no Chromium: run tools/setup page')


@contextlib.contextmanager
def chromium(_):
    """A function that runs a step of browser.js, and then checks the page for missing values."""
    tool = Tool('node', Path(__file__).with_name('browser.js'), browser(), os.environ.get('SCREENSHOTS', ''))
    with contextlib.closing(tool):
        def run(*step):
            result = json.loads(tool.tell(json.dumps(step)))
            refuse_stray_words(json.loads(tool.tell('["markup"]')))
            return result

        yield run
