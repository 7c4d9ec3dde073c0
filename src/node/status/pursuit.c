/* pursuit.c - see pursuit.h. */
#include "node/status/pursuit.h"

#include "node/client/carried.h"
#include "node/client/ended.h"
#include "node/client/history.h"
#include "node/client/strangers.h"

#include <internal/pause.h>

#define PURSUIT_AGAIN_MS 50u /* a node makes a handshake in its next round */

/* A pin limits what may be read, and not whom a survey asks. */
void mk_pursuit_open(struct mk_pursuit *ret, struct mk_network *n, const struct mk_reference *r)
{
    struct mk_reference unpinned = *r;

    *ret = (struct mk_pursuit){0};
    unpinned.content_hash.some = false;
    if (r->has_version0 && mk_bond_open(n, &ret->bond, &unpinned, NULL) != 0)
        ret->bond = NULL;
}

bool mk_pursuit_poll(struct mk_pursuit *p)
{
    struct mk_bond *b = p->bond;

    if (!b->bound || b->state == MK_BOND_FAILED)
        return false;
    if (!mk_id_eq(&p->asked, &b->component.deployment) || p->n_asked < mk_bond_linked(b)) {
        p->asked = b->component.deployment;
        p->n_asked = mk_bond_linked(b);
        if (p->n_asked > 0)
            (void)mk_bond_trace(b);
        for (size_t i = 0; i < b->n_members; i++)
            mk_bond_ended_ask(b, mk_net_link(b->network->net, &b->members[i]));
    }
    return !mk_carried_is_asking(b) && !mk_bond_ended_is_asking(b);
}

bool mk_pursuit_leads_to(const struct mk_pursuit *p, const struct mk_reference *r)
{
    const struct mk_tombstone *t;
    struct mk_id ours, theirs;
    struct mk_trust trust;

    if (p->bond == NULL || !p->bond->bound || !r->has_version0)
        return false;
    t = mk_bond_ended_tombstone(p->bond, &trust);
    if (t != NULL)
        return mk_tombstone_leads_to(t, &r->roster) && !mk_trust_lowers(&trust, &r->trust);
    ours = mk_roster_id(&p->bond->component.roster);
    theirs = mk_roster_id(&r->roster);
    return mk_id_eq(&ours, &theirs) && !mk_trust_lowers(&p->bond->component.trust, &r->trust);
}

bool mk_pursuit_source(const struct mk_pursuit *p, struct mk_opt_peer *ret, size_t i)
{
    const struct mk_peer *stranger;
    struct mk_link *l = NULL;

    if (p->bond == NULL)
        return false;
    while ((l = mk_net_next_link(p->bond->network->net, l)) != NULL) {
        *ret = (struct mk_opt_peer){true, *mk_link_peer(l)};
        if (i-- == 0)
            return true;
    }
    stranger = i < MK_STRANGERS_MAX ? mk_stranger_peer(p->bond, (unsigned)i) : NULL;
    *ret = stranger != NULL ? (struct mk_opt_peer){true, *stranger} : (struct mk_opt_peer){0};
    return i < MK_STRANGERS_MAX;
}

struct pursuit_download {
    struct mk_history_download download;
    struct mk_wait wait;
    struct mk_buf *out;
};

static void pursuit_on_handshake(struct mk_history_download *d, int status, struct mk_bytes answer)
{
    struct pursuit_download *x = mk_container_of(d, struct pursuit_download, download);

    x->wait.done = true;
    x->wait.status = status == 0 && answer.n == 0 ? MK_ENOTFOUND : status;
    if (x->wait.status == 0)
        mk_buf_put(x->out, answer.p, answer.n);
}

int mk_pursuit_handshake(const struct mk_pursuit *p, struct mk_buf *out, const struct mk_peer *from,
                         uint32_t timeout_ms)
{
    struct mk_env *e = p->bond->network->env;
    const uint64_t deadline_ns = mk_clock(e) + timeout_ms * MK_MS;
    struct pursuit_download x = {{.cb = pursuit_on_handshake}, .out = out};
    const struct mk_tombstone *t = mk_bond_ended_tombstone(p->bond, &(struct mk_trust){0});
    const struct mk_id *next = t != NULL ? mk_tombstone_successor(t) : NULL;
    const struct mk_id deployment = next != NULL ? *next : p->bond->component.deployment;

    do {
        x.wait = (struct mk_wait){.status = MK_ETIMEDOUT};
        if (mk_history_download(&x.download, mk_stranger_link(p->bond, from), MK_HISTORY_HANDSHAKE,
                                &deployment) == 0)
            mk_loop_run_until(e, mk_wait_done, &x.wait, timeout_ms);
        if (x.wait.status == MK_EREFUSED)
            mk_loop_pause(e, PURSUIT_AGAIN_MS);
    } while (x.wait.status == MK_EREFUSED && mk_clock(e) < deadline_ns);
    mk_history_cancel(&x.download);
    return x.wait.status == 0 ? 0 : MK_EUNREACHABLE;
}
