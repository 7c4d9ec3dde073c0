/* up_seats.c - what `coalition up` finds beside a part's file: keys in seats/, and settings. */
#include "host/components.h"
#include "up.h"

#include <internal/libc.h>
#include <mosaik/text.h>

#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int up_take_key(struct mk_key *ret, const char *path)
{
    struct mk_fault fault = {{0}};

    if (path != NULL)
        return complain_of(load_key(ret, path, &fault), &fault);
    draw_key(ret);
    return 0;
}

int up_save_key(const struct mk_key *key, const char *path)
{
    struct mk_fault fault = {{0}};
    int rv = write_key(path, key, &fault);

    return complain_of(rv, &fault);
}

/** The length of a name without that ending; the whole where it has another. */
static int seats_stem(const char *name, const char *ending)
{
    size_t n = strlen(name), cut = strlen(ending);

    return (int)(n > cut && strcmp(name + n - cut, ending) == 0 ? n - cut : n);
}

static const char *seats_folder(struct up *u, const struct part *p)
{
    return mk_files_beside(&u->arena, p->path, MK_STR("seats"));
}

int up_find_seat(struct up *u, const struct part *p, const struct mk_peer *peer, const char **ret)
{
    const char *folder = seats_folder(u, p);
    DIR *d = opendir(folder);
    struct dirent *e;
    int status = 0;

    *ret = NULL;
    if (d == NULL)
        return 0;
    while (status == 0 && (e = readdir(d)) != NULL) {
        const char *path = mk_arena_printf(&u->arena, "%s/%s", folder, e->d_name);
        struct mk_key key = {0};

        if (e->d_name[0] == '.' || e->d_name[seats_stem(e->d_name, ".key")] == '\0')
            continue;
        status = up_take_key(&key, path);
        if (status == 0 && mk_peer_cmp(&key.peer, peer) == 0)
            *ret = path;
        mk_key_done(&key);
    }
    closedir(d);
    return status;
}

const char *up_role_seat(struct up *u, const struct part *p, const char *role, unsigned i)
{
    const char *path = mk_arena_printf(&u->arena, "%s/%s-%u.key", seats_folder(u, p), role, i + 1);

    return path_exists(path) ? path : NULL;
}

int up_find_settings(struct up *u, const struct part *p, const char *seat, const char **ret)
{
    const char *base = p->organism != NULL ? mk_file_name(p->path) : p->name;
    const char *name =
        mk_arena_printf(&u->arena, "%.*s.settings.toml", seats_stem(base, ".toml"), base);
    const char *common = mk_files_beside(&u->arena, p->path, mk_str_of(name));
    const char *own =
        seat != NULL ? mk_arena_printf(&u->arena, "%.*s.%s", seats_stem(seat, ".key"), seat, name)
                     : common;
    struct coa_node_component c = {0};
    struct mk_fault fault = {{0}};
    char path[PATH_MAX];

    if (realpath(own, path) != NULL || realpath(common, path) != NULL)
        c.settings = mk_arena_str(&u->arena, mk_str_of(path));
    *ret = c.settings.p;
    if (load_settings(program_io(), &(struct coa_start){0}, p->service, p->path, &c, &u->arena,
                      &fault) == 0)
        return 0;
    if (*ret != NULL)
        return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    return complain_from(STATUS_USAGE, &fault, "%s; `up` reads them from %s", fault.text, common);
}
