/* intake.c - turns a call into an entry of the queue (queue.h).
 *
 * The entry is durable before the answer, and before its record reaches the journal. So a repeat of
 * its idempotency key is looked for among the entries first. */
#include "board/words.h"
#include "gateway/calls/member_list.h"
#include "gateway/calls/moves.h"
#include "gateway/calls/names.h"
#include "gateway/calls/outage.h"
#include "gateway/calls/stored.h"
#include "gateway/tools/queue/queue.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/action.h"
#include "gateway/tools/private.h"
#include "gateway/tools/tasks/owner_answers.h"
#include "gateway/tools/tasks/withheld.h"
#include "gateway/tools/workspace.h"
#include "kit/numbers.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

#define INTAKE_ENTRIES_MAX 1000u
#define INTAKE_BYTES_MAX (16u << 20)

/* What the last verified copies say about a call. */
struct intake_copy {
    struct mk_opt_id task;
    uint64_t version, seq, fence;
    uint64_t resumed_ms;  /* see door_withheld_ended_by_tags() */
    const char *stranger; /* an argument that names no member; or NULL */
    const char *unknown;  /* one that names neither a task nor a queued post; or NULL */
    bool unclaimed;       /* this agent does not hold the call's task */
    bool set_aside;       /* a queued change will end its claim */
};

/* --- names of tasks --------------------------------------------------------------------------- */

bool door_queue_is_about(const json_t *entry, struct mk_str name)
{
    struct mk_id own, named;
    unsigned own_bytes, named_bytes;

    return board_name_parse(&own, &own_bytes,
                            web_get_str(entry, web_has(entry, "id") ? "id" : "task")) &&
           board_name_parse(&named, &named_bytes, mk_str_trim(name)) &&
           memcmp(&own, &named, mk_min(own_bytes, named_bytes)) == 0;
}

void door_queue_rename(json_t *io_entry, const json_t *post, json_t *id)
{
    static const char *const names[] = {"task", "parent", "after", "cites"};
    json_t *arguments = json_object_get(io_entry, "arguments");

    for (size_t i = 0; i < MK_COUNT(names); i++) {
        json_t *value = json_object_get(arguments, names[i]);

        if (json_is_string(value) && door_queue_is_about(post, web_str(value)))
            json_object_set(arguments, names[i], id);
        for (size_t k = 0; k < json_array_size(json_object_get(arguments, names[i])); k++) {
            if (door_queue_is_about(post, web_str(json_array_get(value, k))))
                json_array_set(value, k, id);
        }
    }
}

static void intake_set_task(json_t *io_entry, const struct mk_id *id, unsigned bytes)
{
    const unsigned shown = bytes == sizeof *id ? BOARD_NAME_BYTES : bytes;

    json_object_set_new(io_entry, "task", json_string(board_name(id, shown).text));
    if (bytes == sizeof *id)
        json_object_set_new(io_entry, "id", web_json_hex(MK_ID_BYTES(id)));
}

static struct mk_id intake_post_id(struct door_call *c, uint64_t nonce)
{
    struct door_surface *traces = door_board_traces(c->door);
    struct mk_bond_status bond = {.deployment = traces->component->reference.deployment};

    if (web_has(c->record, "task"))
        return web_get_id(c->record, "task");
    if (door_follow_part(c->door, traces, DOOR_HEAD) != NULL)
        mk_bond_status(traces->component->bond, &bond);
    return society_posted_id("task|", &bond.deployment, &c->door->key.peer, nonce);
}

/* A short id is unique only once the board has the task, so queued posts are named by whole ids. */
static void intake_name_task(struct door_call *c, json_t *io_entry, uint64_t nonce,
                             const struct mk_opt_id *known)
{
    const json_t *entries = door_queue_entries(c->door);
    unsigned bytes = sizeof(struct mk_id);
    struct mk_id id;

    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *post = json_array_get(entries, i);

        if (web_is(post, "tool", door_post_task.name))
            door_queue_rename(io_entry, post, json_object_get(post, "id"));
    }
    if (c->tool == &door_post_task)
        id = intake_post_id(c, nonce);
    else if (web_has(c->record, "task"))
        id = web_get_id(c->record, "task");
    else if (known->some)
        id = known->v;
    else if (!board_name_parse(
                 &id, &bytes,
                 mk_str_trim(web_get_str(json_object_get(io_entry, "arguments"), "task"))))
        return;
    intake_set_task(io_entry, &id, bytes);
}

