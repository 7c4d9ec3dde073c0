/* up_members.c - the processes of `coalition up`, and reports on them. */
#include "up.h"
#include "notices.h"
#include "self.h"
#include "project.h"
#include "rule_output.h"

#include <internal/cause.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define AGAIN 2u             /* ends for one reason, from which on a remedy is said */
#define SPACE_MIN (8u << 20) /* a member's first segment and some */
#define INCOMPLETE                                                                            \
    "the folder of a member is incomplete: put its node.key and node.toml back from a copy, " \
    "or use another --dir"

void up_say(struct up *u, json_t *event, const char *fmt, ...)
{
    va_list ap;

    if (u->in.json) {
        print_json(event);
        return;
    }
    json_decref(event);
    va_start(ap, fmt);
    vprintf(fmt, ap);
    va_end(ap);
    putchar('\n');
    fflush(stdout);
}

json_t *up_event(const char *name)
{
    return json_pack("{s:s}", "event", name);
}

/** The `listen` of a node's file; false where that cannot be read. */
static bool member_address(const struct up *u, const char *node, char *ret, size_t size)
{
    struct coa_node_file file;
    char path[PATH_MAX + 160];

    snprintf(path, sizeof path, "%s/%s/node.toml", u->dir, node);
    if (load_node(&file, path, NULL) != 0)
        return false;
    snprintf(ret, size, "%.*s", (int)file.listen.n, file.listen.p);
    coa_node_file_done(&file);
    return true;
}

/** The positions of a child's arguments, after the words that start this program. */
enum { ARG_CONFIG = 3, ARG_HTTP = 7 };

static const char *member_argument(const struct child *c, size_t position)
{
    return c->argv[words_count(self_command()) + position];
}

static void member_report_start(void *arg, struct child *c)
{
    struct up *u = arg;
    json_t *e = up_event("started");
    struct mk_key key = {0};
    char hex[MK_ID_HEX] = "", path[PATH_MAX + 160], component[128], address[300], url[64] = "";
    const char *dash = strrchr(c->name, '-');

    snprintf(component, sizeof component, "%.*s", (int)(dash - c->name), c->name);
    snprintf(path, sizeof path, "%s/%s/node.key", u->dir, c->name);
    if (load_key(&key, path, NULL) == 0)
        mk_peer_hex(&key.peer, hex);
    mk_key_done(&key);
    json_object_set_new(e, "component", json_string(component));
    json_object_set_new(e, "member", json_string(c->name));
    json_object_set_new(e, "pid", json_integer(c->pid));
    json_object_set_new(e, "peer", json_string(hex));
    json_object_set_new(e, "starts", json_integer(c->starts));
    if (member_address(u, c->name, address, sizeof address))
        json_object_set_new(e, "address", json_string(address));
    if (u->in.http) {
        snprintf(url, sizeof url, "http://%s", member_argument(c, ARG_HTTP));
        json_object_set_new(e, "http", json_string(url));
    }
    up_say(u, e, "started    %-20s process %d, peer %.16s%s%s", c->name, (int)c->pid, hex,
           u->in.http ? ", " : "", url);
}

static bool member_has_other_layout(const struct child *c)
{
    return mk_fault_cause(&c->end) == MK_CAUSE_OTHER_LAYOUT;
}

/* A member that could not run the rule, for lack of memory say, gets another try. */
static const char *member_start_failure(const struct child *c)
{
    const enum mk_cause cause = mk_fault_cause(&c->end);

    return cause == MK_CAUSE_RULE_FAILED || (cause == MK_CAUSE_LIMIT && c->same >= AGAIN)
               ? c->end.text
               : NULL;
}

const char *up_start_failure(const struct up *u)
{
    const char *why = NULL;

    for (unsigned i = 0; i < u->children.n && why == NULL; i++)
        why = member_start_failure(&u->children.v[i]);
    return why;
}

static bool member_is_incompatible(const struct child *c)
{
    return member_has_other_layout(c) || mk_fault_cause(&c->end) == MK_CAUSE_OTHER_MACHINE;
}

static bool member_has_edited_rule(const struct child *c)
{
    return mk_fault_cause(&c->end) == MK_CAUSE_CHANGED_RESULT;
}

bool up_data_is_incompatible(const struct up *u)
{
    if (u->downgraded)
        return true;
    /* Only members that have a leader replay, so the last ones would never say so. */
    for (unsigned i = 0; i < u->children.n; i++) {
        if (member_has_edited_rule(&u->children.v[i]) || member_has_other_layout(&u->children.v[i]))
            return true;
    }
    for (unsigned i = 0; i < u->children.n; i++) {
        if (!member_is_incompatible(&u->children.v[i]))
            return false;
    }
    return u->children.n > 0;
}

