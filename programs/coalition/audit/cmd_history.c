/* cmd_history.c - `coalition history`: past commands and changes, from a host or a copied folder.
 */
#include "agent.h"
#include "code_origin.h"
#include "collection.h"
#include "known_services.h"
#include "node_keys.h"
#include "project.h"
#include "target.h"

#include <internal/history.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define HISTORY_WAIT_MS 5000u
#define HISTORY_RETRY_MS 1000u
#define HISTORY_PROGRESS_MS 10000u
#define HISTORY_LATE_MS 5000u /* a certificate normally follows its commands much sooner */

struct history {
    struct words words;
    struct reach reach;
    const char *map, *stream, *component, *after, *host, *folder;
    bool watch, complete, all;
    uint64_t count;
    struct agent agent;
    struct component of;
    const struct mk_surface_spec *surface; /* NULL: all */
    struct mk_bytes key;
    struct coa_history_view view;
    struct mk_bond *bond;  /* NULL with a folder */
    struct mk_env *stored; /* the folder's loop */
    struct mk_journal_reader *reader;
    uint64_t printed, missing, progress_due;
    char after_gap[MK_JOURNAL_CURSOR_MAX];
    struct mk_fault warned;
    bool has_warned_of_file;
};

/* --- what is asked ---------------------------------------------------------------------------- */

static bool history_fits(const struct history *h, const struct component *c,
                         const struct mk_surface_spec *s)
{
    const char *name = h->stream != NULL ? h->stream : h->map;

    if (h->stream != NULL ? s->kind != MK_SURFACE_STREAM : !mk_surface_is_map(s->kind))
        return false;
    if (name != NULL)
        return strcmp(name, s->name) == 0;
    return strcmp(s->name, CODE_MAP_NAME) != 0 || !organism_is_coded(c->organism);
}

static int history_find_surface(struct history *h, const struct component *v, size_t n)
{
    struct mk_buf all = {0};
    size_t found = 0;
    int status = 0;

    for (size_t i = 0; i < n; i++) {
        for (unsigned k = 0; k < v[i].n_surfaces; k++) {
            const struct mk_surface_spec *s = &v[i].surfaces[k];

            if (s->kind != MK_SURFACE_STREAM && !mk_surface_is_map(s->kind))
                continue;
            mk_buf_printf(&all, "%s--%s %s", all.n > 0 ? ", " : "",
                          s->kind == MK_SURFACE_STREAM ? "stream" : "map", s->name);
            if (n > 1)
                mk_buf_printf(&all, " --component %.*s", (int)v[i].reference.label.n,
                              v[i].reference.label.p);
            if (history_fits(h, &v[i], s)) {
                found++;
                h->of = v[i];
                h->surface = s;
            }
        }
    }
    if (found != 1)
        status =
            complain(STATUS_USAGE, "%s has %s %s%s%s%s", h->words.v[0],
                     found == 0 ? "no such" : "several", h->stream != NULL ? "stream" : "map",
                     found == 0 ? "" : "s", all.n > 0 ? "; choose one: " : "", mk_buf_text(&all));
    mk_buf_done(&all);
    return status;
}

/* The modules' histories are seldom wanted, so a file's only organism needs no name. */
static int history_find_component(struct history *h, const struct component *v, size_t n)
{
    struct mk_buf all = {0};
    size_t found = 0;
    int status = 0;

    for (size_t i = 0; i < n; i++) {
        mk_buf_printf(&all, "%s%.*s", i > 0 ? ", " : "", (int)v[i].reference.label.n,
                      v[i].reference.label.p);
        if (n == 1 || !v[i].is_module) {
            found++;
            h->of = v[i];
        }
    }
    if (found != 1)
        status =
            complain(STATUS_USAGE, "name the component with --component: %s", mk_buf_text(&all));
    mk_buf_done(&all);
    return status;
}

