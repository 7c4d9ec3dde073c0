/* hold.c - a validator's member that came back from a backup signs nothing until the operator has
 * imported the key's history. Its own guard is as old as the backup, and it cannot know whether the
 * committee's went back too. */
#include "signer/driver.h"

#include <mosaik/stored.h>

void signer_hold_start(struct signer_driver *d)
{
    d->held = d->key->type == SIGNER_ETH2 && d->key->content.key.n > 0 &&
              mk_stored_is_restored(mk_host_loop(d->host), &d->key->deployment);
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
        m->state.imported.highest.target.v < d->guard.highest.target.v) {
        if (d->trouble.text[0] == '\0')
            signer_warn(d, SIGNER_HELD_RULE);
        return;
    }
    mk_stored_unmark(mk_host_loop(d->host), &d->key->deployment);
    d->held = false;
    if (mk_str_is(mk_str_of(d->trouble.text), SIGNER_HELD_RULE))
        d->trouble.text[0] = '\0';
}