/* --- mistakes that need no host to be found --------------------------------------------------- */

static bool intake_is_stranger(struct door_call *c, const char *argument)
{
    const struct mk_str name = mk_str_trim(web_get_str(c->arguments, argument));
    const char *nobody = strcmp(argument, "to") == 0 ? "all" : "none";
    struct mk_member_id member;
    struct mk_peer peer;

    return name.n > 0 && door_member_list(c->door)->n > 0 &&
           !(name.n == strlen(nobody) && strncasecmp(name.p, nobody, name.n) == 0) &&
           !door_peer_named(c->door, &peer, name) &&
           door_component_named(&c->door->catalog, name) == NULL &&
           mk_unhex(member.b, sizeof member.b, name.p, name.n) != 0;
}

static bool intake_is_queued_post(const struct door *d, struct mk_str name)
{
    const json_t *entries = door_queue_entries(d);

    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *entry = json_array_get(entries, i);

        if (door_queue_is_open(entry) && web_is(entry, "tool", door_post_task.name) &&
            door_queue_is_about(entry, name))
            return true;
    }
    return false;
}

/* NULL: the copy lacks it, or `name` is empty. */
static const struct board_card *intake_find(struct door_board *v, struct intake_copy *io,
                                            const char *argument, json_t *name)
{
    const struct mk_str text = mk_str_trim(web_str(name));
    struct door_call *scratch = v->call;
    const struct board_card *card;

    if (text.n == 0 || board_words_equal(text, MK_STR("none")))
        return NULL;
    if (door_board_find(v, &card, argument, name))
        return card;
    if (io->unknown == NULL &&
        web_is(json_object_get(scratch->result, "error"), "code", "not_found") &&
        !intake_is_queued_post(scratch->door, text))
        io->unknown = argument;
    json_decref(scratch->result);
    scratch->result = NULL;
    return NULL;
}

static size_t intake_length(const json_t *arguments, const char *name)
{
    return mk_str_trim(web_get_str(arguments, name)).n;
}

static bool intake_sets_aside(const json_t *arguments)
{
    return intake_length(arguments, "question") > 0 ||
           json_is_true(json_object_get(arguments, "keep"));
}

static bool intake_has_set_aside(const struct door *d, const struct mk_id *task)
{
    const json_t *entries = door_queue_entries(d);

    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *entry = json_array_get(entries, i);

        if (door_queue_is_open(entry) && web_is(entry, "id", MK_HEX(task)) &&
            intake_sets_aside(json_object_get(entry, "arguments")))
            return true;
    }
    return false;
}

static void intake_read_task(struct door_board *v, struct intake_copy *io, json_t *name)
{
    const struct board_card *card = intake_find(v, io, "task", name);

    if (card == NULL)
        return;
    io->task = (struct mk_opt_id){true, card->id};
    io->fence = card->fence;
    io->unclaimed =
        card->stage.tag != board_stage_Held || !board_is_worker(card, &v->call->door->key.peer);
    io->set_aside = intake_has_set_aside(v->call->door, &card->id);
    io->resumed_ms = door_withheld_ended_by_tags(v->call, card);
    io->version = board_copy_detail(&v->copy, &card->id).version;
    io->seq = mk_max(card->seq, board_copy_detail(&v->copy, &card->id).updated);
}

static void intake_read_copy(struct door_call *scratch, void *arg)
{
    static const char *const members[] = {"assignee", "reviewer", "hand_to", "to"};
    json_t *name = json_object_get(scratch->arguments, "task");
    json_t *parent = json_object_get(scratch->arguments, "parent");
    const json_t *after = json_object_get(scratch->arguments, "after");
    struct intake_copy *copy = arg;
    struct door_board v;

    for (size_t i = 0; i < MK_COUNT(members) && door_need_names(scratch); i++) {
        if (intake_is_stranger(scratch, members[i]))
            copy->stranger = members[i];
    }
    copy->unclaimed = intake_is_queued_post(scratch->door, web_str(name));
    if ((name == NULL && parent == NULL && after == NULL) || !door_board_light_view(&v, scratch))
        return;
    intake_read_task(&v, copy, name);
    intake_find(&v, copy, "parent", parent);
    for (size_t i = 0; i < json_array_size(after); i++)
        intake_find(&v, copy, "after", json_array_get(after, i));
}

