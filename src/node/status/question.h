/* question.h - one question to one peer: the opening of a conversation asks, its first message
 * answers (status_client.c). */
#ifndef NODE_QUESTION_H
#define NODE_QUESTION_H

#include "node/network.h"
#include <mosaik/node.h>

struct mk_question {
    struct mk_network *network;
    struct mk_status_answer *answer;
    struct mk_peer peer;
    struct mk_conv *conv;
    bool wanted; /* mk_question_finish() releases the link */
    bool asked, done;
};

/** Asks, once the peer is linked; call it between turns of the loop. Returns q->done. */
bool mk_question_poll(struct mk_question *q, const char *proto, struct mk_bytes first);
/** Ends it; a question without an answer gets the reason. */
void mk_question_finish(struct mk_question *q, uint32_t timeout_ms);
/** Asks the node at io->address, and blocks. */
void mk_question_ask(struct mk_network *n, struct mk_status_answer *io, const char *proto,
                     struct mk_bytes first, uint32_t timeout_ms);

#endif
