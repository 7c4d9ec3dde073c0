"""Types from layout texts, held against the library's own decoder. Needs no network."""
import enum
import random
import unittest
from collections import namedtuple
from dataclasses import make_dataclass

import coalition
from coalition import codec, type_of
from coalition.values import decode


def plain(r):
    """(layout, value, the value as the library prints it)."""
    sign, bits, raw = r.choice('ui'), r.choice((8, 16, 32, 64, 128)), r.randbytes(32)
    least = -2**(bits - 1) if sign == 'i' else 0
    n = r.choice((least, least + 2**bits - 1, 0, 127, least + r.getrandbits(bits)))
    number = (f'{sign}{bits}', n, str(n) if bits == 128 or abs(n) > 2**53 else n)
    same = r.choice((('bool', r.random() < .5), ('f32', -1.5), ('f64', r.random()), ('str', 'é"\n' * r.randrange(50)),
                     ('id', raw.hex()), ('peer', raw.hex()), ('[3]u8', raw[:3].hex())))
    return r.choice((number, number, ('bytes', raw, raw.hex()), (*same, same[1]), (*same, same[1])))


def fields(r, depth):
    parts = {name: anything(r, depth - 1) for name in r.sample(('a', 'u8', 'str', '_x1'), r.randint(1, 3))}
    return ('{' + ','.join(f'{n}:{p[0]}' for n, p in parts.items()) + '}',
            {n: p[1] for n, p in parts.items()}, {n: p[2] for n, p in parts.items()})


def anything(r, depth, name=''):
    shape = r.choice('p?*{(') if depth else 'p'
    if shape == 'p':
        return plain(r)
    layout, value, printed = fields(r, depth) if shape in '{(' else anything(r, depth - 1, name)
    n = r.randrange(3)
    if shape == '?':
        return ('?' + layout, *(([value] if layout[0] == '?' else value, printed) if n else (None, None)))
    if shape == '*':
        return '*' + layout, [value] * n, [printed] * n
    if shape == '{':
        return name + layout, value, printed
    return (f'{name}(No=0,Yes=300{layout})', *(({'Yes': value}, {'Yes': printed}) if n else ('No', 'No')))


class Layouts(unittest.TestCase):
    def test_random_values_mean_the_same_to_the_library(self):
        with coalition.Agent() as agent:
            for seed in range(500):
                layout, value, printed = anything(random.Random(seed), 3, 'Top')
                kind = type_of(layout)
                data = kind.encode(value)
                self.assertEqual(kind.decode(data), value, layout)
                self.assertEqual(decode(agent, codec.Type(layout, kind.encode, None), data), printed, layout)
                self.assertRaises(ValueError, kind.decode, data[:-1])
                self.assertRaises(ValueError, kind.decode, data + b'\0')

    def test_a_wrong_value_is_named_with_its_place(self):
        job = type_of('Job{tries:*u8,note:?str,state:(Open=0,Done=1{at:i16})}')
        good = {'tries': [], 'state': 'Open'}
        self.assertEqual(job.encode(good), b'\0\0\0')
        for change, error, said in (({'tries': [1, 256]}, ValueError, 'tries: item 1: 256 is no u8'),
                                    ({'tries': 'ab'}, TypeError, 'tries: expected a list, got str'),
                                    ({'nte': ''}, ValueError, "unknown field 'nte'; expected one of tries, note, state"),
                                    ({'note': 'x' * 65537}, ValueError, 'note: 65537 bytes'),
                                    ({'state': 'Done'}, ValueError, "state: expected one of 'Open', {'Done'"),
                                    ({'state': {'Done': {}}}, ValueError, "state: Done: the field 'at' is missing")):
            self.assertRaisesRegex(error, said, job.encode, {**good, **change})

    def test_an_organism_s_classes_encode_like_dicts(self):
        Job = make_dataclass('Job', ['tries', 'state', ('later', str, None)])
        Done, State = namedtuple('Done', 'at'), enum.Enum('State', 'Open Lost')
        job = type_of('Job{tries:*{at:u8},state:(Open=0,Done=1{at:i16})}')
        for state, plain_state in (State.Open, 'Open'), (make_dataclass('Open', [])(), 'Open'), (Done(7), {'Done': {'at': 7}}):
            self.assertEqual(job.encode(Job([Done(1)], state)), job.encode({'tries': [{'at': 1}], 'state': plain_state}))
        self.assertRaisesRegex(ValueError, "state: expected one of 'Open'", job.encode, Job([], State.Lost))
        self.assertRaisesRegex(ValueError, "unknown field 'later'", job.encode, Job([], 'Open', 'set'))
        self.assertRaisesRegex(TypeError, 'expected a dict, got type', job.encode, Job)

    def test_bytes_that_are_not_canonical(self):
        for layout, data in (('u16', b'\xff\xff\x04'), ('u32', b'\x80\0'), ('u64', b'\x80' * 99), ('?u8', b'\2\0'),
                             ('E(A=0)', b'\1'), ('str', b'\1\xff'), ('*u8', b'\xff\xff\xff\xff\x0f')):
            self.assertRaises(ValueError, type_of(layout).decode, data)

    def test_texts_that_are_no_layout(self):
        for layout in ('', 'string', 'str>str', '{a:u8}', 'A{a: u8}', 'A{a:u8,a:u8}', '*' * 99 + 'u8'):
            self.assertRaises(ValueError, type_of, layout)
        self.assertRaisesRegex(ValueError, 'K>V', coalition.Surface.of_layout, 'map', 'm', 'str')
