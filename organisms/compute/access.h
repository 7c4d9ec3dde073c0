/* access.h - from a grant to a login (spec/bridge.md). The requester seals a letter to the
 * provider's reply key; the provider gives `coalition-run` an order and answers with a sealed
 * receipt, which holds an OpenSSH certificate. All of a provider's keys derive from one secret, so
 * it stores none. Pure. */
#ifndef ORGANISMS_COMPUTE_ACCESS_H
#define ORGANISMS_COMPUTE_ACCESS_H

#include "compute/compute.h"

#include <coalition/service.h>

#ifdef __cplusplus
extern "C" {
#endif

#define COMPUTE_ITEM_SIZE 1024u /* bytes of a sealed letter or receipt */
#define COMPUTE_NAME_DIGITS 40  /* of a grant's id name its folder and its certificates */
#define COMPUTE_RUN_DIR "/run/coalition"
#define COMPUTE_LINGER_S 120u /* for which `run usage` can still be called after the end */
#define COMPUTE_LETTER_TAG "bridge.letter.v1"
#define COMPUTE_RECEIPT_TAG "bridge.receipt.v1"
#define COMPUTE_DIRECT_NAME "direct.v1"
#define COMPUTE_DIRECT_SCHEME "direct.v1 " /* in a card, before the URL that takes letters */

#define COMPUTE_LETTER_TABLE(F, S)                                          \
    F(S, mk_id, grant)                                                      \
    F(S, mk_blob, content) /* pc(Workload) */                               \
    F(S, mk_id, acl_fp)                                                     \
    F(S, mk_u64, size)            /* the image has at most so many bytes */ \
    F(S, compute_opt_text, from)  /* the URL of a store that has it */      \
    F(S, mk_b32, ssh)             /* the public login key */                \
    F(S, mk_b32, reply)           /* X25519 key for the receipt */          \
    F(S, mk_signature, signature) /* the requester's */
MK_STRUCT_DECLARE(compute_letter, COMPUTE_LETTER_TABLE)

#define COMPUTE_RECEIPT_TABLE(F, S) \
    F(S, mk_id, grant)              \
    F(S, mk_u16, number)            \
    F(S, compute_text, host)        \
    F(S, mk_u16, port)              \
    F(S, compute_text, user)        \
    F(S, mk_b32, host_key)          \
    F(S, mk_blob, certificate)      \
    F(S, mk_u64, valid_to_ms)       \
    F(S, mk_signature, signature) /* the card's operator's */
MK_STRUCT_DECLARE(compute_receipt, COMPUTE_RECEIPT_TABLE)

/** K(what, x): a seed for "reply", "host", "ca", "nonce" or "seal". Wipe it. */
struct mk_id compute_secret(const struct mk_id *secret, const char *what, struct mk_bytes x);
/** The grant's "host" or "ca" key. End it with mk_key_done(). */
void compute_grant_key(struct mk_key *ret, const struct mk_id *secret, const char *what,
                       const struct mk_id *grant);

/** These append an item that only the holder of `to` opens. ephemeral is random and used once; a
 * receipt always gives the same item. MK_ELIMIT: it does not fit; MK_EREFUSED: a key of small
 * order. */
int compute_letter_seal(struct mk_buf *out, const struct compute_letter *l, const uint8_t to[32],
                        const uint8_t ephemeral[32]);
int compute_receipt_seal(struct mk_buf *out, const struct compute_receipt *r, const uint8_t to[32],
                         const struct mk_id *secret);
/** compute_letter_seal() with an ephemeral key from the loop's entropy. */
int compute_letter_seal_afresh(struct mk_buf *out, const struct compute_letter *l,
                               const struct mk_id *to, struct mk_env *e);
/** These open an item with an X25519 secret and check no signature. Lent from a. MK_EMALFORMED. */
MK_NODISCARD int compute_letter_open(struct compute_letter *ret, struct mk_bytes item,
                                     const uint8_t secret[32], struct mk_arena *a);
MK_NODISCARD int compute_receipt_open(struct compute_receipt *ret, struct mk_bytes item,
                                      const uint8_t secret[32], struct mk_arena *a);
/** compute_letter_open() for who tries many items, and knows the secret's public key. */
MK_NODISCARD int compute_letter_open_with(struct compute_letter *ret, struct mk_bytes item,
                                          const uint8_t secret[32], const uint8_t to[32],
                                          struct mk_arena *a);
/** The requester signed both request and letter, and the grant matches them. MK_EREFUSED. */
MK_NODISCARD int compute_letter_check(const struct compute_letter *l, const struct compute_grant *g,
                                      const struct compute_request *r,
                                      const struct mk_id *module_id, uint32_t unit_ms,
                                      struct mk_fault *reterr);
/** That operator signed it for that grant, and its host and user are safe to hand to ssh.
 * MK_EREFUSED. */
MK_NODISCARD int compute_receipt_check(const struct compute_receipt *r, const struct mk_id *grant,
                                       const struct mk_peer *operator_,
                                       const struct mk_id *module_id, struct mk_fault *reterr);

/** A login that runs this command with a nonce in hex gets the machine's TDX quote in base64. */
#define COMPUTE_QUOTE_COMMAND "coalition-quote "
/** What that quote vouches for, and the report_data that it must show. */
struct mk_id compute_machine_binding(const struct mk_id *grant, const struct mk_id *image,
                                     const uint8_t host_key[32]);
void compute_machine_report_data(uint8_t ret[64], const struct mk_id *binding,
                                 const struct mk_id *nonce);

/* --- OpenSSH's formats (ssh.c) ---------------------------------------------------------------- */

struct compute_login {
    struct mk_id grant;
    struct mk_b32 key; /* public */
    uint16_t number;
    uint64_t valid_from_ms, valid_to_ms;
    const char *dir;  /* COMPUTE_RUN_DIR, or the runner's --dir */
    const char *verb; /* the one thing that it may do: "enter" or "usage" */
};
/** Appends a user certificate for root, signed by the grant's CA, in its binary form. */
void compute_ssh_certificate(struct mk_buf *out, const struct compute_login *l,
                             const struct mk_id *secret);
/** These append the text of a file: KEY-cert.pub, KEY.pub, and KEY without a passphrase (wipe it).
 */
void compute_ssh_certificate_file(struct mk_buf *out, struct mk_bytes certificate);
void compute_ssh_public_file(struct mk_buf *out, const uint8_t key[32]);
void compute_ssh_private_file(struct mk_buf *out, const struct mk_key *key);

/** Who issues receipts, and for which machine; borrowed. */
struct compute_issuer {
    const struct mk_id *secret, *module_id;
    const struct mk_key *key; /* the card's operator */
    struct mk_str host;
    uint16_t port;
};
/** Appends the signed receipt for a login, sealed to `reply`. Fails as compute_receipt_seal(). */
int compute_receipt_issue(struct mk_buf *out, const struct compute_issuer *by,
                          const struct compute_login *l, const struct mk_b32 *reply);

/* --- what `coalition-run` reads and prints, as JSON (order.c) --------------------------------- */

#define COMPUTE_ENDS_TABLE(F, S) \
    F(S, Process, 0)             \
    F(S, Power, 1) /* the machine exists for this grant alone, and is powered off after it */
MK_CHOICE_DECLARE(compute_ends, COMPUTE_ENDS_TABLE)
#define COMPUTE_ORDER_TABLE(F, S)                                                               \
    F(S, mk_id, grant)                                                                          \
    F(S, mk_id, image)                                                                          \
    F(S, mk_u64, size)                                                                          \
    F(S, compute_texts, from) /* stores to try: http(s) URLs or absolute folders */             \
    F(S, mk_u64, millicores)                                                                    \
    F(S, mk_u64, ram_mib)                                                                       \
    F(S, compute_texts, deny) /* address ranges that the workload cannot reach */               \
    F(S, mk_peer, ca)                                                                           \
    F(S, mk_id, host)              /* the seed of the host key: secret */                       \
    F(S, compute_opt_text, listen) /* IPv4 address of its sshd; none: all */                    \
    F(S, mk_u16, port)             /* 0: any */                                                 \
    F(S, mk_u16, last_port)        /* if it is higher, the first free port up to it is taken */ \
    F(S, mk_u64, until)            /* unix seconds */                                           \
    F(S, compute_ends, ends)                                                                    \
    F(S, mk_opt_id, mark) /* the provider_id of a bridge, which finds its workloads by it */
MK_STRUCT_DECLARE(compute_order, COMPUTE_ORDER_TABLE)
extern const struct coa_form compute_order_form;
/** Fills in `ca` and `host` for the order's grant; wipe `host`. */
void compute_order_key(struct compute_order *io, const struct mk_id *secret);
bool compute_is_url(struct mk_str text);
/** Not empty, and only of ASCII letters, digits and the characters of `others`. */
bool compute_is_plain(struct mk_str text, const char *others);

#define COMPUTE_METER_TABLE(F, S) \
    F(S, mk_u64, cpu_ns)          \
    F(S, mk_u64, mib_ms)          \
    F(S, mk_u64, net_bytes)
MK_STRUCT_DECLARE(compute_meter, COMPUTE_METER_TABLE)
#define COMPUTE_STATUS_TABLE(F, S)                                             \
    F(S, mk_opt_id, grant)    /* none while it is absent */                    \
    F(S, compute_text, state) /* "absent", "starting", "running" or "ended" */ \
    F(S, mk_u16, port)                                                         \
    F(S, compute_meter, meter) /* running sums */                              \
    F(S, compute_text, why)    /* it ended */                                  \
    F(S, mk_opt_id, mark)      /* of its order */
MK_STRUCT_DECLARE(compute_status, COMPUTE_STATUS_TABLE)
/** What the next log states: the sums in whole seconds less what was logged, so rounding loses
 * nothing. */
struct compute_usage compute_usage_since(const struct compute_meter *m,
                                         const struct compute_usage *logged);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_COMPUTE_ACCESS_H */
