/* seats.c - a host keeps the hosts' addresses and the committees' trust in its public files.
 *
 * Members take only files on which a quorum agrees, so the text depends on nothing local. */
#include "internal.h"

/* A host speaks for itself and its relays, but not for another host. A founder that has never moved
 * keeps the address of the files, which its owner may have edited by hand. */
static void seats_add_host(struct society_peers *io, const struct society_node *s,
                           const struct membership_host *h, struct mk_arena *a)
{
    const struct membership_addresses *routes =
        &membership_list_of(&s->view.list, &h->peer)->routes;
    const struct coa_contact *founder = &s->renewer.m.charter->founder;
    struct coa_contact c;

    if (routes->n == 0 && mk_peer_eq(&h->peer, &founder->peer))
        society_peers_add(io, founder->address);
    else
        society_peers_add(io, mk_str_of(mk_arena_printf(a, "%s@%.*s", MK_HEX(&h->peer),
                                                        SOCIETY_STR(h->address))));
    for (size_t i = 0; i < routes->n; i++) {
        if (coa_contact_parse(&c, routes->v[i], NULL) == 0 &&
            (mk_peer_eq(&c.peer, &h->peer) || membership_list_of(&s->view.list, &c.peer) == NULL))
            society_peers_add(io, c.address);
    }
}

static struct membership_file *seats_with_contacts(const struct society_node *s, struct mk_arena *a)
{
    const struct membership_hosts hosts = membership_list_hosts(&s->view.list, a);
    const struct membership_record *founder = membership_list_founder(&s->view.list);
    const struct membership_charter *c = s->renewer.m.charter;
    struct society_peers peers = {0}, first = {0};
    struct membership_file *files;

    for (size_t i = 0; i < hosts.n; i++)
        seats_add_host(&peers, s, &hosts.v[i], a);
    files = society_files_with(c, &peers, a);
    /* A host may have slept through both the founder's move and its removal. */
    if (founder != NULL && founder->routes.n > 0)
        society_peers_add(&first, mk_str_of(mk_arena_printf(a, "%s@%.*s", MK_HEX(&c->founder.peer),
                                                            SOCIETY_STR(founder->address))));
    if (first.n > 0)
        society_files_set_founder(files, c->files.n, first.v->address, a);
    return files;
}

/* Members learn the hosts and the trust from these files, with their next renewal. */
static int seats_note_files(struct society_node *s, const struct mk_hosted *v, struct mk_arena *a,
                            struct mk_fault *reterr)
{
    struct membership *m = &s->renewer.m;
    struct membership_file *files = seats_with_contacts(s, a);
    const bool tolerated = membership_charter_tolerates_liars(m->charter);
    struct membership_charter *next = NULL;
    struct mk_buf lines = {0};
    int rv;

    for (size_t i = 0; i < m->charter->n_organisms; i++) {
        const struct mk_trust stated = {v[i].raised ? MK_TRUST_MAJORITY : v[i].trust.rule,
                                        v[i].trust.since};

        if (stated.rule <= m->charter->organisms[i].notes.trust.rule)
            continue;
        mk_trust_put_toml(&lines, &stated);
        files[1 + i].text = society_edit(files[1 + i].text, "trust", &lines, a);
    }
    rv = membership_charter_parse(&next, &(struct membership_files){files, m->charter->files.n},
                                  reterr);
    if (rv == 0 && !mk_id_eq(&next->digest, &m->charter->digest)) {
        rv = membership_charter_write(next, m->loop, m->folder, reterr);
        if (rv == 0)
            rv = membership_read(m, m->loop, m->folder, reterr);
    }
    if (!tolerated && membership_charter_tolerates_liars(m->charter))
        society_tell(s, "The society has taken trust = \"majority\": no host can forge alone.");
    membership_charter_free(next);
    return rv;
}

int society_seats_work(struct society_node *s, struct mk_fault *reterr)
{
    const struct membership_charter *c = s->renewer.m.charter;
    struct mk_hosted v[MK_TICKETS_MAX];
    struct mk_arena a = {0};
    bool changed = false; /* since `society new` wrote the files */
    int rv;

    for (size_t i = 0; i < s->view.list.n; i++) {
        const struct membership_record *x = &s->view.list.v[i];

        changed |= x->host && (!x->founder || x->routes.n > 0);
    }
    for (size_t i = 0; i < c->n_organisms; i++) {
        if (!mk_hosted_state(s->o.node, &v[i], &c->deployments[i]))
            return 0;
    }
    if (!changed || s->announcer.behind || (s->o.signer == NULL && !s->view.by_quorum))
        return 0;
    rv = seats_note_files(s, v, &a, reterr);
    mk_arena_done(&a);
    return rv;
}
