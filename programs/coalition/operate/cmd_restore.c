/* cmd_restore.c - `coalition restore BACKUP [FOLDER]`: brings a node back without breaking Raft.
 *
 * A log in a backup lacks the member's later votes and acknowledgements, so it normally stays
 * there: the member starts blank, draws a new Raft id, and is refilled by the others. Only
 * --accept-loss brings a log back, and only one that no other member has (restore_survey.c).
 *
 * The log appears last, so an interrupted restore can be run again. */
#include "project.h"
#include "restore.h"
#include "target.h"

#include <internal/node_program.h>
#include <mosaik/files.h>
#include <mosaik/text.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define MANIFEST_MAX UINT32_MAX /* bytes; some twenty million files */

static void restore_parse(struct restore *r, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"check", 0, NULL, "Only verify the backup, and print what it contains",
         .given = &r->check},
        {"no-load", 0, NULL, "With --check: verify only checksums, which needs little memory",
         .given = &r->no_load},
        {"accept-loss", 0, NULL,
         "Also restore each log that no other member has; all writes since the backup are lost",
         .given = &r->accept_loss},
        {"start", 0, NULL, "Then start the node, as `host start` does", .given = &r->start},
        {"no-systemd", 0, NULL, "With --start: as for `host start`", .given = &r->no_unit},
        {"store-key", 0, "FILE",
         "The key of an encrypted backup (default: that of the node file, if FOLDER has it)",
         .text = &r->key_path},
        OPTION_TIMEOUT(&r->reach, "the other members"),
        {0},
    };
    const struct syntax syntax = {
        .usage = "BACKUP [FOLDER]",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = 2,
    };

    r->reach.timeout_ms = TIMEOUT_MS_DEFAULT;
    parse_command(&r->words, &syntax, argc, argv);
    if (r->no_load && !r->check)
        wrong_usage("--no-load goes with --check; a restore never loads the backup");
    if (r->start && (r->check || r->words.json))
        wrong_usage("--start takes neither --check nor --json; run `coalition host start` instead");
    if (r->no_unit && !r->start)
        wrong_usage("--no-systemd goes with --start");
    r->folder = r->words.n > 1 && r->words.v[1][0] != '\0' ? r->words.v[1] : ".";
}

/* --- verifying -------------------------------------------------------------------------------- */

/* It lists every file of the node, so the limit of the files that people write does not fit it. */
static int restore_load_manifest(struct restore *r, struct mk_bytes *ret, const char *path,
                                 struct mk_fault *reterr)
{
    struct mk_env *loop = NULL;
    struct mk_buf text = {0};
    int rv = mk_loop_open(&loop, NULL, reterr);

    if (rv == 0)
        rv = mk_files_read(loop, &text, path, 0, MANIFEST_MAX, reterr);
    *ret = mk_arena_bytes(&r->arena, mk_buf_bytes(&text));
    mk_buf_done(&text);
    mk_loop_free(loop);
    return rv;
}

