/* evidence_page.c - one exhibit for a run of a stream's commits (mosaik/evidence.h).
 *
 * The stream is followed from the commit before the page. Its first commit is kept whole, every
 * later one as a link, until a certified head at or behind the page's last commit is reached.
 * Members keep their newest certificate alone, so a page that lies further back than an exhibit
 * reaches cannot be proven. */
#include "node/evidence.h"

struct page {
    struct mk_bond_part part;
    struct mk_bond *bond;
    struct mk_follow *follow;
    const struct mk_evidence_surface *surface;
    uint64_t first, last;
    struct mk_exhibit exhibit;
    struct mk_buf payload, links;
    struct mk_buf encoded; /* the result */
    struct mk_wait wait;
};

static void page_end(struct page *p, int status)
{
    if (!p->wait.done)
        p->wait = (struct mk_wait){.done = true, .status = status};
    mk_follow_close(p->follow);
    p->follow = NULL;
}

static int page_begin(struct page *p, struct mk_bytes payload, bool marker)
{
    struct mk_exhibit *e = &p->exhibit;

    mk_buf_put(&p->payload, payload.p, payload.n);
    *e = (struct mk_exhibit){.pointer.commit = *mk_follow_hash(p->follow),
                             .index = p->first,
                             .before = *mk_follow_before(p->follow),
                             .marker = marker,
                             .payload = mk_buf_bytes(&p->payload)};
    return mk_evidence_clock(p->surface, p->first, marker, payload, &e->pointer.clock);
}

static void page_finish(struct page *p, const struct mk_certificate *c)
{
    struct mk_arena arena = {0};

    p->exhibit.between =
        (struct mk_evidence_links){(const void *)p->links.p, c->head.index - p->first};
    mk_exhibit_certify(&p->exhibit, p->bond, c, &arena);
    mk_encode(&p->encoded, &mk_large_exhibit_type, &p->exhibit);
    mk_arena_done(&arena);
    mk_bond_remember(p->bond, false);
    page_end(p, 0);
}

static void page_commit(struct mk_follow *f, uint64_t index, struct mk_bytes payload, bool marker)
{
    struct page *p = mk_follow_owner(f);
    const struct mk_certificate *c = mk_follow_certificate(f);
    struct mk_chain_link link = mk_delivered_link(f, p->surface->spec, payload, marker);
    int rv = 0;

    if (index < p->first)
        return;
    if (index == p->first)
        rv = mk_follow_is_erased(f) ? MK_ENOTFOUND : page_begin(p, payload, marker);
    else if (p->exhibit.index == 0 || index != p->first + 1 + p->links.n / sizeof link)
        rv = MK_ENOTFOUND;
    else
        mk_buf_put(&p->links, &link, sizeof link);
    if (rv == 0 && c->head.index - p->first > MK_EVIDENCE_LINKS_MAX)
        rv = MK_ELIMIT;
    if (rv != 0)
        page_end(p, rv);
    else if (index == c->head.index && index >= p->last)
        page_finish(p, c);
}

static void page_failed(struct mk_follow *f, int status, const struct mk_fault *fault)
{
    (void)fault;
    page_end(mk_follow_owner(f), status);
}

static void page_rebind(struct mk_bond_part *part)
{
    static const struct mk_follow_cbs cbs = {.commit = page_commit, .failed = page_failed};
    struct page *p = mk_container_of(part, struct page, part);
    struct mk_follow_options o = {.from = mk_from_After,
                                  .after.index = p->first - 1}; /* whatever its hash is */
    int rv = MK_ESTALE; /* another deployment: its indices are not those that were asked for */

    if (p->follow == NULL && !p->wait.done)
        rv = mk_bond_follow(p->bond, &p->follow, p->surface->spec, o, &cbs, p);
    if (rv != 0)
        page_end(p, rv);
}

static void page_unbound(struct mk_bond_part *part, int status, const struct mk_fault *fault)
{
    (void)fault;
    page_end(mk_container_of(part, struct page, part), status);
}

int mk_evidence_page_wait(struct mk_bond *b, const struct mk_evidence_surface *s, uint64_t first,
                          uint64_t last, uint32_t timeout_ms, struct mk_exhibit *ret,
                          struct mk_arena *a)
{
    struct page p = {.part = {.rebind = page_rebind, .end = page_unbound},
                     .bond = b,
                     .surface = s,
                     .first = first,
                     .last = last};
    int rv;

    if (s->spec->kind != MK_SURFACE_STREAM || first == 0 || last < first)
        return MK_EINVALID;
    if (last - first > MK_EVIDENCE_LINKS_MAX)
        return MK_ELIMIT;
    if (b->state == MK_BOND_FAILED)
        return b->error;
    mk_list_add_tail(&b->parts, &p.part.node);
    if (b->bound)
        page_rebind(&p.part);
    mk_loop_run_until(b->network->env, mk_wait_done, &p.wait, timeout_ms);
    page_end(&p, MK_ETIMEDOUT);
    mk_list_del(&p.part.node);
    rv = p.wait.status;
    if (rv == 0)
        rv = mk_decode(ret, &mk_large_exhibit_type, mk_arena_bytes(a, mk_buf_bytes(&p.encoded)), a,
                       NULL);
    mk_buf_done(&p.payload);
    mk_buf_done(&p.links);
    mk_buf_done(&p.encoded);
    return rv;
}
