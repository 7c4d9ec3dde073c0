/* host_settings.c - what `host configure` finds of a component that is this host's alone: its
 * settings, and the role of its key (host.h). */
#include "host/components.h"
#include "host.h"

#include <mosaik/text.h>

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

const char *host_seat(struct mk_arena *arena, const char *file, const struct mk_peer *peer)
{
    const char *folder = mk_files_beside(arena, file, MK_STR("seats")), *found = NULL;
    DIR *d = opendir(folder);
    const struct dirent *e;

    while (d != NULL && found == NULL && (e = readdir(d)) != NULL) {
        const char *dot = strrchr(e->d_name, '.');
        struct mk_key key = {0};
        struct mk_fault ignored; /* another host's key need not be readable here */

        if (dot != NULL && strcmp(dot, ".key") == 0 &&
            load_key(&key, mk_arena_printf(arena, "%s/%s", folder, e->d_name), &ignored) == 0 &&
            mk_peer_eq(&key.peer, peer))
            found = mk_arena_printf(arena, "%.*s", (int)(dot - e->d_name), e->d_name);
        mk_key_done(&key);
    }
    if (d != NULL)
        closedir(d);
    return found;
}

static int settings_is_of_seats(const struct dirent *entry)
{
    const char *dot = strrchr(entry->d_name, '.'), *last = strstr(entry->d_name, ".settings.toml");

    return (dot != NULL && strcmp(dot, ".seat") == 0) ||
           (last != NULL && strcmp(last, ".settings.toml") == 0);
}

/* The owner may have adapted settings that are there already, so only a seat must be the same. */
static int settings_copy(const char *from, const char *to, struct mk_buf *created)
{
    struct mk_buf given = {0}, old = {0};
    struct mk_fault fault;
    int status = complain_of(read_file(from, &given, &fault), &fault);

    if (status == 0 && read_file(to, &old, NULL) == MK_ENOTFOUND) {
        status = save_file(to, mk_buf_bytes(&given), 0600);
        mk_buf_put(created, to, strlen(to) + 1);
    } else if (status == 0 && strcmp(strrchr(to, '.'), ".seat") == 0 &&
               !mk_bytes_eq(mk_buf_bytes(&old), mk_buf_bytes(&given))) {
        status = complain(STATUS_CHECK, "%s exists and is another seat; name a new directory", to);
    }
    mk_buf_wipe(&given);
    mk_buf_wipe(&old);
    return status;
}

int host_copy_seats(struct mk_buf *created, const char *from, const char *dir,
                    struct mk_arena *arena)
{
    struct dirent **entries = NULL;
    const int n = scandir(from, &entries, settings_is_of_seats, alphasort);
    int status = n > 0 ? 0
                       : complain(STATUS_USAGE,
                                  "--seats %s: expected the directory that `coalition lattice "
                                  "install` wrote",
                                  from);

    for (int i = 0; i < n; i++) {
        if (status == 0)
            status = settings_copy(host_path(arena, from, entries[i]->d_name),
                                   host_path(arena, dir, entries[i]->d_name), created);
        free(entries[i]);
    }
    free(entries);
    return status;
}

void host_remove_seats(const struct mk_buf *created)
{
    for (size_t at = 0; at < created->n; at += strlen((const char *)created->p + at) + 1)
        unlink((const char *)created->p + at);
}

static const struct mk_field *settings_field(const struct mk_type *t, const char *name)
{
    for (size_t i = 0; t != NULL && i < t->n_fields; i++) {
        if (strcmp(t->fields[i].name, name) == 0)
            return &t->fields[i];
    }
    return NULL;
}

const char *host_role(const struct host_plan *plan, const struct coa_organism_file *f,
                      const char *seat, const struct mk_peer *peer)
{
    const char *const *role = f->service != NULL ? f->service->beside : NULL;

    for (; role != NULL && *role != NULL; role++) {
        const size_t n = strlen(*role);
        char plural[MK_NAME_MAX];
        const struct mk_field *listed;

        snprintf(plural, sizeof plural, "%ss", *role);
        listed = settings_field(f->service->content.type, plural);
        if (plan->role != NULL) {
            if (strcmp(plan->role, *role) == 0)
                return *role;
        } else if (seat != NULL && strncmp(seat, *role, n) == 0 && seat[n] == '-') {
            return *role;
        } else if (listed != NULL && listed->type->inner == &mk_peer_type) {
            const struct mk_peers *peers =
                (const void *)((const char *)f->content + listed->offset);

            if (mk_peer_among(peer, peers->v, peers->n))
                return *role;
        }
    }
    return NULL;
}

static int settings_check(const struct host_wish *w, const char *path, const char *own,
                          struct mk_arena *arena)
{
    /* load_settings() looks beside the file that it is given, and path may be relative. */
    const char *slash = path != NULL ? strrchr(path, '/') : NULL;
    const struct coa_node_component c = {.settings = slash != NULL ? mk_str_of(slash + 1)
                                                                   : (struct mk_str){0}};
    struct mk_fault fault = {{0}};

    if (load_settings(program_io(), &(struct coa_start){0}, w->service,
                      path != NULL ? path : w->file, &c, arena, &fault) != 0)
        return path != NULL
                   ? complain_from(STATUS_USAGE, &fault, "%s", fault.text)
                   : complain_from(STATUS_USAGE, &fault, "%s; write them into %s", fault.text, own);
    if (path == NULL && w->member && settings_field(w->service->settings.type, "seat") != NULL)
        return complain(STATUS_USAGE,
                        "%s: this member needs settings; write seat = \"FILE\" into %s, or leave "
                        "that file empty if it holds no seat",
                        w->file, own);
    return 0;
}

int host_settings(const char **ret, const struct host_plan *plan, const struct host_wish *w,
                  struct mk_arena *arena)
{
    const char *name = mk_arena_printf(arena, "%s.settings.toml", w->stem);
    const char *own = mk_arena_printf(arena, "%s/%s", plan->dir, name);
    const char *seated = mk_files_beside(
        arena, w->file,
        mk_str_of(mk_arena_printf(arena, "seats/%s.%s", w->seat != NULL ? w->seat : "", name)));
    const char *common = mk_files_beside(arena, w->file, mk_str_of(name));
    const char *path = path_exists(own)                         ? own
                       : w->seat != NULL && path_exists(seated) ? seated
                       : path_exists(common)                    ? common
                                                                : NULL;

    *ret = path == own ? name : path; /* the node file lies in that folder */
    return w->service != NULL ? settings_check(w, path, own, arena) : 0;
}
