/* rosters.c - see rosters.h. */
#include "rotation/rosters.h"
#include "rotation/internal.h"
#include "toml_out.h"

#include <internal/carry.h>
#include <internal/following.h>
#include <internal/pause.h>
#include <mosaik/text.h>

#define ROSTERS_FIRST_ASK_MS 500u
#define ROSTERS_PAUSE_MS 100u
#define ROSTERS_TRACE_MS 2000u
#define ROSTERS_ADDRESSES_MAX 8u /* as many as a node may advertise */

const char *rotation_host_name(struct coa_contacts known, const struct mk_peer *peer,
                               struct mk_arena *a)
{
    const struct coa_contact *c = coa_contacts_find(known, peer);

    if (c != NULL && c->name.n > 0)
        return mk_arena_str(a, c->name).p;
    return mk_arena_printf(a, "%.16s", MK_HEX(peer));
}

const char *rotation_committee_text(struct coa_contacts members, struct mk_arena *a)
{
    struct mk_buf text = {0};

    for (size_t i = 0; i < members.n; i++)
        coa_toml_put(&text, "%s\"%s\"", i == 0 ? "[" : ", ", coa_contact_text(&members.v[i], a));
    mk_buf_put_u8(&text, ']');
    return mk_arena_keep(a, &text).p;
}

static bool rosters_is_advertised(const struct mk_survey *s, const struct mk_peer *peer,
                                  struct mk_str address)
{
    struct mk_str advertised[ROSTERS_ADDRESSES_MAX];
    const size_t n = mk_survey_advertised(s, advertised, MK_COUNT(advertised), peer);
    bool found = false;

    mk_str_cut(&address, '@');
    for (size_t i = 0; i < n; i++)
        found |= mk_str_eq(advertised[i], address);
    return found;
}

/* A survey's route differs from its address where the member answered at another address of its
 * own signed entry: it has moved. The survey has no earlier address of a member that joined later,
 * so that one has moved if its entry lacks the listed address. */
static struct coa_contact rosters_contact(const struct mk_survey *s, size_t committee, size_t i,
                                          const struct mk_peer *peer, struct coa_contacts known,
                                          struct mk_arena *a)
{
    const struct mk_status_answer *answer = mk_survey_member(s, committee, i);
    const struct mk_str route = mk_survey_route(s, committee, i);
    const struct coa_contact *listed = coa_contacts_find(known, peer);
    struct coa_contact c = listed != NULL ? *listed : (struct coa_contact){*peer};

    if (answer->status == 0 && mk_str_starts(route, MK_HEX(peer)) &&
        (!mk_str_eq(route, answer->address) ||
         (rosters_is_advertised(s, peer, route) && !rosters_is_advertised(s, peer, c.address))))
        c.address = mk_arena_str(a, route);
    else if (listed == NULL && memchr(answer->address.p, '@', answer->address.n) != NULL)
        c.address = mk_arena_str(a, answer->address);
    return c;
}

struct rosters_tally {
    size_t answered, running, retired, trusts[MK_TRUST_TWO_THIRDS + 1];
    struct mk_peer operators[MK_ROSTER_MAX];
    size_t n_operators;
};

static void rosters_hear(struct rosters_tally *t, const struct mk_component_status *c)
{
    t->running++;
    if (c->operator_.some)
        t->operators[t->n_operators++] = c->operator_.v;
    t->retired += c->is_marked;
    t->trusts[c->trust.in_force.rule]++;
}

static struct mk_opt_peer rosters_operator(const struct rosters_tally *t, size_t n_members)
{
    for (size_t i = 0; i < t->n_operators; i++) {
        size_t same = 0;

        for (size_t k = 0; k < t->n_operators; k++)
            same += mk_peer_eq(&t->operators[i], &t->operators[k]);
        if (2 * same > n_members)
            return (struct mk_opt_peer){true, t->operators[i]};
    }
    return (struct mk_opt_peer){0};
}

static void rosters_read(struct rotation_roster *io, const struct mk_survey *s, size_t committee,
                         struct coa_contacts known, struct mk_arena *a)
{
    struct coa_contact *members = mk_arena_take(a, MK_ROSTER_MAX * sizeof *members);
    struct rosters_tally t = {0};
    struct mk_health h;

    mk_survey_health(s, &h, committee, io->of, /* any_deployment= */ false);
    for (unsigned i = 0; i < h.n; i++) {
        const struct mk_peer_status *node = mk_survey_status(s, committee, i);

        members[i] = rosters_contact(s, committee, i, &h.members[i].peer, known, a);
        if (h.members[i].component >= 0)
            rosters_hear(&t, mk_peer_component_at(node, (size_t)h.members[i].component));
        else
            t.retired += mk_peer_has_freed(node, &io->of->deployment);
        t.answered += mk_survey_member(s, committee, i)->status == 0;
    }
    io->members = (struct coa_contacts){members, h.n};
    io->operator_ = rosters_operator(&t, h.n);
    io->epoch = h.epoch;
    io->confirmed = 2 * (io->is_planned ? t.answered : t.running) > h.n;
    io->retired = 2 * t.retired > h.n;
    io->trust = io->of->trust.rule;
    for (unsigned k = io->trust; k < MK_COUNT(t.trusts); k++) {
        if (2 * t.trusts[k] > h.n)
            io->trust = k;
    }
}

