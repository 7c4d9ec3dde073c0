/* poll.h - one request to all signers of an issuer, until a majority has answered it.
 *
 * Nobody is asked before a majority is linked, or each attempt during an outage would leave a
 * record with the signers that are up. A signer that cannot be reached, or that says MK_EFULL, is
 * asked again. Any other error is its last word, and the poll fails as soon as no majority is left.
 */
#ifndef ISSUANCE_POLL_H
#define ISSUANCE_POLL_H

#include "issuance/wire.h"

/** One signer's part in a poll. */
struct mk_ballot {
    struct mk_poll *poll;
    struct mk_peer peer;
    enum { MK_BALLOT_UNASKED, MK_BALLOT_ASKED, MK_BALLOT_ANSWERED, MK_BALLOT_REFUSED } state;
    struct mk_conv *conv;
    struct mk_buf answer;
    int status;
    struct mk_fault fault;
};

/** Memory of the caller, all zero but for cb and message. */
struct mk_poll {
    void (*cb)(struct mk_poll *p); /* when it is decided; may be NULL */
    struct mk_buf message; /* taken; unless it is empty, an answer must be a signature over it */
    struct mk_wait result;
    struct mk_ballot ballots[MK_ROSTER_MAX];
    size_t n, quorum;
    /* private */
    struct mk_network *network;
    char protocol[MK_NET_PROTO_MAX];
    struct mk_buf request;
    struct mk_timer timer;
    uint64_t deadline_ns;
    bool begun;
};

void mk_poll_start(struct mk_poll *p, struct mk_network *n, const struct mk_id *root,
                   const struct mk_roster *roster, const struct mk_issuer_request *r,
                   uint32_t timeout_ms);
/** Starts a poll for signatures over `list`, which is what mk_issuer_next_list() made of x. */
void mk_poll_extend(struct mk_poll *p, struct mk_network *n, const struct mk_id *root,
                    const struct mk_roster *roster, const struct mk_issuer_extend *x,
                    struct mk_bytes list, uint32_t timeout_ms);
/** The signatures that came; returns how many. */
size_t mk_poll_shares(const struct mk_poll *p, struct mk_peer_signature ret[MK_ROSTER_MAX]);
/** Stops it and leaves it all zero. Safe on a zeroed one, and from cb. */
void mk_poll_done(struct mk_poll *p);

/** Hands over a signer's pc(Outcome). */
void mk_ballot_cast(struct mk_ballot *b, struct mk_bytes outcome);

/** May a minority of that issuer's signers lie? */
bool mk_issuer_tolerates_liars(struct mk_network *n, const struct mk_id *root,
                               const struct mk_roster *roster);

#endif
