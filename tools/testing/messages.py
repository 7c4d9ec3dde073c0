"""Finds where source code searches a message, for tools/check-messages.

Python is parsed. C, Rust and JavaScript are read by patterns, on a copy in which comments and the insides of strings are blank.
All four then ask is_search() about the text that is searched and the one that is looked for.
"""
import ast
import re
from collections.abc import Iterator
from dataclasses import dataclass, field

ENDINGS = ('.c', '.h', '.py', '.rs', '.js', '.mjs')

NAMES = r'(?:\w+_)?(?:why|reason|detail|refusal|complaint|message|msg|note|rule|problem|warning|failure|setback|fault|error|outcome|untrusted)'
NAMED = re.compile(rf'(?<![\w"\']){NAMES}\b(?:\.p\b|\.as_str\(\)|\(\))?(?!\s*(?:\(|\.(?!\w+\()|->|\[[\'"]))')
KEYED = re.compile(rf'["\'](?:{NAMES}|what)["\']\s*[\]),]')
EXCEPTION = re.compile(r'\b(?:str|repr|String)\((?:\w+\.)*(?:e|ex|exc|err|error|exception|fault|refused)\)|'
                       r'\b(?:e|ex|exc|err|error|exception|fault)\.(?:to_string\(\)|toString\(\)|args\[0\]|text\b|message\b|what\b)|'
                       r'\bformat!\("\{(?:e|err|error)(?::\?)?\}"\)|\bmk_fault_words\(')
PHRASE = re.compile(r'\b\w*PHRASE\w*\b|\b[A-Z]+_NOTE_[A-Z_]+\b|\b[A-Z_]+_RULE\b')
CONSTANT = re.compile(r'["\'`]|^/|\b[A-Z][A-Z0-9]*_[A-Z0-9_]+\b(?!\()|^[A-Z]{4,}$|\[\w+\]|\b(?:mk_)?strerror\(|\bmk_close_text\(')
STRING = re.compile(r'"((?:\\.|[^"\\])*)"|\'((?:\\.|[^\'\\])*)\'')


@dataclass(frozen=True)
class Function:
    name: str
    first: int  # the line after the code before it, so that its comment is included
    last: int


@dataclass(frozen=True)
class Search:
    line: int
    code: str
    function: Function


@dataclass
class Declarations:
    """What the C files of the whole tree declare."""
    faults: set[str] = field(default_factory=set)  # names of type struct mk_fault
    macros: dict[str, str] = field(default_factory=dict)  # that stand for a text
    phrases: set[str] = field(default_factory=set)  # those of them that are written into a message


@dataclass
class Scope:
    known: Declarations
    copies: set[str] = field(default_factory=set)  # variables that hold a message


def declarations(files: dict[str, str]) -> Declarations:
    known = Declarations()
    for path, text in files.items():
        if path.endswith(('.c', '.h')):
            known.faults |= fault_names(text)
            known.macros.update(re.findall(r'#define (\w+)[\s\\]+"((?:\\.|[^"\\])*)"', text))
            for call in re.findall(r'\b(?:mk_fault|mk_refuse|complain|coa_tool_error|coa_reader_fail)\w*\([^;]*', text):
                known.phrases.update(re.findall(r'\b[A-Z]\w+', call))
    return known


def fault_names(text: str) -> set[str]:
    lists = re.findall(r'struct mk_fault\s+(\**\w+(?:\s*=\s*\{+0\}+)?(?:\s*,\s*\**\w+(?=\s*[,;=])(?:\s*=\s*\{+0\}+)?)*)', text)
    return {name for names in lists for name in re.findall(r'[a-z]\w*', names)}


def is_fault_text(code: str, scope: Scope) -> bool:
    owners = re.findall(r'(\w+)(?:\[[^\]]*\])?(?:\.|->)text\b(?!\.[pn]\b)', code)
    return EXCEPTION.search(code) is not None or any(owner in scope.known.faults for owner in owners)


def is_message(code: str, scope: Scope) -> bool:
    if is_fault_text(code, scope) or KEYED.search(code):
        return True
    if re.search(r'\w, *["\']\w+["\']\)', code):  # another key of a JSON object
        return False
    bare = STRING.sub('""', code)
    return NAMED.search(bare) is not None or any(name in scope.copies for name in re.findall(r'(?<![\w.>])\w+', bare))


