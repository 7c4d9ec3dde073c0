/* hold.c - a validator's member that came back from a backup signs nothing until the operator has
 * imported the history of all its keys. Its own guards are as old as the backup, and it cannot know
 * whether the committee's went back too. */
#include "signer/driver/driver.h"

#include <mosaik/stored.h>

void signer_hold_start(struct signer_driver *d)
{
    d->held = d->key->type == SIGNER_ETH2 && d->key->content.key.n > 0 &&
              mk_stored_is_restored(mk_host_loop(d->host), &d->key->deployment);
}

/* A key that has no guard yet signs nothing before its own import. */
static bool hold_table_is_imported(const struct signer_driver *d)
{
    for (size_t i = 0; i < d->m->validators.n; i++) {
        const struct signer_validator *v = coa_table_at(&d->m->validators, i);

        if (v->guarded &&
            (v->order <= d->old_orders.v ||
             v->imported.highest.target.v < signer_guards_get(d, &v->key).highest.target.v))
            return false;
    }
    return true;
}

uint64_t signer_hold_epoch(const struct signer_driver *d)
{
    uint64_t epoch = d->guard.highest.target.v;

    for (size_t i = 0; i < d->guards.all.n; i++) {
        const struct signer_own_guard *row = coa_table_at(&d->guards.all, i);

        epoch = mk_max(epoch, row->guard.highest.target.v);
    }
    return epoch;
}

/* The first call comes after this process's boot is in the log, and so after every import that an
 * old log replays. */
void signer_hold_step(struct signer_driver *d)
{
    const struct signer_machine *m = d->m;

    if (!d->held)
        return;
    if (!d->old_orders.some)
        d->old_orders = (struct signer_opt_u64){true, m->state.orders};
    if (m->last_import <= d->old_orders.v ||
        m->state.imported.highest.target.v < d->guard.highest.target.v ||
        !hold_table_is_imported(d)) {
        if (d->trouble.text[0] == '\0') {
            signer_warn(d, SIGNER_HELD_RULE);
            d->trouble_is_hold = true;
        }
        return;
    }
    mk_stored_unmark(mk_host_loop(d->host), &d->key->deployment);
    d->held = false;
    if (d->trouble_is_hold)
        d->trouble.text[0] = '\0';
}
