/* form_amount.c - the two spellings of an amount of money (coalition/amount.h). */
#include "coalition/form_number.h"

#include <coalition/amount.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

#define AMOUNT_MICRO 1000000u
#define AMOUNT_FLOAT_MAX 1e9 /* up to here a double tells all micro-dollars apart */

COA_AMOUNT_DEFINE(coa_microusd, 1000)
COA_AMOUNT_DEFINE(coa_small_amount, 0)

bool coa_form_is_amount(const struct mk_type *t)
{
    return t->kind == MK_KIND_U64 && t->token != NULL &&
           strcmp(t->token, coa_microusd_type.token) == 0;
}

void coa_form_put_dollars(struct mk_buf *out, uint64_t microusd)
{
    unsigned part = microusd % AMOUNT_MICRO;
    int decimals = 6;

    for (; decimals > 2 && part % 10 == 0; decimals--)
        part /= 10;
    mk_buf_printf(out, "\"%" PRIu64 ".%0*u\"", microusd / AMOUNT_MICRO, decimals, part);
}

static const char *amount_dollars(struct reader *r, uint64_t microusd)
{
    struct mk_buf text = {0};

    coa_form_put_dollars(&text, microusd);
    return mk_arena_keep(r->arena, &text).p;
}

static int amount_refuse_float(struct reader *r, const struct mk_type *t, const struct coa_tree *n)
{
    const bool fits = n->real >= 0 && n->real < AMOUNT_FLOAT_MAX;
    const uint64_t micro = fits ? (uint64_t)(n->real * AMOUNT_MICRO + 0.5) : 0;

    if (!fits || micro < t->limit)
        return coa_reader_fail(r, n->at, "%s is a float; write dollars in quotes, like %s",
                               coa_reader_name(n), amount_dollars(r, fits ? micro : 90000));
    return coa_reader_fail(r, n->at,
                           "%s is a float; write %s, in quotes, for dollars, or %" PRIu64
                           " for micro-dollars",
                           coa_reader_name(n), amount_dollars(r, micro), micro);
}

int coa_form_check_amount(struct reader *r, const struct mk_type *t, const struct coa_tree *n)
{
    const bool in_file = !r->allows_zero && n->doc != NULL;

    if (n->kind == TOML_FLOAT)
        return amount_refuse_float(r, t, n);
    if (in_file && n->kind == TOML_INTEGER && n->integer > 0 && (uint64_t)n->integer < t->limit)
        return coa_reader_fail(r, n->at,
                               "%s is %" PRId64 ", which without quotes is micro-dollars and too "
                               "small to be meant; write \"%" PRId64 ".00\" for dollars, or %s for "
                               "that many micro-dollars",
                               coa_reader_name(n), n->integer, n->integer,
                               amount_dollars(r, (uint64_t)n->integer));
    if (in_file && n->kind == TOML_TEXT && t->limit == 0 && n->text.n > 0 &&
        strspn(n->text.p, "0123456789") == n->text.n)
        return coa_reader_fail(
            r, n->at, "%s is ambiguous; write %s for micro-dollars, or \"%s.00\" for dollars",
            coa_reader_name(n), n->text.p, n->text.p);
    return 0;
}
