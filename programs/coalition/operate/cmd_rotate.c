/* cmd_rotate.c - `coalition rotate`: the command line of clients/rotation. */
#include "access_request.h"
#include "agent.h"
#include "confirm.h"
#include "project.h"
#include "rotate_code.h"
#include "rotate_draft.h"
#include "signing.h"

#include "rotation/proposal.h"
#include "rotation/rotation.h"
#include "target.h"

#include <coalition/service.h>
#include <internal/libc.h>
#include <internal/os.h>
#include <mosaik/text.h>

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#define ROTATE_TIMEOUT_MS 60000u
#define ROTATE_CONSENT_MS ROTATION_DAY_MS /* owners are people, and may be asleep */
#define ROTATE_DURATION_MAX_MS (3650 * ROTATION_DAY_MS)
#define ROTATE_REPEATS_MAX 1024u
#define ROTATE_CHILD_POLL_MS 20u

struct rotate_input {
    struct words words;
    struct reach reach;
    struct signing operators, signers;
    bool yes;
    struct rotation_options o;
    const char *deliver;
    const char *reissue[ROTATE_REPEATS_MAX + 1], *retire[ROTATE_REPEATS_MAX + 1];
    unsigned n_reissue, n_retire;
    uint64_t window_ms;
    bool has_window, has_grace, end, keep_state;
    bool has_timeout, withdraw, uses_draft;
    struct rotate_draft draft;
    json_t *left_behind; /* for the first event; NULL once that is printed */
};

static void rotate_take_duration(const struct cli_option *o, const char *value)
{
    uint64_t *ms = o->to;

    if (parse_duration(ms, value, 0) != 0 || *ms > ROTATE_DURATION_MAX_MS)
        wrong_usage("--%s is \"%s\"; it must be 0 or like 90s, 30m, 12h or 14d, up to ten years",
                    o->name, value);
}

static void rotate_take_step(const struct cli_option *o, const char *value)
{
    enum rotation_step *step = o->to;

    for (*step = 0; *step < ROTATION_STEPS; ++*step) {
        if (strcmp(rotation_step_name(*step), value) == 0)
            return;
    }
    wrong_usage("--until is \"%s\"; --dry-run lists the steps", value);
}

static void rotate_check_input(struct rotate_input *in)
{
    const bool drafts = draft_is_wanted(&in->draft);

    if (drafts && (in->end || in->words.n > 1))
        wrong_usage("--add, --remove, --admit and --exclude write NEW themselves; give only OLD");
    if (!drafts && in->end != (in->words.n == 1))
        wrong_usage("give either NEW or --end, or one of --add, --remove, --admit and --exclude");
    in->o.is_draft = drafts;
    in->o.propose |= drafts;
    in->o.grace_is_default = !in->has_grace;
    in->o.keeps_no_log = in->has_grace && in->o.grace_ms == 0;
    if (in->o.detach && !in->o.propose)
        wrong_usage("--detach needs --propose");
    if (in->o.detach && (in->o.until != ROTATION_RECORD || in->deliver != NULL))
        wrong_usage(
            "with --detach the nodes take the steps, so give neither --until nor --deliver");
    if (in->withdraw && !in->o.propose)
        wrong_usage("add --withdraw to the command that made the proposal");
    if (in->operators.by.n_keys == 0)
        wrong_usage("--key is missing");
    if (in->o.folder[strspn(in->o.folder, "./")] == '\0')
        wrong_usage("-o: name a folder for this rotation alone, since the hosts get all of it");
    if (in->keep_state && in->o.empties)
        wrong_usage("leave out --empty to keep the data");
    if (in->o.accepts_loss && !in->withdraw)
        wrong_usage("--accept-loss goes with --withdraw");
    in->reach.key = in->operators.files[0];
    in->o.before = in->words.v[0];
    in->o.after = in->words.v[1];
    in->o.keys = (struct rotation_keys){in->operators.keys, in->operators.by.n_keys};
    in->o.issuer_keys = (struct rotation_keys){in->signers.keys, in->signers.by.n_keys};
    in->o.reissue = in->reissue;
    in->o.retire = in->retire;
    in->o.window_ms = in->has_window ? &in->window_ms : NULL;
}

