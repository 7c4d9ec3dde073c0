/* conflicts.c - whether a queued edit conflicts with what others have changed (queue.h).
 *
 * The timeline names the fields of each version, so an entry needs only the version that its worker
 * saw. An edit is applied whole or not at all, since its fields may depend on each other. */
#include "board/aside.h"
#include "board/erasure.h"
#include "board/withholding.h"
#include "gateway/tools/queue/queue.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/action.h"

#define CONFLICTS_POSTPONEMENT (1u << 16) /* a tag on the board, but a field for its users */
#define CONFLICTS_ALL (~0u)

static const struct {
    const char *name;
    unsigned fields;    /* whose change by somebody else it conflicts with */
    bool needs_content; /* an empty list, a blank text and false change nothing */
} conflicts_arguments[] = {{"text", BOARD_SET_TEXT},
                           {"check", BOARD_SET_TEXT, true},
                           {"uncheck", BOARD_SET_TEXT, true},
                           {"priority", BOARD_SET_PRIORITY},
                           {"parent", BOARD_SET_PARENT},
                           {"assignee", BOARD_SET_ASSIGNEE},
                           {"hand_to", BOARD_SET_ASSIGNEE},
                           {"reviewer", BOARD_SET_REVIEWER},
                           {"after", BOARD_SET_AFTER},
                           {"tags", BOARD_SET_TAGS},
                           {"add_tags", 0, true},
                           {"remove_tags", 0, true},
                           {"postpone", CONFLICTS_POSTPONEMENT | BOARD_ASK | BOARD_ANSWER},
                           {"question", 0, true},
                           {"answer", BOARD_ASK | BOARD_ANSWER, true},
                           {"keep", 0, true}};

static bool conflicts_has_argument(const json_t *arguments, size_t i)
{
    const json_t *value = json_object_get(arguments, conflicts_arguments[i].name);

    if (!conflicts_arguments[i].needs_content)
        return value != NULL;
    return json_array_size(value) > 0 || json_is_true(value) || mk_str_trim(web_str(value)).n > 0;
}

bool door_queue_changes_field(const json_t *arguments)
{
    for (size_t i = 0; i < MK_COUNT(conflicts_arguments); i++) {
        if (conflicts_has_argument(arguments, i))
            return true;
    }
    return false;
}

bool door_queue_is_edit(const json_t *entry)
{
    const json_t *arguments = json_object_get(entry, "arguments");

    return web_is(entry, "tool", door_update_task.name) &&
           (door_queue_changes_field(arguments) || web_get_number(arguments, "if_version") != 0);
}

static unsigned conflicts_fields_of(const json_t *entry)
{
    unsigned fields = 0;

    for (size_t i = 0; i < MK_COUNT(conflicts_arguments); i++) {
        if (conflicts_has_argument(json_object_get(entry, "arguments"), i))
            fields |= conflicts_arguments[i].fields;
    }
    return fields;
}

/* --- several edits of one task ---------------------------------------------------------------- */

static bool conflicts_are_related(const json_t *entry, const json_t *other)
{
    return door_queue_is_open(other) && web_is(other, "worker", web_get_text(entry, "worker")) &&
           (door_queue_is_about(other, web_get_str(entry, "task")) ||
            json_equal(json_object_get(json_object_get(entry, "arguments"), "task"),
                       json_object_get(json_object_get(other, "arguments"), "task")));
}

/* An edit builds on its worker's queued edits of the same fields, so it has no later base than they
 * have. Its `if_version` may count those of any field. */
void door_queue_set_base(const struct door *d, json_t *io_entry, uint64_t seen)
{
    const uint64_t named = web_get_number(json_object_get(io_entry, "arguments"), "if_version");
    const json_t *entries = door_queue_entries(d);
    uint64_t base = named != 0 ? named : seen;

    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *earlier = json_array_get(entries, i);
        const uint64_t its =
            web_is(earlier, "tool", door_post_task.name) ? 1 : web_get_number(earlier, "base");

        if (its != 0 && conflicts_are_related(io_entry, earlier) &&
            (named != 0 || seen == 0 ||
             (conflicts_fields_of(earlier) & conflicts_fields_of(io_entry)) != 0))
            base = base == 0 ? its : mk_min(base, its);
    }
    web_set_number(io_entry, "base", base);
}

void door_queue_mark_dependants(struct door *d, const json_t *entry)
{
    const json_t *entries = door_queue_entries(d);
    bool follows = false;

    if (!door_queue_is_edit(entry) || !web_has(json_object_get(entry, "arguments"), "text"))
        return;
    for (size_t i = 0; i < json_array_size(entries); i++) {
        json_t *other = json_array_get(entries, i);

        if (follows && conflicts_are_related(entry, other) &&
            (conflicts_fields_of(other) & BOARD_SET_TEXT) != 0) {
            if (web_has(json_object_get(other, "arguments"), "text"))
                return;
            json_object_set_new(other, "lacks_text", json_true());
            door_queue_update(d, other);
        }
        follows |= other == entry;
    }
}