def spelt(code: str, macros: dict[str, str], only: set[str] | None = None) -> str:
    """The literals in the code, and the texts of its macros."""
    names = [name for name in re.findall(r'\b_?[A-Z]\w+', STRING.sub('', code)) if only is None or name in only]
    return ''.join([*(double + single for double, single in STRING.findall(code)), *(macros.get(name, '') for name in names)])


def is_search(text: str, wanted: str, whole: bool, scope: Scope) -> bool:
    """whole: the two are compared. Otherwise `wanted` is looked for in `text`, or at one of its ends."""
    sentence = r'\b[a-z]+:? [a-z]+:? [a-z]+\b' if whole else r'\b[a-z]{2,}:? [a-z]{2,}\b'
    if PHRASE.search(wanted) or re.search(sentence, spelt(wanted, scope.known.macros, scope.known.phrases)):
        return True
    if not is_message(text, scope) or (is_message(wanted, scope) and not re.match(r'["\']', wanted)):
        return False
    if not whole:
        return True
    # One word in a field such as `rule` or `reason` is a name, which is data.
    if CONSTANT.search(wanted) is None or wanted in ('""', "''"):
        return False
    return is_fault_text(text, scope) or ' ' in spelt(wanted, scope.known.macros) or 'strerror(' in wanted


# --- C, Rust and JavaScript ---

C_WHOLE = r'str(?:case)?cmp|mk_str_is|mk_str_eq|web_is'
C_CALL = re.compile(rf'\b(?:({C_WHOLE})|str(?:case)?str|memmem|memcmp|strn(?:case)?cmp|fnmatch|regexec|mk_fault_is|'
                    r'mk_str_(?:starts|skip|ends)|\w+_(?:contains|ends_with|starts_with))\(')
