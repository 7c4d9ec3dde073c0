/* bulk.h - for conversations that carry much: a window that follows the path, and signs of progress
 * within a large message. */
#ifndef NET_BULK_H
#define NET_BULK_H

#include "net/net.h"

#define MK_NET_WINDOW_MAX (16u << 20)      /* to which a conversation's window grows */
#define MK_NET_GROWTH_LINK_MAX (64u << 20) /* by which those of one peer grow together, ... */
#define MK_NET_GROWTH_MAX (256u << 20)     /* ... and all of an env, which a node has one of */

/** The other side is admitted: from now on its credit may grow from MK_NET_WINDOW up to `most`
 * bytes, at most MK_NET_WINDOW_MAX. An owner that stops consuming may have to hold that much. */
void mk_conv_widen(struct mk_conv *c, uint32_t most);
/** Bytes that the other side may have under way. */
size_t mk_conv_window(const struct mk_conv *c);

/** Of the message that is arriving in pieces: its bytes so far, and when the last came. */
struct mk_arriving {
    size_t bytes;
    uint64_t at_ns; /* both are 0 between messages */
};
struct mk_arriving mk_conv_arriving(const struct mk_conv *c);

#endif /* NET_BULK_H */
