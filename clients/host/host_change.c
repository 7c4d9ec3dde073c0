/* host_change.c - see host_change.h. */
#include "host/host_change.h"
#include "host/later_hosts.h"
#include "host/service_hooks.h"

#include <internal/gather.h>
#include <internal/hosted.h>
#include <internal/restarts.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

MK_STRUCT_DEFINE(host_change, "HostChange", HOST_CHANGE_TABLE)

static int change_decode(struct change *ret, const struct proposal_site *s,
                         const struct mk_proposal_header *h, struct mk_fault *reterr)
{
    struct host_change *c = &ret->body;
    int rv;

    *ret = (struct change){s, h};
    if (!mk_str_is(h->kind, host_change_kind.name) || h->content.size > 0)
        return mk_fault(reterr, MK_EMALFORMED, "it is not a change of hosts");
    rv = mk_decode(c, &host_change_type, h->body, &ret->arena, reterr);
    if (rv != 0)
        return rv;
    if (c->joins.n == 0)
        return c->leaves.some ? 0 : mk_fault(reterr, MK_EMALFORMED, "it changes nothing");
    rv = coa_contact_parse(&ret->joins, mk_arena_str(&ret->arena, c->joins), reterr);
    if (rv != 0)
        return rv;
    ret->joins.name = mk_arena_str(&ret->arena, ret->joins.name);
    if (ret->joins.name.n == 0 || !mk_peer_eq(&ret->joins.peer, &h->proposer) ||
        (c->leaves.some && mk_peer_eq(&c->leaves.v, &h->proposer)))
        return mk_fault(reterr, MK_EMALFORMED,
                        "a new host must have a name, propose itself, and not replace itself");
    return 0;
}

bool change_has_newcomer(const struct change *c)
{
    return c->body.joins.n > 0;
}

static struct mk_seating change_seating(const struct change *c, size_t i)
{
    return (struct mk_seating){c->header->committees.v[i],
                               change_has_newcomer(c) ? &c->joins.peer : NULL,
                               c->body.leaves.some ? &c->body.leaves.v : NULL, c->body.takes_trust};
}

/* A change that is not done when its committee retires applies to the successor. One that is done
 * gets there with the rotation. */
static void change_follow_rotations(struct change *c)
{
    struct mk_proposal_header *h = mk_arena_copy(&c->arena, c->header, sizeof *h);
    struct mk_proposal_committee *v =
        mk_arena_copy(&c->arena, h->committees.v, h->committees.n * sizeof *v);
    const size_t n_releases = proposal_site_present(c->site)->generations.n;

    h->committees.v = v;
    c->header = h;
    for (size_t i = 0; i < h->committees.n; i++) {
        for (size_t k = 0; k < n_releases; k++) {
            const struct mk_seating s = change_seating(c, i);
            const struct mk_id *next =
                proposal_site_successor(c->site, &v[i].deployment, &c->arena);

            if (next == NULL || (c->site->node != NULL && mk_seating_is_done(c->site->node, &s)))
                break;
            v[i] = (struct mk_proposal_committee){*next};
        }
    }
}

int change_read(struct change *ret, const struct proposal_site *s,
                const struct mk_proposal_header *h, struct mk_fault *reterr)
{
    const int rv = change_decode(ret, s, h, reterr);

    if (rv == 0 && s != NULL)
        change_follow_rotations(ret);
    return rv;
}

struct mk_proposal_record host_change_propose(const struct host_change *c,
                                              struct mk_proposal_committees committees,
                                              const struct mk_key *proposer, uint64_t now_ms,
                                              struct mk_arena *a)
{
    const struct mk_proposal_header h = {.kind = mk_str_of(host_change_kind.name),
                                         .expires_ms =
                                             now_ms + HOST_CHANGE_DAYS * MK_PROPOSAL_DAY_MS,
                                         .committees = committees,
                                         .body = mk_encode_in(a, &host_change_type, c)};
    struct mk_proposal_record r = mk_proposal_sign(&h, proposer);

    mk_proposal_decide(&r, proposer, /* agrees= */ true, now_ms, a);
    return r;
}

