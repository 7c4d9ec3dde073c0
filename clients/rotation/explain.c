/* explain.c - a proposed rotation in words, for an owner (proposal.h).
 *
 * The old side is the owner's own file, and names of hosts are the owner's own. So the proposer
 * chooses only the new files, and whatever they change is shown. */
#include "rotation/internal.h"
#include "rotation/rosters.h"
#include "web/json.h"

#include <coalition/report.h>
#include <mosaik/roster.h>

#define EXPLAIN_ASK_MS 3000u
#define EXPLAIN_SKEW_MS 600000u

struct explaining {
    const struct rotation_owner *owner;
    struct rotation *r;
    struct mk_buf *out;
};

static const char *explain_peer(struct explaining *x, const struct mk_peer *peer)
{
    const struct coa_contact *c = coa_contacts_find(x->owner->hosts, peer);

    if (c == NULL)
        return mk_arena_printf(&x->r->arena, "%s", MK_HEX(peer));
    return rotation_host_name(x->owner->hosts, peer, &x->r->arena);
}

static void explain_diff(struct explaining *x)
{
    struct mk_buf text = {0};
    json_t *diff, *change;
    size_t i;

    coa_file_diff(&text, &x->r->before.file, &x->r->after.file);
    diff = web_parse(mk_buf_bytes(&text), NULL);
    mk_buf_put_str(x->out, "Compared with this node's files:\n");
    json_array_foreach(json_object_get(diff, "rotations"), i, change)
    {
        mk_buf_printf(x->out, "  %s: %s\n", web_get_text(change, "kind"),
                      web_get_text(change, "component"));
    }
    if (x->r->republishes)
        mk_buf_put_str(x->out,
                       "  the fingerprint changes, so integrators need the new handshake\n");
    json_decref(diff);
    mk_buf_done(&text);
}

/* --- who takes part --------------------------------------------------------------------------- */

static void explain_operator(struct explaining *x, const struct mk_opt_peer *before,
                             const struct mk_opt_peer *after)
{
    if (after->some && !(before != NULL && before->some && mk_peer_eq(&before->v, &after->v)))
        mk_buf_printf(x->out, "  operator: %s%s\n", explain_peer(x, &after->v),
                      before != NULL ? " (CHANGED)" : "");
}

/** present: NULL if it replaces nothing. */
static void explain_hosts(struct explaining *x, const struct mk_reference *new,
                          const struct rotation_roster *present)
{
    const struct mk_peers *peers = &new->roster.peers;

    for (size_t i = 0; i < peers->n; i++) {
        const bool joins =
            present != NULL && coa_contacts_find(present->members, &peers->v[i]) == NULL;

        mk_buf_printf(x->out, "%s%s%s", i == 0 ? "  hosts: " : ", ", explain_peer(x, &peers->v[i]),
                      joins ? " (NEW)" : "");
    }
    mk_buf_printf(x->out, "; trust: %s%s\n", mk_trust_name(&new->trust),
                  present != NULL && new->trust.rule < present->trust ? " (LOWER than now)" : "");
    for (size_t i = 0; present != NULL && i < present->members.n; i++) {
        if (!mk_roster_has(&new->roster, &present->members.v[i].peer))
            mk_buf_printf(x->out, "  NO LONGER a host: %s\n",
                          explain_peer(x, &present->members.v[i].peer));
    }
    if (present != NULL && !present->confirmed)
        mk_buf_put_str(x->out, "  (too few present hosts answered to confirm this comparison)\n");
}

/** Its only list of peers; NULL if it has none, or several. */
static const struct mk_peer_list *explain_list_of(const struct mk_acl_composition *acl)
{
    const struct mk_peer_list *found = NULL;

    for (size_t i = 0; i < acl->clauses.n; i++) {
        if (acl->clauses.v[i].tag == mk_acl_clause_PeerList && found != NULL)
            return NULL;
        if (acl->clauses.v[i].tag == mk_acl_clause_PeerList)
            found = &acl->clauses.v[i].u.peer_list.peers;
    }
    return found;
}

static void explain_peers(struct explaining *x, const char *what, const struct mk_peer_list *these,
                          const struct mk_peer_list *except)
{
    for (size_t i = 0; i < these->n; i++) {
        if (!mk_peer_among(&these->v[i], except->v, except->n) &&
            !rotation_is_placeholder(&these->v[i]))
            mk_buf_printf(x->out, "  %s: %s\n", what, explain_peer(x, &these->v[i]));
    }
}

static void explain_clauses(struct explaining *x, const char *what,
                            const struct mk_acl_composition *these,
                            const struct mk_acl_composition *except)
{
    const bool lists = explain_list_of(these) != NULL && explain_list_of(except) != NULL;
    struct mk_arena *a = &x->r->arena;

    for (size_t i = 0; i < these->clauses.n; i++) {
        const struct mk_acl_clause *c = &these->clauses.v[i];
        const struct mk_bytes encoded = mk_encode_in(a, &mk_acl_clause_type, c);
        bool common = lists && c->tag == mk_acl_clause_PeerList;

        for (size_t k = 0; !common && k < except->clauses.n; k++)
            common =
                mk_bytes_eq(encoded, mk_encode_in(a, &mk_acl_clause_type, &except->clauses.v[k]));
        if (common)
            continue;
        mk_buf_printf(x->out, "  %s: ", what);
        mk_print_json(x->out, &mk_acl_clause_type, c);
        mk_buf_put_u8(x->out, '\n');
    }
}

