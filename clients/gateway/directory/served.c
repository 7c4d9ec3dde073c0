/* served.c - see served.h. The record has the key "0.2", "0.3" or "0.4" for each release found. */
#include "gateway/directory/served.h"

#include "gateway/directory/home.h"
#include "gateway/directory/state.h"

#include <mosaik/files.h>

#define FILE_NAME "served.json"
#define JOURNAL_BYTES_MAX ((size_t)1 << 30)
/* The mandate has said "0.3" since 0.4.0 served the directory, where that did not affect workers.
 */
#define OLD_SETTING "setting_from_0.4"

static void served_add(json_t *io, const char *key)
{
    json_object_set_new(io, key, json_true());
}

static bool served_has_file(struct door *d, const char *name)
{
    return door_path_exists(door_home_file(d, name));
}

/* Records have `caller` since 0.3.0, and `worker` since 0.4.0. */
static void served_read_journal(struct door *d, json_t *io)
{
    struct mk_buf text = {0};

    /* A gateway that has not acted yet has no journal. */
    (void)mk_files_read(d->loop, &text, door_home_file(d, "acts.jsonl"), 0, JOURNAL_BYTES_MAX,
                        NULL);
    for (struct mk_str rest = mk_buf_str(&text); rest.n > 0;) {
        json_t *record = door_parse(mk_str_bytes(mk_str_cut(&rest, '\n')));

        if (web_has(record, "worker"))
            served_add(io, "0.4");
        else if (json_is_object(record))
            served_add(io, web_has(record, "caller") ? "0.3" : "0.2");
        json_decref(record);
    }
    mk_buf_done(&text);
}

/* The positions of `wait` exist since 0.3.0, and have lists of checkpoints since 0.4.0. */
static void served_read_cursors(struct door *d, json_t *io)
{
    json_t *cursors = door_state_load(d->loop, door_home_file(d, "wait.json")), *value;
    const char *key, *release = NULL;

    json_object_foreach(cursors, key, value)
    {
        if (json_is_array(value) || release == NULL)
            release = json_is_array(value) ? "0.4" : "0.3";
    }
    if (release != NULL)
        served_add(io, release);
    json_decref(cursors);
}

static bool served_is_ignored_by_git(struct door *d)
{
    struct mk_bytes rules = {0};

    /* A missing file ignores nothing. */
    (void)door_read_file(d, &rules, door_home_file(d, ".gitignore"), NULL);
    for (struct mk_str rest = mk_bytes_str(rules); rest.n > 0;) {
        if (mk_str_is(mk_str_cut(&rest, '\n'), "*"))
            return true;
    }
    return false;
}

static json_t *served_examine(struct door *d)
{
    json_t *record = json_object(), *mandate = door_mandate(d, NULL);

    served_read_journal(d, record);
    served_read_cursors(d, record);
    if (served_has_file(d, "workers.json") || served_has_file(d, "approvals.json"))
        served_add(record, "0.4");
    /* Both releases write this log, but only 0.4.0 hides a new directory from git. */
    if (served_has_file(d, "door.log") && !web_has(record, "0.3") && !web_has(record, "0.4"))
        served_add(record, served_is_ignored_by_git(d) ? "0.4" : "0.3");
    if (web_has(record, "0.4") && web_is(mandate, "compatibility", "0.3"))
        served_add(record, OLD_SETTING);
    json_decref(mandate);
    return record;
}

void door_served_open(struct door *d)
{
    struct door_home *h = &d->home;

    h->served_unsaved = !served_has_file(d, FILE_NAME);
    h->served = h->served_unsaved ? served_examine(d)
                                  : door_state_load(d->loop, door_home_file(d, FILE_NAME));
    door_served_save(d);
}

void door_served_save(struct door *d)
{
    struct door_home *h = &d->home;
    struct mk_arena arena = {0};

    if (h->served_unsaved && door_path_exists(h->path)) /* a deleted one must not come back */
        h->served_unsaved =
            door_state_save(d->loop, mk_files_join(&arena, h->path, MK_STR(FILE_NAME)), h->served,
                            NULL) != 0;
    mk_arena_done(&arena);
}

static const struct door_worker_rules *served_worker_rules(const json_t *record,
                                                           const json_t *mandate)
{
    const bool before_workers = web_has(record, "0.2") || web_has(record, "0.3");

    if (web_is(mandate, "compatibility", "0.4"))
        return &door_workers_named;
    if (web_is(mandate, "compatibility", "0.3") && !web_has(record, OLD_SETTING))
        return &door_workers_0_3;
    if (before_workers == web_has(record, "0.4"))
        return &door_workers_mixed;
    return before_workers ? &door_workers_0_3 : &door_workers_named;
}

void door_served_apply(struct door *d, const json_t *mandate)
{
    json_t *record = d->home.served;
    const bool last_by_0_3 = web_has(record, "0.3") && !web_has(record, "0.4");

    if (!web_is(mandate, "compatibility", "0.3") && json_object_del(record, OLD_SETTING) == 0)
        d->home.served_unsaved = true;
    d->rules = door_mandate_compatibility(mandate, d->member != NULL || last_by_0_3);
    d->worker_rules = served_worker_rules(record, mandate);
}
