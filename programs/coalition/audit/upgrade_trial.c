/* upgrade_trial.c - replays each organism's log, and runs its pending upgrades (upgrade.h). */
#include "known_services.h"
#include "node/node_guard.h"
#include "operate/backup.h"
#include "organism/offline.h"
#include "project.h"
#include "host/releases.h"
#include "target.h"
#include "upgrade.h"
#include "upgrade/upgrade.h"

#include <internal/code_hooks.h>
#include <internal/fork.h>
#include <internal/os.h>
#include <internal/trial.h>
#include <mosaik/loop.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static struct upgrade_progress *trial_progress; /* for a signal handler */

struct trial {
    struct organism_watch watch;
    const struct upgrade_trial *options;
    struct upgrade_progress *progress;
    FILE *results;
    struct mk_env *loop; /* of the member that is being read */
    json_t *replayed;    /* deployments, as keys */
    json_t *result;      /* of the upgrade that runs; else NULL */
    uint64_t began_ns, comparing_ns;
    struct mk_fault unfinished; /* the first rule of the log that did not finish */
    unsigned n_tried;
    struct mk_fault why_none; /* why the last organism was not tried */
    struct mk_arena arena;
};

static bool trial_is_own(const struct mk_component_options *o)
{
    return code_is_type(o->type) ||
           (o->type != NULL &&
            organism_of(coa_service_of(coa_known_services(), mk_str_of(o->type))) != NULL);
}

void upgrade_warn_pending(const struct mk_component_options *replayed)
{
    static json_t *warned; /* until the program ends */
    const struct mk_machine *m = mk_machine_innermost(replayed->machine);

    if (m->revision == m->ops->revision || !trial_is_own(replayed) ||
        json_object_get(warned, MK_HEX(&replayed->deployment)) != NULL)
        return;
    warned = warned != NULL ? warned : json_object();
    json_object_set_new(warned, MK_HEX(&replayed->deployment), json_true());
    complain(STATUS_DONE,
             "warning: %.*s: the upgrade from revision %u to %u is pending, and was not tried; "
             "run `coalition check upgrade` on the same directory",
             (int)replayed->label.n, replayed->label.p, m->revision, m->ops->revision);
}

/* --- one organism ----------------------------------------------------------------------------- */

static void trial_dies(struct mk_guard_outcome why)
{
    trial_progress->death = why;
    _exit(STATUS_CHECK);
}

static void trial_rule_begins(struct organism_watch *w, const char *name,
                              struct mk_attempt *io_limits)
{
    struct trial *t = mk_container_of(w, struct trial, watch);

    (void)snprintf(t->progress->rule, sizeof t->progress->rule, "%s", name);
    if (t->result != NULL)
        io_limits->factor = 1;
    t->began_ns = mk_os_clock_ns();
}

static void trial_rule_ended(struct organism_watch *w, struct organism_run *r)
{
    struct trial *t = mk_container_of(w, struct trial, watch);
    const uint64_t now_ns = mk_os_clock_ns();

    if (t->result == NULL) {
        t->progress->rules++;
        if (t->unfinished.text[0] == '\0' && r->result != ORGANISM_OK &&
            r->kind == ORGANISM_UPGRADE)
            mk_fault(&t->unfinished, 0, "the rule %s failed: %s", t->progress->rule, r->why);
        return;
    }
    mk_json_u64(t->result, "rule_ms", (now_ns - t->began_ns) / MK_MS);
    mk_json_u64(t->result, "limit_ms",
                organism_guard_entry_ms(r, &(struct mk_attempt){.factor = 1}));
    mk_json_u64(t->result, "limit_bytes", ORGANISM_WRITTEN_MAX);
    mk_json_u64(t->result, "bytes", r->written_bytes);
    if (r->result == ORGANISM_OK)
        upgrade_changes_put(t->result, r, t->options->examples);
    else
        json_object_set_new(
            t->result, "error",
            json_sprintf("%s%s", r->result == ORGANISM_REFUSED ? "it refused: " : "", r->why));
    t->comparing_ns = mk_os_clock_ns() - now_ns;
}

