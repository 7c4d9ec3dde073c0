/* dossier.c - the records of dossier.h, and how two statements relate. */
#include "collections/dossier.h"

#include "collections/certificate.h"

#include <string.h>

MK_STRUCT_DEFINE(mk_signed_votes, "Votes", MK_SIGNED_VOTES_TABLE)
MK_ENUM_DEFINE(mk_statement, "Statement", MK_STATEMENT_TABLE)
MK_SEQ_DEFINE(mk_statements, mk_statement, MK_DOSSIER_STATEMENTS_MAX, 0)
MK_SEQ_DEFINE(mk_run_links, mk_chain_link, MK_RUN_MAX, 0)
MK_STRUCT_DEFINE(mk_run, "Run", MK_RUN_TABLE)
MK_SEQ_DEFINE(mk_runs, mk_run, MK_DOSSIER_RUNS_MAX, 0)
MK_STRUCT_DEFINE(mk_crossing, "Crossing", MK_CROSSING_TABLE)
MK_SEQ_DEFINE(mk_crossings, mk_crossing, MK_DOSSIER_CROSSINGS_MAX, 0)
MK_SEQ_DEFINE(mk_dossier_chain, mk_roster_change, MK_DOSSIER_CHAIN_MAX, 0)
MK_STRUCT_DEFINE(mk_dossier, "Dossier", MK_DOSSIER_TABLE)

void mk_dossier_encode(struct mk_buf *out, const struct mk_dossier *d)
{
    mk_buf_put_str(out, MK_DOSSIER_MAGIC);
    mk_encode(out, &mk_dossier_type, d);
}

int mk_dossier_decode(struct mk_dossier *ret, struct mk_bytes file, struct mk_arena *arena,
                      struct mk_fault *reterr)
{
    const size_t n = sizeof MK_DOSSIER_MAGIC - 1;
    struct mk_fault why = {{0}};

    if (file.n < n || memcmp(file.p, MK_DOSSIER_MAGIC, n) != 0)
        return mk_fault(
            reterr, MK_EMALFORMED,
            "it is no evidence file, proof, certificate, sealed point or roster change");
    if (mk_decode(ret, &mk_dossier_type, MK_BYTES(file.p + n, file.n - n), arena, &why) != 0)
        return mk_fault_from(reterr, MK_EMALFORMED, &why,
                             "the evidence is damaged or cut off: %.300s", why.text);
    return 0;
}

static struct mk_id dossier_take_hash(struct mk_buf *b)
{
    struct mk_id id = mk_hash(mk_buf_bytes(b));

    mk_buf_done(b);
    return id;
}

struct mk_id mk_dossier_id(const struct mk_dossier *d)
{
    struct mk_buf pc = {0};

    mk_encode(&pc, &mk_statements_type, &d->statements);
    return dossier_take_hash(&pc);
}

struct mk_id mk_votes_instance(const struct mk_id *deployment, uint64_t epoch,
                               const struct mk_id *origin)
{
    struct mk_buf name = {0};

    mk_buf_put_str(&name, "mosaik.simplex.instance.v1");
    mk_buf_put(&name, deployment->b, sizeof deployment->b);
    mk_buf_put_u64le(&name, epoch);
    mk_buf_put(&name, origin->b, sizeof origin->b);
    return dossier_take_hash(&name);
}

const struct mk_id *mk_statement_deployment(const struct mk_statement *s)
{
    if (s->tag == mk_statement_Votes)
        return &s->u.votes.deployment;
    if (s->tag == mk_statement_Change)
        return &s->u.change.roster.deployment;
    return s->tag == mk_statement_Sealed ? &s->u.sealed.point.deployment
                                         : &s->u.certificate.head.deployment;
}

uint64_t mk_statement_epoch(const struct mk_statement *s)
{
    if (s->tag == mk_statement_Votes)
        return s->u.votes.epoch;
    if (s->tag == mk_statement_Change)
        return s->u.change.roster.epoch - 1;
    return s->tag == mk_statement_Sealed ? s->u.sealed.point.epoch : s->u.certificate.head.epoch;
}

/* --- relations -------------------------------------------------------------------------------- */

