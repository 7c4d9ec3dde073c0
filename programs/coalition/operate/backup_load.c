/* backup_load.c - loads a copy of a node's data as a start of that node would (backup.h).
 *
 * Checksums show that the bytes are those that were written, not that a machine takes them. But a
 * loaded copy is as large as the node, which may be running beside it. */
#include "backup.h"
#include "chronicle/history.h"
#include "node/node_guard.h"
#include "organism/code.h"
#include "host/releases.h"
#include "host/successors.h"
#include "society/records.h"

#include <internal/spare_memory.h>
#include <internal/stored_files.h>
#include <mosaik/cause.h>
#include <mosaik/replay.h>

#include <string.h>

struct loading {
    struct mk_env *loop;
    const struct coa_rule_limits *limits;
    json_t *unloaded;
    int status; /* of the first component that failed */
    struct mk_fault *reterr;
};

/* It only warns, because a file that nobody has any more must not stop all later backups. */
static void backup_check_files(struct mk_replay *replay, struct mk_str label)
{
    struct mk_stored_files files;
    struct mk_arena a = {0};

    mk_replay_check_files(replay, &files);
    if (files.missing > 0)
        complain(STATUS_DONE, "warning: %.*s: in this backup %s. Another member may have them",
                 (int)label.n, label.p, mk_stored_files_text(&files, &a));
    mk_arena_done(&a);
}

static void backup_add_unloaded(struct loading *l, struct mk_str label)
{
    json_t *name = json_text(label);

    json_object_set_new(l->unloaded, json_string_value(name), json_true());
    json_decref(name);
}

static void backup_warn_unloaded(struct loading *l, struct mk_str label, const char *why)
{
    backup_add_unloaded(l, label);
    complain(STATUS_DONE, "warning: %.*s: the copy is complete, but was not loaded: %s",
             (int)label.n, label.p, why);
}

static void backup_note_unopened(void *arg, const struct component_unopened *x)
{
    if (!x->entry->replica && x->status != MK_EREFUSED)
        backup_warn_unloaded(arg, x->label, x->why->text);
}

static int backup_load_component(void *arg, struct mk_component_options *o, struct mk_fault *fault)
{
    const struct mk_replay_options ro = {o->stable_id, o->deployment, o->roster,
                                         o->machine,   o->trust,      o->acl};
    struct loading *l = arg;
    struct mk_replay *replay = NULL;
    struct mk_fault why = {{0}};
    int rv;

    (void)fault;
    if (o->replica || l->status != 0) {
        o->machine->ops->free(o->machine);
        return 0;
    }
    node_guard_begin_replay(l->limits, /* probe_all= */ true);
    rv = mk_replay_open(l->loop, &replay, &ro, &why);
    /* That is a fault of the rule and not of the data, and a copy is needed most at such a time. */
    if (node_guard_end_replay(o->label) && (rv == 0 || rv == MK_ENOTSUP)) {
        complain(STATUS_DONE,
                 "warning: %.*s: the copy is complete, but was loaded only up to that entry",
                 (int)o->label.n, o->label.p);
        backup_add_unloaded(l, o->label);
        rv = 0;
    }
    if (mk_cause_of(rv, &why) == MK_CAUSE_LACKS_CODE) { /* its owner has not agreed */
        backup_warn_unloaded(l, o->label, why.text);
        return 0;
    }
    if (rv == MK_ENOTFOUND) /* a blank member has nothing to load */
        return 0;
    if (rv == 0 && o->type != NULL && strcmp(o->type, "chronicle") == 0)
        rv = chronicle_history_check(o->machine, l->loop, &why);
    if (rv == 0 && replay != NULL)
        backup_check_files(replay, o->label);
    if (rv == MK_ENOMEM)
        backup_warn_unloaded(l, o->label, why.text);
    else if (rv != 0)
        l->status = mk_fault_from(l->reterr, MK_ECORRUPT, &why, "%.*s does not load: %s",
                                  (int)o->label.n, o->label.p, why.text);
    mk_replay_close(replay);
    return 0;
}