/* What helps against an end that comes again and again. */
static const char *member_remedy(struct up *u, const struct child *c)
{
    struct statvfs disk;

    if (!path_exists(up_node_file(u, c->name, "node.toml")))
        return INCOMPLETE;
    if (member_is_incompatible(c))
        return "its types or commands have changed: undo the change and make it in a new revision "
               "(docs/reference/organisms.md#revisions), or use another --dir for a second trial";
    if (member_has_edited_rule(c))
        return "an edited rule would change past results: undo the edit and make it in a new "
               "revision (docs/reference/organisms.md#revisions), or use another --dir for a "
               "second trial";
    if (statvfs(u->dir, &disk) == 0 && (uint64_t)disk.f_bavail * disk.f_frsize < SPACE_MIN)
        return "the disk is full: make room, or use another --dir";
    return "it keeps failing for this reason; the others continue while they are a majority";
}

/* All members have the same failure, so a repetition is not reported. */
static void member_report_failure(struct up *u, const struct child *c, const struct mk_notice *n)
{
    const struct mk_id hash = mk_id_of_text(mk_str_of(n->text));

    if (mk_id_eq(&hash, &u->last_failure))
        return;
    u->last_failure = hash;
    complain(STATUS_DONE, "warning: %s%s (log: %s)", n->text,
             n->kind == MK_NOTICE_TIMER_FAILED ? "; that timer runs again in a minute" : "",
             c->log_path);
}

/* All members run this program, so one report is enough. */
static void member_report_downgrade(struct up *u, const struct child *c)
{
    if (u->downgraded)
        return;
    u->downgraded = true;
    complain(STATUS_DONE,
             "the data of %s has a later revision than this program: put the newer code back, or "
             "use another --dir for a second trial (log: %s)",
             c->name, c->log_path);
}

struct member_of_up {
    struct up *up;
    struct child *child;
};

static void member_take_notice(void *arg, const struct mk_notice *n)
{
    const struct member_of_up *m = arg;
    struct up *u = m->up;
    struct child *c = m->child;

    switch (n->kind) {
    case MK_NOTICE_RULE_FAILED:
    case MK_NOTICE_TIMER_FAILED:
        member_report_failure(u, c, n);
        break;
    case MK_NOTICE_SKIPPED:
    case MK_NOTICE_LAYOUT:
        if (c == u->children.v) /* every member gives these */
            complain(STATUS_DONE, "warning: %s", n->text);
        break;
    case MK_NOTICE_OUTSIDE:
        complain(STATUS_DONE,
                 "warning: %s is not on the roster, and has no vote (log: %s). `up` starts the "
                 "first members only; run a later one with `coalition host start`",
                 c->name, c->log_path);
        break;
    case MK_NOTICE_STOPPED:
        if (n->cause == MK_CAUSE_RULE_FAILED)
            member_report_failure(u, c, n);
        if (n->cause == MK_CAUSE_LATER_REVISION)
            member_report_downgrade(u, c);
        break;
    case MK_NOTICE_ENDED:
        mk_fault_for(&c->ending, 0, n->cause, "%s", n->text);
        break;
    case MK_NOTICE_LISTENING:
        break;
    }
}

static void member_show_output(struct child *c)
{
    FILE *log = fopen(c->log_path, "re");
    char *line = NULL;
    size_t size = 0;
    ssize_t n;

    if (log == NULL)
        return;
    c->log_read = mk_max(c->log_read, c->log_from);
    (void)fseeko(log, (off_t)c->log_read, SEEK_SET);
    while ((n = getline(&line, &size, log)) > 0 && line[n - 1] == '\n') {
        c->log_read += (uint64_t)n;
        (void)rule_output_show(c->name, line);
    }
    free(line);
    fclose(log);
}

/* A member keeps running when it is removed, or when a rule fails. So its files are followed, which
 * costs the committee nothing. */
static void member_follow(struct up *u, struct child *c)
{
    char path[PATH_MAX + 160];

    snprintf(path, sizeof path, "%s/%s/" NOTICES_FILE, u->dir, c->name);
    member_show_output(c);
    /* There may be no notice yet. */
    (void)notices_read(path, &c->notices_read, member_take_notice, &(struct member_of_up){u, c});
}

static void member_report_end(void *arg, struct child *c)
{
    struct up *u = arg;
    const char *helps = "";
    uint64_t again_ms = child_pause_ms(c);
    json_t *e = up_event("ended");

    member_follow(u, c);
    c->end = c->ending;
    c->ending = (struct mk_fault){{0}};
    if (c->same >= AGAIN || member_is_incompatible(c) || member_has_edited_rule(c))
        helps = member_remedy(u, c);
    json_object_set_new(e, "member", json_string(c->name));
    json_object_set_new(e, "status", json_integer(c->last_status));
    json_object_set_new(e, "reason", json_string(c->reason));
    json_object_set_new(e, "remedy", helps[0] != '\0' ? json_string(helps) : json_null());
    json_object_set_new(e, "again_ms", json_integer((json_int_t)again_ms));
    up_say(u, e, "ended      %-20s %s; started again in %.1f s (log: %s)%s%s", c->name, c->reason,
           (double)again_ms / 1000, c->log_path, helps[0] != '\0' ? "\n           " : "", helps);
}

