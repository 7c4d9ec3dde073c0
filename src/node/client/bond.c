/* bond.c - a component bound by reference (spec/committees.md, "Binding a reference").
 *
 *   RESOLVING --a Deployment or version 0--> CONNECTING --a member linked--> READY
 *       |                                        ^---------all links lost------'
 *       '--pin differs, conflict, no way to bind--> FAILED
 *
 * The highest Deployment signed by the operator wins over the file (version 0); its
 * version is remembered durably and never goes back. When a newer one names another
 * deployment, everything on the bond is opened again on that one, from a fresh
 * snapshot; the old certificates stay on disk. No Deployment lowers the trust, and none
 * replaces a roster that the file names together with a trust; only that committee's certificate
 * of a successor does (carried.c). A roster that was verified under a trust is replaced only by one
 * with the same hosts (memory.c). The operator is the key at the end
 * of the hand-overs from the one in the file, and is remembered too.
 *
 * Every decision is in mk_bond_advance(), called whenever a link, a Deployment or
 * a certificate came or went. */
#include "collections/hosts.h"
#include "env/shared.h"
#include "net/redial.h"
#include "node/client/addresses.h"
#include "node/client/ancestors.h"
#include "node/client/carried.h"
#include "node/client/ended.h"
#include "node/client/strangers.h"
#include "node/network.h"
#include "node/request.h"

#include <internal/bond_hosts.h>
#include <internal/cause.h>
#include <internal/redial.h>
#include <mosaik/distance.h>
#include <mosaik/deployment.h>

#include <stdio.h>
#include <string.h>

/* --- what members said, for people ------------------------------------------------------ */

void mk_bond_note(struct mk_bond *b, const struct mk_peer *peer, unsigned close,
                  const struct mk_fault *why)
{
    b->said_link_ended = close == MK_CLOSE_LOST || close == MK_CLOSE_IDLE ||
                         close == MK_CLOSE_SHUTDOWN || close == MK_CLOSE_DUPLICATE ||
                         close == MK_CLOSE_KEY_IN_USE;
    memmove(b->said[1], b->said[0], sizeof b->said[0] * (MK_BOND_SAID_MAX - 1));
    snprintf(b->said[0], sizeof b->said[0], "%.16s: %.*s", MK_HEX(peer),
             (int)(sizeof b->said[0] - 16 - sizeof ": "),
             close != MK_CLOSE_NONE ? mk_close_explain(close, why->text).text : why->text);
    b->said_cause = mk_cause_tag_of(why);
}

static void bond_report_said(struct mk_client_report *r, const struct mk_peer *peer, unsigned close,
                             const struct mk_fault *why)
{
    struct mk_bond *b = mk_container_of(r, struct mk_bond, report);

    mk_bond_note(b, peer, close, why);
    b->contradicted |= close == MK_CLOSE_CONFLICT || mk_fault_cause(why) == MK_CAUSE_EARLIER_EPOCH;
    mk_succession_doubt(b);
    /* A member that cannot serve may still hold the certificate of a successor. */
    if (close == MK_CLOSE_OTHER_DEPLOYMENT || close == MK_CLOSE_NOT_READY || close == MK_CLOSE_NONE)
        mk_carried_doubt(b);
    if (close == MK_CLOSE_OTHER_DEPLOYMENT && !b->probe.elsewhere && !b->probe.asking)
        mk_timer_start(b->network->env, &b->probe.again, mk_now(b->network->env));
}

static struct mk_fault bond_report_advice(struct mk_client_report *r)
{
    const struct mk_bond *b = mk_container_of(r, struct mk_bond, report);
    struct mk_fault advice;

    if (b->state != MK_BOND_FAILED || b->error != MK_ERETIRED)
        return mk_bond_advice(b);
    mk_fault_from(&advice, 0, &b->why, "%s; ", b->why.text);
    return advice;
}

