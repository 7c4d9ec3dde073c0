"""An organism whose commands try what differs in a WebAssembly module, for test/program/test_build_python.py."""
import os
import sys
from typing import Any

from coalition.organism import Map, Organism, Refusal, command, u64

CALLS = [0]


def nested(depth):
    value: Any = []
    for _ in range(depth):
        value = [value]
    return value


def recurse(n):
    return recurse(n + 1) + 1


def recurse_through_c(n):
    return sorted([n], key=lambda n: recurse_through_c(n + 1))


class Endless:
    def __getattr__(self, name):
        return getattr(self, name + '_')


def fill_memory():
    kept = []
    while True:
        kept.append(str(len(kept)) * 5000)


def standard_modules():
    """Each gives a value that depends neither on the version of Python nor on the machine."""
    import abc, array, ast, base64, binascii, bisect, calendar, collections, collections.abc, contextlib, contextvars  # noqa: E401
    import copy, dataclasses, datetime, decimal, enum, fractions, functools, graphlib, hashlib, heapq, hmac, inspect  # noqa: E401
    import io, ipaddress, itertools, json, keyword, math, numbers, operator, pprint, random, re, reprlib, statistics  # noqa: E401
    import string, struct, textwrap, traceback, types, typing, unicodedata, urllib.parse, uuid, warnings, weakref  # noqa: E401
    single = functools.singledispatch(str)
    single.register(int, hex)
    with warnings.catch_warnings(record=True) as caught, contextlib.suppress(KeyError):
        warnings.simplefilter('always')
        warnings.warn('careful')
        raise KeyError
    return [
        inspect.isabstract(abc.ABC), array.array('H', [1, 2]).tobytes(), ast.literal_eval('(1, "\\N{EM DASH}")'),
        base64.b85encode(b'abcd'), base64.b32encode(b'a'), binascii.crc32(b'a'), bisect.bisect([1, 3], 2),
        calendar.monthrange(2024, 2)[1], collections.Counter('abb').most_common(1), isinstance([], collections.abc.Sequence),
        contextvars.ContextVar('v', default=1).get(), copy.deepcopy([[1]]), str(caught[0].message),
        dataclasses.asdict(dataclasses.make_dataclass('D', ['a'])(1)),
        (datetime.datetime.strptime('2024-02-28', '%Y-%m-%d') + datetime.timedelta(2)).strftime('%a %d %B'),
        datetime.datetime.fromtimestamp(4e9, datetime.timezone.utc).isoformat(), decimal.Decimal(1) / 7,
        enum.Enum('E', 'a b')(2).name, fractions.Fraction('1.25') / 3, single(255),
        list(graphlib.TopologicalSorter({1: [2]}).static_order()), heapq.nsmallest(2, [3, 1, 2]),
        [hashlib.new(name, b'a').hexdigest() for name in ('md5', 'sha1', 'sha256', 'sha512', 'sha3_256', 'blake2b', 'blake2s')],
        hmac.new(b'k', b'm', 'sha256').hexdigest(), io.StringIO('a\nb').readlines(),
        ipaddress.ip_address('10.0.0.1') in ipaddress.ip_network('10.0.0.0/8'), list(itertools.permutations('ab')),
        json.dumps(json.loads('{"a": [1.5, "é"]}'.encode('utf-16'))), keyword.iskeyword('if'), math.isqrt(10**40), math.sqrt(2),
        isinstance(1, numbers.Real), operator.attrgetter('real')(2), pprint.pformat({'b': 1, 'a': 2}),
        random.Random('seed').sample(range(100), 3), random.Random(1).random(), re.sub(r'(?i)(\w)É', r'\1', 'aé'),
        reprlib.repr(list(range(99))), statistics.median([1, 2]), string.Template('$a').substitute(a=1),
        struct.pack('>qd', -1, 0.1), textwrap.wrap('a b c', 3), traceback.format_exception_only(KeyError, KeyError(1)),
        types.SimpleNamespace(a=1), typing.get_args(typing.Optional[int]), unicodedata.normalize('NFKC', 'ﬁ'),
        urllib.parse.urlparse('https://é.example/a?b=c').query, uuid.uuid5(uuid.NAMESPACE_DNS, 'a'),
        weakref.ref(Endless)() is Endless, divmod(7**20000, 3**12000)[1] % 1000, 'é'.encode('latin-1'),
    ]


def outside(what):
    import datetime, importlib, random, time, uuid  # noqa: E401
    return {'open': lambda: open('/etc/passwd'), 'write': lambda: open('x', 'w'), 'listdir': os.listdir, 'time': time.time,
            'process_time': time.process_time, 'strftime': lambda: time.strftime('%Y'), 'sleep': lambda: time.sleep(1),
            'now': datetime.datetime.now, 'today': datetime.date.today, 'urandom': lambda: os.urandom(8),
            'random': random.random, 'shuffle': lambda: random.Random().shuffle([1, 2]), 'uuid': uuid.uuid4,
            'import': lambda: importlib.import_module('socket')}[what.removeprefix('to ')]()


def bug(what):
    import json
    {'key': lambda: {}['missing'], 'zero': lambda: 1 // 0, 'exit': sys.exit,
     'recursion': lambda: recurse(0), 'through_c': lambda: recurse_through_c(0), 'getattr': lambda: Endless().a,
     'repr': lambda: repr(nested(50000)), 'json': lambda: json.loads('[' * 50000), 'parser': lambda: eval('-' * 50000 + '1'),
     'huge': lambda: bytes(1 << 30), 'fill': fill_memory}[what]()


class Probe(Organism):
    totals: Map[str, u64]

    @command
    def count(self) -> u64:
        CALLS[0] += 1
        print('this goes nowhere')
        return CALLS[0]

    @command
    def modules(self) -> str:
        return repr(standard_modules())

    @command
    def attempt(self, what: str) -> str:
        try:
            outside(what) if what.startswith('to ') else bug(what)
        except Exception as error:
            return f'{type(error).__name__}: {error}'
        return 'it succeeded'

    @command
    def fail(self, what: str) -> None:
        self.totals[what] = 1
        if what == 'refuse':
            raise Refusal('no: é\0')
        if what == 'value':
            self.totals[what] = -1
        if what == 'assert':
            assert not what, 'it is on'
        bug(what)


if __name__ == '__main__':
    Probe.main()
