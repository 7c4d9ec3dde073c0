/* anchor.c - how anchors stand in a file and in the contract. */
#include "chronicle/anchor.h"
#include "chronicle/anchors.inc"
#include "chronicle/threshold_anchors.inc"

#include <internal/assert.h>

#include <inttypes.h>
#include <string.h>

#define ANCHOR_PAGE 512u            /* anchors in one eth_call */
#define ANCHOR_COUNT_MAX UINT32_MAX /* more than anybody has paid the gas for */
enum { ANCHOR_SEQ, ANCHOR_DIGEST, ANCHOR_ROOT, ANCHOR_WORDS };

void chronicle_anchor_put(struct mk_buf *out, const struct coa_continuation *anchor)
{
    mk_buf_printf(out, "%s %" PRIu64 " %s %s\n", MK_HEX(&anchor->module), anchor->size,
                  MK_HEX(&anchor->digest), MK_HEX(&anchor->root));
}

int chronicle_anchors_parse(struct mk_buf *out, const char *name, struct mk_bytes file,
                            struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct mk_str text = tlog_text_clean(file, &arena);
    int rv = 0;

    for (size_t number = 1; text.n > 0 && rv == 0; number++) {
        struct mk_str line = tlog_cut(&text, '\n');
        struct coa_continuation a;

        while (line.n > 0 && (line.p[line.n - 1] == ' ' || line.p[line.n - 1] == '\t'))
            line.n--;
        if (line.n == 0)
            continue;
        if (mk_id_unhex(&a.module, tlog_cut(&line, ' ')) != 0 ||
            tlog_number_parse(&a.size, tlog_cut(&line, ' ')) != 0 ||
            mk_id_unhex(&a.digest, tlog_cut(&line, ' ')) != 0 ||
            mk_unhex(a.root.b, sizeof a.root.b, line.p, line.n) != 0)
            rv = mk_fault(reterr, MK_EMALFORMED,
                          "%s:%zu: an anchor is a line of UTF-8: MODULE SEQ DIGEST ROOT", name,
                          number);
        else
            mk_buf_put(out, &a, sizeof a);
    }
    mk_arena_done(&arena);
    return rv;
}

/* --- the contract ----------------------------------------------------------------------------- */

int chronicle_contract_parse(struct chronicle_contract *ret, struct mk_str anchor,
                             struct mk_fault *reterr)
{
    struct mk_str rest = anchor;

    if (!mk_str_is(tlog_cut(&rest, ':'), "evm") ||
        tlog_number_parse(&ret->chain_id, tlog_cut(&rest, ':')) != 0)
        return mk_fault(reterr, MK_EINVALID, "the Chronicle's anchor \"%.*s\" names no contract",
                        (int)anchor.n, anchor.p);
    return evm_address_parse(&ret->address, rest, reterr) == 0 ? 0 : MK_EINVALID;
}

void chronicle_contract_create(struct mk_buf *out, const struct evm_abi *writers, size_t n,
                               uint32_t threshold)
{
    const struct evm_abi args[] = {evm_abi_array(writers, n), evm_abi_uint(threshold)};

    MK_MUST(evm_unhex(out, threshold > 1 ? MK_STR(CHRONICLE_THRESHOLD_ANCHORS_BYTECODE)
                                         : MK_STR(CHRONICLE_ANCHORS_BYTECODE)));
    evm_abi_encode(out, args, threshold > 1 ? 2 : 1);
}

void chronicle_contract_append(struct mk_buf *out, const struct chronicle_log *l, uint32_t every,
                               uint64_t index, size_t n)
{
    struct evm_abi fields[CHRONICLE_ANCHOR_BATCH][ANCHOR_WORDS],
        anchors[CHRONICLE_ANCHOR_BATCH] = {0};
    const struct evm_abi args[] = {evm_abi_word(l->module.b), evm_abi_uint(index),
                                   evm_abi_array(anchors, n)};

    for (size_t i = 0; i < n; i++) {
        struct coa_continuation a = chronicle_log_state(l, (index + i + 1) * every);

        fields[i][ANCHOR_SEQ] = evm_abi_uint(a.size);
        fields[i][ANCHOR_DIGEST] = evm_abi_word(a.digest.b);
        fields[i][ANCHOR_ROOT] = evm_abi_word(a.root.b);
        anchors[i] = evm_abi_tuple(fields[i], ANCHOR_WORDS);
    }
    evm_abi_call(out, "append(bytes32,uint256,(uint64,bytes32,bytes32)[])", args, 3);
}

json_t *chronicle_contract_count(const struct chronicle_contract *c, const struct mk_id *module)
{
    struct evm_abi log = evm_abi_word(module->b);

    return evm_json_call(&c->address, "count(bytes32)", &log, 1);
}

