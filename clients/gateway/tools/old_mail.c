/* old_mail.c - reads the messages that left the stream `mail` before a worker had seen them.
 *
 * The certified map `mail_archive` has the hash of each segment, so no host can alter one. */
#include "gateway/calls/member.h"
#include "gateway/tools/workspace.h"
#include "membership/membership.h"

#include <internal/filestore.h>
#include <mosaik/values.h>

#define FIRST_READ_MS (7 * (uint64_t)COA_DAY_MS) /* how far a worker without a cursor goes back */

struct old_mail_state {
    struct door_call *call;
    struct mk_file_fetch fetch;
    bool fetching;
    int status;
    uint64_t first, last; /* of the segment that was asked for */
    struct mk_buf file;
    uint64_t searched;   /* nothing up to this index concerns the agent */
    bool missed;         /* some of that could not be read */
    bool has_no_archive; /* its index cannot be followed */
};

static void old_mail_state_done(void *arg)
{
    struct old_mail_state *s = arg;

    mk_file_fetch_cancel(&s->fetch);
    mk_buf_done(&s->file);
}

DOOR_CALL_STATE(old_mail_state, old_mail_state_done)

static void old_mail_fetched_cb(struct mk_file_fetch *x, int status, struct mk_bytes piece,
                                const struct mk_fault *fault)
{
    struct old_mail_state *s = mk_container_of(x, struct old_mail_state, fetch);

    (void)fault;
    s->fetching = false;
    s->status = status;
    mk_buf_put(&s->file, piece.p, status == 0 ? piece.n : 0);
    mk_later(s->call->door->loop, &s->call->task);
}

static void old_mail_fetch(struct door_call *c, const struct door_surface *mail, uint64_t first,
                           const struct workspace_segment *segment)
{
    struct old_mail_state *s = old_mail_state(c);

    s->call = c;
    s->first = first;
    s->last = segment->last;
    mk_buf_clear(&s->file);
    s->fetch = (struct mk_file_fetch){old_mail_fetched_cb, .id = {segment->file, segment->bytes},
                                      .length = segment->bytes, .piece_hash = segment->file};
    s->status = mk_file_fetch(mail->component->bond, &s->fetch, c->timeout_ms / 2);
    s->fetching = s->status == 0;
}

/* Finds the first segment that ends after `at`; 0: there is none. A worker that has read nothing
 * passes over the time before its agent joined, and over what is very old. */
static uint64_t old_mail_find(struct door_call *c, const struct door_surface *index, uint64_t at,
                              struct workspace_segment *ret)
{
    const struct membership *m = door_membership(c->door);
    const uint64_t joined_ms = m != NULL ? m->state.status.since_s * 1000 : 0;
    const uint64_t recent_ms = mk_sub_sat(door_time_ms(index), FIRST_READ_MS);
    struct workspace_segment segment;
    struct mk_id cursor = MK_ZERO_ID;
    struct mk_bytes key, value;
    uint64_t found = 0, first;

    while (mk_archive_each(door_present(index), &cursor, &key, &value)) {
        if (mk_decode(&first, &mk_u64_type, key, NULL, NULL) != 0 ||
            mk_decode(&segment, &workspace_segment_type, value, &c->arena, NULL) != 0 ||
            segment.last <= at || (at == 0 && segment.closed_ms < joined_ms))
            continue;
        if (at == 0 && segment.closed_ms < recent_ms) {
            old_mail_state(c)->missed = true;
        } else if (found == 0 || first < found) {
            found = first;
            *ret = segment;
        }
    }
    return found;
}

