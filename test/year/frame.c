/* frame.c - see frame.h. */
#include "frame.h"

#include "span/state.h"

#define FRAME_FLOOD 1500u /* commits, more than count in a minute */
#define FRAME_CHURN 300u  /* deployments, more than the frame holds at once */

/* --- commands --------------------------------------------------------------------------------- */

static int frame_send(struct run *r, const struct mk_key *sender, const struct span_command *c,
                      const struct mk_exhibit *evidence)
{
    struct mk_buf command = {0};
    int rv;

    span_command_put(&command, c, evidence);
    rv = run_send_bytes(r, sender, mk_buf_bytes(&command));
    mk_buf_done(&command);
    return rv;
}

int frame_send_own(struct run *r, const struct mk_key *sender, const struct mk_type *type,
                   const void *command)
{
    return frame_send(r, sender,
                      &(struct span_command){span_command_Own,
                                             .u.own = {mk_encode_in(&r->scratch, type, command)}},
                      NULL);
}

static int frame_enrol(struct run *r, const struct mk_key *by, const struct frame_member *m)
{
    const struct span_command c = bed_enrolment(&m->bed, m->role);

    return frame_send(r, by, &c, NULL);
}

static int frame_leave(struct run *r, const struct frame_member *m)
{
    return frame_send(r, &m->bed.operator_,
                      &(struct span_command){span_command_Dismiss,
                                             .u.dismiss = {mk_member_id_of(&m->bed.stable_id)}},
                      NULL);
}

/* --- members ---------------------------------------------------------------------------------- */

/* A surface may belong to the machine, and so end with a restart. */
static struct bed_member *frame_bed_of(struct run *r, struct frame_member *m)
{
    m->bed.surface = span_of(run_machine(r))->rules.cited[m->role][0];
    return &m->bed;
}

static struct frame_member frame_member(struct run *r, enum span_role role, struct mk_id stable_id,
                                        const struct mk_key *operator_)
{
    struct frame_member m = {{.operator_ = *operator_, .stable_id = stable_id}, role};

    mk_key_from_seed(&m.bed.key, stable_id.b);
    bed_redeploy(frame_bed_of(r, &m));
    return m;
}

static int frame_renew(struct run *r, struct frame_member *m)
{
    struct frame_member renewed = *m;
    int rv;

    bed_redeploy(frame_bed_of(r, &renewed));
    rv = frame_enrol(r, &m->bed.operator_, &renewed);
    if (rv == 0)
        *m = renewed;
    return rv;
}

struct frame_member frame_join(struct run *r, enum span_role role)
{
    const struct frame_member m = frame_member(r, role, run_fresh_id(r), run_stranger(r));

    run_must(r, frame_enrol(r, &r->c->operator_, &m));
    return m;
}

struct frame *frame_begin(struct run *r, frame_item *item)
{
    const struct span_members listed =
        ((const struct span_frame *)r->c->example.start.content)->members;
    struct frame *f = r->own = mk_arena_take(&r->c->example.arena, sizeof *f);

    f->item = item;
    f->listed = listed.n > 0;
    for (const struct span_member *l = listed.v; l < listed.v + listed.n; l++) {
        struct frame_member *m =
            l->role == SPAN_VOICE ? &f->voices[f->n_voices++] : &f->roles[l->role];

        *m = frame_member(r, (enum span_role)l->role, l->stable_id, &r->c->operator_);
        run_must(r, frame_enrol(r, &r->c->operator_, m));
    }
    while (!f->listed && f->n_voices < FRAME_VOICES)
        f->voices[f->n_voices++] = frame_join(r, SPAN_VOICE);
    return f;
}

/* --- speaking --------------------------------------------------------------------------------- */

static int frame_observe(struct run *r)
{
    struct frame *f = r->own;
    struct mk_evidence_pointer pointers[MK_EVIDENCE_MAX];
    const struct span_command c = {span_command_Observe, .u.observe = {{pointers, f->n_waiting}}};
    int rv;

    for (size_t i = 0; i < f->n_waiting; i++)
        pointers[i] = f->waiting[i].pointer;
    rv = frame_send(r, run_member(r), &c, f->waiting);
    f->n_waiting = 0;
    mk_arena_done(&f->bed.arena);
    return rv;
}

void frame_flush(struct run *r)
{
    const size_t n = ((const struct frame *)r->own)->n_waiting;
    const struct span_counts *counts;

    if (n == 0)
        return;
    run_must(r, frame_observe(r));
    counts = run_answer(r, &span_counts_type);
    run_expect(r, counts->taken + counts->late == n, "an honest commit was dropped");
}

