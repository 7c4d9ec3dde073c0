/* machine.c - the frame as a machine around the organism's: commands and time (span.h).
 *
 * Machine time stands still in a committee at rest. So each command asks for one more second of
 * it, and a driver that finds it stale sends a Seal before it sends data. A committee whose members
 * are quiet and whose cases are sealed writes nothing. */
#include "span/state.h"
#include "kit/ticks.h"

#include <mosaik/distrust.h>
#include <mosaik/roster.h>

#include <stdio.h>

MK_SEQ_DEFINE(span_pointers, mk_evidence_pointer, MK_EVIDENCE_MAX, MK_SEQ_NONEMPTY)
MK_STRUCT_DEFINE(span_observe, "Observe", SPAN_OBSERVE_TABLE)
MK_STRUCT_DEFINE(span_enrol, "Enrol", SPAN_ENROL_TABLE)
MK_STRUCT_DEFINE(span_dismiss, "Dismiss", SPAN_DISMISS_TABLE)
MK_STRUCT_DEFINE(span_own, "Own", SPAN_OWN_TABLE)
MK_STRUCT_DEFINE(span_handover, "SpanHandover", SPAN_HANDOVER_TABLE)
MK_STRUCT_DEFINE(span_carry, "SpanCarry", SPAN_CARRY_TABLE)
MK_ENUM_DEFINE(span_command, "SpanCommand", SPAN_COMMAND_TABLE)

#define AWAKE_MS 1000u

/* --- time ------------------------------------------------------------------------------------- */

static void machine_advanced(struct mk_machine *m, struct mk_apply *a)
{
    struct span *s = span_of(m);

    s->progress.time_ms = mk_apply_time_ms(a);
    if (s->frame.clock.tag == coa_clock_Millis)
        span_advance(s, s->progress.time_ms);
    if (s->rules.advanced != NULL)
        s->rules.advanced(s->inner, s, a);
}

static uint64_t machine_waits_for(const struct mk_machine *m)
{
    const struct span *s = span_of(m);
    const struct span_progress *p = &s->progress;
    uint64_t due = s->frame.clock.tag == coa_clock_Millis ? span_cases_next(s) : UINT64_MAX;
    uint64_t own =
        s->inner->ops->waits_for != NULL ? s->inner->ops->waits_for(s->inner) : UINT64_MAX;

    due = mk_min(due, own);
    /* A refused Enrol wakes nothing, so absent voices would keep their seats while all is quiet. */
    if (m->revision > 0 && s->frame.enrol == span_enrolment_Open &&
        s->n_seats >= SPAN_DEPLOYMENTS_MAX / 2)
        due = mk_min(due, p->time_ms + COA_DAY_MS);
    return p->wake_ms > p->time_ms && p->wake_ms < due ? p->wake_ms : due;
}

/* --- commands --------------------------------------------------------------------------------- */

static size_t machine_cites(const struct span_command *c)
{
    return c->tag == span_command_Observe ? c->u.observe.pointers.n : 0;
}

void span_command_put(struct mk_buf *out, const struct span_command *c,
                      const struct mk_exhibit *evidence)
{
    struct mk_buf command = {0};

    mk_encode(&command, &span_command_type, c);
    mk_evidenced_put(out, mk_buf_bytes(&command), evidence, machine_cites(c));
    mk_buf_done(&command);
}

void span_own_put(struct mk_buf *out, const struct mk_type *type, const void *command)
{
    struct mk_buf own = {0};

    mk_encode(&own, type, command);
    span_command_put(out, &(struct span_command){span_command_Own, .u.own = {mk_buf_bytes(&own)}},
                     NULL);
    mk_buf_done(&own);
}