static void explain_acl(struct explaining *x, const struct mk_acl_composition *old,
                        const struct mk_acl_composition *new)
{
    static const struct mk_acl_composition open;

    old = old != NULL ? old : &open;
    new = new != NULL ? new : &open;
    if (explain_list_of(old) != NULL && explain_list_of(new) != NULL) {
        explain_peers(x, "admits", explain_list_of(new), explain_list_of(old));
        explain_peers(x, "no longer admits", explain_list_of(old), explain_list_of(new));
    }
    explain_clauses(x, "its ACL gains", new, old);
    explain_clauses(x, "its ACL loses", old, new);
}

/* These rosters are part of no id, and `diff` does not compare them. */
static void explain_issuers(struct explaining *x, const struct coa_foreign_issuers *old,
                            const struct coa_foreign_issuers *new)
{
    for (size_t i = 0; i < new->n; i++) {
        const struct coa_foreign_issuer *n = &new->v[i];
        const char *signers = rotation_committee_text(n->committee, &x->r->arena);
        bool same = false;

        for (const struct coa_foreign_issuer *o = old->v; o != NULL && o < old->v + old->n; o++)
            same |= mk_id_eq(&o->root, &n->root) && o->trust.rule == n->trust.rule &&
                    o->operator.some == n->operator.some &&(
                        !o->operator.some || mk_peer_eq(&o->operator.v, &n->operator.v)) &&
                    strcmp(rotation_committee_text(o->committee, &x->r->arena), signers) == 0;
        if (same)
            continue;
        mk_buf_printf(x->out, "Tickets of the root %s get other signers:\n", MK_HEX(&n->root));
        for (size_t k = 0; k < n->committee.n; k++)
            mk_buf_printf(x->out, "  signer: %s\n", explain_peer(x, &n->committee.v[k].peer));
        explain_operator(x, NULL, &n->operator);
    }
}

/* --- each part -------------------------------------------------------------------------------- */

static const char *explain_fate(const struct rotation_move *m)
{
    const struct coa_component *old = m->ends ? &m->change.before->component : NULL;

    if (old == NULL)
        return "starts as a new deployment";
    if (!m->starts)
        return "ENDS without a successor, and its data is LOST";
    if (m->carries)
        return "is deployed again, and its data is kept; writes pause during the cutover";
    if (old->is_module && old->kind == COA_CHRONICLE)
        return "is deployed again, and continues the old log";
    if (old->is_module && old->kind == COA_ATLAS)
        return "is deployed again; hosts that stay carry its cards over";
    return "is deployed again and starts EMPTY: its data is LOST";
}

/** old may be NULL. */
static void explain_successor(struct explaining *x, const struct coa_part *old,
                              const struct coa_part *new, const struct rotation_roster *present)
{
    static const struct coa_foreign_issuers none;
    const struct coa_organism_file *was = old != NULL ? old->component.organism : NULL;
    const struct coa_organism_file *is = new->component.organism;

    explain_operator(x, old != NULL ? &old->ref.operator: NULL, &new->ref.operator);
    explain_hosts(x, &new->component.reference, present);
    if (was != NULL && is != NULL && !mk_bytes_eq(was->config.content, is->config.content))
        mk_buf_put_str(x->out, "  its [content] CHANGES\n");
    explain_acl(x, old != NULL ? old->component.reference.acl : NULL, new->component.reference.acl);
    if (is != NULL)
        explain_issuers(x, was != NULL ? &was->foreign : &none, &is->foreign);
}

static void explain_listed(struct explaining *x, const struct coa_part *old,
                           const struct coa_part *new)
{
    const struct mk_opt_peer *was = &old->ref.operator, * is = & new->ref.operator;

    if (old->ref.deployment.some != new->ref.deployment.some ||
        (new->ref.deployment.some && !mk_id_eq(&old->ref.deployment.v, &new->ref.deployment.v))) {
        mk_buf_printf(x->out, "%s is listed with ANOTHER file than this node has, or with none\n",
                      old->ref.role.p);
        if (new->ref.deployment.some)
            explain_hosts(x, &new->component.reference, NULL);
    }
    if (is->some && !(was->some && mk_peer_eq(&was->v, &is->v)))
        mk_buf_printf(x->out, "%s is listed with ANOTHER operator: %s\n", old->ref.role.p,
                      explain_peer(x, &is->v));
}