static bool bond_report_carried(struct mk_client_report *r)
{
    return mk_carried_expect(mk_container_of(r, struct mk_bond, report));
}

static unsigned bond_report_dropped_rosters(struct mk_client_report *r)
{
    struct mk_bond *b = mk_container_of(r, struct mk_bond, report);

    mk_bond_drop_deleted_rosters(b);
    return b->dropped_rosters;
}

static void bond_tell_watches(struct mk_task *t)
{
    struct mk_bond *b = mk_container_of(t, struct mk_bond, tell);

    mk_signal_raise(&b->signal, NULL);
    for (struct mk_bond_watch *w = b->watches, *next; w != NULL; w = next) {
        next = w->next;
        w->changed(w, b);
    }
}

static void bond_set_state(struct mk_bond *b, enum mk_bond_state state)
{
    if (b->state == state)
        return;
    b->state = state;
    mk_later(b->network->env, &b->tell);
}

static void bond_fail(struct mk_bond *b, int error)
{
    b->error = error;
    bond_set_state(b, MK_BOND_FAILED);
    mk_list_each_of (struct mk_bond_part, part, &b->parts, node) {
        mk_list_del(&part->node); /* one that has ended forgets its bond, and may be freed first */
        part->end(part, error, &b->why);
    }
}

/* --- links ---------------------------------------------------------------------------------- */

/** The "host:port" that an address list names for a peer; NULL when it names none. */
static const char *bond_address_for(const struct mk_str *addresses, size_t n,
                                    const struct mk_peer *peer, char out[MK_HOST_PORT_MAX])
{
    struct mk_peer named;

    for (size_t i = 0; i < n; i++) {
        if (mk_net_parse_address(&named, out, addresses[i], NULL) == 0 && mk_peer_eq(&named, peer))
            return out;
    }
    return NULL;
}

static void bond_want_members(struct mk_bond *b, const struct mk_deployment *d)
{
    char address[MK_HOST_PORT_MAX];

    for (size_t i = 0; i < b->component.roster.peers.n; i++) {
        const struct mk_peer *peer = &b->component.roster.peers.v[i];
        const char *hint = NULL;

        if (d != NULL)
            hint = bond_address_for(d->addresses.v, d->addresses.n, peer, address);
        if (hint == NULL)
            hint =
                bond_address_for(b->reference.addresses, b->reference.n_addresses, peer, address);
        mk_discovery_want(b->network->discovery, peer, hint);
    }
}

const struct mk_roster *mk_bond_newest_roster(const struct mk_bond *b)
{
    return mk_reader_roster(b->memory, mk_reader_epoch(b->memory));
}

static void bond_release_members(struct mk_bond *b)
{
    while (b->n_members > 0)
        mk_discovery_unwant(b->network->discovery, &b->members[--b->n_members]);
}

/* The memory may have learned a trust, from a Deployment or from a roster change. */
static void bond_follow_trust(struct mk_bond *b)
{
    b->component.trust = *mk_reader_trust(b->memory);
    if (b->client != NULL)
        mk_client_trust(b->client, &b->component.trust);
    if (b->component.trust.rule == MK_TRUST_ALL ||
        (b->floor.rule == b->component.trust.rule &&
         mk_id_eq(&b->floor.deployment, &b->component.deployment)))
        return;
    b->floor = (struct mk_bond_floor){b->component.deployment, b->component.trust.rule};
    mk_bond_remember_floor(b->network->env, &b->reference.stable_id, &b->floor);
}

