/* evidence_machine.c - a machine behind a machine: commands come with what resolves their pointers
 * (mosaik/evidence.h), and the inner machine sees only those whose pointers were all resolved.
 *
 * Its own state is the book of what it learned of others; it travels in the snapshot before the
 * inner machine's. */
#include <internal/checked.h>
#include <mosaik/evidence.h>

#include "state/evidence.h"
#include "state/state_int.h"
#include <internal/descent.h>
#include <mosaik/cap.h>
#include <mosaik/handover.h>
#include <internal/apply.h>

#include <stdio.h>
#include <string.h>

/* Exhibit and Evidenced once more, with a wider payload. The plain types keep their limit: what
 * they refuse is part of what the machines that use them mean. */
static const struct mk_type large_payload_type = {.kind = MK_KIND_BYTES,
                                                  .size = sizeof(struct mk_bytes),
                                                  .limit = MK_COMMAND_MAX,
                                                  .token = "mk_evidence_payload"};
static const struct mk_type large_exhibits_type = {.kind = MK_KIND_SEQ,
                                                   .size = sizeof(struct mk_exhibits),
                                                   .inner = &mk_large_exhibit_type,
                                                   .limit = MK_EVIDENCE_MAX};
#define mk_evidence_payload_type large_payload_type
#define mk_exhibits_type large_exhibits_type
static const struct mk_field large_exhibit_fields[] = {MK_EXHIBIT_TABLE(MK_FIELD_T_, mk_exhibit)};
static const struct mk_field large_evidenced_fields[] = {
    MK_EVIDENCED_TABLE(MK_FIELD_T_, mk_evidenced)};
#undef mk_evidence_payload_type
#undef mk_exhibits_type
const struct mk_type mk_large_exhibit_type = {.kind = MK_KIND_STRUCT,
                                              .name = "Exhibit",
                                              .size = sizeof(struct mk_exhibit),
                                              .fields = large_exhibit_fields,
                                              .n_fields = sizeof large_exhibit_fields /
                                                          sizeof *large_exhibit_fields,
                                              .token = "mk_large_exhibit"};

struct evidenced {
    struct mk_machine machine;
    struct mk_machine_ops ops;
    char name[128];
    struct mk_machine *inner;
    const struct mk_evidence_hooks *hooks;
    struct mk_evidence_book book;
};

static struct evidenced *evidenced_of(const struct mk_machine *m)
{
    return mk_container_of((struct mk_machine *)(uintptr_t)m, struct evidenced, machine);
}

static bool evidenced_pointer_eq(const struct mk_evidence_pointer *a,
                                 const struct mk_evidence_pointer *b)
{
    return memcmp(a->member.b, b->member.b, sizeof a->member.b) == 0 &&
           mk_id_eq(&a->surface, &b->surface) && a->clock == b->clock &&
           mk_id_eq(&a->commit, &b->commit);
}

/** Refuses the command: the n-th pointer is not resolved. */
static int evidenced_unresolved(struct mk_apply *a, size_t i, const struct mk_evidence_pointer *p,
                                const char *why)
{
    mk_apply_cite(a, p, /* resolved= */ false, why);
    return mk_refuse(a, "evidence %zu (commit %.16s, clock %llu) is not resolved: %.70s", i,
                     MK_HEX(&p->commit), (unsigned long long)p->clock, why);
}

static int evidenced_resolve_one(struct evidenced *x, struct mk_apply *a, size_t i,
                                 const struct mk_evidence_pointer *p, const struct mk_exhibits *all,
                                 struct mk_resolved *ret)
{
    struct mk_evidence_anchor anchor = {.n_surfaces = 0};
    struct mk_fault why = {{0}};
    int rv;

