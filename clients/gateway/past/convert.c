/* convert.c - see convert.h.
 *
 * Releases 0.5.0 to 0.7.0 had three sets of rules for callers that name no worker. They chose one
 * by the mandate's `compatibility`, and by served.json, which lists the releases before them. */
#include "gateway/past/convert.h"

#include "gateway/directory/cursors.h"
#include "gateway/directory/home.h"
#include "gateway/directory/state.h"

#include <coalition/changes.h>
#include <internal/cleanup.h>
#include <internal/toml.h>
#include <mosaik/files.h>

#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define CONVERT_BYTES_MAX ((size_t)1 << 30)
#define CONVERT_EXTEND_MS (10 * COA_MINUTE_MS)

enum convert_workers {
    CONVERT_APART,  /* as today */
    CONVERT_MIXED,  /* checkouts shared their idempotency keys, and clones their news */
    CONVERT_AS_ONE, /* all had the empty label */
};

struct conversion {
    enum convert_workers workers;
    json_t *checkouts; /* workers.json */
};

static enum convert_workers convert_find_workers(const json_t *served, const json_t *mandate)
{
    const bool before_workers = web_has(served, "0.2") || web_has(served, "0.3");

    if (web_is(mandate, "compatibility", "0.4"))
        return CONVERT_APART;
    if (web_is(mandate, "compatibility", "0.3") && !web_has(served, "setting_from_0.4"))
        return CONVERT_AS_ONE;
    if (before_workers == web_has(served, "0.4"))
        return CONVERT_MIXED;
    return before_workers ? CONVERT_AS_ONE : CONVERT_APART;
}

/* Would a call from another checkout have counted as a repeat of this record or stored call? */
static bool convert_was_shared(const struct conversion *x, const json_t *record)
{
    const char *worker = web_get_text(record, "worker");
    const json_t *checkout = json_object_get(x->checkouts, worker);
    const bool acquires = web_is(record, "tool", "take_task") || web_is(record, "tool", "hold");

    if (x->workers == CONVERT_APART || !web_has(record, "worker") ||
        web_has(record, "worker_named"))
        return false;
    return worker[0] == '\0' || (acquires ? web_has(checkout, "script") : checkout != NULL);
}

static bool convert_record(const void *arg, json_t *io)
{
    const struct conversion *x = arg;

    if (convert_was_shared(x, io))
        json_object_set_new(io, DOOR_SHARED_KEY, json_true());
    /* A reservation that no record names belongs to all workers. */
    if (x->workers == CONVERT_AS_ONE && web_is(io, "tool", "hold") && web_is(io, "worker", ""))
        json_object_del(io, "names");
    /* Its claim of one lease was renewed until `due`. */
    if (web_is(io, "tool", "take_task") && web_has(io, "due") && !web_has(io, "extend_ms"))
        web_set_number(io, "extend_ms", CONVERT_EXTEND_MS);
    return true;
}

static void convert_skip_record(void *, json_t *) {}

static int convert_journal(struct door *d, const struct conversion *x, struct mk_fault *reterr)
{
    struct door_journal journal;
    int rv = door_journal_open(&journal, d->loop, door_home_file(d, "acts.jsonl"),
                               convert_skip_record, NULL, reterr);

    if (rv == 0)
        rv = door_journal_edit(&journal, convert_record, x, reterr);
    door_journal_close(&journal);
    return rv;
}

/* A call with `as_0_2` shared its key with all callers. A damaged file is reported when it is used.
 */
static int convert_approvals(struct door *d, const struct conversion *x, struct mk_fault *reterr)
{
    const char *path = door_home_file(d, "approvals.json"), *id;
    MK_AUTO_BUF(text);
    json_t *records, *record;
    int rv = mk_files_read(d->loop, &text, path, 0, CONVERT_BYTES_MAX, reterr);

    if (rv != 0)
        return rv == MK_ENOTFOUND ? 0 : rv;
    records = door_parse(mk_buf_bytes(&text));
    json_object_foreach(records, id, record)
    {
        if (convert_was_shared(x, record) || json_is_true(json_object_get(record, "as_0_2")))
            json_object_set_new(record, DOOR_SHARED_KEY, json_true());
    }
    if (json_object_size(records) > 0) {
        mk_buf_clear(&text);
        web_dump(&text, records, 0);
        rv = mk_files_write(d->loop, path, MK_FILES_SECRET, mk_buf_bytes(&text), reterr);
    }
    json_decref(records);
    return rv;
}