void mk_bond_follow_roster(struct mk_bond *b)
{
    const struct mk_roster *r = mk_bond_newest_roster(b);

    bond_follow_trust(b);
    if (b->epoch == r->epoch && b->n_members == r->peers.n &&
        memcmp(b->members, r->peers.v, r->peers.n * sizeof *b->members) == 0)
        return;
    b->epoch = r->epoch;
    for (size_t i = 0; i < r->peers.n; i++) {
        const struct mk_peer *peer = &r->peers.v[i];
        char address[MK_HOST_PORT_MAX];

        mk_discovery_want(b->network->discovery, peer, NULL);
        mk_addresses_track(
            b->network, &b->origin, peer,
            bond_address_for(b->reference.addresses, b->reference.n_addresses, peer, address));
    }
    bond_release_members(b);
    memcpy(b->members, r->peers.v, r->peers.n * sizeof *b->members);
    b->n_members = r->peers.n;
    mk_strangers_promote(b);
}

/** Replicas that the reference names, and links to them. */
static void bond_want_through(struct mk_bond *b)
{
    size_t n = b->reference.n_through;
    struct mk_peer *v = mk_arena_take(&b->deployed, (n + 1) * sizeof *v);
    char address[MK_HOST_PORT_MAX];

    b->component.through = v;
    b->component.n_through = 0;
    for (size_t i = 0; i < n; i++) {
        struct mk_peer *p = &v[b->component.n_through];

        if (mk_net_parse_address(p, address, b->reference.through[i], NULL) != 0)
            continue; /* mk_bond_open() has looked */
        mk_discovery_want(b->network->discovery, p, address);
        b->component.n_through++;
    }
}

static void bond_unwant_members(struct mk_bond *b)
{
    for (size_t i = 0; i < b->component.n_through; i++)
        mk_discovery_unwant(b->network->discovery, &b->component.through[i]);

    bond_release_members(b);
    b->epoch = 0;
    for (size_t i = 0; i < b->component.roster.peers.n; i++)
        mk_discovery_unwant(b->network->discovery, &b->component.roster.peers.v[i]);
}

unsigned mk_bond_through_linked(const struct mk_bond *b)
{
    unsigned n = 0;

    for (size_t i = 0; b->bound && i < b->component.n_through; i++)
        n += mk_net_link(b->network->net, &b->component.through[i]) != NULL;
    return n;
}

unsigned mk_bond_linked(const struct mk_bond *b)
{
    unsigned n = 0;

    for (size_t i = 0; i < b->n_members; i++)
        n += mk_net_link(b->network->net, &b->members[i]) != NULL;
    return n;
}

void mk_bond_redial(struct mk_bond *b)
{
    for (size_t i = 0; i < b->n_members; i++)
        mk_net_redial(b->network->net, &b->members[i]);
}

uint32_t mk_bond_patience_ms(const struct mk_bond *b, uint32_t least_ms, unsigned trips)
{
    uint64_t most = least_ms * MK_MS;

    for (size_t i = 0; i < b->n_members + (b->bound ? b->component.n_through : 0); i++) {
        const struct mk_peer *p =
            i < b->n_members ? &b->members[i] : &b->component.through[i - b->n_members];

        most = mk_max(most, mk_link_patience_ns(mk_net_link(b->network->net, p), least_ms, trips));
    }
    return (uint32_t)mk_min(most / MK_MS, UINT32_MAX);
}

/* --- the deployment -------------------------------------------------------------------------- */

static void bond_leave(struct mk_bond *b)
{
    if (!b->bound)
        return;
    mk_bond_probe_end(b);
    mk_succession_close(b);
    mk_bond_remember(b, true);
    mk_bond_compare_rosters(b);
    mk_client_close(b->client);
    mk_ancestors_close(b);
    mk_bond_ended_close(b);
    mk_reader_memory_free(b->memory);
    bond_unwant_members(b);
    mk_arena_done(&b->deployed);
    b->client = NULL;
    b->memory = NULL;
    b->time = (struct mk_estimate){0};
    b->bound = false;
}

/** Only its owners replace such a committee: by its chain of rosters, or by another file. */
static bool bond_is_anchored(const struct mk_bond *b)
{
    return b->reference.has_version0 && b->reference.trust.rule != MK_TRUST_ALL;
}