static void rotate_parse(struct rotate_input *in, int argc, char **argv)
{
    struct rotation_options *o = &in->o;
    struct rotate_draft *d = &in->draft;
    unsigned n_maps = 0;
    const struct cli_option options[] = {
        OPTION_SIGNING_KEY(&in->operators,
                           "An operator's key; may be repeated. The first is used to connect"),
        {"output", 'o', "DIR",
         "The directory for this rotation's journal and the files that hosts need",
         .text = &o->folder, .required = true},
        {"add", 0, "ROLE=HANDSHAKE", "Propose to list this organism or lattice; may be repeated",
         .text = d->add.v, .count = &d->add.n, .max = DRAFT_REPEATS_MAX},
        {"remove", 0, "ROLE", "Propose to drop this member from the list; may be repeated",
         .text = d->remove.v, .count = &d->remove.n, .max = DRAFT_REPEATS_MAX},
        {"admit", 0, "PEER",
         "Propose to admit this peer, or with `all` to let everybody read and write; may be "
         "repeated",
         .text = d->admit.v, .count = &d->admit.n, .max = DRAFT_REPEATS_MAX},
        {"exclude", 0, "PEER", "Propose to remove this peer from an ACL; may be repeated",
         .text = d->exclude.v, .count = &d->exclude.n, .max = DRAFT_REPEATS_MAX},
        {"listed", 0, NULL, "Propose to keep an organism's writers in its log from now on",
         .given = &d->listed},
        {"admit-map", 0, "MAP",
         "Propose to admit the keys in this map, in place of any other map; implies --listed",
         .text = &d->map, .count = &n_maps, .max = 1},
        {"component", 'c', "NAME", "The component whose ACL changes", .text = &d->component},
        {"propose", 0, NULL, "Ask the owners to agree to NEW or --end; nobody copies DIR",
         .given = &o->propose},
        {"detach", 0, NULL, "Exit once it is proposed; the nodes carry it out when a quorum agrees",
         .given = &o->detach},
        {"withdraw", 0, NULL, "End the proposal that the same command has made",
         .given = &in->withdraw},
        {"accept-loss", 0, NULL,
         "With --withdraw: drop the writes that the new deployments have acknowledged",
         .given = &o->accepts_loss},
        {"dry-run", 'n', NULL, "Print the steps, and change nothing", .given = &o->dry_run},
        {"until", 0, "STEP", "Stop after this step", .take = rotate_take_step, .to = &o->until},
        {"deliver", 0, "COMMAND",
         "A shell command that copies DIR, its $1, into `releases` of the nodes",
         .text = &in->deliver},
        {"keep-state", 0, NULL, "Keep the data (the default)", .given = &in->keep_state},
        {"empty", 0, NULL, "Start all that is deployed again without its data",
         .given = &o->empties},
        {"window", 0, "DURATION",
         "How long old and new run side by side (default: 24h, or 0 if all data is kept)",
         .given = &in->has_window, .take = rotate_take_duration, .to = &in->window_ms},
        {"grace", 0, "DURATION",
         "How long a retired deployment answers lookups, or stays on the nodes if its data was "
         "kept (default: 24h; if only ACLs change, only its log stays)",
         .given = &in->has_grace, .take = rotate_take_duration, .to = &o->grace_ms},
        {"notes", 0, "TEXT", "Add this to the announcement", .text = &o->notes},
        {"retire", 0, "MEMBER", "Also retire this departing member; may be repeated",
         .text = in->retire, .count = &in->n_retire, .max = ROTATE_REPEATS_MAX},
        {"end", 0, NULL, "Retire OLD without a successor", .given = &in->end},
        {"coalition", 0, "FILE", "With organism files: announce it in this coalition",
         .text = &o->coalition},
        {"issuer-key", 0, "FILE", "The key of an offline signer of tickets; give a majority",
         .take = signing_take_key, .to = &in->signers},
        {"reissue", 0, "FILE", "Issue this ticket again under the new root; may be repeated",
         .text = in->reissue, .count = &in->n_reissue, .max = ROTATE_REPEATS_MAX},
        {"force", 0, NULL, "After the window, retire although clients are connected",
         .given = &o->force},
        {"supersede", 0, NULL, "Abandon an earlier rotation that has sealed the Chronicle",
         .given = &o->supersede},
        OPTIONS_CREDENTIALS(&in->reach),
        OPTION_YES(&in->yes),
        {"timeout", 't', "S", "How long each wait may take (default: 60s, and 24h for the owners)",
         .given = &in->has_timeout, .ms = &o->timeout_ms},
        {0},
    };
    const struct syntax syntax = {
        .usage = "OLD NEW\nOLD --end\nOLD --add ROLE=HANDSHAKE\nOLD --component NAME --admit PEER",
        .options = options,
        .json = "Print one JSON object per event",
        .least = 1,
        .most = 2,
    };

    parse_command(&in->words, &syntax, argc, argv);
    if (d->map != NULL && d->admit.n + d->exclude.n > 0)
        wrong_usage("give --admit-map alone, and change the listed keys with `coalition writers`");
    d->listed |= d->map != NULL;
    rotate_check_input(in);
    if (d->map != NULL)
        project_switch_for_layouts();
}

