/* logs.c - what a member does for the two Chronicles of a detached rotation. */
#include "chronicle/audit.h"
#include "chronicle/member.h"
#include "rotation/following.h"

/** NULL: this node has no state of that side's Chronicle. */
static const struct chronicle_machine *
logs_machine(const struct following *x, struct mk_hosted *ret, const struct rotation_side *side)
{
    if (!x->p.r.republishes || !rotation_ships(side, COA_CHRONICLE) ||
        !mk_hosted_state(x->f->node, ret, &side->ids.modules[COA_CHRONICLE].module_id))
        return NULL;
    return mk_container_of(mk_machine_innermost(ret->machine), struct chronicle_machine, machine);
}

/* One at a time, so they keep their order. A member may write whatever the ACL says, so it submits
 * only what the proposer has signed. */
int rotation_append_entries(struct following *x)
{
    struct rotation *r = &x->p.r;
    struct mk_hosted own;
    const struct chronicle_machine *m = logs_machine(x, &own, &r->after);

    for (size_t i = 0; m != NULL && i < x->entries.n; i++) {
        struct chronicle_command c = {chronicle_command_Append};
        struct chronicle_draft *d = &c.u.append;

        if (mk_decode(d, &chronicle_draft_type, x->entries.v[i], &r->arena, NULL) != 0 ||
            !mk_peer_eq(&d->author, &x->record->header.proposer))
            return mk_fault(r->fault, MK_EREFUSED,
                            "refused a mandate: an entry is not the proposer's");
        if (chronicle_log_find(&m->log, &(struct chronicle_entry){
                                            .author = d->author,
                                            .author_nonce = d->author_nonce}) != CHRONICLE_NOWHERE)
            continue;
        mk_hosted_submit_unawaited(x->f->node, &m->log.module,
                                   mk_encode_in(&r->arena, &chronicle_command_type, &c));
        return mk_fault(r->fault, MK_ETIMEDOUT,
                        "appends the operator's entries to the new Chronicle");
    }
    return 0;
}

/* The loop runs between two files, so a long log does not hold up the node's members. */
static int logs_read(const struct chronicle_source *s, struct mk_buf *out, const char *path,
                     struct mk_fault *reterr)
{
    struct following *x = s->owner;
    const struct chronicle_machine *m;
    struct mk_buf scratch = {0};
    struct mk_bytes file = {0};
    struct mk_hosted own;

    rotation_pause(&x->p.r, 1);
    m = logs_machine(x, &own, &x->p.r.before);
    if (m != NULL)
        file = chronicle_machine_file(m, mk_str_of(path), &scratch);
    mk_buf_put(out, file.p, file.n);
    mk_buf_done(&scratch);
    return file.n > 0 ? 0 : mk_fault(reterr, MK_ENOTFOUND, "this member lacks %s", path);
}

int rotation_archive_own(struct following *x)
{
    const struct chronicle_source source = {logs_read, "this member", .loop = x->f->loop,
                                            .owner = x};
    struct rotation *r = &x->p.r;
    struct chronicle_trust trust;
    struct mk_hosted own;
    uint64_t size;
    int rv;

    if (logs_machine(x, &own, &r->before) == NULL)
        return 0;
    rv = chronicle_trust_open(&trust, &r->before.file, MK_BYTES(NULL, 0), &r->arena, r->fault);
    return rv != 0 ? rv : chronicle_copy_to(&trust, &source, &size, x->f->archive, r->fault);
}
