/* observed.c - what the committee itself has seen of each member: the rule and the driver's part
 * (atlas.h).
 *
 * Each of its members checks the operator's Deployment and the certified marker against its own
 * coalition file, and reports. A report counts once so many have made it that one is honest. */
#include "atlas/internal.h"
#include "referents.h"

#include <mosaik/crypto.h>
#include <mosaik/distrust.h>
#include <mosaik/driver.h>
#include <mosaik/roster.h>

MK_STRUCT_DEFINE(atlas_retirement, "AtlasRetirement", ATLAS_RETIREMENT_TABLE)
MK_OPTION_DEFINE(atlas_opt_retirement, atlas_retirement)
MK_STRUCT_DEFINE(atlas_report, "AtlasReport", ATLAS_REPORT_TABLE)
MK_OPTION_DEFINE(atlas_opt_report, atlas_report)
MK_STRUCT_DEFINE(atlas_signed_report, "AtlasSignedReport", ATLAS_SIGNED_REPORT_TABLE)
MK_STRUCT_DEFINE(atlas_vote, "AtlasVote", ATLAS_VOTE_TABLE)
MK_SEQ_DEFINE(atlas_votes, atlas_vote, MK_ROSTER_MAX, 0)
MK_STRUCT_DEFINE(atlas_observed, "AtlasObserved", ATLAS_OBSERVED_TABLE)

static bool observed_is_by(const struct atlas_report *r, const struct mk_opt_peer *signer)
{
    return r->signer.some && signer->some && mk_peer_eq(&r->signer.v, &signer->v);
}

/** A member that has not heard of a hand-over still reports the former key's Deployment. */
static bool observed_is_handed_over(const struct atlas_report *r,
                                    const struct atlas_observed *stored)
{
    return r->signer.some && stored->report.v.signer.some &&
           !observed_is_by(r, &stored->report.v.signer) && !observed_is_by(r, &stored->former);
}

/** An operator's versions only rise, and within one a deployment only retires. A lattice's reports
 * have version 0, so the first that counts stays. */
static bool observed_is_news(const struct atlas_report *r, const struct atlas_observed *stored)
{
    const struct atlas_report *old = &stored->report.v;

    if (!stored->report.some)
        return true;
    if (mk_id_eq(&r->deployment, &old->deployment) && r->retired.some != old->retired.some)
        return r->retired.some;
    return observed_is_handed_over(r, stored) ||
           (r->version > old->version && !observed_is_by(r, &stored->former));
}

/** What is stored once r counts. */
static struct atlas_observed observed_with(const struct atlas_report *r,
                                           const struct atlas_observed *stored)
{
    const struct atlas_report *old = &stored->report.v;
    struct atlas_observed next = {{true, *r}, .former = stored->former};

    if (observed_is_handed_over(r, stored)) {
        next.former = old->signer;
    } else if (r->version <= old->version || observed_is_by(r, &stored->former)) {
        /* A retirement may be seen under an older record of its deployment. */
        next.report.v.version = old->version;
        next.report.v.signer = old->signer;
    }
    return next;
}

static struct mk_id observed_digest(const struct atlas_report *r, struct mk_arena *a)
{
    return mk_hash(mk_encode_in(a, &atlas_report_type, r));
}

size_t atlas_count_vote(struct mk_apply *ap, struct atlas_votes *io, struct atlas_vote vote)
{
    const struct mk_roster *roster = mk_apply_roster(ap);
    struct atlas_vote *votes = mk_arena_take(mk_apply_arena(ap), MK_ROSTER_MAX * sizeof *votes);
    size_t n = 1, alike = 1;

    votes[0] = vote;
    for (size_t i = 0; i < io->n && n < MK_ROSTER_MAX; i++) {
        const struct atlas_vote *v = &io->v[i];

        if (mk_peer_eq(&v->peer, &vote.peer) || !mk_roster_has(roster, &v->peer))
            continue;
        alike += mk_id_eq(&v->digest, &vote.digest);
        votes[n++] = *v;
    }
    *io = (struct atlas_votes){votes, n};
    return alike;
}

