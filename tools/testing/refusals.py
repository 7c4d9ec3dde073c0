"""Finds the places in C source that refuse a signature, a quorum, a ticket or a path.

A refusal is an `if` whose body begins by failing, and whose condition or failure names one of these subjects.
That is a search for words: it misses a check that uses other words, and finds some that protect nothing."""
import re
from dataclasses import dataclass
from typing import Iterator

# Matched against the file's path, the condition and the failure. The first subject that matches is taken.
SUBJECTS = {
    'quorum': r'_quorum\w*\(|_majority\(|supermajority|!mk_roster_has\(|[<>]=? [\w>.-]*(quorum|threshold)\b',
    'signature': r'MK_ESIGNATURE|\w_verif(y|ies)\w*\(|(?<!scalar)_is_(co)?signed\(|_signed_by\(|_check_signed\(|_is_genuine\('
                 r'|_(signature|certificate|hmac|proofs?)_check\(|mk_(sealed|roster_change|handover|retire\w*)_check\('
                 r'|mk_trust_check\w*\(|"signature\b|\bnot signed\b|\bdid not sign\b',
    'ticket': r'mk_(gate_judge|ticket_check|jwt_check|admit_share_valid)\w*\(|_revoked\(|MK_CLOSE_(DENIED|TICKET)'
              r'|"[^"]*\b(ticket|revoked)\b|^src/(tickets|issuance)/.*MK_EREFUSED',
    'path': r'"\.\."|"/\."|_beneath\(|outbox_allows\(|\bS_IS(REG|LNK|SOCK)\(|\bst_(nlink|uid)\b|st_mode &'
            r'|(path_is|is_path|path_check|path_ok|path_valid)\w*\(',
}
FAILURE = re.compile(r'return( false| NULL| -1| rv)?;|continue;|return "|\bMK_E[A-Z]+\b|(fail|fault|refuse|deny|error)\w*\(')
LITERAL_OR_COMMENT = re.compile(r'"(\\.|[^"\\])*"|\'(\\.|[^\'\\])*\'|/\*.*?\*/|//[^\n]*', re.S)


@dataclass(frozen=True)
class Refusal:
    subject: str
    line: int  # of the `if`
    condition: str
    body: range  # the lines of the statement that fails


def closing_parenthesis(code: str, start: int) -> int:
    """`start` is just after the opening one."""
    depth = 1
    for at in range(start, len(code)):
        depth += {'(': 1, ')': -1}.get(code[at], 0)
        if depth == 0:
            return at
    return len(code)


def refusals_in(path: str, source: str) -> Iterator[Refusal]:
    """`path` is relative to the root of the tree."""
    # Same offsets as the source, but punctuation in strings and comments cannot mislead.
    code = LITERAL_OR_COMMENT.sub(lambda found: re.sub(r'[^\n]', ' ', found[0]), source)
    for found in re.finditer(r'\bif \(', code):
        close = closing_parenthesis(code, found.end())
        end = code.find(';', close) + 1
        start = end - len(code[close + 1:end].lstrip('{ \n'))
        condition, body = source[found.end():close], source[start:end]
        if not FAILURE.search(body) or re.match(r'(if|for|while|switch) \(', body):
            continue
        text = ' '.join(f'{path} {condition} {body}'.split())
        subject = next((name for name, words in SUBJECTS.items() if re.search(words, text)), None)
        if subject:
            line, first, last = (code.count('\n', 0, at) + 1 for at in (found.start(), start, end))
            yield Refusal(subject, line, condition, range(first, last + 1))
