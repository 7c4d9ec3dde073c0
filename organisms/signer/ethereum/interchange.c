/* interchange.c - Ethereum's slashing protection files (EIP-3076).
 *
 * A file can have gigabytes, and only the maxima of each key count, so it is read as a stream. */
#include "signer/ethereum/eth2.h"
#include "signer/ethereum/json_stream.h"
#include "web/text.h"
#include "threshold/threshold.h"

#include <inttypes.h>
#include <string.h>

#define INTERCHANGE_VERSION 5u
#define INTERCHANGE_NO_HISTORY ((struct signer_history){.first = {UINT64_MAX, UINT64_MAX}})

struct reading {
    struct signer_json *json;
    const char *field, *rule; /* the first field that breaks a rule */
    struct mk_bytes keys;
    size_t n;
    struct signer_moment horizon;
    struct signer_history *histories;
    bool *listed, any_listed;
    struct signer_interchange_counts counts;
    struct mk_id chain;
};

/* An object that must have each of these members once. Others are skipped. */
struct object {
    const char *names[4]; /* up to a NULL */
    unsigned at, seen;    /* the current member's index, and a bit for each so far */
};

static void interchange_fail(struct reading *r, const char *field, const char *rule)
{
    if (r->field != NULL)
        return;
    r->field = field;
    r->rule = rule;
}

/* Moves to the value of the next named member. The first call enters the object. */
static bool interchange_next(struct reading *r, struct object *o)
{
    const bool inside = o->seen != 0 || signer_json_enter(r->json, '{');
    struct mk_str name;

    while (inside && signer_json_member(r->json, &name)) {
        for (o->at = 0; o->names[o->at] != NULL; o->at++) {
            if (!mk_str_is(name, o->names[o->at]))
                continue;
            if ((o->seen & 1u << o->at) != 0)
                interchange_fail(r, o->names[o->at], "it occurs twice");
            o->seen |= 1u << o->at;
            return true;
        }
        signer_json_value(r->json);
    }
    for (unsigned i = 0; o->names[i] != NULL; i++)
        if ((o->seen & 1u << i) == 0)
            interchange_fail(r, o->names[i], "it is missing");
    return false;
}

static bool interchange_enter_list(struct reading *r, const struct object *o)
{
    if (signer_json_enter(r->json, '['))
        return true;
    interchange_fail(r, o->names[o->at], "it must be a list");
    return false;
}

static struct signer_opt_u64 interchange_number(struct reading *r, const struct object *o)
{
    struct signer_opt_u64 number = {true};

    if (mk_str_u64(&number.v, signer_json_value(r->json), UINT64_MAX) != 0)
        interchange_fail(r, o->names[o->at], "it must be a whole number from 0 to 2^64 - 1");
    return number;
}

static struct mk_bytes interchange_hex(struct reading *r, const struct object *o,
                                       struct mk_arena *a)
{
    struct mk_bytes bytes = {0};

    if (web_unhex(&bytes, signer_json_value(r->json), a) != 0 || bytes.n == 0)
        interchange_fail(r, o->names[o->at], "it must be an even number of hex digits");
    return bytes;
}

static void interchange_raise(struct signer_maxima *io, const struct signer_maxima *to)
{
    struct signer_guard raised = {*io};

    signer_guard_raise(&raised, to);
    *io = raised.highest;
}

static void interchange_add(struct signer_history *io, struct signer_maxima m,
                            struct signer_moment horizon)
{
    bool far = signer_maxima_beyond(&m, horizon);

    interchange_raise(far ? &io->far : &io->near, &m);
    if (far && m.slot.some)
        io->first.slot = mk_min(io->first.slot, m.slot.v);
    else if (far)
        io->first.epoch = mk_min(io->first.epoch, mk_min(m.source.v, m.target.v));
}