static void rotate_report(void *arg, const char *event, enum rotation_step step, const char *text)
{
    struct rotate_input *in = arg;
    const char *name = rotation_step_name(step);

    if (in->words.json)
        print_json(json_pack("{s:s, s:s, s:o?, s:O*}", "event", event, "step", name, "text",
                             json_string(text), "left_behind", in->left_behind));
    else if (strcmp(event, "proposed") == 0)
        printf("It is proposed, and nothing changes until a quorum agrees. Each owner runs:\n"
               "  coalition host agree NODE %s\n"
               "You may interrupt the wait; the same command resumes it.\n",
               text);
    else if (strcmp(event, "detached") == 0)
        printf("It is proposed, and the nodes carry it out once a quorum agrees. Each owner runs:\n"
               "  coalition host agree NODE %s\n"
               "`coalition status` shows how far it is.\n",
               text);
    else if (strcmp(event, "skipped") == 0)
        printf("%-9s done earlier\n", name);
    else if (strcmp(event, "planned") == 0 || strcmp(event, "started") == 0)
        printf("%-9s %s\n", name, text);
    else
        printf("%s%s\n", strcmp(event, "note") == 0 ? "          - " : "", text);
    json_decref(in->left_behind);
    in->left_behind = NULL;
    flush_output();
}

static void rotate_warn_of_loss(void *arg, const struct rotation_loss *l)
{
    const struct rotate_input *in = arg;
    struct mk_buf size = {0};

    if (l->has_entries)
        mk_buf_printf(&size, "entries: %" PRIu64 ", ", l->entries);
    if (l->measured)
        mk_buf_printf(&size, "commits: %" PRIu64, l->commits);
    complain(STATUS_DONE, "warning: the data of %s (%s) will not be carried over%s", l->name,
             l->measured ? mk_buf_text(&size) : "size unknown: no member answered",
             l->keeps_own_cards ? " in full: " ROTATION_CARDS_FATE
             : l->replaced      ? ", so its successor starts empty"
                                : ", since it ends without a successor");
    json_array_append_new(
        in->left_behind,
        json_pack("{s:s, s:o, s:b, s:o?, s:o?}", "component", l->name, "deployment",
                  json_id(&l->deployment), "replaced", l->replaced, "entries",
                  l->has_entries ? json_integer((json_int_t)l->entries) : NULL, "commits",
                  l->measured ? json_integer((json_int_t)l->commits) : NULL));
    mk_buf_done(&size);
}

