/* members.c - who is observed: seats, enrolment and dismissal (span.h).
 *
 * A content names members and their operators, but not their committees. Those come by Enrol, as
 * Deployments that the operator signed; drivers send the ones that they find for known members. */
#include "span/state.h"

#include <internal/member_cap.h>
#include <mosaik/handover.h>
#include <internal/apply.h>
#include <string.h>

/* A larger step could use up all versions, and with them the operator's way to correct a record. */
#define VERSION_STEP_MAX (1ull << 32)

/* --- seats ------------------------------------------------------------------------------------ */

MK_STRUCT_DEFINE(span_seated, "SpanSeated", SPAN_SEATED_TABLE)

struct span_seat *span_seat_assign(struct span *s, struct span_seat *seat,
                                   const struct span_member *m)
{
    *seat = (struct span_seat){.member = *m};
    coa_table_ensure(&s->seated, &(struct span_seated){mk_member_id_of(&m->stable_id),
                                                       (uint32_t)(seat - s->seats)});
    return seat;
}

struct span_seat *span_seat_add(struct span *s, const struct span_member *m)
{
    s->seats = mk_realloc(s->seats, (s->n_seats + 1) * sizeof *s->seats);
    return span_seat_assign(s, &s->seats[s->n_seats++], m);
}

struct span_seat *span_seat_find(const struct span *s, const struct mk_member_id *member)
{
    const struct span_seated *seated = coa_table_find(&s->seated, member);

    return seated != NULL ? &s->seats[seated->number] : NULL;
}

bool span_next_voice(const struct span *s, size_t *cursor, struct span_voice *ret)
{
    while (*cursor < s->n_seats) {
        const struct span_seat *seat = &s->seats[(*cursor)++];

        if (seat->member.role != SPAN_VOICE || (seat->activity.bars & ~SPAN_FORKED) != 0)
            continue;
        *ret = (struct span_voice){mk_member_id_of(&seat->member.stable_id),
                                   seat->activity.bars != 0, span_seat_waited_for(s, seat)};
        return true;
    }
    return false;
}

size_t span_member_count(const struct span *s)
{
    return s->n_seats;
}

const struct span_member *span_member_at(const struct span *s, size_t number)
{
    return number < s->n_seats && s->seats[number].activity.bars == 0 ? &s->seats[number].member
                                                                      : NULL;
}

const struct span_member *span_member_find(const struct span *s, const struct mk_member_id *id)
{
    const struct span_seat *seat = span_seat_find(s, id);

    return seat != NULL ? span_member_at(s, (size_t)(seat - s->seats)) : NULL;
}

void span_seat_keep(struct span_seat *seat, const struct mk_deployment *record)
{
    mk_arena_done(&seat->arena);
    mk_datum_copy(&seat->record, &mk_deployment_type, record, &seat->arena);
}

const struct mk_peer *span_seat_operator(const struct span_seat *seat)
{
    return seat->n_histories > 0 ? &seat->record.operator : &seat->member.operator;
}

struct span_history *span_seat_history(const struct span_seat *seat, const struct mk_id *deployment)
{
    for (size_t i = 0; i < seat->n_histories; i++)
        if (mk_id_eq(&seat->histories[i].deployment, deployment))
            return &seat->histories[i];
    return NULL;
}

void span_seat_done(struct span_seat *seat)
{
    mk_arena_done(&seat->arena);
    mk_free(seat->histories);
    mk_evidence_book_done(&seat->book);
}

void span_seats_clear(struct span *s)
{
    for (size_t i = 0; i < s->n_seats; i++)
        span_seat_done(&s->seats[i]);
    mk_free(s->seats);
    s->seats = NULL;
    s->n_seats = 0;
    coa_table_clear(&s->seated);
}

bool span_seat_retired(const struct span_seat *seat)
{
    return seat->n_histories > 0 && seat->histories[0].cursors[0].retired;
}

static bool member_silent(const struct span *s, const struct span_seat *seat)
{
    return s->frame.patience > 0 && span_now(s) - seat->activity.heard > s->frame.patience;
}

static bool member_is_voice(const struct span_seat *seat)
{
    return seat->member.role == SPAN_VOICE && seat->activity.bars == 0;
}

bool span_seat_waited_for(const struct span *s, const struct span_seat *seat)
{
    return member_is_voice(seat) && !span_seat_retired(seat) && !member_silent(s, seat);
}