int rotation_ask_rosters(struct mk_env *loop, struct rotation_roster *v, size_t n,
                         struct coa_contacts known, uint32_t timeout_ms, struct mk_arena *a,
                         struct mk_fault *reterr)
{
    const uint64_t deadline = mk_now(loop) + timeout_ms * MK_MS;
    uint64_t ask_ms = mk_min(timeout_ms, ROSTERS_FIRST_ASK_MS);
    struct mk_network *net = NULL;
    struct mk_survey *survey;
    const int rv = mk_network_open(loop, &net, &(struct mk_network_options){0}, reterr);

    if (rv != 0)
        return rv;
    for (size_t i = 0; i < known.n; i++)
        mk_network_hint(net, known.v[i].address, NULL);
    survey = mk_survey_new(net);
    for (size_t i = 0; i < n; i++)
        mk_survey_add(survey, v[i].of);
    while (ask_ms > 0) {
        bool confirmed = true;

        mk_survey_ask(survey, (uint32_t)ask_ms);
        for (size_t i = 0; i < n; i++) {
            rosters_read(&v[i], survey, i, known, a);
            confirmed &= v[i].confirmed;
        }
        if (confirmed)
            break;
        mk_loop_pause(loop, ROSTERS_PAUSE_MS);
        ask_ms = mk_min(2 * ask_ms, mk_sub_sat(deadline, mk_now(loop)) / MK_MS);
    }
    mk_survey_free(survey);
    mk_network_close(net);
    return 0;
}

/* --- an old committee ------------------------------------------------------------------------- */

bool rotation_has_peers(const struct mk_roster *roster, struct mk_peers peers)
{
    bool same = roster->peers.n == peers.n;

    for (size_t i = 0; same && i < peers.n; i++)
        same = mk_roster_has(roster, &peers.v[i]);
    return same;
}

/** The deployment that a member's marker names; zero if it names none. False: it has no marker. */
static bool rosters_successor_at(const struct rotation_view *v, struct mk_id *ret, unsigned i)
{
    const struct mk_component_status *c =
        mk_peer_component(mk_survey_status(v->survey, 0, i), &v->of->deployment);

    *ret = c != NULL ? c->successor : MK_ZERO_ID;
    return c != NULL && c->is_marked;
}

int rotation_read_predecessor(struct rotation *r, const struct rotation_view *v, void *arg)
{
    struct mk_peer *peers = mk_arena_take(&r->arena, MK_ROSTER_MAX * sizeof *peers);
    struct rotation_roster present = {v->of};
    struct rotation_predecessor *ret = arg;
    struct mk_id named[MK_ROSTER_MAX];
    size_t n = 0;

    rosters_read(&present, v->survey, 0, (struct coa_contacts){0}, &r->arena);
    ret->is_marked = v->marked; /* only a reason to ask for a proof, unless it is confirmed below */
    if (!present.confirmed)
        return 0;
    *ret = (struct rotation_predecessor){true,
                                         {.epoch = v->health.epoch, .peers = {peers, v->health.n}},
                                         {(uint8_t)present.trust, 1},
                                         .operator_ = present.operator_};
    for (unsigned i = 0; i < v->health.n; i++) {
        size_t same = 1;

        peers[i] = v->health.members[i].peer;
        if (!rosters_successor_at(v, &named[n], i))
            continue;
        for (size_t k = 0; k < n; k++)
            same += mk_id_eq(&named[k], &named[n]);
        if (same >= mk_trust_to_forge(&ret->trust, &ret->roster)) {
            ret->is_marked = true;
            ret->successor = (struct mk_opt_id){!mk_id_is_zero(&named[n]), named[n]};
        }
        n++;
    }
    return 0;
}

/* The members may have freed the old copy. They keep its marker, and the certificate of a carried
 * state. */
struct rotation_predecessor rotation_trace_predecessor(struct rotation *r,
                                                       const struct rotation_move *m)
{
    const struct mk_reference *old = &m->change.before->component.reference;
    const uint64_t deadline = mk_now(r->o->loop) + ROSTERS_TRACE_MS * MK_MS;
    struct rotation_predecessor found = {0};
    struct mk_roster_changes chain;
    struct mk_carry_facts facts;
    struct mk_bond *bond = NULL;
    struct mk_bytes carried;

    if (mk_bond_open(r->o->network, &bond, old, NULL) != 0)
        return found;
    while (!found.is_known && mk_now(r->o->loop) < deadline) {
        (void)mk_bond_trace(bond);
        rotation_pause(r, ROSTERS_PAUSE_MS);
        if (mk_bond_departure(bond, &old->deployment, &chain, &carried) &&
            mk_carry_read(&facts, mk_arena_bytes(&r->arena, carried), &r->arena) == 0)
            found =
                (struct rotation_predecessor){true,
                                              {.epoch = UINT32_MAX, .peers = facts.roster.peers},
                                              facts.trust,
                                              true,
                                              {true, facts.roster.deployment},
                                              .next_operator = facts.first_operator};
        else if (!m->carries && mk_bond_ended_for(bond).some)
            found = (struct rotation_predecessor){true, .is_marked = true,
                                                  .successor = mk_bond_ended_for(bond)};
    }
    mk_bond_close(bond);
    return found;
}

