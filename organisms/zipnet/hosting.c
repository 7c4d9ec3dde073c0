/* hosting.c - zipnet's part in a change of hosts: each seat must have a member (lattice/moves.h).
 */
#include "lattice/moves.h"
#include "zipnet/internal.h"

#include <mosaik/roster.h>

extern const struct coa_service zipnet_service;

static bool hosting_is_vacant(const struct zipnet_content *z, struct mk_peers roster, unsigned seat)
{
    return !mk_peer_among(&z->servers.v[seat - 1].peer, roster.v, roster.n);
}

/** The first seat that the content gives to a host that leaves, or 0. */
static unsigned hosting_leaving_seat(const struct coa_host_change *c)
{
    unsigned seat = 0;

    for (size_t i = 0; seat == 0 && i < c->leaves.n; i++)
        seat = zipnet_server_number(c->organism->content, &c->leaves.v[i]);
    return seat;
}

static int hosting_before(struct mk_buf *out, const struct coa_host_change *c,
                          struct mk_fault *reterr)
{
    const struct zipnet_content *z = c->organism->content;

    for (size_t i = 0; i < c->joins.n; i++) {
        if (zipnet_is_aggregator(z, &c->joins.v[i]))
            return mk_fault(reterr, MK_EREFUSED,
                            "an aggregator cannot be a member; join with a new directory");
    }
    if (c->leaves.n > c->joins.n && (hosting_leaving_seat(c) != 0 || c->next.n < z->servers.n))
        return mk_fault(reterr, MK_EREFUSED,
                        "a round needs all %zu servers, so none can be removed; replace the host "
                        "with `coalition host join --replaces HOST --seats SEATS`, or create a new "
                        "lattice",
                        z->servers.n);
    mk_buf_printf(out, "A round needs all %zu servers, so no order arrives while one is down.",
                  z->servers.n);
    if (c->leaves.n > 0 && c->joins.n > 0)
        mk_buf_put_str(out, " The new host takes over the seat, and rounds pause until it answers. "
                            "Stop the host that leaves first.");
    else if (c->leaves.n > 0)
        mk_buf_put_str(out, " If the host that leaves has taken over a seat, rounds will stop.");
    return 0;
}

static int hosting_after(const struct coa_hosted_member *member, const struct coa_host_change *c,
                         struct mk_fault *reterr)
{
    const struct zipnet *m = lattice_machine_of(member->machine);
    const struct mk_roster roster = {.peers = c->next};

    if (c->leaves.n == 0)
        return 0;
    for (unsigned seat = 1; seat <= m->content.servers.n; seat++) {
        if (zipnet_seat_holder(m, &roster, seat) != NULL)
            continue;
        if (m->base.state.machine.revision < ZIPNET_MOVES_SEATS)
            return mk_fault(reterr, MK_ESTALE,
                            "seat %u moves only when every member runs release 0.7.0 or later",
                            seat);
        return mk_fault(reterr, MK_ESTALE, "a round in which a member answers for server %u", seat);
    }
    return m->missing == 0 ? 0 : mk_fault(reterr, MK_ESTALE, "a round with every server");
}

static int hosting_check_seat(const struct coa_host_change *c, const struct lattice_seat *seat,
                              struct mk_fault *reterr)
{
    const struct zipnet_content *z = c->organism->content;
    const unsigned due = hosting_leaving_seat(c);
    struct mk_b32 dh;
    bool fits = seat->number != 0 && seat->number <= z->servers.n;

    if (fits) {
        mk_x25519(dh.b, seat->secret, NULL);
        fits = zipnet_key_order(&dh, &z->servers.v[seat->number - 1].dh) == 0;
    }
    if (fits && !mk_peer_eq(&z->servers.v[seat->number - 1].peer, &c->joins.v[0]) &&
        ((due != 0 && seat->number != due) || !hosting_is_vacant(z, c->next, seat->number)))
        return mk_fault(reterr, MK_EREFUSED,
                        "seat %u is not that of a host that leaves; " LATTICE_MOVE_ADVICE,
                        seat->number);
    return lattice_move_check(c, seat, fits, due != 0 ? c->next.n : z->servers.n, reterr);
}

static int hosting_equipped(struct mk_env *e, const char *settings, const struct coa_host_change *c,
                            struct mk_fault *reterr)
{
    struct lattice_seat seat;
    int rv = lattice_move_read(e, &seat, settings, c, reterr);

    if (rv == 0)
        rv = hosting_check_seat(c, &seat, reterr);
    mk_wipe(&seat, sizeof seat);
    return rv;
}

const struct coa_hosting zipnet_hosting = {&zipnet_service, hosting_before, hosting_after,
                                           hosting_equipped, .needs_every_host = true};
