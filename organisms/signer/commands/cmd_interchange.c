/* cmd_interchange.c - validators' slashing guards, to and from EIP-3076 files. */
#include "signer/commands/commands.h"
#include "signer/ethereum/json_stream.h"

#include <inttypes.h>
#include <mosaik/world.h>
#include <string.h>

#define INTERCHANGE_AGAIN_MS 200u
#define INTERCHANGE_REPORT_NS (2 * MK_S)

struct source {
    struct signer_json json;
    struct signer_session *session;
    const struct signer_input *file;
    struct mk_buf piece;
    uint64_t done, report_ns;
};

static int interchange_open(struct coa_tool *t, struct signer_session **ret)
{
    int status = signer_session_open(t, ret, coa_tool_word(t, "ORGANISM", 0));

    if (status == 0 && (*ret)->key.type == SIGNER_ETH2 && (*ret)->key.content.key.n == 0)
        return coa_tool_error(t, MK_EREFUSED, "%s states no key yet", (*ret)->path);
    if (status == 0 && (*ret)->key.type != SIGNER_ETH2)
        return coa_tool_error(t, MK_EINVALID, "%s: only a signer of eth2-validator.v1 has a guard",
                              (*ret)->path);
    return status;
}

static void interchange_progress(struct source *s)
{
    struct coa_tool *t = s->session->tool;

    if (mk_now(t->loop) < s->report_ns || s->done == s->file->size)
        return;
    s->report_ns = mk_now(t->loop) + INTERCHANGE_REPORT_NS;
    if (s->file->size > 0)
        coa_tool_note(t, "read %" PRIu64 " of %" PRIu64 " MiB", s->done >> 20, s->file->size >> 20);
    else
        coa_tool_note(t, "read %" PRIu64 " MiB", s->done >> 20);
}

/* Standard input may pause for any time. A named pipe may have no writer at all. */
static int interchange_refill(struct signer_json *json, struct mk_fault *reterr)
{
    struct source *s = mk_container_of(json, struct source, json);
    struct mk_env *loop = s->session->tool->loop;
    const uint64_t until_ns = mk_now(loop) + s->session->step_ms * MK_MS;
    int rv;

    do {
        rv = signer_input_read(s->file, &s->piece, reterr);
        s->done += s->piece.n;
        signer_session_extend(s->session);
        interchange_progress(s);
    } while (rv == MK_ETIMEDOUT && (strcmp(s->file->path, "-") == 0 || mk_now(loop) < until_ns));
    json->rest = mk_buf_bytes(&s->piece);
    return rv == MK_ETIMEDOUT ? mk_fault(reterr, rv, "no data came within --timeout") : rv;
}

int signer_read_histories(struct signer_session *s, struct signer_histories *ret,
                          const struct signer_input *file, struct signer_moment horizon)
{
    struct source source = {{.refill = interchange_refill}, s, file};
    struct mk_arena *a = &s->tool->arena;
    const struct signer_keys *keys = &ret->keys;
    struct mk_fault fault;
    int rv, status = signer_session_keys(s, &ret->keys);

    if (status != 0)
        return status;
    if (keys->n == 0)
        return coa_tool_error(s->tool, MK_EREFUSED, "%s states no key yet", s->path);
    ret->v = mk_arena_take(a, keys->n * sizeof *ret->v);
    ret->listed = mk_arena_take(a, keys->n * sizeof *ret->listed);
    for (ret->own = 0; memcmp(&keys->sorted[ret->own], keys->v, sizeof *keys->v) != 0;)
        ret->own++;
    source.report_ns = mk_now(s->tool->loop) + INTERCHANGE_REPORT_NS;
    rv = signer_histories_parse(
        ret->v, ret->listed, &ret->counts, &source.json, &s->key.content.chain.v,
        MK_BYTES(keys->sorted, keys->n * sizeof *keys->sorted), keys->n, horizon, &fault);
    mk_buf_done(&source.piece);
    if (rv != 0)
        return coa_tool_error_from(s->tool, rv, &fault, "%s: %s", file->path, fault.text);
    /* Orders are numbered, and there may have been others meanwhile. */
    return signer_session_await(s, NULL, "the committee");
}