C_WRAPPER = re.compile(r'^static bool (\w+)\([^,()]*, [^,()]*\)\s*\{\s*return (?:str(?:case)?str|memmem)\(', re.MULTILINE)
C_COPY = re.compile(r'(?:\bchar \*(?:const )?|struct mk_str |, \*|^\s*)(\w+) =\s([^;]*);|\bsnprintf\((\w+),([^;]*);', re.MULTILINE)
C_LITERALS = re.compile(r'/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])\'', re.DOTALL)
RUST_LITERALS = re.compile(r'/\*.*?\*/|//[^\n]*|r#".*?"#|"(?:\\.|[^"\\])*"|\'(?:\\.|[^\'\\\n])\'', re.DOTALL)
JS_LITERALS = re.compile(r'/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'|`(?:\\.|[^`\\])*`|'
                         r'(?:(?<=[(,=!?:])|(?<=[(,=?:&|n] ))/(?:\\.|\[[^\]\n]*\]|[^/\\\n])+/', re.DOTALL)
METHOD = re.compile(r'\.(contains|starts_with|ends_with|r?find|strip_prefix|strip_suffix|split_once|'
                    r'includes|startsWith|endsWith|indexOf|lastIndexOf|match|search|test|exec|is_match)\(')
COMPARISON = re.compile(r'\s[=!]==?\s+("[^"\n]*"|\'[^\'\n]*\'|[A-Z][A-Z_]+\b)')
BINDING = re.compile(r'\b(?:let|const|var)(?: mut)? (\w+)(?:: [^=;]+)? =\s([^;{]*);')


def blank(text: str, literals: re.Pattern[str]) -> str:
    """The text at the same length, with nothing in its comments and strings that could be taken for code."""
    def fill(found: re.Match[str]) -> str:
        if found[0][:2] in ('/*', '//'):
            return re.sub(r'[^\n]', ' ', found[0])
        return found[0][0] + re.sub(r'[^\n]', '_', found[0][1:-1]) + found[0][-1]
    return literals.sub(fill, text)


def arguments(text: str, code: str, start: int) -> tuple[list[str], int]:
    """Those of the call whose parenthesis ends at `start`, and where the call ends."""
    found, depth = [], 0
    for at in range(start, len(code)):
        depth += (code[at] in '([{') - (code[at] in ')]}')
        if depth < 0 or (depth == 0 and code[at] == ','):
            found.append(text[start:at].strip())
            start = at + 1
        if depth < 0:
            break
    return found, start


def receiver(code: str, end: int) -> int:
    """Where the chain of names, calls and literals before `end` begins."""
    depth = 0
    for at in range(end - 1, -1, -1):
        depth += (code[at] in ')]') - (code[at] in '([')
        continues = code[at].isspace() and code[at:at + 80].lstrip().startswith('.')
        if depth < 0 or (depth == 0 and not continues and not re.match(r'[\w.?!"\'`/(\[]', code[at])):
            return at + 1
    return 0


def functions(code: str, is_c: bool) -> Iterator[tuple[Function, int, int]]:
    """Each ends with a brace at the start of a line, or in Rust and JavaScript after one indentation."""
    start, line = 0, 1
    for end in [found.end() for found in re.finditer(r'^\}.*' if is_c else r'^(?:    )?\}.*', code, re.MULTILINE)] + [len(code)]:
        head = re.search(r'(\w+)\([^;{}]*\)\s*\{', code[start:end])
        last = line + code.count('\n', start, end)
        yield Function(head[1] if head else '', line + (start > 0), last), start, end
        start, line = end, last


def c_calls(text: str, code: str, scope: Scope, calls: re.Pattern[str]) -> Iterator[tuple[int, int]]:
    for call in calls.finditer(code):
        given, end = arguments(text, code, call.end())
        name, whole = call[0][:-1], call[1] is not None or call[0] == 'memcmp('
        if len(given) < 2 or code[end:end + 80].lstrip().startswith('{'):  # a definition
            continue
        if name == 'mk_fault_is':
            pairs = [('', given[1])]
        elif name == 'web_is':
            pairs = [(f'get(o, {given[1]})', given[-1])]
        elif name in ('fnmatch', 'regexec'):
            pairs = [(given[1], given[0])]
        else:
            pairs = [(given[0], given[2] if name == 'memmem' and len(given) > 2 else given[1])]
        if whole and name != 'web_is':
            pairs.append((given[1], given[0]))
        if any(is_search(a, b, whole, scope) for a, b in pairs):
            yield call.start(), end


def c_passed(code: str, scope: Scope, takers: dict[str, list[str]]) -> Iterator[tuple[str, str]]:
    """The parameters of the file's own functions that are given a fault's text."""
    for call in re.finditer(r'\b(\w+)\(', code):
        for parameter, given in zip(takers.get(call[1], ()), arguments(code, code, call.end())[0] if call[1] in takers else (), strict=False):
            if is_fault_text(given, scope) and re.search(r'char \*|struct mk_str ', parameter):
                yield call[1], re.split(r'\W', parameter)[-1]


def c_first_value(text: str) -> str:
    """What the first of several declarators is set to, without the condition of a `?:`."""
    first = arguments(text + ')', blank(text, C_LITERALS) + ')', 0)[0][0]
    return first[blank(first, C_LITERALS).find('?') + 1:]


def c_searches(text: str, known: Declarations) -> Iterator[Search]:
    if not C_CALL.search(text):
        return
    code = blank(text, C_LITERALS)
    # A name that is a fault elsewhere counts here only as a member: `line.text` may be anything, `x->why.text` not.
    members = set(re.findall(r'(?:\.|->)(\w+)(?:\[[^\]]*\])?(?:\.|->)text\b', code))
    known = Declarations(fault_names(code) | (members & known.faults), known.macros, known.phrases)
    takers = {found[1]: found[2].split(',') for found in re.finditer(r'^static [^;(]*?(\w+)\(([^;{}]*)\)\s*\{', code, re.MULTILINE)}
    calls = re.compile(C_CALL.pattern + ''.join(rf'|\b{name}\(' for name in C_WRAPPER.findall(code)))
    passed = set(c_passed(code, Scope(known), takers))
    for function, start, end in functions(code, is_c=True):
        scope = Scope(known, {parameter for name, parameter in passed if name == function.name})
        for copy in C_COPY.finditer(code, start, end):
            value = text[copy.start(2):copy.end(2)] if copy[1] else text[copy.start(4):copy.end(4)]
            if is_message(c_first_value(value) if copy[1] else value, scope):
                scope.copies.add(copy[1] or copy[3])
        for first, last in c_calls(text[start:end], code[start:end], scope, calls):
            yield Search(code.count('\n', 0, start + first) + 1, text[start + first:start + last], function)


def method_calls(text: str, code: str, scope: Scope) -> Iterator[tuple[int, int]]:
    for call in METHOD.finditer(code):
        first = receiver(code, call.start())
        given, last = arguments(text, code, call.end())
        if given and re.match(r'\||\(?[\w, ]*\)? =>', given[0]):  # a closure, so this is a list
            continue
        pair = (re.sub(r'\s+\.', '.', text[first:call.start()]), given[0] if given else '')
        subject, wanted = pair[::-1] if call[1] in ('test', 'exec', 'is_match') else pair
        if is_search(subject, f'"{wanted}"' if wanted.startswith('/') else wanted, False, scope):
            yield first, last
    for found in COMPARISON.finditer(code):
        first = receiver(code, found.start())
        if not code[:first].endswith('typeof ') and is_search(text[first:found.start()], text[found.start(1):found.end()], True, scope):
            yield first, found.end()


def script_searches(text: str, literals: re.Pattern[str]) -> Iterator[Search]:
    code = re.split(r'#\[cfg\(test\)\]\s*mod \w+ \{', blank(text, literals))[0]
    for function, start, end in functions(code, is_c=False):
        scope = Scope(Declarations())
        for copy in BINDING.finditer(code, start, end):
            if is_message(text[copy.start(2):copy.end(2)], scope):
                scope.copies.add(copy[1])
        for first, last in method_calls(text[start:end], code[start:end], scope):
            yield Search(code.count('\n', 0, start + first) + 1, text[start + first:start + last], function)


# --- Python ---

def python_pairs(node: ast.AST) -> Iterator[tuple[ast.expr, ast.expr, bool]]:
    """The text, what is wanted, and whether the two are compared whole."""
    if isinstance(node, ast.Compare):
        left, right = node.left, node.comparators[0]
        if isinstance(node.ops[0], (ast.Eq, ast.NotEq)):
            yield from ((left, right, True), (right, left, True))
        elif isinstance(node.ops[0], (ast.In, ast.NotIn)) and isinstance(right, (ast.Tuple, ast.List, ast.Set)):
            yield from ((left, item, True) for item in right.elts)
        elif isinstance(node.ops[0], (ast.In, ast.NotIn)):
            yield right, left, True  # `right` may be a dict or a list, so one word or two are a key
    elif isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) and node.args:
        if node.func.attr in ('startswith', 'endswith', 'find', 'rfind', 'index', 'count'):
            yield node.func.value, node.args[0], False
        elif node.func.attr in ('search', 'match', 'fullmatch', 'findall', 'finditer'):
            by_module = ast.unparse(node.func.value) == 're' and len(node.args) > 1
            yield (node.args[1], node.args[0], False) if by_module else (node.args[0], node.func.value, False)


