/* parts.c - see parts.h. */
#include "broker/parts.h"
#include "broker/prompt.h"

/* NULL for the type or the id accepts any. */
static const struct coa_component *parts_lookup(const struct broker_parts *p, const char *type,
                                                const struct mk_id *stable_id)
{
    for (const struct coa_component *c = p->all; c < p->all + p->n_all; c++) {
        if (c->organism != NULL && c->organism->content != NULL && c->reference.has_version0 &&
            (type == NULL || mk_str_is(c->organism->content_type, type)) &&
            (stable_id == NULL || mk_id_eq(&c->reference.stable_id, stable_id)))
            return c;
    }
    return NULL;
}

static void parts_place(struct broker_parts *p, const struct span_member *m)
{
    const struct coa_component *c = parts_lookup(p, NULL, &m->stable_id);

    if (m->role == SPAN_JUDGE) {
        p->unseal = parts_lookup(p, "unseal", &m->stable_id);
    } else if (m->role == SPAN_MARKET) {
        p->market = parts_lookup(p, "market", &m->stable_id);
    } else if (m->role == SPAN_VOICE && c != NULL && c->reference.roster.peers.n == 1) {
        size_t seat = broker_seat_of(p->content, c->reference.roster.peers.v);

        if (seat < p->content->workers.n)
            p->workers[seat] = c;
    }
}

static int parts_missing(const char *what, struct mk_fault *reterr)
{
    mk_fault(reterr, MK_EINVALID,
             "the coalition has no %s with its `config` and `committee`; `coalition broker new` "
             "writes a complete one",
             what);
    return MK_EINVALID;
}

static int parts_check_sizes(const struct broker_parts *p, struct mk_fault *reterr)
{
    const struct zipnet_content *zipnet = p->zipnet->organism->content;
    size_t prompt = broker_prompt_room(zipnet->payload, p->content->workers.n);
    size_t answer = broker_answer_room(zipnet->places);

    if (p->content->prompt_bytes > prompt || p->content->answer_bytes > answer)
        return mk_fault(
            reterr, MK_EINVALID,
            "with this zipnet, prompt_bytes is at most %zu and answer_bytes at most %zu", prompt,
            answer);
    return 0;
}

int broker_parts_find(struct broker_parts *ret, const struct coa_coalition_file *file,
                      const struct mk_id *stable_id, struct mk_arena *arena,
                      struct mk_fault *reterr)
{
    const struct unseal_content *unseal;
    struct broker_parts p = {file};
    struct coa_coalition_ids ids;
    struct coa_component *all;

    coa_coalition_derive(&file->config, &ids, NULL);
    p.n_all = coa_file_components(file, &ids, &all, arena);
    p.all = all;
    p.broker = parts_lookup(&p, "broker", stable_id);
    if (p.broker == NULL)
        return parts_missing("broker", reterr);
    p.content = p.broker->organism->content;
    for (size_t i = 0; i < p.content->frame.members.n; i++)
        parts_place(&p, &p.content->frame.members.v[i]);
    if (p.unseal == NULL || p.market == NULL)
        return parts_missing(p.unseal == NULL ? "unseal" : "market", reterr);
    unseal = p.unseal->organism->content;
    p.zipnet = parts_lookup(&p, "zipnet", &unseal->zipnet.stable_id);
    if (p.zipnet == NULL)
        return parts_missing("zipnet", reterr);
    for (size_t i = 0; i < p.content->workers.n; i++)
        if (p.workers[i] == NULL)
            return parts_missing("worker for each peer of `workers`", reterr);
    if (parts_check_sizes(&p, reterr) != 0)
        return MK_EINVALID;
    *ret = p;
    return 0;
}

int broker_parts_connect(const struct broker_parts *p, struct mk_network **ret, struct mk_env *loop,
                         const struct mk_key *key, struct mk_fault *reterr)
{
    int rv = mk_network_open(loop, ret, &(struct mk_network_options){.key = key}, reterr);

    for (size_t i = 0; rv == 0 && i < p->file->peers.n; i++)
        mk_network_hint(*ret, p->file->peers.v[i].address, NULL);
    return rv;
}

struct lattice_source broker_source_of(const struct coa_component *c)
{
    return (struct lattice_source){c->reference.stable_id, c->reference.deployment,
                                   c->reference.operator_.v};
}
