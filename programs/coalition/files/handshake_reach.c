/* handshake_reach.c - see handshake_reach.h. */
#include "handshake_reach.h"
#include "routes.h"

#include <internal/contacts.h>
#include <internal/reach.h>
#include <mosaik/http_guard.h>

struct reach_census {
    size_t n_public, n_closed; /* loopback is neither: it is for trying things on one machine */
};

static void reach_count(struct reach_census *io, struct coa_contacts all)
{
    for (size_t i = 0; i < all.n; i++) {
        const char *place = coa_contact_place(&all.v[i]);

        if (mk_http_is_loopback(mk_str_of(place)))
            continue;
        if (mk_address_is_private(place))
            io->n_closed++;
        else if (!coa_contact_is_relayed(&all.v[i]))
            io->n_public++;
    }
}

void handshake_warn_of_private(const struct coa_coalition_file *f)
{
    struct reach_census c = {0};
    struct mk_arena a = {0};

    reach_count(&c, f->alone != NULL ? f->alone->peers : f->peers);
    reach_count(&c, coa_file_contacts(f, &a));
    if (c.n_closed > 0 && c.n_public == 0)
        complain(STATUS_DONE,
                 "warning: every address in this handshake is private, so only clients in that "
                 "network can connect; for others, add a relay with `coalition host address NODE "
                 "--via RELAY`");
    mk_arena_done(&a);
}

static bool reach_is_url(const struct coa_contact *c)
{
    return mk_address_is_url(mk_str_of(coa_contact_place(c)));
}

/** peer NULL: any. */
static bool reach_has_url(struct coa_contacts all, const struct mk_peer *peer)
{
    for (size_t i = 0; i < all.n; i++) {
        if (reach_is_url(&all.v[i]) && (peer == NULL || mk_peer_eq(&all.v[i].peer, peer)))
            return true;
    }
    return false;
}

void handshake_warn_of_pages(struct coa_contacts hosts, struct coa_contacts relays,
                             bool has_origins)
{
    const bool has_url = reach_has_url(hosts, NULL), has_relay = reach_has_url(relays, NULL);
    struct mk_buf names = {0};

    for (const struct coa_contact *c = hosts.v; c < hosts.v + hosts.n; c++) {
        if (coa_contacts_find(hosts, &c->peer) != c || reach_has_url(hosts, &c->peer) ||
            (has_relay && coa_contact_is_relayed(c)) ||
            (!has_url && mk_http_is_loopback(mk_str_of(coa_contact_place(c)))))
            continue;
        mk_buf_printf(&names, "%s%.*s", names.n > 0 ? ", " : "",
                      c->name.n > 0 ? (int)c->name.n : 16,
                      c->name.n > 0 ? c->name.p : c->address.p);
    }
    if (names.n > 0 && (has_url || has_origins))
        complain(STATUS_DONE,
                 "warning: an https page cannot dial these hosts, which have no wss:// address: "
                 "%s; each owner adds one with `coalition host address NODE wss://HOST/PATH`",
                 mk_buf_text(&names));
    mk_buf_done(&names);
}