/* What was remembered under another file, from a former operator, or with less trust, may not hold
 * any more. A deployment's id does not fold its roster, so the old key may have named any. */
static bool bond_memory_holds(struct mk_bond *b, const struct mk_roster *first,
                              const struct mk_trust *trust, bool doubted)
{
    const struct mk_roster *known = mk_reader_roster(b->memory, first->epoch);
    const struct mk_id ours = mk_roster_id(first);
    const struct mk_id remembered = known != NULL ? mk_roster_id(known) : MK_ZERO_ID;

    return (!doubted || mk_id_eq(&ours, &remembered)) && mk_reader_raise_trust(b->memory, trust);
}

/** Moves the bond to a deployment. d is NULL for version 0 (the component's own file). If the
 * deployment has inherited the present one's state, the client and its calls are kept. */
static void bond_adopt(struct mk_bond *b, const struct mk_deployment *d,
                       const struct mk_roster *roster, const struct mk_trust *trust, bool inherited)
{
    const bool handed_over = d != NULL && !mk_peer_eq(&b->operator_, &b->reference.operator_.v);
    struct mk_client *kept = inherited ? b->client : NULL;
    struct mk_network *n = b->network;

    if (inherited)
        b->client = NULL;
    bond_leave(b);
    b->bound = true;
    b->version = d != NULL ? d->version : 0;
    b->content_hash = d != NULL ? d->content_hash : b->reference.deployed_content;
    b->component =
        (struct mk_component){.deployment = d != NULL ? d->deployment : b->reference.deployment,
                              .stable_id = b->reference.stable_id,
                              .wallet = &n->wallet,
                              .acl = b->reference.acl,
                              .witness = n->witness,
                              .rebinds = b->reference.operator_.some &&
                                         !b->reference.content_hash.some && !bond_is_anchored(b)};
    b->component.acks = mk_network_acks(n, &b->component.deployment);
    mk_datum_copy(&b->component.roster, &mk_roster_type, roster, &b->deployed);
    b->memory = mk_bond_recall(n->env, &b->component.deployment);
    if (b->memory == NULL ||
        !bond_memory_holds(b, &b->component.roster, trust,
                           bond_is_anchored(b) || handed_over || inherited || b->hosts.n > 0)) {
        mk_reader_memory_free(b->memory);
        b->memory = mk_reader_memory_new(&b->component.roster);
        mk_reader_raise_trust(b->memory, trust);
    }
    b->stored_epoch = 0;
    b->recalled = b->contradicted = false;
    mk_reader_set_live(b->memory);
    mk_bond_recall_rosters(b);
    mk_reader_require_hosts(b->memory, &b->hosts);
    mk_reader_drop_unconfirmed(b->memory, trust);
    b->retractions = mk_reader_retractions(b->memory);
    bond_want_members(b, d);
    bond_want_through(b);
    mk_bond_follow_roster(b);
    mk_succession_open(b);
    if (inherited)
        mk_client_inherit(b->client = kept, &b->component, b->memory);
    else
        mk_client_open(n->env, n->net, &b->client, &b->component, b->memory, &b->report);
    mk_carried_bound(b, inherited);
    if (b->version > 0)
        mk_bond_remember_version(b);
    bond_set_state(b, MK_BOND_CONNECTING);
    mk_list_each_of (struct mk_bond_part, part, &b->parts, node)
        part->rebind(part);
}

/* The version stays, so that no earlier Deployment moves the bond back. */
void mk_bond_inherit(struct mk_bond *b, const struct mk_carry *c)
{
    const uint8_t rule = (uint8_t)mk_max(c->trust.rule, mk_reader_trust(b->memory)->rule);
    const struct mk_deployment d = {.deployment = c->founding.deployment,
                                    .content_hash = c->content_hash,
                                    .version = b->version};

    bond_adopt(b, &d, &c->founding.roster, &(struct mk_trust){rule, rule != MK_TRUST_ALL},
               /* inherited= */ true);
    mk_bond_advance(b);
}

