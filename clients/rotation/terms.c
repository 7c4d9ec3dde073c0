/* terms.c - the plan that follows from the terms of a proposal (proposal.h). It does no I/O. */
#include "rotation/internal.h"

#define TERMS_ITEMS_MAX 4096u
#define TERMS_GRACE_MAX_MS (3650 * ROTATION_DAY_MS)
#define TERMS_FOLDER "proposal" /* in messages about its files */

MK_SEQ_DEFINE(rotation_names, mk_name, TERMS_ITEMS_MAX, 0)
MK_SEQ_DEFINE(rotation_peers, mk_peer, MK_ROSTER_MAX, 0)
MK_STRUCT_DEFINE(rotation_terms, "RotationTerms", ROTATION_TERMS_TABLE)
MK_STRUCT_DEFINE(rotation_due, "RotationDue", ROTATION_DUE_TABLE)
MK_OPTION_DEFINE(rotation_opt_due, rotation_due)
MK_SEQ_DEFINE(rotation_blobs, mk_blob, TERMS_ITEMS_MAX, 0)
MK_STRUCT_DEFINE(rotation_update, "RotationUpdate", ROTATION_UPDATE_TABLE)
MK_STRUCT_DEFINE(rotation_mandate, "RotationMandate", ROTATION_MANDATE_TABLE)

static void terms_put_committee(struct mk_buf *out, const struct mk_reference *of)
{
    mk_encode(out, &mk_peers_type, &of->roster.peers);
    mk_buf_put_u8(out, of->trust.rule);
    for (size_t i = 0; i < of->n_addresses; i++)
        mk_encode(out, &mk_text_type, &of->addresses[i]);
}

/* The seal changes the ids of the new modules, so the fingerprint without it stands for them. */
static struct mk_id terms_hash_plan(struct rotation *r, bool committees)
{
    struct mk_buf all = {0};

    mk_encode(&all, &mk_id_type, &r->before.ids.coalition_id);
    mk_encode(&all, &mk_id_type, &r->successor);
    mk_buf_put_u8(&all, rotation_starts_signers(r));
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if (!m->starts && !m->ends)
            continue;
        mk_buf_put_u8(&all, m->starts);
        mk_buf_put_u8(&all, m->ends);
        mk_buf_put_u8(&all, m->carries);
        if (m->ends)
            mk_encode(&all, &mk_id_type, &m->change.before->component.reference.deployment);
        if (m->starts && committees)
            terms_put_committee(&all, &m->change.after->component.reference);
        if (m->starts && !m->change.after->component.is_module)
            mk_encode(&all, &mk_component_ref_type, &m->change.after->ref);
    }
    return mk_hash(mk_arena_keep_bytes(&r->arena, &all));
}

struct mk_id rotation_outcome(struct rotation *r)
{
    return terms_hash_plan(r, /* committees= */ true);
}

/* The terms do not state which states are kept, but their outcome covers what is carried. */
int rotation_plan_by_terms(struct rotation *r, const struct rotation_terms *t)
{
    struct mk_id outcome;
    int rv;

    r->keeps = t->keeps_state ? ROTATION_KEEPS_SAME : ROTATION_KEEPS_NONE;
    rv = rotation_plan(r);
    if (rv != 0 || !t->keeps_state)
        return rv;
    outcome = rotation_outcome(r);
    if (mk_id_eq(&outcome, &t->outcome))
        return 0;
    r->keeps = ROTATION_KEEPS_CHANGED;
    return rotation_plan(r);
}

bool rotation_is_same_but_for_committees(struct rotation *a, struct rotation *b)
{
    const struct mk_id first = terms_hash_plan(a, /* committees= */ false),
                       second = terms_hash_plan(b, /* committees= */ false);

    return mk_id_eq(&first, &second);
}

struct mk_proposal_committees rotation_ending(struct rotation *r)
{
    struct mk_proposal_committee *v =
        mk_arena_take(&r->arena, (size_t)(r->moves_end - r->moves + 1) * sizeof *v);
    size_t n = 0;

    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if (m->ends)
            v[n++].deployment = m->change.before->component.reference.deployment;
    }
    return (struct mk_proposal_committees){v, n};
}

