/* client.h - sends anonymous messages through zipnet, from a program or from any service's driver.
 *
 *     static void compose(struct zipnet_letter *l, uint64_t slot, uint8_t *message) { ... }
 *     static void sent(struct zipnet_letter *l, int status, uint64_t slot) { ... }
 *
 *     zipnet_client_open(&client, &(struct zipnet_client_options){loop, bond, content}, &f);
 *     letter = (struct zipnet_letter){.compose = compose, .done = sent, .size = 200};
 *     zipnet_client_send(client, &letter);
 *
 * An open client sends an envelope in every round, with or without a message. Everybody sees when a
 * client joins and leaves, so open it well before the first message and keep it open. */
#ifndef ORGANISMS_ZIPNET_CLIENT_H
#define ORGANISMS_ZIPNET_CLIENT_H

#include "zipnet/zipnet.h"

#include <mosaik/world.h>

#ifdef __cplusplus
extern "C" {
#endif

struct zipnet_client;

/** The handles are borrowed. */
struct zipnet_client_options {
    struct mk_env *loop;
    struct mk_bond *bond; /* to zipnet; it need not be ready. Its network's peer is the client */
    /** Copied. It pins the servers, so take it from a file that you trust, never from a peer. */
    const struct zipnet_content *content;
    /** Called with each broadcast from now on, which is lent. May be NULL. */
    void (*heard)(void *owner, const struct zipnet_broadcast *b);
    void *owner;
};
/** Draws a key that lives only in memory, and joins. From now on the loop does not bypass a proxy
 * that fails, so open it before the loop runs. MK_EEXISTS: the network handle has a client of this
 * zipnet; MK_EMALFORMED: the content breaks a rule. */
int zipnet_client_open(struct zipnet_client **ret, const struct zipnet_client_options *o,
                       struct mk_fault *reterr);
/** No callback comes after it, and it must not be called from one. NULL is fine. */
void zipnet_client_close(struct zipnet_client *c);
/** Ends the client's part in rounds and tells zipnet, which otherwise waits for its envelopes for
 * 64 slots. Waiting letters end with MK_ECLOSED. Close the client once its status is `left`. */
void zipnet_client_leave(struct zipnet_client *c);
/** The same; blocks until zipnet has answered or the time has passed. */
void zipnet_client_leave_wait(struct zipnet_client *c, uint32_t timeout_ms);

struct zipnet_client_status {
    uint64_t slot;      /* of the newest round */
    uint64_t envelopes; /* that it has made */
    size_t crowd;       /* clients present in the newest broadcast */
    bool left;
    int error;           /* not 0: it has stopped for good */
    struct mk_fault why; /* what it did last, or why it cannot send */
};
/** Lent until the client closes. */
const struct zipnet_client_status *zipnet_client_status(const struct zipnet_client *c);

/** One message; memory of the caller until done() or zipnet_client_cancel(). */
struct zipnet_letter {
    /** Fills `payload` bytes, which are zero, for one attempt. Encrypt afresh each time: whoever
     * sees the same bytes in two rounds knows that their sender was in both. */
    void (*compose)(struct zipnet_letter *l, uint64_t slot, uint8_t *message);
    /** 0: the broadcast of that slot has it. MK_ELIMIT: all attempts were lost. Else the client's
     * error: MK_EREFUSED (it may not read), MK_ERETIRED, MK_ECLOSED. */
    void (*done)(struct zipnet_letter *l, int status, uint64_t slot);
    size_t size;           /* that compose() writes at most */
    unsigned attempts_max; /* 0: no limit */
    unsigned attempts;     /* so far */
    struct mk_list node;   /* private */
};
/** Queues it. Letters go in order, one a round. MK_ELIMIT: its size is above the payload; or the
 * client's error. */
int zipnet_client_send(struct zipnet_client *c, struct zipnet_letter *l);
/** No callback comes after it, but an envelope that has left may still be opened. Safe on a letter
 * that is done. */
void zipnet_client_cancel(struct zipnet_client *c, struct zipnet_letter *l);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_ZIPNET_CLIENT_H */
