/* tx.c - signed transactions: legacy (with and without EIP-155), EIP-2930, EIP-1559, EIP-7702. */
#include "evm/evm.h"

#include <mosaik/crypto.h>
#include <string.h>

#define TX_V_PLAIN 27u  /* v = 27 + parity, as crypto.h has it too */
#define TX_V_EIP155 35u /* v = 35 + 2 * chain id + parity */
#define TX_TYPE_MAX 0x7fu
#define TX_AUTHORIZATION_MAGIC 5u

/** Laid out as mk_evm_sign() writes it. */
struct tx_signature {
    struct evm_word r, s;
    uint8_t v;
};

/** What v is for parity 0. */
static mk_u128_d tx_v_base(const struct evm_tx *tx)
{
    if (tx->type != EVM_TX_LEGACY)
        return 0;
    return tx->chain_id == 0 ? TX_V_PLAIN : TX_V_EIP155 + 2 * (mk_u128_d)tx->chain_id;
}

/** Without a signature it gives what is signed. */
static void tx_encode(struct mk_buf *out, const struct evm_tx *tx, const struct tx_signature *sig)
{
    bool typed = tx->type != EVM_TX_LEGACY;
    size_t start = out->n + typed;

    if (typed) {
        mk_buf_put_u8(out, (uint8_t)tx->type);
        evm_rlp_put_number(out, tx->chain_id);
    }
    evm_rlp_put_number(out, tx->nonce);
    if (tx->type >= EVM_TX_DYNAMIC_FEE)
        evm_rlp_put_number(out, tx->max_priority_fee);
    evm_rlp_put_number(out, tx->max_fee);
    evm_rlp_put_number(out, tx->gas);
    evm_rlp_put(out, MK_BYTES(tx->to.b, tx->creates ? 0 : sizeof tx->to.b));
    evm_rlp_put_number(out, tx->value);
    evm_rlp_put(out, tx->data);
    if (typed) {
        mk_buf_put(out, tx->access_list.p, tx->access_list.n);
        evm_rlp_wrap(out, out->n - tx->access_list.n);
    }
    if (tx->type == EVM_TX_SET_CODE) {
        mk_buf_put(out, tx->authorizations.p, tx->authorizations.n);
        evm_rlp_wrap(out, out->n - tx->authorizations.n);
    }
    if (sig != NULL) {
        evm_rlp_put_number(out, tx_v_base(tx) + sig->v - TX_V_PLAIN);
        evm_rlp_put_word(out, &sig->r);
        evm_rlp_put_word(out, &sig->s);
    } else if (!typed && tx->chain_id != 0) {
        evm_rlp_put_number(out, tx->chain_id);
        evm_rlp_put_number(out, 0);
        evm_rlp_put_number(out, 0);
    }
    evm_rlp_wrap(out, start);
}

struct evm_word evm_tx_hash(struct mk_bytes raw)
{
    return evm_keccak(raw);
}

static struct evm_word tx_digest(const struct evm_tx *tx)
{
    struct mk_buf message = {0};
    struct evm_word digest;

    tx_encode(&message, tx, NULL);
    digest = evm_tx_hash(mk_buf_bytes(&message));
    mk_buf_done(&message);
    return digest;
}

void evm_tx_sign(struct mk_buf *out, const struct evm_tx *tx, const struct evm_account *by)
{
    struct evm_word digest = tx_digest(tx);
    struct tx_signature sig;

    mk_evm_sign((uint8_t *)&sig, by->key, digest.b);
    tx_encode(out, tx, &sig);
}

struct mk_bytes evm_tx_signed(const struct evm_tx *tx, const struct evm_account *by,
                              struct mk_arena *a)
{
    struct mk_buf b = {0};

    evm_tx_sign(&b, tx, by);
    return mk_arena_keep_bytes(a, &b);
}

static struct mk_bytes tx_read_access_list(struct mk_reader *r)
{
    struct mk_reader list = evm_rlp_list(r);
    struct mk_bytes items = {list.p, list.n};

    while (list.n > 0 && !r->failed) {
        struct mk_reader pair = evm_rlp_list(&list);
        bool fits = evm_rlp_string(&pair).n == sizeof(struct evm_address);
        struct mk_reader keys = evm_rlp_list(&pair);

        while (fits && keys.n > 0)
            fits = evm_rlp_string(&keys).n == sizeof(struct evm_word);
        r->failed = !fits || pair.failed || pair.n > 0;
    }
    return items;
}

struct evm_authorization evm_authorization_next(struct mk_reader *r)
{
    struct mk_reader fields = evm_rlp_list(r);
    struct evm_authorization a = {evm_rlp_word(&fields)};
    const struct mk_bytes code = evm_rlp_string(&fields);