unsigned span_role_surfaces(const struct span *s, unsigned role)
{
    unsigned n = 0;

    while (role < SPAN_ROLES && n < SPAN_CITED_MAX && s->rules.cited[role][n].spec != NULL &&
           s->rules.since[role][n] <= s->inner->revision)
        n++;
    return n;
}

const char *span_role_label(const struct span *s, unsigned role)
{
    return s->rules.role_names[role] != NULL ? s->rules.role_names[role] : span_role_name(role);
}

const char *span_seat_state(const struct span *s, const struct span_seat *seat)
{
    if (seat->activity.bars != 0)
        return (seat->activity.bars & SPAN_FORKED) != 0 ? "forked" : "dismissed";
    if (span_seat_retired(seat))
        return "retired";
    return seat->n_histories == 0 || member_silent(s, seat) ? "silent" : "heard";
}

/* --- enrolment -------------------------------------------------------------------------------- */

bool span_sent_by_operator(const struct mk_apply *a)
{
    return mk_apply_is_operator(a, mk_apply_sender(a));
}

/* The bars that the sender may set and lift. */
static uint8_t member_bars_of_sender(const struct mk_apply *a, const struct span_seat *seat)
{
    return (span_sent_by_operator(a) ? SPAN_DISMISSED : 0) |
           (mk_peer_eq(mk_apply_sender(a), span_seat_operator(seat)) ? SPAN_LEFT : 0);
}

/* At revision 0 a record that states a trust is one of an unknown member. */
static struct mk_id member_subject(const struct span *s, const struct mk_deployment *r)
{
    return span_revision(s) > 0 ? mk_deployment_subject(r, NULL) : r->stable_id;
}

struct mk_trust span_seat_trust(const struct span_seat *seat)
{
    struct mk_trust trust;
    const struct mk_id subject = mk_deployment_subject(&seat->record, &trust);

    return mk_id_eq(&subject, &seat->member.stable_id) ? trust : (struct mk_trust){0};
}

bool span_seat_has_record(const struct span_seat *seat, const struct mk_deployment *r)
{
    return memcmp(&r->signature, &seat->record.signature, sizeof r->signature) == 0;
}

int span_check_record(const struct span *s, struct mk_apply *a, const struct span_enrol *e,
                      const struct span_seat *seat)
{
    const struct mk_deployment *r = &e->record;
    /* Each operator counts versions anew. */
    uint64_t known = seat != NULL && mk_peer_eq(span_seat_operator(seat), &r->operator)
                         ? seat->record.version
                         : 0;
    struct mk_trust stated;
    /* The enrolled record may come again: from a retry, or to take a dismissed member back. */
    bool same = known > 0 && span_seat_has_record(seat, r);

    if (!same && (r->version <= known || r->version - known > VERSION_STEP_MAX))
        return mk_refuse(a,
                         "version: %llu is enrolled; sign a record above it, by at most 2^32 "
                         "(coalition deploy --version)",
                         (unsigned long long)known);
    if (!mk_id_eq(&r->roster.deployment, &r->deployment) || mk_deployment_verify(r) != 0)
        return mk_refuse(a, "record: it is not a Deployment that its operator signed");
    mk_deployment_subject(r, &stated);
    if (seat != NULL && stated.rule < span_seat_trust(seat).rule)
        return mk_refuse(a, "trust: the enrolled record states more, and it is never lowered");
    if (e->role == SPAN_CLOCK && !mk_id_eq(&r->deployment, &s->frame.clock.u.tick.almanac))
        return mk_refuse(a, "deployment: the clock names another Almanac");
    return 0;
}

static int member_check_voices(const struct span *s, struct mk_apply *a, unsigned role,
                               const struct mk_peer *operator_)
{
    unsigned n = 0;

    for (size_t i = 0; i < s->n_seats; i++)
        n += member_is_voice(&s->seats[i]) && mk_peer_eq(&s->seats[i].member.operator, operator_);
    if (role == SPAN_VOICE && n >= s->frame.per_operator)
        return mk_refuse(a, "per_operator: this operator has %u of %u voices; dismiss one first", n,
                         s->frame.per_operator);
    return 0;
}

/* lifted: the bars that the sender may lift. */
static int member_check_bars(struct mk_apply *a, unsigned bars, unsigned lifted)
{
    if ((bars & SPAN_FORKED) != 0)
        return mk_refuse(a, "forked: this member certified two histories and is heard no more");
    if (bars != 0 && (bars & lifted) == 0)
        return mk_refuse(a, "dismissed: only the operator who dismissed this member takes it back");
    return 0;
}

