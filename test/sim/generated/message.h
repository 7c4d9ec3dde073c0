/* message.h - one message of any conversation, decoded through all of its layers. */
#ifndef SIM_GENERATED_MESSAGE_H
#define SIM_GENERATED_MESSAGE_H

#include "alter.h"
#include "group/core/wire.h"
#include "group/simplex/formats.h"
#include "kinds.h"

#define MESSAGE_DEPTH_MAX 3u

enum channel {
    CHANNEL_MEMBERS,
    CHANNEL_CHUNKS, /* from the giver of a snapshot */
    CHANNEL_WANTS,  /* to it */
    CHANNEL_ANSWERS,
    CHANNEL_SURFACE,
    CHANNEL_PAGES, /* of a journal; they are not decoded here */
    CHANNEL_OTHER
};

struct message {
    enum channel channel;
    struct mk_member_message member; /* also on the channels of a snapshot */
    struct mk_sx_message driver;     /* within `member` */
    struct mk_logged input;          /* within `driver` */
    bool has_input;
    struct mk_snap_want want;
    struct mk_exec_answer answer;
    struct mk_surface_message surface;
};

/** It borrows from the bytes and the arena. false: they are no message of that channel. */
bool message_decode(struct message *ret, enum channel channel, struct mk_bytes bytes,
                    struct mk_arena *arena);
struct mk_bytes message_encode(const struct message *m, struct mk_arena *arena);
/** A message of the core has certificates, votes and a body. This gives the nth of those as a
 * message by itself; any other message is its own only part. false: there are no more. */
bool message_part(struct message *ret, const struct message *m, size_t nth);
/** The kinds of a part, from the outermost to the innermost. Returns how many there are. */
size_t message_kinds(const struct kind *ret[MESSAGE_DEPTH_MAX], const struct message *part);
/** Changes a field of a part's innermost layer. false: the result cannot be encoded. */
bool message_alter(struct message *io, const struct alterer *a);
/** Makes a part of a kind that is sent, and is no input. */
void message_invent(struct message *ret, const struct kind *kind, const struct alterer *a);
struct message message_of_input(const struct mk_logged *input, uint64_t after);

#endif