bool atlas_has_vote(const struct atlas_votes *votes, struct atlas_vote vote)
{
    for (size_t i = 0; i < votes->n; i++) {
        if (mk_peer_eq(&votes->v[i].peer, &vote.peer) &&
            mk_id_eq(&votes->v[i].digest, &vote.digest))
            return true;
    }
    return false;
}

/** Reports do not show which of two operators is the later, and anybody can send an old one again.
 * So such a hand-over takes a quorum, whose signatures also cover the report that it replaces. */
static bool observed_is_guarded(const struct atlas_report *r, const struct atlas_observed *stored,
                                uint16_t revision, bool tolerates_liars)
{
    return revision >= ATLAS_REVISION_FRESH && tolerates_liars &&
           observed_is_handed_over(r, stored);
}

/** replaced may be NULL. */
static struct mk_bytes observed_signed_bytes(const struct atlas_report *r,
                                             const struct atlas_report *replaced,
                                             struct mk_arena *a)
{
    struct mk_buf b = {0};

    mk_encode(&b, &atlas_report_type, r);
    if (replaced != NULL)
        mk_encode(&b, &atlas_report_type, replaced);
    return mk_arena_keep_bytes(a, &b);
}

int atlas_apply_report(struct mk_apply *ap, uint16_t revision, const struct atlas_signed_report *by)
{
    const struct atlas_report *r = &by->report;
    const struct mk_member_id key = mk_member_id_of(&r->member);
    const struct atlas_observed *stored = mk_apply_get(ap, ATLAS_OBSERVED, &key);
    const struct mk_roster *roster = mk_apply_roster(ap);
    struct atlas_observed next = stored != NULL ? *stored : (struct atlas_observed){0};
    const bool guarded = observed_is_guarded(r, &next, revision, mk_apply_tolerates_liars(ap));
    const size_t needed = guarded ? mk_trust_quorum(mk_apply_trust(ap), roster)
                                  : mk_trust_to_forge(mk_apply_trust(ap), roster);

    if (!mk_roster_has(roster, &by->peer) ||
        mk_verify_record(
            &by->peer, ATLAS_REPORT_TAG, mk_apply_deployment(ap),
            observed_signed_bytes(r, guarded ? &next.report.v : NULL, mk_apply_arena(ap)),
            &by->signature) != 0)
        return mk_refuse(ap, "signature: not that of a member of the committee");
    if (!observed_is_news(r, &next))
        return 0;
    if (atlas_count_vote(ap, &next.votes,
                         (struct atlas_vote){by->peer, observed_digest(r, mk_apply_arena(ap))}) >=
        needed)
        next = observed_with(r, &next);
    return mk_apply_set(ap, ATLAS_OBSERVED, &key, &next);
}

/* --- reporting -------------------------------------------------------------------------------- */

static void observed_reported(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                              const struct mk_fault *fault)
{
    struct atlas_observer *o = mk_container_of(x, struct atlas_observer, exec);

    (void)outcome;
    (void)fault;
    o->busy = status == MK_ERETIRED; /* else the next round finds what is still missing */
}

/** False: there is nothing to say. A lattice has no Deployment, and ends with any of its six. */
static bool observed_report_of(struct atlas_report *ret, const struct coa_sighting *s)
{
    const bool in_lattice = !mk_id_eq(&s->member, &s->component.stable_id);

    *ret = (struct atlas_report){s->member,
                                 s->component.deployment.v,
                                 s->component.content_hash.v,
                                 in_lattice ? 0 : s->version,
                                 {coa_sighting_has_ended(s), {s->marker, s->pointer}},
                                 {s->signer.some && !in_lattice, s->signer.v}};
    return ret->retired.some || ret->version > 0;
}

static struct atlas_observed observed_stored(struct atlas_observer *o, const struct atlas_report *r,
                                             struct mk_arena *a)
{
    const struct mk_member_id key = mk_member_id_of(&r->member);
    struct atlas_observed stored;
    struct mk_bytes value;

    if (mk_map_get(mk_host_surfaces(o->host), ATLAS_OBSERVED, MK_ID_BYTES(&key), &value) != 0 ||
        mk_decode(&stored, &atlas_observed_type, value, a, NULL) != 0)
        return (struct atlas_observed){0};
    return stored;
}

