/* cmd_replay.c - `coalition replay DIR`: apply a component's log again.
 *
 * DIR is a member's directory (with a node.toml) or one of `coalition up`, with several.
 * Each member's log is applied from its beginning, or from its oldest snapshot where it
 * was cut. The members of one component are then compared with each other, entry by entry:
 * where two have the same entry they must have come to the same commits. A log that is damaged,
 * or empty, was compared with nothing: it is named, and the others are replayed all the same.
 * Pointers to what other components committed are followed to those (replay_evidence.c).
 * With --live, what the committees certify is compared with their logs (replay_audit.c). */
#include "node/node_guard.h"
#include "node_keys.h"
#include "host/releases.h"
#include "replay_audit.h"
#include "replay_chain.h"
#include "restless.h"
#include "target.h"
#include "upgrade.h"

#include "organism/code.h"

#include <internal/code.h>
#include <internal/freed.h>
#include <internal/skips.h>
#include <internal/trial.h>
#include <mosaik/loop.h>
#include <mosaik/replay.h>

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define REPLAYS_MAX 1024u
#define CONFIG "node.toml"

#define WITH_MAX 64u

struct replay_input {
    struct words words;
    const char *with[WITH_MAX];
    unsigned n_with;
    const char *live;
    bool snapshots;
    struct reach reach;
};

/** A component of a member whose log could not be applied. */
struct unread {
    char member[256];
    char label[128];
    struct mk_id deployment;
    bool empty; /* nothing is stored; else it is damaged */
    char why[MK_FAULT_MAX];
};

struct replaying {
    bool snapshots;
    bool beside;        /* --with is being read */
    bool released;      /* a release is being read, which also lists what other nodes run */
    const char *member; /* the directory that is being read */
    struct mk_env *loop;
    struct coa_rule_limits limits; /* of that member */
    struct replayed v[REPLAYS_MAX];
    unsigned n;
    struct unread unread[REPLAYS_MAX];
    unsigned n_unread;
    struct mk_env *loops[REPLAYS_MAX];
    unsigned n_loops;
};

static void replay_note_unread(struct replaying *all, const struct mk_component_options *o,
                               bool empty, const struct mk_fault *why)
{
    struct unread *u = &all->unread[all->n_unread++];

    snprintf(u->member, sizeof u->member, "%s", all->member);
    snprintf(u->label, sizeof u->label, "%.*s", (int)o->label.n, o->label.p);
    u->deployment = o->deployment;
    u->empty = empty;
    snprintf(u->why, sizeof u->why, "%s", why->text);
}

/* A release may list what this node has never run. */
static void replay_note_unopened(void *arg, const struct component_unopened *x)
{
    struct replaying *all = arg;

    if (!x->entry->replica && x->status != MK_EREFUSED && all->n + all->n_unread < REPLAYS_MAX &&
        x->use->machine == NULL)
        replay_note_unread(all,
                           &(struct mk_component_options){x->label, .deployment = x->deployment},
                           /* empty= */ false, x->why);
}