static void interchange_merge(struct signer_history *io, const struct signer_history *more)
{
    interchange_raise(&io->near, &more->near);
    interchange_raise(&io->far, &more->far);
    io->first.slot = mk_min(io->first.slot, more->first.slot);
    io->first.epoch = mk_min(io->first.epoch, more->first.epoch);
}

static struct signer_maxima interchange_block(struct reading *r)
{
    struct signer_maxima m = {0};

    for (struct object o = {{"slot"}}; interchange_next(r, &o);)
        m.slot = interchange_number(r, &o);
    return m;
}

static struct signer_maxima interchange_vote(struct reading *r)
{
    struct signer_maxima m = {0};

    for (struct object o = {{"source_epoch", "target_epoch"}}; interchange_next(r, &o);)
        *(o.at == 0 ? &m.source : &m.target) = interchange_number(r, &o);
    return m;
}

static struct mk_bytes interchange_key(struct mk_bytes keys, size_t n, size_t i)
{
    return MK_BYTES(keys.p + i * (keys.n / n), keys.n / n);
}

/* The key's place, or n. */
static size_t interchange_find(struct mk_bytes keys, size_t n, struct mk_bytes key)
{
    for (size_t first = 0, end = n; first < end;) {
        size_t middle = first + (end - first) / 2;
        int order = mk_bytes_cmp(key, interchange_key(keys, n, middle));

        if (order == 0)
            return middle;
        *(order < 0 ? &end : &first) = middle + (order > 0);
    }
    return n;
}

/* The key may come after its records. Those of another signer's key need not be valid. */
static void interchange_entry(struct reading *r)
{
    enum { KEY, BLOCKS, VOTES };
    struct object o = {{"pubkey", "signed_blocks", "signed_attestations"}};
    struct signer_history history = INTERCHANGE_NO_HISTORY;
    const char *failed_before = r->field;
    size_t counts[VOTES + 1] = {0}, at;
    struct mk_arena arena = {0};
    struct mk_bytes key = {0};

    while (interchange_next(r, &o)) {
        if (o.at == KEY) {
            mk_arena_done(&arena);
            key = interchange_hex(r, &o, &arena);
            counts[KEY]++;
        } else if (interchange_enter_list(r, &o)) {
            for (; signer_json_item(r->json); counts[o.at]++)
                interchange_add(&history,
                                o.at == BLOCKS ? interchange_block(r) : interchange_vote(r),
                                r->horizon);
        }
    }
    at = interchange_find(r->keys, r->n, key);
    if (at < r->n) {
        interchange_merge(&r->histories[at], &history);
        r->any_listed = r->listed[at] = true;
        r->counts.blocks += counts[BLOCKS];
        r->counts.votes += counts[VOTES];
    } else if (key.n > 0 && counts[KEY] == 1) {
        r->field = failed_before;
        r->counts.unknown++;
    }
    mk_arena_done(&arena);
}

static void interchange_chain(struct reading *r, const struct object *o)
{
    struct mk_arena arena = {0};
    const struct mk_bytes root = interchange_hex(r, o, &arena);

    if (root.n == sizeof r->chain)
        memcpy(&r->chain, root.p, root.n);
    else
        interchange_fail(r, o->names[o->at], "it must have 32 bytes");
    mk_arena_done(&arena);
}

static void interchange_metadata(struct reading *r)
{
    struct object o = {{"interchange_format_version", "genesis_validators_root"}};

    while (interchange_next(r, &o)) {
        if (o.at == 1)
            interchange_chain(r, &o);
        else if (interchange_number(r, &o).v != INTERCHANGE_VERSION)
            interchange_fail(r, o.names[o.at], "it must be 5");
    }
}

int signer_histories_parse(struct signer_history *ret, bool *ret_listed,
                           struct signer_interchange_counts *ret_counts, struct signer_json *json,
                           const struct mk_id *chain, struct mk_bytes keys, size_t n,
                           struct signer_moment horizon, struct mk_fault *reterr)
{
    struct reading r = {
        json, .keys = keys, .n = n, .horizon = horizon, .histories = ret, .listed = ret_listed};

