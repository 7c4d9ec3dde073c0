/* erase_mail.c - lists and erases messages, also archived ones (erase_posts.h). */
#include "gateway/calls/names.h"
#include "gateway/tools/erase_posts.h"
#include "gateway/tools/private.h"
#include "gateway/tools/table.h"

#include <internal/filestore.h>
#include <mosaik/base64.h>
#include <mosaik/refusal.h>

#define MESSAGES_PAGE_BYTES (256u << 10)
#define MESSAGES_ROW_BYTES 128u /* besides the text */

bool door_erase_has_failed(struct door_call *c, const struct door_component *by)
{
    if (c->status == MK_EREFUSED && mk_fault_is(&c->fault, "nothing"))
        c->result = json_pack("{s:i}", "erased", 0);
    else if (c->status == MK_EREFUSED && mk_fault_is(&c->fault, "version"))
        door_fail(c, "stale", "somebody changed it just now; try again");
    else if (c->status != 0)
        door_fail_by(c, by, c->status, &c->fault);
    return c->status != 0;
}

/* --- finding an item -------------------------------------------------------------------------- */

struct messages_state {
    struct door_call *call;
    struct mk_file_fetch fetch;
    bool asked, fetching;
    int status;
    uint64_t first; /* of the segment */
    struct mk_buf file;
};

static void messages_state_done(void *arg)
{
    struct messages_state *s = arg;

    mk_file_fetch_cancel(&s->fetch);
    mk_buf_done(&s->file);
}

DOOR_CALL_STATE(messages_state, messages_state_done)

static void messages_fetched_cb(struct mk_file_fetch *x, int status, struct mk_bytes piece,
                                const struct mk_fault *fault)
{
    struct messages_state *s = mk_container_of(x, struct messages_state, fetch);

    (void)fault;
    s->fetching = false;
    s->status = status;
    mk_buf_put(&s->file, piece.p, status == 0 ? piece.n : 0);
    mk_later(s->call->door->loop, &s->call->task);
}

/* Starts to fetch the first segment that has or follows that index, if it begins before `end`. */
static void messages_fetch(struct door_call *c, const struct door_surface *map, uint64_t index,
                           uint64_t end)
{
    struct messages_state *s = messages_state(c);
    struct mk_id cursor = MK_ZERO_ID;
    struct workspace_segment segment;
    struct mk_bytes key, value;
    uint64_t first;

    s->call = c;
    s->asked = true;
    while (mk_archive_each(door_present(map), &cursor, &key, &value)) {
        if (mk_decode(&first, &mk_u64_type, key, NULL, NULL) != 0 ||
            mk_decode(&segment, &workspace_segment_type, value, &c->arena, NULL) != 0 ||
            segment.last < index || first >= end)
            continue;
        s->first = end = first;
        s->fetch = (struct mk_file_fetch){messages_fetched_cb, .id = {segment.file, segment.bytes},
                                          .length = segment.bytes, .piece_hash = segment.file};
    }
    if (s->first != 0)
        s->status = mk_file_fetch(map->component->bond, &s->fetch, c->timeout_ms / 2);
    s->fetching = s->first != 0 && s->status == 0;
}

/* Consecutive items, from a segment or from the stream; lent for the step. */
struct messages {
    struct door_surface *mail;
    uint64_t first, last;
    const struct workspace_mail_items *archived;
};

/* Finds those that have that index, or else the next ones. */
static bool messages_load(struct door_call *c, struct messages *ret, uint64_t index)
{
    struct door_surface *map = door_workspace(c->door, WORKSPACE_MAIL_ARCHIVE);
    struct messages_state *s = messages_state(c);
    const struct mk_archive_status *held;

    *ret = (struct messages){door_workspace(c->door, WORKSPACE_MAIL)};
    if (!c->raw || ret->mail == NULL)
        return door_fail(c, "not_found", "the coalition has no mail");
    if (!door_need_current(c, ret->mail) || !door_need_names(c))
        return false;
    held = mk_archive_status(ret->mail->archive);
    ret->first = mk_max(held->first, 1);
    ret->last = held->last;
    if (index < ret->first && !s->asked) {
        if (!door_need_current(c, map))
            return false;
        messages_fetch(c, map, index, ret->first);
    }
    if (s->first == 0 || s->fetching)
        return !s->fetching;
    ret->archived = mk_decode_in(&c->arena, &workspace_mail_items_type, mk_buf_bytes(&s->file));
    if (s->status != 0 || ret->archived == NULL)
        return door_fail(c, "unreachable", "no host that answers has the archived messages: %s",
                         mk_strerror(s->status != 0 ? s->status : MK_EMALFORMED));
    ret->first = s->first;
    ret->last = s->first + ret->archived->n - 1;
    return true;
}

