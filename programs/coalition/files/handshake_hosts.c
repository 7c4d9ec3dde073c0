/* handshake_hosts.c - see handshake_hosts.h.
 *
 * The survey follows the rosters from the first one. What it finds only says whom to dial: whoever
 * uses the handshake verifies the same rosters again. */
#include "code.h"
#include "handshake_hosts.h"
#include "agent.h"
#include "followed.h"
#include "handshake_reach.h"
#include "health.h"
#include "host/node_relays.h"
#include "known_services.h"
#include "overlay.h"
#include "present.h"
#include "routes.h"
#include "target.h"

#include <internal/ancestry.h>
#include <internal/present_hosts.h>
#include <internal/reach.h>
#include <mosaik/http_guard.h>
#include <mosaik/loop.h>
#include <mosaik/reach.h>
#include <mosaik/text.h>

#define HANDSHAKE_ADDRESSES_MAX 2u /* of those that one host advertises */
#define HANDSHAKE_ENTRY_MS 2000u

struct handshake_census {
    struct present node;
    struct agent agent;
    struct mk_survey *survey;
    struct mk_buf peers;      /* struct coa_contact */
    struct mk_buf committees; /* struct coa_present_hosts */
    struct coa_routes routes;
    bool has_origins; /* a host lists some */
    json_t *unconfirmed;
    uint32_t timeout_ms;
    bool lists_former; /* the file's `peers` have all former hosts, some without a name */
};

static struct coa_contacts handshake_peers(const struct handshake_census *c)
{
    return (struct coa_contacts){(const void *)c->peers.p, c->peers.n / sizeof(struct coa_contact)};
}

/** Lists a contact once, under the name that the node's directory has for it. */
static void handshake_add_peer(struct handshake_census *c, struct mk_str address)
{
    const struct coa_contacts listed = handshake_peers(c);
    const struct coa_contact *known;
    struct coa_contact contact;

    if (listed.n == MK_PEER_LIST_MAX ||
        coa_contact_parse(&contact, mk_arena_str(&c->agent.arena, address), NULL) != 0)
        return;
    for (size_t i = 0; i < listed.n; i++) {
        if (mk_str_eq(listed.v[i].address, contact.address))
            return;
    }
    known = coa_contacts_find(c->node.hosts, &contact.peer);
    contact.name = known != NULL ? known->name : (struct mk_str){0};
    mk_buf_put(&c->peers, &contact, sizeof contact);
}

static struct mk_str handshake_place(struct mk_str address)
{
    mk_str_cut(&address, '@');
    return address;
}

static void handshake_add_advertised(struct handshake_census *c, const struct mk_peer *peer,
                                     struct mk_str address, struct mk_str known)
{
    if (known.n == 0 || mk_http_is_loopback(known) || !mk_http_is_loopback(address))
        handshake_add_peer(c, mk_str_of(mk_arena_printf(&c->agent.arena, "%s@%.*s", MK_HEX(peer),
                                                        (int)address.n, address.p)));
}

/* A host that has moved advertises its new address. The known one is listed too, because a host
 * behind a NAT may advertise only a private address. A wss:// address is always listed, because an
 * https page can dial no other. It comes last unless the host prefers it, since the first address
 * becomes the host's contact in rotations and node files. */
static void handshake_add_member(struct handshake_census *c, const struct mk_peer *peer,
                                 struct mk_str surveyed)
{
    const struct coa_contact *known = coa_contacts_find(c->node.hosts, peer);
    const struct mk_str stated = known != NULL ? known->address : surveyed;
    const struct mk_str place = handshake_place(stated);
    struct mk_str advertised[MK_ADVERTISE_MAX];
    const size_t n = mk_survey_advertised(c->survey, advertised, MK_COUNT(advertised), peer);
    size_t n_new = mk_min(n, HANDSHAKE_ADDRESSES_MAX), url = 0;

