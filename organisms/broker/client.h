/* client.h - asks the broker, from a program or a driver.
 *
 *     broker_client_open(&client, loop, NULL, &parts, &fault);
 *     ask = (struct broker_ask){.done = answered};
 *     broker_client_ask(client, &ask, text, &coupon, NULL, &fault);
 *     ...
 *     broker_ask_done(&ask);
 *
 * An open client takes part in every zipnet round and reads all answers, whether it asks or not.
 * Everybody sees when it joins and leaves, so open it early and keep it open. */
#ifndef ORGANISMS_BROKER_CLIENT_H
#define ORGANISMS_BROKER_CLIENT_H

#include "broker/parts.h"
#include "broker/prompt.h"
#include "unseal/wallet.h"

#include <mosaik/feed.h>

#ifdef __cplusplus
extern "C" {
#endif

struct broker_client;

/** What one worker answered. */
struct broker_reply {
    bool some;
    struct mk_peer digest;
    struct mk_buf text;
};

/** One question; memory of the caller until broker_ask_done(). It is sent again, with the same
 * coupon, after a lost round or a Late result. */
struct broker_ask {
    void (*done)(
        struct broker_ask *a); /* may be NULL; it may ask again, but not close the client */
    bool finished;
    struct broker_result result;  /* Agreed, Split or Declined; seq 0: none yet */
    struct mk_feed_cursor commit; /* of the result */
    struct mk_str text;           /* that was agreed */
    struct broker_reply replies[BROKER_WORKERS_MAX];
    unsigned attempts, late; /* messages sealed, and Late results */
    /* private */
    struct broker_client *client;
    struct mk_list node;
    struct broker_channel channels[BROKER_WORKERS_MAX];
    struct unseal_letter letter;
    struct mk_buf tx;
    bool queued;
    uint64_t carried_slot, pooled_slot;
    struct mk_task task;
    struct mk_timer timer;
    struct mk_arena arena;
};

/** All is borrowed. network NULL: it opens one under a fresh key, which is best unless an ACL asks
 * for tickets. Errors as mk_bond_open() and zipnet_client_open(). */
int broker_client_open(struct broker_client **ret, struct mk_env *loop, struct mk_network *network,
                       const struct broker_parts *parts, struct mk_fault *reterr);
/** Leaves zipnet, whose rounds would otherwise wait for this client. It blocks for up to 3 s. */
void broker_client_leave_wait(struct broker_client *c);
/** End all questions first. NULL is fine. */
void broker_client_close(struct broker_client *c);
/** For its status, or to leave without blocking; lent. */
struct zipnet_client *broker_client_zipnet(const struct broker_client *c);
/** 0, or why it has stopped for good: MK_EREFUSED, MK_ERETIRED. */
int broker_client_error(const struct broker_client *c, struct mk_fault *reterr);
/** Reads all retained results and answers again, to find those of a question from before a crash.
 * The nodes that serve them can see that. */
void broker_client_rewind(struct broker_client *c);

/** a is zero but for `done`; the rest is copied. secrets NULL: they are drawn. The same text,
 * coupon and secrets make the same request. MK_EINVALID as broker_text_check(), before anything is
 * sent. */
int broker_client_ask(struct broker_client *c, struct broker_ask *a, struct mk_str text,
                      const struct broker_coupon *coupon, const struct broker_secrets *secrets,
                      struct mk_fault *reterr);
/** What an unfinished question waits for; lent until the loop runs. */
const char *broker_ask_waits_for(const struct broker_ask *a);
/** Was it declined by that rule? */
bool broker_ask_declined(const struct broker_ask *a, const char *rule);
/** Why a finished question has no agreed text, as a static sentence. */
const char *broker_ask_failure(const struct broker_ask *a);
/** False if its result shows that the coupon is spent or forged. */
bool broker_ask_keeps_coupon(const struct broker_ask *a);
/** Cancels it if need be, and wipes it. All zero is fine. */
void broker_ask_done(struct broker_ask *a);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_BROKER_CLIENT_H */
