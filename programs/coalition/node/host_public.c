/* host_public.c - copies a coalition's public files into a node's directory (host.h).
 *
 * They may be another owner's. So only what a handshake carries is copied, under the names that a
 * handshake gives, and the Deployments beside it. Settings are not, since they can start commands.
 * The folder is named after the files' hash, so those of a running node are never replaced. */
#include "host.h"
#include "host/handshakes.h"
#include "target.h"

#include <coalition/report.h>
#include <internal/calls.h>
#include <internal/commented.h>
#include <mosaik/text.h>

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

/* Descriptions come from the program, and a newer one must find the same folder. */
static struct mk_id public_hash(const json_t *files)
{
    json_t *bare = json_deep_copy(files);
    struct mk_buf text = {0};
    struct mk_id hash;

    for (size_t i = 0; i < json_array_size(bare); i++) {
        json_t *file = json_array_get(bare, i);

        mk_buf_put_str(&text, text_at(file, "text"));
        coa_neutral_drop_descriptions(&text);
        json_object_set_new(file, "text", json_text(mk_buf_str(&text)));
        mk_buf_clear(&text);
    }
    mk_json_dump(&text, bare, JSON_COMPACT);
    hash = mk_hash(mk_buf_bytes(&text));
    mk_buf_done(&text);
    json_decref(bare);
    return hash;
}

static const char *public_folder_of(const json_t *files, struct mk_arena *arena)
{
    const struct mk_id hash = public_hash(files);

    return mk_arena_printf(arena, HOST_PUBLIC_FOLDER "/%.16s", MK_HEX(&hash));
}

/* Release 0.7.0 named the folder after texts that still had their comments. */
static const char *public_find_folder(const struct host_public *p, struct mk_arena *arena)
{
    json_t *commented = coa_published_with_comments(p->source, disk_loader());
    const char *stored = commented != NULL ? public_folder_of(commented, arena) : NULL;

    json_decref(commented);
    return stored != NULL && path_exists(host_path(arena, p->dir, stored))
               ? stored
               : public_folder_of(p->files, arena);
}

int host_public_read(struct host_public *ret, const char *source, const char *dir,
                     struct mk_arena *arena)
{
    struct coa_handshake handshake;
    struct mk_fault fault;
    json_t *facts, *files;

    if (coa_handshake_make(&handshake, source, disk_loader(), &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    facts = json_loadb(handshake.json.p, handshake.json.n, 0, NULL);
    files = json_incref(json_object_get(facts, "files"));
    json_decref(facts);
    coa_handshake_done(&handshake);
    if (files == NULL)
        return complain(STATUS_USAGE, "%s: its files cannot be copied", source);
    *ret = (struct host_public){.source = source, .dir = dir, .files = files};
    ret->folder = public_find_folder(ret, arena);
    ret->first = mk_arena_printf(arena, "%s/%s/%s", dir, ret->folder,
                                 text_at(json_array_get(files, 0), "name"));
    return 0;
}

static int public_is_deployment(const struct dirent *entry)
{
    const char *dot = strrchr(entry->d_name, '.');

    return dot != NULL && strcmp(dot, ".deployment") == 0;
}

int host_copy_deployments(const char *from, const char *to, struct mk_arena *arena)
{
    struct dirent **entries = NULL;
    const int n = scandir(from, &entries, public_is_deployment, alphasort);
    int status = 0;

    for (int i = 0; i < n; i++) {
        const char *name = entries[i]->d_name;
        struct mk_fault fault;
        struct mk_bytes record;

        if (status == 0)
            status = complain_of(load_kept(arena, host_path(arena, from, name), &record, &fault),
                                 &fault);
        if (status == 0)
            status = save_file(host_path(arena, to, name), record, 0644);
        free(entries[i]);
    }
    free(entries);
    return status;
}

int host_public_write(const struct host_public *p, struct mk_arena *arena)
{
    const char *folder = host_path(arena, p->dir, p->folder);
    int status = host_make_folder(host_path(arena, p->dir, HOST_PUBLIC_FOLDER));

    if (status == 0)
        status = host_make_folder(folder);
    for (size_t i = 0; status == 0 && i < json_array_size(p->files); i++) {
        const json_t *file = json_array_get(p->files, i);
        const char *path = host_path(arena, folder, text_at(file, "name"));

        if (!path_exists(path)) /* the owner may have edited it, as after `committee --trust` */
            status = save_file(path, mk_str_bytes(mk_str_of(text_at(file, "text"))), 0644);
    }
    return status != 0 ? status : host_copy_deployments(target_directory(p->source), folder, arena);
}
