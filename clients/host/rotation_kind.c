/* rotation_kind.c - see rotation_kind.h. It connects clients/rotation to a node's directory. */
#include "rotation_kind.h"
#include "host_additions.h"
#include "host_code.h"
#include "program.h"
#include "target.h"

#include "rotation/proposal.h"

#include <mosaik/loop.h>
#include <mosaik/text.h>

#include <string.h>

#define ROTATION_KIND_NO_RELEASES                                                             \
    "this node takes no rotations; add releases = \"releases\" at the top of its node file, " \
    "and restart it"

static const struct present_component *rotation_kind_find(const struct present *p,
                                                          const struct mk_id *deployment)
{
    for (size_t i = 0; i < p->n; i++) {
        if (mk_id_eq(&p->v[i].deployment, deployment))
            return &p->v[i];
    }
    return NULL;
}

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
        const struct present_component *c = rotation_kind_find(p, &h->committees.v[i].deployment);

        if (c != NULL)
            mk_buf_printf(text, "%s%s", named++ == 0 ? " of " : ", ", c->name);
    }
    return proposal_site_check_epochs(s, h, reterr);
}

static uint64_t rotation_kind_started_ms(const struct present *p, const char *release)
{
    for (size_t i = 0; release != NULL && i < p->generations.n; i++) {
        if (strcmp(p->generations.v[i].folder, release) == 0)
            return p->generations.v[i].manifest.started_ms;
    }
    return 0;
}

struct rotation_kind_code {
    const struct proposal_site *site;
    const struct present *present;
    struct mk_id deployment; /* of a committee that decides on the proposal */
};

/* The operator's node offers the module to the members of each such committee. */
static int rotation_kind_explain_code(void *arg, struct mk_buf *text,
                                      const struct coa_organism_file *f, struct mk_fault *reterr)
{
    const struct rotation_kind_code *x = arg;
    const struct proposal_site *s = x->site;
    const struct mk_str key_file = x->present->generations.node.key;
    struct mk_network *network = NULL;
    struct mk_code_sources from;
    struct mk_arena arena = {0};
    struct hosted_code code;
    struct mk_key key = {0};
    int rv = hosted_code_of(&code, s->config, NULL, f, &arena) ? 0 : MK_EINVALID;

    if (rv == 0)
        rv = load_key(&key, mk_files_beside(&arena, s->config, key_file), reterr);
    if (rv == 0)
        rv = mk_network_open(s->loop, &network, &(struct mk_network_options){0}, reterr);
    if (rv == 0) {
        code.hosts = x->present->hosts;
        code.deployment = x->deployment;
        from = hosted_code_sources(&code, network, &arena);
        from.as = &key;
        rv = host_code_explain(text, &code, &from, reterr);
    }
    mk_network_close(network);
    mk_key_done(&key);
    mk_arena_done(&arena);
    return rv;
}

static int rotation_kind_offer_founding(void *arg, struct mk_buf *code,
                                        const struct coa_component *added, struct mk_fault *reterr)
{
    const struct rotation_kind_code *x = arg;
    const int rv = host_additions_offer(x->site, added, reterr);

    if (rv != 0)
        return rv;
    if (coa_code_of(NULL, added->organism->config.content) &&
        rotation_kind_explain_code(arg, code, added->organism, reterr) != 0)
        return MK_ENOTFOUND;
    mk_buf_put(&x->site->additions->deployments, &added->reference.deployment,
               sizeof(struct mk_id));
    return 0;
}

struct rotation_kind_release {
    const struct proposal_site *site;
    const struct mk_id *proposal;
    const char *folder;
};

static bool rotation_kind_may_found(void *arg, const struct mk_reference *added)
{
    const struct rotation_kind_release *x = arg;

    return host_additions_allow(x->site, x->proposal, x->folder, added);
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
    int rv = code_subject_of(&subject, f) ? code_allowed(&chain, config, &subject, &arena, reterr)
                                          : MK_EINVALID;

    if (rv == 0 && chain.n == 0)
        rv = code_allow(config, &subject, &subject.first, reterr);
    mk_arena_done(&arena);
    return rv;
}

static int rotation_kind_describe(const struct proposal_site *s, struct mk_buf *text,
                                  const struct mk_proposal_view *v, struct mk_bytes content,
                                  struct mk_fault *reterr)
{
    const struct mk_proposal_header *h = &v->record.header;
    struct rotation_owner owner = {s->loop, disk_loader()};
    struct mk_arena arena = {0};
    const char **files = mk_arena_take(&arena, (2 * h->committees.n + 1) * sizeof *files);
    struct mk_reference *running;
    struct present p;
    struct rotation_kind_code code = {s, &p};
    size_t n = 0;
    int rv;

    present_read(&p, s->config, NULL); /* it lists whatever it can read */
    running = mk_arena_take(&arena, (p.n + 1) * sizeof *running);
    for (size_t i = 0; i < p.n; i++)
        running[owner.n_running++] = p.v[i].reference;
    for (size_t i = 0; i < h->committees.n; i++) {
        const struct present_component *c = rotation_kind_find(&p, &h->committees.v[i].deployment);

        if (c == NULL)
            continue;
        if (n == 0 && p.file != NULL)
            files[n++] = present_view(&p);
        files[n++] = c->file;
        code.deployment = c->deployment;
        owner.newest_ms = mk_max(owner.newest_ms, rotation_kind_started_ms(&p, c->release));
    }
    owner.running = running;
    owner.files = files;
    owner.hosts = p.hosts;
    owner.self = s->self;
    owner.explain_code = rotation_kind_explain_code;
    owner.offer_founding = rotation_kind_offer_founding;
    owner.arg = &code;
    rv = p.generations.node.releases.p == NULL
             ? mk_fault(reterr, MK_EINVALID, ROTATION_KIND_NO_RELEASES)
             : rotation_explain(&owner, text, h, content, reterr);
    if (rv == 0 && s->additions->adopts_program)
        mk_buf_put_str(text, "What you have named with --program becomes your node's own program, "
                             "which needs a restart. It runs with all the rights of the node.\n");
    present_done(&p);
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
    .describe = rotation_kind_describe,
    .work = rotation_kind_work,
    .work_slowly = rotation_kind_work_slowly,
    .afterwards = "Your node follows the rotation by itself. If the operator's `coalition rotate` "
                  "has stopped before it was complete, they must repeat it.",
};