/** Signs the report. false: the state does not need it. */
static bool observed_sign(struct atlas_observer *o, struct atlas_signed_report *io,
                          struct mk_arena *a)
{
    const struct atlas_report *r = &io->report;
    const struct atlas_observed stored = observed_stored(o, r, a);
    const bool guarded = observed_is_guarded(
        r, &stored, o->machine->revision,
        mk_trust_tolerates_liars(mk_host_trust(o->host), mk_host_roster(o->host)->epoch));

    io->peer = *mk_host_peer(o->host);
    if (atlas_has_vote(&stored.votes, (struct atlas_vote){io->peer, observed_digest(r, a)}) ||
        !observed_is_news(r, &stored))
        return false;
    mk_host_sign(o->host, ATLAS_REPORT_TAG,
                 observed_signed_bytes(r, guarded ? &stored.report.v : NULL, a), &io->signature);
    return true;
}

static void observed_send_appointment(struct atlas_observer *o)
{
    struct atlas_command c = {atlas_command_Appoint};
    struct atlas_signed_appoint *by = &c.u.appoint;
    const struct coa_sighting *s;
    struct mk_arena arena = {0};

    by->peer = *mk_host_peer(o->host);
    for (size_t i = 0; !o->busy && (s = coa_referents_at(o->referents, i)) != NULL; i++) {
        if (!atlas_must_appoint(atlas_appointments_of(o->machine), &by->vote, s, &by->peer))
            continue;
        mk_host_sign(o->host, ATLAS_APPOINT_TAG,
                     mk_encode_in(&arena, &atlas_appoint_type, &by->vote), &by->signature);
        o->busy = mk_host_execute_value(o->host, &o->exec, &atlas_command_type, &c) == 0;
    }
    mk_arena_done(&arena);
}

static void observed_looked(void *arg)
{
    struct atlas_observer *o = arg;
    struct atlas_command c = {atlas_command_Report};
    struct atlas_signed_report *by = &c.u.report;
    const struct coa_sighting *s, *last = NULL;
    struct mk_arena a = {0};

    if (!mk_host_founded(o->host))
        return;
    if (o->machine->revision >= ATLAS_REVISION_APPOINT)
        observed_send_appointment(o);
    for (size_t i = 0; !o->busy && (s = coa_referents_at(o->referents, i)) != NULL; i++) {
        if ((last != NULL && mk_id_eq(&last->member, &s->member)) ||
            !observed_report_of(&by->report, s))
            continue;
        last = s;
        if (observed_sign(o, by, &a))
            o->busy = mk_host_execute_value(o->host, &o->exec, &atlas_command_type, &c) == 0;
    }
    mk_arena_done(&a);
}

void atlas_observer_start(struct atlas_observer *o, struct mk_host *h)
{
    o->host = h;
    o->exec.cb = observed_reported;
    if (o->referents != NULL)
        coa_referents_start(o->referents, h, observed_looked, o);
}

/* --- reading ---------------------------------------------------------------------------------- */

int atlas_read_observed(struct mk_bond *b, struct mk_map **ret, const struct mk_map_cbs *cbs,
                        void *owner)
{
    return mk_map_open(b, ret, &atlas_revised_surfaces[ATLAS_OBSERVED], cbs, owner);
}

struct atlas_standing atlas_standing_of(const struct mk_map *cards, const struct mk_map *observed,
                                        const struct mk_id *stable_id, struct mk_arena *arena)
{
    const struct mk_member_id key = mk_member_id_of(stable_id);
    struct atlas_standing s = {0};
    struct atlas_observed seen;
    struct atlas_card card;
    struct mk_bytes value;

    s.has_card = atlas_card_of(cards, &key, &card, arena) == 0;
    if (s.has_card) {
        s.status = card.status;
        s.successor = card.successor_hint;
    }
    if (observed != NULL && mk_map_read(observed, MK_ID_BYTES(&key), &value) == 0 &&
        mk_decode(&seen, &atlas_observed_type, value, arena, NULL) == 0)
        s.observed = seen.report;
    if (s.observed.some && s.observed.v.retired.some) {
        const struct mk_opt_component_ref *next = &s.observed.v.retired.v.marker.replacement;

        s.status.tag = atlas_status_Retired;
        if (next->some)
            s.successor = (struct mk_opt_id){true, next->v.stable_id};
    }
    return s;
}