static void explain_move(struct explaining *x, const struct rotation_move *m,
                         const struct rotation_roster *present)
{
    const struct coa_part *old = m->change.before, *new = m->change.after;
    const struct coa_part *named = old != NULL ? old : new;

    if (named == NULL)
        return;
    if (m->starts || m->ends) {
        mk_buf_printf(x->out, "%s %s\n", named->ref.role.p, explain_fate(m));
    } else if (old == NULL) {
        mk_buf_printf(x->out, "%s is listed, with the stable id %s\n", named->ref.role.p,
                      MK_HEX(&named->ref.stable_id));
        explain_operator(x, NULL, &named->ref.operator);
    } else if (new == NULL) {
        mk_buf_printf(x->out, "%s is no longer listed, but keeps running\n", named->ref.role.p);
    } else {
        explain_listed(x, old, new);
    }
    if (new != NULL && m->starts)
        explain_successor(x, old, new, present);
}

static int explain_moves(struct explaining *x)
{
    struct rotation *r = x->r;
    struct rotation_roster *present =
        mk_arena_take(&r->arena, (rotation_ending(r).n + 1) * sizeof *present);
    size_t n = 0;
    int rv;

    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if (m->ends)
            present[n++].of = &m->change.before->component.reference;
    }
    rv = rotation_ask_rosters(x->owner->loop, present, n, x->owner->hosts, EXPLAIN_ASK_MS,
                              &r->arena, r->fault);
    for (const struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++)
        explain_move(x, m, m->ends ? present++ : NULL);
    if (rotation_starts_signers(r)) {
        mk_buf_put_str(x->out, "The ticket issuer gets a new root\n");
        explain_hosts(x, &r->after.issuer, NULL);
    }
    if (r->before.file.alone == NULL)
        explain_issuers(x, &r->before.file.foreign, &r->after.file.foreign);
    return rv;
}

static int explain_all(struct explaining *x, const struct mk_proposal_header *h,
                       const struct rotation_terms *t)
{
    struct rotation *r = x->r;
    int rv;

    /* The date orders a node's releases, and shows whether a disk was lost since. */
    if (t->started_ms > mk_wall_ms(x->owner->loop) + EXPLAIN_SKEW_MS ||
        t->started_ms <= x->owner->newest_ms)
        return mk_fault(r->fault, MK_EREFUSED,
                        "it is dated in the future, or before this node's last rotation; compare "
                        "this host's clock with the operator's");
    mk_buf_printf(x->out, "Its operator %s proposes to %s %s.\n", explain_peer(x, &h->proposer),
                  r->after.path != NULL ? "rotate" : "END", r->before.file.config.instance_name.p);
    if (r->after.path != NULL)
        explain_diff(x);
    rv = explain_moves(x);
    mk_buf_printf(x->out,
                  "The window is %s. After it, your node signs the retirement of the old "
                  "deployments%s.\nYour node keeps its own program and settings.\n",
                  rotation_duration(&r->arena, t->window_ms),
                  r->starts ? ", but only if their successors run or are ready to" : "");
    return rv;
}

/** The same with one of the owner's files as the old side. */
static int explain_from(const struct rotation_owner *owner, struct mk_buf *out,
                        const struct mk_proposal_header *h, struct mk_bytes terms, const char *file,
                        struct mk_fault *reterr)
{
    struct rotation_proposed p = {.o.loop = owner->loop};
    struct rotation_texts own;
    int rv = rotation_texts_gather(&own, file, owner->loader, &p.arena, reterr);

    if (rv == 0)
        rv = rotation_proposed_open(&p, h, terms, &own, reterr);
    if (rv == 0) {
        rv = explain_all(&(struct explaining){owner, &p.r, out}, h, &p.terms);
        if (rv != 0)
            mk_fault(reterr, rv, "%s", p.r.fault->text);
    }
    rotation_proposed_close(&p);
    return rv;
}

static bool explain_is_organism_file(const struct rotation_owner *owner, const char *path)
{
    struct coa_coalition_file f;
    const bool alone = coa_file_open(&f, path, owner->loader, NULL) == 0 && f.alone != NULL;

    coa_coalition_file_done(&f);
    return alone;
}

/* A node plans from the proposer's old files. So those must give the same plan as the owner's. */
int rotation_explain(const struct rotation_owner *owner, struct mk_buf *out,
                     const struct mk_proposal_header *h, struct mk_bytes terms,
                     struct mk_fault *reterr)
{
    struct rotation_proposed p = {.o.loop = owner->loop};
    int rv = rotation_proposed_open(&p, h, terms, NULL, reterr);
    const bool alone = p.r.before.file.alone != NULL;
    const size_t start = out->n;

    rotation_proposed_close(&p);
    if (rv != 0)
        return rv;
    rv = mk_fault(reterr, MK_EREFUSED,
                  "this node's present files do not describe what it replaces; agree to earlier "
                  "rotations first, or copy its folder into `releases`");
    for (const char *const *file = owner->files; rv != 0 && *file != NULL; file++) {
        out->n = start;
        if (explain_is_organism_file(owner, *file) == alone)
            rv = explain_from(owner, out, h, terms, *file, reterr);
    }
    return rv;
}