static bool terms_names(struct mk_proposal_committees list, const struct mk_id *deployment)
{
    for (size_t i = 0; i < list.n; i++) {
        if (mk_id_eq(&list.v[i].deployment, deployment))
            return true;
    }
    return false;
}

static int terms_check_plan(struct rotation_proposed *p, const struct mk_proposal_header *h)
{
    const struct mk_id outcome = rotation_outcome(&p->r);
    const struct mk_proposal_committees ending = rotation_ending(&p->r);
    bool same = mk_id_eq(&outcome, &p->terms.outcome) && ending.n == h->committees.n;

    for (size_t i = 0; same && i < ending.n; i++)
        same = terms_names(h->committees, &ending.v[i].deployment);
    if (same)
        return 0;
    return mk_fault(p->r.fault, MK_EREFUSED,
                    "its files lead to other deployments than it states, or it starts from other "
                    "files than this node's; agree to earlier rotations first");
}

/* Planning compares peers, and never signs. */
static struct rotation_keys terms_keys(const struct mk_peer *peers, size_t n, struct mk_arena *a)
{
    struct mk_key *v = mk_arena_take(a, (n + 1) * sizeof *v);

    for (size_t i = 0; i < n; i++)
        v[i].peer = peers[i];
    return (struct rotation_keys){v, n};
}

static void terms_report(void *arg, const char *event, enum rotation_step step, const char *text)
{
    (void)arg; /* notes are advice for the operator */
    (void)event;
    (void)step;
    (void)text;
}

static void terms_set_options(struct rotation_proposed *p, const struct mk_proposal_header *h)
{
    const struct rotation_terms *t = &p->terms;
    const char **retire = mk_arena_take(&p->arena, (t->retire.n + 1) * sizeof *retire);

    for (size_t i = 0; i < t->retire.n; i++)
        retire[i] = mk_arena_str(&p->arena, t->retire.v[i]).p;
    p->o.retire = retire;
    p->o.loader = &p->files.base.loader;
    p->o.before = rotation_bundle_path(&p->files, ROTATION_OLD, &p->arena);
    p->o.after = rotation_bundle_path(&p->files, ROTATION_NEW, &p->arena);
    p->o.keys = terms_keys(&h->proposer, 1, &p->arena);
    p->o.issuer_keys = terms_keys(t->offline.v, t->offline.n, &p->arena);
    p->o.lists_only = t->lists_only;
    p->o.grace_ms = t->grace_ms;
    p->o.report = terms_report;
}

int rotation_proposed_open(struct rotation_proposed *p, const struct mk_proposal_header *h,
                           struct mk_bytes terms, const struct rotation_texts *own,
                           struct mk_fault *reterr)
{
    const struct rotation_terms *t = &p->terms;
    int rv = mk_decode(&p->terms, &rotation_terms_type, terms, &p->arena, reterr);

    if (rv != 0)
        return rv;
    if (t->before.n == 0 || t->window_ms > ROTATION_WINDOW_MAX_MS ||
        t->grace_ms > TERMS_GRACE_MAX_MS)
        return mk_fault(reterr, MK_EMALFORMED, "it has no old file, or too long a window or grace");
    p->files = rotation_bundle_of(TERMS_FOLDER);
    p->files.texts[ROTATION_OLD] = own != NULL ? *own : t->before;
    p->files.texts[ROTATION_NEW] = t->after;
    terms_set_options(p, h);
    p->o.any_old_operator = own != NULL;
    rv = rotation_open(&p->r, &p->o);
    p->r.bundle = &p->files;
    p->r.journal =
        (struct rotation_journal){.started_ms = t->started_ms, .window_ms = t->window_ms};
    if (rv == 0)
        rv = rotation_plan_by_terms(&p->r, t);
    if (rv == 0)
        rv = terms_check_plan(p, h);
    return rv != 0 ? mk_fault_from(reterr, rv, p->r.fault, "%s", p->r.fault->text) : 0;
}

void rotation_proposed_close(struct rotation_proposed *p)
{
    rotation_close(&p->r, 0, NULL);
    mk_arena_done(&p->arena);
}
