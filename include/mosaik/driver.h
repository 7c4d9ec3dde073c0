/* driver.h - the services that a node offers to its drivers.
 *
 * node.h says what a driver is and how it commits; world.h has its timers and entropy. Everything
 * here behaves alike in the real world and in the simulated one, and belongs to the loop's thread.
 * A request lives in the caller's memory until its cb, which comes once, from the loop; or until
 * the driver stops, after which none comes. docs/reference/drivers.md is the manual. */
#ifndef MOSAIK_DRIVER_H
#define MOSAIK_DRIVER_H

#include <mosaik/node.h>
#include <mosaik/ticket.h>
#include <mosaik/world.h>

#ifdef __cplusplus
extern "C" {
#endif

/* --- identity and time ----------------------------------------------------------------------- */

/** Unix ms, by the clock from which this member proposes machine time. It never goes back while the
 * node runs, and follows a wall clock that jumped by at most 100 ms a second. A forward step that
 * lasts is taken whole. */
uint64_t mk_host_time_ms(const struct mk_host *h);
/** The node's peer id; lent until the driver stops. */
const struct mk_peer *mk_host_peer(const struct mk_host *h);
/** The newest roster known here; lent until the loop is entered again. */
const struct mk_roster *mk_host_roster(const struct mk_host *h);
/** The certified change that led to an epoch; lent as the roster. NULL: none is known here. */
const struct mk_roster_change *mk_host_roster_change(const struct mk_host *h, uint64_t epoch);
/** On a replica: its bond to the committee, lent until the driver stops. NULL on a member. */
struct mk_bond *mk_host_bond(const struct mk_host *h);

/* --- the node's key --------------------------------------------------------------------------- */

/** Signs tag || deployment || record with the node's key. The tag must begin with one of the
 * service's `signs`; for any other, ret is all zero, which verifies nowhere, and the log says so.
 * A machine checks it with mk_verify_record() of crypto.h. */
void mk_host_sign(struct mk_host *h, const char *tag, struct mk_bytes record,
                  struct mk_signature *ret);
/** The handle on which a bond was opened; lent. */
struct mk_network *mk_bond_network(const struct mk_bond *b);
/** mk_host_sign() for a client of another component, which signs for that deployment with the key
 * of its network handle. The tag must have the form of a service's; for any other, ret is all zero.
 */
void mk_network_sign(const struct mk_network *n, const char *tag, const struct mk_id *deployment,
                     struct mk_bytes record, struct mk_signature *ret);
/** Cosigns a transparency log's checkpoint with the node's key (C2SP tlog-cosignature): the message
 * is the lines "cosignature/v1" and "time <unix_s>", then body. */
void mk_host_cosign(struct mk_host *h, uint64_t unix_s, struct mk_bytes body,
                    struct mk_signature *ret);
/** H(label || "|" || V || "|" || the key's seed || u8 n): the same after a restart or a lost disk,
 * and for every component of the node. Wipe it. */
void mk_host_secret(const struct mk_host *h, const char *label, uint8_t n, uint8_t ret[32]);

/* --- notes: what this node alone must remember ------------------------------------------------ */

#define MK_NOTE_MAX (64u << 10) /* bytes of a value */
#define MK_NOTE_NAME_MAX 80u    /* of a name: a-z, 0-9, '-', '_' and, except at the start, '.' */

struct mk_note {
    /** 0: this value, or a later one of that name, is durable now. MK_EIO, MK_ENOSPACE: the note is
     * unchanged, though a restart may find the new value. MK_ELIMIT: the value is too long;
     * MK_EINVALID: the name breaks the rule above. */
    void (*cb)(struct mk_note *n, int status);
    void *impl;
};
/** Replaces this deployment's note of that name atomically; name and value are copied. Several may
 * be under way; those of one name take effect in order. */
void mk_host_note(struct mk_host *h, struct mk_note *n, const char *name, struct mk_bytes value);
/** Appends the newest durable value. MK_ENOTFOUND: there is none, also after a lost disk;
 * MK_ECORRUPT: there was one, and it is damaged; MK_EIO, MK_ENOSPACE; MK_EINVALID as above. */
int mk_host_noted(const struct mk_host *h, const char *name, struct mk_buf *ret);

/* --- attestation ------------------------------------------------------------------------------ */

/** What the peer's quote shows (ticket.h); lent until the loop is entered again. The first call on
 * a link asks for the quote: the evidence is pending, and the driver's `changed` comes when it is
 * judged. NULL: there is no link to the peer, or this node verifies no quotes. */
const struct mk_evidence *mk_host_evidence(struct mk_host *h, const struct mk_peer *peer);

#define MK_HOST_QUOTES_MAX 8u /* pending quotes per driver */

struct mk_quoting {
    /** 0 and the quote, lent; else fault says why the machine made none. */
    void (*cb)(struct mk_quoting *q, int status, struct mk_bytes quote,
               const struct mk_fault *fault);
    void *impl;
};
/** Requests a quote over these bytes (copied). They must be a hash under a tag of the service,
 * never chosen by a stranger, because quotes also attest links. 0 and later cb; MK_ENOTSUP: this
 * node shows no quotes; MK_EFULL. */
int mk_host_quote(struct mk_host *h, struct mk_quoting *q, const uint8_t data[64]);

/* --- pages: for mk_driver_ops.page ------------------------------------------------------------ */

/** Gives the page that is being made this media type (static), whatever its path ends with. */
void mk_host_page_type(struct mk_host *h, const char *media_type);
/** Serves the driver's pages below /ALIAS (static) as well as below /TYPE. */
void mk_host_page_alias(struct mk_host *h, const char *alias);
/** Does the component's ACL judge readers? Its pages, which no ACL guards, should then not show
 * what it publishes. */
bool mk_host_gates_readers(const struct mk_host *h);

/* --- metrics: for mk_driver_ops.metrics ------------------------------------------------------- */

/** One metric; static. It is printed with "coalition_" before its name, and with the label
 * `component` before its own. */
struct mk_metric {
    const char *name;   /* "zipnet_lost_total": a counter ends in _total, a histogram in _seconds */
    const char *labels; /* their names, "slot cause"; NULL: none */
    const char *help;   /* one sentence */
    bool counter;       /* false: a gauge, or a histogram */
};
/** One sample; in any order, each set of labels once. labels: a UTF-8 text for each name of
 * of->labels, copied; NULL without. */
void mk_metric_put(struct mk_metrics *m, const struct mk_metric *of, const char *const *labels,
                   double value);

/** A histogram of durations; all zero is an empty one. The buckets end at 1, 2.5, 5, 10, 25, 50,
 * 100, 250, 500 ms and 1, 2.5, 5, 10 s; the last has the rest. */
struct mk_took {
    uint64_t n[14]; /* durations in each bucket */
    uint64_t ns;    /* their sum */
};
/** Counts one duration. */
void mk_took(struct mk_took *t, uint64_t ns);
/** As mk_metric_put(), for a histogram. */
void mk_metric_took(struct mk_metrics *m, const struct mk_metric *of, const char *const *labels,
                    const struct mk_took *t);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_DRIVER_H */