void mk_bond_refuse_successor(struct mk_bond *b)
{
    bond_fail(b, mk_fault(&b->why, MK_ERETIRED,
                          "%.*s: its data continues under other attestation requirements "
                          "than this file's; get the new file, and check its `acl`",
                          (int)b->reference.label.n, b->reference.label.p));
    mk_client_stay(b->client);
}

int mk_bond_follow(struct mk_bond *b, struct mk_follow **io, const struct mk_surface_spec *spec,
                   struct mk_follow_options from, const struct mk_follow_cbs *cbs, void *owner)
{
    from.surface = mk_surface_id(spec, &b->reference.stable_id);
    from.kind = spec->kind;
    from.order = mk_surface_order(spec);
    from.schema = mk_surface_schema(spec);
    mk_follow_close(*io);
    *io = NULL;
    return mk_follow_open(b->network->env, b->network->net, io, &b->component, b->memory, &from,
                          cbs, owner, &b->report);
}

/** The same deployment under a newer record: what is open stays open. */
static void bond_renew(struct mk_bond *b, const struct mk_deployment *d)
{
    b->version = d->version;
    b->content_hash = d->content_hash;
    bond_follow_trust(b);
    mk_bond_remember_version(b);
    mk_later(b->network->env, &b->tell);
}

/* Versions count anew, or the old key could shut the new one out with a high one. */
static int bond_follow_operator(struct mk_bond *b)
{
    struct mk_peer present = b->operator_;
    int rv = b->reference.operator_.some
                 ? mk_discovery_operator(b->network->discovery, &present, &b->reference.stable_id)
                 : 0;

    if (rv != 0 || mk_peer_eq(&present, &b->operator_))
        return rv;
    b->operator_ = present;
    b->superseded = true;
    mk_bond_remember_operator(b->network->env, &b->reference, &present);
    return 0;
}

/** The newest usable Deployment of the present operator. 0; MK_ENOTFOUND; MK_ECONFLICT. */
static int bond_newest_record(struct mk_bond *b, struct mk_deployment *ret)
{
    int rv;

    if (!b->reference.operator_.some)
        return MK_ENOTFOUND;
    rv =
        mk_discovery_deployment(b->network->discovery, ret, &b->reference.stable_id, &b->operator_);
    if (rv != 0)
        return rv;
    if (ret->version < mk_bond_recall_version(b))
        return MK_ENOTFOUND; /* never goes back */
    return 0;
}

/** The roster and the trust that d gives. False: it is passed over, and b->why says why. */
static bool bond_takes(struct mk_bond *b, const struct mk_deployment *d,
                       const struct mk_roster **ret_first, struct mk_trust *ret_trust,
                       struct mk_arena *a)
{
    *ret_first = b->reference.has_version0 ? &b->reference.roster : NULL;
    *ret_trust = b->reference.trust;
    if (!bond_is_anchored(b) && b->floor.rule != MK_TRUST_ALL &&
        !mk_id_eq(&b->floor.deployment, &d->deployment)) {
        *ret_first = NULL;
        *ret_trust = mk_trust_join(ret_trust, &(struct mk_trust){b->floor.rule, d->roster.epoch});
    }
    return mk_deployment_anchor(d, ret_first, ret_trust, &b->why) == 0 &&
           (bond_is_anchored(b) || b->floor.rule == MK_TRUST_ALL ||
            mk_bond_record_descends(b, ret_first, d, ret_trust, a));
}

static bool bond_pin_holds(struct mk_bond *b, const struct mk_id *content, uint64_t version)
{
    if (!b->reference.content_hash.some || mk_id_eq(&b->reference.content_hash.v, content))
        return true;
    mk_fault(&b->why, MK_EREFUSED,
             "%.*s: the content hash is pinned to %s, version %llu deploys %s",
             (int)b->reference.label.n, b->reference.label.p, MK_HEX(&b->reference.content_hash.v),
             (unsigned long long)version, MK_HEX(content));
    return false;
}