static int member_check_new(const struct span *s, struct mk_apply *a, const struct span_enrol *e)
{
    const struct mk_id subject = member_subject(s, &e->record);
    const struct mk_member_id member = mk_member_id_of(&subject);
    const struct span_barred *barred = coa_table_find(&s->barred, &member);
    /* A role whose revision is not in force is refused as by a build that lacks it. */
    const bool in_force = e->role < SPAN_FABRIC && span_role_surfaces(s, e->role) > 0;
    const bool is_added = in_force && s->rules.since[e->role][0] > 0;

    if (barred != NULL &&
        member_check_bars(a, barred->bars, span_sent_by_operator(a) ? SPAN_DISMISSED : 0) != 0)
        return MK_EREFUSED;
    if (s->frame.enrol == span_enrolment_Fixed && !is_added)
        return mk_refuse_for(a, MK_CAUSE_UNSUPPORTED,
                             "enrol: this organism's members are fixed by its content");
    if (!in_force)
        return mk_refuse_for(a, MK_CAUSE_UNSUPPORTED,
                             "role: this organism enrols nobody in that role");
    if (is_added && !mk_apply_operator(a).some)
        return mk_refuse(a,
                         "enrol: only an operator adds a %.24s, and this organism was founded "
                         "without one; `coalition fork --force` makes a copy that has one",
                         span_role_label(s, e->role));
    if ((s->frame.enrol != span_enrolment_Open || e->role != SPAN_VOICE) &&
        !span_sent_by_operator(a))
        return mk_refuse(a, "enrol: only this organism's operator adds a %s; use its key",
                         span_role_label(s, e->role));
    if (span_distrusts_peers(s, a) && !span_sent_by_operator(a) &&
        mk_cap_admit_own_key(a, &e->record.operator) != 0)
        return MK_EREFUSED;
    return member_check_voices(s, a, e->role, &e->record.operator);
}

static int member_check_known(const struct span *s, struct mk_apply *a, const struct span_enrol *e,
                              const struct span_seat *seat)
{
    const struct mk_id subject = member_subject(s, &e->record);
    unsigned bars = seat->activity.bars;

    if (!mk_id_eq(&seat->member.stable_id, &subject) ||
        !mk_peer_eq(span_seat_operator(seat), &e->record.operator))
        return mk_refuse(a, "operator: this member is enrolled under another operator's key");
    if (seat->member.role != e->role)
        return mk_refuse(a, "role: this member is enrolled as %s",
                         span_role_label(s, seat->member.role));
    if (member_check_bars(a, bars, member_bars_of_sender(a, seat)) != 0)
        return MK_EREFUSED;
    if (bars == 0 || s->frame.enrol == span_enrolment_Fixed)
        return 0;
    return member_check_voices(s, a, e->role, &seat->member.operator);
}

/* At revision 0 every deployment takes a place for good. Each member of the content has one for its
 * first, whatever others enrol. */
static bool member_has_room(const struct span *s, const struct span_seat *seat,
                            const struct mk_id *deployment)
{
    size_t n = 0;

    if (seat != NULL && (seat->n_histories == 0 || span_seat_history(seat, deployment) != NULL))
        return true;
    for (size_t i = 0; i < s->n_seats; i++)
        n += s->seats[i].n_histories > 0 ? s->seats[i].n_histories : 1;
    return n < SPAN_DEPLOYMENTS_MAX;
}

/* A member that was never barred can always enrol its next deployment. */
static int member_check_room(const struct span *s, struct mk_apply *a, const struct span_seat *seat,
                             const struct mk_deployment *r)
{
    if (span_revision(s) == 0 && !member_has_room(s, seat, &r->deployment))
        return mk_refuse(a, "enrol: %u deployments were enrolled, which is the limit",
                         SPAN_DEPLOYMENTS_MAX);
    if (span_revision(s) > 0 &&
        (seat == NULL || (seat->activity.bars != 0 && span_seat_vacant(s, seat))))
        return span_seats_admit(s, a, seat != NULL ? &seat->member.operator : &r->operator);
    return 0;
}

