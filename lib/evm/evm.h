/* evm.h - Ethereum's encodings: addresses, words, RLP, transactions, the contract ABI, accounts.
 *
 * Everything here is pure, so machines may call it. rpc.h talks to a node. */
#ifndef EVM_EVM_H
#define EVM_EVM_H

#include <mosaik/datum.h>

#ifdef __cplusplus
extern "C" {
#endif

/* --- values ----------------------------------------------------------------------------------- */

struct evm_address {
    uint8_t b[20];
};
/** A hash, or a 256-bit number in big-endian order. */
struct evm_word {
    uint8_t b[32];
};
/** An amount or a price in wei. All ether together needs 87 bits. */
typedef mk_u128_d evm_wei;

#define EVM_ADDRESS_TEXT 43u /* "0x", 40 digits and a terminator */

/** Appends the bytes of hex digits in either case, with or without "0x". MK_EMALFORMED. */
MK_NODISCARD int evm_unhex(struct mk_buf *out, struct mk_str text);
/** The same of exactly n bytes. */
MK_NODISCARD int evm_unhex_exact(void *ret, size_t n, struct mk_str text);
/** MK_EMALFORMED: it is not 40 digits, or is in mixed case and fails the checksum of EIP-55. */
MK_NODISCARD int evm_address_parse(struct evm_address *ret, struct mk_str text,
                                   struct mk_fault *reterr);
/** With the checksum of EIP-55; returns out. */
const char *evm_address_text(const struct evm_address *a, char out[EVM_ADDRESS_TEXT]);
/** A number as a word, and back. MK_ELIMIT: it needs more than 128 bits. */
struct evm_word evm_word_of(mk_u128_d number);
int evm_word_number(mk_u128_d *ret, const struct evm_word *w);
bool evm_address_eq(const struct evm_address *a, const struct evm_address *b);
bool evm_word_eq(const struct evm_word *a, const struct evm_word *b);

#define EVM_AMOUNT_TEXT 48u
/** An amount in decimal: in wei, and exactly in ether ("0.09"). The result lies within out. */
const char *evm_wei_text(evm_wei amount, char out[EVM_AMOUNT_TEXT]);
const char *evm_ether_text(evm_wei amount, char out[EVM_AMOUNT_TEXT]);

/** Keccak-256, the hash of everything in Ethereum. */
struct evm_word evm_keccak(struct mk_bytes bytes);

/* --- RLP -------------------------------------------------------------------------------------- */

/** Append a string, and a number as the shortest big-endian string. */
void evm_rlp_put(struct mk_buf *out, struct mk_bytes string);
void evm_rlp_put_number(struct mk_buf *out, mk_u128_d number);
void evm_rlp_put_word(struct mk_buf *out, const struct evm_word *number);
/** Makes a list of the items that were appended since out->n was `start`. */
void evm_rlp_wrap(struct mk_buf *out, size_t start);

/** One item; lent from the input. The payload of a list is its items. */
struct evm_rlp {
    bool list;
    struct mk_bytes payload, whole;
};
/** These take the next item. They set r->failed and return zeros if it is cut off, is not in its
 * shortest form, is of the other kind, or is a number of more than max_bytes (up to 16). */
struct evm_rlp evm_rlp_next(struct mk_reader *r);
struct mk_bytes evm_rlp_string(struct mk_reader *r);
mk_u128_d evm_rlp_number(struct mk_reader *r, size_t max_bytes);
struct evm_word evm_rlp_word(struct mk_reader *r); /* a number of up to 32 bytes */
/** A reader of the next item's items; it has failed if r has. */
struct mk_reader evm_rlp_list(struct mk_reader *r);

/* --- accounts --------------------------------------------------------------------------------- */

/** A secp256k1 key; mk_wipe() it. */
struct evm_account {
    uint8_t key[32];
    struct evm_address address;
};
/** Reads an account file's content: 64 hex digits, with or without "0x". MK_EMALFORMED; reterr
 * never quotes the content. */
MK_NODISCARD int evm_account_parse(struct evm_account *ret, struct mk_bytes file,
                                   struct mk_fault *reterr);

/* --- transactions ----------------------------------------------------------------------------- */

enum evm_tx_type {
    EVM_TX_LEGACY = 0,
    EVM_TX_ACCESS_LIST = 1, /* EIP-2930 */
    EVM_TX_DYNAMIC_FEE = 2, /* EIP-1559 */
    EVM_TX_SET_CODE = 4,    /* EIP-7702 */
};

struct evm_tx {
    enum evm_tx_type type;
    uint64_t chain_id; /* 0: a legacy transaction without EIP-155, valid on any chain */
    uint64_t nonce, gas;
    evm_wei max_fee, max_priority_fee; /* per gas; before EIP-1559 both are the gas price */
    bool creates;                      /* it deploys `data`, and has no `to` */
    struct evm_address to;
    evm_wei value;
    struct mk_bytes data;
    struct mk_bytes access_list;    /* the items of its RLP list */
    struct mk_bytes authorizations; /* likewise */
};

/** Appends the signed transaction as eth_sendRawTransaction takes it. */
void evm_tx_sign(struct mk_buf *out, const struct evm_tx *tx, const struct evm_account *by);
/** The same, lent from a. */
struct mk_bytes evm_tx_signed(const struct evm_tx *tx, const struct evm_account *by,
                              struct mk_arena *a);
/** Decodes a signed transaction (lent from raw) and recovers its sender, unless ret_sender is NULL.
 * MK_EMALFORMED, also for an amount over 128 bits; MK_ENOTSUP: another type, such as one with
 * blobs; MK_ESIGNATURE. */
MK_NODISCARD int evm_tx_decode(struct evm_tx *ret, struct evm_address *ret_sender,
                               struct mk_bytes raw, struct mk_fault *reterr);
/** The hash by which nodes know a signed transaction. */
struct evm_word evm_tx_hash(struct mk_bytes raw);

/** An account's consent to run another one's code (EIP-7702). */
struct evm_authorization {
    struct evm_word chain_id, r, s;
    struct evm_address code;
    uint64_t nonce;
    uint8_t parity;
};
/** Takes the next one from a reader of evm_tx.authorizations; fails as evm_rlp_next(). */
struct evm_authorization evm_authorization_next(struct mk_reader *r);
/** Who signed it. An error says that this chain skips it. */
MK_NODISCARD int evm_authorization_signer(struct evm_address *ret,
                                          const struct evm_authorization *a, uint64_t chain_id);

/* --- the contract ABI ------------------------------------------------------------------------- */

/** An argument, as the functions below make it. Bytes and items are borrowed. */
struct evm_abi {
    enum { EVM_ABI_WORD, EVM_ABI_BYTES, EVM_ABI_TUPLE, EVM_ABI_ARRAY } kind;
    struct evm_word word;
    struct mk_bytes bytes;
    const struct evm_abi *items;
    size_t n_items;
};
/** uintN and bool; intN; address; bytes32 and uint256; bytes and string. */
struct evm_abi evm_abi_uint(mk_u128_d number);
struct evm_abi evm_abi_int(mk_i128_d number);
struct evm_abi evm_abi_address(const struct evm_address *a);
struct evm_abi evm_abi_word(const uint8_t word[32]);
struct evm_abi evm_abi_bytes(struct mk_bytes bytes);
/** A struct or T[n]; T[]. */
struct evm_abi evm_abi_tuple(const struct evm_abi *items, size_t n);
struct evm_abi evm_abi_array(const struct evm_abi *items, size_t n);

/** Appends abi.encode(args...), as a constructor's arguments follow its bytecode. */
void evm_abi_encode(struct mk_buf *out, const struct evm_abi *args, size_t n);
/** Appends the data of a call. signature is canonical: "transfer(address,uint256)". */
void evm_abi_call(struct mk_buf *out, const char *signature, const struct evm_abi *args, size_t n);

/** The i-th word of what a call returned. MK_EMALFORMED: data ends before it, or the number needs
 * more than 64 bits. */
MK_NODISCARD int evm_abi_get(struct evm_word *ret, struct mk_bytes data, size_t i);
MK_NODISCARD int evm_abi_get_u64(uint64_t *ret, struct mk_bytes data, size_t i);
/** The content of the bytes, string (item_size 1) or array of static items to which the i-th word
 * points; lent from data. MK_EMALFORMED: it does not lie within data. */
MK_NODISCARD int evm_abi_get_dynamic(struct mk_bytes *ret, struct mk_bytes data, size_t i,
                                     size_t item_size);

/* --- typed data (EIP-712) --------------------------------------------------------------------- */

/** hashStruct() of fields that are one word each. type: "Mail(address to,bytes32 body)". */
struct evm_word evm_typed_hash(const char *type, const struct evm_abi *fields, size_t n);
/** What is signed for a struct's hash. contract NULL: the domain has no verifyingContract. */
struct evm_word evm_typed_digest(const char *name, const char *version, uint64_t chain_id,
                                 const struct evm_address *contract, struct evm_word hash);

#ifdef __cplusplus
}
#endif

#endif /* EVM_EVM_H */
