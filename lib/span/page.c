/* page.c - gathers the items that page.html draws (page.h).
 *
 * /society.json?after=A,B,... gives the items of the first stream after A, of the second after B,
 * and so on. So a page that stays open fetches each item once. */
#include "span/page.h"

#include "table.h"
#include "voice/voice.h"

#include <coalition/bind.h>
#include <mosaik/display.h>
#include <mosaik/driver.h>
#include <mosaik/feed.h>
#include <mosaik/ticket.h>
#include <mosaik/world.h>
#include <string.h>

#define STREAMS_MAX 32u
#define ITEMS_MAX 4096u        /* of one stream that are shown */
#define BYTES_MAX (512u << 10) /* of those together */
#define CITATIONS_MAX 4096u    /* pairs of members */
#define SUMMARY_MS 5000u
#define IDLE_NS (60 * MK_S) /* without a request, after which nothing is followed */

#define CITATION_TABLE(F, S) \
    F(S, mk_member_id, from) \
    F(S, mk_member_id, to)   \
    F(S, mk_u64, count)
MK_STRUCT_DECLARE(society_citation, CITATION_TABLE)
MK_STRUCT_DEFINE(society_citation, "SocietyCitation", CITATION_TABLE)
MK_STRUCT_DEFINE(society_count, "SocietyCount", SOCIETY_COUNT_TABLE)
MK_SEQ_DEFINE(society_counts, society_count, 16, 0)
MK_STRUCT_DEFINE(society_summary, "SocietySummary", SOCIETY_SUMMARY_TABLE)

extern const char *const society_page_files[][2];

struct page_stream {
    struct mk_reference reference;
    struct mk_surface_spec spec;
    bool own; /* then it is read from the host, by its number */
    unsigned number;
    /* Another organism's, while it is followed. */
    struct mk_bond *bond;
    struct mk_feed *feed;
    bool ended;
    struct mk_buf *ring; /* the n items up to `last`, by index modulo ITEMS_MAX */
    uint64_t last;
    size_t n, bytes;
    struct mk_buf summary;     /* the last answer to SOCIETY_SUMMARY_QUERY */
    struct page_query *asking; /* NULL: none is under way */
};

struct page_query {
    struct mk_exec exec;
    struct page_stream *of; /* NULL: it is followed no more */
};

struct society_page {
    struct mk_host *host;
    struct mk_machine *machine;
    struct mk_timer idle;
    struct page_stream streams[STREAMS_MAX];
    unsigned n_streams;
    struct coa_table citations;
    struct mk_arena arena;
};

/* --- following -------------------------------------------------------------------------------- */

static void page_drop_oldest(struct page_stream *s)
{
    struct mk_buf *oldest = &s->ring[(s->last - --s->n) % ITEMS_MAX];

    s->bytes -= oldest->n;
    mk_buf_done(oldest);
}

static void page_item(struct mk_feed *feed, uint64_t index, struct mk_bytes item)
{
    struct page_stream *s = mk_feed_owner(feed);

    while (s->n > 0 && (index != s->last + 1 || s->n == ITEMS_MAX || s->bytes > BYTES_MAX))
        page_drop_oldest(s);
    mk_buf_put(&s->ring[index % ITEMS_MAX], item.p, item.n);
    s->last = index;
    s->n++;
    s->bytes += item.n;
}

static void page_ended(struct mk_feed *feed, int status, const struct mk_fault *fault)
{
    struct page_stream *s = mk_feed_owner(feed);

    (void)fault;
    s->ended = status != MK_ERETIRED;
}

static void page_unfollow(struct page_stream *s)
{
    if (s->asking != NULL)
        s->asking->of = NULL;
    mk_buf_done(&s->summary);
    mk_feed_close(s->feed);
    mk_bond_close(s->bond);
    while (s->n > 0)
        page_drop_oldest(s);
    mk_free(s->ring);
    *s = (struct page_stream){s->reference, s->spec, s->own, s->number};
}

/* Returns whether a member of it is reached. */
static bool page_follow(const struct society_page *p, struct page_stream *s)
{
    static const struct mk_feed_cbs cbs = {.item = page_item, .ended = page_ended};
    struct mk_bond_status status = {MK_BOND_FAILED};

    if (s->ended)
        page_unfollow(s);
    if (s->bond != NULL) {
        mk_bond_status(s->bond, &status);
    } else if (mk_bond_open(mk_host_network(p->host), &s->bond, &s->reference, NULL) == 0) {
        s->ring = mk_alloc(ITEMS_MAX * sizeof *s->ring);
        s->ended = mk_feed_open(s->bond, &s->feed, &s->spec, NULL, &cbs, s) != 0;
    }
    return status.state == MK_BOND_READY;
}

static void page_summarized(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    struct page_query *q = mk_container_of(x, struct page_query, exec);

    (void)fault;
    if (q->of != NULL) {
        q->of->asking = NULL;
        mk_buf_clear(&q->of->summary);
        if (status == 0)
            mk_buf_put(&q->of->summary, outcome->answer.p, outcome->answer.n);
    }
    mk_free(q);
}

