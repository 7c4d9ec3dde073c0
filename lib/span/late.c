/* late.c - the frame around a machine that begins to observe with a revision (span.h).
 *
 * Until that revision this must be the bare machine to the log and to members with the earlier
 * program. So it has the machine's name, and the frame is not among its layers: the frame's own
 * revisions would otherwise be logged first, and shut the earlier program out even if the upgrade
 * then failed. The frame begins at LATE_REVISION, and takes LATE_RAISED with its first command at
 * the protocol level whose builds all know that. */
#include "span/state.h"

#include <internal/descent.h>

/* Replicated: they must never change. */
#define LATE_REVISION SPAN_REVISION_RUNS
#define LATE_RAISED SPAN_REVISION_DESCENT
/* It begins such a snapshot; others begin with a count of rows. */
#define LATE_RAISED_MARK UINT32_MAX

struct late {
    struct mk_machine base;
    struct mk_machine_ops ops;
    struct mk_machine *frame; /* it owns base.inner */
    uint16_t since;
};
#define LATE_OF(m) mk_container_of((struct mk_machine *)(uintptr_t)(m), struct late, base)

static struct mk_machine *late_in_force(const struct mk_machine *m)
{
    return m->inner->revision >= LATE_OF(m)->since ? LATE_OF(m)->frame : m->inner;
}

static int late_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    struct mk_reader in = {command.p, command.n};
    struct mk_machine *frame = LATE_OF(m)->frame;

    if (late_in_force(m) != frame || mk_read_varint(&in) != SPAN_LATE_TAG)
        return m->inner->ops->apply(m->inner, a, command);
    while (frame->revision < LATE_RAISED && mk_apply_knows_descent(a)) {
        frame->revision++;
        frame->ops->revised(frame, a);
    }
    return frame->ops->apply(frame, a, MK_BYTES(in.p, in.n));
}

static int late_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                      struct mk_buf *answer, struct mk_fault *reterr)
{
    return m->inner->ops->query(m->inner, s, query, answer, reterr);
}

static void late_snapshot(const struct mk_machine *m, struct mk_buf *out)
{
    if (late_in_force(m) == LATE_OF(m)->frame && LATE_OF(m)->frame->revision == LATE_RAISED)
        mk_put_varint(out, LATE_RAISED_MARK);
    late_in_force(m)->ops->snapshot(late_in_force(m), out);
}

static int late_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    struct mk_reader in = {snapshot.p, snapshot.n};
    struct mk_machine *frame = LATE_OF(m)->frame;

    frame->revision = LATE_REVISION;
    if (late_in_force(m) == frame && mk_read_varint(&in) == LATE_RAISED_MARK) {
        frame->revision = LATE_RAISED;
        snapshot = MK_BYTES(in.p, in.n);
    }
    span_clear(span_within(m));
    return late_in_force(m)->ops->restore(late_in_force(m), snapshot, reterr);
}

static void late_advanced(struct mk_machine *m, struct mk_apply *a)
{
    late_in_force(m)->ops->advanced(late_in_force(m), a);
}

static uint64_t late_waits_for(const struct mk_machine *m)
{
    return late_in_force(m)->ops->waits_for(late_in_force(m));
}

/* The group asks the inner machine for its own. */
static void late_caps(const struct mk_machine *m, const struct mk_surfaces *s, struct mk_caps *io)
{
    const struct mk_machine *frame = LATE_OF(m)->frame;

    if (late_in_force(m) == frame)
        frame->ops->caps(frame, s, io);
}

static void late_free(struct mk_machine *m)
{
    LATE_OF(m)->frame->ops->free(LATE_OF(m)->frame);
    mk_free(LATE_OF(m));
}

struct span *span_within(const struct mk_machine *m)
{
    return span_of(m->ops->apply == late_apply ? LATE_OF(m)->frame : m);
}

int span_machine_new_late(struct mk_machine **ret, struct mk_machine *machine,
                          const struct span_rules *rules, uint16_t since, struct mk_fault *reterr)
{
    const struct mk_machine_ops *own = machine->ops;
    const struct span_frame curated = {
        .enrol = span_enrolment_Curated, .per_operator = UINT16_MAX, .clock = {coa_clock_Millis}};
    struct mk_machine *frame;
    struct late *l;

    if (own->query == NULL || own->snapshot == NULL || own->restore == NULL ||
        own->advanced == NULL || own->waits_for == NULL)
        return mk_fault(reterr, MK_EINVALID, "%s needs queries, snapshots and time", own->name);
    if (span_machine_new(&frame, machine, rules, &curated, reterr) != 0)
        return MK_EMALFORMED;
    frame->revision = LATE_REVISION;
    span_of(frame)->late = true;
    span_of(frame)->rules.unpaced = true;
    l = mk_alloc(sizeof *l);
    *l = (struct late){{&l->ops, .inner = machine},
                       {.name = own->name,
                        .version = own->version,
                        .surfaces = own->surfaces,
                        .n_surfaces = own->n_surfaces,
                        .apply = late_apply,
                        .query = late_query,
                        .snapshot = late_snapshot,
                        .restore = late_restore,
                        .advanced = late_advanced,
                        .waits_for = late_waits_for,
                        .free = late_free,
                        .caps = late_caps},
                       frame,
                       since};
    *ret = &l->base;
    return 0;
}