static bool trial_revise(struct trial *t, struct mk_replay *replay, unsigned revision)
{
    const uint64_t began_ns = mk_os_clock_ns();
    struct mk_fault why = {{0}};
    struct mk_buf line = {0};
    bool ok;

    t->progress->revision = revision;
    t->comparing_ns = 0;
    t->result = json_pack("{s:s, s:s, s:I, s:i, s:n}", "member", t->progress->member, "component",
                          t->progress->component, "entry", (json_int_t)t->progress->entry,
                          "revision", (int)revision, "error");
    ok = mk_replay_revise(replay, &why) == 0;
    if (!ok && json_is_null(json_object_get(t->result, "error")))
        json_object_set_new(t->result, "error", json_string(why.text));
    mk_json_u64(t->result, "total_ms", (mk_os_clock_ns() - began_ns - t->comparing_ns) / MK_MS);
    mk_json_write(&line, t->result);
    t->result = NULL;
    t->progress->revision = 0;
    (void)fprintf(t->results, "%s\n", mk_buf_text(&line));
    (void)fflush(t->results);
    mk_buf_done(&line);
    t->n_tried++;
    return ok;
}

/* A module begins all of its revisions at once. */
static unsigned trial_next_revision(const struct mk_machine *m)
{
    const struct coa_code_module *chain;
    const size_t n = organism_code_chain(m, &chain);

    for (size_t i = 0; i < n; i++) {
        if (chain[i].revision > m->revision)
            return chain[i].revision;
    }
    return m->revision + 1u;
}

static void trial_revise_all(struct trial *t, struct mk_replay *replay, const struct mk_machine *m)
{
    const struct mk_replay_step *steps;
    const size_t n = mk_replay_steps(replay, &steps);

    t->progress->entry = n > 0 ? steps[n - 1].index : mk_replay_snapshot(replay);
    if (mk_replay_marker(replay).n > 0)
        return;
    mk_fault(&t->why_none, 0,
             "%s: this program knows revisions up to %u, and the log replays to that one; if it "
             "is the new program, raise its revision, and otherwise name the new program with "
             "--program",
             t->progress->component, m->ops->revision);
    if (mk_machine_code_hooks(m) != NULL && project_was_named())
        mk_fault(&t->why_none, 0,
                 "%s runs a WebAssembly module; build the new one first with `coalition build`, "
                 "and give --program its .wasm file",
                 t->progress->component);
    while (m->revision < m->ops->revision && trial_revise(t, replay, trial_next_revision(m))) {
    }
}

/* The module of --program takes the place of one that the node has allowed but not begun. */
static void trial_choose_code(void *arg, struct mk_ids *io, const struct code_places *at)
{
    struct trial *t = arg;
    const struct mk_ids history =
        upgrade_history_read(program_io(), at->node_file, &at->deployment, &t->arena).modules;
    struct wasm_module *const *given;
    struct wasm_module *m = NULL;
    size_t n = history.n > 0 ? mk_max(upgrade_common(history, *io), 1) : io->n;
    struct mk_id *v;

    if (wasm_service_chain(code_given_service(), &given) == 0 ||
        mk_id_among(&given[0]->id.hash, io->v, io->n) || code_load(&m, at, &io->v[0], NULL) != 0 ||
        !mk_str_eq(m->manifest.definition.type, given[0]->manifest.definition.type))
        return;
    /* A backup has no history. Its replay fails if the module that is left out had begun. */
    if (history.n == 0 && n > 1 && code_load(&m, at, &io->v[n - 1], NULL) == 0 &&
        m->manifest.definition.revision >= given[0]->manifest.definition.revision)
        n--;
    v = mk_arena_take(&t->arena, (n + 1) * sizeof *v);
    memcpy(v, io->v, n * sizeof *v);
    v[n] = given[0]->id.hash;
    *io = (struct mk_ids){v, n + 1};
}

static bool trial_wants(const struct trial *t, const struct mk_component_options *o)
{
    return !o->replica && trial_is_own(o) && !(t->options->is_edit && code_is_type(o->type)) &&
           json_object_get(t->replayed, MK_HEX(&o->deployment)) == NULL &&
           (t->options->component == NULL || mk_str_is(o->label, t->options->component));
}

/* Another pending upgrade must not pass for a trial of the module that --program names. */
static bool trial_ignores_given(struct trial *t, const struct mk_component_options *o)
{
    const struct mk_machine *m = mk_machine_innermost(o->machine);
    struct wasm_module *const *given;

    if (wasm_service_chain(code_given_service(), &given) == 0)
        return false;
    if (!mk_str_is(given[0]->manifest.definition.type, m->ops->name))
        return true;
    if (mk_machine_code_hooks(m) != NULL)
        return false;
    mk_fault(&t->why_none, 0,
             "%.*s is a native organism, which the module %s cannot upgrade; " CODE_ADVICE_NATIVE,
             (int)o->label.n, o->label.p, code_given_path());
    return true;
}

