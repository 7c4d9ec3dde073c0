/* workers.c - see workers.h. */
#include "gateway/directory/workers.h"

#include "board/board.h"
#include "gateway/directory/checkout.h"
#include "gateway/directory/cursors.h"
#include "gateway/directory/gateway.h"
#include "gateway/directory/state.h"

#include <internal/os.h>

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#define WORKERS_FILE_NAME MK_STR("workers.json")
#define STEM_MAX 26u /* bytes of a label that leave room for a number */
#define REUSE_MS \
    (7 * (uint64_t)COA_DAY_MS) /* by then nothing is left of a deleted worktree's work */

_Static_assert(DOOR_WORKER_BYTES == BOARD_LABEL_MAX + 1, "the board stores the labels");

/* A file that cannot be read or written stops no work: labels then follow the present names. */
static void workers_save(struct door *d)
{
    struct mk_arena arena = {0};

    /* The names stay in memory, and the next change stores them again. */
    (void)door_state_save(d->loop, mk_files_join(&arena, d->home.path, WORKERS_FILE_NAME),
                          d->workers.worktrees, NULL);
    mk_arena_done(&arena);
}

void door_workers_open(struct door *d)
{
    struct mk_arena arena = {0};

    d->workers.worktrees =
        door_state_load(d->loop, mk_files_join(&arena, d->home.path, WORKERS_FILE_NAME));
    mk_arena_done(&arena);
}

void door_workers_done(struct door_workers *w)
{
    json_decref(w->worktrees);
    json_decref(w->presence);
    json_decref(w->reservations);
    json_decref(w->moves);
}

/* What a directory keeps when it is renamed; given. Inodes are reused, so it is NULL on a file
 * system without birth times. */
static json_t *workers_birth(const char *path)
{
    char text[MK_OS_BIRTH_TEXT];

    return mk_os_birth(text, path) != NULL ? json_string(text) : NULL;
}

bool door_worker_is_known(struct door *d, const char *label)
{
    const json_t *entry = json_object_get(d->workers.worktrees, label);
    struct mk_arena a = {0};
    struct mk_bytes git;
    bool known;

    if (entry == NULL)
        return web_has(d->workers.presence, label) ||
               door_cursors_exist(d->loop, d->home.path, label);
    known = door_worker_is_connected(d, label) ||
            (web_unhex(&git, web_get_str(entry, "git"), &a) == 0 &&
             door_path_exists(mk_arena_str(&a, mk_bytes_str(git)).p));
    mk_arena_done(&a);
    return known;
}

/* --- labels ----------------------------------------------------------------------------------- */

bool door_worker_label_is_valid(struct mk_str label)
{
    return board_label_is_valid(label);
}

int door_worker_named(char ret[DOOR_WORKER_BYTES], struct mk_str name, struct mk_fault *reterr)
{
    if (!board_label_is_valid(name) || (name.n == strlen(BOARD_OWNER_LABEL) &&
                                        strncasecmp(name.p, BOARD_OWNER_LABEL, name.n) == 0))
        return mk_fault(reterr, MK_EINVALID,
                        "worker: a name has up to %u ASCII letters, digits, '.', '_' and '-', and "
                        "is not \"" BOARD_OWNER_LABEL "\"",
                        BOARD_LABEL_MAX);
    (void)snprintf(ret, DOOR_WORKER_BYTES, "%.*s", (int)name.n, name.n > 0 ? name.p : "");
    return 0;
}

static bool workers_recall(json_t *all, char ret[DOOR_WORKER_BYTES], const json_t *entry,
                           const char *key)
{
    const char *label;
    json_t *known;

    json_object_foreach(all, label, known)
    {
        if (json_equal(json_object_get(known, key), json_object_get(entry, key)))
            return door_worker_named(ret, mk_str_of(label), NULL) == 0;
    }
    return false;
}

