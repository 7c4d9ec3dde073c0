/* wire.h - the messages of the file store (spec/files.md). Content travels as raw messages. */
#ifndef GROUP_FILES_WIRE_H
#define GROUP_FILES_WIRE_H

#include "net/net.h"
#include "reader/wire.h"

#include <internal/filestore.h>

/* Bytes of each message with content but the last. A sender cannot show progress with less. */
#define MK_FILE_MESSAGE (64u << 10)

#define MK_FILE_ID_TABLE(F, S) \
    F(S, mk_id, hash)          \
    F(S, mk_u64, size)
typedef struct mk_file_id mk_file_id_d;
extern const struct mk_type mk_file_id_type;

#define MK_FILE_GET_TABLE(F, S) \
    F(S, mk_file_id, file)      \
    F(S, mk_u64, offset)        \
    F(S, mk_u64, length)
MK_STRUCT_DECLARE(mk_file_get, MK_FILE_GET_TABLE)

/* elsewhere: another member has said that it has the file. */
#define MK_FILE_PUT_TABLE(F, S) \
    F(S, mk_file_id, file)      \
    F(S, mk_bool, elsewhere)
MK_STRUCT_DECLARE(mk_file_put, MK_FILE_PUT_TABLE)

#define MK_FILE_REQUEST_TABLE(F, S) \
    F(S, Get, 0, mk_file_get, get)  \
    F(S, Put, 1, mk_file_put, put)  \
    F(S, Tell, 2, mk_unit, tell)
MK_ENUM_DECLARE(mk_file_request, MK_FILE_REQUEST_TABLE)

#define MK_FILE_HELLO_TABLE(F, S)  \
    F(S, mk_id, deployment)        \
    F(S, mk_wire_tickets, tickets) \
    F(S, mk_file_request, request)
MK_STRUCT_DECLARE(mk_file_hello, MK_FILE_HELLO_TABLE)

/* A member's answers to Put. */
#define MK_FILE_REPLY_TABLE(F, S)           \
    F(S, Send, 0, mk_u64, send)             \
    F(S, Progress, 1, mk_u64, progress)     \
    F(S, Stored, 2, mk_unit, stored)        \
    F(S, WrongHash, 3, mk_unit, wrong_hash) \
    F(S, DiskFull, 4, mk_unit, disk_full)
MK_ENUM_DECLARE(mk_file_reply, MK_FILE_REPLY_TABLE)

/* committed: a digest of the committed files in the sender's state. It has all of them if has_all;
 * otherwise it has all that the peers in `exhausted` could give. index: what the sender has
 * applied if mk_filestore_tells_index(); else 0. */
#define MK_FILE_SUMMARY_TABLE(F, S) \
    F(S, mk_id, committed)          \
    F(S, mk_bool, has_all)          \
    F(S, mk_file_peers, exhausted)  \
    F(S, mk_u64, index)
#define MK_FILE_PEERS_MAX 48u /* two rosters, the standbys, and some to spare */
MK_SEQ_DECLARE(mk_file_peers, mk_peer)
MK_STRUCT_DECLARE(mk_file_summary, MK_FILE_SUMMARY_TABLE)

/* What follows Tell. */
#define MK_FILE_NEWS_TABLE(F, S)  \
    F(S, Has, 0, mk_file_id, has) \
    F(S, Summary, 1, mk_file_summary, summary)
MK_ENUM_DECLARE(mk_file_news, MK_FILE_NEWS_TABLE)

bool mk_file_id_eq(const struct mk_file_id *a, const struct mk_file_id *b);
/** Is the piece within the file, and the file within the limit? */
[[nodiscard]] bool mk_file_get_is_valid(const struct mk_file_get *get);
/** The name of the deployment's protocol; returns ret. */
const char *mk_file_protocol(char ret[MK_NET_PROTO_MAX], const struct mk_id *deployment);
/** Opens a conversation with that hello; as mk_conv_open(). */
int mk_file_conv_open(struct mk_link *l, struct mk_conv **ret, const struct mk_file_hello *hello,
                      const struct mk_conv_cbs *cbs, void *owner);

#endif
