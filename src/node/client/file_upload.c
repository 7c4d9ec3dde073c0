/* file_upload.c - a client uploads a file (internal/filestore.h).
 *
 * It offers the file to one member after the other until a quorum has it. Those after the first
 * normally fetch it from that one, and ask for the content only if they cannot. */
#include "node/client/file_transfer.h"

#define UPLOAD_APPLY_NS (5 * MK_S) /* for a member to apply the entry that expects the file */
/* In so many attempts, sending the start again also counts as progress. */
#define UPLOAD_ATTEMPTS 64u

struct file_upload {
    struct mk_file_transfer transfer;
    struct mk_file_upload *x;
    uint64_t began_ns;
    uint64_t furthest; /* that a member has reported, since the last one that has the file */
    unsigned attempts;
    bool sending;
    bool resumed; /* the member has a start from an earlier attempt */
    uint64_t sent, stored;
    struct mk_buf message;
};

static struct file_upload *file_upload_of(struct mk_file_transfer *t)
{
    return mk_container_of(t, struct file_upload, transfer);
}

void mk_file_upload_cancel(struct mk_file_upload *x)
{
    struct file_upload *u = x->impl;

    if (u == NULL)
        return;
    x->impl = NULL;
    mk_file_transfer_done(&u->transfer);
    mk_buf_done(&u->message);
    mk_free(u);
}

static void file_upload_end(struct mk_file_transfer *t, int status, const struct mk_fault *fault)
{
    struct mk_file_upload *x = file_upload_of(t)->x;

    mk_file_upload_cancel(x);
    x->cb(x, status, fault);
}

static struct mk_file_request file_upload_request(struct mk_file_transfer *t)
{
    struct file_upload *u = file_upload_of(t);

    u->sending = u->resumed = false;
    u->stored = 0;
    u->attempts++;
    return (struct mk_file_request){mk_file_request_Put,
                                    .u.put = {u->x->id, mk_file_transfer_count(t, 0) > 0}};
}

static void file_upload_send(struct mk_file_transfer *t)
{
    struct file_upload *u = file_upload_of(t);
    struct mk_file_source *source = &u->x->source;

    while (u->sending && u->sent < u->x->id.size) {
        struct mk_bytes m = {NULL, mk_min(u->x->id.size - u->sent, MK_FILE_MESSAGE)};

        mk_buf_clear(&u->message);
        if (source->read != NULL &&
            !source->read(source, mk_buf_grow(&u->message, m.n), u->sent, m.n)) {
            file_upload_end(t, MK_ECANCELED, &(struct mk_fault){"the content could not be read"});
            return;
        }
        m.p = source->read != NULL ? u->message.p : source->bytes.p + u->sent;
        if (mk_conv_send(t->conv, m) != 0)
            return;
        u->sent += m.n;
    }
}

/* Only whole messages count, so that a member cannot hold the upload with tiny steps. */
static void file_upload_progress(struct file_upload *u, uint64_t offset)
{
    if (offset > u->x->id.size || offset < u->stored + MK_FILE_MESSAGE)
        return;
    u->stored = offset;
    mk_file_transfer_advanced(&u->transfer, offset > u->furthest ||
                                                (u->sending && u->attempts <= UPLOAD_ATTEMPTS));
    u->furthest = mk_max(u->furthest, offset);
    u->x->done = mk_max(u->x->done, offset);
}

static void file_upload_stored(struct file_upload *u)
{
    struct mk_file_transfer *t = &u->transfer;
    const struct mk_bond *b = t->bond;

    u->furthest = 0;
    u->x->done = u->x->id.size;
    mk_file_transfer_advanced(t, true);
    mk_file_transfer_leave(t, 0, true, "it has the file");
    if (mk_file_transfer_count(t, 0) >=
        mk_trust_quorum(&b->component.trust, mk_bond_newest_roster(b)))
        file_upload_end(t, 0, &(struct mk_fault){{0}});
}

static void file_upload_message(struct mk_file_transfer *t, struct mk_bytes m)
{
    struct file_upload *u = file_upload_of(t);
    struct mk_file_reply reply;

    if (mk_decode(&reply, &mk_file_reply_type, m, NULL, NULL) != 0 ||
        (reply.tag == mk_file_reply_Send && (u->sending || reply.u.send > u->x->id.size))) {
        mk_file_transfer_leave(t, MK_EUNREACHABLE, true, "it sent a malformed reply");
        return;
    }
    switch ((enum mk_file_reply_tag)reply.tag) {
    case mk_file_reply_Send:
        u->sending = true;
        u->resumed = reply.u.send > 0;
        u->sent = u->stored = reply.u.send;
        mk_file_transfer_advanced(t, false);
        file_upload_send(t);
        break;
    case mk_file_reply_Progress:
        file_upload_progress(u, reply.u.progress);
        break;
    case mk_file_reply_Stored:
        file_upload_stored(u);
        break;
    case mk_file_reply_WrongHash: /* a start with other content is gone now */
        mk_file_transfer_leave(t, MK_ECORRUPT, !u->resumed || t->member->status == MK_ECORRUPT,
                               "the content has another hash");
        break;
    case mk_file_reply_DiskFull:
        mk_file_transfer_leave(t, MK_ENOSPACE, true, "its disk is full");
        break;
    }
}

static void file_upload_not_found(struct mk_file_transfer *t, const char *why)
{
    const uint64_t waited_ns = mk_now(t->bond->network->env) - file_upload_of(t)->began_ns;

    mk_file_transfer_leave(t, MK_EREFUSED, waited_ns > UPLOAD_APPLY_NS, why);
}

int mk_file_upload(struct mk_bond *b, struct mk_file_upload *x, uint32_t timeout_ms)
{
    static const struct mk_file_transfer_ops ops = {file_upload_request, file_upload_message,
                                                    file_upload_send, file_upload_not_found,
                                                    file_upload_end};
    struct file_upload *u;

    if (x->id.size > MK_FILE_MAX)
        return MK_ELIMIT;
    if (x->source.read == NULL && x->source.bytes.n != x->id.size)
        return MK_EINVALID;
    if (!b->bound || b->state == MK_BOND_FAILED)
        return MK_EUNREACHABLE;
    u = mk_alloc(sizeof *u);
    u->x = x;
    u->began_ns = mk_now(b->network->env);
    x->impl = u;
    x->done = 0;
    mk_file_transfer_start(&u->transfer, &ops, b, timeout_ms);
    /* A repeated upload must come to the same member to resume. */
    u->transfer.turn = x->id.hash.b[0];
    if (x->id.size > MK_NET_WINDOW)
        u->transfer.prefer_ns = u->began_ns + MK_S;
    return 0;
}