/* The copy may be outdated, so these do not keep a change out of the queue. */
static void intake_warn(struct door_call *c, const struct intake_copy *copy)
{
    if (web_has(c->result, "error"))
        return;
    if (copy->unknown != NULL)
        json_object_set_new(
            c->result, "warning",
            json_sprintf("%s: the last copy has no such task. If the id is wrong, this change will "
                         "fail, so call again with the right one.",
                         copy->unknown));
    else if (copy->unclaimed && c->tool == &door_finish_task)
        json_object_set_new(
            c->result, "warning",
            json_string("In the last copy you do not hold this task. If that is "
                        "right, it is not finished, and this becomes a note on it."));
    else if (copy->set_aside && (c->tool == &door_finish_task || intake_sets_aside(c->arguments)))
        json_object_set_new(
            c->result, "warning",
            json_string("A queued `question` or `keep` ends your claim first, so this becomes a "
                        "note. Take the task again when the hosts are back."));
    else if (intake_sets_aside(c->arguments))
        json_object_set_new(
            c->result, "warning",
            json_string(copy->unclaimed
                            ? "In the last copy you do not hold this task. If that is right, this "
                              "becomes a note on it."
                            : "Nobody sees this until the hosts are back. If your claim lapses and "
                              "somebody takes the task first, this becomes a note on it."));
    else
        door_withheld_warn_of_resuming(c, copy->resumed_ms);
}

static bool intake_check_cites(struct door_call *c)
{
    const json_t *cites = json_object_get(c->arguments, "cites");

    for (size_t i = 0; i < json_array_size(cites); i++) {
        const struct mk_str text = web_str(json_array_get(cites, i));

        if (!door_ref_parse(&(struct door_ref){0}, text) &&
            !board_name_parse(&(struct mk_id){{0}}, &(unsigned){0}, text))
            return door_fail(c, "argument", "cites: a ref is component:surface#index~check");
    }
    return true;
}

static bool intake_check_update(struct door_call *c)
{
    const json_t *arguments = c->arguments;
    const size_t question = intake_length(arguments, "question"),
                 answer = intake_length(arguments, "answer");
    const size_t note = web_get_str(arguments, "note").n;

    if (question > 0 && answer > 0)
        return door_fail(c, "argument", "answer: leave it out when you pass `question`");
    if (answer > 0 && door_answers_are_reserved(c))
        return door_answers_refuse(c);
    if (question + answer > 0 &&
        question + answer + (note > 0 ? strlen("\n\n") + note : 0) > BOARD_TEXT_MAX)
        return door_fail(c, "argument", "%s: at most %u bytes, with the note",
                         question > 0 ? "question" : "answer", BOARD_TEXT_MAX);
    if (web_has(arguments, "hand_to") && web_has(arguments, "assignee"))
        return door_fail(c, "argument", "hand_to: it sets the assignee, so leave `assignee` out");
    if (web_has(arguments, "text") && (json_array_size(json_object_get(arguments, "check")) > 0 ||
                                       json_array_size(json_object_get(arguments, "uncheck")) > 0))
        return door_fail(c, "argument", "text: leave it out when you pass `check` or `uncheck`");
    if (web_has(arguments, "postpone") && !door_withheld_check_postpone(c))
        return false;
    if (!door_tasks_check_tag_changes(c))
        return false;
    return door_queue_changes_field(arguments) || note > 0 ||
           json_array_size(json_object_get(arguments, "attachments")) > 0 ||
           door_fail(c, "argument", "update_task: pass a note, or a field to change");
}

