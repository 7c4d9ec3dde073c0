"""The runtime's own messages, collected from its sources, as words for a rule to refuse with."""
import random
import re
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
WORDS_MAX = 159  # bytes; MK_RULE_MAX less the terminator
FOLDERS = 'src', 'lib/organism', 'clients/gateway', 'clients/browser', 'bindings/ffi'
# Clients of releases up to 0.6.0 looked for these.
ONCE_SEARCHED = ['clause 4 of the terms', 'PeerList: the peer is not listed', 'this member is a reader', 'unknown variant XL',
                 'unknown content type image/bmp', 'so writes that add data are refused', 'once: used', 'task: a; b',
                 'see `untrusted`', 'is not one of this component', 'call coalition_tasks', 'within 1000 ms',
                 'its file has no [attest] (a command: no --attest)', 'retired, replacement with the same state']
LITERAL = r'"(?:[^"\\\n]|\\.)*"'
JOINED = rf'(?:\s*(?:{LITERAL}|[A-Z][A-Za-z0-9_]*\b|\\\n))+'  # literals and macros that the compiler joins
CONVERSION = r'%[-+ #0]*(?:\*|\d+)?(?:\.(?:\*|\d+))?(?:hh?|ll?|[zjt])?([a-zA-Z%])'


def sources(*folders: str) -> Iterator[str]:
    for path in sorted(path for folder in folders for path in (ROOT / folder).rglob('*.[ch]') if 'test' not in path.relative_to(ROOT).parts):
        yield path.read_text(encoding='utf-8')


def joined(code: str, macros: dict[str, str]) -> str:
    def part(token: str) -> str:
        if token[0] == '"':
            return re.sub(r'\\(.)', lambda m: m[1] if m[1] in '"\'\\' else ' ', token[1:-1])
        return token[3] if token.startswith('PRI') else macros.get(token, '')
    return ''.join(map(part, re.findall(rf'{LITERAL}|\w+', code)))


def macros() -> dict[str, str]:
    return {name: joined(body, {}) for text in sources('include', 'lib', 'clients', 'programs', *FOLDERS)
            for name, body in re.findall(rf'#define (\w+)((?:[ \t]*(?:\\\n)?[ \t]*{LITERAL})+)', text)}


def formats(known: dict[str, str]) -> set[str]:
    """The first text among the arguments of each call that makes an error. door_fail() has a code before it."""
    call = rf'\b(?:(?:mk_fault|mk_refuse|organism_refuse)\w*\(|door_fail\(\s*[\w>-]+,\s*"\w+")[^";]*?,(?=[^,;()"]*")({JOINED})'
    return {joined(found, known) for text in sources(*FOLDERS) for found in re.findall(call, text.replace('",', '" ,'))}


def fill(form: str, rng: random.Random) -> str:
    def value(conversion: re.Match[str]) -> str:
        return {'%': '%', 's': rng.choice(['birds', '3fa9c2d1', 'no majority']), 'c': 'c'}.get(conversion[1], str(rng.randrange(1, 99)))
    return re.sub(CONVERSION, value, form)


def within_limit(texts: list[str]) -> list[str]:
    """A text that is too long gives its beginning and its end."""
    parts = (part for text in texts for part in (text.encode()[:WORDS_MAX], text.encode()[-WORDS_MAX:]))
    return list(dict.fromkeys(part.decode(errors='ignore') for part in parts if part))


def older_forms() -> list[str]:
    table = (ROOT / 'src/base/past/older_errors.c').read_text(encoding='utf-8')
    forms = [joined(found, {}) for found in re.findall(rf'((?:{LITERAL}\s*)+),\s*MK_CAUSE_', table)]
    return [form.replace('%', '%%').replace('*', '%s').replace('#', '%u').replace('@', 'Issuer') for form in forms]


def collect(seed: int, everything: bool) -> list[str]:
    """All forms that mean something to some program, all other messages or a sample of them, and mixtures."""
    rng, known = random.Random(seed), macros()
    older, messages = older_forms(), sorted(formats(known))
    phrases = [text.replace('%', '%%') + '%u' * text.endswith(' ') for name, text in sorted(known.items()) if 'PHRASE' in name]
    assert len(older) >= 30 and len(messages) >= 1000 and phrases, 'the sources are no longer understood'
    special = [fill(form, rng) for form in (*older, *phrases, *ONCE_SEARCHED)]
    others = [fill(form, rng) for form in (messages if everything else rng.sample(messages, 8))]
    mixtures = [rng.choice(['', ' ', ': ', '; ']).join([rng.choice(special), rng.choice(rng.choice([special, others]))])
                for _ in range(200 if everything else 6)]
    return within_limit([*special, *others, *mixtures, '100% "é" \\ %s%n'])