/* NULL: it is erased, or a notice. */
static const struct workspace_letter *messages_at(const struct messages *m, uint64_t index,
                                                  struct mk_arena *a)
{
    const struct workspace_letter *letter;
    struct mk_bytes item = {0};

    if (m->archived != NULL)
        item = m->archived->v[index - m->first];
    else
        mk_archive_item(m->mail->archive, index, &item, NULL);
    letter = mk_decode_in(a, &workspace_letter_type, item);
    return letter != NULL && !workspace_letter_is_notice(letter) ? letter : NULL;
}

/* --- the calls -------------------------------------------------------------------------------- */

static void messages_list(struct door_call *c)
{
    const uint64_t from = web_get_number(c->arguments, "after") + 1;
    const bool only = json_is_true(json_object_get(c->arguments, "only"));
    struct messages m;
    uint64_t index;
    json_t *texts;

    if (!messages_load(c, &m, from))
        return;
    texts = json_array();
    index = mk_max(from, m.first);
    for (size_t bytes = 0;
         index <= (only ? mk_min(from, m.last) : m.last) && bytes < MESSAGES_PAGE_BYTES; index++) {
        const struct workspace_letter *letter = messages_at(&m, index, &c->arena);
        json_t *row;

        if (letter == NULL)
            continue;
        row = json_pack("{s:I,s:o}", "index", (json_int_t)index, "by",
                        door_name_of(c->door, &letter->author));
        json_object_set_new(row, "text",
                            door_base64(door_private_read(c, row, m.mail, letter).text));
        if (letter->attachments.n > 0)
            json_object_set_new(row, "attachments",
                                door_attachments_shown(
                                    (struct mk_ids){letter->attachments.v, letter->attachments.n}));
        json_array_append_new(texts, row);
        bytes += letter->act.body.n + MESSAGES_ROW_BYTES;
    }
    c->result = json_pack("{s:o}", "texts", texts);
    if (!only && index <= mk_archive_status(m.mail->archive)->last)
        web_set_number(c->result, "next", index - 1);
}

const struct door_tool door_message_texts = {"message_texts", messages_list};

/* One host's answer is believed once the certified stream has the record. That of a message which
 * has left the hosts' stream follows once they have found it in its segment. */
static void messages_await(struct door_call *c, uint64_t index)
{
    struct door_surface *erasures = door_workspace(c->door, WORKSPACE_ERASURES);
    struct workspace_erasure e;
    uint64_t at;

    if (door_erase_has_failed(c, erasures->component) || !door_workspace_shows(c, erasures, &at))
        return;
    for (; c->result == NULL && at <= mk_archive_status(erasures->archive)->last; at++)
        if (door_decode(&e, erasures, &workspace_surfaces[WORKSPACE_ERASURES], at, &c->arena) &&
            e.tag == workspace_erasure_Message && e.u.message.message.index == index)
            c->result = json_pack("{s:i}", "erased", 1);
}

static void messages_erase(struct door_call *c)
{
    const uint64_t index = web_get_number(c->arguments, "index");
    const struct workspace_letter *letter;
    struct messages m;

    if (c->sent) {
        messages_await(c, index);
        return;
    }
    if (!messages_load(c, &m, index))
        return;
    if (index < m.first || index > m.last) {
        door_fail(c, "not_found", "index: the workspace has no such message");
        return;
    }
    letter = messages_at(&m, index, &c->arena);
    if (letter == NULL)
        c->result = json_pack("{s:i}", "erased", 0);
    else
        door_send(
            c, m.mail->component, &workspace_command_type,
            &(struct workspace_command){workspace_command_Erase,
                                        .u.erase = workspace_erase_of(letter, index, &c->arena)});
}

const struct door_tool door_message_erase = {"message_erase", messages_erase};

bool door_erase_count_segments(struct door_call *c, uint64_t *ret)
{
    struct door_surface *map = door_workspace(c->door, WORKSPACE_MAIL_ARCHIVE);
    struct mk_id cursor = MK_ZERO_ID;
    struct workspace_segment segment;
    struct mk_bytes key, value;
    bool coming = false;

    *ret = 0;
    if (door_peek(c->door, map, &coming) == NULL)
        return !coming || door_patience_ended(c);
    while (mk_archive_each(door_present(map), &cursor, &key, &value))
        *ret += mk_decode(&segment, &workspace_segment_type, value, &c->arena, NULL) == 0 &&
                segment.erasing.n > 0;
    return true;
}