/* Another organism's answer comes in time for the page's next request. */
static void page_summarize(const struct society_page *p, struct page_stream *s)
{
    if (s->own) {
        mk_buf_clear(&s->summary);
        if (p->machine->ops->query != NULL &&
            p->machine->ops->query(p->machine, mk_host_surfaces(p->host), SOCIETY_SUMMARY_QUERY,
                                   &s->summary, &(struct mk_fault){{0}}) != 0)
            mk_buf_clear(&s->summary);
    } else if (s->asking == NULL) {
        s->asking = mk_alloc(sizeof *s->asking);
        *s->asking = (struct page_query){{.cb = page_summarized}, s};
        if (mk_query(s->bond, &s->asking->exec, SOCIETY_SUMMARY_QUERY, mk_bond_quick_read(s->bond),
                     SUMMARY_MS) != 0)
            page_summarized(&s->asking->exec, MK_EUNREACHABLE, NULL, NULL);
    }
}

static void page_idle(struct mk_timer *t)
{
    struct society_page *p = mk_container_of(t, struct society_page, idle);

    for (unsigned i = 0; i < p->n_streams; i++)
        page_unfollow(&p->streams[i]);
}

void society_page_observed(struct society_page *p, const struct mk_surface_spec *spec,
                           const struct mk_exhibit *e)
{
    struct mk_arena arena = {0};
    struct voice_cites cites = {0};

    if (p != NULL && !e->marker && spec->kind == MK_SURFACE_STREAM) {
        const void *item = mk_decode_in(&arena, spec->value, e->payload);

        if (item != NULL)
            cites = voice_cites_of(spec->value, item);
    }
    for (size_t i = 0; i < cites.n; i++) {
        struct society_citation *c = coa_table_ensure(
            &p->citations, &(struct society_citation){e->pointer.member, cites.v[i].member});

        c->count++;
        coa_table_trim(&p->citations, CITATIONS_MAX);
    }
    mk_arena_done(&arena);
}

/* --- answering -------------------------------------------------------------------------------- */

/* Empty: that item is not at hand. */
static struct mk_bytes page_read(const struct society_page *p, const struct page_stream *s,
                                 uint64_t index)
{
    struct mk_bytes item = {0};

    if (s->own)
        mk_stream_get(mk_host_surfaces(p->host), s->number, index, &item);
    else if (s->last - index < s->n)
        item = mk_buf_bytes(&s->ring[index % ITEMS_MAX]);
    return item;
}

static void page_put_items(const struct society_page *p, const struct page_stream *s,
                           uint64_t after, struct mk_buf *out)
{
    uint64_t index = s->last;
    size_t start = out->n;

    for (size_t bytes = 0; index > after && s->last - index < ITEMS_MAX && bytes < BYTES_MAX;
         index--)
        bytes += page_read(p, s, index).n;
    while (index++ < s->last) {
        struct mk_arena arena = {0};
        const void *item = mk_decode_in(&arena, s->spec.value, page_read(p, s, index));

        if (item != NULL) {
            mk_buf_put_str(out, out->n > start ? "," : "");
            mk_print_json(out, s->spec.value, item);
        }
        mk_arena_done(&arena);
    }
}

static void page_put_summary(const struct page_stream *s, struct mk_buf *out)
{
    struct mk_arena arena = {0};
    const void *summary = mk_decode_in(&arena, &society_summary_type, mk_buf_bytes(&s->summary));

    if (summary != NULL) {
        mk_buf_put_str(out, ",\"summary\":");
        mk_print_json(out, &society_summary_type, summary);
    }
    mk_arena_done(&arena);
}

static void page_put_stream(const struct society_page *p, struct page_stream *s, uint64_t after,
                            struct mk_buf *out)
{
    bool reached =
        s->own ? mk_host_founded(p->host) && mk_host_surfaces(p->host) != NULL : page_follow(p, s);
    char hex[MK_ID_HEX];

    if (s->own)
        s->last = reached ? mk_surface_index(mk_host_surfaces(p->host), s->number) : 0;
    mk_buf_put_str(out, "{\"organism\":");
    mk_print_json_str(out, s->reference.label);
    mk_buf_printf(out,
                  ",\"member\":\"%.40s\",\"stream\":", mk_id_hex(&s->reference.stable_id, hex));
    mk_print_json_str(out, mk_str_of(s->spec.name));
    mk_buf_printf(out, ",\"reached\":%s,\"last\":%llu,\"items\":[", reached ? "true" : "false",
                  (unsigned long long)s->last);
    page_put_items(p, s, after, out);
    mk_buf_put_str(out, "]");
    if (reached)
        page_summarize(p, s);
    page_put_summary(s, out);
    mk_buf_put_str(out, "}");
}