static int machine_dispatch(struct span *s, struct mk_apply *a, const struct span_command *c,
                            const struct mk_exhibits *evidence)
{
    if ((c->tag == span_command_Observe || c->tag == span_command_Seal ||
         c->tag == span_command_Skip || c->tag == span_command_Handover ||
         c->tag == span_command_Carry) &&
        !mk_roster_has(mk_apply_roster(a), mk_apply_sender(a)))
        return mk_refuse(a, "sender: only this organism's own committee observes and seals");
    /* By the rules of revision 0, a liar could have commits dropped. */
    if (c->tag == span_command_Observe && span_revision(s) == 0 && mk_apply_tolerates_liars(a))
        return mk_refuse(a, "revision: under a trust nothing is observed before revision 1; "
                            "upgrade and start every member");
    if (evidence->n != machine_cites(c))
        return mk_refuse(a, "evidence: %zu pieces for %zu pointers", evidence->n, machine_cites(c));
    switch ((enum span_command_tag)c->tag) {
    case span_command_Observe:
        return span_apply_observe(s, a, &c->u.observe.pointers, evidence);
    case span_command_Seal:
        span_cases_seal(s, a);
        return 0;
    case span_command_Enrol:
        return span_apply_enrol(s, a, &c->u.enrol);
    case span_command_Dismiss:
        return span_apply_dismiss(s, a, &c->u.dismiss.member);
    case span_command_Skip:
        return span_apply_skip(s, a, &c->u.skip);
    case span_command_Handover:
        return span_apply_handover(s, a, &c->u.handover);
    case span_command_AcceptGaps:
        return span_apply_accept(s, a, &c->u.accept_gaps);
    case span_command_Carry:
        return span_apply_carry(s, a, &c->u.carry);
    case span_command_AcceptDeployment:
        return span_apply_accept_deployment(s, a, &c->u.accept_deployment.record);
    case span_command_Own:
        break;
    }
    if (s->rules.command == NULL)
        return mk_refuse(a, "command: this organism has none of its own");
    return s->rules.command(s->inner, s, a, c->u.own.command);
}

/* Skip exists only where a minority may lie, also once there is a later variant. */
static const struct span_command *machine_decode(const struct mk_machine *m, struct mk_apply *a,
                                                 struct mk_bytes command)
{
    uint32_t last =
        m->revision > 0 && mk_apply_tolerates_liars(a) ? span_command_Skip : span_command_Own;

    if (m->revision >= 2 && command.n > 0 && command.p[0] == span_command_Handover)
        last = span_command_Handover;
    if (m->revision >= SPAN_REVISION_RUNS && command.n > 0 &&
        (command.p[0] == span_command_AcceptGaps || command.p[0] == span_command_Carry))
        last = command.p[0];
    if (m->revision >= SPAN_REVISION_DESCENT && command.n > 0 &&
        command.p[0] == span_command_AcceptDeployment)
        last = span_command_AcceptDeployment;
    return mk_apply_command_until(a, &span_command_type, last, command);
}

static int machine_apply_wrapped(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    const struct mk_evidenced *in = mk_apply_command(a, &mk_evidenced_type, command);
    const struct span_command *c = in != NULL ? machine_decode(m, a, in->command) : NULL;

    return c != NULL ? machine_dispatch(span_of(m), a, c, &in->evidence) : MK_EREFUSED;
}

static int machine_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    struct mk_reader in = {command.p, command.n};
    struct span *s = span_of(m);
    const uint64_t tag = mk_read_varint(&in);
    int rv;

    if (tag == SPAN_RUN_TAG && m->revision >= SPAN_REVISION_RUNS)
        rv = span_apply_run(s, a, MK_BYTES(in.p, in.n));
    else if (s->rules.unwrapped && tag > MK_COMMAND_MAX)
        return s->rules.command(s->inner, s, a, command);
    else
        rv = machine_apply_wrapped(m, a, command);
    /* A frame that a revision added knows no time until the next Advance, which this must cause. */
    if (rv == 0)
        s->progress.wake_ms = (s->late ? mk_apply_time_ms(a) : s->progress.time_ms) + AWAKE_MS;
    return rv;
}

static int machine_query(struct mk_machine *m, const struct mk_surfaces *surfaces,
                         struct mk_bytes query, struct mk_buf *answer, struct mk_fault *reterr)
{
    struct mk_machine *inner = span_of(m)->inner;

    return inner->ops->query(inner, surfaces, query, answer, reterr);
}

/* --- revisions and caps ----------------------------------------------------------------------- */

uint16_t span_revision(const struct span *s)
{
    return s->machine.revision;
}

static void machine_revised(struct mk_machine *m, struct mk_apply *a)
{
    struct span *s = span_of(m);

    (void)a;
    for (size_t i = 0; i < s->n_seats; i++)
        span_seat_trim(s, &s->seats[i]);
}

static void machine_caps(const struct mk_machine *m, const struct mk_surfaces *surfaces,
                         struct mk_caps *io)
{
    const struct span *s = span_of(m);

    (void)surfaces;
    if (s->frame.enrol != span_enrolment_Fixed) {
        mk_caps_put(io, span_seats_cap(s));
        mk_caps_put(io, (struct mk_cap){"barred_members", s->barred.n, SPAN_BARRED_MAX, true});
    }
    if (s->rules.seal != NULL)
        mk_caps_put(io, span_cases_cap(s));
    if (s->frame.attested_bps > 0)
        mk_caps_put(io, (struct mk_cap){"attested_keys", s->cards.n, SPAN_CARDS_MAX,
                                        .remedy = "give the fabric's cards a shorter life"});
}