static bool intake_check_arguments(struct door_call *c, const struct intake_copy *copy)
{
    static const char *const texts[] = {"text", "note", "result"};
    struct board_tags tags;
    struct mk_bytes text;

    for (size_t i = 0; i < MK_COUNT(texts); i++) {
        if (!door_tasks_bytes(c, &text, texts[i], BOARD_TEXT_MAX))
            return false;
    }
    /* Somebody may have joined since, but a mistyped name is far likelier. */
    if (copy->stranger != NULL)
        return door_fail(c, "argument", "%s: no member had that name when the hosts last answered",
                         copy->stranger);
    if (json_is_true(json_object_get(c->arguments, "private")) && !web_has(c->arguments, "to"))
        return door_fail(c, "argument",
                         "to: a private message needs one member's name or public key");
    return door_tasks_tags(c, &tags) && intake_check_cites(c) && door_private_check_choice(c) &&
           door_attachments_are_ids(c) && (c->tool != &door_update_task || intake_check_update(c));
}

static bool intake_check_room(struct door_call *c)
{
    const json_t *entries = door_queue_entries(c->door);
    size_t bytes = door_size(c->arguments);

    for (size_t i = 0; i < json_array_size(entries); i++)
        bytes += web_get_number(json_array_get(entries, i), "bytes");
    if (json_array_size(entries) < INTAKE_ENTRIES_MAX && bytes <= INTAKE_BYTES_MAX)
        return true;
    door_fail(c, "unreachable",
              "the hosts do not answer, and the queue is full (%u changes or %u MiB), so this "
              "change was not queued",
              INTAKE_ENTRIES_MAX, INTAKE_BYTES_MAX >> 20);
    door_advise(c, "Keep the text, and call again when the hosts are back. Your owner can make "
                   "room with `coalition agent queue`.");
    return false;
}

/* --- the entry -------------------------------------------------------------------------------- */

static json_t *intake_answer(const json_t *entry)
{
    const bool posts = web_is(entry, "tool", door_post_task.name);

    return json_pack("{s:b,s:O,s:O*,s:O*,s:s}", "queued", true, "change",
                     json_object_get(entry, "change"), "task",
                     web_has(entry, "task")
                         ? json_object_get(entry, "task")
                         : json_object_get(json_object_get(entry, "arguments"), "task"),
                     "id", posts ? json_object_get(entry, "id") : NULL, "note",
                     "It is sent when the hosts are back. Do not repeat it. `wait` reports a "
                     "conflict.");
}

bool door_queue_repeats(struct door_call *c)
{
    const json_t *entries = door_queue_entries(c->door);

    for (size_t i = 0; c->record == NULL && i < json_array_size(entries); i++) {
        const json_t *entry = json_array_get(entries, i), *act = json_object_get(entry, "act");

        if (!door_queue_is_open(entry) || !web_is(act, "tool", c->tool->name) ||
            !web_is(act, "once", web_get_text(c->arguments, "once")) ||
            !mk_str_eq(web_get_str(act, "caller"), web_get_str(c->arguments, "caller")))
            continue;
        if (door_once_is_same(act, c))
            c->result = door_once_mark_repeated(c->door, act);
        else
            door_once_refuse(c);
        if (!web_has(c->result, "error"))
            json_object_update_new(c->result, intake_answer(entry));
        return true;
    }
    return false;
}

/* Of what a result says, whatever its key and its name for the task; given. */
static json_t *intake_result_digest(json_t *arguments)
{
    json_t *said = json_copy(arguments), *digest;

    json_object_del(said, "once");
    json_object_del(said, "caller");
    json_object_del(said, "task");
    if (web_is(said, "outcome", "done") && web_has(said, "result"))
        json_object_del(said, "outcome");
    digest = door_once_digest(said, NULL);
    json_decref(said);
    return digest;
}

static const json_t *intake_find_result(struct door_call *c, const struct mk_opt_id *task)
{
    const json_t *entries = door_queue_entries(c->door);
    json_t *name = json_object_get(c->arguments, "task");

    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *entry = json_array_get(entries, i);

        if (web_is(entry, "state", "waiting") && web_is(entry, "tool", door_finish_task.name) &&
            web_is(entry, "worker", door_worker(c)) &&
            ((task->some && web_is(entry, "id", MK_HEX(&task->v))) ||
             door_queue_is_about(entry, web_str(name)) ||
             json_equal(name, json_object_get(json_object_get(entry, "arguments"), "task"))))
            return entry;
    }
    return NULL;
}

