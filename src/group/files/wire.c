/* wire.c - see wire.h. */
#include "group/files/wire.h"

#include <stdio.h>

MK_STRUCT_DEFINE(mk_file_id, "FileId", MK_FILE_ID_TABLE)
MK_STRUCT_DEFINE(mk_file_get, "FileGet", MK_FILE_GET_TABLE)
MK_STRUCT_DEFINE(mk_file_put, "FilePut", MK_FILE_PUT_TABLE)
MK_ENUM_DEFINE(mk_file_request, "FileRequest", MK_FILE_REQUEST_TABLE)
MK_STRUCT_DEFINE(mk_file_hello, "FileHello", MK_FILE_HELLO_TABLE)
MK_ENUM_DEFINE(mk_file_reply, "FileReply", MK_FILE_REPLY_TABLE)
MK_SEQ_DEFINE(mk_file_peers, mk_peer, MK_FILE_PEERS_MAX, 0)
MK_STRUCT_DEFINE(mk_file_summary, "FileSummary", MK_FILE_SUMMARY_TABLE)
MK_ENUM_DEFINE(mk_file_news, "FileNews", MK_FILE_NEWS_TABLE)

bool mk_file_id_eq(const struct mk_file_id *a, const struct mk_file_id *b)
{
    return a->size == b->size && mk_id_eq(&a->hash, &b->hash);
}

bool mk_file_get_is_valid(const struct mk_file_get *get)
{
    return get->file.size <= MK_FILE_MAX && get->offset <= get->file.size &&
           get->length <= get->file.size - get->offset;
}

const char *mk_file_protocol(char ret[MK_NET_PROTO_MAX], const struct mk_id *deployment)
{
    snprintf(ret, MK_NET_PROTO_MAX, "files.%.24s", MK_HEX(deployment));
    return ret;
}

int mk_file_conv_open(struct mk_link *l, struct mk_conv **ret, const struct mk_file_hello *hello,
                      const struct mk_conv_cbs *cbs, void *owner)
{
    char protocol[MK_NET_PROTO_MAX];

    return mk_conv_open_datum(l, ret, mk_file_protocol(protocol, &hello->deployment),
                              &mk_file_hello_type, hello, cbs, owner);
}