static void old_mail_read(struct door_call *c, const struct door_surface *mail, uint64_t *io_at,
                          json_t *io_rows, bool (*is_full)(const json_t *))
{
    struct old_mail_state *s = old_mail_state(c);
    const uint64_t end = mk_min(s->last, mk_archive_status(mail->archive)->first - 1);
    const struct workspace_mail_items *items =
        s->status == 0 ? mk_decode_in(&c->arena, &workspace_mail_items_type, mk_buf_bytes(&s->file))
                       : NULL;
    const size_t before = json_array_size(io_rows);
    bool full = false;

    if (items == NULL || items->n != s->last - s->first + 1) {
        s->missed = true;
        s->searched = *io_at = end;
        return;
    }
    s->missed |= *io_at > 0 && *io_at + 1 < s->first;
    for (*io_at = mk_max(*io_at, s->first - 1); *io_at < end && !full && c->result == NULL;
         ++*io_at) {
        json_t *row = door_mail_archived_row(c, mail, items->v[*io_at + 1 - s->first]);

        if (row != NULL) {
            json_array_append_new(io_rows, row);
            full = is_full(io_rows);
        }
    }
    if (json_array_size(io_rows) == before)
        s->searched = *io_at;
}

static enum door_old_mail old_mail_step(struct door_call *c, const struct door_surface *mail,
                                        uint64_t *io_at, json_t *io_rows,
                                        bool (*is_full)(const json_t *), uint64_t search_ms)
{
    struct door_surface *index = door_workspace(c->door, WORKSPACE_MAIL_ARCHIVE);
    const uint64_t oldest = mk_archive_status(mail->archive)->first;
    struct old_mail_state *s = old_mail_state(c);
    struct workspace_segment segment = {0};
    bool coming = false;
    uint64_t first;

    if (s->fetching)
        return DOOR_OLD_MAIL_FETCHING;
    if (c->offline || (s->status != 0 && s->status != MK_ENOTFOUND && s->status != MK_ENOTSUP))
        return DOOR_OLD_MAIL_DOWN;
    if (*io_at < s->last && !is_full(io_rows))
        old_mail_read(c, mail, io_at, io_rows, is_full);
    if (*io_at + 1 >= oldest)
        return DOOR_OLD_MAIL_DONE;
    if (*io_at > s->searched || is_full(io_rows) ||
        (s->last > 0 && door_patience_ended(c) && !door_before(c, search_ms)))
        return DOOR_OLD_MAIL_MORE;
    if (door_peek(c->door, index, &coming) == NULL) {
        if (coming)
            return door_before(c, c->timeout_ms / 2) ? DOOR_OLD_MAIL_FETCHING : DOOR_OLD_MAIL_DOWN;
        s->has_no_archive = true;
        if (index != NULL && index->archive != NULL) /* the next call asks again */
            door_unfollow(index);
        return DOOR_OLD_MAIL_DONE;
    }
    first = old_mail_find(c, index, *io_at, &segment);
    if (first == 0 || first >= oldest)
        return DOOR_OLD_MAIL_DONE;
    old_mail_fetch(c, mail, first, &segment);
    mk_later(c->door->loop, &c->task);
    return DOOR_OLD_MAIL_FETCHING;
}

enum door_old_mail door_old_mail(struct door_call *c, const struct door_surface *mail,
                                 uint64_t *io_at, json_t *io_rows, bool (*is_full)(const json_t *),
                                 uint64_t search_ms)
{
    struct old_mail_state *s = old_mail_state(c);
    const size_t before = json_array_size(io_rows);
    enum door_old_mail result = DOOR_OLD_MAIL_DONE;

    s->searched = *io_at = mk_max(*io_at, s->searched);
    if (!s->has_no_archive && *io_at + 1 < mk_archive_status(mail->archive)->first)
        result = old_mail_step(c, mail, io_at, io_rows, is_full, search_ms);
    if (s->fetching) /* it ends by itself once it stalls */
        c->limit_ms = mk_max(c->limit_ms, c->elapsed_ms + c->timeout_ms);
    if (s->missed && (*io_at > 0 || result == DOOR_OLD_MAIL_DONE))
        json_array_insert_new(io_rows, before,
                              json_pack("{s:s,s:s}", "news", "missed", "surface", mail->name));
    return result;
}