static int replay_one(void *arg, struct mk_component_options *o, struct mk_fault *fault)
{
    struct replaying *all = arg;
    struct replayed *x = &all->v[all->n];
    struct mk_replay_options ro = {.stable_id = o->stable_id,
                                   .deployment = o->deployment,
                                   .roster = o->roster,
                                   .machine = o->machine,
                                   .trust = o->trust,
                                   .acl = o->acl};
    struct mk_fault why = {{0}};
    char name[MK_FAULT_MAX];
    int rv;

    if (o->replica) { /* it keeps no log */
        o->machine->ops->free(o->machine);
        return 0;
    }
    if (all->n + all->n_unread == REPLAYS_MAX)
        return mk_fault(fault, MK_ELIMIT, "%s: more than %u components", all->member, REPLAYS_MAX);
    node_guard_begin_replay(&all->limits, /* probe_all= */ false);
    rv = mk_replay_open(all->loop, &x->r, &ro, &why);
    (void)snprintf(name, sizeof name, "%s: %.*s", all->member, (int)o->label.n, o->label.p);
    node_guard_end_replay(mk_str_of(name));
    if (rv == MK_ENOTFOUND && (all->released || mk_cause_of(rv, &why) == MK_CAUSE_FREED))
        return 0;
    if (rv == MK_ECORRUPT || rv == MK_ENOTFOUND || mk_cause_of(rv, &why) == MK_CAUSE_LACKS_CODE) {
        replay_note_unread(all, o, rv == MK_ENOTFOUND, &why);
        return 0;
    }
    if (rv != 0)
        return mk_fault_from(fault, rv, &why, "%s: %.*s: %s", all->member, (int)o->label.n,
                             o->label.p, why.text);
    snprintf(x->member, sizeof x->member, "%s", all->member);
    snprintf(x->label, sizeof x->label, "%.*s", (int)o->label.n, o->label.p);
    x->deployment = o->deployment;
    x->beside = all->beside;
    if (!x->beside)
        mk_replay_check_files(x->r, &x->files);
    if (mk_replay_marker(x->r).n == 0)
        upgrade_warn_pending(o);
    all->n++;
    return 0;
}

/** --snapshots: the same log again on a restless machine, held against the plain replay. */
static int replay_restless(void *arg, struct mk_component_options *o, struct mk_fault *fault)
{
    struct replaying *all = arg;
    struct mk_replay_options ro = {o->stable_id, o->deployment, o->roster,
                                   o->machine,   o->trust,      o->acl};
    const struct replayed *x = all->v, *end = all->v + all->n;
    struct mk_replay_step at, other;
    struct mk_replay *again = NULL;
    int rv;

    while (x < end && !(mk_id_eq(&x->deployment, &o->deployment) &&
                        strncmp(x->member, all->member, sizeof x->member - 1) == 0))
        x++;
    if (x == end) {
        o->machine->ops->free(o->machine);
        return 0;
    }
    node_guard_begin_replay(&all->limits, /* probe_all= */ false);
    rv = mk_replay_open(all->loop, &again, &ro, fault);
    node_guard_end_replay(mk_str_of("with --snapshots"));
    if (rv == 0 && restless_failure(o->machine) != NULL)
        rv = mk_fault(fault, MK_ECONFLICT, "%s: %s: its machine refuses its own snapshot: %s",
                      x->member, x->label, restless_failure(o->machine));
    else if (rv == 0 && mk_replay_differ(x->r, again, &at, &other))
        rv = mk_fault(fault, MK_ECONFLICT,
                      "%s: %s: entry %" PRIu64 " has another result after a snapshot, so the "
                      "machine's snapshot leaves some of its state out",
                      x->member, x->label, at.index);
    mk_replay_close(again);
    return rv;
}

/** Where the node file says the log is. */
static int replay_open_state(struct replaying *all, const char *config,
                             const struct coa_node_file *f, struct mk_fault *fault)
{
    char path[PATH_MAX];
    int n = f->dir.p[0] == '/'
                ? snprintf(path, sizeof path, "%.*s", (int)f->dir.n, f->dir.p)
                : snprintf(path, sizeof path, "%s/%.*s", all->member, (int)f->dir.n, f->dir.p);

    if (n < 0 || (size_t)n >= sizeof path)
        return mk_fault(fault, MK_ELIMIT, "%s: the path of its state is too long", all->member);
    if (!path_exists(path)) /* opening would make it */
        return mk_fault(fault, MK_ENOTFOUND, "%s: it does not exist", path);
    return store_loop_of_node(&all->loop, path, config, f, fault);
}

/** The components of the node file, and then those of its releases. */
static int replay_each(struct replaying *all, const char *config, const struct coa_node_file *f,
                       struct component_use use, struct mk_fault *fault)
{
    struct releases *releases = releases_new(program_io(), config, f, NULL);
    struct mk_arena arena = {0};
    int rv;