static void page_put_data(struct society_page *p, struct mk_str query, struct mk_buf *out)
{
    struct mk_env *loop = mk_host_loop(p->host);

    mk_str_skip(&query, "after=");
    mk_timer_start(loop, &p->idle, mk_now(loop) + IDLE_NS);
    mk_buf_put_str(out, "{\"streams\":[");
    for (unsigned i = 0; i < p->n_streams; i++) {
        uint64_t after = 0;

        /* Without a position the stream is shown from its beginning. */
        (void)mk_str_u64(&after, mk_str_cut(&query, ','), UINT64_MAX);
        mk_buf_put_str(out, i > 0 ? "," : "");
        page_put_stream(p, &p->streams[i], after, out);
    }
    mk_buf_put_str(out, "],\"citations\":[");
    for (size_t i = 0; i < p->citations.n; i++) {
        mk_buf_put_str(out, i > 0 ? "," : "");
        mk_print_json(out, &society_citation_type, coa_table_at(&p->citations, i));
    }
    mk_buf_put_str(out, "]}\n");
}

/* The page decodes bodies itself, so it is told which characters to escape. */
static void page_put_script(struct mk_buf *out)
{
    mk_buf_put_str(out, "'use strict';\nconst UNSAFE = ");
    mk_display_put_regexp(out);
    mk_buf_put_str(out, ";\n");
    mk_buf_put_str(out, society_page_files[1][1]);
}

bool society_page_get(struct society_page *p, struct mk_str path, struct mk_buf *ret)
{
    const struct mk_str name = mk_str_cut(&path, '?');

    if (p == NULL || mk_host_gates_readers(p->host))
        return false;
    if (name.n == 0)
        mk_buf_put_str(ret, society_page_files[0][1]);
    else if (mk_str_is(name, ".js"))
        page_put_script(ret);
    else if (mk_str_is(name, ".json"))
        page_put_data(p, path, ret);
    else
        return false;
    return true;
}

/* --- opening ---------------------------------------------------------------------------------- */

static struct mk_reference page_copy_reference(const struct mk_reference *r, struct mk_arena *arena)
{
    struct mk_str *addresses = mk_arena_take(arena, r->n_addresses * sizeof *addresses);
    struct mk_acl_composition *acl = mk_arena_take(arena, sizeof *acl);
    struct mk_reference copy = *r;

    for (size_t i = 0; i < r->n_addresses; i++)
        addresses[i] = mk_arena_str(arena, r->addresses[i]);
    if (r->acl != NULL)
        mk_datum_copy(acl, &mk_acl_composition_type, r->acl, arena);
    copy.label = mk_arena_str(arena, r->label);
    copy.roster.peers.v =
        mk_arena_copy(arena, r->roster.peers.v, r->roster.peers.n * sizeof(struct mk_peer));
    copy.addresses = addresses;
    copy.acl = acl;
    return copy;
}

/* Adds those of an organism's streams that the page can draw. */
static void page_add(struct society_page *p, const struct mk_reference *r,
                     const struct mk_surface_spec *specs, unsigned n, bool own)
{
    static const char *const drawn[] = {"Ranks", "MarketEvent", "Trace", "SwarmForecast"};

    for (unsigned i = 0; i < n; i++)
        for (size_t k = 0; k < MK_COUNT(drawn) && p->n_streams < STREAMS_MAX; k++)
            if (specs[i].value->name != NULL && strcmp(specs[i].value->name, drawn[k]) == 0)
                p->streams[p->n_streams++] =
                    (struct page_stream){page_copy_reference(r, &p->arena), specs[i], own, i};
}

static void page_add_coalition(struct society_page *p, const struct coa_start *s,
                               struct mk_reference *own)
{
    struct mk_surface_spec specs[MK_SURFACES_MAX];
    struct coa_coalition_ids ids;
    struct coa_component *v;
    size_t n;

    coa_coalition_derive(&s->coalition->config, &ids, NULL);
    n = coa_file_components(s->coalition, &ids, &v, &p->arena);
    for (size_t i = 0; i < n; i++) {
        const struct coa_organism_file *f = v[i].organism;

        if (mk_id_eq(&v[i].reference.stable_id, &s->stable_id))
            own->label = v[i].reference.label;
        else if (f != NULL && !mk_acl_gates_readers(&f->config.acl))
            page_add(p, &v[i].reference, specs,
                     coa_service_surfaces(f->service, specs, f->content, &p->arena),
                     /* own= */ false);
    }
}

struct society_page *society_page_new(const struct coa_start *s)
{
    const struct mk_machine_ops *ops = s->machine->ops;
    struct mk_reference own = {{ops->name, strcspn(ops->name, "+")}, s->stable_id};
    struct society_page *p = mk_alloc(sizeof *p);

    p->idle.cb = page_idle;
    p->machine = s->machine;
    p->citations = (struct coa_table){&society_citation_type, COA_KEY_SIZE(society_citation, to)};
    if (s->coalition != NULL)
        page_add_coalition(p, s, &own);
    page_add(p, &own, ops->surfaces, ops->n_surfaces, /* own= */ true);
    return p;
}

void society_page_start(struct society_page *p, struct mk_host *h)
{
    if (p == NULL)
        return;
    p->host = h;
    mk_host_page_alias(h, "society");
}

void society_page_free(struct society_page *p)
{
    if (p == NULL)
        return;
    mk_timer_stop(&p->idle);
    page_idle(&p->idle);
    coa_table_clear(&p->citations);
    mk_arena_done(&p->arena);
    mk_free(p);
}