    if (i >= all->n)
        return evidenced_unresolved(a, i, p, "nothing came beside the command for it");
    if (!evidenced_pointer_eq(p, &all->v[i].pointer))
        return evidenced_unresolved(a, i, p, "what came beside the command is of another pointer");
    if (x->hooks->payload_max != 0 && all->v[i].payload.n > x->hooks->payload_max)
        return evidenced_unresolved(a, i, p, "the commit is larger than this machine takes");
    if (x->hooks->anchor(x->inner, a, &all->v[i].stable_id, &anchor) != 0)
        return evidenced_unresolved(a, i, p, "its member is none that is listened to here");
    /* A liar can hold the revision back. */
    anchor.knows_trust = x->machine.revision >= 1 || mk_state_tolerates_liars(a->s);
    if (x->machine.revision >= 2)
        mk_handover_follow(&anchor, &all->v[i]);
    rv = mk_apply_resolve(a, &x->book, &anchor, &all->v[i], ret, &why);
    /* At revision 0, one source that is deployed anew often enough shuts out every later one. */
    if (rv == MK_ELIMIT && x->machine.revision >= 1 &&
        mk_evidence_book_forget_oldest(&x->book, mk_evidence_requires_descent(a)))
        rv = mk_apply_resolve(a, &x->book, &anchor, &all->v[i], ret, &why);
    if (rv != 0)
        return evidenced_unresolved(a, i, p, why.text);
    mk_apply_cite(a, p, /* resolved= */ true, "");
    return 0;
}

static int evidenced_apply_resolved(struct evidenced *x, struct mk_apply *a,
                                    const struct mk_evidenced *in)
{
    struct mk_evidence_pointer cited[MK_EVIDENCE_MAX];
    struct mk_resolved resolved[MK_EVIDENCE_MAX];
    size_t n = 0;
    int rv = x->hooks->cites(x->inner, in->command, cited, &n);

    if (rv == MK_ELIMIT)
        return mk_refuse(a, "evidence: a command carries at most %u pointers", MK_EVIDENCE_MAX);
    if (rv != 0)
        n = 0; /* no command: the machine says why */
    if (in->evidence.n > n)
        return mk_refuse(a, "evidence: %zu pieces for %zu pointers", in->evidence.n, n);
    rv = 0;
    for (size_t i = 0; i < n && rv == 0; i++)
        rv = evidenced_resolve_one(x, a, i, &cited[i], &in->evidence, &resolved[i]);
    if (rv != 0)
        return rv;
    a->evidence = resolved;
    a->n_evidence = n;
    rv = x->inner->ops->apply(x->inner, a, in->command);
    a->evidence = NULL;
    a->n_evidence = 0;
    return rv;
}

static int evidenced_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    struct mk_arena arena = {0};
    struct mk_type type = mk_evidenced_type;
    struct mk_evidenced in;
    struct mk_fault fault;
    int rv;

    if (evidenced_of(m)->hooks->payload_max != 0)
        type.fields = large_evidenced_fields;
    if (mk_decode(&in, &type, command, &arena, &fault) != 0)
        rv = mk_refuse_for(a, mk_cause_of_undecoded(&fault),
                           "not a command with its evidence: %.100s", fault.text);
    else
        rv = evidenced_apply_resolved(evidenced_of(m), a, &in);
    mk_arena_done(&arena);
    return rv;
}

/* --- what passes through --------------------------------------------------------------------- */

static int evidenced_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                           struct mk_buf *answer, struct mk_fault *reterr)
{
    struct mk_machine *inner = evidenced_of(m)->inner;

    return inner->ops->query(inner, s, query, answer, reterr);
}

static void evidenced_snapshot(const struct mk_machine *m, struct mk_buf *out)
{
    const struct evidenced *x = evidenced_of(m);
    struct mk_buf book = {0};

    mk_evidence_book_snapshot(&x->book, &book);
    mk_put_varint(out, book.n);
    mk_buf_put(out, book.p, book.n);
    mk_buf_done(&book);
    if (x->inner->ops->snapshot != NULL)
        x->inner->ops->snapshot(x->inner, out);
}

static int evidenced_restore(struct mk_machine *m, struct mk_bytes snapshot,
                             struct mk_fault *reterr)
{
    struct evidenced *x = evidenced_of(m);
    struct mk_reader r = {.p = snapshot.p, .n = snapshot.n};
    struct mk_bytes book = mk_read_stated(&r, mk_read_varint(&r));
    int rv;

