/* backup_directory.c - backing up a directory that is not one node's: that of an agent, of `up`, or
 * of a command such as `lattice new` (backup_writer.h).
 *
 * Its logs are all restored together. That is safe only if the directory has every member of each
 * committee, and their copies are of one moment, as after a power cut. */
#include "backup_writer.h"

#include <mosaik/text.h>

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#define ONE_BY_ONE "back up each node by itself, with `coalition backup NODE`"

/** Keeps a node from starting on dir for as long as *ret_fd is open. */
static int directory_lock(const struct backup *b, int *ret_fd, const char *dir)
{
    *ret_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (*ret_fd >= 0 && flock(*ret_fd, LOCK_SH | LOCK_NB) == 0)
        return 0;
    if (errno != EWOULDBLOCK)
        return backup_failed(dir);
    return complain(STATUS_CHECK,
                    "%s has several nodes, and the one in %s is running; stop them all first, "
                    "or " ONE_BY_ONE,
                    b->source, dir);
}

static int directory_add_store(struct backup *b, const char *name)
{
    struct backup_node node = {0};
    struct backup_store store = {
        backup_join(&b->arena, b->source, name),
        mk_arena_printf(&b->arena, "%s/" BACKUP_FILES "%s", b->folder, name), &node};
    const char *config = mk_files_beside(&b->arena, store.dir, MK_STR("node.toml"));
    int status = path_exists(config) ? backup_node_open(&node, config) : 0;

    if (status == 0 && node.store.some)
        status = complain(STATUS_USAGE, "%s is encrypted; " ONE_BY_ONE, store.dir);
    if (status == 0 && node.path != NULL)
        status = backup_add_named(b, &node);
    if (status == 0)
        status = backup_add_store(b, &store);
    backup_node_close(&node);
    return status;
}

static int directory_check_committees(const struct backup *b)
{
    json_t *logs = json_object_get(b->manifest, "logs"), *copies = json_object(), *log;
    int status = 0;
    size_t i;

    json_array_foreach(logs, i, log)
    {
        const char *deployment = text_at(log, "deployment");

        json_object_set_new(copies, deployment, json_integer(number_of(copies, deployment) + 1));
    }
    json_array_foreach(logs, i, log)
    {
        if (status == 0 &&
            number_of(copies, text_at(log, "deployment")) < number_of(log, "members"))
            status = complain(STATUS_USAGE, "%s has members whose data is not in %s; " ONE_BY_ONE,
                              backup_name_of(log), b->source);
    }
    json_decref(copies);
    return status;
}

static int directory_add_stores(struct backup *b, const json_t *stores)
{
    const size_t n = json_array_size(stores);
    int *locks = mk_arena_take(&b->arena, (n + 1) * sizeof *locks), status = 0;
    size_t locked = 0;

    for (; status == 0 && n > 1 && locked < n; locked++)
        status = directory_lock(
            b, &locks[locked],
            backup_join(&b->arena, b->source, json_string_value(json_array_get(stores, locked))));
    for (size_t i = 0; status == 0 && i < n; i++)
        status = directory_add_store(b, json_string_value(json_array_get(stores, i)));
    while (locked-- > 0) {
        if (locks[locked] >= 0)
            close(locks[locked]);
    }
    return status != 0 ? status : directory_check_committees(b);
}

/* Without these an agent does not start, so its copy would not either. */
static int directory_check_agent(struct backup *b)
{
    const char *description = backup_join(&b->arena, b->source, "agent.toml");
    struct coa_organism_file file;
    struct mk_fault fault = {{0}};
    struct mk_key key;
    int status;

    if (!path_exists(description) ||
        !path_exists(backup_join(&b->arena, b->source, "mandate.toml")))
        return 0;
    if (load_key(&key, backup_join(&b->arena, b->source, "peer.key"), &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s; the agent's own key must be in place",
                             fault.text);
    mk_key_done(&key);
    status = load_organism(&file, description);
    if (status == 0)
        coa_organism_file_done(&file);
    return status;
}

int backup_directory(struct backup *b)
{
    json_t *stores;
    int status;

    if (backup_is_store(b->source))
        return complain(STATUS_USAGE,
                        "%s is only a node's data; name its node file, or the directory "
                        "of the society or agent",
                        b->source);
    status = directory_check_agent(b);
    if (status == 0)
        status = backup_begin(b, BACKUP_FORMAT_DIRECTORY);
    if (status != 0)
        return status;
    stores = json_array();
    json_object_set_new(b->manifest, "stores", stores);
    status = backup_add_tree(b, stores);
    if (status == 0)
        status = directory_add_stores(b, stores);
    if (status == 0 && !path_exists(backup_join(&b->arena, b->folder, BACKUP_FILES)))
        status = complain(STATUS_USAGE, "%s has no files to back up%s", b->source,
                          b->with_key ? "" : ", or only keys, which need --with-key");
    return backup_end(b, status);
}
