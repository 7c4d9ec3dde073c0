/* redact.c - see redact.h. */
#include "gateway/tools/tasks/redact.h"

#include "board/listing.h"
#include "gateway/calls/approvals.h"
#include "gateway/tools/queue/queue.h"

#define REDACTED "[erased; read it again]"
#define REDACT_KEY_DIGITS ((size_t)2 * BOARD_NAME_BYTES)

void door_redact_add(json_t *io_tasks, const struct mk_id *task, bool text)
{
    char hex[MK_ID_HEX];

    if (!json_is_true(json_object_getn(io_tasks, mk_id_hex(task, hex), REDACT_KEY_DIGITS)))
        json_object_setn_new(io_tasks, hex, REDACT_KEY_DIGITS, json_boolean(text));
}

/* The member of `tasks` for a short or whole id, or NULL. */
static const json_t *redact_find(const json_t *tasks, struct mk_str name)
{
    char hex[MK_ID_HEX];
    unsigned bytes;
    struct mk_id id;

    if (!board_name_parse(&id, &bytes, mk_str_trim(name)))
        return NULL;
    return json_object_getn(tasks, mk_id_hex(&id, hex), REDACT_KEY_DIGITS);
}

/* Is it a stored call that may bring an erased text back? Its own text was written from the old. */
static bool redact_is_outdated_edit(const json_t *tasks, const json_t *call)
{
    const json_t *arguments = json_object_get(call, "arguments");

    return web_is(call, "tool", "update_task") && web_has(arguments, "text") &&
           (json_is_true(redact_find(tasks, web_get_str(call, "id"))) ||
            json_is_true(redact_find(tasks, web_get_str(arguments, "task"))));
}

/* NOLINTNEXTLINE(misc-no-recursion): the JSON parser limits the depth */
static bool redact_mentions(const json_t *tasks, json_t *value)
{
    bool found = json_is_string(value) && redact_find(tasks, web_str(value)) != NULL;

    for (size_t i = 0; !found && i < json_array_size(value); i++)
        found = redact_mentions(tasks, json_array_get(value, i));
    for (void *at = json_object_iter(value); !found && at != NULL;
         at = json_object_iter_next(value, at))
        found = redact_mentions(tasks, json_object_iter_value(at));
    return found;
}

/* A copy with the same shape, since a caller may still hold the answer; given. */
/* NOLINTNEXTLINE(misc-no-recursion): as above */
static json_t *redact_copy(json_t *value, bool untrusted)
{
    json_t *copy, *member;
    const char *key;

    if (untrusted && (json_is_string(value) || web_has(value, "hex")))
        return json_string(REDACTED);
    copy = json_copy(value);
    for (size_t i = 0; i < json_array_size(value); i++)
        json_array_set_new(copy, i, redact_copy(json_array_get(value, i), untrusted));
    json_object_foreach(value, key, member)
    {
        const struct mk_str name = mk_str_of(key);

        json_object_set_new(copy, key,
                            redact_copy(member, untrusted || mk_str_is(name, "untrusted") ||
                                                    mk_str_is(name, "words")));
    }
    return copy;
}

/* These two give true if the answer under that key has changed. */
static bool redact_member(json_t *io, const char *key)
{
    json_t *answer = json_object_get(io, key), *copy;
    bool changed;

    if (answer == NULL)
        return false;
    copy = redact_copy(answer, /* untrusted= */ false);
    changed = !json_equal(copy, answer);
    json_object_set_new(io, key, copy);
    return changed;
}

static bool redact_answer(const json_t *tasks, json_t *io, const char *key)
{
    return redact_mentions(tasks, io) && redact_member(io, key);
}

static bool redact_action(const void *tasks, json_t *io)
{
    return redact_answer(tasks, io, "outcome");
}

static bool redact_approval(const void *tasks, json_t *io)
{
    if (!web_is(io, "state", "waiting") || !redact_is_outdated_edit(tasks, io))
        return redact_answer(tasks, io, "result");
    json_object_set_new(io, "state", json_string("expired"));
    json_object_del(io, "arguments");
    return true;
}