/* `post_task` and `review_task` together allowed `update_task`. A mandate that is read-only stays
 * as it is: the refusal of an update then says what its owner can add. */
static int convert_mandate(struct door *d, struct mk_bytes old, struct mk_fault *reterr)
{
    struct mk_arena *a = &d->catalog.arena;
    json_t *mandate = door_mandate(d, NULL);
    const json_t *may = json_object_get(mandate, "may");
    const bool implied = !web_has(may, "update_task") &&
                         door_mandate_offers(mandate, "post_task") &&
                         door_mandate_offers(mandate, "review_task");
    const char *post = web_get_text(may, "post_task");
    const char *rate = mk_arena_printf(a, "\"%s\"",
                                       mk_str_starts(web_get_str(may, "review_task"), "confirm ")
                                           ? door_mandate_confirming(post, a)
                                           : post);
    char path[PATH_MAX];
    MK_AUTO_BUF(text);
    struct stat st;

    json_decref(mandate);
    if (!implied || realpath(d->home.mandate_path, path) == NULL || stat(path, &st) != 0 ||
        access(path, W_OK) != 0 || access(mk_files_beside(a, path, MK_STR(".")), W_OK) != 0)
        return 0;
    mk_buf_put(&text, old.p, old.n);
    MK_TRY(coa_text_set(&text, "may.update_task", rate, reterr));
    return mk_files_store(path, 0, st.st_mode & 0777, mk_buf_bytes(&text), reterr);
}

static int convert_records(struct door *d, struct mk_bytes mandate_text, const char *served_path,
                           struct mk_fault *reterr)
{
    json_t *served = door_state_load(d->loop, served_path);
    json_t *mandate = coa_toml_to_json("", mandate_text, NULL);
    const struct conversion x = {
        door_path_exists(served_path) ? convert_find_workers(served, mandate) : CONVERT_APART,
        door_state_load(d->loop, door_home_file(d, "workers.json"))};
    int rv = convert_journal(d, &x, reterr);

    if (rv == 0)
        rv = convert_approvals(d, &x, reterr);
    json_decref(x.checkouts);
    json_decref(mandate);
    json_decref(served);
    return rv;
}

int door_past_convert(struct door *d, struct mk_fault *reterr)
{
    const char *served = door_home_file(d, "served.json");
    const char *format = door_home_file(d, DOOR_FORMAT_FILE);
    const char *furthest = door_home_file(d, "cursors/furthest.json");
    const bool is_marked = door_path_exists(format);
    struct mk_bytes mandate = {0};

    /* Release 0.7.0 writes served.json again if the agent goes back to it. */
    if (is_marked && !door_path_exists(served))
        return 0;
    /* An unreadable mandate allows nothing and chooses nothing. */
    (void)door_read_file(d, &mandate, d->home.mandate_path, NULL);
    MK_TRY(convert_records(d, mandate, served, reterr));
    if (door_path_exists(furthest)) /* where a new clone began to read the news */
        MK_TRY(door_cursors_start_after(d->loop, d->home.path, furthest, reterr));
    if (!is_marked) {
        MK_TRY(convert_mandate(d, mandate, reterr));
        MK_TRY(mk_files_write(d->loop, format, 0, mk_str_bytes(MK_STR(DOOR_FORMAT)), reterr));
    }
    mk_files_remove(d->loop, furthest, 0);
    mk_files_remove(d->loop, served, 0);
    (void)mk_files_sync_name(served); /* not every file system can */
    return 0;
}