/* --- opening and closing ---------------------------------------------------------------------- */

static void machine_free(struct mk_machine *m)
{
    struct span *s = span_of(m);

    if (s->inner != NULL)
        s->inner->ops->free(s->inner);
    span_clear(s);
    mk_free(s);
}

static int machine_configure(struct span *s, const struct span_frame *frame,
                             struct mk_fault *reterr)
{
    static const struct mk_surface_spec attested = {
        .kind = MK_SURFACE_STREAM, .name = "attested", .value = &span_attested_type};

    if (mk_validate(&span_frame_type, frame, reterr) != 0 || span_check(frame, reterr) != 0)
        return MK_EMALFORMED;
    s->frame = *frame;
    s->n_listed = frame->members.n;
    s->frame.members = (struct span_members){0}; /* the seats take their place */
    s->rules.cited[SPAN_CLOCK][0] = almanac_evidence;
    s->rules.recent_only[SPAN_CLOCK] = true;
    s->rules.cited[SPAN_FABRIC][0] = (struct mk_evidence_surface){&attested, "seq"};
    for (size_t i = 0; i < frame->members.n; i++) {
        const struct span_member *m = &frame->members.v[i];

        if (s->rules.cited[m->role][0].spec == NULL)
            return mk_fault(reterr, MK_EMALFORMED,
                            "members: this organism has no use for the role %s",
                            span_role_name(m->role));
        if (s->rules.since[m->role][0] > 0)
            return mk_fault(reterr, MK_EMALFORMED,
                            "members: the role %s came with revision %u, and another [content] is "
                            "another deployment; restore the file, and use `coalition enrol`",
                            span_role_label(s, m->role), s->rules.since[m->role][0]);
        span_seat_add(s, m);
    }
    return 0;
}

int span_machine_new(struct mk_machine **ret, struct mk_machine *machine,
                     const struct span_rules *rules, const struct span_frame *frame,
                     struct mk_fault *reterr)
{
    struct span *s = mk_alloc(sizeof *s);
    int rv;

    s->rules = *rules;
    s->cards = (struct coa_table){&span_card_type, sizeof(struct mk_peer)};
    s->seated = (struct coa_table){&span_seated_type, sizeof(struct mk_member_id)};
    s->barred = (struct coa_table){&span_barred_type, sizeof(struct mk_member_id)};
    s->gaps = (struct coa_table){&span_gap_type, COA_KEY_SIZE(span_gap, peer)};
    s->checkpoints =
        (struct coa_table){&span_checkpoint_type, COA_KEY_SIZE(span_checkpoint, index)};
    s->missing = (struct coa_table){&span_missing_type, COA_KEY_SIZE(span_missing, number)};
    s->consents = (struct coa_table){&span_consent_type, COA_KEY_SIZE(span_consent, peer)};
    s->lineage = (struct coa_table){&span_lineage_type, COA_KEY_SIZE(span_lineage, deployment)};
    s->losses = (struct coa_table){&span_loss_vote_type, COA_KEY_SIZE(span_loss_vote, peer)};
    s->approvals = (struct coa_table){&span_approval_type, COA_KEY_SIZE(span_approval, peer)};
    rv = machine_configure(s, frame, reterr);
    if (rv != 0) {
        machine_free(&s->machine);
        return rv;
    }
    snprintf(s->name, sizeof s->name, "%s+span", machine->ops->name);
    s->inner = machine;
    s->ops = (struct mk_machine_ops){.name = s->name,
                                     .version = machine->ops->version,
                                     .surfaces = machine->ops->surfaces,
                                     .n_surfaces = machine->ops->n_surfaces,
                                     .apply = machine_apply,
                                     .query = machine->ops->query != NULL ? machine_query : NULL,
                                     .snapshot = span_snapshot,
                                     .restore = span_restore,
                                     .advanced = machine_advanced,
                                     .waits_for = machine_waits_for,
                                     .free = machine_free,
                                     .revision = SPAN_REVISION_DESCENT,
                                     .baseline = SPAN_REVISION_LOSSES,
                                     .revised = machine_revised,
                                     .caps = machine_caps};
    s->machine = (struct mk_machine){.ops = &s->ops, .inner = machine};
    *ret = &s->machine;
    return 0;
}

struct mk_machine *span_machine_inner(const struct mk_machine *of)
{
    return span_of(of)->inner;
}

uint64_t span_machine_missed(const struct mk_machine *of)
{
    return span_of(of)->progress.lost + span_of(of)->progress.counts.flood;
}
