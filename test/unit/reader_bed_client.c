/* reader_bed_client.c - the readers of reader_bed.h. */
#include "reader_bed.h"

static void reader_said(struct mk_client_report *report, const struct mk_peer *peer, unsigned close,
                        const struct mk_fault *why)
{
    struct bed_reader *r = mk_container_of(report, struct bed_reader, report);

    for (unsigned i = 0; i < BED_MEMBERS; i++)
        r->said_of[i] += mk_peer_eq(peer, &r->bed->peers[i]);
    snprintf(r->said[r->said_n % 16], sizeof r->said[0], "%s: %.255s", mk_close_name(close),
             why->text);
    r->said_n++;
}

struct bed_reader *bed_reader(struct bed *b, unsigned node)
{
    struct bed_reader *r = mk_alloc(sizeof *r);
    uint8_t seed[32] = {(uint8_t)node, 9};

    r->bed = b;
    r->env = world_node(b->w, node);
    mk_key_from_seed(&r->key, seed);
    mk_env_vouch(r->env, &r->key.peer);
    assert_int_equal(mk_net_open(r->env, &r->net,
                                 &(struct mk_net_options){
                                     .key = &r->key, .network = MK_UNIVERSE, .vouched = true}),
                     0);
    r->memory = mk_reader_memory_new(&b->first);
    r->report.said = reader_said;
    r->component = (struct mk_component){
        .deployment = b->deployment, .stable_id = b->stable_id, .roster = b->first};
    assert_int_equal(
        mk_client_open(r->env, r->net, &r->client, &r->component, r->memory, &r->report), 0);
    return r;
}

void bed_reader_free(struct bed_reader *r)
{
    mk_follow_close(r->follow);
    mk_client_close(r->client);
    mk_net_close(r->net);
    mk_reader_memory_free(r->memory);
    mk_buf_done(&r->items);
    mk_free(r);
}

void bed_dial(struct bed_reader *r, unsigned member)
{
    char address[32];

    snprintf(address, sizeof address, "n%u:7000", member);
    mk_net_dial(r->net, &r->dials[member], &r->bed->peers[member], address);
}

static void reader_commit(struct mk_follow *f, uint64_t index, struct mk_bytes payload, bool marker)
{
    struct bed_reader *r = mk_follow_owner(f);

    if (r->index != 0 && index != r->index + 1 && r->gap_to + 1 != index)
        r->out_of_order = true;
    r->index = index;
    r->commits++;
    r->markers += marker;
    mk_buf_put(&r->items, payload.p, payload.n);
    mk_buf_put_str(&r->items, " ");
    if (r->close_in_commit) {
        r->follow = NULL;
        mk_follow_close(f);
    }
}

static void reader_snapshot(struct mk_follow *f, uint64_t index)
{
    struct bed_reader *r = mk_follow_owner(f);

    r->snapshots++;
    r->index = index;
}

static void reader_certified(struct mk_follow *f, const struct mk_certificate *c)
{
    struct bed_reader *r = mk_follow_owner(f);

    (void)c;
    r->certified++;
}

static void reader_gap(struct mk_follow *f, uint64_t from, uint64_t to)
{
    struct bed_reader *r = mk_follow_owner(f);

    r->gaps++;
    r->gap_from = from;
    r->gap_to = to;
}

static void reader_failed(struct mk_follow *f, int status, const struct mk_fault *fault)
{
    struct bed_reader *r = mk_follow_owner(f);

    r->failed = status;
    r->why = *fault;
}

static const struct mk_follow_cbs reader_cbs = {.commit = reader_commit,
                                                .snapshot = reader_snapshot,
                                                .certified = reader_certified,
                                                .gap = reader_gap,
                                                .failed = reader_failed};

static void reader_follow(struct bed_reader *r, unsigned surface, enum mk_from_tag from,
                          uint64_t after)
{
    const struct mk_surface *s = &r->bed->truth.v[surface];
    struct mk_follow_options o = {.surface = s->id,
                                  .kind = s->spec->kind,
                                  .schema = s->schema,
                                  .from = from,
                                  .after.index = after};

    assert_int_equal(mk_follow_open(r->env, r->net, &r->follow, &r->component, r->memory, &o,
                                    &reader_cbs, r, &r->report),
                     0);
}

void bed_follow_map(struct bed_reader *r)
{
    reader_follow(r, BED_MAP, mk_from_Snapshot, 0);
}

void bed_follow_stream(struct bed_reader *r, enum mk_from_tag from, uint64_t after)
{
    reader_follow(r, BED_STREAM, from, after);
}

static bool is_synced(void *arg)
{
    struct bed_reader *r = arg;
    const struct mk_certificate *c = r->follow == NULL ? NULL : mk_follow_certificate(r->follow);
    const struct mk_head *newest;

    if (c == NULL)
        return false;
    newest = &r->bed->newest[BED_MAP].head;
    if (!mk_id_eq(&newest->surface, &c->head.surface))
        newest = &r->bed->newest[BED_STREAM].head;
    return c->head.index == newest->index && c->head.time_ms == newest->time_ms;
}

bool bed_until_synced(struct bed_reader *r, uint64_t ms)
{
    return world_run_until(r->bed->w, is_synced, r, ms);
}

struct said_wait {
    struct bed_reader *r;
    unsigned n;
};

static bool is_said(void *arg)
{
    struct said_wait *w = arg;

    return w->r->said_n >= w->n;
}

bool bed_until_said(struct bed_reader *r, unsigned n, uint64_t ms)
{
    struct said_wait w = {r, n};

    return world_run_until(r->bed->w, is_said, &w, ms);
}

bool bed_said(const struct bed_reader *r, const char *part)
{
    for (unsigned i = 0; i < r->said_n && i < 16; i++)
        if (strstr(r->said[i], part) != NULL)
            return true;
    return false;
}

void bed_assert_map(struct bed_reader *r)
{
    struct mk_trie fork;
    struct mk_id a, b;

    mk_trie_fork(&fork, mk_follow_map(r->follow));
    a = mk_trie_root(&fork);
    b = mk_trie_root(&r->bed->at_certificate);
    assert_memory_equal(a.b, b.b, 32);
    mk_trie_done(&fork);
}

void bed_sync_map(struct bed_reader *r, unsigned member)
{
    bed_dial(r, member);
    bed_follow_map(r);
    assert_true(bed_until_synced(r, 2000));
}
