/* validators.c - the rows of the table: each key's place and guard, and the commands that change
 * guards. A duty counts from its commit, since members give partials for whatever a guard names. */
#include "signer/machine/machine.h"

#include <string.h>

static const char validators_unknown[] = "key: this signer does not hold it";

bool signer_has_table(const struct signer_machine *m)
{
    return m->base.machine.revision > 0 && m->key.type == SIGNER_ETH2 && m->key.content.key.n > 0;
}

static bool validators_is_own(const struct signer_machine *m, const struct mk_b48 *key)
{
    return mk_bytes_eq(MK_ID_BYTES(key), m->key.content.key);
}

bool signer_validator_of(const struct signer_machine *m, struct signer_validator *ret,
                         const struct mk_b48 *key)
{
    const struct signer_validator *row = coa_table_find(&m->validators, key);
    const struct signer_freed *freed = signer_context_of(m).freed;

    if (row != NULL) {
        *ret = *row;
    } else if (validators_is_own(m, key)) {
        *ret = (struct signer_validator){*key, .guarded = m->state.guarded, .guard = m->state.guard,
                                         .imported = m->state.imported};
        if (freed != NULL)
            ret->freed = (struct signer_opt_freed){true, *freed};
    } else {
        return false;
    }
    return true;
}

const char *signer_validator_judge(const struct signer_machine *m, struct signer_validator *ret,
                                   const struct signer_key_duty *d)
{
    struct signer_context context = signer_context_of(m);

    if (!signer_validator_of(m, ret, &d->key))
        return validators_unknown;
    if (!ret->guarded)
        return SIGNER_UNGUARDED_RULE;
    context.freed = ret->freed.some ? &ret->freed.v : NULL;
    return signer_duty_judge(NULL, &ret->guard, &d->duty, &context);
}

const char *signer_validators_commit(struct signer_machine *m, struct signer_key_duties duties)
{
    struct signer_ruling *rulings;

    if (!signer_has_table(m) || signer_record_of(m, SIGNER_CURRENT) == NULL)
        return "key: the members hold no validator's shares; see `coalition signer create`";
    rulings = mk_arena_take(mk_apply_arena(m->apply), (duties.n + 1) * sizeof *rulings);
    for (size_t i = 0; i < duties.n; i++) {
        struct signer_validator judged, *row = coa_table_find(&m->validators, &duties.v[i].key);
        const char *rule = signer_validator_judge(m, &judged, &duties.v[i]);

        rulings[i] = (struct signer_ruling){mk_str_of(rule != NULL ? rule : "")};
        m->guard_refusals += rule != NULL;
        if (rule == NULL)
            *(row != NULL ? &row->guard : &m->state.guard) = judged.guard;
    }
    mk_apply_answer(m->apply, &signer_rulings_type, &(struct signer_rulings){rulings, duties.n});
    return NULL;
}

/* --- the operator's orders -------------------------------------------------------------------- */

static void validators_raise(struct signer_validator *row, const struct signer_maxima *to,
                             uint64_t order)
{
    signer_guard_raise(&row->guard, to);
    signer_guard_raise(&row->imported, to);
    row->guarded = true;
    row->order = order;
}

/* While a table is carried in, its rows may still be replaced. */
static struct signer_validator *validators_find(struct signer_machine *m, const struct mk_b48 *key)
{
    return signer_record_of(m, SIGNER_CURRENT) != NULL ? coa_table_find(&m->validators, key) : NULL;
}

const char *signer_validators_raise(struct signer_machine *m, struct signer_maxima_list list)
{
    for (size_t i = 0; i < list.n; i++)
        if (validators_find(m, &list.v[i].key) == NULL)
            return validators_unknown;
    for (size_t i = 0; i < list.n; i++)
        validators_raise(validators_find(m, &list.v[i].key), &list.v[i].highest,
                         m->state.orders + 1);
    return NULL;
}

const char *signer_validators_free(struct signer_machine *m, const struct signer_key_history *h)
{
    struct signer_validator *row = validators_find(m, &h->key);
    struct signer_context c = signer_context_of(m);
    struct signer_moment horizon = signer_chain_horizon(c.chain, c.now_ms);
    struct signer_opt_freed freed;
    const char *rule;

    if (row == NULL)
        return validators_unknown;
    freed = row->freed;
    rule = signer_guard_free(&freed, &row->guard, &h->history, c.chain, c.now_ms);
    if (rule != NULL)
        return rule;
    row->freed = freed;
    signer_guard_lower(&row->guard, &freed.v, horizon);
    signer_guard_lower(&row->imported, &freed.v, horizon);
    validators_raise(row, &h->history.near, row->order);
    return NULL;
}

/* --- new rows --------------------------------------------------------------------------------- */

bool signer_validators_are_new(const struct signer_machine *m, struct mk_bytes commitments,
                               size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct mk_b48 key = signer_page_key(commitments, count, i);

        if (validators_is_own(m, &key) || coa_table_find(&m->validators, &key) != NULL)
            return false;
        for (size_t j = 0; j < i; j++)
            if (memcmp(&key, signer_page_commitments(commitments, count, j).p, sizeof key) == 0)
                return false;
    }
    return true;
}

void signer_validators_add(struct signer_machine *m, const struct signer_page_row *page,
                           const struct signer_left_guard *guards)
{
    for (uint8_t i = 0; i < page->count; i++) {
        struct signer_validator row = {signer_page_key(page->commitments, page->count, i),
                                       page->number, i};

        if (guards[i].guarded)
            validators_raise(&row, &guards[i].highest, m->state.orders);
        coa_table_put(&m->validators, &row);
    }
}

struct mk_cap signer_validators_cap(const struct signer_machine *m)
{
    return (struct mk_cap){"validators", m->validators.n, SIGNER_VALIDATORS_MAX,
                           .remedy = "start another signer; `signer http` serves several"};
}