static int history_select(struct history *h)
{
    struct component named, *v = &named;
    struct mk_arena *arena = &h->agent.arena;
    size_t n = 1;
    int status = h->component != NULL ? agent_find(&h->agent, h->component, &named) : 0;

    if (h->component == NULL) {
        agent_fetch_all(&h->agent, h->agent.fetch_ms);
        n = agent_components(&h->agent, &v);
    }
    if (status == 0)
        status = h->map != NULL || h->stream != NULL || h->words.n > 1
                     ? history_find_surface(h, v, n)
                     : history_find_component(h, v, n);
    if (status == 0)
        status = agent_find(&h->agent, MK_HEX(&h->of.reference.stable_id), &h->of);
    if (status == 0 && h->words.n > 1)
        status = datum_parse(&h->key, h->surface->key, h->words.v[1], "KEY", arena);
    if (status == 0)
        h->view = (struct coa_history_view){
            h->of.reference.stable_id,
            h->of.is_module ? coa_module_calls(coa_known_services(), h->of.kind, arena)
                            : coa_organism_calls(h->of.organism, arena),
            h->of.surfaces, h->of.n_surfaces, h->words.n > 1 ? &h->key : NULL};
    return status;
}

/* --- where it is read ------------------------------------------------------------------------- */

static bool history_is_folder(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

/* A node's file leads to its store key. Otherwise the path is the folder, or the one above it. */
static int history_open_store(struct history *h, struct mk_fault *reterr)
{
    struct mk_arena *a = &h->agent.arena;
    const char *config = file_in_folder(h->folder, "node.toml");
    struct coa_node_file file;
    const char *data;
    int rv;

    if (!history_is_folder(h->folder))
        return mk_fault(reterr, MK_ENOTFOUND, "there is no such folder");
    if (target_kind_of(config) == TARGET_FILE) {
        rv = load_node(&file, config, reterr);
        if (rv != 0)
            return rv;
        data = mk_files_beside(a, config, file.dir);
        rv = history_is_folder(data) /* opening would make it */
                 ? store_loop_of_node(&h->stored, data, config, &file, reterr)
                 : mk_fault(reterr, MK_ENOTFOUND, "this node has never run");
        coa_node_file_done(&file);
        return rv;
    }
    if (history_is_folder(mk_arena_printf(a, "%s/journal", h->folder)))
        return mk_loop_open(&h->stored, h->folder, reterr);
    if (history_is_folder(mk_arena_printf(a, "%s/../journal", h->folder)))
        return mk_loop_open(&h->stored, mk_arena_printf(a, "%s/..", h->folder), reterr);
    return mk_fault(
        reterr, MK_ENOTFOUND,
        "give a node's directory, or a copy of its folder `journal`, which must keep that name");
}

static int history_open(struct history *h)
{
    struct mk_journal_request request = {.after = h->after,
                                         .surface = h->surface,
                                         .key = h->view.key,
                                         .complete = h->complete,
                                         .surfaces = h->of.surfaces,
                                         .n_surfaces = h->of.n_surfaces};
    uint64_t deadline = deadline_in(h->reach.timeout_ms);
    struct mk_fault fault = {{0}};
    struct mk_peer host;
    int rv;

    if (h->folder != NULL) {
        rv = history_open_store(h, &fault);
        if (rv == 0)
            rv = mk_journal_open_folder(h->stored, &h->reader, &h->of.reference, &request, &fault);
        return rv == 0 ? 0 : complain_for(rv, &fault, "%s: %s", h->folder, fault.text);
    }
    if (h->host != NULL) {
        if (mk_unhex(host.b, sizeof host.b, h->host, strlen(h->host)) != 0)
            return complain(STATUS_USAGE, "--host: give a member's peer, in 64 hex digits");
        request.host = &host;
    }
    rv = agent_bond_by(&h->agent, MK_HEX(&h->view.stable_id), &deadline, &h->of, &h->bond);
    return rv != 0 ? rv
                   : complain_of(mk_journal_open(h->bond, &h->reader, &request, &fault), &fault);
}

/* --- printing --------------------------------------------------------------------------------- */

/* Values stay JSON, so that nobody's text can pass for a further line. */
static void history_print_change(const struct coa_history_change *c, bool is_doubtful)
{
    printf("    %s %s", c->op, c->surface);
    if (c->key.n > 0)
        printf(" %.*s", (int)c->key.n, c->key.p);
    else
        printf(" %" PRIu64, c->version);
    if (c->value.n > 0)
        printf(" = %.*s", (int)c->value.n, c->value.p);
    puts(is_doubtful ? "  (no receipt ties this to the command)" : "");
}

static void history_print_command(const struct mk_journal_record *r,
                                  const struct coa_history_entry *e, struct mk_arena *a)
{
    printf("%s ", MK_HEX(&r->sender));
    if (e->command != NULL)
        printf("%s %.*s", e->command, (int)e->arguments.n, e->arguments.p);
    else
        printf("{\"hex\":\"%s\"}", mk_arena_hex(a, r->command.p, r->command.n));
    if (e->refusal.n > 0)
        printf(" declined: %.*s", (int)e->refusal.n, e->refusal.p);
    else if (r->outcome.answer.n > 0)
        printf(" accepted: %.*s", (int)e->answer.n, e->answer.p);
    else
        printf(" accepted");
    printf("%s%s\n", r->is_repeat ? "  (a retry of an earlier command)" : "",
           r->origin == MK_JOURNAL_TRUSTED ? "  (the host's word)" : "");
}

/* A host that has replayed its log has only a recent certificate for old commands. */
static void history_print_claimed_time(const struct mk_journal_record *r)
{
    char date[MK_DATE_TEXT];

    if (mk_sub_sat(r->time_ms, r->applied_ms) > HISTORY_LATE_MS)
        printf("    (that is the latest possible time; by the host's word, it was %s)\n",
               mk_date_text(r->applied_ms / 1000, date));
}

static void history_warn_of_file(struct history *h, const struct coa_history_entry *e)
{
    for (size_t i = 0; !h->has_warned_of_file && i < e->n_changes; i++) {
        h->has_warned_of_file = e->changes[i].is_unknown;
        if (h->has_warned_of_file)
            complain(STATUS_DONE, "warning: your file lacks a map or stream, so its changes are "
                                  "shown in hex; after an upgrade, get the handshake again");
    }
}

static void history_print_record(struct history *h, const struct mk_journal_record *r)
{
    struct mk_arena a = {0};
    struct mk_buf json = {0};
    struct coa_history_entry e;
    char date[MK_DATE_TEXT];

    if (h->words.json) {
        coa_history_put_record(&json, &h->view, r);
        puts(mk_buf_text(&json));
        mk_buf_done(&json);
        return;
    }
    e = coa_history_decode(&h->view, r, &a);
    history_warn_of_file(h, &e);
    printf("%s ", mk_date_text(r->time_ms / 1000, date));
    if (r->origin == MK_JOURNAL_NO_COMMAND)
        puts("no command");
    else
        history_print_command(r, &e, &a);
    history_print_claimed_time(r);
    for (size_t i = 0; i < e.n_changes; i++)
        history_print_change(&e.changes[i],
                             r->origin == MK_JOURNAL_CERTIFIED && !e.changes[i].is_attributed);
    mk_arena_done(&a);
}

static void history_print_page(struct history *h, const struct mk_journal_page *p)
{
    const struct mk_fault *warning = mk_journal_warning(h->reader);
    char date[MK_DATE_TEXT];

    if (warning != NULL && strcmp(warning->text, h->warned.text) != 0) {
        h->warned = *warning;
        complain_from(STATUS_DONE, warning, "warning: %s", warning->text);
    }
    if (p->missing > 0)
        complain(STATUS_DONE,
                 "about %" PRIu64 " commands, changes and reads before %s are in no journal",
                 p->missing,
                 p->resumes_ms > 0 ? mk_date_text(p->resumes_ms / 1000, date) : "the next one");
    h->missing += p->missing;
    if (p->missing > 0)
        h->after_gap[0] = '\0';
    if (h->missing > 0 && h->after_gap[0] == '\0' && p->n > 0)
        memcpy(h->after_gap, p->records[0].cursor, sizeof h->after_gap);
    for (size_t i = 0; i < p->n; i++) {
        if (!h->all && coa_history_is_runtime(&h->view, &p->records[i]))
            continue;
        history_print_record(h, &p->records[i]);
        h->printed++;
    }
    flush_output();
    if (p->n > 0 || h->progress_due == 0) {
        h->progress_due = deadline_in(HISTORY_PROGRESS_MS);
    } else if (p->more && left_until(h->progress_due) == 1) {
        complain(STATUS_DONE, "still reading; verified up to %s", p->cursor);
        h->progress_due = 0;
    }
}

static void history_say_nothing(const struct history *h)
{
    const char *since = h->after != NULL ? " after that cursor" : "";
    const char *doubt =
        h->complete || h->folder != NULL ? "" : ", by one host's word; --complete proves it";

    if (h->view.key != NULL)
        complain(STATUS_DONE, "the key %s of the map %s has no changes%s%s", h->words.v[1],
                 h->surface->name, since, doubt);
    else
        complain(STATUS_DONE, "%s has no %s%s%s",
                 h->surface != NULL ? h->surface->name : "the history",
                 h->surface != NULL ? "changes" : "records", since, doubt);
}

static int history_report_gap(const struct mk_journal_page *p)
{
    return complain(STATUS_CHECK,
                    "the history has a gap; to accept that, go on from here with `--after %s`",
                    p->cursor);
}

static int history_conclude(const struct history *h, const struct mk_journal_page *p)
{
    if (p->behind > 0 && h->folder != NULL)
        return complain(STATUS_CHECK, "%s: a part of this journal cannot be read; get another copy",
                        h->folder);
    if (p->behind > 0)
        complain(STATUS_DONE,
                 "warning: about %" PRIu64
                 " of the newest commands and changes are in no journal yet",
                 p->behind);
    if (h->missing > 0 && !h->complete)
        return history_report_gap(p);
    if (h->printed == 0)
        history_say_nothing(h);
    if (!h->complete)
        return 0;
    if (!p->is_complete && h->after_gap[0] != '\0')
        return complain(STATUS_CHECK,
                        "the history is not complete; `--after %s` proves what follows the first "
                        "record after the gap",
                        h->after_gap);
    if (!p->is_complete)
        return complain(STATUS_CHECK, "the history is not complete; %s",
                        h->missing > 0 ? "no record follows the gap"
                                       : "try again, or ask an owner about `coalition status`");
    return complain(STATUS_DONE, "complete: nothing is missing from %s to %s",
                    h->after != NULL ? "the cursor" : "the beginning",
                    h->folder != NULL ? "the end of this folder" : "the present");
}

/* --- the command ------------------------------------------------------------------------------ */

static bool history_is_passing(int err)
{
    return err == MK_ETIMEDOUT || err == MK_EUNREACHABLE;
}

static int history_complain(const struct history *h, int err, const struct mk_fault *fault)
{
    const struct mk_str name =
        h->of.organism != NULL ? h->of.organism->config.name : h->of.reference.label;

    if (err == MK_ECONFLICT && h->after != NULL)
        return complain_for(
            err, fault, "%s; check that --after has the whole cursor of a record of this component",
            fault->text);
    if (err != MK_EREFUSED || h->bond == NULL)
        return complain_of(err, fault);
    if (!h->agent.has_key)
        return complain_for(err, fault, "%s; you gave no --key, so a temporary one was used",
                            fault->text);
    return complain_for(err, fault,
                        "%s; that owner can run `coalition host journal NODE %s --component %.*s`",
                        fault->text, MK_HEX(&h->agent.key.peer), (int)name.n, name.p);
}

static int history_read_all(struct history *h)
{
    const uint32_t timeout_ms =
        h->bond != NULL ? agent_patience_ms(h->bond, h->reach.timeout_ms) : h->reach.timeout_ms;
    bool has_begun = false, is_cut_off = false, has_ended = false;

    while (h->count == 0 || h->printed < h->count) {
        const uint32_t wait_ms = has_ended ? HISTORY_WAIT_MS : 0;
        const struct mk_journal_step step = {h->count > 0 ? (uint32_t)(h->count - h->printed) : 0,
                                             timeout_ms + wait_ms, wait_ms};
        struct mk_fault fault = {{0}};
        struct mk_journal_page page;
        const int rv = mk_journal_read_wait(h->reader, &page, &step, &fault);

        if (rv != 0 && !(h->watch && has_begun && history_is_passing(rv)))
            return history_complain(h, rv, &fault);
        if (rv != 0) {
            if (!is_cut_off)
                complain_from(STATUS_DONE, &fault, "still trying: %s", fault.text);
            is_cut_off = true;
            agent_pause(&h->agent, HISTORY_RETRY_MS);
            continue;
        }
        has_begun = true;
        is_cut_off = false;
        history_print_page(h, &page);
        if (!page.more && !h->watch)
            return history_conclude(h, &page);
        /* A watch has no end at which to fail, and a count ends early. */
        if (h->missing > 0 && (h->watch || (h->count > 0 && h->printed >= h->count)))
            return history_report_gap(&page);
        has_ended |= !page.more;
    }
    return 0;
}

static void history_check_usage(const struct history *h)
{
    if (h->stream != NULL && (h->map != NULL || h->words.n > 1))
        wrong_usage("--stream takes neither --map nor a KEY");
    if (h->folder != NULL && (h->watch || h->host != NULL))
        wrong_usage("--journal asks no host, so it takes neither --watch nor --host");
    if (h->complete && (h->watch || h->count > 0))
        wrong_usage("--complete reads to the end, so it takes neither --watch nor --count");
}

int cmd_history(int argc, char **argv)
{
    struct history h = {.reach.timeout_ms = TIMEOUT_MS_DEFAULT};
    const struct cli_option options[] = {
        {"map", 'm', "NAME", "Only the changes of this map", .text = &h.map},
        {"stream", 0, "NAME", "Only the items of this stream", .text = &h.stream},
        {"component", 'c', "NAME", "The component, if the file has several", .text = &h.component},
        {"after", 0, "CURSOR", "Begin after the record that has this cursor", .text = &h.after},
        {"count", 'n', "N", "Exit after N records", .number = &h.count, .min = 1,
         .max = UINT32_MAX},
        {"watch", 'w', NULL, "Keep printing new records", .given = &h.watch},
        {"complete", 0, NULL, "Prove that nothing is missing, or exit with status 1",
         .given = &h.complete},
        {"all", 0, NULL, "Also list the members' own commands, which change nothing",
         .given = &h.all},
        {"host", 0, "PEER", "Ask only this member", .text = &h.host},
        {"journal", 0, "DIR",
         "Ask no host, and read a node's directory or a copied folder named `journal`",
         .text = &h.folder},
        OPTION_EXPECT(&h.reach),
        OPTIONS_IDENTITY(&h.reach),
        OPTION_TIMEOUT(&h.reach, "each page"),
        {0},
    };
    const struct syntax syntax = {.usage = "FILE [KEY]",
                                  .options = options,
                                  .json = "Print one JSON object for each record",
                                  .least = 1,
                                  .most = 2};
    int status;

    parse_command(&h.words, &syntax, argc, argv);
    history_check_usage(&h);
    project_switch_for_layouts();
    target_lend_credentials(&h.reach, h.words.v[0], /* reads= */ true);
    if (h.reach.key == NULL && target_kind_of(h.words.v[0]) == TARGET_UP)
        h.reach.key = file_in_folder(h.words.v[0], "operator.key");
    status = agent_open(&h.agent, h.words.v[0], &h.reach);
    if (h.folder != NULL)
        h.agent.fetch_ms = 0;
    if (status == 0)
        status = history_select(&h);
    if (status == 0)
        status = history_open(&h);
    if (status == 0)
        status = history_read_all(&h);
    mk_journal_close(h.reader);
    mk_loop_free(h.stored);
    agent_close(&h.agent);
    return status;
}
