#!/usr/bin/env python3
"""tools/check-messages finds each way to search a message, and lets other searches pass. Speaks TAP."""
import subprocess
import sys
import tempfile
from pathlib import Path

TOOL = Path(__file__).resolve().parents[2] / 'tools' / 'check-messages'
HEADER = '''struct call { struct mk_fault trouble; };
#define LATE "came too late"
#define FILE_MARK "written by a tool"
static int late(void) { return mk_fault(f, 1, "it " LATE); }
'''
BODIES = {
    'c': 'static bool says(const char *a, const char *b)\n{{\n    return strstr(a, b) != NULL;\n}}\n\n'
         'bool f(const struct mk_fault *f, struct call *c)\n{{\n    {}\n}}\n',
    'py': 'def f(x):\n    try:\n        pass\n    except OSError as caught:\n        {}\n',
    'rs': 'fn f() {{\n    {}\n}}\n',
    'js': 'function f() {{\n  {}\n}}\n',
}
SEARCHES = {
    'c': ['strstr(f->text, "x");', 'strstr(c->trouble.text, word);', 'memmem(why.p, why.n, "x", 1);',
          'strncmp(v->reason, "collateral", 10);', 'strcmp(f->text, "token");', 'strcmp("token", f->text);',
          'mk_str_starts(mk_str_of(refusal), "full:");', 'mk_str_is(o->rule, "not applied");', 'mk_str_skip(&v->note, PREFIX);',
          'strstr(web_get_text(error, "what"), "x");', 'web_is(error, "what", "no tool");', 'strstr(line, MK_PHRASE_FAILED);',
          'strstr(line, "went back");', 'strcmp(line, "it went back");', 'strstr(line, LATE);', 'says(line, "went back");',
          'const char *s = f->text; strstr(s, "x");', 'struct mk_str s = mk_str_of(detail); mk_str_starts(s, "x");',
          'char s[9]; snprintf(s, sizeof s, "%s", f->text); strstr(s, "x");', 'says(f->text, word);',
          'strstr(mk_fault_words(f).p, "x");', 'mk_fault_is(f, "task: it is archived");', 'strcmp(why, mk_strerror(rv));',
          'strstr(\n f->text,\n "x");', 'strstr(f->text, "x"); /* messages: data */'],
    'py': ["'x' in str(caught)", "'x' not in str(caught)", "str(caught).startswith('x')", "str(caught) == 'x'",
           "re.search('x', str(caught))", 'PATTERN.search(str(caught))', "s = str(caught); s.endswith('x')", "'x' in f'{caught}'",
           "'no such' in x['message']", "x.why.startswith('x')", "'it went back' in x"],
    'rs': ['why.to_string().contains("x");', 'e\n.to_string()\n.starts_with("x");', 'let s = e.to_string(); s.ends_with("x");',
           'e.to_string() == "x";', 'line.contains("went back");'],
    'js': ["e.message.includes('x');", "task.error.what?.includes('x');", '/x/.test(error.message);', "error.message === 'x';",
           "const s = String(e); s.startsWith('x');", 'failure.reason.match(/["x]/);'],
}
OTHERS = {
    'c': ['strstr(path, "://");', 'strcmp(f->text, c->trouble.text);', 'strcmp(rule, "majority");', 'mk_fault_is(f, "full");',
          'web_is(error, "code", "stale");', 'strcmp(command, "host stop");', 'strstr(file, FILE_MARK);', 'strcspn(f->text, ";");',
          'mk_str_is(key->text, "type");', '/* strstr(f->text, "x") */', 'puts("strstr(why, 1)");',
          'const char *s = why == NULL ? path : ""; strstr(s, "x");',
          '/* messages: data, a script */\n strstr(line, "went back");',
          '/* messages: outside, a node has no codes */\n\n\n strstr(f->text, "x");'],
    'py': ["'code' in x['error']", "x.rule == 'full'", "x.path.endswith('.py')", 'str(caught) != x.trouble', "'top up' in x.may"],
    'rs': ['problems.iter().find(|p| p.is_late());', 'path.ends_with(".rs");', 'e.cause() == Cause::Rule;'],
    'js': ["['a', 'b'].includes(error.code);", "typeof error.message === 'string';", "// e.message.includes('x')"],
}


def run(files):
    with tempfile.TemporaryDirectory() as root:
        for path, text in {'include/a.h': HEADER, **files}.items():
            Path(root, path).parent.mkdir(parents=True, exist_ok=True)
            Path(root, path).write_text(text, encoding='utf-8')
        ran = subprocess.run([sys.executable, TOOL, '--root', root], capture_output=True, text=True, check=False)
    return ran.returncode, ran.stdout + ran.stderr


def planted(table):
    return {f'src/{i}.{ending}': BODIES[ending].format(code) for ending, all_code in table.items() for i, code in enumerate(all_code)}


def each_search_is_found():
    files = planted(SEARCHES)
    status, said = run(files)
    missed = [text for path, text in files.items() if f'{path}:' not in said]
    return missed or (said if status != 1 or f' in {len(files)} of ' not in said else None)


def other_code_passes_and_marks_are_counted():
    status, said = run(planted(OTHERS))
    return said if status != 0 or 'marked: 1 of outside programs, 1 of data' not in said else None


def only_tests_and_the_table_of_older_peers_are_exempt():
    text = BODIES['c'].format(SEARCHES['c'][0])
    status, said = run({'src/base/past/older_errors.c': text, 'lib/a/test/a.c': text, 'src/base/error.c': text, 'programs/build/a.c': text})
    return said if status != 1 or 'error.c:8: ' not in said or ' 2 searches in 2 of ' not in said else None


def a_mark_ends_with_its_function_and_must_be_needed():
    search = 'bool g(void)\n{\n    return strstr(why, "x");\n}\n'
    status, said = run({'src/a.c': BODIES['c'].format('/* messages: outside, a node has no codes */') + search})
    return said if status != 1 or 'a.c:8: this mark covers no search' not in said or 'a.c:12: strstr' not in said else None


CASES = [each_search_is_found, other_code_passes_and_marks_are_counted, only_tests_and_the_table_of_older_peers_are_exempt,
         a_mark_ends_with_its_function_and_must_be_needed]
print(f'1..{len(CASES)}')
for number, case in enumerate(CASES, 1):
    wrong = case()
    print(f'{"not ok" if wrong else "ok"} {number} - {case.__name__}' + (f'\n# {wrong!r}' if wrong else ''))
