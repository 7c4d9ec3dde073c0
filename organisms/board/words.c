/* words.c - see words.h.
 *
 * A search reads every text of a board, so it makes no lower-case copies. It tests two bytes of the
 * word at sixteen positions at once, and compares the whole word only where both fit. If a
 * repetitive text makes those comparisons expensive, the rest of it is scanned with the shift-and
 * algorithm, which takes constant time for each byte. */
#include "board/words.h"

#include <string.h>
#include <utf8proc.h>

#define LANES 16u
#define LIMBS (BOARD_WORD_MAX / 64) /* of a set of positions in a word */
#define COMPARED_FREE 4096u         /* bytes that may be compared before shift-and is considered */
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

/* How many bytes of the word match there. */
static size_t words_match_at(const struct board_word *w, const uint8_t *text)
{
    unsigned fitting = 0; /* the forms that all bytes of the present character have */

    for (size_t i = 0; i < w->n; i++) {
        if ((w->forms[TYPED][i] & 0xc0) != 0x80)
            fitting = (1u << FORMS) - 1;
        for (unsigned form = 0; form < FORMS; form++)
            fitting &= ~((unsigned)(text[i] != w->forms[form][i]) << form);
        if (fitting == 0)
            return i;
    }
    return w->n;
}

/* Bit i of matched[form] says that the text read so far ends with the word's first i + 1 bytes, the
 * last character in that form. The form may change only where a character starts. */
static bool words_shift_and(const struct board_word *w, struct mk_bytes text)
{
    uint64_t fits[256][FORMS][LIMBS] = {0}, starts[LIMBS] = {0}, matched[FORMS][LIMBS] = {0};
    const size_t last = w->n - 1;

    for (size_t i = 0; i < w->n; i++) {
        starts[i / 64] |= (uint64_t)((w->forms[TYPED][i] & 0xc0) != 0x80) << i % 64;
        for (unsigned form = 0; form < FORMS; form++)
            fits[w->forms[form][i]][form][i / 64] |= UINT64_C(1) << i % 64;
    }
    for (size_t at = 0; at < text.n; at++) {
        uint64_t carry[FORMS] = {1, 1, 1}, ends = 0;

        for (size_t k = 0; k < LIMBS; k++) {
            const uint64_t typed = matched[TYPED][k] << 1 | carry[TYPED];
            const uint64_t lower = matched[LOWER][k] << 1 | carry[LOWER];
            const uint64_t upper = matched[UPPER][k] << 1 | carry[UPPER];
            const uint64_t any = (typed | lower | upper) & starts[k];

            carry[TYPED] = matched[TYPED][k] >> 63;
            carry[LOWER] = matched[LOWER][k] >> 63;
            carry[UPPER] = matched[UPPER][k] >> 63;
            matched[TYPED][k] = (typed | any) & fits[text.p[at]][TYPED][k];
            matched[LOWER][k] = (lower | any) & fits[text.p[at]][LOWER][k];
            matched[UPPER][k] = (upper | any) & fits[text.p[at]][UPPER][k];
        }
        for (unsigned form = 0; form < FORMS; form++)
            ends |= matched[form][last / 64];
        if ((ends >> last % 64 & 1) != 0)
            return true;
    }
    return false;
}

/* The bits of one byte in which the forms differ. */
static uint8_t words_case_bits(const struct board_word *w, size_t i)
{
    return (uint8_t)((w->forms[TYPED][i] ^ w->forms[LOWER][i]) |
                     (w->forms[TYPED][i] ^ w->forms[UPPER][i]));
}

/* One byte of the word, and a test that all its forms pass. */
struct probe {
    size_t offset;
    uint8_t bits, byte;
};

static struct probe words_probe(const struct board_word *w, size_t i)
{
    const uint8_t bits = words_case_bits(w, i);

    return (struct probe){i, bits, w->forms[TYPED][i] | bits};
}

bool board_word_occurs(const struct board_word *w, struct mk_bytes text)
{
    const size_t positions = mk_sub_sat(text.n, w->n - 1);
    const struct probe first = words_probe(w, w->anchor);
    struct probe second = words_probe(w, w->n - 1);
    size_t at = 0, compared = 0;

    for (; at + LANES <= positions; at += LANES) {
        uint8_t VECTOR x, y;
        uint64_t VECTOR fits;

        memcpy(&x, text.p + at + first.offset, LANES);
        memcpy(&y, text.p + at + second.offset, LANES);
        x = (uint8_t VECTOR)(((x | first.bits) == first.byte) & ((y | second.bits) == second.byte));
        fits = (uint64_t VECTOR)x;
        for (size_t i = 0; (fits[0] | fits[1]) != 0 && i < LANES; i++) {
            const size_t n = x[i] != 0 ? words_match_at(w, text.p + at + i) : 0;

            if (n == w->n)
                return true;
            if (n > LANES) /* that byte is the best guess at what the text lacks */
                second = words_probe(w, n);
            compared += n;
            if (compared > COMPARED_FREE + at)
                return words_shift_and(w, MK_BYTES(text.p + at, text.n - at));
        }
    }
    for (; at < positions; at++)
        if ((text.p[at + first.offset] | first.bits) == first.byte &&
            (text.p[at + second.offset] | second.bits) == second.byte &&
            words_match_at(w, text.p + at) == w->n)
            return true;
    return false;
}

bool board_words_equal(struct mk_str x, struct mk_str y)
{
    struct board_word w;

    return mk_str_eq(x, y) || (x.n == y.n && board_word_init(&w, x) &&
                               words_match_at(&w, (const uint8_t *)y.p) == w.n);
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