/* An entry that was `noted` has its text on the board too, so that may be what was erased. */
static int redact_queue(struct door *d, const json_t *tasks, struct mk_fault *reterr)
{
    json_t *entry;
    size_t i;

    json_array_foreach(door_queue_entries(d), i, entry)
    {
        json_t *arguments = json_object_get(entry, "arguments");

        if (redact_find(tasks, web_get_str(entry, "id")) == NULL &&
            redact_find(tasks, web_get_str(arguments, "task")) == NULL)
            continue;
        if (web_has(entry, "noted")) {
            json_object_del(arguments, "text");
            json_object_del(arguments, "note");
            json_object_del(arguments, "result");
            json_object_del(arguments, "question");
            json_object_del(arguments, "answer");
        } else if (redact_is_outdated_edit(tasks, entry)) {
            json_object_del(arguments, "text");
            if (web_has(entry, "record"))
                json_object_set_new(entry, "may_have_arrived", json_true());
            door_queue_give_up(d, entry,
                               json_pack("{s:s,s:s}", "code", "stale", "what",
                                         "the task's text was erased, so this edit's text was "
                                         "dropped; read the task again"));
        }
        if (!door_queue_store(d, entry, reterr)) /* also after an earlier attempt has failed */
            return MK_EIO;
    }
    return 0;
}

static int redact_journal(struct door *d, bool (*edit)(const void *arg, json_t *io),
                          const void *arg, struct mk_fault *reterr)
{
    const char *key;
    json_t *record;

    json_object_foreach(d->home.acts, key, record)
    {
        edit(arg, record);
    }
    return door_journal_edit(&d->home.acts_file, edit, arg, reterr);
}

int door_redact_stored(struct door *d, const json_t *tasks, struct mk_fault *reterr)
{
    int rv = redact_journal(d, redact_action, tasks, reterr);

    if (rv == 0)
        rv = redact_queue(d, tasks, reterr);
    return rv != 0 ? rv : door_approvals_edit(d, redact_approval, tasks, reterr);
}

/* A conflict of `write` has the note's value, and a claim the messages that cite its task. */
static bool redact_posts_in(const void *key, json_t *io)
{
    json_t *answer;
    bool changed;

    if (web_is(io, "tool", "write"))
        return redact_member(io, key);
    answer = json_copy(json_object_get(io, key));
    changed = redact_member(answer, "messages");
    if (changed)
        json_object_set(io, key, answer);
    json_decref(answer);
    return changed;
}

int door_redact_posts(struct door *d, struct mk_fault *reterr)
{
    const int rv = redact_journal(d, redact_posts_in, "outcome", reterr);

    return rv != 0 ? rv : door_approvals_edit(d, redact_posts_in, "result", reterr);
}

/* A record of `attach` has the file's name, the answer to `fetch` too, and an approval its path. */
static bool redact_artifact_in(const void *artifact, json_t *io)
{
    json_t *arguments = json_object_get(io, "arguments");
    const bool has_name = web_has(io, "name") && !web_is(io, "name", REDACTED);
    const bool has_path = web_has(arguments, "path") && !web_is(arguments, "path", REDACTED);
    bool changed;

    if (!web_is(io, "artifact", artifact) && !web_is(arguments, "artifact", artifact) &&
        !web_is(json_object_get(io, "result"), "artifact", artifact))
        return false;
    if (has_name)
        json_object_set_new(io, "name", json_string(REDACTED));
    if (has_path)
        json_object_set_new(arguments, "path", json_string(REDACTED));
    changed = redact_member(io, "outcome");
    return redact_member(io, "result") || changed || has_name || has_path;
}

int door_redact_artifact(struct door *d, const char *artifact, struct mk_fault *reterr)
{
    const int rv = redact_journal(d, redact_artifact_in, artifact, reterr);

    return rv != 0 ? rv : door_approvals_edit(d, redact_artifact_in, artifact, reterr);
}
