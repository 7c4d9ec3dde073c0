/* rotation_kind.c - see rotation_kind.h. It connects clients/rotation to a node's directory. */
#include "host/rotation_kind.h"
#include "host/additions.h"
#include "host/code/code.h"

#include "rotation/proposal.h"

#include <internal/gather.h>
#include <internal/hosted.h>
#include <internal/libc.h>
#include <mosaik/text.h>

#include <string.h>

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
    return 0;
}

bool rotation_kind_is_vouched_for(const struct mk_proposal_record *r,
                                  const struct mk_roster *roster)
{
    return mk_proposal_count(r, roster) > (roster->peers.n - 1) / 2;
}

/* The others delete the old copy, so a member that is behind may never reach the named epoch. One
 * without a seat or data knows only the first roster, and leaves the check to them. Any other
 * relies on the consent of more members than may lie, since `host agree` checks it too. */
static bool rotation_kind_judges_epoch(const struct proposal_site *s,
                                       const struct mk_proposal_record *r,
                                       const struct mk_id *deployment)
{
    struct mk_hosted own;

    return mk_seating_is_done(s->node, &(struct mk_seating){{*deployment}, s->self}) &&
           mk_hosted_state(s->node, &own, deployment) &&
           !rotation_kind_is_vouched_for(r, own.roster);
}

static int rotation_kind_check(const struct proposal_site *s, const struct mk_proposal_record *r,
                               struct mk_fault *reterr)
{
    struct mk_proposal_header one = r->header;
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < r->header.committees.n; i++) {
        one.committees = (struct mk_proposal_committees){&r->header.committees.v[i], 1};
        if (rotation_kind_judges_epoch(s, r, &one.committees.v->deployment))
            rv = proposal_site_check_epochs(s, &one, reterr);
    }
    return rv;
}

struct rotation_kind_release {
    const struct proposal_site *site;
    const struct mk_id *proposal;
    const char *folder;
    struct mk_arena arena;
};

static bool rotation_kind_may_found(void *arg, const struct mk_reference *added)
{
    const struct rotation_kind_release *x = arg;

    return additions_allow(x->site, x->proposal, x->folder, added);
}

static bool rotation_kind_has_hosted(void *arg, const struct mk_reference *added)
{
    const struct rotation_kind_release *x = arg;

    return additions_is_known(proposal_site_present(x->site), added);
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

static bool rotation_kind_has_elsewhere(void *arg, const struct mk_id *deployment)
{
    const struct rotation_kind_release *x = arg;
    const struct present *p = proposal_site_present(x->site);
    const struct present_component *own = present_find(p, deployment);
    bool has = own != NULL && own->release == NULL;

    for (size_t k = 0; k < p->generations.n; k++) {
        const struct generation *g = &p->generations.v[k];

        for (size_t i = 0; i < g->manifest.components.n; i++)
            has |= mk_id_eq(&g->manifest.components.v[i].deployment, deployment) &&
                   strcmp(mk_file_name(g->folder), mk_file_name(x->folder)) != 0;
    }
    return has;
}

/* The node's files may be read again while a rotation runs the loop. */
static struct coa_contacts rotation_kind_copy_hosts(struct coa_contacts hosts, struct mk_arena *a)
{
    struct coa_contact *v = mk_arena_take(a, (hosts.n + 1) * sizeof *v);

    for (size_t i = 0; i < hosts.n; i++) {
        v[i] = hosts.v[i];
        v[i].name = mk_arena_str(a, v[i].name);
        v[i].address = mk_arena_str(a, v[i].address);
    }
    return (struct coa_contacts){v, hosts.n};
}

/** False: the node takes no releases. ret is lent from x. */
static bool rotation_kind_follower(struct rotation_kind_release *x, struct rotation_follower *ret)
{
    const struct proposal_site *s = x->site;
    const struct present *p = proposal_site_present(s);
    const struct coa_node_file *file = &p->generations.node;
    struct mk_arena *a = &x->arena;

    if (file->releases.p == NULL)
        return false;
    x->folder = mk_arena_printf(a, "%s/proposal-%.16s",
                                mk_files_beside(a, s->config, file->releases), MK_HEX(x->proposal));
    *ret = (struct rotation_follower){
        s->loop,
        s->node,
        x->folder,
        .allow_code = rotation_kind_allow_code,
        .may_found = rotation_kind_may_found,
        .has_hosted = rotation_kind_has_hosted,
        .has_elsewhere = rotation_kind_has_elsewhere,
        .arg = x,
        .hosts = rotation_kind_copy_hosts(p->hosts, a),
        .archive =
            mk_arena_printf(a, "%s/%.16s.chronicle",
                            mk_files_beside(a, s->config, MK_STR("archives")), MK_HEX(x->proposal)),
        .proposals = s->proposals};
    return true;
}

static void rotation_kind_follow(const struct proposal_site *s, const struct mk_proposal_view *v)
{
    struct rotation_kind_release x = {s, &v->hash};
    struct mk_fault said = {ROTATION_KIND_NO_RELEASES};
    struct mk_buf terms = {0}, update = {0};
    enum mk_proposal_state state = MK_PROPOSAL_OPEN;
    struct rotation_follower f;
    int rv = rotation_kind_follower(&x, &f) ? 0 : MK_EINVALID;

    if (rv == 0)
        rv = rotation_kind_read(s, &terms, v, &v->record.header.content, &said);
    if (rv == 0 && v->record.update.some)
        rv = rotation_kind_read(s, &update, v, &v->record.update.v.content, &said);
    if (rv == 0)
        rv = rotation_follow(&f, &state, &v->record, mk_buf_bytes(&terms), mk_buf_bytes(&update),
                             &said);
    if (rv == 0)
        mk_proposals_end(s->proposals, &v->hash, said.text);
    else if (rv == MK_ECONFLICT)
        mk_proposals_fail(s->proposals, &v->hash, said.text);
    else
        mk_proposals_report(s->proposals, &v->hash, state, said.text);
    mk_buf_done(&terms);
    mk_buf_done(&update);
    mk_arena_done(&x.arena);
}

static void rotation_kind_clean_up(const struct proposal_site *s, const struct mk_proposal_view *v)
{
    struct rotation_kind_release x = {s, &v->hash};
    struct rotation_follower f;
    struct mk_fault said = {{0}};

    if (rotation_kind_follower(&x, &f) && rotation_abandon(&f, &v->record, &said) != MK_ENOTFOUND)
        mk_proposals_note(s->proposals, &v->hash, said.text);
    mk_arena_done(&x.arena);
}

static bool rotation_kind_has_work(const struct mk_proposal_view *v)
{
    return v->record.decisions.n > 0 || v->record.update.some;
}

static void rotation_kind_work(const struct proposal_site *s, const struct mk_proposal_view *v)
{
    if (!rotation_kind_has_work(v))
        mk_proposals_note(s->proposals, &v->hash, "waits for the owners");
}

static void rotation_kind_work_slowly(const struct proposal_site *s,
                                      const struct mk_proposal_view *v)
{
    if (rotation_kind_has_work(v))
        rotation_kind_follow(s, v);
}

const struct proposal_kind rotation_kind = {
    .name = ROTATION_KIND,
    .summarise = rotation_kind_summarise,
    .check = rotation_kind_check,
    .work = rotation_kind_work,
    .work_slowly = rotation_kind_work_slowly,
    .clean_up = rotation_kind_clean_up,
};
