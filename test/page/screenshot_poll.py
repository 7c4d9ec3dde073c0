#!/usr/bin/env python3
"""screenshot_poll.py PROGRAM FILE: the README's picture of the poll's page, with real hosts (`make screenshot`)."""
import json
import os
import sys

from browser_bed import chromium
from stock import node_env
from web_bed import POLL, call, served, url_of

os.environ.update(node_env('operations'))
with served(POLL) as up, chromium(None) as browser:
    for option in ['tea'] * 4 + ['coffee'] * 3 + ['water']:
        call(up, 'poll', 'vote', json.dumps({'option': option}))
    browser('open', url_of(up, 'site'))
    browser('sees', '#mark', 'Verified')
    browser('tapFirst', 'button')
    browser('sees', 'li', '5 votes')
    browser('sees', '#answer', 'You voted')
    browser('picture', os.path.abspath(sys.argv[2]), 520, 300)