bool host_change_seats(const struct mk_proposal_header *h, const struct mk_peer *peer)
{
    struct change c;
    const bool seats = change_read(&c, NULL, h, NULL) == 0 && change_has_newcomer(&c) &&
                       mk_peer_eq(&c.joins.peer, peer);

    mk_arena_done(&c.arena);
    return seats;
}

/* --- the services' part ----------------------------------------------------------------------- */

/* False: the node's files do not describe that committee. */
static bool change_of_service(const struct change *c, struct service_change *ret, size_t i)
{
    const struct mk_seating s = change_seating(c, i);
    const struct present_component *own =
        present_find(proposal_site_present(c->site), &s.committee.deployment);

    if (own != NULL)
        *ret = (struct service_change){own->name, own->opened, own->organism,
                                       .joins = service_one_peer(s.joins),
                                       .leaves = service_one_peer(s.leaves)};
    return own != NULL;
}

int change_ask_service(const struct change *c, struct mk_buf *out, size_t i, struct mk_peers roster,
                       struct mk_fault *reterr)
{
    struct service_change x;

    if (present_is_predecessor(proposal_site_present(c->site),
                               MK_HEX(&c->header->committees.v[i].deployment)))
        return mk_fault(reterr, MK_EREFUSED,
                        "it names a committee whose successor has its keys; propose it again with "
                        "this release, and a new handshake of `coalition handshake NODE`");
    if (!change_of_service(c, &x, i))
        return 0;
    x.roster = roster;
    return service_before_change(out, &x, reterr);
}

/* A newcomer knows only the first rosters, and so does a member that is catching up. */
static int change_check_services(const struct change *c, struct mk_fault *reterr)
{
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < c->header->committees.n; i++) {
        const struct mk_seating s = change_seating(c, i);
        const struct mk_roster *roster;

        if (mk_seating_roster(c->site->node, &roster, &s.committee.deployment) &&
            mk_roster_has(roster, c->site->self) && roster->epoch >= s.committee.epoch &&
            !mk_seating_is_done(c->site->node, &s))
            rv = change_ask_service(c, NULL, i, roster->peers, reterr);
    }
    return rv;
}

const char *change_issuer_duty(const struct change *c)
{
    return service_issuer_duty(proposal_site_present(c->site)->opened_file,
                               c->body.leaves.some ? &c->body.leaves.v : NULL);
}

/* A host that leaves only some committees may go on signing tickets. */
static bool change_leaver_has_seat(const struct change *c)
{
    const struct present *p = proposal_site_present(c->site);
    const struct mk_roster *roster;

    for (size_t i = 0; i < p->n; i++) {
        if (mk_seating_roster(c->site->node, &roster, &p->v[i].deployment) &&
            mk_roster_has(roster, &c->body.leaves.v))
            return true;
    }
    return false;
}

/* NULL: every service has done its part. Else the first that has not, and why. */
static const char *change_awaited_service(struct change *c)
{
    for (size_t i = 0; i < c->header->committees.n; i++) {
        struct mk_fault why = {{0}};
        struct service_change x;

        if (change_of_service(c, &x, i) &&
            service_after_change(c->site->node, &c->header->committees.v[i].deployment, &x, &why) !=
                0)
            return mk_arena_printf(&c->arena, "%s: %s", x.name, why.text);
    }
    return c->body.leaves.some && !change_leaver_has_seat(c) ? change_issuer_duty(c) : NULL;
}

/* --- in words --------------------------------------------------------------------------------- */

const char *change_label(const struct change *c, size_t i)
{
    return proposal_site_label(c->site, &c->header->committees.v[i].deployment);
}

const char *change_leaver(struct change *c)
{
    return proposal_site_name(c->site, &c->body.leaves.v, &c->arena);
}

const struct coa_contact *change_namesake(const struct change *c)
{
    const struct coa_contact *other =
        change_has_newcomer(c)
            ? coa_contacts_named(proposal_site_present(c->site)->hosts, c->joins.name)
            : NULL;

    if (other == NULL || mk_peer_eq(&other->peer, &c->joins.peer) ||
        (c->body.leaves.some && mk_peer_eq(&other->peer, &c->body.leaves.v)))
        return NULL;
    return other;
}