/* A Deployment may name a deployment that the bond has left for its successor, or may overtake the
 * certificate with which calls and leases would go on. */
static bool bond_passes_over(struct mk_bond *b, const struct mk_deployment *d)
{
    if (!b->bound || mk_id_eq(&d->deployment, &b->component.deployment))
        return false;
    return mk_bond_continues(b, &d->deployment) || mk_carried_defers(b, d->version);
}

static void bond_resolve(struct mk_bond *b, struct mk_arena *a)
{
    const struct mk_roster *first;
    struct mk_trust trust;
    struct mk_deployment d;
    int rv = bond_follow_operator(b);

    if (rv != 0 && !bond_is_anchored(b)) {
        mk_fault(&b->why, rv,
                 "%.*s: its operator signed hand-overs that conflict; get a file that names the "
                 "present operator",
                 (int)b->reference.label.n, b->reference.label.p);
        bond_fail(b, rv);
        return;
    }
    if (rv == 0)
        rv = bond_newest_record(b, &d);
    if (rv == MK_ECONFLICT && !bond_is_anchored(b)) {
        mk_fault(&b->why, rv, "%.*s: its operator signed two different Deployments of one version",
                 (int)b->reference.label.n, b->reference.label.p);
        bond_fail(b, rv);
        return;
    }
    if (rv == 0 && memcmp(&b->newest_record, &d.signature, sizeof d.signature) != 0) {
        b->newest_record = d.signature; /* a watcher may act on one that the bond passes over */
        mk_later(b->network->env, &b->tell);
    }
    if (rv == 0 && bond_takes(b, &d, &first, &trust, a) &&
        (!b->bound || b->superseded || d.version > b->version ||
         mk_trust_lowers(&trust, &b->component.trust)) &&
        !bond_passes_over(b, &d)) {
        const bool doubted = b->superseded;

        b->superseded = false;
        if (bond_is_anchored(b))
            d.content_hash = b->reference.deployed_content;
        if (!bond_pin_holds(b, &d.content_hash, d.version))
            bond_fail(b, MK_EREFUSED);
        else if (b->bound && mk_id_eq(&d.deployment, &b->component.deployment) &&
                 bond_memory_holds(b, first, &trust, doubted))
            bond_renew(b, &d);
        else
            bond_adopt(b, &d, first, &trust, /* inherited= */ false);
        return;
    }
    if (b->bound || !b->reference.has_version0)
        return;
    if (!bond_pin_holds(b, &b->reference.deployed_content, 0))
        bond_fail(b, MK_EREFUSED);
    else
        bond_adopt(b, NULL, &b->reference.roster, &b->reference.trust, /* inherited= */ false);
}

void mk_bond_advance(struct mk_bond *b)
{
    struct mk_arena arena = {0};

    if (b->state == MK_BOND_FAILED)
        return;
    bond_resolve(b, &arena);
    mk_arena_done(&arena);
    if (b->state == MK_BOND_FAILED || !b->bound)
        return;
    mk_succession_advance(b);
    mk_carried_advance(b);
    bond_set_state(b,
                   mk_bond_through_linked(b) > 0 || (mk_bond_linked(b) > 0 && !b->probe.elsewhere)
                       ? MK_BOND_READY
                       : MK_BOND_CONNECTING);
}

/* --- public ---------------------------------------------------------------------------------- */

static const struct mk_str *bond_copy_texts(struct mk_arena *arena, const struct mk_str *v,
                                            size_t n)
{
    struct mk_str *copy = mk_arena_take(arena, (n + 1) * sizeof *copy);

    for (size_t i = 0; i < n; i++)
        copy[i] = mk_arena_str(arena, v[i]);
    return copy;
}