/* A label is free some time after its worktree was first missed. */
static void workers_prune(json_t *all, uint64_t now_ms, struct mk_arena *a)
{
    struct mk_bytes git;
    const char *label;
    json_t *known;
    void *next;

    json_object_foreach_safe(all, next, label, known)
    {
        if (web_unhex(&git, web_get_str(known, "git"), a) == 0 &&
            door_path_exists(mk_arena_str(a, mk_bytes_str(git)).p))
            json_object_del(known, "missed_ms");
        else if (!web_has(known, "missed_ms"))
            web_set_number(known, "missed_ms", now_ms);
        else if (web_get_number(known, "missed_ms") + REUSE_MS < now_ms)
            json_object_del(all, label);
    }
}

static void workers_new_label(const json_t *all, char ret[DOOR_WORKER_BYTES], const char *name,
                              struct mk_arena *a)
{
    char kept[STEM_MAX + 1] = "";
    const char *stem, *label;

    for (size_t n = 0; *name != '\0' && n < STEM_MAX; name++) {
        if (board_label_is_valid((struct mk_str){name, 1}))
            kept[n++] = *name;
        else if (n > 0 && kept[n - 1] != '-')
            kept[n++] = '-';
    }
    label = stem = kept[0] != '\0' ? kept : "worktree";
    for (unsigned i = 2; web_has(all, label) || door_worker_named(ret, mk_str_of(label), NULL) != 0;
         i++)
        label = mk_arena_printf(a, "%s-%u", stem, i);
}

static void workers_label(struct door *d, char ret[DOOR_WORKER_BYTES], struct door_checkout w,
                          struct mk_arena *a)
{
    json_t *entry = json_pack("{s:o,s:o*}", "git", web_json_hex(MK_BYTES(w.git, strlen(w.git))),
                              "birth", workers_birth(w.git));
    json_t *all = d->workers.worktrees;
    const bool known =
        workers_recall(all, ret, entry, "birth") || workers_recall(all, ret, entry, "git");

    if (!known) {
        workers_prune(all, mk_wall_ms(d->loop), a);
        workers_new_label(all, ret, strrchr(w.root, '/') + 1, a);
    }
    if (!json_equal(json_object_get(all, ret), entry)) {
        json_object_set(all, ret, entry);
        workers_save(d);
    }
    json_decref(entry);
}

int door_worker_resolve(struct door *d, char ret[DOOR_WORKER_BYTES], const char *name,
                        const char *folder, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct door_checkout w;

    if (name != NULL)
        return door_worker_named(ret, mk_str_of(name), reterr);
    ret[0] = '\0';
    if (d->home.component != NULL && door_checkout_find(d->loop, &w, folder, &arena))
        workers_label(d, ret, w, &arena);
    mk_arena_done(&arena);
    return 0;
}

/* --- presence --------------------------------------------------------------------------------- */

/* Entries are in the order in which they were last seen, so the first may be the next to go. */
void door_worker_note(struct door *d, const char *label, int connections)
{
    json_t *all = d->workers.presence != NULL ? d->workers.presence : json_object(), *entry;
    const json_int_t before =
        (json_int_t)web_get_number(json_object_get(all, label), "connections");
    const char *other;

    d->workers.presence = all;
    json_object_del(all, label);
    json_object_set_new(all, label,
                        json_pack("{s:I,s:I}", "connections", before + connections, "seen_ms",
                                  (json_int_t)mk_wall_ms(d->loop)));
    json_object_foreach(all, other, entry)
    {
        if (web_get_number(entry, "connections") > 0)
            continue;
        if (door_worker_absence_ms(d, other) > COA_HOUR_MS)
            json_object_del(all, other);
        break;
    }
}

bool door_worker_is_connected(const struct door *d, const char *label)
{
    return web_get_number(json_object_get(d->workers.presence, label), "connections") > 0;
}

uint64_t door_worker_absence_ms(const struct door *d, const char *label)
{
    const json_t *entry = json_object_get(d->workers.presence, label);

    if (entry == NULL)
        return UINT64_MAX;
    return web_get_number(entry, "connections") > 0
               ? 0
               : mk_sub_sat(mk_wall_ms(d->loop), web_get_number(entry, "seen_ms"));
}