static void frame_commit(struct run *r, struct frame_member *m, void *item)
{
    struct frame *f = r->own;
    struct bed_member *bed = frame_bed_of(r, m);

    if (strcmp(bed->surface.spec->value->fields[0].name, "seq") == 0)
        *(uint64_t *)item = bed->index + 1;
    f->waiting[f->n_waiting++] = bed_commit(&f->bed, bed, item);
}

void frame_say(struct run *r, struct frame_member *m, void *item)
{
    frame_commit(r, m, item);
    if (((const struct frame *)r->own)->n_waiting == MK_EVIDENCE_MAX)
        frame_flush(r);
}

const struct mk_id *frame_subjects(struct run *r, unsigned n)
{
    struct mk_id *subjects = mk_arena_take(&r->scratch, n * sizeof *subjects);

    for (unsigned i = 0; i < n; i++)
        subjects[i] = run_fresh_id(r);
    return subjects;
}

void frame_all_say(struct run *r, const struct mk_id *subjects, unsigned n)
{
    struct frame *f = r->own;

    for (unsigned i = 0; i < n; i++) {
        for (struct frame_member *v = f->voices; v < f->voices + f->n_voices; v++)
            frame_say(r, v, f->item(r, v, subjects[i], run_now_ms(r)));
    }
    frame_flush(r);
}

/* --- who comes and goes ----------------------------------------------------------------------- */

void frame_daily(struct run *r)
{
    struct frame *f = r->own;

    run_must(r, frame_renew(r, &f->voices[r->day % f->n_voices]));
    /* At this rate each seat has been taken once by the fifth month. */
    for (unsigned i = 1; !f->listed && i < f->n_voices; i++) {
        struct frame_member *leaving = &f->voices[(r->day + i) % f->n_voices];

        run_must(r, frame_leave(r, leaving));
        *leaving = frame_join(r, SPAN_VOICE);
    }
}

static void frame_flood(struct run *r, struct frame_member *m)
{
    const struct frame *f = r->own;

    for (unsigned i = 1; i <= FRAME_FLOOD; i++) {
        frame_commit(r, m, f->item(r, m, run_fresh_id(r), run_wrong_ms(r)));
        if (f->n_waiting == MK_EVIDENCE_MAX || i == FRAME_FLOOD)
            frame_observe(r);
    }
    for (unsigned i = 0; i < FRAME_CHURN; i++)
        frame_renew(r, m);
}

void frame_careless(struct run *r)
{
    struct frame *f = r->own;
    const struct mk_key *key = run_stranger(r);
    struct frame_member m;

    if (f->listed) {
        frame_flood(r, &f->voices[0]);
        run_pass(r, COA_MINUTE_MS); /* it is an honest voice again */
        return;
    }
    m = frame_join(r, SPAN_VOICE);
    frame_flood(r, &m);
    for (unsigned i = 0; i < FRAME_CHURN && frame_leave(r, &m) == 0; i++) {
        m = frame_member(r, SPAN_VOICE, run_fresh_id(r), key);
        frame_enrol(r, key, &m);
    }
    frame_leave(r, &m);
}

/* --- to the caps ------------------------------------------------------------------------------ */

int frame_add_member(struct run *r, const struct mk_key *writer)
{
    const struct frame_member m = frame_member(r, SPAN_VOICE, run_fresh_id(r), run_stranger(r));
    const bool open = span_of(run_machine(r))->frame.enrol == span_enrolment_Open;

    return frame_enrol(r, open ? writer : &r->c->operator_, &m);
}

int frame_add_barred(struct run *r, const struct mk_key *writer)
{
    (void)writer;
    /* Several, since no bar is counted until all seats were taken once. */
    for (unsigned i = 0; i < 8; i++) {
        struct frame_member m = frame_join(r, SPAN_VOICE);

        m.bed.operator_ = r->c->operator_; /* who dismisses it */
        run_must(r, frame_leave(r, &m));
    }
    return 0;
}

int frame_add_case(struct run *r, const struct mk_key *writer)
{
    struct frame *f = r->own;
    struct frame_member *m = &f->roles[SPAN_VOICE];
    int rv;

    if (!mk_peer_eq(&m->bed.operator_.peer, &writer->peer)) {
        *m = frame_member(r, SPAN_VOICE, run_fresh_id(r), writer);
        run_must(r, frame_enrol(r, &r->c->operator_, m));
    }
    frame_commit(r, m, f->item(r, m, run_fresh_id(r), run_now_ms(r)));
    rv = frame_observe(r);
    if (rv == 0 && ((const struct span_counts *)run_answer(r, &span_counts_type))->taken == 0)
        return MK_EFULL;
    return rv;
}
