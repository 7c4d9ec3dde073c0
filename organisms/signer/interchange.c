/* interchange.c - Ethereum's slashing protection files (EIP-3076). */
#include "signer/eth2.h"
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
                                     const json_t *entry, struct signer_moment horizon)
{
    const json_t *blocks = web_read_list(j, entry, "signed_blocks");
    const json_t *votes = web_read_list(j, entry, "signed_attestations");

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

int signer_history_parse(struct signer_history *ret, struct mk_bytes json,
                         const struct mk_id *chain, struct mk_bytes key,
                         struct signer_moment horizon, struct mk_fault *reterr)
{
    struct signer_history history = {.first = {UINT64_MAX, UINT64_MAX}};
    struct mk_arena arena = {0};
    const json_t *metadata, *data;
    struct web_reader j;
    struct mk_id stated;
    bool listed = false;

    web_reader_open(&j, json, &arena);
    metadata = web_read_object(&j, j.root, "metadata");
    if (web_read_number(&j, metadata, "interchange_format_version") != INTERCHANGE_VERSION)
        web_reader_fail(&j, "interchange_format_version", "it must be 5");
    web_read_fixed(&j, &stated, sizeof stated, metadata, "genesis_validators_root");
    data = web_read_list(&j, j.root, "data");
    for (size_t i = 0; i < json_array_size(data); i++) {
        if (!mk_bytes_eq(key, web_read_hex(&j, json_array_get(data, i), "pubkey")))
            continue;
        interchange_read_history(&j, &history, json_array_get(data, i), horizon);
        listed = true;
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
    *ret = history;
    return 0;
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

void signer_interchange_print(struct mk_buf *out, const struct signer_maxima *m,
                              const struct mk_id *chain, struct mk_bytes key)
{
    struct mk_arena arena = {0};

    mk_buf_printf(out,
                  "{\"metadata\":{\"interchange_format_version\":\"%u\",\"genesis_validators_"
                  "root\":\"0x%s\"},",
                  INTERCHANGE_VERSION, web_hex(MK_ID_BYTES(chain), &arena));
    mk_buf_printf(out, "\"data\":[{\"pubkey\":\"0x%s\",\"signed_blocks\":[", web_hex(key, &arena));
    if (m->slot.some)
        mk_buf_printf(out, "{\"slot\":\"%" PRIu64 "\"}", m->slot.v);
    mk_buf_put_str(out, "],\"signed_attestations\":[");
    if (m->source.some || m->target.some)
        mk_buf_printf(out, "{\"source_epoch\":\"%" PRIu64 "\",\"target_epoch\":\"%" PRIu64 "\"}",
                      m->source.v, m->target.v);
    mk_buf_put_str(out, "]}]}\n");
    mk_arena_done(&arena);
}
