/* history.h - a node's side of the protocol "history" (client/history.h). What no state has, the
 * node keeps as facts of the former deployment, and a later host gets from its fellow members. */
#ifndef NODE_HOST_HISTORY_H
#define NODE_HOST_HISTORY_H

#include "group/transport/hub.h"
#include "node/client/history.h"
#include "node/node.h"
#include "node/proof/ancestry.h"

#define MK_FACT_FIRST_ROSTER "first-roster" /* pc(Roster), of a deployment that is not run here */

struct mk_history {
    struct mk_node *node;
    struct mk_service service;
    struct mk_hub_reader hub; /* for the clients of freed deployments */
    struct mk_list guests;
    struct mk_list handshakes;

    /* history_sync.c */
    struct mk_history_download download;
    struct mk_id asking_for; /* a deployment that runs here */
    uint64_t until_ns;
    struct mk_buf asked; /* the hash of each question */
};

void mk_history_open(struct mk_node *n);
void mk_history_close(struct mk_node *n);
/** From now on, tombstones answer for freed deployments. */
void mk_history_serve_freed(struct mk_node *n);
/** Asks a fellow member for the next thing that may be missing here. */
void mk_history_sync(struct mk_node *n);
/** A running deployment's, lent from its member and the arena. False: it is not certified yet. */
bool mk_history_ancestors(const struct mk_host *h, struct mk_ancestors *ret,
                          struct mk_arena *arena);
/** Lent until the fact is put again. Empty: there is none. */
struct mk_bytes mk_history_fact(struct mk_store *s, const struct mk_id *deployment,
                                const char *key);

#endif