    a.nonce = (uint64_t)evm_rlp_number(&fields, sizeof a.nonce);
    a.parity = (uint8_t)evm_rlp_number(&fields, sizeof a.parity);
    a.r = evm_rlp_word(&fields);
    a.s = evm_rlp_word(&fields);
    r->failed = fields.failed || fields.n > 0 || code.n != sizeof a.code.b;
    if (!r->failed)
        memcpy(a.code.b, code.p, code.n);
    return a;
}

int evm_authorization_signer(struct evm_address *ret, const struct evm_authorization *a,
                             uint64_t chain_id)
{
    const struct tx_signature sig = {a->r, a->s, (uint8_t)(TX_V_PLAIN + a->parity)};
    struct mk_buf message = {0};
    struct evm_word digest;
    mk_u128_d named;

    if (evm_word_number(&named, &a->chain_id) != 0 || (named != 0 && named != chain_id))
        return MK_EIDENTITY;
    mk_buf_put_u8(&message, TX_AUTHORIZATION_MAGIC);
    evm_rlp_put_number(&message, named);
    evm_rlp_put(&message, MK_ID_BYTES(&a->code));
    evm_rlp_put_number(&message, a->nonce);
    evm_rlp_wrap(&message, 1);
    mk_keccak256(digest.b, mk_buf_bytes(&message));
    mk_buf_done(&message);
    return mk_evm_recover(ret->b, digest.b, (const uint8_t *)&sig);
}

static void tx_read_authorizations(struct mk_reader *r, struct evm_tx *io)
{
    struct mk_reader list = evm_rlp_list(r);

    io->authorizations = MK_BYTES(list.p, list.n);
    while (list.n > 0 && !list.failed)
        evm_authorization_next(&list);
    r->failed = list.failed || io->authorizations.n == 0 || io->creates;
}

static void tx_read_fields(struct mk_reader *r, struct evm_tx *io)
{
    struct mk_bytes to;

    if (io->type != EVM_TX_LEGACY)
        io->chain_id = (uint64_t)evm_rlp_number(r, sizeof io->chain_id);
    io->nonce = (uint64_t)evm_rlp_number(r, sizeof io->nonce);
    io->max_fee = io->max_priority_fee = evm_rlp_number(r, sizeof(evm_wei));
    if (io->type >= EVM_TX_DYNAMIC_FEE)
        io->max_fee = evm_rlp_number(r, sizeof(evm_wei));
    io->gas = (uint64_t)evm_rlp_number(r, sizeof io->gas);
    to = evm_rlp_string(r);
    io->creates = to.n == 0;
    if (to.n == sizeof io->to.b)
        memcpy(io->to.b, to.p, to.n);
    else if (!io->creates)
        r->failed = true;
    io->value = evm_rlp_number(r, sizeof(evm_wei));
    io->data = evm_rlp_string(r);
    if (io->type != EVM_TX_LEGACY)
        io->access_list = tx_read_access_list(r);
    if (io->type == EVM_TX_SET_CODE)
        tx_read_authorizations(r, io);
}

/** A legacy transaction gets its chain id here. */
static struct tx_signature tx_read_signature(struct mk_reader *r, struct evm_tx *io)
{
    mk_u128_d v = evm_rlp_number(r, sizeof v);
    struct tx_signature sig;

    if (io->type == EVM_TX_LEGACY && v >= TX_V_EIP155)
        io->chain_id = (uint64_t)((v - TX_V_EIP155) / 2);
    r->failed |= v - tx_v_base(io) > 1;
    sig.v = (uint8_t)(TX_V_PLAIN + v - tx_v_base(io));
    sig.r = evm_rlp_word(r);
    sig.s = evm_rlp_word(r);
    return sig;
}

int evm_tx_decode(struct evm_tx *ret, struct evm_address *ret_sender, struct mk_bytes raw,
                  struct mk_fault *reterr)
{
    struct mk_reader all = {raw.p, raw.n, false}, fields;
    struct evm_tx tx = {0};
    struct tx_signature sig;

    if (raw.n > 0 && raw.p[0] <= TX_TYPE_MAX) {
        if (raw.p[0] != EVM_TX_ACCESS_LIST && raw.p[0] != EVM_TX_DYNAMIC_FEE &&
            raw.p[0] != EVM_TX_SET_CODE)
            return mk_fault(reterr, MK_ENOTSUP, "transactions of type %u are not supported",
                            raw.p[0]);
        tx.type = mk_read_u8(&all);
    }
    fields = evm_rlp_list(&all);
    tx_read_fields(&fields, &tx);
    sig = tx_read_signature(&fields, &tx);
    if (fields.failed || fields.n > 0 || all.n > 0)
        return mk_fault(reterr, MK_EMALFORMED, "not the RLP of a signed transaction");
    if (ret_sender != NULL &&
        mk_evm_recover(ret_sender->b, tx_digest(&tx).b, (const uint8_t *)&sig) != 0)
        return mk_fault(reterr, MK_ESIGNATURE, "the transaction's signature is invalid");
    *ret = tx;
    return 0;
}