/* --- import ----------------------------------------------------------------------------------- */

static int interchange_raise(struct signer_session *s, const struct signer_histories *h)
{
    struct signer_key_maxima *list = mk_alloc(SIGNER_ORDER_GUARDS * sizeof *list);
    struct signer_order order = {signer_order_Guards, .u.guards = {{list, 0}}};
    size_t *n = &order.u.guards.list.n;
    int status = 0;

    if (h->listed[h->own])
        status = signer_session_order(
            s, (struct signer_order){signer_order_Guard, .u.guard = h->v[h->own].near}, NULL);
    for (size_t i = 0; status == 0 && i < h->keys.n; i++) {
        if (h->listed[i] && i != h->own)
            list[(*n)++] = (struct signer_key_maxima){h->keys.sorted[i], h->v[i].near};
        if (*n == SIGNER_ORDER_GUARDS || (*n > 0 && i + 1 == h->keys.n)) {
            status = signer_session_order(s, order, NULL);
            *n = 0;
        }
    }
    mk_free(list);
    return status;
}

/* A restored member heeds only orders that come after its start, so it may take several. */
static int interchange_order(struct signer_session *s, const struct signer_histories *h,
                             struct signer_census census)
{
    do {
        int status = interchange_raise(s, h);

        if (status != 0 || census.held == 0)
            return status;
        coa_tool_pause(s->tool, INTERCHANGE_AGAIN_MS);
        census = signer_session_census(s);
        if (census.held == 0)
            return 0;
    } while (signer_session_left_ms(s) > INTERCHANGE_AGAIN_MS);
    return coa_tool_error(
        s->tool, MK_ETIMEDOUT,
        "%u restored members have not caught up, or have a later vote of some key "
        "than the file; run the command again",
        census.held);
}

static const char *interchange_count(struct coa_tool *t, size_t n, const char *noun)
{
    return mk_arena_printf(&t->arena, "%zu %s%s", n, noun, n == 1 ? "" : "s");
}

/* The committee does not say which guards were as high already, hence "at least". */
static void interchange_report(struct coa_tool *t, const struct signer_histories *h,
                               size_t n_unlisted, const struct mk_b48 *unlisted)
{
    coa_tool_note(t,
                  "imported %s and %s for %zu of %s; each guard is now at least as high as its "
                  "key's records",
                  interchange_count(t, h->counts.blocks, "block"),
                  interchange_count(t, h->counts.votes, "attestation"), h->keys.n - n_unlisted,
                  interchange_count(t, h->keys.n, "key"));
    if (unlisted != NULL)
        coa_tool_note(t, "%zu of %zu keys have no entry and stay as they were, as 0x%s", n_unlisted,
                      h->keys.n, MK_HEX(unlisted));
    if (h->counts.unknown > 0)
        coa_tool_note(t,
                      "skipped %zu %s whose key this signer does not hold; if you add such a key, "
                      "import the file again",
                      h->counts.unknown, h->counts.unknown == 1 ? "entry" : "entries");
}

