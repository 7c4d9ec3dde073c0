/* history.h - the protocol "history": a node gives out what quorums have signed about a
 * deployment's past. The asker verifies it, so the node need not be trusted.
 *
 * The opening is the question, and one message is a page of the answer. A short page is the last.
 */
#ifndef NODE_CLIENT_HISTORY_H
#define NODE_CLIENT_HISTORY_H

#include "node/network.h"

#define MK_HISTORY_PROTO "history"
#define MK_HISTORY_PAGE (64u << 10)

/* An empty answer says that there is no such thing. */
enum mk_history_topic {
    MK_HISTORY_ANCESTRY,  /* pc(Ancestry) */
    MK_HISTORY_FIRST,     /* pc(Roster): its first one */
    MK_HISTORY_FROM,      /* pc(Tombstones): its own, and its successors' */
    MK_HISTORY_BEFORE,    /* pc(Tombstones) that lead to it */
    MK_HISTORY_HANDSHAKE, /* the JSON of its own, or of a module's coalition */
};
#define MK_HISTORY_QUESTION_TABLE(F, S) \
    F(S, mk_u8, topic)                  \
    F(S, mk_id, deployment)             \
    F(S, mk_u32, page)
MK_STRUCT_DECLARE(mk_history_question, MK_HISTORY_QUESTION_TABLE)

/** Zero it and set cb. It has no timeout of its own. */
struct mk_history_download {
    /** 0 and the answer, lent. MK_ENOTSUP: the peer is no host. MK_EREFUSED: it has none yet. */
    void (*cb)(struct mk_history_download *d, int status, struct mk_bytes answer);
    struct mk_conv *conv; /* NULL unless it is under way */
    struct mk_history_question question;
    struct mk_buf answer;
};
/** 0 and later cb. MK_EUNREACHABLE: link is NULL. MK_EFULL. */
int mk_history_download(struct mk_history_download *d, struct mk_link *link,
                        enum mk_history_topic topic, const struct mk_id *deployment);
/** No cb follows. Fine if it is not under way. */
void mk_history_cancel(struct mk_history_download *d);

#endif