    for (size_t i = 0; i < n_new; i++) {
        if (mk_str_eq(advertised[i], place))
            n_new = 0;
    }
    while (url < n && !mk_address_is_url(advertised[url]))
        url++;
    for (size_t i = 0; i < n; i++) {
        if (i == url ? i == 0 : i < n_new)
            handshake_add_advertised(c, peer, advertised[i], place);
    }
    handshake_add_peer(c, stated);
    if (url < n)
        handshake_add_advertised(c, peer, advertised[url], place);
}

struct handshake_awaited {
    const struct mk_survey *survey;
    const struct mk_peer *peer;
};

static bool handshake_has_entry(void *arg)
{
    const struct handshake_awaited *x = arg;
    struct mk_str first;

    return mk_survey_advertised(x->survey, &first, 1, x->peer) > 0;
}

/* A member's addresses come by gossip, which may be slower than its answer to the survey. */
static void handshake_await_entry(struct handshake_census *c, const struct mk_peer *peer)
{
    mk_loop_run_until(c->agent.loop, handshake_has_entry,
                      &(struct handshake_awaited){c->survey, peer},
                      mk_min(c->timeout_ms, HANDSHAKE_ENTRY_MS));
}

/* The owner may have allowed a module that never comes into force. Wrappers come first in the list.
 */
static uint16_t handshake_revision_of(const struct health *h)
{
    const json_t *all = h->best != NULL ? json_object_get(h->best->component, "revisions") : NULL;
    const json_t *own = json_array_get(all, json_array_size(all) - 1);

    return (uint16_t)number_of(own, "in_force");
}

static struct mk_bytes handshake_ancestry(struct handshake_census *c, struct mk_reference r)
{
    struct mk_bond *bond = NULL;
    struct mk_bytes pc = {0};

    r.operator_.some = false; /* the bond stays on the file's deployment */
    if (mk_bond_open(c->agent.net, &bond, &r, NULL) == 0 &&
        mk_bond_ancestry_wait(bond, &pc, c->timeout_ms, NULL) == 0 && pc.n > 0)
        pc = mk_arena_bytes(&c->agent.arena, pc);
    mk_bond_close(bond);
    return pc;
}

/** The operator that a majority reports, or NULL. Lent from a. */
static const struct mk_peer *handshake_operator_of(const struct health *h, struct mk_arena *a)
{
    for (unsigned i = 0; i < h->n; i++) {
        const struct mk_opt_peer *said = &h->members[i].said->operator_;
        unsigned same = 0;

        for (unsigned k = 0; k < h->n; k++)
            same += mk_opt_peer_is(&h->members[k].said->operator_, &said->v);
        if (2 * same > h->n && said->some)
            return mk_arena_copy(a, &said->v, sizeof said->v);
    }
    return NULL;
}

/* A relay that only the coalition's file names is in no node file, but links show it. */
static void handshake_hear_routes(struct handshake_census *c, const struct health_member *m)
{
    coa_relays_hear(&c->routes.relays, m->status, &c->agent.arena);
    c->has_origins |= m->status != NULL && m->status->lists_origins;
    for (size_t i = 0; i < m->said->n_links; i++) {
        const struct mk_opt_peer *relay = &m->said->links[i].relay;
        const struct coa_contact *known =
            relay->some ? coa_contacts_find(c->node.hosts, &relay->v) : NULL;

        if (known != NULL && known->name.n == 0 &&
            coa_contacts_find(c->routes.dropped, &known->peer) == NULL)
            (void)coa_relays_add(&c->routes.relays, known->address, &c->agent.arena, NULL);
    }
}