static void member_deploy(struct span *s, struct span_seat *seat, const struct mk_deployment *r)
{
    struct span_history *h = span_seat_history(seat, &r->deployment), present;

    if (span_is_superseded(s, seat, &r->deployment)) {
        /* The committee's certificate has overtaken this record, so only its signer counts. */
        seat->record.version = r->version;
        seat->record.operator = r->operator;
        seat->record.signature = r->signature;
        return;
    }
    if (seat->n_histories > 0 && h != seat->histories && seat->member.role != SPAN_FABRIC &&
        span_needs_every_commit(s, seat))
        span_missing_add_ends(s, seat);
    /* From now on chains of rosters begin at this record's roster. One that descends may be older
     * than the book's newest, and forgetting that would let former members sign again. */
    if (!mk_id_eq(&r->deployment, &seat->record.deployment) ||
        (r->roster.epoch > seat->record.roster.epoch && !span_requires_descent(s, seat)))
        mk_evidence_book_done(&seat->book);
    if (h == NULL) {
        seat->histories = mk_realloc(seat->histories, (seat->n_histories + 1) * sizeof *h);
        h = &seat->histories[seat->n_histories++];
        *h = (struct span_history){.deployment = r->deployment};
    }
    present = *h;
    *h = seat->histories[0];
    seat->histories[0] = present;
    span_seat_keep(seat, r);
}

int span_apply_enrol(struct span *s, struct mk_apply *a, const struct span_enrol *e)
{
    const struct mk_deployment *r = &e->record;
    const struct mk_id subject = member_subject(s, r);
    struct mk_member_id member = mk_member_id_of(&subject);
    struct span_seat *seat = span_seat_find(s, &member);
    int rv = seat != NULL ? member_check_known(s, a, e, seat) : member_check_new(s, a, e);

    if (rv == 0)
        rv = span_check_record(s, a, e, seat);
    if (rv == 0 && seat != NULL)
        rv = span_check_descent(s, a, seat, r);
    if (rv == 0)
        rv = member_check_room(s, a, seat, r);
    if (rv != 0)
        return rv;
    if (seat == NULL)
        seat = span_seat_take(s, &(struct span_member){subject, e->role, r->operator});
    if (seat->activity.bars != 0 || r->version > seat->record.version)
        seat->activity.heard = span_now(s);
    seat->activity.bars &= (uint8_t)~member_bars_of_sender(a, seat);
    member_deploy(s, seat, r);
    if (span_revision(s) > 0)
        span_seat_trim(s, seat);
    return 0;
}

void span_seat_replace(struct span *s, struct span_seat *seat, const struct mk_deployment *r)
{
    mk_evidence_book_done(&seat->book);
    seat->activity.heard = span_now(s);
    member_deploy(s, seat, r);
    span_seat_trim(s, seat);
}

int span_apply_handover(struct span *s, struct mk_apply *a, const struct span_handover *h)
{
    const struct mk_deployment *r = &h->record;
    const struct mk_id subject = member_subject(s, r);
    const struct mk_member_id member = mk_member_id_of(&subject);
    struct span_seat *seat = span_seat_find(s, &member);
    bool is_verified;

    if (seat == NULL || !mk_id_eq(&seat->member.stable_id, &subject) || seat->activity.bars != 0)
        return mk_refuse(a, "member: it is not enrolled, or no longer observed");
    if (!mk_handover_leads(h->chain, &subject, span_seat_operator(seat), &r->operator))
        return mk_refuse(a, "chain: no signed hand-overs lead from the enrolled key to this one");
    if (span_check_record(s, a, &(struct span_enrol){seat->member.role, *r}, seat) != 0 ||
        span_check_descent(s, a, seat, r) != 0)
        return MK_EREFUSED;
    is_verified =
        span_same_roster(&seat->record.roster, &r->roster) ||
        (span_requires_descent(s, seat) && span_descent_of(s, seat, r) == SPAN_DESCENT_SAME);
    if (seat->n_histories == 0 || (!is_verified && !span_is_superseded(s, seat, &r->deployment))) {
        span_seat_replace(s, seat, r); /* the book rests on a roster that the former key named */
        return 0;
    }
    member_deploy(s, seat, r);
    span_seat_trim(s, seat);
    return 0;
}

int span_apply_dismiss(struct span *s, struct mk_apply *a, const struct mk_member_id *member)
{
    struct span_seat *seat = span_seat_find(s, member);

    if (seat == NULL)
        return mk_refuse(a, "member: it is not enrolled; coalition status lists those that are");
    if (member_bars_of_sender(a, seat) == 0)
        return mk_refuse(a, "sender: use the key of this organism's operator or of the member's");
    if (span_requires_descent(s, seat) && !span_sent_by_operator(a))
        return mk_refuse(a, "sender: this member has majority trust, so its operator cannot "
                            "withdraw it alone; ask this organism's operator");
    seat->activity.bars |= member_bars_of_sender(a, seat);
    return 0;
}