    use.loop = all->loop;
    use.unopened = replay_note_unopened;
    rv = each_component(program_io(), config, f, use, &arena, fault);
    releases_scan(releases);
    all->released = true;
    if (rv == 0)
        rv = releases_start(releases, use, fault);
    all->released = false;
    releases_free(releases);
    mk_arena_done(&arena);
    return rv;
}

static int replay_member(struct replaying *all, const char *member, struct mk_fault *fault)
{
    struct coa_node_file f;
    char config[PATH_MAX];
    int rv;

    all->member = member;
    if (snprintf(config, sizeof config, "%s/" CONFIG, member) >= (int)sizeof config)
        return mk_fault(fault, MK_ELIMIT, "%s: the path is too long; use a shorter one", member);
    rv = load_node(&f, config, fault);
    if (rv != 0)
        return rv;
    all->limits = f.rules;
    rv = replay_open_state(all, config, &f, fault);
    if (rv == 0) {
        all->loops[all->n_loops++] = all->loop;
        rv = replay_each(all, config, &f, (struct component_use){replay_one, all}, fault);
    }
    if (rv == 0 && all->snapshots)
        rv = replay_each(all, config, &f,
                         (struct component_use){replay_restless, all, .machine = restless_new},
                         fault);
    coa_node_file_done(&f);
    return rv;
}

/* --- which members ------------------------------------------------------------------------- */

static bool replay_has_config(const char *dir)
{
    char path[PATH_MAX];

    return snprintf(path, sizeof path, "%s/" CONFIG, dir) < (int)sizeof path && path_exists(path);
}

static int replay_all(struct replaying *all, const char *dir, struct mk_fault *fault)
{
    struct dirent **names = NULL;
    unsigned members = 0;
    int n, rv = 0;

    if (replay_has_config(dir))
        return replay_member(all, dir, fault);
    if (target_kind_of(dir) == TARGET_BACKUP)
        return target_mismatch(dir, "a node's directory", fault);
    n = scandir(dir, &names, NULL, alphasort);
    if (n < 0)
        return mk_fault(fault, MK_EINVALID, "%s: %s", dir, strerror(errno));
    for (int i = 0; i < n; i++) {
        char path[PATH_MAX];

        if (rv == 0 && names[i]->d_name[0] != '.' && members < REPLAYS_MAX &&
            snprintf(path, sizeof path, "%s/%s", dir, names[i]->d_name) < (int)sizeof path &&
            replay_has_config(path)) {
            members++;
            rv = replay_member(all, path, fault);
        }
        free(names[i]);
    }
    free(names);
    if (rv == 0 && members == 0 && target_kind_of(dir) != TARGET_UNKNOWN)
        rv = target_mismatch(dir, "a node's directory", fault);
    if (rv == 0 && members == 0)
        rv = mk_fault(fault, MK_ENOTFOUND,
                      "%s: no " CONFIG " in it, nor in a directory below: give a member's "
                      "directory, or that of `coalition up`",
                      dir);
    return rv;
}

/* --- saying it ------------------------------------------------------------------------------- */

static json_t *replay_surface_json(struct replayed *x, unsigned i)
{
    struct mk_replay_surface s;

    mk_replay_surface(x->r, &s, i);
    return json_pack("{s:s, s:s, s:I, s:o, s:o}", "kind", s.kind, "name", s.name, "index",
                     (json_int_t)s.index, "commit", json_id(&s.commit), "state", json_id(&s.state));
}

static json_t *replay_files_json(const struct mk_stored_files *f)
{
    json_t *listed = json_array();

    for (size_t i = 0; i < mk_min(f->missing, MK_FILES_LISTED); i++)
        json_array_append_new(listed, json_pack("{s:o, s:I}", "hash", json_id(&f->listed[i].hash),
                                                "size", (json_int_t)f->listed[i].size));
    return json_pack("{s:I, s:I, s:I, s:o}", "count", (json_int_t)f->files, "bytes",
                     (json_int_t)f->bytes, "missing", (json_int_t)f->missing, "first_missing",
                     listed);
}