static void handshake_add_committee(struct handshake_census *c, const struct mk_reference *r,
                                    size_t index)
{
    struct coa_contact *hosts = mk_arena_take(&c->agent.arena, MK_ROSTER_MAX * sizeof *hosts);
    bool *journals = mk_arena_take(&c->agent.arena, MK_ROSTER_MAX * sizeof *journals);
    struct coa_present_hosts found = {r->stable_id, hosts, .keeps_journal = journals};
    unsigned answered = 0;
    struct health h;

    health_read(&h, c->survey, index, r, /* any_deployment= */ !r->has_version0);
    code_view_revision(&r->stable_id, handshake_revision_of(&h));
    for (const struct health_member *m = h.members; m < h.members + h.n; m++) {
        struct coa_contact *host = &hosts[found.n];

        if (mk_peer_unhex(&host->peer, (struct mk_str){m->address.p, MK_ID_HEX - 1}) != 0)
            continue;
        host->address = mk_arena_str(&c->agent.arena, m->address);
        journals[found.n++] = m->said->journal.is_served;
        answered += m->component != NULL;
        if (m->component != NULL)
            handshake_await_entry(c, &host->peer);
        handshake_add_member(c, &host->peer, m->address);
        handshake_hear_routes(c, m);
    }
    if (health_is_retired(&h))
        complain(
            STATUS_DONE,
            "warning: this handshake names a deployment of %.*s that has retired; if your node "
            "has missed a rotation, run `coalition host agree %s`, and repeat",
            (int)r->label.n, r->label.p, target_fill("@", c->node.dir));
    if (2 * answered > h.n) {
        found.operator_ = handshake_operator_of(&h, &c->agent.arena);
        if (r->spans_rotations)
            found.ancestry = handshake_ancestry(c, *r);
        mk_buf_put(&c->committees, &found, sizeof found);
    } else if (h.n > 0) {
        json_array_append_new(c->unconfirmed, json_text(r->label));
        complain(STATUS_DONE,
                 "warning: could not learn the present hosts of %.*s (%u of %u members answered), "
                 "so the handshake may be out of date; check `coalition status %s`, and repeat",
                 (int)r->label.n, r->label.p, answered, h.n, target_fill("@", c->node.dir));
    }
    health_done(&h);
}

/* A contact without a name that is in no roster may be a replica, or the relay of a host that does
 * not answer. Former hosts stay only if it is unknown who has replaced them. */
static void handshake_add_others(struct handshake_census *c)
{
    const struct coa_coalition_file *f = c->node.opened_file;
    const struct coa_contacts stated = f->alone != NULL ? f->alone->peers : f->peers;
    const bool doubts = json_array_size(c->unconfirmed) > 0;

    for (size_t i = 0; doubts && i < c->node.later.n; i++)
        handshake_add_peer(c, c->node.later.v[i].address);
    for (size_t i = 0; i < stated.n; i++) {
        if (doubts || (stated.v[i].name.n == 0 && !c->lists_former))
            handshake_add_peer(c, stated.v[i].address);
    }
}

static void handshake_survey(struct handshake_census *c)
{
    struct component *v;
    const size_t n = agent_components(&c->agent, &v);
    size_t n_hosts;

    c->survey = mk_survey_new(c->agent.net);
    for (size_t i = 0; i < n; i++)
        mk_survey_add(c->survey, &v[i].reference);
    mk_survey_ask(c->survey, c->timeout_ms);
    for (size_t i = 0; i < n; i++)
        handshake_add_committee(c, &v[i].reference, i);
    n_hosts = handshake_peers(c).n;
    handshake_add_others(c);
    c->routes.hosts = (struct coa_contacts){handshake_peers(c).v, n_hosts};
    if (handshake_peers(c).n > n_hosts)
        c->routes.others =
            (struct coa_contacts){handshake_peers(c).v + n_hosts, handshake_peers(c).n - n_hosts};
    handshake_warn_of_pages(c->routes.hosts, c->routes.relays, c->has_origins);
}

/* A lattice file has no `peers`, so its organisms' files get them. */
struct handshake_lattice_loader {
    struct coa_service_loader base;
    const struct coa_routes *routes;
};

static int handshake_load_with_peers(struct coa_loader *l, const char *path, struct mk_buf *ret,
                                     struct mk_fault *reterr)
{
    const struct handshake_lattice_loader *own =
        mk_container_of(l, struct handshake_lattice_loader, base.loader);
    enum coa_file_kind kind;
    int rv = disk_loader()->load(disk_loader(), path, ret, reterr);

