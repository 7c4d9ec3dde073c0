/* fork_mail.c - takes a society's mail along to its fork.
 *
 * Authors sign a message for one society, so the fork's workspace starts without any. The old ones
 * go to the new host's archive, from the source's archive, its segments and its stream. They get a
 * folder of their own, since the fork numbers its messages from 1 again. */
#include "fork.h"

#include <internal/filestore.h>
#include <mosaik/erasure.h>

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#define FORK_MAIL_FILE_BYTES (4U << 20)

struct fork_mail {
    const struct society_local *from;
    struct society_local to;
    uint64_t files; /* written so far */
    uint64_t last;  /* the index of the last message that was dealt with */
    struct mk_buf lines;
};

static int fork_mail_flush(struct fork_mail *m, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    int rv = 0;

    if (m->lines.n > 0)
        rv = society_archive_write(
            &m->to, mk_arena_printf(&a, SOCIETY_EARLIER_MAIL "/%012" PRIu64 ".jsonl", ++m->files),
            &m->lines, reterr);
    mk_arena_done(&a);
    return rv;
}

static int fork_mail_copy_folder(struct fork_mail *m, const char *part, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const char **paths = society_archive_list(m->from->folder, part, ".jsonl", &a);
    int rv = 0;

    if (paths == NULL)
        rv = mk_fault(reterr, MK_EIO, "%s/" SOCIETY_ARCHIVE "/%s: %s", m->from->folder, part,
                      strerror(errno));
    m->last = 0;
    for (; rv == 0 && paths != NULL && *paths != NULL; paths++) {
        rv = mk_files_read(m->from->loop, &m->lines, *paths, 0, SOCIETY_ARCHIVE_FILE_MAX, reterr);
        if (rv == 0)
            rv = fork_mail_flush(m, reterr);
        m->last = mk_max(m->last, society_archive_last_index(*paths));
    }
    mk_arena_done(&a);
    return rv;
}

/* Takes the next message from the stream, or else the rest of its segment. Returns the number of
 * messages that this host lacks. */
static uint64_t fork_mail_take(struct fork_mail *m, struct mk_env *store,
                               const struct mk_id *deployment)
{
    const struct workspace_mail_items *items = NULL;
    struct workspace_segment segment = {0};
    const uint64_t next = ++m->last;
    struct mk_arena a = {0};
    struct mk_buf file = {0};
    struct mk_bytes item;
    uint64_t first, missing = 0;

    if (mk_stream_get(m->from->workspace.surfaces, WORKSPACE_MAIL, next, &item) == 0) {
        society_archive_put_message(m->from, &m->lines, item, next);
        return 0;
    }
    first = society_archive_find_mail(m->from, &segment, next - 1, &a);
    if (first != 0) { /* what is before it left the stream when there were no segments yet */
        if (mk_filestore_load(store, &file, deployment,
                              &(struct mk_file_id){segment.file, segment.bytes}) == 0)
            items = mk_decode_in(&a, &workspace_mail_items_type, mk_buf_bytes(&file));
        for (uint64_t i = mk_max(first, next); i <= segment.last; i++) {
            if (items != NULL && i - first < items->n)
                item = items->v[i - first];
            else if (mk_stream_get(m->from->workspace.surfaces, WORKSPACE_MAIL, i, &item) != 0)
                item.n = 0;
            if (mk_stream_is_erased(m->from->workspace.surfaces, WORKSPACE_MAIL, i) ||
                workspace_targets_match(segment.erasing, i, item))
                continue;
            missing += item.n == 0;
            society_archive_put_message(m->from, &m->lines, item, i);
        }
        m->last = segment.last;
    }
    mk_buf_done(&file);
    mk_arena_done(&a);
    return missing;
}

int society_fork_mail(const struct society_local *from, uint64_t *ret_missing, struct mk_env *store,
                      const struct mk_id *deployment, const char *folder, struct mk_fault *reterr)
{
    const uint64_t end = mk_surface_index(from->workspace.surfaces, WORKSPACE_MAIL);
    struct fork_mail m = {from, {from->loop, folder}};
    uint64_t missing = 0;
    int rv = fork_mail_copy_folder(&m, SOCIETY_EARLIER_MAIL, reterr);

    if (rv == 0)
        rv = fork_mail_copy_folder(&m, "mail", reterr);
    while (rv == 0 && m.last < end) {
        missing += fork_mail_take(&m, store, deployment);
        if (m.lines.n >= FORK_MAIL_FILE_BYTES || m.last >= end)
            rv = fork_mail_flush(&m, reterr);
    }
    if (rv == 0)
        *ret_missing = missing;
    mk_buf_done(&m.lines);
    return rv;
}