/* The first result ends the claim, so a second could only become a note. True: the call has ended.
 */
static bool intake_repeats_result(struct door_call *c, const struct mk_opt_id *task)
{
    const json_t *entry = c->tool == &door_finish_task ? intake_find_result(c, task) : NULL;
    json_t *first, *second;

    if (entry == NULL)
        return false;
    first = intake_result_digest(json_object_get(entry, "arguments"));
    second = intake_result_digest(c->arguments);
    if (json_equal(first, second)) {
        c->result = door_once_mark_repeated(c->door, json_object_get(entry, "act"));
        json_object_update_new(c->result, intake_answer(entry));
    } else {
        door_fail(c, "stale", "task: another result for it is already queued, as %s",
                  web_get_text(entry, "change"));
        door_advise(c, "Add the rest as a note with coalition_update_task. To replace the result, "
                       "your owner first drops it with `coalition agent queue DIR --drop`.");
    }
    json_decref(first);
    json_decref(second);
    return true;
}

/* A call that has sent its command keeps that command's nonce. */
static uint64_t intake_nonce(struct door_call *c)
{
    uint64_t nonce = 0;

    if (c->record != NULL)
        return door_tasks_nonce(&(struct door_board){c});
    while (nonce == 0)
        mk_entropy(c->door->loop, &nonce, sizeof nonce);
    return nonce;
}

static json_t *intake_make_entry(struct door_call *c, const struct intake_copy *copy)
{
    const uint64_t nonce = intake_nonce(c);
    json_t *entry = door_call_store(c);

    door_queue_name(c->door->loop, entry, door_queue_entries(c->door));
    json_object_update_new(entry, door_queue_membership(c->door));
    json_object_update_new(entry, json_pack("{s:s,s:I,s:I,s:o,s:o*}", "state", "waiting",
                                            "queued_ms", (json_int_t)mk_wall_ms(c->door->loop),
                                            "bytes", (json_int_t)door_size(c->arguments), "nonce",
                                            json_sprintf("%" PRIu64, nonce), "record",
                                            json_deep_copy(c->record)));
    web_set_number(entry, "from", copy->seq);
    intake_name_task(c, entry, nonce, &copy->task);
    if (door_queue_is_edit(entry))
        door_queue_set_base(c->door, entry, copy->version);
    return entry;
}

static void intake_store(struct door_call *c, json_t *entry)
{
    const bool is_new = c->record == NULL;
    struct mk_fault fault;

    if (is_new && !door_act_open(c))
        return;
    json_object_set_new(entry, "act", json_deep_copy(c->record));
    if (door_queue_store(c->door, entry, &fault)) {
        json_array_append(door_queue_entries(c->door), entry);
        c->result = intake_answer(entry);
        door_queue_hurry(c->door);
        return;
    }
    door_queue_remove(c->door->loop, c->door->home.path, entry); /* only its sync may have failed */
    if (is_new) {
        door_act_drop(c);
        door_fail_storage(c, fault.text);
    } else {
        door_fail(c, "unknown", "the hosts did not answer, and the change cannot be queued: %s",
                  fault.text);
    }
}

void door_queue_add(struct door_call *c)
{
    struct intake_copy copy = {0};
    json_t *entry;

    json_decref(c->result);
    c->result = NULL;
    if (door_queue_repeats(c))
        return;
    if (!door_act_admit(c)) {
        if (c->result == NULL)
            door_fail(c, "unknown", "the first call is still under way");
        return;
    }
    door_read_copies(c, intake_read_copy, &copy);
    if ((c->record == NULL &&
         (!intake_check_arguments(c, &copy) || intake_repeats_result(c, &copy.task))) ||
        !intake_check_room(c))
        return;
    if (copy.task.some) /* as the tool would, which needs the caller's connection */
        door_moves_adopt(c, &copy.task.v, copy.fence);
    entry = intake_make_entry(c, &copy);
    intake_store(c, entry);
    intake_warn(c, &copy);
    json_decref(entry);
}