def python_searches(text: str) -> Iterator[Search]:
    tree = ast.parse(text)
    constants = {node.targets[0].id: node.value.value for node in tree.body if isinstance(node, ast.Assign) and
                 isinstance(node.targets[0], ast.Name) and isinstance(node.value, ast.Constant) and isinstance(node.value.value, str)}
    units = [inner for node in tree.body for inner in (node.body if isinstance(node, ast.ClassDef) else [node])]
    for unit in units:
        function = Function(getattr(unit, 'name', ''), unit.lineno - 1, unit.end_lineno or unit.lineno)
        nodes = list(ast.walk(unit))
        pairs = [(node, pair) for node in nodes for pair in python_pairs(node)]
        if not pairs:
            continue
        caught = '|'.join(node.name for node in nodes if isinstance(node, ast.ExceptHandler) and node.name) or 'error'

        def spell(node: ast.AST, caught: str = caught) -> str:
            return re.sub(rf'\b(?:str|repr)\((?:{caught})\)|^f.\{{(?:{caught})\}}.$', 'str(error)', ast.unparse(node))

        scope = Scope(Declarations(macros=constants))
        for node in nodes:
            if isinstance(node, ast.Assign) and isinstance(node.targets[0], ast.Name) and is_message(spell(node.value), scope):
                scope.copies.add(node.targets[0].id)
        for node in dict.fromkeys(node for node, (a, b, whole) in pairs if is_search(spell(a), spell(b), whole, scope)):
            yield Search(getattr(node, 'lineno', unit.lineno), ast.unparse(node), function)


def searches(path: str, text: str, known: Declarations) -> Iterator[Search]:
    if path.endswith(('.c', '.h')):
        return c_searches(text, known)
    if path.endswith('.py'):
        return python_searches(text)
    return script_searches(text, RUST_LITERALS if path.endswith('.rs') else JS_LITERALS)