static json_t *replay_result_json(struct replayed *x)
{
    const struct mk_replay_step *v;
    size_t n = mk_replay_steps(x->r, &v);
    json_t *surfaces = json_array(), *o;

    for (unsigned i = 0; i < mk_replay_surfaces(x->r); i++)
        json_array_append_new(surfaces, replay_surface_json(x, i));
    o = json_pack("{s:s, s:s, s:I, s:I, s:I, s:o}", "member", x->member, "component", x->label,
                  "snapshot", (json_int_t)mk_replay_snapshot(x->r), "entries", (json_int_t)n,
                  "last", (json_int_t)replayed_last(x), "surfaces", surfaces);
    if (x->files.files > 0)
        json_object_set_new(o, "files", replay_files_json(&x->files));
    if (json_array_size(mk_replay_skipped(x->r)) > 0)
        json_object_set(o, "skipped", mk_replay_skipped(x->r));
    if (mk_replay_contradicted(x->r) != 0)
        json_object_set_new(o, "contradicted",
                            json_integer((json_int_t)mk_replay_contradicted(x->r)));
    if (mk_replay_undecided(x->r) != NULL)
        json_object_set(o, "undecided", mk_replay_undecided(x->r));
    return o;
}

static void replay_print_skips(const struct replayed *x)
{
    const json_t *skipped = mk_replay_skipped(x->r), *undecided = mk_replay_undecided(x->r);
    struct mk_buf text = {0};

    for (size_t i = 0; i < json_array_size(skipped); i++) {
        mk_buf_put_str(&text, "  skipped: ");
        mk_run_text(&text, json_array_get(skipped, i));
        mk_buf_printf(&text, "; decided in entry %lld\n",
                      number_of(json_array_get(skipped, i), "decided_at"));
    }
    if (undecided != NULL) {
        mk_buf_put_str(&text, "  undecided: ");
        mk_run_text(&text, undecided);
        mk_buf_printf(&text,
                      "\n    It did not finish, and this log has %lld of the %lld votes that "
                      "would skip it. The last %lld entries were not replayed.\n"
                      "    Replay again once the committee has decided.\n",
                      number_of(undecided, "votes"), number_of(undecided, "quorum"),
                      number_of(undecided, "left_out"));
    }
    printf("%s", mk_buf_text(&text));
    mk_buf_done(&text);
}

static void replay_warn_of_files(const struct replayed *x)
{
    struct mk_arena a = {0};

    if (x->files.missing > 0)
        complain(STATUS_DONE, "warning: %s: %s: %s", x->member, x->label,
                 mk_stored_files_text(&x->files, &a));
    mk_arena_done(&a);
}

static void replay_print_result(struct replayed *x)
{
    const struct mk_replay_step *v;
    size_t n = mk_replay_steps(x->r, &v);
    uint64_t snapshot = mk_replay_snapshot(x->r);

    printf("%s: %s: %zu entries ", x->member, x->label, n);
    if (snapshot > 0)
        printf("after the snapshot of entry %" PRIu64 " (the log before it is cut)\n", snapshot);
    else
        printf("from the beginning\n");
    for (unsigned i = 0; i < mk_replay_surfaces(x->r); i++) {
        struct mk_replay_surface s;

        mk_replay_surface(x->r, &s, i);
        printf("  %-6s %-14s %" PRIu64 " commits, commit %s, state %s\n", s.kind, s.name, s.index,
               MK_HEX(&s.commit), MK_HEX(&s.state));
    }
    replay_print_skips(x);
}