static bool change_is_seated(const struct proposal_site *s, const struct mk_peer *peer)
{
    const struct present *p = proposal_site_present(s);
    const struct mk_roster *roster;

    for (size_t i = 0; i < p->n; i++) {
        if (mk_seating_roster(s->node, &roster, &p->v[i].deployment) && mk_roster_has(roster, peer))
            return true;
    }
    return false;
}

/* A newcomer knows only the first rosters, so it leaves this check to the members. */
static int change_check_name(const struct change *c, struct mk_fault *reterr)
{
    const struct coa_contact *other = change_namesake(c);

    if (other == NULL || mk_peer_eq(&c->joins.peer, c->site->self) ||
        !change_is_seated(c->site, &other->peer))
        return 0;
    return mk_fault(reterr, MK_EEXISTS,
                    "the present host %.16s is called %s; choose another --name, or replace that "
                    "host",
                    MK_HEX(&other->peer), c->joins.name.p);
}

static int change_check_time(const struct change *c, struct mk_fault *reterr)
{
    if (c->header->expires_ms >
        mk_wall_ms(c->site->loop) + (HOST_CHANGE_DAYS + 1) * MK_PROPOSAL_DAY_MS)
        return mk_fault(
            reterr, MK_ELIMIT,
            "a change of hosts lasts at most %u days; check the clocks of both machines",
            HOST_CHANGE_DAYS);
    if (mk_peer_eq(&c->header->proposer, c->site->self))
        return 0;
    return proposal_site_check_epochs(c->site, c->header, reterr);
}

static int change_summarise(const struct proposal_site *s, struct mk_buf *out,
                            const struct mk_proposal_header *h, struct mk_fault *reterr)
{
    struct change c;
    int rv = change_read(&c, s, h, reterr);

    if (rv == 0)
        rv = change_check_time(&c, reterr);
    if (rv == 0)
        rv = change_check_name(&c, reterr);
    if (rv == 0)
        rv = change_check_services(&c, reterr);
    if (rv == 0 && !change_has_newcomer(&c))
        mk_buf_printf(out, "remove the host %s from ", change_leaver(&c));
    else if (rv == 0 && c.body.leaves.some)
        mk_buf_printf(out, "replace the host %s by the new host %s in ", change_leaver(&c),
                      c.joins.name.p);
    else if (rv == 0)
        mk_buf_printf(out, "add the new host %s to ", c.joins.name.p);
    if (rv == 0)
        proposal_site_put_committees(s, out, c.header);
    mk_arena_done(&c.arena);
    return rv;
}

/* --- carrying it out -------------------------------------------------------------------------- */

struct change_progress {
    size_t done, open;
    bool agreed; /* it is done somewhere, and by this proposal's consent */
    bool undone; /* the newcomer has been removed again somewhere */
};

static bool change_is_open(const struct change *c, size_t i)
{
    const struct mk_seating s = change_seating(c, i);
    const struct mk_roster *roster;

    if (!mk_seating_roster(c->site->node, &roster, &s.committee.deployment) ||
        mk_seating_is_done(c->site->node, &s))
        return false;
    /* There is nobody to remove, unless this member is still catching up. */
    return s.joins != NULL || roster->epoch < s.committee.epoch || mk_roster_has(roster, s.leaves);
}

/* r may be NULL. */
static struct change_progress change_progress_of(const struct change *c,
                                                 const struct mk_proposal_record *r)
{
    struct change_progress x = {0};

    for (size_t i = 0; i < c->header->committees.n; i++) {
        const struct mk_seating s = change_seating(c, i);
        const bool done = mk_seating_is_done(c->site->node, &s);
        const struct mk_roster *roster;

        x.done += done;
        x.undone |= done && s.joins != NULL &&
                    mk_seating_roster(c->site->node, &roster, &s.committee.deployment) &&
                    !mk_roster_has(roster, s.joins);
        x.open += change_is_open(c, i);
        x.agreed |= r != NULL && mk_seating_was_agreed(c->site->node, &s, r);
    }
    return x;
}

bool host_change_is_done(const struct proposal_site *s, const struct mk_proposal_header *h)
{
    struct change c;
    const bool done = change_read(&c, s, h, NULL) == 0 && change_progress_of(&c, NULL).open == 0;

    mk_arena_done(&c.arena);
    return done;
}