/** Warns of the data that stays behind, and asks on a terminal. */
static int rotate_confirm(struct rotate_input *in)
{
    struct mk_fault fault = {{0}};
    const int rv = rotation_list_losses(&in->o, rotate_warn_of_loss, &fault);
    const bool loses = json_array_size(in->left_behind) > 0;

    if (rv != 0)
        return complain_of(rv, &fault);
    if (loses)
        complain(STATUS_DONE,
                 "To keep a copy, add `--until drain`, and then run `coalition backup NODE -o DIR` "
                 "on a member's host.");
    if (in->o.dry_run || in->o.until < ROTATION_SEAL)
        return STATUS_DONE;
    return confirm(in->yes,
                   "A rotation permanently ends deployments of %s%s; --dry-run lists its steps.",
                   in->o.before, loses ? ", and leaves that data behind" : "");
}

/* The command keeps the terminal, so ssh can ask for a passphrase. The loop keeps the links. */
static int rotate_deliver(void *arg, struct mk_fault *reterr)
{
    const struct rotate_input *in = arg;
    const char *argv[] = {"/bin/sh", "-ec", in->deliver, "deliver", in->o.folder, NULL};
    int rv, status = -1;
    pid_t child;

    rv = mk_os_spawn(&child, argv, (int[]){STDIN_FILENO, STDERR_FILENO, STDERR_FILENO});
    while (rv == 0 && waitpid(child, &status, WNOHANG) == 0)
        mk_loop_turn(in->o.loop, ROTATE_CHILD_POLL_MS);
    return status == 0 ? 0
                       : mk_fault(reterr, MK_EIO, "--deliver failed; fix it and run this again");
}

