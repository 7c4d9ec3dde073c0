/* peek.h - what a message is about, for an owner that may drop it before consensus decodes it. */
#ifndef CONSENSUS_PEEK_H
#define CONSENSUS_PEEK_H

#include <mosaik/bytes.h>

struct mk_peek {
    bool claims_lead;   /* only a leader or a candidate sends it */
    uint32_t n_entries; /* that it carries */
    uint64_t prev;      /* the index before those */
};

/** Accepts any bytes. The result is meaningless for a message that would not decode. */
struct mk_peek mk_message_peek(struct mk_bytes message);

#endif