static int trial_component(void *arg, struct mk_component_options *o, struct mk_fault *reterr)
{
    const struct mk_replay_options ro = {o->stable_id, o->deployment, o->roster,
                                         o->machine,   o->trust,      o->acl};
    const struct mk_machine *m = mk_machine_innermost(o->machine);
    struct trial *t = arg;
    struct mk_replay *replay = NULL;
    struct mk_fault why = {{0}}, unfinished;
    int rv;

    if (!trial_wants(t, o) || trial_ignores_given(t, o)) {
        o->machine->ops->free(o->machine);
        return 0;
    }
    (void)snprintf(t->progress->component, sizeof t->progress->component, "%.*s", (int)o->label.n,
                   o->label.p);
    t->progress->rules = 0;
    organism_machine_of(m)->watch = &t->watch;
    organism_offline_begin(&t->progress->limits, /* probe_all= */ true);
    rv = mk_replay_open(t->loop, &replay, &ro, &why);
    if (organism_offline_end(&unfinished))
        t->unfinished = unfinished;
    if (rv == MK_ENOTFOUND) /* another member may have it */
        return 0;
    if (rv != 0 || t->unfinished.text[0] != '\0') {
        mk_replay_close(replay);
        return mk_fault(reterr, MK_ECONFLICT, "%s: %s: this program cannot replay the log: %s",
                        t->progress->member, t->progress->component,
                        t->unfinished.text[0] != '\0' ? t->unfinished.text : why.text);
    }
    if (mk_replay_contradicted(replay) != 0) {
        rv = mk_fault_for(reterr, MK_ECONFLICT, MK_CAUSE_CHANGED_RESULT,
                          "%s: this program gives another result than this member has signed, by "
                          "entry %" PRIu64 ", so the host would not start with it; keep the old "
                          "rule, even with its bug, and change it only under a new revision",
                          t->progress->component, mk_replay_contradicted(replay));
        mk_replay_close(replay);
        return rv;
    }
    json_object_set_new(t->replayed, MK_HEX(&o->deployment), json_true());
    trial_revise_all(t, replay, m);
    mk_replay_close(replay);
    return 0;
}

/* --- finding the logs ------------------------------------------------------------------------- */

static void trial_skip_module(void *arg, const struct component_unopened *x)
{
    (void)arg;
    (void)x;
}

static int trial_components(struct trial *t, const char *config, const struct coa_node_file *f,
                            struct mk_fault *reterr)
{
    const struct component_use use = {trial_component, t, .choose_code = trial_choose_code,
                                      .unopened = t->options->is_edit ? trial_skip_module : NULL,
                                      .loop = t->loop};
    struct releases *releases = releases_new(program_io(), config, f, NULL);
    struct coa_rule_limits *limits = &t->progress->limits;
    int rv;

    *limits = f->rules;
    node_guard_override(limits);
    limits->time_ms = t->options->timeout_ms != 0 ? t->options->timeout_ms : limits->time_ms;
    organism_guard_set_limits(limits);
    rv = each_component(program_io(), config, f, use, &t->arena, reterr);
    releases_scan(releases);
    if (rv == 0)
        rv = releases_start(releases, use, reterr);
    releases_free(releases);
    mk_loop_free(t->loop);
    return rv;
}

static int trial_node(struct trial *t, const char *dir, struct mk_fault *reterr)
{
    const char *config = file_in_folder(dir, "node.toml"), *data;
    struct coa_node_file f;
    int rv = load_node(&f, config, reterr);

    if (rv != 0)
        return rv;
    (void)snprintf(t->progress->member, sizeof t->progress->member, "%s", dir);
    data = mk_files_beside(&t->arena, config, f.dir);
    if (path_exists(data)) { /* opening would create it */
        rv = store_loop_of_node(&t->loop, data, config, &f, reterr);
        if (rv == 0)
            rv = trial_components(t, config, &f, reterr);
    }
    coa_node_file_done(&f);
    return rv;
}

