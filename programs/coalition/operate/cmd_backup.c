/* cmd_backup.c - `coalition backup DIR -o BACKUP`: a verified copy of a node, a society's host, an
 * agent, or any other directory that the program creates. */
#include "backup_writer.h"

#include <internal/libc.h>
#include <mosaik/text.h>

#include <errno.h>
#include <string.h>
#include <unistd.h>

static void backup_parse(struct backup *b, struct words *words, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"output", 'o', "BACKUP", "The directory to create", .text = &b->folder, .required = true},
        {"with-key", 0, NULL,
         "Include the keys; whoever reads the backup can then act as their owner",
         .given = &b->with_key},
        {"no-load", 0, NULL,
         "Verify only the copy's checksums; loading it takes as much memory as the node uses",
         .given = &b->no_load},
        {0},
    };
    const struct syntax syntax = {
        .usage = "DIR|NODE -o BACKUP",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = 1,
    };

    parse_command(words, &syntax, argc, argv);
}

/* A node file that somebody wrote may lie among unrelated files, even in a home directory. These
 * mark the directories that a command has made around one. */
static bool backup_takes_whole_folder(struct backup *b)
{
    return path_exists(backup_join(&b->arena, b->source, BACKUP_MEMBERSHIP)) ||
           path_exists(backup_join(&b->arena, b->source, "searcher.deployment"));
}

static int backup_rest_of_folder(struct backup *b, const struct backup_node *node)
{
    json_t *stores = json_array();
    const int status = backup_add_tree(b, stores);

    for (size_t i = 0; i < json_array_size(stores); i++) {
        const char *path =
            backup_join(&b->arena, b->source, json_string_value(json_array_get(stores, i)));

        if (backup_inside(b, node->dir, backup_join(&b->arena, path, "log")) == NULL)
            backup_leave_out(b, path);
    }
    json_decref(stores);
    return status;
}

static int backup_fill(struct backup *b, struct backup_node *node)
{
    struct backup_store store = {node->dir, backup_join(&b->arena, b->folder, BACKUP_DATA), node};
    struct mk_fault fault = {{0}};
    int status;

    if (node->store.some && store_loop_open(&b->loop, b->folder, &node->store, &fault) != 0)
        return complain_from(STATUS_CHECK, &fault, "%s", fault.text);
    json_object_set_new(b->manifest, "peer", json_id(&node->peer));
    json_object_set_new(b->manifest, "node", mk_json_string(mk_file_name(node->path)));
    status = backup_add_named(b, node);
    if (status == 0 && backup_takes_whole_folder(b))
        status = backup_rest_of_folder(b, node);
    return status != 0 ? status : backup_add_store(b, &store);
}

static int backup_one_node(struct backup *b, const char *path)
{
    const char *slash = strrchr(path, '/');
    struct backup_node node;
    int status = backup_node_open(&node, path);

    b->source = slash == NULL   ? "."
                : slash == path ? "/"
                                : mk_arena_printf(&b->arena, "%.*s", (int)(slash - path), path);
    if (status == 0 && access(backup_join(&b->arena, node.dir, "log"), F_OK) != 0 &&
        errno == ENOENT)
        status = complain(STATUS_CHECK, "%s: there is no log; the node has not run here", node.dir);
    if (status == 0)
        status = backup_begin(b, BACKUP_FORMAT);
    if (status == 0)
        status = backup_end(b, backup_fill(b, &node));
    backup_node_close(&node);
    return status;
}

int cmd_backup(int argc, char **argv)
{
    struct backup b = {0};
    struct words words = {0};
    int status;

    backup_parse(&b, &words, argc, argv);
    b.source = file_in_folder(words.v[0], "node.toml");
    if (b.source[0] != '\0' && path_exists(backup_join(&b.arena, b.source, ".")))
        status = backup_directory(&b);
    else
        status = backup_one_node(&b, b.source);
    if (status == 0)
        backup_print(b.folder, b.manifest, words.json);
    if (status == 0 && !words.json &&
        json_array_size(json_object_get(b.manifest, "keys_left_out")) > 0)
        complain(STATUS_DONE, "a restore also needs the keys named above: keep a copy of them, or "
                              "back up with --with-key");
    mk_loop_free(b.loop);
    json_decref(b.manifest);
    json_decref(b.handled);
    mk_arena_done(&b.arena);
    return status;
}