struct rotation_predecessor rotation_ask_predecessor(struct rotation *r,
                                                     const struct rotation_move *m)
{
    const struct mk_reference *old = &m->change.before->component.reference;
    struct rotation_predecessor found = {0};

    rotation_await(r, old, rotation_read_predecessor, &found);
    return found.is_known || !found.is_marked ? found : rotation_trace_predecessor(r, m);
}

static int rosters_add_contacts(struct rotation *r, const struct rotation_view *v, void *arg)
{
    struct rotation_roster present = {v->of};
    struct coa_contacts *io = arg;

    rosters_read(&present, v->survey, 0, *io, &r->arena);
    for (size_t i = 0; i < present.members.n; i++) {
        if (present.members.v[i].address.n > 0)
            *io =
                coa_contacts_merge(*io, (struct coa_contacts){&present.members.v[i], 1}, &r->arena);
    }
    return 0;
}

int rotation_find_contacts(struct rotation *r, struct coa_contacts *ret,
                           const struct rotation_move *m, struct mk_peers hosts,
                           struct coa_contacts known)
{
    struct coa_contact *v = mk_arena_take(&r->arena, (hosts.n + 1) * sizeof *v);
    const struct mk_reference *asked[] = {&m->change.before->component.reference,
                                          &m->change.after->component.reference};
    size_t n_asked = 0;

    for (size_t i = 0; i < hosts.n; i++) {
        const struct coa_contact *c;

        while ((c = coa_contacts_find(known, &hosts.v[i])) == NULL && n_asked < MK_COUNT(asked))
            rotation_await(r, asked[n_asked++], rosters_add_contacts, &known);
        if (c == NULL)
            return mk_fault(r->fault, MK_ETIMEDOUT,
                            "no address is known of %.16s, a new host of %s; start it",
                            MK_HEX(&hosts.v[i]), asked[0]->label.p);
        v[i] = *c;
    }
    *ret = (struct coa_contacts){v, hosts.n};
    return 0;
}

/* --- a hand-written file ---------------------------------------------------------------------- */

/** A first member that has left the committee, and that the new file still lists. */
static const struct mk_peer *rosters_former(const struct rotation_view *old,
                                            const struct mk_reference *new)
{
    for (size_t i = 0; i < new->roster.peers.n; i++) {
        const struct mk_peer *peer = &new->roster.peers.v[i];
        bool stays = false;

        for (unsigned k = 0; k < old->health.n; k++)
            stays |= mk_peer_eq(&old->health.members[k].peer, peer);
        if (!stays && mk_roster_has(&old->of->roster, peer))
            return peer;
    }
    return NULL;
}

static int rosters_is_present(struct rotation *r, const struct rotation_view *v, void *peer)
{
    for (unsigned i = 0; i < v->health.n; i++) {
        if (mk_peer_eq(&v->health.members[i].peer, peer) &&
            mk_survey_member(v->survey, 0, i)->status == 0)
            return 0;
    }
    return rotation_need_answers(r, v) != 0 ? MK_ETIMEDOUT : MK_ENOTFOUND;
}

/* A former member that still answers may be meant to return, so it is only noted. */
int rotation_check_committee(struct rotation *r, const struct rotation_view *old,
                             const struct mk_reference *new)
{
    const struct mk_peer *former = rosters_former(old, new);
    const struct coa_contacts known = rotation_hosts(r);
    struct rotation_roster present = {old->of};
    struct mk_peer peer;

    if (former == NULL)
        return 0;
    peer = *former;
    rosters_read(&present, old->survey, 0, known, &r->arena);
    rotation_note(r, "the present members of %s are:", old->of->label.p);
    for (size_t i = 0; i < present.members.n; i++)
        rotation_note(r, "  %s", coa_contact_text(&present.members.v[i], &r->arena));
    if (rotation_await(r, new, rosters_is_present, &peer) == 0) {
        rotation_note(r, "the new %s brings back the former member %s", new->label.p,
                      rotation_host_name(known, &peer, &r->arena));
        return 0;
    }
    return mk_fault(r->fault, MK_EUNREACHABLE,
                    "the `committee` of the new %s is out of date: %s has left, and does not "
                    "answer; name the present members in %s",
                    new->label.p, rotation_host_name(known, &peer, &r->arena),
                    rotation_file_to_edit(r));
}