static int change_record_name(const struct change *c, struct mk_fault *reterr)
{
    const struct present *p = proposal_site_present(c->site);

    if (!change_has_newcomer(c) || !change_is_seated(c->site, &c->joins.peer))
        return 0;
    c->site->files->read_ns = 0;
    return later_hosts_put(c->site->io, p->dir, &c->joins, reterr);
}

/* The committees are independent, so one that cannot change holds up no other. */
static void change_sign(const struct change *c, struct mk_buf *note,
                        const struct mk_proposal_record *r)
{
    for (size_t i = 0; i < c->header->committees.n; i++) {
        const struct mk_seating s = change_seating(c, i);
        struct mk_fault why = {{0}};
        const char *label;
        int rv;

        if (!change_is_open(c, i))
            continue;
        rv = mk_gather_seating(c->site->node, &s, r, &why);
        label = change_label(c, i);
        if (note->n == 0)
            mk_buf_printf(note, "%s: %s", label != NULL ? label : "a committee",
                          rv == 0 ? "the members have signed, and the change is under way"
                                  : why.text);
    }
}

/* A newcomer whose program is too old gets its seat, but stops at the revision's entry. */
static void change_finish(struct change *c, const struct mk_proposal_view *v)
{
    const struct mk_proposal_header *h = &v->record.header;
    const char *awaited = change_awaited_service(c);

    for (size_t i = 0; host_change_seats(h, &h->proposer) && i < h->committees.n; i++) {
        if (mk_node_misses_revision(c->site->node, &h->committees.v[i].deployment, &h->proposer))
            awaited = "the new host to run a program with the revision in force; its owner names "
                      "that with `coalition host start NODE --program FILE`";
    }
    proposal_site_finish(c->site, v, awaited);
}

static void change_advance(struct change *c, const struct mk_proposal_view *v)
{
    const struct proposal_site *s = c->site;
    const struct change_progress x = change_progress_of(c, &v->record);
    struct mk_buf text = {0};
    struct mk_fault why = {{0}};

    if (change_check_name(c, &why) != 0) {
        mk_proposals_fail(s->proposals, &v->hash, why.text);
    } else if (x.agreed && change_record_name(c, &why) != 0) {
        mk_buf_printf(&text, "the new host's name is not stored: %s", why.text);
        mk_proposals_note(s->proposals, &v->hash, mk_buf_text(&text));
    } else if (x.open == 0 && x.done > 0) {
        struct mk_proposal_view now = *v;

        now.record.header = *c->header;
        change_finish(c, &now);
    } else if (x.open == 0) {
        mk_proposals_fail(s->proposals, &v->hash,
                          "its committees are retired, or no longer have that host");
    } else if (x.undone) {
        mk_proposals_fail(s->proposals, &v->hash, "the new host has been removed again");
    } else if (host_change_seats(c->header, s->self)) {
        mk_proposals_note(s->proposals, &v->hash,
                          v->missing > 0 ? "waits for the owners to run `coalition host agree`"
                                         : "the owners have agreed; this host is catching up");
    } else if (change_check_services(c, &why) != 0) { /* since another change came first */
        mk_proposals_note(s->proposals, &v->hash, why.text);
    } else if (mk_proposal_agreed_by(&v->record, s->self)) {
        change_sign(c, &text, &v->record);
        mk_proposals_note(s->proposals, &v->hash, mk_buf_text(&text));
    } else {
        mk_proposals_note(s->proposals, &v->hash,
                          c->body.leaves.some &&
                                  mk_network_reaches(mk_node_network(s->node), &c->body.leaves.v)
                              ? "the host that would leave is still running"
                              : "");
    }
    mk_buf_done(&text);
}

static void change_work(const struct proposal_site *s, const struct mk_proposal_view *v)
{
    struct change c;

    if (change_read(&c, s, &v->record.header, NULL) == 0)
        change_advance(&c, v);
    mk_arena_done(&c.arena);
}

const struct proposal_kind host_change_kind = {.name = "host",
                                               .from_strangers = true,
                                               .summarise = change_summarise,

                                               .work = change_work};
