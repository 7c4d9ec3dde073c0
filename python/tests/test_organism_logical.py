"""Decimals, dates, times and UUIDs in rules, on one replica in this process."""
import decimal
import unittest
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from typing import Annotated, Optional
from uuid import UUID

from coalition import type_of
from coalition.organism import Index, On, OrderedMap, Organism, Places, Replica, command, query
from coalition.organism._hints import shape_of

Money = Annotated[Decimal, Places(2)]


class Book(Organism):
    amounts: OrderedMap[Money, date]
    by_date: Annotated[Index[date, Money], On('amounts')]
    times: OrderedMap[datetime, UUID]
    by_id: Annotated[Index[UUID, datetime], On('times', unique=True)]

    @command
    def put(self, amount: Money, day: date, time: datetime, id: UUID) -> None:
        self.amounts[amount], self.times[time] = day, id

    @query
    def share(self, amount: Money, parts: int, rounded: bool) -> Money:
        return (amount / parts).quantize(Decimal('0.01')) if rounded else amount / parts


class Logical(unittest.TestCase):
    def test_keys_sort_by_value(self) -> None:
        amounts = list(map(Decimal, ('-1e35', '-2.56', '-0.01', '0', '1.28', '1e35')))
        days = [date.min, date(1969, 1, 1), date(1969, 12, 31), date(1970, 1, 1), date(2027, 1, 5), date.max]
        times = [datetime(day.year, day.month, day.day, 12, tzinfo=timezone(timedelta(hours=n))) for n, day in enumerate(days)]
        ids, book = [UUID(int=n << 8 * (10 + n) | 9 - n) for n in range(6)], Replica(Book).client()
        for n in 3, 0, 5, 1, 4, 2:
            book.put(amounts[n], days[n], times[n], ids[n])
        self.assertEqual((list(book.amounts), list(book.by_date)), (amounts, list(zip(days, amounts))))
        self.assertEqual((list(book.times), list(book.by_id)), (times, list(zip(ids, times))))
        self.assertEqual({time.utcoffset() for time in book.times}, {timedelta()})

    def test_a_rule_has_its_own_context_and_nothing_is_rounded_silently(self) -> None:
        book = Replica(Book).client()
        with decimal.localcontext(decimal.Context(prec=2, rounding=decimal.ROUND_UP)):
            self.assertEqual(str(book.share(Decimal('1234.25'), 2, True)), '617.12')
            self.assertEqual(str(book.share(Decimal('1' * 35), 1, False)), '1' * 35 + '.00')
            self.assertEqual(decimal.getcontext().prec, 2)
        with self.assertRaisesRegex(ValueError, r'more than 2 places; round it with quantize\(\)'):
            book.share(Decimal(1), 3, False)

    def test_wrong_values(self) -> None:
        for hint, values in ((Money, (12.5, 12, '12.50', Decimal('NaN'), Decimal('inf'), Decimal('1e37'), Decimal('1e999999999'),
                                      Decimal('1e-999999999'), Decimal(0.1))),
                             (date, (datetime(2027, 1, 5), 5)), (UUID, (bytes(16),)),
                             (datetime, (datetime(2027, 1, 5), date(2027, 1, 5), datetime.min.replace(tzinfo=timezone.max)))):
            for value in values:
                with self.subTest(value), self.assertRaises((TypeError, ValueError)):
                    shape_of(hint, 'it').codec.put(value)

    def test_hints(self) -> None:
        self.assertEqual([shape_of(hint, 'it').layout for hint in (Optional[Money], date, datetime, UUID)],
                         ['?Decimal{decimal__times_1e2:i128}', 'Date{date__days_since_1970:i32}',
                          'DateTime{utc__microseconds_since_1970:i64}', 'Uuid{uuid__bytes:[16]u8}'])
        for hint in Decimal, Annotated[Decimal, Places], Annotated[Decimal, Places(39)], Annotated[int, Places(2)], Annotated[Money, Places(3)]:
            with self.subTest(hint), self.assertRaisesRegex(TypeError, r'Annotated\[Decimal, Places\(2\)\]'):
                shape_of(hint, 'it')

    def test_a_client_keeps_what_is_not_such_a_value(self) -> None:
        far = {'date__days_since_1970': 2**31 - 1}
        for layout, value in (('D{date__days_since_1970:i32}', far), ('D{date__days_since_1970:i64}', far),
                              ('D{decimal__times_1e02:i128}', {'decimal__times_1e02': 1})):
            self.assertEqual(type_of(layout).decode(type_of(layout).encode(value)), value)
