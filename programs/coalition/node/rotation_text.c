/* rotation_text.c - what `host agree` shows of a rotation (proposal_texts.h). */
#include "host_additions.h"
#include "host_code.h"
#include "proposal_texts.h"

#include "host/rotation_kind.h"
#include "rotation/proposal.h"

#include <internal/json.h>
#include <internal/libc.h>
#include <mosaik/text.h>

#include <string.h>

static uint64_t rotation_text_started_ms(const struct present *p, const char *release)
{
    for (size_t i = 0; release != NULL && i < p->generations.n; i++) {
        if (strcmp(p->generations.v[i].folder, release) == 0)
            return p->generations.v[i].manifest.started_ms;
    }
    return 0;
}

/** The release that the node has written for that proposal, if it is complete; else NULL. */
static const struct rotation_release *
rotation_text_followed(const struct present *p, const struct mk_id *proposal, struct mk_arena *a)
{
    const char *name = mk_arena_printf(a, "proposal-%.16s", MK_HEX(proposal));

    for (size_t i = 0; i < p->generations.n; i++) {
        const struct generation *g = &p->generations.v[i];

        if (strcmp(mk_file_name(g->folder), name) == 0 &&
            g->manifest.stage.tag == rotation_stage_Complete)
            return &g->manifest;
    }
    return NULL;
}

struct rotation_text_code {
    const struct proposal_site *site;
    const struct present *present;
    struct mk_id deployment; /* of a committee that decides on the proposal */
};

/* The operator's node offers the module to the members of each such committee. */
static int rotation_text_explain_code(void *arg, struct mk_buf *text,
                                      const struct coa_organism_file *f, struct mk_fault *reterr)
{
    const struct rotation_text_code *x = arg;
    const struct proposal_site *s = x->site;
    const struct mk_str key_file = x->present->generations.node.key;
    struct mk_network *network = NULL;
    struct mk_code_sources from;
    struct mk_arena arena = {0};
    struct hosted_code code;
    struct mk_key key = {0};
    int rv = hosted_code_of(program_io(), &code, s->config, NULL, f, &arena) ? 0 : MK_EINVALID;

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

static int rotation_text_offer_founding(void *arg, struct mk_buf *code,
                                        const struct coa_component *added, struct mk_fault *reterr)
{
    const struct rotation_text_code *x = arg;
    const int rv = host_additions_offer(x->site, added, reterr);

    if (rv != 0)
        return rv;
    if (coa_code_of(NULL, added->organism->config.content) &&
        rotation_text_explain_code(arg, code, added->organism, reterr) != 0)
        return MK_ENOTFOUND;
    mk_buf_put(&x->site->additions->deployments, &added->reference.deployment,
               sizeof(struct mk_id));
    return 0;
}

/* The node may have taken the proposal while it had no data or no seat. The other members rely on
 * this owner's consent, so the node's check is repeated with what it knows now. */
static bool rotation_text_is_ahead(const struct proposal_site *s,
                                   const struct mk_proposal_record *r,
                                   const struct mk_proposal_committee *named)
{
    const struct mk_component_status *c = mk_peer_component(s->status, &named->deployment);

    return c != NULL && c->epoch < named->epoch && mk_component_votes(c) &&
           mk_component_lists(c, s->self) &&
           !rotation_kind_is_vouched_for(r, &(struct mk_roster){.peers = c->roster});
}

static int rotation_text_describe(const struct proposal_site *s, struct mk_buf *text,
                                  const struct mk_proposal_view *v, struct mk_bytes content,
                                  struct mk_fault *reterr)
{
    const struct mk_proposal_header *h = &v->record.header;
    struct rotation_owner owner = {s->loop, disk_loader()};
    struct mk_arena arena = {0};
    const char **files = mk_arena_take(&arena, (2 * h->committees.n + 1) * sizeof *files);
    struct mk_reference *running;
    const struct rotation_release *followed;
    struct present p;
    struct rotation_text_code code = {s, &p};
    size_t n = 0;
    int rv;

    (void)present_read(&p, s->config, NULL); /* it lists whatever it can read */
    running = mk_arena_take(&arena, (p.n + 1) * sizeof *running);
    for (size_t i = 0; i < p.n; i++)
        running[owner.n_running++] = p.v[i].reference;
    for (size_t i = 0; i < h->committees.n; i++) {
        const struct present_component *c = present_find(&p, &h->committees.v[i].deployment);

        if (c == NULL)
            continue;
        if (n == 0 && p.file != NULL)
            files[n++] = present_view(&p);
        files[n++] = c->file;
        code.deployment = c->deployment;
        owner.newest_ms = mk_max(owner.newest_ms, rotation_text_started_ms(&p, c->release));
    }
    followed = rotation_text_followed(&p, &v->hash, &arena);
    if (followed != NULL && followed->components.n > 0)
        code.deployment = followed->components.v[0].deployment;
    owner.has_followed = followed != NULL;
    owner.running = running;
    owner.status = s->status;
    owner.files = files;
    owner.hosts = p.hosts;
    owner.self = s->self;
    owner.explain_code = rotation_text_explain_code;
    owner.offer_founding = rotation_text_offer_founding;
    owner.arg = &code;
    rv = p.generations.node.releases.p == NULL
             ? mk_fault(reterr, MK_EINVALID, ROTATION_KIND_NO_RELEASES)
             : rotation_explain(&owner, text, h, content, reterr);
    for (size_t i = 0; rv == 0 && followed == NULL && i < h->committees.n; i++) {
        if (rotation_text_is_ahead(s, &v->record, &h->committees.v[i]))
            rv = mk_fault(reterr, MK_ESTALE,
                          "your node has not reached the proposal's epoch; try again after "
                          "`coalition committee NODE --wait`, and refuse it if this remains");
    }
    if (rv == 0 && s->additions->adopts_program)
        mk_buf_put_str(text, "What you have named with --program becomes your node's own program, "
                             "which needs a restart. It runs with all the rights of the node.\n");
    present_done(&p);
    mk_arena_done(&arena);
    return rv;
}

const struct proposal_text rotation_proposal_text = {
    .kind = &rotation_kind,
    .describe = rotation_text_describe,
    .afterwards = "Your node follows the rotation by itself. If the operator's `coalition rotate` "
                  "has stopped before it was complete, and had no --detach, they must repeat it.",
};
