"""Finds what JavaScript prints for a missing or mistyped value. Every browser test checks its pages with this."""
import re
from html.parser import HTMLParser

# A value may be joined to a name on one side, but random base64 must not match.
STRAY = re.compile(r'undefined|\[object \w+\]|\b(?:null|NaN)|(?:null|NaN)\b')


class Shown(HTMLParser):
    """Collects the texts and the values of attributes, without scripts and styles."""

    def __init__(self):
        super().__init__()
        self.texts = []

    def handle_starttag(self, tag, attrs):
        self.texts += [f'<{tag} {name}="{value}">' for name, value in attrs if value]

    def handle_data(self, data):
        if self.cdata_elem not in ('script', 'style'):
            self.texts.append(data)


def refuse_stray_words(markup):
    shown = Shown()
    shown.feed(markup)
    shown.close()
    stray = [text[:200] for text in shown.texts if STRAY.search(text)]
    assert not stray, f'the page shows a missing value: {stray[:5]}'