json_t *chronicle_contract_sent(const struct chronicle_contract *c, const struct mk_id *module,
                                const struct evm_address *writer)
{
    const struct evm_abi args[] = {evm_abi_word(module->b), evm_abi_address(writer)};

    return evm_json_call(&c->address, "sent(bytes32,address)", args, 2);
}

static int anchor_no_contract(struct mk_fault *reterr)
{
    return mk_fault(reterr, MK_EPROTOCOL,
                    "the RPC node's chain has no anchor contract at the address in `anchor`");
}

int chronicle_contract_counted(uint64_t *ret, const json_t *result, struct mk_fault *reterr)
{
    struct evm_word word;

    if (evm_json_get_exact(word.b, sizeof word.b, result) != 0 ||
        evm_abi_get_u64(ret, MK_ID_BYTES(&word), 0) != 0 || *ret > ANCHOR_COUNT_MAX)
        return anchor_no_contract(reterr);
    return 0;
}

static int anchor_take_page(struct mk_buf *out, const struct mk_id *module, const json_t *result,
                            struct mk_fault *reterr)
{
    struct mk_buf data = {0};
    struct mk_bytes page = {0};
    int rv = evm_json_get_data(&data, result);

    if (rv == 0)
        rv = evm_abi_get_dynamic(&page, mk_buf_bytes(&data), 0,
                                 ANCHOR_WORDS * sizeof(struct evm_word));
    for (size_t i = 0; i < page.n / sizeof(struct evm_word) && rv == 0; i += ANCHOR_WORDS) {
        const struct evm_word *words = (const struct evm_word *)page.p + i;
        struct coa_continuation a = {*module};

        rv = evm_abi_get_u64(&a.size, page, i + ANCHOR_SEQ);
        memcpy(a.digest.b, words[ANCHOR_DIGEST].b, sizeof a.digest.b);
        memcpy(a.root.b, words[ANCHOR_ROOT].b, sizeof a.root.b);
        mk_buf_put(out, &a, sizeof a);
    }
    mk_buf_done(&data);
    return rv == 0 ? 0 : anchor_no_contract(reterr);
}

/** Replaces *io with the result of an eth_call. */
static int anchor_call(const struct chronicle_source *rpc, json_t **io, json_t *params,
                       struct mk_fault *reterr)
{
    json_decref(*io);
    *io = NULL;
    return evm_rpc_wait(rpc->loop, io, rpc->name, "eth_call", params, rpc->timeout_ms, reterr);
}

/* anchors.sol has no such function. */
static int anchor_read_threshold(uint64_t *ret, const struct chronicle_contract *c,
                                 const struct chronicle_source *rpc, struct mk_fault *reterr)
{
    json_t *result = NULL;
    struct mk_fault why = {{0}};
    int rv = anchor_call(rpc, &result, evm_json_call(&c->address, "threshold()", NULL, 0), &why);

    if (rv == MK_EREFUSED || (rv == 0 && chronicle_contract_counted(ret, result, NULL) != 0))
        *ret = 1;
    json_decref(result);
    return rv == 0 || rv == MK_EREFUSED ? 0 : mk_fault_from(reterr, rv, &why, "%s", why.text);
}

int chronicle_contract_read(struct mk_buf *out, uint64_t *ret_threshold,
                            const struct chronicle_trust *t, const struct chronicle_source *rpc,
                            struct mk_fault *reterr)
{
    struct chronicle_contract c;
    json_t *result = NULL;
    uint64_t count = 0;
    int rv = chronicle_contract_parse(&c, t->content.anchor, reterr);

    if (rv == 0)
        rv = evm_chain_wait(rpc->loop, rpc->name, c.chain_id, rpc->timeout_ms, reterr);
    if (rv == 0)
        rv = anchor_call(rpc, &result, chronicle_contract_count(&c, &t->module), reterr);
    if (rv == 0)
        rv = chronicle_contract_counted(&count, result, reterr);
    for (uint64_t index = 0; index < count && rv == 0; index += ANCHOR_PAGE) {
        const struct evm_abi args[] = {evm_abi_word(t->module.b), evm_abi_uint(index),
                                       evm_abi_uint(ANCHOR_PAGE)};

        rv = anchor_call(rpc, &result,
                         evm_json_call(&c.address, "read(bytes32,uint256,uint256)", args, 3),
                         reterr);
        if (rv == 0)
            rv = anchor_take_page(out, &t->module, result, reterr);
    }
    json_decref(result);
    return rv == 0 ? anchor_read_threshold(ret_threshold, &c, rpc, reterr) : rv;
}
