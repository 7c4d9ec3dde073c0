/* typed_json.c - coa_read_json() on the types that strangers write: the lines of a guest and of its
 * host, a directory, a record, a quote and a feed's line. The first byte names the type.
 *
 * What is accepted can be sent, and is the same after it was printed and read again. A line is of
 * one type at most, since a host passes its guest's line on among its own. */
#include "targets.h"

#include <coalition/service.h>
#include <mosaik/text.h>

#include <string.h>

#define HOST_TYPES 3u /* the first ones */
#define MARKET_RECORD 4u

static const char *const typed_names[] = {"compute_guest",   "compute_status", "compute_probe",
                                          "atlas_directory", "market_record",  "searcher_quote",
                                          "feed_command"};

static const struct mk_type *typed_type(size_t number)
{
    static const struct mk_type *found[MK_COUNT(typed_names)];

    if (found[number] == NULL)
        found[number] = fuzz_find(typed_names[number])->type;
    return found[number];
}

/* NULL if it is refused. */
static const void *typed_read(const struct mk_type *t, struct mk_str text, struct mk_arena *a)
{
    void *value = mk_arena_take(a, t->size);
    struct mk_fault fault = {{0}};
    const int rv = coa_read_json(value, t, "line", text, a, &fault);

    FUZZ_CHECK((rv == 0) == (fault.text[0] == '\0'));
    return rv == 0 ? value : NULL;
}

/* Empty if it has an amount of money above 2^53, which no rule allows. That is printed in quotes,
 * which the reader takes for dollars, and refuses as too many. */
static struct mk_str typed_print(const struct mk_type *t, const void *value, struct mk_arena *a)
{
    struct mk_buf printed = {0};
    struct mk_str text;

    mk_print_json(&printed, t, value);
    text = mk_arena_keep(a, &printed);
    if (t == typed_type(MARKET_RECORD) &&
        (strstr(text.p, "\"amount\":\"") != NULL || strstr(text.p, "\"reserve\":\"") != NULL))
        text.n = 0;
    return text;
}

static void typed_check(const struct mk_type *t, const void *value, struct mk_arena *a)
{
    const struct mk_bytes sent = mk_encode_in(a, t, value);
    const struct mk_str printed = typed_print(t, value, a);
    const void *again = typed_read(t, printed, a);

    FUZZ_CHECK(fuzz_datum(t, sent.p, sent.n));
    FUZZ_CHECK(again != NULL ? mk_bytes_eq(sent, mk_encode_in(a, t, again)) : printed.n == 0);
}

bool fuzz_typed_json(const uint8_t *p, size_t n)
{
    struct mk_reader in = {p, n};
    const size_t number = mk_read_u8(&in) % MK_COUNT(typed_names);
    const struct mk_str text = mk_bytes_str(MK_BYTES(in.p, in.n));
    struct mk_arena arena = {0};
    const void *value = typed_read(typed_type(number), text, &arena);
    const bool accepted = value != NULL;

    if (accepted)
        typed_check(typed_type(number), value, &arena);
    for (size_t i = 0; accepted && number < HOST_TYPES && i < HOST_TYPES; i++)
        FUZZ_CHECK(i == number || typed_read(typed_type(i), text, &arena) == NULL);
    mk_arena_done(&arena);
    return accepted;
}

void fuzz_make_typed_json(struct fuzz_random *r, struct mk_buf *out)
{
    const size_t number = fuzz_below(r, MK_COUNT(typed_names));
    const struct mk_type *t = typed_type(number);
    struct mk_arena arena = {0};
    struct mk_str text = {0};

    while (text.n == 0) {
        struct mk_buf made = {0};

        fuzz_make_datum(t, r, &made);
        text = typed_print(t, mk_decode_in(&arena, t, mk_arena_keep_bytes(&arena, &made)), &arena);
    }
    mk_buf_put_u8(out, (uint8_t)number);
    mk_buf_put(out, text.p, text.n);
    mk_arena_done(&arena);
}