/* --- the edits of others ---------------------------------------------------------------------- */

static unsigned conflicts_fields_of_record(const struct door_board *v,
                                           const struct board_card *card,
                                           const struct board_record *r)
{
    const struct board_edit *edit = &r->kind.u.edited;

    if (board_record_is_erasure(r)) /* an old text or tag may repeat what was erased */
        return BOARD_SET_TEXT | BOARD_SET_TAGS;
    if (mk_peer_eq(&r->by, &v->call->door->key.peer) &&
        (door_is_own_worker(v->call, r->worker) ||
         mk_str_eq(r->worker, door_task_label_for(v, card))))
        return 0;
    if (board_postponed_until(edit->from.tags) != board_postponed_until(edit->to.tags))
        return edit->changed | CONFLICTS_POSTPONEMENT;
    return edit->changed;
}

/* The fields that others have changed after the base, or without one, since the edit was queued. A
 * version without a record counts for all. False: wait. */
static bool conflicts_find_changed(const struct door_board *v, unsigned *ret,
                                   const struct board_card *card)
{
    const struct board_detail detail = board_copy_detail(&v->copy, &card->id);
    const uint64_t base = web_get_number(v->call->delivery, "base");
    uint32_t version = detail.version;

    *ret = 0;
    for (uint32_t i = detail.records; i > 0 && version > mk_max(base, 1); i--) {
        const struct board_record *r = door_task_record(v, &card->id, i - 1);

        if (r == NULL)
            return false;
        if (base == 0 && r->at_ms < web_get_number(v->call->delivery, "queued_ms"))
            return true;
        if (r->kind.tag != board_kind_Edited && !board_record_is_erasure(r))
            continue;
        if (r->kind.tag == board_kind_Edited && r->version != version)
            break;
        *ret |= conflicts_fields_of_record(v, card, r);
        version--;
    }
    if (version != mk_max(base, 1))
        *ret = CONFLICTS_ALL;
    return true;
}

static bool conflicts_equal(struct door_call *c, const struct mk_type *type, const void *x,
                            const void *y)
{
    return mk_bytes_eq(mk_encode_in(&c->arena, type, x), mk_encode_in(&c->arena, type, y));
}

/* Removes the fields that already have the value which the edit gives them. */
static bool conflicts_drop_agreed(struct door_board *v, unsigned *io, const struct board_card *card)
{
    struct door_call *c = v->call;
    const struct board_detail now = board_copy_detail(&v->copy, &card->id);
    const struct mk_id text = mk_hash(mk_str_bytes(web_get_str(c->arguments, "text")));
    struct board_fields own;
    unsigned same = 0;
    uint16_t set;

    if (!door_tasks_card_is_current(v, card) || !door_tasks_fields(v, &own, &set))
        return false;
#define AGREED(bit, type, field, present) \
    same |= conflicts_equal(c, &type##_type, &own.field, &(present).field) ? BOARD_SET_##bit : 0
    AGREED(PRIORITY, mk_u8, priority, now);
    AGREED(PARENT, mk_opt_id, parent, now);
    AGREED(ASSIGNEE, mk_opt_peer, assignee, now);
    AGREED(REVIEWER, mk_opt_peer, reviewer, now);
    AGREED(AFTER, board_after, after, *card);
    AGREED(TAGS, board_tags, tags, *card);
#undef AGREED
    *io &= ~(same & set);
    if (web_has(c->arguments, "text") && mk_id_eq(&text, &card->text))
        *io &= ~(unsigned)BOARD_SET_TEXT;
    return true;
}

/* The board then refuses the edit if another one comes between this check and the command. */
bool door_queue_check_edit(struct door_board *v)
{
    struct door_call *c = v->call;
    const struct board_card *card;
    unsigned changed;

    if (!web_is(c->delivery, "state", "waiting") || !door_queue_is_edit(c->delivery))
        return true;
    if (!door_board_is_current(v) ||
        !door_board_find(v, &card, "task", json_object_get(c->arguments, "task")) ||
        !conflicts_find_changed(v, &changed, card))
        return false;
    if (web_get_number(json_object_get(c->delivery, "arguments"), "if_version") == 0) {
        changed &= conflicts_fields_of(c->delivery);
        if (changed != 0 && !conflicts_drop_agreed(v, &changed, card))
            return false;
    }
    if (changed != 0)
        return door_fail(c, "stale", "somebody else edited the task meanwhile");
    if (web_has(c->delivery, "lacks_text"))
        return door_fail(c, "stale", "its items belong to a queued text that was not applied");
    web_set_number(c->arguments, "if_version", board_copy_detail(&v->copy, &card->id).version);
    return true;
}