static int trial_nodes_below(struct trial *t, const char *dir, struct mk_fault *reterr)
{
    struct dirent **names = NULL;
    const int n = scandir(dir, &names, backup_is_listed, alphasort);
    unsigned found = 0;
    int rv = 0;

    for (int i = 0; i < n; i++) {
        const char *member = backup_join(&t->arena, dir, names[i]->d_name);

        if (rv == 0 && target_has(member, "node.toml")) {
            found++;
            rv = trial_node(t, member, reterr);
        }
        free(names[i]);
    }
    free(names);
    if (found > 0)
        return rv;
    return mk_fault(reterr, MK_EINVALID,
                    "%s is not the directory of a node, of `up` or of a backup", t->options->path);
}

static void trial_find_copy(struct trial *t, const char *config, struct mk_str *io_path)
{
    if (io_path->p != NULL)
        *io_path = mk_str_of(backup_copy_of(&t->arena, t->options->manifest, t->options->unpacked,
                                            mk_files_beside(&t->arena, config, *io_path)));
}

static int trial_backup(struct trial *t, struct mk_fault *reterr)
{
    const struct upgrade_trial *o = t->options;
    const char *config = mk_arena_printf(&t->arena, "%s/" BACKUP_FILES "%s", o->unpacked,
                                         text_at(o->manifest, "node"));
    struct coa_node_component *v;
    struct coa_node_file stated, f;
    int rv = load_node(&stated, config, reterr);

    if (rv != 0)
        return rv;
    f = stated;
    f.components = v = mk_arena_take(&t->arena, (f.n_components + 1) * sizeof *v);
    for (size_t i = 0; i < f.n_components; i++) {
        v[i] = stated.components[i];
        trial_find_copy(t, config, &v[i].file);
        trial_find_copy(t, config, &v[i].coalition);
        trial_find_copy(t, config, &v[i].deployment);
    }
    (void)snprintf(t->progress->member, sizeof t->progress->member, "%s", o->path);
    rv = store_loop_open(&t->loop, backup_join(&t->arena, o->path, BACKUP_DATA), &o->store, reterr);
    if (rv == 0)
        rv = trial_components(t, config, &f, reterr);
    coa_node_file_done(&stated);
    return rv;
}

static int trial_all(struct trial *t, struct mk_fault *reterr)
{
    const char *dir = t->options->path;
    struct stat st;

    if (t->options->unpacked != NULL)
        return trial_backup(t, reterr);
    if (target_kind_of(dir) == TARGET_BACKUP) /* of a whole directory, with its logs in place */
        dir = backup_join(&t->arena, dir, "files");
    return target_has(dir, "node.toml") || (stat(dir, &st) == 0 && S_ISREG(st.st_mode))
               ? trial_node(t, dir, reterr)
               : trial_nodes_below(t, dir, reterr);
}

int upgrade_trial_run(const struct upgrade_trial *options, FILE *results)
{
    struct trial t = {{trial_rule_begins, trial_rule_ended}, options, options->progress, results};
    struct mk_fault fault = {{0}};
    int rv;

    t.replayed = json_object();
    mk_fault(&t.why_none, 0, "%s has no log of an organism that this program defines%s",
             options->path, options->component != NULL ? " and that --component names" : "");
    if (code_given_service() != NULL)
        mk_fault(&t.why_none, 0,
                 "%s has no log of a WebAssembly organism with the type of %s%s; if yours is "
                 "native, " CODE_ADVICE_NATIVE,
                 options->path, code_given_path(),
                 options->component != NULL ? " that --component names" : "");
    trial_progress = options->progress;
    rv = organism_guard_open_trial(trial_dies, &fault);
    if (rv == 0)
        rv = trial_all(&t, &fault);
    json_decref(t.replayed);
    mk_arena_done(&t.arena);
    /* An owner may be replacing the files that cannot be opened, and a sealed store never can. */
    if (rv != 0 && rv != MK_ECONFLICT && options->is_edit)
        return complain_from(STATUS_DONE, &fault, "warning: the program was not tried: %s",
                             fault.text);
    if (rv != 0)
        return complain_from(rv == MK_ECONFLICT ? STATUS_CHECK : STATUS_USAGE, &fault, "%s",
                             fault.text);
    return t.n_tried > 0 || options->is_edit
               ? STATUS_DONE
               : complain_from(STATUS_USAGE, &t.why_none, "no upgrade to try: %s", t.why_none.text);
}