void up_complain_ends(struct up *u)
{
    up_tend(u);
    for (unsigned i = 0; i < u->children.n; i++) {
        const struct child *c = &u->children.v[i];

        if (c->reason[0] != '\0')
            complain_from(STATUS_CHECK, &c->end, "%s ended: %s", c->name, c->reason);
    }
}

static int member_check_node(struct up *u, const char *node, const struct part *p)
{
    const char *files[] = {up_node_file(u, node, "node.key"), up_node_file(u, node, "node.toml")};

    (void)p;
    for (unsigned i = 0; i < MK_COUNT(files); i++) {
        if (!path_exists(files[i]))
            return complain(STATUS_USAGE, "%s: %s; " INCOMPLETE, files[i], strerror(errno));
    }
    return 0;
}

int up_check_members(struct up *u)
{
    return up_each_node(u, member_check_node);
}

static int member_has_port(struct up *u, const char *node, const struct part *p)
{
    char address[300];
    uint64_t port;
    const char *colon =
        member_address(u, node, address, sizeof address) ? strrchr(address, ':') : NULL;

    (void)p;
    return colon != NULL && parse_u64(&port, colon + 1, UINT16_MAX) == 0 && port == u->port;
}

/** No node listens yet, so a port that is free may still belong to one of them. */
static int member_choose_http(struct up *u, char *ret, size_t size)
{
    for (unsigned i = 0; i < UINT16_MAX && (u->port = free_port(u->port)) != 0; i++) {
        if (up_each_node(u, member_has_port) == 0) {
            snprintf(ret, size, "127.0.0.1:%u", u->port);
            return 0;
        }
    }
    return complain(STATUS_CHECK, "--http: no port is free on loopback");
}

static const char *const *member_command(struct up *u, const char *config, const char *http)
{
    const char *words[ARG_HTTP + ORIGIN_WORDS_MAX + 2] = {"host", "start",   "--unsupervised",
                                                          config, "--found", "--under-up"};
    const struct origin_words *origins = &u->in.origins;
    unsigned n = ARG_HTTP - 1;

    if (u->in.http) {
        words[n++] = "--http";
        words[n++] = http;
    }
    for (unsigned i = 0; i < origins->n; i++)
        words[n++] =
            mk_arena_printf(&u->arena, "--origin=%.*s", (int)origins->v[i].n, origins->v[i].p);
    return words_join(&u->arena, self_command(), words);
}

static int member_add_child(struct up *u, const char *node, const struct part *p)
{
    const char *config = up_node_file(u, node, "node.toml");
    const char *organism = p != NULL && p->organism != NULL
                               ? mk_arena_str(&u->arena, p->organism->config.name).p
                               : NULL;
    char http[32] = "";
    struct child *c = NULL;
    struct stat notices;

    for (unsigned i = 0; i < u->children.n; i++) {
        if (strcmp(member_argument(&u->children.v[i], ARG_CONFIG), config) == 0)
            c = &u->children.v[i];
    }
    if (journal_apply_words(config, u->in.journal, organism, &u->operator_.peer) != 0)
        return STATUS_CHECK;
    if (c == NULL && u->in.http && member_choose_http(u, http, sizeof http) != 0)
        return STATUS_CHECK;
    if (c == NULL)
        c = children_add(&u->children, node, up_node_file(u, node, "log"),
                         member_command(u, config, http));
    if (stat(up_node_file(u, node, NOTICES_FILE), &notices) == 0) /* those of earlier runs */
        c->notices_read = (uint64_t)notices.st_size;
    c->keep_stdin |= p != NULL && p->source != NULL && strcmp(p->source, "-") == 0;
    return project_update_node_file(config);
}

int up_start_members(struct up *u)
{
    struct mk_fault fault = {{0}};
    int status = up_each_node(u, member_add_child);

    project_pin_children(); /* the directory may have come with somebody else's file */
    for (unsigned i = 0; status == 0 && i < u->children.n; i++) {
        if (child_start(&u->children.v[i], &fault) != 0)
            return complain_from(STATUS_CHECK, &fault, "%s", fault.text);
        member_report_start(u, &u->children.v[i]);
    }
    return status;
}

void up_tend(struct up *u)
{
    up_renew_tickets(u);
    children_tend(&u->children, member_report_end, member_report_start, u);
    for (unsigned i = 0; i < u->children.n; i++)
        member_follow(u, &u->children.v[i]);
}