static int interchange_import(struct signer_session *s, const struct signer_histories *h,
                              const char *path)
{
    struct signer_census census = signer_session_census(s);
    const struct mk_b48 *unlisted = NULL;
    struct signer_guard all = {0};
    size_t n_unlisted = 0;
    int status;

    for (size_t i = 0; i < h->keys.n; i++) {
        if (h->v[i].far.slot.some || h->v[i].far.target.some)
            return coa_tool_error(s->tool, MK_EREFUSED, "%s: " SIGNER_FAR_IMPORT_RULE, path);
        signer_guard_raise(&all, &h->v[i].near);
        n_unlisted += !h->listed[i];
        unlisted = h->listed[i] ? unlisted : &h->keys.sorted[i];
    }
    if (all.highest.target.v < census.held_at_epoch)
        return coa_tool_error(s->tool, MK_EREFUSED,
                              "%s is older than the backup, which has a vote for epoch %" PRIu64
                              "; export the history again from the stopped validator client",
                              path, census.held_at_epoch);
    if (unlisted != NULL && census.held > 0)
        return coa_tool_error(
            s->tool, MK_EREFUSED,
            "guard: a restored member needs an entry for every key, also an empty "
            "one, and there is none for 0x%s",
            MK_HEX(unlisted));
    if ((status = interchange_order(s, h, census)) != 0)
        return status;
    interchange_report(s->tool, h, n_unlisted, unlisted);
    coa_tool_say(s->tool, &signer_maxima_type, &all.highest);
    return 0;
}

int signer_cmd_interchange_import(struct coa_tool *t)
{
    const char *path = coa_tool_word(t, "JSON", 0);
    struct signer_moment horizon = {0};
    struct signer_histories histories;
    struct signer_session *s;
    struct signer_input file = {0};
    struct mk_fault fault;
    int status = interchange_open(t, &s);

    if (status == 0)
        status = coa_tool_fail(t, signer_input_open(&file, path, &fault), &fault);
    if (status == 0)
        status = signer_session_await(s, NULL, "the committee");
    if (status == 0)
        status = signer_session_horizon(s, &horizon);
    if (status == 0)
        status = signer_read_histories(s, &histories, &file, horizon);
    signer_input_close(&file);
    return status != 0 ? status : interchange_import(s, &histories, path);
}

/* --- export ----------------------------------------------------------------------------------- */

/* A key that never got its history is left out: an empty entry would say that it has none. */
static int interchange_write(struct signer_session *s, const struct signer_census *legacy,
                             struct signer_left_pages pages)
{
    struct mk_buf keys = {0}, maxima = {0}, json = {0};
    struct signer_guard all = legacy->guard;
    int status;

    if (!legacy->unguarded) {
        mk_buf_put(&keys, s->key.content.key.p, s->key.content.key.n);
        mk_buf_put(&maxima, &all.highest, sizeof all.highest);
    }
    for (const struct signer_left_page *p = pages.v; p < pages.v + pages.n; p++) {
        for (size_t i = 0; i < p->guards.n; i++) {
            if (!p->guards.v[i].guarded)
                continue;
            mk_buf_put(&keys, signer_page_commitments(p->commitments, p->guards.n, i).p,
                       SIGNER_ETH2_KEY_LEN);
            mk_buf_put(&maxima, &p->guards.v[i].highest, sizeof all.highest);
            signer_guard_raise(&all, &p->guards.v[i].highest);
        }
    }
    signer_interchange_print_all(&json, (const struct signer_maxima *)maxima.p,
                                 &s->key.content.chain.v, mk_buf_bytes(&keys),
                                 maxima.n / sizeof all.highest);
    status = coa_tool_write(s->tool, coa_tool_word(s->tool, "JSON", 0), false, mk_buf_bytes(&json));
    if (status == 0)
        coa_tool_say(s->tool, &signer_maxima_type, &all.highest);
    mk_buf_done(&keys);
    mk_buf_done(&maxima);
    mk_buf_done(&json);
    return status;
}

int signer_cmd_interchange_export(struct coa_tool *t)
{
    struct signer_left_pages pages;
    struct signer_census legacy;
    struct signer_session *s;
    int status = interchange_open(t, &s);

    if (status == 0)
        status = signer_session_legacy(s, &legacy);
    if (status == 0)
        status = signer_session_left_pages(s, &pages, &legacy);
    return status != 0 ? status : interchange_write(s, &legacy, pages);
}