static int backup_load_here(json_t *io_unloaded, const char *node_file, const char *folder,
                            const struct store_key *key, struct mk_fault *reterr)
{
    struct coa_node_file file = {0};
    struct loading l = {.limits = &file.rules, .unloaded = io_unloaded, .reterr = reterr};
    struct component_use use = {backup_load_component, &l, .unopened = backup_note_unopened};
    struct releases *releases = NULL;
    struct mk_fault why = {{0}};
    struct mk_arena arena = {0};
    int rv = load_node(&file, node_file, &why);

    if (rv == 0)
        rv = store_loop_open(&l.loop, folder, key, &why);
    use.loop = l.loop;
    if (rv == 0)
        rv = each_component(program_io(), node_file, &file, use, &arena, &why);
    if (rv == 0) { /* a node runs on beside a release that it cannot read */
        releases = releases_new(program_io(), node_file, &file, NULL);
        releases_scan(releases);
        releases_start(releases, use, &why);
        successors_use(program_io(), node_file, &file, NULL, use, &arena, &why);
    }
    releases_free(releases);
    mk_loop_free(l.loop);
    coa_node_file_done(&file);
    mk_arena_done(&arena);
    return l.status != 0 || rv == 0 ? l.status
                                    : mk_fault_from(reterr, MK_EINVALID, &why, "%s", why.text);
}

struct load_request {
    const char *node_file, *folder;
    const struct store_key *key;
};

static void backup_load_in_child(void *arg, struct mk_buf *result)
{
    const struct load_request *q = arg;
    struct mk_fault fault = {{0}};
    json_t *unloaded = json_object();
    const int rv = backup_load_here(unloaded, q->node_file, q->folder, q->key, &fault);

    mk_json_write(
        result, json_pack("{s:i,s:s,s:o}", "status", rv, "why", fault.text, "unloaded", unloaded));
}

int backup_load_logs(json_t *io_unloaded, const char *node_file, const char *folder,
                     const struct store_key *key, struct mk_fault *reterr)
{
    struct load_request request = {node_file, folder, key};
    struct mk_fault why = {{0}};
    struct mk_buf text = {0};
    int rv = mk_call_in_spare_memory(&text, backup_load_in_child, &request, &why);
    json_t *result = rv == 0 ? json_loads(mk_buf_text(&text), 0, NULL) : NULL;

    if (rv == MK_ENOMEM)
        complain_from(
            STATUS_DONE, &why,
            "warning: the copy is complete and its checksums match, but it was not loaded: "
            "%s. To load it, run `coalition restore BACKUP --check` on a machine with as much "
            "free memory as the node uses",
            why.text);
    else if (result == NULL)
        rv = mk_fault(reterr, MK_ECORRUPT, "it does not load: %s",
                      rv != 0 ? why.text : "its process has exited");
    else if (number_of(result, "status") != 0)
        rv = mk_fault(reterr, (int)number_of(result, "status"), "%s", text_at(result, "why"));
    json_object_update(io_unloaded, json_object_get(result, "unloaded"));
    json_decref(result);
    mk_buf_done(&text);
    return rv;
}

void backup_note_not_loaded(json_t *io_manifest, size_t first)
{
    const json_t *logs = json_object_get(io_manifest, "logs");

    if (!json_is_object(json_object_get(io_manifest, BACKUP_NOT_LOADED)))
        json_object_set_new(io_manifest, BACKUP_NOT_LOADED, json_object());
    for (size_t i = first; i < json_array_size(logs); i++)
        json_object_set_new(json_object_get(io_manifest, BACKUP_NOT_LOADED),
                            backup_name_of(json_array_get(logs, i)), json_true());
}

int backup_check_membership(const char *folder)
{
    struct membership_list list = {0};
    struct mk_fault skipped = {{0}};
    uint64_t version;
    struct membership membership = {0};
    struct mk_fault fault = {{0}};
    struct mk_arena arena = {0};
    struct mk_env *loop = NULL;
    const bool is_member = path_exists(backup_join(&arena, folder, BACKUP_MEMBERSHIP));
    int rv = is_member ? mk_loop_open(&loop, NULL, &fault) : 0;

    if (rv == 0 && is_member)
        rv = membership_read(&membership, loop, folder, &fault);
    if (rv == 0 && is_member && path_exists(backup_join(&arena, folder, SOCIETY_MEMBERS)))
        rv = society_records_read(&membership, &list, &skipped, &fault);
    if (rv == 0 && is_member && path_exists(backup_join(&arena, folder, SOCIETY_COPY)))
        rv = society_copy_read(&membership, &list, &version, &fault);
    if (rv == 0 && skipped.text[0] != '\0')
        rv = mk_fault_from(&fault, MK_ECORRUPT, &skipped, "%s", skipped.text);
    membership_list_done(&list);
    membership_done(&membership);
    mk_loop_free(loop);
    mk_arena_done(&arena);
    return rv == 0 ? 0
                   : complain_from(STATUS_CHECK, &fault, "%s; a backup of this would not work",
                                   fault.text);
}