/** A log that is empty beside one that is not: how many entries each has. */
static void replay_count_beside(const struct replaying *all, struct unread *u)
{
    for (unsigned i = 0; i < all->n && u->empty; i++) {
        const struct replayed *x = &all->v[i];

        if (!mk_id_eq(&x->deployment, &u->deployment))
            continue;
        snprintf(u->why, sizeof u->why, "0 entries are stored here, and %" PRIu64 " in %s",
                 replayed_last(x), x->member);
        return;
    }
}

static json_t *replay_unread_json(struct replaying *all, bool json)
{
    json_t *v = json_array();

    for (unsigned i = 0; i < all->n_unread; i++) {
        struct unread *u = &all->unread[i];

        replay_count_beside(all, u);
        json_array_append_new(v, json_pack("{s:s, s:s, s:b, s:s}", "member", u->member, "component",
                                           u->label, "empty", u->empty, "reason", u->why));
        if (!json)
            printf("%s: %s: not replayed: %s\n", u->member, u->label, u->why);
    }
    return v;
}

/** The first pair of members that differ; NULL: none. */
static const struct replayed *replay_divergence(const struct replaying *all,
                                                const struct replayed **ret,
                                                struct mk_replay_step *ret_step,
                                                const char **ret_what)
{
    for (unsigned i = 0; i < all->n; i++)
        for (unsigned k = i + 1; k < all->n; k++) {
            struct mk_replay_step other;

            if (!mk_id_eq(&all->v[i].deployment, &all->v[k].deployment) ||
                !mk_replay_differ(all->v[i].r, all->v[k].r, ret_step, &other))
                continue;
            *ret = &all->v[k];
            *ret_what = mk_id_eq(&ret_step->hash, &other.hash) ? "states" : "commits";
            return &all->v[i];
        }
    return NULL;
}

/* A rule that now refuses a write makes fewer commits. Beside the certified heads, that looks like
 * a log that is merely behind. */
static const struct replayed *replay_first_contradicted(const struct replaying *all)
{
    for (unsigned i = 0; i < all->n; i++) {
        if (!all->v[i].beside && mk_replay_contradicted(all->v[i].r) != 0)
            return &all->v[i];
    }
    return NULL;
}

/* Without --live, the command only compares the members with each other. */
static int replay_complain_of_result(const struct replayed *x, bool live)
{
    return complain(live ? STATUS_CHECK : STATUS_DONE,
                    "%s%s: %s: entry %" PRIu64 " or an earlier one " MK_PHRASE_OTHER_RESULT
                    " " MK_PHRASE_SIGNED_OTHER ", so the member would stop with this program; "
                    "change a rule only under a new revision",
                    live ? "" : "warning: ", x->member, x->label, mk_replay_contradicted(x->r));
}

