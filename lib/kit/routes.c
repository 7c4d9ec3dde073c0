/* routes.c - see routes.h. */
#include "routes.h"

#include <internal/contacts.h>
#include <internal/peer_status.h>
#include <internal/present_hosts.h>
#include <internal/reach.h>

#include <string.h>

const char *coa_contact_place(const struct coa_contact *c)
{
    return c->address.p + MK_ID_HEX;
}

bool coa_contact_is_relayed(const struct coa_contact *c)
{
    return strcmp(coa_contact_place(c), MK_ADDRESS_RELAYED) == 0;
}

static bool routes_have(struct coa_contacts list, struct mk_str address)
{
    for (size_t i = 0; i < list.n; i++) {
        if (mk_str_eq(list.v[i].address, address))
            return true;
    }
    return false;
}

static void routes_append(struct coa_contact *v, size_t *io_n, struct coa_contacts more,
                          struct coa_contacts except)
{
    for (size_t i = 0; i < more.n && *io_n < MK_PEER_LIST_MAX; i++) {
        if (coa_contacts_find(except, &more.v[i].peer) == NULL &&
            !routes_have((struct coa_contacts){v, *io_n}, more.v[i].address))
            v[(*io_n)++] = more.v[i];
    }
}

struct coa_contacts coa_routes_list(const struct coa_routes *r, struct mk_arena *a)
{
    struct coa_contact *v =
        mk_arena_take(a, (r->relays.n + r->hosts.n + r->others.n + 1) * sizeof *v);
    size_t n = 0;

    /* A host's first entry becomes its contact, so no other host may supply that as a relay. */
    routes_append(v, &n, r->relays, r->hosts);
    routes_append(v, &n, r->hosts, (struct coa_contacts){0});
    routes_append(v, &n, r->others, r->dropped);
    return (struct coa_contacts){v, n};
}

int coa_routes_put(struct mk_buf *io_text, const struct coa_routes *r, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const struct coa_contacts all = coa_routes_list(r, &a);
    const int rv = all.n > 0 ? coa_amend_peers(io_text, all, reterr) : 0;

    mk_arena_done(&a);
    return rv;
}

int coa_relays_add(struct coa_contacts *io, struct mk_str contact, struct mk_arena *a,
                   struct mk_fault *reterr)
{
    struct coa_contact relay, *v;

    if (coa_contact_parse(&relay, mk_arena_str(a, contact), reterr) != 0)
        return MK_EMALFORMED;
    if (coa_contact_is_relayed(&relay))
        return mk_fault(reterr, MK_EMALFORMED, "a relay needs an address that can be dialed");
    if (routes_have(*io, relay.address))
        return 0;
    v = mk_arena_take(a, (io->n + 1) * sizeof *v);
    for (size_t i = 0; i < io->n; i++)
        v[i] = io->v[i];
    v[io->n] = (struct coa_contact){relay.peer, relay.address};
    *io = (struct coa_contacts){v, io->n + 1};
    return 0;
}

int coa_relays_add_option(struct coa_contacts *io, const char *word, struct mk_arena *a,
                          struct mk_fault *reterr)
{
    struct mk_fault why;

    if (strcmp(word, "none") == 0 || coa_relays_add(io, mk_str_of(word), a, &why) == 0)
        return 0;
    return mk_fault_from(reterr, MK_EINVALID, &why, "--via: %s; `coalition relay` prints it",
                         why.text);
}

void coa_relays_hear(struct coa_contacts *io, const struct mk_peer_status *host, struct mk_arena *a)
{
    for (size_t i = 0; host != NULL && i < mk_min(host->n_relays, COA_RELAYS_MAX); i++)
        (void)coa_relays_add(io, host->relays[i], a, NULL);
}