static int restore_read_manifest(struct restore *r)
{
    const char *path = restore_source(r, BACKUP_MANIFEST);
    struct mk_fault fault = {{0}};
    const enum target_kind kind = target_kind_of(r->words.v[0]);
    struct mk_bytes text;

    if (kind != TARGET_FILE && kind != TARGET_UNKNOWN && !path_exists(path))
        return complain(STATUS_USAGE, "%s is %s, and no backup; %s", r->words.v[0],
                        target_kind_text(kind),
                        target_fill("make one with `coalition backup @ -o BACKUP`", r->words.v[0]));
    if (access(path, R_OK) != 0)
        return complain(STATUS_USAGE, "%s: %s; this is no backup, or an unfinished one", path,
                        strerror(errno));
    if (restore_load_manifest(r, &text, path, &fault) != 0 ||
        backup_manifest_parse(&r->manifest, path, text, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    r->files = json_object_get(r->manifest, "files");
    r->manifest_hash = mk_hash(text);
    return 0;
}

static int restore_find_key(struct restore *r, struct mk_fault *reterr)
{
    const char *config = backup_join(&r->arena, r->folder, text_at(r->manifest, "node"));
    struct coa_node_file file = {0};
    int rv = 0;

    r->store.some = r->key_path != NULL;
    if (r->store.some)
        return load_key(&r->store.key, r->key_path, reterr);
    if (!backup_is_of_directory(r->manifest) && load_node(&file, config, NULL) == 0)
        rv = store_key_fetch(&r->store, config, &file, reterr);
    coa_node_file_done(&file);
    return rv;
}

/* Whoever expects an encrypted backup gets no other, since anybody can make a plain one. */
static int restore_authenticate(struct restore *r)
{
    const bool encrypted = path_exists(restore_source(r, BACKUP_MAC));
    struct mk_fault fault = {{0}};
    struct mk_buf mac = {0};
    int rv = restore_find_key(r, &fault);

    if (rv != 0)
        return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    if (encrypted != r->store.some)
        return complain(STATUS_USAGE, "%s: %s", r->words.v[0],
                        encrypted
                            ? "it is encrypted; name its key with --store-key"
                            : "it is not encrypted, but --store-key or the node file has a key");
    if (!encrypted)
        return 0;
    rv = store_loop_open(&r->loop, r->words.v[0], &r->store, &fault);
    if (rv == 0)
        rv = mk_files_read(r->loop, &mac, BACKUP_MAC, MK_FILES_OWN, sizeof(struct mk_id), &fault);
    if (rv == 0 && !mk_bytes_eq(mk_buf_bytes(&mac), MK_ID_BYTES(&r->manifest_hash)))
        rv = mk_fault(&fault, MK_ECORRUPT, BACKUP_MANIFEST " was changed; use another backup");
    mk_buf_done(&mac);
    return rv == 0 ? 0 : complain_from(STATUS_CHECK, &fault, "%s: %s", r->words.v[0], fault.text);
}

static int restore_verify_file(struct restore *r, const char *name)
{
    const char *path = restore_source(r, name);
    struct mk_id hash;
    int status = backup_hash(path, &hash, &r->bytes);

    if (status == 0 && strcmp(MK_HEX(&hash), text_at(r->files, name)) != 0)
        return complain(STATUS_CHECK, "%s: it differs from the manifest; use another backup", path);
    return status;
}

static int restore_verify(struct restore *r)
{
    struct mk_fault fault = {{0}};
    const char *name;
    json_t *hash;
    int status = restore_read_manifest(r);

    if (status == 0)
        status = restore_authenticate(r);
    json_object_foreach(r->files, name, hash)
    {
        if (status == 0)
            status = restore_verify_file(r, name);
    }
    json_object_set_new(r->manifest, "bytes", json_integer((json_int_t)r->bytes));
    if (status == 0 && !backup_is_of_directory(r->manifest) &&
        backup_check_logs(restore_source(r, BACKUP_DATA), &r->store, &r->logs, &r->arena, &fault) !=
            0)
        return complain_from(STATUS_CHECK, &fault, "%s: %s", r->words.v[0], fault.text);
    return status;
}

/* Release 0.3.0 called such a backup verified. */
static int restore_check_society(struct restore *r, int status)
{
    if (json_object_get(r->files, BACKUP_FILES "names.organism.toml") == NULL ||
        json_object_get(r->files, BACKUP_FILES "workspace.organism.toml") == NULL ||
        json_object_get(r->manifest, "folders") != NULL ||
        path_exists(backup_join(&r->arena, r->folder, BACKUP_MEMBERSHIP)))
        return 0;
    return complain(
        status,
        "%s was made by release 0.3.0, and lacks the society's members. Make a new backup, or "
        "copy " BACKUP_MEMBERSHIP
        " and the founder's members/, operator.key, tickets.toml and mandate.toml into %s",
        r->words.v[0], r->folder);
}

/* The backup still counts as verified if `backup` has loaded these very bytes. */
static int restore_leave_unloaded(struct restore *r)
{
    if (json_object_get(r->manifest, BACKUP_NOT_LOADED) == NULL &&
        !json_is_true(json_object_get(r->manifest, "loaded")))
        backup_note_not_loaded(r->manifest, 0);
    return STATUS_DONE;
}

/** --check. The node's files may be encrypted, or name others that are only on its own machine.
 * Then it is enough that `backup` has loaded these very bytes, which the first release did not. */
static int restore_check(struct restore *r)
{
    const char *node = mk_arena_printf(&r->arena, BACKUP_FILES "%s", text_at(r->manifest, "node"));
    struct mk_fault fault = {{0}};
    const bool was_loaded = json_is_true(json_object_get(r->manifest, "loaded"));
    json_t *unloaded = json_object();
    int rv = backup_load_logs(unloaded, restore_source(r, node), restore_source(r, BACKUP_DATA),
                              &r->store, &fault);

    if (rv == 0 && !was_loaded)
        json_object_set(r->manifest, BACKUP_NOT_LOADED, unloaded);
    json_decref(unloaded);
    if (rv == MK_ENOMEM)
        return restore_leave_unloaded(r);
    if (rv == MK_ECORRUPT)
        return complain_from(STATUS_CHECK, &fault, "%s: %s; use another backup", r->words.v[0],
                             fault.text);
    if (rv != 0 && !was_loaded)
        complain_from(STATUS_DONE, &fault,
                      "warning: the logs are intact, but were not loaded here: %s", fault.text);
    return STATUS_DONE;
}

/* --- writing ---------------------------------------------------------------------------------- */

static int restore_prune(const struct restore *r, const char *stage, const struct mk_id *wanted,
                         size_t n)
{
    struct mk_fault fault = {{0}};
    struct mk_env *loop = NULL;
    int rv = store_loop_open(&loop, stage, &r->store, &fault);

    if (rv == 0)
        rv = mk_stored_logs_keep(loop, wanted, n, &fault);
    mk_loop_free(loop);
    return complain_of(rv, &fault);
}

/* All logs share their files, so the unwanted ones are removed where no node can start on them. */
static int restore_logs(struct restore *r)
{
    struct mk_arena *a = &r->arena;
    const char *stage = backup_join(a, r->node.dir, BACKUP_STAGE);
    struct mk_id *wanted = mk_arena_take(a, (r->logs.n + 1) * sizeof *wanted);
    size_t n = 0;
    int status;

    for (size_t i = 0; i < r->logs.n; i++)
        if (r->lost[i])
            wanted[n++] = r->logs.v[i].roster.deployment;
    if (n == 0)
        return 0;
    backup_discard(stage);
    status = restore_store_part(r, BACKUP_DATA, /* logs= */ true, stage);
    if (status == 0)
        status = restore_prune(r, stage, wanted, n);
    if (status == 0)
        status = restore_move(backup_join(a, stage, "snap"), backup_join(a, r->node.dir, "snap"));
    if (status == 0)
        status = restore_move(backup_join(a, stage, "log"), backup_join(a, r->node.dir, "log"));
    backup_discard(stage);
    return status;
}

/* --- deciding --------------------------------------------------------------------------------- */

static int restore_check_key(struct restore *r)
{
    char peer[MK_ID_HEX];

    if (strcmp(mk_peer_hex(&r->node.peer, peer), text_at(r->manifest, "peer")) != 0)
        return complain(STATUS_CHECK, "%s is the key of %.16s, but the backup is of node %.16s",
                        r->node.key, peer, text_at(r->manifest, "peer"));
    if (r->node.store.some != r->store.some ||
        !mk_peer_eq(&r->node.store.key.peer, &r->store.key.peer))
        return complain(STATUS_CHECK, "%s: its store_key is not the backup's", r->node.path);
    return 0;
}

static int restore_check_place(struct restore *r)
{
    if (backup_has_log(r->node.dir))
        return complain(STATUS_CHECK,
                        "%s has a log, which may be newer than the backup; restore into a new "
                        "directory, or stop the node and rename that folder",
                        r->node.dir);
    return 0;
}

static int restore_choose(struct restore *r)
{
    r->lost = mk_arena_take(&r->arena, (r->logs.n + 1) * sizeof *r->lost);
    if (r->accept_loss)
        return restore_survey(&r->node, r->logs, r->reach.timeout_ms, restore_time_ms(r), r->start,
                              r->lost);
    for (size_t i = 0; i < r->logs.n; i++) {
        const struct mk_roster *roster = &r->logs.v[i].roster;
        const json_t *named = json_object_get(r->node.components, MK_HEX(&roster->deployment));

        if (named != NULL && roster->peers.n == 1)
            return complain(STATUS_CHECK,
                            "%s: the backup names no other member to refill it. --accept-loss goes "
                            "back to %s, and loses every later write. If members were added since, "
                            "start them first: this node then takes their data instead",
                            text_at(named, "name"), text_at(r->manifest, "time"));
    }
    return 0;
}

/* --- reporting -------------------------------------------------------------------------------- */

static void restore_print_log(const struct restore *r, const json_t *log)
{
    const char *name = backup_name_of(log);
    const bool retired =
        flag_at(json_object_get(r->node.components, text_at(log, "deployment")), "retired");

    if (!flag_at(log, "from_backup")) {
        printf("  %s: %swill be refilled by the other members%s\n", name,
               retired ? "retired; it " : "", retired ? " if they still run it" : "");
        return;
    }
    printf("  %s: back at entry %lld; every write after %s may be lost\n", name,
           number_of(log, "entries"), text_at(r->manifest, "time"));
    if (number_of(log, "members") > 1 && !r->start)
        puts("    once the node runs: coalition host recover NODE");
}

static bool restore_is_society(struct restore *r)
{
    return path_exists(backup_join(&r->arena, r->folder, BACKUP_MEMBERSHIP));
}

static void restore_report(struct restore *r)
{
    json_t *logs = json_array();

    if (!r->words.json && (r->start || restore_is_society(r)))
        printf("restored %u files, kept %u\n", r->written, r->kept);
    else if (!r->words.json)
        printf("restored %u files, kept %u; start %s without --found\n", r->written, r->kept,
               r->node.path);
    for (size_t i = 0; i < r->logs.n; i++) {
        json_t *log = backup_describe(&r->node, &r->logs.v[i]);

        json_object_set_new(log, "from_backup", json_boolean(r->lost[i]));
        json_array_append_new(logs, log);
        if (!r->words.json)
            restore_print_log(r, log);
        if (strcmp(text_at(log, "type"), "signer") == 0)
            complain(STATUS_DONE,
                     "if %s is a validator, this member signs nothing until `coalition signer "
                     "interchange import`",
                     backup_name_of(log));
    }
    restore_find_code(r, r->node.path);
    if (!r->words.json)
        restore_print_code(r);
    else
        print_report(json_pack("{s:s, s:s, s:i, s:i, s:O, s:o*}", "node", r->node.path, "time",
                               text_at(r->manifest, "time"), "written", (int)r->written, "kept",
                               (int)r->kept, "logs", logs, "code", restore_code_json(r)));
    json_decref(logs);
}

bool restore_went_back(const struct restore *r)
{
    bool went_back = false;

    for (size_t i = 0; i < r->logs.n; i++)
        went_back |= r->lost[i];
    return went_back;
}

static void restore_advise_society(struct restore *r)
{
    const bool went_back = restore_went_back(r);

    if (path_exists(backup_join(&r->arena, r->folder, "members")) ||
        (went_back && path_exists(backup_join(&r->arena, r->folder, "members.list"))))
        complain(STATUS_DONE,
                 "the members may be those of %s: check `coalition society members %s`, and repeat "
                 "each later removal before you start the host",
                 text_at(r->manifest, "time"), r->folder);
    if (went_back)
        complain(STATUS_DONE, "if no later host refills this one, tell the agents' owners: each "
                              "accepts the older data with `coalition agent resync DIR`");
    complain(STATUS_DONE, "%s", target_fill("start it with `coalition host start @`", r->folder));
}

/* A backup lists only files, so it lacks this folder while that is empty. */
static int restore_releases_folder(struct restore *r)
{
    const char *folder = mk_files_beside(&r->arena, r->node.path, r->node.file.releases);

    return backup_make_parents(backup_join(&r->arena, folder, ""));
}

/* restore_tree() has put this program into each node file that it wrote. */
static int restore_install_program(struct restore *r)
{
    struct coa_node_program program;
    struct mk_bytes text;

    return load_kept(&r->arena, r->node.path, &text, NULL) == 0 &&
                   coa_node_program_read(&program, text, &r->arena) && project_is_self(&program)
               ? project_install_first(r->node.path)
               : 0;
}

static int restore_run(struct restore *r)
{
    const char *folder = r->folder;
    int status = restore_make_folder(r);

    if (status == 0)
        status = restore_tree(r);
    if (status == 0)
        status = backup_node_open(&r->node,
                                  backup_join(&r->arena, folder, text_at(r->manifest, "node")));
    restore_advise_outside(r);
    if (status != 0) /* the files stay, so that the user can add what they lack */
        return status;
    status = restore_check_key(r);
    if (status == 0 && r->start && r->accept_loss)
        status = restore_stop_empty_node(r);
    if (status == 0)
        status = restore_check_place(r);
    if (status == 0)
        status = restore_choose(r);
    if (status == STATUS_CHECK)
        restore_undo(r);
    if (status != 0)
        restore_resume_empty_node(r);
    if (status == 0 && r->node.file.releases.p != NULL)
        status = restore_releases_folder(r);
    if (status == 0)
        status = restore_mark(r, r->node.dir);
    if (status == 0)
        status = restore_store_part(r, BACKUP_DATA, /* logs= */ false, r->node.dir);
    if (status == 0)
        status = restore_install_program(r);
    if (status == 0)
        status = restore_logs(r);
    if (status != 0)
        return status;
    restore_report(r);
    restore_advise_keys(r);
    restore_advise_queue(r);
    if (!r->words.json && restore_went_back(r))
        complain(
            STATUS_DONE,
            "the node will first listen for a few seconds: if members were added "
            "since the backup, it takes their data instead. Start them first, since it gives up "
            "every write that it accepts before it hears of them");
    if (!r->words.json && restore_is_society(r))
        restore_advise_society(r);
    return r->start ? restore_start_node(r) : 0;
}

static int restore_or_check(struct restore *r)
{
    int status = restore_verify(r);

    if (status == 0) /* without --check the files can still be added afterwards */
        status = restore_check_society(r, r->check ? STATUS_CHECK : STATUS_DONE);
    if (status != 0)
        return status;
    if (r->start && (backup_is_of_directory(r->manifest) ||
                     json_object_get(r->files, BACKUP_FILES BACKUP_MEMBERSHIP) != NULL))
        return complain(STATUS_USAGE, "--start is for the backup of a coalition's node; restore "
                                      "this one without it");
    if (backup_is_of_directory(r->manifest))
        return restore_directory(r);
    if (!r->check)
        return restore_run(r);
    return r->no_load ? restore_leave_unloaded(r) : restore_check(r);
}

static void restore_done(struct restore *r)
{
    mk_loop_free(r->loop);
    mk_key_done(&r->store.key);
    backup_node_close(&r->node);
    json_decref(r->manifest);
    json_decref(r->created);
    json_decref(r->code);
    mk_arena_done(&r->arena);
}

int restore_inspect(json_t **ret_manifest, const char *backup)
{
    struct restore r = {.words = {&backup, 1}, .check = true, .folder = backup};
    const int status = restore_or_check(&r);

    if (status == 0)
        *ret_manifest = json_incref(r.manifest);
    restore_done(&r);
    return status;
}

int restore_unpack(json_t **ret_manifest, struct store_key *ret_key, const char *backup,
                   const char *key_path, const char *folder)
{
    struct restore r = {.words = {&backup, 1}, .key_path = key_path};
    int status;

    r.folder = backup_join(&r.arena, folder, "files");
    status = restore_verify(&r);
    if (status == 0 && backup_is_of_directory(r.manifest))
        status = complain(STATUS_USAGE,
                          "%s is not the backup of one node; restore it, and name a node's "
                          "directory in it",
                          backup);
    if (status == 0)
        status = restore_tree(&r);
    if (status == 0)
        status = restore_outside(&r, folder);
    if (status == 0) {
        *ret_manifest = json_incref(r.manifest);
        *ret_key = r.store;
    }
    restore_done(&r);
    return status;
}

int cmd_restore(int argc, char **argv)
{
    struct restore r = {0};
    int status;

    restore_parse(&r, argc, argv);
    status = restore_or_check(&r);
    if (status == 0 && r.check)
        backup_print(r.words.v[0], r.manifest, r.words.json);
    restore_done(&r);
    return status;
}