void mk_reference_copy(struct mk_reference *ret, const struct mk_reference *r,
                       struct mk_arena *arena)
{
    *ret = *r;
    ret->label = mk_arena_str(arena, r->label);
    if (r->origin.n > 0)
        ret->origin = mk_arena_str(arena, r->origin);
    if (r->ancestry.n > 0)
        ret->ancestry = mk_arena_bytes(arena, r->ancestry);
    ret->addresses = bond_copy_texts(arena, r->addresses, r->n_addresses);
    ret->through = bond_copy_texts(arena, r->through, r->n_through);
    if (r->acl != NULL) {
        struct mk_acl_composition *acl = mk_arena_take(arena, sizeof *acl);

        mk_datum_copy(acl, &mk_acl_composition_type, r->acl, arena);
        ret->acl = acl;
    }
    if (r->hosts.n > 0)
        ret->hosts.v = mk_arena_copy(arena, r->hosts.v, r->hosts.n * sizeof *r->hosts.v);
    if (r->has_version0)
        mk_datum_copy(&ret->roster, &mk_roster_type, &r->roster, arena);
}

int mk_bond_open(struct mk_network *n, struct mk_bond **ret, const struct mk_reference *r,
                 struct mk_fault *reterr)
{
    struct mk_bond *b;

    if (!r->has_version0 && !r->operator_.some)
        return mk_fault(reterr, MK_EINVALID,
                        "%.*s: neither a committee nor an operator is stated, so there is nothing "
                        "to bind to; if `coalition up` runs it, name that command's directory",
                        (int)r->label.n, r->label.p);
    if (r->has_version0 && !mk_id_eq(&r->roster.deployment, &r->deployment))
        return mk_fault(reterr, MK_EINVALID, "%.*s: the roster's deployment is not the reference's",
                        (int)r->label.n, r->label.p);
    for (size_t i = 0; i < r->n_through; i++) {
        struct mk_peer peer;
        char address[MK_HOST_PORT_MAX];
        int rv = mk_net_parse_address(&peer, address, r->through[i], reterr);

        if (rv != 0)
            return rv;
    }
    b = mk_alloc(sizeof *b);
    b->network = n;
    b->state = MK_BOND_RESOLVING;
    b->report = (struct mk_client_report){bond_report_said, bond_report_advice, bond_report_carried,
                                          bond_report_dropped_rosters};
    b->hosts = mk_reader_hosts_of(r->hosts);
    b->tell.cb = bond_tell_watches;
    mk_bond_probe_init(b);
    mk_list_init(&b->parts);
    mk_list_add_tail(&n->bonds, &b->node);
    mk_reference_copy(&b->reference, r, &b->arena);
    b->origin = mk_env_folder_id(n->env, r->origin);
    b->floor = mk_bond_recall_floor(n->env, &r->stable_id);
    if (r->operator_.some)
        b->operator_ = mk_bond_recall_operator(n->env, r);
    mk_bond_advance(b);
    *ret = b;
    return 0;
}

static void bond_end_parts(struct mk_bond *b)
{
    struct mk_fault f;

    mk_fault(&f, MK_ECANCELED, "the bond was closed");
    mk_list_each_of (struct mk_bond_part, part, &b->parts, node) {
        mk_list_del(&part->node);
        part->end(part, MK_ECANCELED, &f);
    }
}

void mk_bond_close(struct mk_bond *b)
{
    if (b == NULL)
        return;
    mk_signal_close(&b->signal);
    bond_end_parts(b);
    mk_addresses_store_later(b);
    bond_leave(b);
    mk_carried_close(b);
    mk_strangers_close(b);
    mk_later_cancel(&b->tell);
    mk_list_del(&b->node);
    mk_arena_done(&b->arena);
    mk_free(b);
}

void mk_bond_end_all(struct mk_network *n)
{
    while (!mk_list_empty(&n->bonds))
        mk_bond_close(mk_container_of(n->bonds.next, struct mk_bond, node));
}