/* Of a certificate or a sealed point. */
static struct mk_head dossier_head_of(const struct mk_statement *s)
{
    const struct mk_log_point *p = &s->u.sealed.point;

    if (s->tag == mk_statement_Certificate)
        return s->u.certificate.head;
    return (struct mk_head){p->deployment, p->epoch, mk_log_surface(), p->index, p->log, p->state};
}

static enum mk_relation dossier_relate_heads(const struct mk_head *a, const struct mk_head *b,
                                             struct mk_gap *ret)
{
    if (!mk_id_eq(&a->surface, &b->surface))
        return MK_UNRELATED;
    *ret = a->index > b->index ? (struct mk_gap){*b, *a, true} : (struct mk_gap){*a, *b, false};
    if (a->index != b->index)
        return MK_GAP;
    return mk_id_eq(&a->commit, &b->commit) && mk_id_eq(&a->state, &b->state) ? MK_UNRELATED
                                                                              : MK_EXCLUDE;
}

/* No certificate lies beyond the end of its epoch. A sealed point may: a removal drops entries
 * whose seals nobody honest has seen. */
static enum mk_relation dossier_relate_to_end(const struct mk_statement *s,
                                              const struct mk_roster_change *c, struct mk_gap *ret)
{
    const struct mk_head head = dossier_head_of(s);

    for (const struct mk_head *end = c->heads.v; end < c->heads.v + c->heads.n; end++) {
        enum mk_relation r;

        if (!mk_id_eq(&end->surface, &head.surface))
            continue;
        if (s->tag == mk_statement_Sealed && head.index >= end->index)
            return MK_UNRELATED;
        r = dossier_relate_heads(&head, end, ret);
        return head.index > end->index ? MK_EXCLUDE : r;
    }
    return MK_UNRELATED;
}

static struct mk_id dossier_change_id(const struct mk_roster_change *c)
{
    struct mk_buf message = {0};

    mk_roster_change_message(&message, c);
    return dossier_take_hash(&message);
}

static enum mk_relation dossier_relate_changes(const struct mk_roster_change *a,
                                               const struct mk_roster_change *b, struct mk_gap *ret)
{
    const struct mk_id x = dossier_change_id(a), y = dossier_change_id(b);

    *ret = (struct mk_gap){0};
    return mk_id_eq(&x, &y) ? MK_UNRELATED : MK_EXCLUDE;
}

static enum mk_relation dossier_relate_votes(const struct mk_signed_votes *a,
                                             const struct mk_signed_votes *b, struct mk_gap *ret)
{
    if (!mk_simplex_conflict(&a->says, &b->says) || !mk_id_eq(&a->origin, &b->origin))
        return MK_UNRELATED;
    *ret = (struct mk_gap){0};
    return MK_EXCLUDE;
}

enum mk_relation mk_statements_relate(const struct mk_statement *a, const struct mk_statement *b,
                                      struct mk_gap *ret)
{
    bool certificates = a->tag == mk_statement_Certificate && b->tag == a->tag;
    struct mk_head x, y;
    enum mk_relation r;

    /* Commits outlast an epoch. All else is set against the change that ends its own. */
    if (!mk_id_eq(mk_statement_deployment(a), mk_statement_deployment(b)) ||
        (!certificates && mk_statement_epoch(a) != mk_statement_epoch(b)))
        return MK_UNRELATED;
    if (a->tag == mk_statement_Votes || b->tag == mk_statement_Votes)
        return a->tag == b->tag ? dossier_relate_votes(&a->u.votes, &b->u.votes, ret)
                                : MK_UNRELATED;
    if (a->tag == mk_statement_Change && b->tag == a->tag)
        return dossier_relate_changes(&a->u.change, &b->u.change, ret);
    if (b->tag == mk_statement_Change)
        return dossier_relate_to_end(a, &b->u.change, ret);
    if (a->tag == mk_statement_Change) {
        r = dossier_relate_to_end(b, &a->u.change, ret);
        ret->first_is_high = r == MK_GAP;
        return r;
    }
    if (a->tag != b->tag)
        return MK_UNRELATED;
    x = dossier_head_of(a);
    y = dossier_head_of(b);
    return dossier_relate_heads(&x, &y, ret);
}