/** Makes the folder and locks it until the program ends. */
static int rotate_lock(const char *folder)
{
    int fd = -1;

    if (mkdir_durably(folder, 0755) == 0 || errno == EEXIST)
        fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return complain(STATUS_USAGE, "%s: %s", folder, strerror(errno));
    if (flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
        return complain(STATUS_CHECK, "%s: another `coalition rotate` runs in it", folder);
    return STATUS_DONE;
}

/** reach NULL: under a fresh key. */
static int rotate_connect(struct rotate_input *in, struct agent *a, const char *file,
                          const struct reach *reach)
{
    int status;

    agent_close(a);
    *a = (struct agent){0};
    status = agent_open(a, file, reach);
    in->o.loop = a->loop;
    in->o.network = a->net;
    return status;
}

static int rotate_withdraw(struct rotate_input *in)
{
    struct mk_fault fault = {{0}};
    const int rv = rotation_withdraw(&in->o, &fault);

    if (rv == 0)
        rotate_report(in, "finished", ROTATION_CHECK,
                      in->o.dry_run ? "the proposal can be withdrawn; nothing was changed"
                                    : "the proposal is withdrawn");
    return complain_of(rv, &fault);
}

/* Two processes with one key displace each other, so the long wait does not use the operator's.
 * Afterwards the checks are repeated, since the committees may have changed meanwhile. */
static int rotate_run(struct rotate_input *in, struct agent *a)
{
    const uint64_t wait_ms = in->has_timeout ? in->o.timeout_ms : ROTATE_CONSENT_MS;
    struct mk_fault fault = {{0}};
    int rv, status = 0;

    while (status == 0 && (rv = rotation_run(&in->o, &fault)) == ROTATION_PROPOSED) {
        status = rotate_connect(in, a, in->o.before, NULL);
        if (status == 0 && (rv = rotation_await_consent(&in->o, wait_ms, &fault)) != 0)
            break;
        if (status == 0)
            status = rotate_connect(in, a, in->o.before, &in->reach);
    }
    if (status != 0)
        return status;
    if (status_of(rv) == STATUS_TIMEOUT)
        return complain_from(STATUS_TIMEOUT, &fault, "%s; the same command goes on from here",
                             fault.text);
    return complain_of(rv, &fault);
}

static void rotate_resolve_paths(struct rotate_input *in, struct mk_arena *arena)
{
    struct mk_str folder = mk_str_of(in->o.folder);

    while (folder.p[folder.n - 1] == '/') /* rsync would copy its contents instead */
        folder.n--;
    in->o.folder = mk_arena_str(arena, folder).p;
    in->uses_draft = draft_is_used(&in->draft, &in->o);
    if (in->uses_draft)
        return;
    /* A node has this rotation's last copy before it is over, and OLD must stay what it was. */
    in->o.before = target_kind_of(in->o.before) == TARGET_NODE
                       ? target_file_without(in->o.before, mk_file_name(in->o.folder))
                       : target_openable(in->o.before);
}

static int rotate_open(struct rotate_input *in, struct agent *a)
{
    const char *old = in->o.before;
    int status = in->o.after != NULL ? target_need_file(in->o.after) : 0;

    if (status == 0 && in->o.after != NULL)
        in->o.after = target_openable(in->o.after);
    if (status == 0 && in->uses_draft)
        status = draft_open(&in->draft, &in->o);
    /* A new draft is not on the disk yet. */
    return status != 0
               ? status
               : rotate_connect(in, a, in->o.loader != NULL ? old : in->o.before, &in->reach);
}

/* A listed organism's writers change by a log entry, so DIR stays unused. */
static int rotate_change_writers(const struct rotate_input *in)
{
    const struct rotate_draft *d = &in->draft;

    if (in->o.empties || in->o.until != ROTATION_RECORD)
        wrong_usage(
            "the organism is listed, so this is no rotation; leave out --empty and --until");
    return access_request_run(
        &(struct access_request){.path = in->o.before,
                                 .component = d->component,
                                 .key = in->operators.files[0],
                                 .admit = d->admit.v,
                                 .exclude = d->exclude.v,
                                 .n_admit = d->admit.n,
                                 .n_exclude = d->exclude.n,
                                 .timeout_ms = in->has_timeout ? in->o.timeout_ms : 0,
                                 .json = in->words.json,
                                 .detach = in->o.detach,
                                 .withdraw = in->withdraw,
                                 .dry_run = in->o.dry_run});
}

int cmd_rotate(int argc, char **argv)
{
    struct rotate_input in = {.o = {.grace_ms = ROTATION_DAY_MS,
                                    .timeout_ms = ROTATE_TIMEOUT_MS,
                                    .until = ROTATION_RECORD,
                                    .report = rotate_report,
                                    .arg = &in}};
    struct mk_arena arena = {0};
    struct agent a = {0};
    int status;

    rotate_parse(&in, argc, argv);
    if (in.draft.admit.n + in.draft.exclude.n > 0 && !in.draft.listed &&
        !draft_admits_all(&in.draft) && access_target_is_listed(in.o.before, in.draft.component)) {
        if (in.withdraw && in.o.dry_run)
            wrong_usage(
                "give either --withdraw or --dry-run; withdrawing this change loses no write");
        return rotate_change_writers(&in);
    }
    rotate_resolve_paths(&in, &arena);
    in.left_behind = json_array();
    in.o.deliver = in.deliver != NULL ? rotate_deliver : NULL;
    status = signing_load(&in.operators);
    if (status == 0)
        status = signing_load(&in.signers);
    if (status == 0)
        status = rotate_open(&in, &a);
    if (status == 0 && !in.withdraw)
        status = rotate_confirm(&in);
    if (status == 0 && !in.o.dry_run && (!in.withdraw || path_exists(in.o.folder)))
        status = rotate_lock(in.o.folder);
    if (status == 0 && !in.o.dry_run && !in.withdraw && in.words.n > 1)
        status = rotate_offer_code(in.words.v[0], in.words.v[1], in.o.propose);
    if (status == 0 && !in.o.dry_run && !in.withdraw)
        status = draft_save(&in.draft, &in.o);
    if (status == 0)
        status = in.withdraw ? rotate_withdraw(&in) : rotate_run(&in, &a);
    draft_done(&in.draft);
    json_decref(in.left_behind);
    agent_close(&a);
    signing_done(&in.operators);
    signing_done(&in.signers);
    mk_arena_done(&arena);
    return status;
}
