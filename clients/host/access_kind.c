/* access_kind.c - see access_kind.h. */
#include "host/access_kind.h"
#include "host/host_change.h"

#include <mosaik/text.h>

struct mk_proposal_record access_kind_sign(const struct mk_id *deployment,
                                           const struct mk_access_change *c,
                                           const struct mk_key *proposer, uint64_t now_ms,
                                           struct mk_arena *a)
{
    const struct mk_proposal_committee committee = {*deployment};
    const struct mk_proposal_header h = {
        .kind = mk_str_of(access_kind.name),
        .expires_ms = now_ms + HOST_CHANGE_DAYS * MK_PROPOSAL_DAY_MS,
        .committees = {mk_arena_copy(a, &committee, sizeof committee), 1},
        .body = mk_encode_in(a, &mk_access_change_type, c)};

    return mk_proposal_sign(&h, proposer);
}

int access_kind_read(struct mk_access_change *ret, const struct mk_proposal_header *h,
                     struct mk_arena *a, struct mk_fault *reterr)
{
    int rv;

    if (!mk_str_is(h->kind, access_kind.name) || h->committees.n != 1 || h->content.size > 0)
        return mk_fault(reterr, MK_EMALFORMED,
                        "a change of writers names one committee, and has no content");
    rv = mk_decode(ret, &mk_access_change_type, h->body, a, reterr);
    return rv != 0 ? rv : mk_access_change_verify(ret, reterr);
}

static void access_put_keys(struct mk_buf *out, size_t start, const char *verb,
                            struct mk_access_keys keys)
{
    const char *before = out->n > start ? ", and " : "";

    if (keys.n == 1)
        mk_buf_printf(out, "%s%s the writer %.16s", before, verb, MK_HEX(keys.v));
    else if (keys.n > 1)
        mk_buf_printf(out, "%s%s %zu writers", before, verb, keys.n);
}

void access_kind_put_summary(struct mk_buf *out, const struct mk_access_change *c,
                             const char *component)
{
    const size_t start = out->n;

    if (c->next_operator.some)
        mk_buf_printf(out, "make %.16s the operator", MK_HEX(&c->next_operator.v));
    access_put_keys(out, start, "admit", c->admit);
    access_put_keys(out, start, "exclude", c->exclude);
    mk_buf_printf(out, " in %s", component);
}

static int access_summarise(const struct proposal_site *s, struct mk_buf *out,
                            const struct mk_proposal_header *h, struct mk_fault *reterr)
{
    struct mk_access_change c = {0};
    struct mk_arena arena = {0};
    const char *name = NULL;
    uint64_t version = 0;
    int rv = access_kind_read(&c, h, &arena, reterr);

    /* Consent to a change of a future version could undo the changes before that version. */
    if (rv == 0 && (!mk_hosted_access(s->node, &name, &version, &h->committees.v[0].deployment) ||
                    c.version > version))
        rv = mk_fault(reterr, MK_ENOTLEADER, "this node has not reached the change's version");
    if (rv == 0)
        access_kind_put_summary(out, &c, name);
    mk_arena_done(&arena);
    return rv;
}

static void access_work(const struct proposal_site *s, const struct mk_proposal_view *v)
{
    const struct mk_proposal_header *h = &v->record.header;
    struct mk_access_change c = {0};
    struct mk_arena arena = {0};
    struct mk_fault why = {{0}};
    const int rv =
        access_kind_read(&c, h, &arena, &why) != 0
            ? MK_EREFUSED
            : mk_gather_access(s->node, &h->committees.v[0].deployment, &c, &v->record, &why);

    if (rv == MK_EEXISTS)
        mk_proposals_end(s->proposals, &v->hash, "the change is made");
    else if (rv == MK_ESTALE || rv == MK_EREFUSED)
        mk_proposals_fail(s->proposals, &v->hash, why.text);
    else if (rv == 0 || rv == MK_ENOTSUP || mk_proposal_agreed_by(&v->record, s->self))
        mk_proposals_note(s->proposals, &v->hash,
                          rv == 0 ? "the members have signed, and the change is under way"
                                  : why.text);
    mk_arena_done(&arena);
}

const struct proposal_kind access_kind = {
    .name = "access", .summarise = access_summarise, .work = access_work};
