/* answers.c - the answers that the agent has had (offline.h).
 *
 * A record names the versions that its surfaces had, so that a copy which is at least as new wins.
 * Those of tasks that the agent has taken are counted apart, so that no reading displaces them. */
#include "gateway/directory/kept.h"
#include "gateway/tools/offline.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/tasks.h"

#include <string.h>

#define ANSWERS_READ DOOR_KEPT_ANSWER "read-"
#define ANSWERS_TAKEN DOOR_KEPT_ANSWER "taken-"
#define ANSWERS_MAX 1000u /* of each kind */
#define ANSWERS_TRIM_EVERY 64u

/* Short and whole ids of a task get the same name. Two tasks may too, so recalling compares ids. */
static const char *answers_name(struct door_call *c, const char *kind, const json_t *arguments)
{
    json_t *key = json_deep_copy(arguments);
    struct mk_buf text = {0};
    struct mk_id id;
    unsigned bytes;

    json_object_del(key, "wait_s");
    json_object_del(key, "checkout");
    if (web_has(key, "task")) {
        const struct mk_str name = mk_str_trim(web_get_str(arguments, "task"));

        json_decref(key);
        key = json_pack("{s:o,s:s}", "task",
                        board_name_parse(&id, &bytes, name)
                            ? json_string(board_name(&id, BOARD_NAME_BYTES).text)
                            : json_stringn(name.p, name.n),
                        "after", web_get_text(arguments, "after"));
    } else if (!web_has(key, "surface")) {
        json_object_set_new(key, "worker", json_string(door_worker(c)));
    }
    web_dump(&text, key, JSON_SORT_KEYS);
    mk_buf_put_u8(&text, c->raw);
    id = mk_hash(mk_buf_bytes(&text));
    mk_buf_done(&text);
    json_decref(key);
    return mk_arena_printf(&c->arena, "%s%.32s", kind, MK_HEX(&id));
}

static json_t *answers_record(const struct door *d, const struct door_surface *of, json_t *answer)
{
    json_t *versions = json_object();

    for (const struct door_surface *s = d->catalog.surfaces; s != NULL; s = s->next) {
        if (s->component == of->component && door_has_part(s, DOOR_HEAD))
            web_set_number(versions, s->name, mk_archive_status(s->archive)->newest->head.index);
    }
    return json_pack("{s:O,s:I,s:o}", "answer", answer, "at_ms", (json_int_t)door_time_ms(of),
                     "versions", versions);
}

static void answers_write(struct door_call *c, const char *kind, const json_t *arguments,
                          const json_t *record)
{
    door_kept_write(c->door, answers_name(c, kind, arguments), record);
    if (c->door->answers_kept++ % ANSWERS_TRIM_EVERY == 0) {
        door_kept_trim(c->door, ANSWERS_READ, ANSWERS_MAX);
        door_kept_trim(c->door, ANSWERS_TAKEN, ANSWERS_MAX);
    }
}

void door_answer_keep(struct door_call *c, const struct door_surface *s, json_t *answer)
{
    json_t *record, *by_id;
    struct mk_id id;

    if (answer == NULL) {
        door_kept_remove(c->door, answers_name(c, ANSWERS_READ, c->arguments));
        return;
    }
    record = answers_record(c->door, s, answer);
    answers_write(c, ANSWERS_READ, c->arguments, record);
    if (c->tool == &door_tasks && web_has(answer, "id") &&
        !board_name_parse(&id, &(unsigned){0}, mk_str_trim(web_get_str(c->arguments, "task")))) {
        by_id = json_pack("{s:O}", "task", json_object_get(answer, "id"));
        answers_write(c, ANSWERS_READ, by_id, record);
        json_decref(by_id);
    }
    json_decref(record);
}

/* The claim's answer does not wait for what only the row would look up. */
void door_task_keep_taken(struct door_board *v, const struct board_card *card, json_t *details,
                          json_t *page)
{
    const unsigned pending = v->pending;
    json_t *task = door_task_row(v, card), *record, *by_id;

    v->pending = pending;
    json_object_set_new(task, "id", json_id(&card->id));
    json_object_update(task, details);
    json_object_update_recursive(task, page);
    record = answers_record(v->call->door, v->traces, task);
    by_id = json_pack("{s:o}", "task", json_id(&card->id));
    answers_write(v->call, ANSWERS_TAKEN, by_id, record);
    json_decref(by_id);
    json_decref(record);
    json_decref(task);
}

static bool answers_is_of_task(const struct door_call *c, const json_t *record)
{
    const json_t *answer = json_object_get(record, "answer");
    struct mk_id asked, id;
    unsigned bytes, shown;

    if (!board_name_parse(&asked, &bytes, mk_str_trim(web_get_str(c->arguments, "task"))))
        return true;
    if (!board_name_parse(&id, &shown, web_get_str(answer, "task")) || bytes < shown)
        return false;
    if (web_has(answer, "id"))
        id = web_get_id(answer, "id");
    return memcmp(&asked, &id, web_has(answer, "id") ? bytes : shown) == 0;
}

json_t *door_answer_recall(struct door_call *c)
{
    static const char *const kinds[] = {ANSWERS_TAKEN, ANSWERS_READ};
    json_t *best = NULL;

    for (size_t i = 0; i < MK_COUNT(kinds); i++) {
        json_t *record = door_kept_read(c->door, answers_name(c, kinds[i], c->arguments));

        if (record != NULL && answers_is_of_task(c, record) &&
            web_get_number(record, "at_ms") >= web_get_number(best, "at_ms")) {
            json_decref(best);
            best = json_incref(record);
        }
        json_decref(record);
    }
    return best;
}

bool door_answer_is_newer(const struct door *d, const json_t *record)
{
    const json_t *versions = json_object_get(record, "versions");

    for (const struct door_surface *s = d->catalog.surfaces; s != NULL; s = s->next) {
        const struct mk_head *head =
            s->is_used ? &mk_archive_status(s->archive)->newest->head : NULL;

        if (head != NULL &&
            (web_has(versions, s->name) ? head->index < web_get_number(versions, s->name)
                                        : head->time_ms < web_get_number(record, "at_ms")))
            return true;
    }
    return false;
}