    for (size_t i = 0; i < n; i++) {
        ret[i] = INTERCHANGE_NO_HISTORY;
        ret_listed[i] = false;
    }
    signer_json_begin(json);
    for (struct object o = {{"metadata", "data"}}; interchange_next(&r, &o);) {
        if (o.at == 0)
            interchange_metadata(&r);
        else if (interchange_enter_list(&r, &o))
            while (signer_json_item(json))
                interchange_entry(&r);
    }
    if (signer_json_end(json, reterr) != 0)
        return MK_EMALFORMED;
    if (r.field != NULL)
        return mk_fault(reterr, MK_EMALFORMED, "%s: %s", r.field, r.rule);
    if (!mk_id_eq(&r.chain, chain))
        return mk_fault(reterr, MK_EREFUSED,
                        "guard: its genesis_validators_root is another chain's");
    if (!r.any_listed)
        return mk_fault(reterr, MK_EREFUSED,
                        "guard: it has no entry for this key; one that never signed needs an entry "
                        "with empty lists");
    *ret_counts = r.counts;
    return 0;
}

int signer_history_parse(struct signer_history *ret, struct mk_bytes json,
                         const struct mk_id *chain, struct mk_bytes key,
                         struct signer_moment horizon, struct mk_fault *reterr)
{
    struct signer_interchange_counts counts;
    struct signer_history history;
    bool listed;
    int rv = signer_histories_parse(&history, &listed, &counts, &(struct signer_json){json}, chain,
                                    key, 1, horizon, reterr);

    if (rv == 0)
        *ret = history;
    return rv;
}

int signer_interchange_parse(struct signer_maxima *ret, struct mk_bytes json,
                             const struct mk_id *chain, struct mk_bytes key,
                             struct mk_fault *reterr)
{
    struct signer_history history = {0};
    int rv =
        signer_history_parse(&history, json, chain, key, signer_chain_horizon(NULL, 0), reterr);

    if (rv == 0)
        *ret = history.near;
    return rv;
}

static void interchange_print_entry(struct mk_buf *out, const struct signer_maxima *m,
                                    struct mk_bytes key)
{
    mk_buf_put_str(out, "{\"pubkey\":\"0x");
    mk_buf_put_hex(out, key.p, key.n);
    mk_buf_put_str(out, "\",\"signed_blocks\":[");
    if (m->slot.some)
        mk_buf_printf(out, "{\"slot\":\"%" PRIu64 "\"}", m->slot.v);
    mk_buf_put_str(out, "],\"signed_attestations\":[");
    if (m->source.some || m->target.some)
        mk_buf_printf(out, "{\"source_epoch\":\"%" PRIu64 "\",\"target_epoch\":\"%" PRIu64 "\"}",
                      m->source.v, m->target.v);
    mk_buf_put_str(out, "]}");
}

void signer_interchange_print_all(struct mk_buf *out, const struct signer_maxima *m,
                                  const struct mk_id *chain, struct mk_bytes keys, size_t n)
{
    mk_buf_printf(out,
                  "{\"metadata\":{\"interchange_format_version\":\"%u\",\"genesis_validators_"
                  "root\":\"0x%s\"},\"data\":[",
                  INTERCHANGE_VERSION, MK_HEX(chain));
    for (size_t i = 0; i < n; i++) {
        mk_buf_put_str(out, i > 0 ? "," : "");
        interchange_print_entry(out, &m[i], interchange_key(keys, n, i));
    }
    mk_buf_put_str(out, "]}\n");
}

void signer_interchange_print(struct mk_buf *out, const struct signer_maxima *m,
                              const struct mk_id *chain, struct mk_bytes key)
{
    signer_interchange_print_all(out, m, chain, key, 1);
}
