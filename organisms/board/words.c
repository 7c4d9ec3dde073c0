/* words.c - see words.h.
 *
 * A search reads every text of a board, so it makes no lower-case copies. It tests two bytes of the
 * word at sixteen positions at once, and compares the whole word only where both fit. */
#include "board/words.h"

#include <string.h>
#include <utf8proc.h>

#define LANES 16u
#define VECTOR __attribute__((vector_size(LANES)))

enum { TYPED, LOWER, UPPER, FORMS };

static void words_put_case(uint8_t *io, size_t size, int32_t character)
{
    uint8_t bytes[4];

    if ((size_t)utf8proc_encode_char(character, bytes) == size)
        memcpy(io, bytes, size);
}

bool board_word_init(struct board_word *ret, struct mk_str text)
{
    if (text.n == 0 || text.n > BOARD_WORD_MAX || !mk_utf8_valid(text.p, text.n))
        return false;
    ret->n = text.n;
    for (unsigned form = 0; form < FORMS; form++)
        memcpy(ret->forms[form], text.p, text.n);
    for (size_t at = 0, size; at < text.n; at += size) {
        int32_t c;

        size =
            (size_t)utf8proc_iterate(ret->forms[TYPED] + at, (utf8proc_ssize_t)(text.n - at), &c);
        words_put_case(ret->forms[LOWER] + at, size, utf8proc_tolower(c));
        words_put_case(ret->forms[UPPER] + at, size, utf8proc_toupper(c));
        if (at == 0)
            ret->anchor = size - 1;
    }
    return true;
}

static bool words_match_at(const struct board_word *w, const uint8_t *text)
{
    unsigned fitting = 0; /* the forms that all bytes of the present character have */

    for (size_t i = 0; i < w->n; i++) {
        if ((w->forms[TYPED][i] & 0xc0) != 0x80)
            fitting = (1u << FORMS) - 1;
        for (unsigned form = 0; form < FORMS; form++)
            fitting &= ~((unsigned)(text[i] != w->forms[form][i]) << form);
        if (fitting == 0)
            return false;
    }
    return true;
}

/* The bits of one byte in which the forms differ. */
static uint8_t words_case_bits(const struct board_word *w, size_t i)
{
    return (uint8_t)((w->forms[TYPED][i] ^ w->forms[LOWER][i]) |
                     (w->forms[TYPED][i] ^ w->forms[UPPER][i]));
}

bool board_word_occurs(const struct board_word *w, struct mk_bytes text)
{
    const size_t first = w->anchor, last = w->n - 1, positions = mk_sub_sat(text.n, last);
    const uint8_t first_bits = words_case_bits(w, first), last_bits = words_case_bits(w, last);
    const uint8_t first_byte = w->forms[TYPED][first] | first_bits;
    const uint8_t last_byte = w->forms[TYPED][last] | last_bits;
    size_t at = 0;

    for (; at + LANES <= positions; at += LANES) {
        uint8_t VECTOR x, y;
        uint64_t VECTOR fits;

        memcpy(&x, text.p + at + first, LANES);
        memcpy(&y, text.p + at + last, LANES);
        x = (uint8_t VECTOR)(((x | first_bits) == first_byte) & ((y | last_bits) == last_byte));
        fits = (uint64_t VECTOR)x;
        for (size_t i = 0; (fits[0] | fits[1]) != 0 && i < LANES; i++)
            if (x[i] != 0 && words_match_at(w, text.p + at + i))
                return true;
    }
    for (; at < positions; at++)
        if ((text.p[at + first] | first_bits) == first_byte && words_match_at(w, text.p + at))
            return true;
    return false;
}

bool board_words_equal(struct mk_str x, struct mk_str y)
{
    struct board_word w;

    return mk_str_eq(x, y) ||
           (x.n == y.n && board_word_init(&w, x) && words_match_at(&w, (const uint8_t *)y.p));
}

unsigned board_words_split(struct board_word *ret, unsigned max, struct mk_str query)
{
    bool quoted = false;
    unsigned n = 0;

    for (size_t start = 0, i = 0; i <= query.n; i++) {
        const bool quote = i < query.n && query.p[i] == '"';

        if (i < query.n && !quote && (quoted || (uint8_t)query.p[i] > ' '))
            continue;
        if (i > start &&
            (n == max || !board_word_init(&ret[n++], (struct mk_str){query.p + start, i - start})))
            return 0;
        quoted ^= quote;
        start = i + 1;
    }
    return n;
}
