/* interchange.c - Ethereum's slashing protection files (EIP-3076). */
#include "signer/ethereum/eth2.h"
#include "web/reader.h"
#include "threshold/threshold.h"

#include <inttypes.h>

#define INTERCHANGE_VERSION 5u

static struct signer_opt_u64 interchange_number(struct web_reader *j, const json_t *o,
                                                const char *key)
{
    return (struct signer_opt_u64){true, web_read_number(j, o, key)};
}

static void interchange_add(struct signer_history *io, struct signer_maxima m,
                            struct signer_moment horizon)
{
    bool far = signer_maxima_beyond(&m, horizon);
    struct signer_maxima *side = far ? &io->far : &io->near;
    struct signer_guard raised = {*side};

    signer_guard_raise(&raised, &m);
    *side = raised.highest;
    if (far && m.slot.some)
        io->first.slot = mk_min(io->first.slot, m.slot.v);
    else if (far)
        io->first.epoch = mk_min(io->first.epoch, mk_min(m.source.v, m.target.v));
}

static void interchange_read_history(struct web_reader *j, struct signer_history *io,
                                     struct signer_interchange_counts *counts, const json_t *entry,
                                     struct signer_moment horizon)
{
    const json_t *blocks = web_read_list(j, entry, "signed_blocks");
    const json_t *votes = web_read_list(j, entry, "signed_attestations");

    counts->blocks += json_array_size(blocks);
    counts->votes += json_array_size(votes);
    for (size_t i = 0; i < json_array_size(blocks); i++)
        interchange_add(
            io, (struct signer_maxima){interchange_number(j, json_array_get(blocks, i), "slot")},
            horizon);
    for (size_t i = 0; i < json_array_size(votes); i++) {
        const json_t *vote = json_array_get(votes, i);

        interchange_add(
            io,
            (struct signer_maxima){.source = interchange_number(j, vote, "source_epoch"),
                                   .target = interchange_number(j, vote, "target_epoch")},
            horizon);
    }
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

int signer_histories_parse(struct signer_history *ret, bool *ret_listed,
                           struct signer_interchange_counts *ret_counts, struct mk_bytes json,
                           const struct mk_id *chain, struct mk_bytes keys, size_t n,
                           struct signer_moment horizon, struct mk_fault *reterr)
{
    struct signer_interchange_counts counts = {0};
    struct mk_arena arena = {0};
    const json_t *metadata, *data;
    struct web_reader j;
    struct mk_id stated;
    bool listed = false;

    for (size_t i = 0; i < n; i++) {
        ret[i] = (struct signer_history){.first = {UINT64_MAX, UINT64_MAX}};
        ret_listed[i] = false;
    }
    web_reader_open(&j, json, &arena);
    metadata = web_read_object(&j, j.root, "metadata");
    if (web_read_number(&j, metadata, "interchange_format_version") != INTERCHANGE_VERSION)
        web_reader_fail(&j, "interchange_format_version", "it must be 5");
    web_read_fixed(&j, &stated, sizeof stated, metadata, "genesis_validators_root");
    data = web_read_list(&j, j.root, "data");
    for (size_t i = 0; i < json_array_size(data); i++) {
        size_t at = interchange_find(keys, n, web_read_hex(&j, json_array_get(data, i), "pubkey"));

        if (at == n) {
            counts.unknown++;
            continue;
        }
        interchange_read_history(&j, &ret[at], &counts, json_array_get(data, i), horizon);
        listed = ret_listed[at] = true;
    }
    mk_arena_done(&arena);
    if (web_reader_close(&j, reterr) != 0)
        return MK_EMALFORMED;
    if (!mk_id_eq(&stated, chain))
        return mk_fault(reterr, MK_EREFUSED,
                        "guard: its genesis_validators_root is another chain's");
    if (!listed)
        return mk_fault(reterr, MK_EREFUSED,
                        "guard: it has no entry for this key; one that never signed needs an entry "
                        "with empty lists");
    *ret_counts = counts;
    return 0;
}

int signer_history_parse(struct signer_history *ret, struct mk_bytes json,
                         const struct mk_id *chain, struct mk_bytes key,
                         struct signer_moment horizon, struct mk_fault *reterr)
{
    struct signer_interchange_counts counts;
    struct signer_history history;
    bool listed;
    int rv =
        signer_histories_parse(&history, &listed, &counts, json, chain, key, 1, horizon, reterr);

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
