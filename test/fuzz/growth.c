/* growth.c - a layout with additions, a newline, and a value of it (internal/growth.h).
 *
 * An accepted value has one encoding. And at each revision a program that knows the whole layout
 * decodes exactly as one that was built with only that revision's. */
#include "targets.h"

#include <internal/growth.h>
#include <mosaik/text.h>

#define REVISIONS 4u /* of the layouts that are made */
#define LAYOUT_MAX 2048u
#define VALUE_SIZE_MAX 16384u

static void growth_check_revision(const struct mk_type *t, uint16_t revision, struct mk_bytes in,
                                  struct mk_arena *a)
{
    const struct mk_type *then = NULL;
    struct mk_buf layout = {0};

    mk_layout_at(&layout, t, revision);
    /* An outermost struct without fields has no layout. */
    if (mk_type_of_grown_layout(NULL, &then, mk_arena_keep(a, &layout), a, NULL) != 0)
        return;
    for (int open = 0; open < 2; open++) {
        void *ours = mk_arena_take(a, t->size), *theirs = mk_arena_take(a, then->size);
        const int rv = mk_decode_at(ours, t, in, revision, open, a, NULL);

        FUZZ_CHECK((rv == 0) ==
                   ((open ? mk_decode_known : mk_decode)(theirs, then, in, a, NULL) == 0));
        if (rv != 0)
            continue;
        FUZZ_CHECK(mk_value_after(t, ours, revision) == NULL);
        FUZZ_CHECK(mk_bytes_eq(mk_encode_in(a, t, ours), mk_encode_in(a, then, theirs)));
    }
}

static void growth_check_flat(const struct mk_type *t, struct mk_bytes in, struct mk_arena *a)
{
    void *value = mk_arena_take(a, t->size), *again = mk_arena_take(a, t->size);
    struct mk_buf flat = {0};

    FUZZ_CHECK(mk_decode(value, t, in, a, NULL) == 0);
    mk_encode_flat(&flat, t, value);
    FUZZ_CHECK(mk_decode_flat(again, t, mk_arena_keep_bytes(a, &flat), a, NULL) == 0);
    FUZZ_CHECK(mk_bytes_eq(mk_encode_in(a, t, again), in));
}

bool fuzz_growth(const uint8_t *p, size_t n)
{
    struct mk_str rest = {(const char *)p, n};
    const struct mk_str layout = mk_str_cut(&rest, '\n');
    const struct mk_bytes in = mk_str_bytes(rest);
    const struct mk_type *key = NULL, *t = NULL;
    struct mk_arena a = {0};
    struct mk_buf again = {0};
    bool accepted = false;

    if (layout.n > 0 && layout.n <= LAYOUT_MAX &&
        mk_type_of_grown_layout(&key, &t, layout, &a, NULL) == 0 && key == NULL &&
        t->size <= VALUE_SIZE_MAX) {
        mk_layout_at(&again, t, MK_REVISION_ANY);
        FUZZ_CHECK(mk_str_eq(mk_buf_str(&again), layout));
        accepted = fuzz_datum(t, in.p, in.n);
        for (uint16_t revision = 0; revision <= REVISIONS; revision++)
            growth_check_revision(t, revision, in, &a);
    }
    if (accepted)
        growth_check_flat(t, in, &a);
    mk_buf_done(&again);
    mk_arena_done(&a);
    return accepted;
}

/* --- making layouts; each name ends with the revision that added it, as in "f2_1" ------------- */

/* NOLINTBEGIN(misc-no-recursion): bounded by depth */
static void growth_put_type(struct fuzz_random *r, struct mk_buf *out, unsigned depth);

static unsigned growth_put_name(struct fuzz_random *r, struct mk_buf *out, char letter, unsigned i,
                                unsigned since, bool may_be_added)
{
    while (may_be_added && since < REVISIONS && fuzz_below(r, 5) < 2)
        since++;
    mk_buf_printf(out, "%s%c%u_%u", i > 0 ? "," : "", letter, i, since);
    if (since > 0)
        mk_buf_printf(out, "@%u", since);
    return since;
}

static void growth_put_fields(struct fuzz_random *r, struct mk_buf *out, unsigned depth,
                              bool is_payload)
{
    const uint64_t n = 1 + fuzz_below(r, 3);

    mk_buf_put_u8(out, '{');
    for (unsigned i = 0, since = 0; i < n; i++) {
        since = growth_put_name(r, out, 'f', i, since, i > 0 || is_payload);
        mk_buf_put_str(out, since > 0 ? ":?" : ":");
        growth_put_type(r, out, depth + 1);
    }
    mk_buf_put_u8(out, '}');
}

static void growth_put_variants(struct fuzz_random *r, struct mk_buf *out, unsigned depth)
{
    const uint64_t n = 1 + fuzz_below(r, 3);

    mk_buf_put_u8(out, '(');
    for (unsigned i = 0, since = 0; i < n; i++) {
        since = growth_put_name(r, out, 'V', i, since, i > 0);
        mk_buf_printf(out, "=%u", i);
        if (fuzz_below(r, 2) == 0)
            growth_put_fields(r, out, depth, /* is_payload= */ true);
    }
    mk_buf_put_u8(out, ')');
}

static void growth_put_type(struct fuzz_random *r, struct mk_buf *out, unsigned depth)
{
    static const char *const plain[] = {"u8", "i32", "bool", "str", "[2]u8"};
    const uint64_t choice = depth > 2 ? 4 : fuzz_below(r, 7);

    if (choice < 2) {
        mk_buf_put_u8(out, choice == 0 ? '?' : '*');
        growth_put_fields(r, out, depth, /* is_payload= */ false);
    } else if (choice == 2) {
        growth_put_fields(r, out, depth, /* is_payload= */ false);
    } else if (choice == 3) {
        growth_put_variants(r, out, depth);
    } else {
        mk_buf_put_str(out, plain[fuzz_below(r, MK_COUNT(plain))]);
    }
}
/* NOLINTEND(misc-no-recursion) */

void fuzz_make_growth(struct fuzz_random *r, struct mk_buf *out)
{
    const struct mk_type *t = NULL;
    struct mk_buf layout = {0};
    struct mk_arena a = {0};

    mk_buf_put_u8(&layout, 'T');
    growth_put_fields(r, &layout, 0, /* is_payload= */ false);
    FUZZ_CHECK(mk_type_of_grown_layout(NULL, &t, mk_buf_str(&layout), &a, NULL) == 0);
    mk_buf_printf(out, "%s\n", mk_buf_text(&layout));
    fuzz_make_datum(t, r, out);
    mk_buf_done(&layout);
    mk_arena_done(&a);
}
