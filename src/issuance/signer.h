/* signer.h - one running signer: signer.c takes requests, rules.c judges them, holders.c judges
 * transfers, and renewal.c keeps the revocation list fresh. */
#ifndef ISSUANCE_SIGNER_H
#define ISSUANCE_SIGNER_H

#include "issuance/ledger.h"
#include "issuance/poll.h"
#include "node/caps.h"

#include <mosaik/registrar.h>

#define MK_SIGNATURES_ROOM 2048u /* bytes that a signed list has more than the list */

/** What a signer knows of one key in `transferable`. */
struct mk_ticket_holder {
    struct mk_transfer newest; /* number 0: the origin has its tickets */
    bool damaged;
};

struct mk_issuer_signer {
    struct mk_network *network;
    struct mk_issuer_options options;
    struct mk_roster roster;
    struct mk_arena arena; /* of those two */
    char protocol[MK_NET_PROTO_MAX];
    struct mk_service service;
    struct mk_ledger ledger;
    struct mk_capped capped;
    struct mk_list calls; /* that wait for the disk */
    unsigned n_calls;
    bool only_applications;         /* it is no signer, and has no roster, ledger or list */
    struct mk_registrar *registrar; /* NULL: it takes no applications */

    /* The newest revocation list. */
    struct mk_ticket_revocations list;
    struct mk_bytes signed_list;
    struct mk_arena list_arena;
    /* The last list that it signed for the operator, and until when it waits to see that one. */
    uint64_t awaited_version, awaited_ns;

    struct mk_ticket_holder *holders; /* in the order of `transferable` */
    size_t next_holder;               /* the last one whose predecessor it tried to revoke */

    struct mk_timer renewal_timer;
    bool hastened;
    struct mk_poll renewal;
    struct mk_buf renewed; /* pc(TicketRevocations) of that poll */
};

void mk_signer_log(struct mk_issuer_signer *s, bool warning, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/** A node has no link to itself, so its polls call its own signer. s may be NULL in _forget. */
void mk_signer_ask_own(struct mk_service *s, struct mk_ballot *b, struct mk_bytes request);
void mk_signer_forget_own(struct mk_service *s, const struct mk_ballot *b);

/* The rules: 0, MK_EFULL (ask again), or a refusal. */

int mk_signer_judge_operator(const struct mk_issuer_signer *s, const struct mk_peer *asker,
                             struct mk_fault *reterr);
int mk_signer_judge_denied(const struct mk_issuer_signer *s, const struct mk_peer *bearer,
                           struct mk_fault *reterr);
int mk_signer_judge_issue(struct mk_issuer_signer *s, struct mk_issued *ret,
                          const struct mk_peer *asker, const struct mk_issuer_issue *x,
                          struct mk_fault *reterr);
int mk_signer_judge_list_known(const struct mk_issuer_signer *s, struct mk_fault *reterr);
/** Would `origin` get a ticket with these claims if it asked itself? */
int mk_signer_judge_renewal(struct mk_issuer_signer *s, const struct mk_peer *origin,
                            const struct mk_claims *c, struct mk_fault *reterr);
/** After 0 the signer signs no other transfer of that number, and must store this one. */
int mk_signer_judge_accept(struct mk_issuer_signer *s, const struct mk_peer *asker,
                           const struct mk_issuer_accept *x, struct mk_fault *reterr);
/** ret gets the claims to sign, except for `sub`. */
int mk_signer_judge_reissue(struct mk_issuer_signer *s, struct mk_claims *ret,
                            const struct mk_peer *asker, const struct mk_issuer_reissue *x,
                            struct mk_fault *reterr);
/** Appends the list to sign. MK_ESTALE: the base is not the newest list. */
int mk_signer_judge_extend(struct mk_issuer_signer *s, struct mk_buf *out,
                           const struct mk_peer *asker, const struct mk_issuer_extend *x,
                           struct mk_fault *reterr);

/** Asks the registrar, and appends pc(Granted). ret gets what must be recorded before it leaves. */
int mk_signer_grant(struct mk_issuer_signer *s, struct mk_buf *out,
                    struct mk_issued ret[MK_TICKETS_MAX], size_t *ret_n,
                    const struct mk_peer *asker, struct mk_bytes application,
                    struct mk_fault *reterr);

void mk_signer_holders_load(struct mk_issuer_signer *s);
/** note's callback says when it is durable. */
void mk_signer_holders_store(struct mk_issuer_signer *s, struct mk_note *note,
                             const struct mk_transfer *t);
/** Does this entry of a revocation list name a key that has passed its tickets on? */
bool mk_signer_is_former_holder(const struct mk_issuer_signer *s, const struct mk_b16 *entry);
/** Such an entry that the list lacks, each in turn. False: there is none. */
bool mk_signer_next_unrevoked(struct mk_issuer_signer *s, struct mk_b16 *ret);

/** Brings s->list up to what discovery has. */
void mk_signer_refresh_list(struct mk_issuer_signer *s);
/** How far before the present it dates a renewal. */
uint64_t mk_signer_backdate_ms(const struct mk_issuer_signer *s);
void mk_signer_renewal_start(struct mk_issuer_signer *s);
/** Looks at the list soon, since a holder waits for it. */
void mk_signer_renewal_hasten(struct mk_issuer_signer *s);
void mk_signer_renewal_stop(struct mk_issuer_signer *s);

#endif