    if (rv == 0)
        rv = coa_file_kind(&kind, path, mk_buf_bytes(ret), reterr);
    return rv == 0 && kind == COA_FILE_ORGANISM ? coa_routes_put(ret, own->routes, reterr) : rv;
}

static int handshake_make_present(struct handshake_census *c, struct coa_handshake *ret,
                                  const char *path)
{
    struct handshake_lattice_loader lattice = {
        COA_SERVICE_LOADER(handshake_load_with_peers, coa_known_services()), &c->routes};
    const bool is_lattice = c->agent.file.lattice != NULL;
    struct mk_fault fault = {{0}};
    struct mk_buf text = {0};
    int rv = read_file(path, &text, &fault);

    if (rv == 0 && !is_lattice)
        rv = coa_routes_put(&text, &c->routes, &fault);
    if (rv == 0)
        rv = coa_handshake_make_present(ret, coa_overlay_add(path, mk_buf_bytes(&text)),
                                        is_lattice && c->peers.n > 0 ? &lattice.base.loader
                                                                     : disk_loader(),
                                        (const void *)c->committees.p,
                                        c->committees.n / sizeof(struct coa_present_hosts), &fault);
    mk_buf_done(&text);
    return rv == 0 ? 0 : complain_from(STATUS_USAGE, &fault, "%s", fault.text);
}

static void handshake_warn_of_rotation(const struct present *node)
{
    for (size_t i = 0; i < node->n; i++) {
        if (node->v[i].has_successor)
            complain(
                STATUS_DONE,
                "warning: a rotation is replacing %s, and this handshake names the old one; "
                "publish the rotation's folder `handshake`, or repeat this when it is complete",
                node->v[i].name);
    }
}

static void handshake_census_done(struct handshake_census *c)
{
    mk_survey_free(c->survey);
    agent_close(&c->agent);
    present_done(&c->node);
    mk_buf_done(&c->peers);
    mk_buf_done(&c->committees);
}

int handshake_of_node(struct coa_handshake *ret, json_t *unconfirmed, const char *dir,
                      uint32_t timeout_ms)
{
    struct handshake_census c = {.unconfirmed = unconfirmed, .timeout_ms = timeout_ms};
    const char *path = target_file(dir);
    struct mk_fault why = {{0}};
    const int rv = present_read(&c.node, dir, &why);
    int status = agent_open(&c.agent, path, NULL);

    if (status == 0 && c.node.opened_file == NULL)
        status = complain_from(STATUS_USAGE, &why, "%s", why.text);
    if (status == 0 && rv != 0)
        complain_from(STATUS_DONE, &why, "warning: %s", why.text);
    if (status == 0) {
        c.routes.relays = node_relays_of(&c.node, &c.agent.arena);
        c.routes.dropped = node_relays_dropped(&c.node, &c.agent.arena);
        handshake_warn_of_rotation(&c.node);
        handshake_survey(&c);
        status = handshake_make_present(&c, ret, path);
    }
    handshake_census_done(&c);
    return status;
}

int handshake_followed(struct coa_handshake *ret, json_t *unconfirmed, const char *path,
                       uint32_t timeout_ms)
{
    struct handshake_census c = {
        .node.dir = path, .unconfirmed = unconfirmed, .timeout_ms = timeout_ms};
    int status = follow_handshake(&path, timeout_ms);

    if (status == 0)
        status = agent_open(&c.agent, path, NULL);
    if (status == 0) {
        c.node.opened_file = &c.agent.file;
        c.node.hosts = coa_file_contacts(&c.agent.file, &c.agent.arena);
        c.lists_former = true;
        handshake_survey(&c);
        status = c.committees.n > 0 ? handshake_make_present(&c, ret, path)
                                    : complain(STATUS_TIMEOUT, "no committee of %s answers; %s",
                                               c.node.dir, agent_silence_advice(&c.agent));
    }
    handshake_census_done(&c);
    return status;
}