static int replay_report(struct replaying *all, const struct followed *f, json_t *certified,
                         const struct replay_input *in)
{
    const bool json = in->words.json, live = in->live != NULL;
    const struct replayed *changed = replay_first_contradicted(all);
    const json_t *lie = audit_first_false(certified);
    const struct replayed *b = NULL;
    struct mk_replay_step at;
    const char *what = NULL;
    const struct replayed *a = replay_divergence(all, &b, &at, &what);
    json_t *v = json_array(), *o;

    for (unsigned i = 0; i < all->n; i++) {
        json_array_append_new(v, replay_result_json(&all->v[i]));
        if (!json)
            replay_print_result(&all->v[i]);
        replay_warn_of_files(&all->v[i]);
    }
    o = json_pack("{s:b, s:o, s:o, s:n, s:o, s:O}", "ok",
                  lie == NULL && a == NULL && !f->has_broken && all->n_unread == 0 &&
                      !(live && changed != NULL),
                  "replays", v, "unread", replay_unread_json(all, json), "divergence", "evidence",
                  followed_json(f), "certified", certified);
    json_object_set_new(o, "chain", chain_follow(all->v, all->n));
    if (!json)
        chain_print(json_object_get(o, "chain"));
    if (a != NULL)
        json_object_set_new(o, "divergence",
                            json_pack("{s:s, s:I, s:[s,s], s:s}", "component", a->label, "entry",
                                      (json_int_t)at.index, "members", a->member, b->member, "what",
                                      what));
    if (json)
        print_report(o);
    else
        json_decref(o);
    if (!json) {
        followed_print(f);
        audit_print(certified);
    }
    if (lie != NULL)
        return audit_complain(lie);
    if (a != NULL)
        return complain(STATUS_CHECK,
                        "%s: %s and %s have the same entry %" PRIu64 " and come to different %s",
                        a->label, a->member, b->member, at.index, what);
    if (all->n_unread > 0)
        return complain(STATUS_CHECK, "%s: %s: not replayed: %s", all->unread[0].member,
                        all->unread[0].label, all->unread[0].why);
    if (f->has_broken)
        return complain(STATUS_CHECK,
                        "%s: %s: entry %" PRIu64 " rests on what is not there (clock %" PRIu64
                        "): %s",
                        f->at->member, f->at->label, f->cite.entry, f->cite.pointer.clock, f->why);
    if (changed != NULL && replay_complain_of_result(changed, live) != 0)
        return STATUS_CHECK;
    if (!json && all->n > 1)
        printf("ok: no two members differ on an entry that both have\n");
    return STATUS_DONE;
}

static void replay_parse(struct replay_input *in, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"with", 'w', "DIR",
         "Resolve evidence pointers in the logs of this member, or of all below DIR; may be "
         "repeated",
         .text = in->with, .count = &in->n_with, .max = WITH_MAX},
        {"live", 0, "FILE",
         "Compare the logs with what this coalition's running components certify, and query those "
         "whose logs are unavailable",
         .text = &in->live},
        {"snapshots", 0, NULL,
         "Test the state machine: replay again, restoring it from a snapshot at each entry",
         .given = &in->snapshots},
        OPTION_TIMEOUT(&in->reach, "each surface of --live"),
        {0},
    };
    const struct syntax syntax = {
        .usage = "DIR",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = 1,
    };

    parse_command(&in->words, &syntax, argc, argv);
}

/** DIR, then its siblings. */
static int replay_dirs(struct replaying *all, const struct replay_input *in, struct mk_fault *fault)
{
    int rv = replay_all(all, in->words.v[0], fault);

    if (rv == 0 && all->n + all->n_unread == 0)
        return mk_fault(fault, MK_ENOTFOUND,
                        "%s: a replica keeps no log; name a member's directory", in->words.v[0]);
    all->beside = true;
    for (unsigned i = 0; i < in->n_with && rv == 0; i++)
        rv = replay_all(all, in->with[i], fault);
    return rv;
}

int cmd_replay(int argc, char **argv)
{
    struct replay_input in = {.reach = {.timeout_ms = TIMEOUT_MS_DEFAULT}};
    struct followed f = {0};
    json_t *certified;
    struct replaying *all;
    struct mk_fault fault = {{0}};
    int rv;

    replay_parse(&in, argc, argv);
    all = mk_alloc(sizeof *all);
    certified = json_array();
    all->snapshots = in.snapshots;
    rv = replay_dirs(all, &in, &fault);
    if (rv != 0)
        rv = complain_of(rv, &fault);
    else
        rv = follow_evidence(&f, all->v, all->n, in.live, &in.reach);
    if (rv == 0 && in.live != NULL)
        rv = audit_certified(certified, all->v, all->n, in.live, &in.reach);
    if (rv == 0)
        rv = replay_report(all, &f, certified, &in);
    json_decref(certified);
    for (unsigned i = 0; i < all->n; i++)
        mk_replay_close(all->v[i].r);
    for (unsigned i = 0; i < all->n_loops; i++)
        mk_loop_free(all->loops[i]);
    mk_free(all);
    return rv;
}