    if (r.failed)
        return mk_fault(reterr, MK_EMALFORMED, "snapshot: cut short");
    mk_evidence_book_done(&x->book);
    rv = mk_evidence_book_restore(&x->book, book, reterr);
    if (rv != 0)
        return rv;
    if (x->inner->ops->restore != NULL)
        return x->inner->ops->restore(x->inner, MK_BYTES(r.p, r.n), reterr);
    return r.n == 0 ? 0 : mk_fault(reterr, MK_EMALFORMED, "snapshot: the machine keeps none");
}

static void evidenced_founded(struct mk_machine *m, struct mk_apply *a)
{
    struct mk_machine *inner = evidenced_of(m)->inner;

    inner->ops->founded(inner, a);
}

static void evidenced_advanced(struct mk_machine *m, struct mk_apply *a)
{
    struct mk_machine *inner = evidenced_of(m)->inner;

    inner->ops->advanced(inner, a);
}

static uint64_t evidenced_waits_for(const struct mk_machine *m)
{
    const struct mk_machine *inner = evidenced_of(m)->inner;

    return inner->ops->waits_for(inner);
}

static void evidenced_free(struct mk_machine *m)
{
    struct evidenced *x = evidenced_of(m);

    x->inner->ops->free(x->inner);
    mk_evidence_book_done(&x->book);
    mk_free(x);
}

static void evidenced_caps(const struct mk_machine *m, const struct mk_surfaces *s,
                           struct mk_caps *io)
{
    const bool rolls = m->revision >= 1;

    (void)s;
    mk_caps_put(io, (struct mk_cap){"cited_deployments", evidenced_of(m)->book.n,
                                    MK_EVIDENCE_DEPLOYMENTS_MAX, rolls,
                                    rolls ? NULL : "upgrade every member"});
}

struct mk_machine *mk_evidenced_machine_new(struct mk_machine *inner,
                                            const struct mk_evidence_hooks *hooks)
{
    struct evidenced *x = mk_alloc(sizeof *x);

    snprintf(x->name, sizeof x->name, "%s+evidence", inner->ops->name);
    x->inner = inner;
    x->hooks = hooks;
    x->ops = (struct mk_machine_ops){
        .name = x->name,
        .version = inner->ops->version,
        .surfaces = inner->ops->surfaces,
        .n_surfaces = inner->ops->n_surfaces,
        .apply = evidenced_apply,
        .query = inner->ops->query != NULL ? evidenced_query : NULL,
        .snapshot = evidenced_snapshot,
        .restore = evidenced_restore,
        .founded = inner->ops->founded != NULL ? evidenced_founded : NULL,
        .advanced = inner->ops->advanced != NULL ? evidenced_advanced : NULL,
        .waits_for = inner->ops->waits_for != NULL ? evidenced_waits_for : NULL,
        .free = evidenced_free,
        .revision = 2,
        .baseline = 2,
        .caps = evidenced_caps};
    x->machine = (struct mk_machine){.ops = &x->ops, .inner = inner};
    return &x->machine;
}

const struct mk_machine *mk_evidenced_machine_inner(const struct mk_machine *m)
{
    return evidenced_of(m)->inner;
}

/* --- the hands -------------------------------------------------------------------------------- */

const struct mk_resolved *mk_apply_evidence(const struct mk_apply *a, size_t *ret_n)
{
    *ret_n = a->n_evidence;
    return a->evidence;
}

void mk_apply_cite(struct mk_apply *a, const struct mk_evidence_pointer *p, bool resolved,
                   const char *why)
{
    struct mk_cited *c;

    if (a->n_cited == MK_EVIDENCE_MAX)
        return;
    if (a->cited == NULL)
        a->cited = mk_alloc(MK_EVIDENCE_MAX * sizeof *a->cited);
    c = &a->cited[a->n_cited++];
    *c = (struct mk_cited){.pointer = *p, .resolved = resolved};
    snprintf(c->why, sizeof c->why, "%s", why);
}

void mk_evidenced_put(struct mk_buf *out, struct mk_bytes command, const struct mk_exhibit *v,
                      size_t n)
{
    struct mk_evidenced e = {.command = command, .evidence = {v, n}};

    mk_encode(out, &mk_evidenced_type, &e);
}
