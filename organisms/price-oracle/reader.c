/* reader.c - `oracle read`: reads all sources and prints their fresh quotes as each round begins.
 */
#include "price-oracle/internal.h"

#include "chains/chains.h"

#include <mosaik/loop.h>

#define CLOSE_DELAY_MIN_MS 50u
#define WAKE_MAX_MS 1000u /* the clock is slewed, so a long wait would miss its round */
#define KINDS (sources_from_File + 1)

/* The driver follows other oracles itself. */
static const struct sources_kind *const kinds[KINDS] = {
    [sources_from_Cex] = &sources_cex_kind,   [sources_from_Amm] = &chains_kind,
    [sources_from_Http] = &sources_text_kind, [sources_from_Command] = &sources_text_kind,
    [sources_from_File] = &sources_text_kind,
};

struct reader {
    struct sources_program program;
    struct price_oracle_content content;
    struct price_oracle_catalog catalog;
    struct sources_source *sources;
    void *started[KINDS];
    struct mk_timer wake, close;
    uint64_t round, began_ms;
};

static void reader_print_round(struct reader *r, uint64_t now_ms)
{
    json_t *quotes = json_array();
    struct mk_hasher evidence;
    struct mk_id hash;

    mk_hasher_init(&evidence);
    for (size_t i = 0; i < r->catalog.n; i++) {
        const struct sources_source *s = &r->sources[i];

        if (s->state != SOURCES_FRESH ||
            (!r->program.once && r->round % r->catalog.v[i].pair->every != 0))
            continue;
        hash = mk_hash(mk_buf_bytes(&s->raw));
        mk_hasher_put(&evidence, hash.b, sizeof hash.b);
        json_array_append_new(quotes, json_pack("[ioI]", (int)i, sources_json_mantissa(s->price),
                                                (json_int_t)(now_ms - s->time_ms)));
    }
    hash = mk_hasher_end(&evidence);
    web_print(r->program.tool,
              json_pack("{sI sI ss so}", "round", (json_int_t)r->round, "time_ms",
                        (json_int_t)now_ms, "evidence", MK_HEX(&hash), "quotes", quotes));
}

static void reader_print_close(struct mk_timer *t)
{
    struct reader *r = mk_container_of(t, struct reader, close);

    web_print(r->program.tool, json_pack("{sI}", "close", (json_int_t)r->round));
}

static void reader_keep_rounds(struct mk_timer *t)
{
    struct reader *r = mk_container_of(t, struct reader, wake);
    uint64_t now_ms = sources_now_ms(&r->program.reader), cadence = r->content.cadence_ms;
    uint64_t left_ms = cadence - now_ms % cadence;

    for (size_t i = 0; i < r->catalog.n; i++)
        sources_check_age(&r->sources[i], now_ms);
    if (now_ms / cadence != r->round) { /* a lower one if the clock was corrected */
        r->round = now_ms / cadence;
        reader_print_round(r, now_ms);
        sources_wake_in(&r->program.reader, &r->close,
                        mk_max(cadence / 4, CLOSE_DELAY_MIN_MS) * MK_MS);
    }
    sources_wake_in(&r->program.reader, t, mk_min(left_ms, WAKE_MAX_MS) * MK_MS);
}

static size_t reader_missing(const struct reader *r)
{
    size_t n = 0;

    for (size_t i = 0; i < r->catalog.n; i++)
        n += kinds[r->sources[i].from->tag] != NULL && r->sources[i].state != SOURCES_FRESH;
    return n;
}

/* For --once: waits until each source has a quote or a reason for having none. */
static void reader_await_sources(struct mk_timer *t)
{
    struct reader *r = mk_container_of(t, struct reader, wake);
    uint64_t now_ms = sources_now_ms(&r->program.reader);
    bool silent = false;

    for (struct sources_source *s = r->sources; s < r->sources + r->catalog.n; s++)
        silent |=
            kinds[s->from->tag] != NULL && !sources_check_age(s, now_ms) && s->why.text[0] == '\0';
    if (silent && now_ms - r->began_ms < 2 * SOURCES_TIMEOUT_MS) {
        sources_wake_in(&r->program.reader, t, CLOSE_DELAY_MIN_MS * MK_MS);
        return;
    }
    r->round = now_ms / r->content.cadence_ms;
    reader_print_round(r, now_ms);
    mk_loop_stop(r->program.reader.env);
}

static int reader_start_kind(struct reader *r, uint32_t kind)
{
    struct coa_tool *t = r->program.tool;
    struct sources_source **v = mk_arena_take(&t->arena, r->catalog.n * sizeof *v);
    struct mk_fault fault;
    size_t n = 0;

    for (size_t i = 0; i < r->catalog.n; i++)
        if (r->sources[i].from->tag == kind)
            v[n++] = &r->sources[i];
    if (n == 0 || kinds[kind] == NULL)
        return 0;
    return coa_tool_fail(t, kinds[kind]->start(&r->started[kind], v, n, &fault), &fault);
}

static int reader_run(struct reader *r)
{
    r->began_ms = sources_now_ms(&r->program.reader);
    r->round = r->began_ms / r->content.cadence_ms;
    r->wake.cb = r->program.once ? reader_await_sources : reader_keep_rounds;
    r->close.cb = reader_print_close;
    sources_wake_in(&r->program.reader, &r->wake, 0);
    sources_program_run(&r->program);
    mk_timer_stop(&r->wake);
    mk_timer_stop(&r->close);
    if (r->program.once && reader_missing(r) > 0)
        return coa_tool_error(r->program.tool, MK_ESTALE, "%zu of %zu sources gave no quote",
                              reader_missing(r), r->catalog.n);
    return 0;
}

int price_oracle_read(struct coa_tool *t)
{
    struct reader r = {0};
    int status = sources_program_open(&r.program, &r.content, t, &price_oracle_service);

    if (status != 0)
        return status;
    r.catalog = price_oracle_catalog_of(&r.content, &t->arena);
    r.program.first = r.sources = mk_arena_take(&t->arena, r.catalog.n * sizeof *r.sources);
    for (size_t i = 0; i < r.catalog.n; i++)
        r.sources[i] = price_oracle_source_of(&r.catalog.v[i], &r.program.reader);
    for (uint32_t kind = 0; kind < KINDS && status == 0; kind++)
        status = reader_start_kind(&r, kind);
    if (status == 0)
        status = reader_run(&r);
    for (uint32_t kind = 0; kind < KINDS; kind++)
        if (r.started[kind] != NULL)
            kinds[kind]->stop(r.started[kind]);
    for (size_t i = 0; i < r.catalog.n; i++)
        mk_buf_done(&r.sources[i].raw);
    return status;
}
