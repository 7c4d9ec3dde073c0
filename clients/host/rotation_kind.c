/* rotation_kind.c - see rotation_kind.h. It connects clients/rotation to a node's directory. */
#include "host/rotation_kind.h"
#include "host/additions.h"
#include "host/code/code.h"

#include "rotation/proposal.h"

#include <mosaik/text.h>

static int rotation_kind_summarise(const struct proposal_site *s, struct mk_buf *text,
                                   const struct mk_proposal_header *h, struct mk_fault *reterr)
{
    const struct present *p;
    size_t named = 0;

    if (h->body.n > 0 || h->content.size == 0)
        return mk_fault(reterr, MK_EMALFORMED, "a rotation has content, and no body");
    s->files->read_ns = 0; /* the last rotation may have brought its committees a moment ago */
    p = proposal_site_present(s);
    mk_buf_put_str(text, "a rotation");
    for (size_t i = 0; i < h->committees.n; i++) {
        const struct present_component *c = present_find(p, &h->committees.v[i].deployment);

        if (c != NULL)
            mk_buf_printf(text, "%s%s", named++ == 0 ? " of " : ", ", c->name);
    }
    return proposal_site_check_epochs(s, h, reterr);
}

struct rotation_kind_release {
    const struct proposal_site *site;
    const struct mk_id *proposal;
    const char *folder;
};

static bool rotation_kind_may_found(void *arg, const struct mk_reference *added)
{
    const struct rotation_kind_release *x = arg;

    return additions_allow(x->site, x->proposal, x->folder, added);
}

/* A longer chain stays, since the old deployment runs it until it has retired. */
static int rotation_kind_allow_code(void *arg, const struct coa_organism_file *f,
                                    struct mk_fault *reterr)
{
    const struct rotation_kind_release *x = arg;
    const char *config = x->site->config;
    struct code_subject subject;
    struct mk_arena arena = {0};
    struct mk_ids chain = {0};
    int rv = code_subject_of(&subject, f)
                 ? code_allowed(x->site->io, &chain, config, &subject, &arena, reterr)
                 : MK_EINVALID;

    if (rv == 0 && chain.n == 0)
        rv = code_allow(x->site->io, config, &subject, &subject.first, reterr);
    mk_arena_done(&arena);
    return rv;
}

static int rotation_kind_read(const struct proposal_site *s, struct mk_buf *text,
                              const struct mk_proposal_view *v, const struct mk_proposal_content *c,
                              struct mk_fault *reterr)
{
    const int rv = mk_proposals_read(s->proposals, text, &v->hash, c);

    return rv != 0 ? mk_fault(reterr, rv, "its content cannot be read: %s", mk_strerror(rv)) : 0;
}

static void rotation_kind_follow(const struct proposal_site *s, const struct mk_proposal_view *v)
{
    const struct mk_str releases = proposal_site_present(s)->generations.node.releases;
    struct rotation_kind_release release = {s, &v->hash};
    struct rotation_follower f = {s->loop, s->node, .allow_code = rotation_kind_allow_code,
                                  .may_found = rotation_kind_may_found, .arg = &release};
    struct mk_buf terms = {0}, update = {0};
    struct mk_arena arena = {0};
    struct mk_fault said = {ROTATION_KIND_NO_RELEASES};
    int rv = releases.p != NULL ? 0 : MK_EINVALID;

    if (rv == 0)
        rv = rotation_kind_read(s, &terms, v, &v->record.header.content, &said);
    if (rv == 0)
        rv = rotation_kind_read(s, &update, v, &v->record.update.v.content, &said);
    if (rv == 0) {
        f.folder = mk_arena_printf(&arena, "%s/proposal-%.16s",
                                   mk_files_beside(&arena, s->config, releases), MK_HEX(&v->hash));
        release.folder = f.folder;
        rv = rotation_follow(&f, &v->record.header, mk_buf_bytes(&terms), mk_buf_bytes(&update),
                             &said);
    }
    if (rv == 0)
        mk_proposals_end(s->proposals, &v->hash, said.text);
    else if (rv == MK_ECONFLICT)
        mk_proposals_end(s->proposals, &v->hash,
                         mk_arena_printf(&arena, MK_PROPOSAL_NOT_DONE "%s", said.text));
    else
        mk_proposals_note(s->proposals, &v->hash, said.text);
    mk_buf_done(&terms);
    mk_buf_done(&update);
    mk_arena_done(&arena);
}

static bool rotation_kind_has_work(const struct proposal_site *s, const struct mk_proposal_view *v)
{
    return mk_proposal_agreed_by(&v->record, s->self) && v->record.update.some;
}

static void rotation_kind_work(const struct proposal_site *s, const struct mk_proposal_view *v)
{
    if (!v->record.update.some)
        mk_proposals_note(s->proposals, &v->hash,
                          v->missing > 0 ? "waits for the owners"
                                         : "a quorum has agreed; waits for the operator to run or "
                                           "repeat `coalition rotate`");
    else if (!mk_proposal_agreed_by(&v->record, s->self))
        mk_proposals_note(s->proposals, &v->hash, "the rotation has begun without this node");
}

static void rotation_kind_work_slowly(const struct proposal_site *s,
                                      const struct mk_proposal_view *v)
{
    if (rotation_kind_has_work(s, v))
        rotation_kind_follow(s, v);
}

const struct proposal_kind rotation_kind = {
    .name = ROTATION_KIND,
    .summarise = rotation_kind_summarise,
    .work = rotation_kind_work,
    .work_slowly = rotation_kind_work_slowly,
};
