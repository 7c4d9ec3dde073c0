/* host_journal.c - `coalition host journal NODE [READER...]`: an owner's control of the journal. */
#include "confirm.h"
#include "host.h"
#include "host_owner.h"
#include "supervise.h"
#include "target.h"

#include <internal/libc.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define JOURNAL_WORDS_MAX 64u
#define JOURNAL_ASK_MS 2000u
#define JOURNAL_APPLY_MS (UINT64_C(5) * RUNNING_ROUND_MS)
#define JOURNAL_DROP_MS 60000u

struct journal_command {
    struct words words;
    bool on, off, removes, everyone, yes;
    const char *drop_before, *config;
    uint64_t before_ms;
    bool is_sealed; /* so its node cannot be asked */
    struct coa_journal_settings settings;
    struct host_owner owner;
    struct mk_journal_dropped dropped;
    struct mk_arena arena;
};

/* --- the command line ------------------------------------------------------------------------- */

/* A day, or a time with its zone. 0: it is neither. */
static uint64_t journal_parse_date(const char *text)
{
    struct tm date = {0};
    const char *rest = strptime(text, "%Y-%m-%d", &date);
    const int day = date.tm_mday;
    long zone_s = 0;
    time_t seconds;

    if (rest != NULL && *rest != '\0') {
        rest = strptime(rest, "T%H:%M:%S", &date);
        rest = rest != NULL ? mk_parse_zone(&zone_s, rest) : NULL;
    }
    if (rest == NULL || *rest != '\0')
        return 0;
    seconds = timegm(&date) - zone_s;
    return seconds > 0 && date.tm_mday == day ? (uint64_t)seconds * SECOND_MS : 0;
}

/* A time in the future is more likely a mistyped year than a wish to delete everything. */
static uint64_t journal_parse_time(const char *text)
{
    const uint64_t now_ms = ((uint64_t)time(NULL) + 1) * SECOND_MS;
    uint64_t ms = 0;

    if (strcmp(text, "now") == 0 || parse_duration(&ms, text, 0) == 0)
        return mk_sub_sat(now_ms, ms);
    ms = journal_parse_date(text);
    if (ms == 0)
        wrong_usage("--drop-before %s: give a day such as 2026-01-31, a time such as "
                    "2026-01-31T12:00:00Z, an age such as 90d, or now",
                    text);
    if (ms > now_ms)
        wrong_usage("--drop-before %s is in the future; `now` drops everything", text);
    return ms;
}

static bool journal_changes_file(const struct journal_command *c)
{
    return c->on || c->off || c->everyone || c->words.n > 1;
}

static void journal_parse(struct journal_command *c, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"on", 0, NULL, "Keep a journal from now on", .given = &c->on},
        {"off", 0, NULL, "Stop writing and serving it; its files stay", .given = &c->off},
        {"everyone", 0, NULL, "Let anybody read it, whatever the organisms' ACLs say",
         .given = &c->everyone},
        {"remove", 0, NULL, "Remove these readers, or undo --everyone", .given = &c->removes},
        {"drop-before", 0, "TIME", "Delete the segments that end before this time",
         .text = &c->drop_before},
        OPTION_YES(&c->yes),
        {0}};
    const struct syntax syntax = {.usage = "NODE [READER...]",
                                  .options = options,
                                  .json = JSON_ONE,
                                  .least = 1,
                                  .most = 1 + JOURNAL_WORDS_MAX};

    parse_command(&c->words, &syntax, argc, argv);
    if (c->on && c->off)
        wrong_usage("give either --on or --off");
    if (c->everyone && c->words.n > 1)
        wrong_usage("give either readers or --everyone");
    if (c->removes && !c->everyone && c->words.n == 1)
        wrong_usage("--remove needs the readers to remove, or --everyone");
    if (c->drop_before != NULL && journal_changes_file(c))
        wrong_usage("--drop-before takes no other change; run the command twice");
    if (c->drop_before != NULL)
        c->before_ms = journal_parse_time(c->drop_before);
}

/* --- the node file ---------------------------------------------------------------------------- */

static bool journal_parse_peer(struct mk_peer *ret, struct mk_str text)
{
    struct coa_contact contact;

    if (coa_contact_parse(&contact, text, NULL) != 0)
        return mk_peer_unhex(ret, text) == 0;
    *ret = contact.peer;
    return true;
}

static int journal_read_reader(struct mk_peer *ret, const char *word)
{
    struct mk_buf text = {0};
    struct mk_key key = {0};
    bool is_read = journal_parse_peer(ret, mk_str_of(word));

    if (!is_read && read_file(word, &text, NULL) == 0) {
        const char *line = mk_buf_text(&text);

        is_read = mk_key_parse(&key, mk_buf_bytes(&text), NULL) == 0;
        *ret = key.peer;
        is_read = is_read || journal_parse_peer(ret, (struct mk_str){line, strcspn(line, "\r\n")});
    }
    mk_key_done(&key);
    mk_buf_wipe(&text);
    return is_read ? 0
                   : complain(STATUS_USAGE,
                              "%s is no peer id, key file or host file; a reader gets its 64 hex "
                              "digits from `coalition key show FILE`",
                              word);
}

static int journal_remove_reader(struct mk_journal_readers *io, const struct mk_peer *peer,
                                 struct mk_arena *a)
{
    struct mk_journal_readers left = {0};

    if (!mk_peer_among(peer, io->v, io->n))
        return complain(STATUS_CHECK,
                        "%s is not among the readers, which `coalition host journal NODE` lists; "
                        "the members can always read, and the operator unless data is closed",
                        MK_HEX(peer));
    left.v = mk_arena_take(a, io->n * sizeof *peer);
    for (size_t i = 0; i < io->n; i++) {
        if (!mk_peer_eq(&io->v[i], peer))
            ((struct mk_peer *)left.v)[left.n++] = io->v[i];
    }
    *io = left;
    return 0;
}

static int journal_change_settings(struct journal_command *c)
{
    struct mk_journal_readers *readers = &c->settings.readers;
    int status = 0;

    if (!c->settings.is_kept && !c->on && !c->off && !c->removes)
        return complain(STATUS_CHECK, "this node keeps no journal; add --on to begin one");
    if (readers->is_public && c->words.n > 1)
        return complain(STATUS_CHECK,
                        "everyone may read this journal; end that first, with --remove --everyone");
    c->settings.is_kept = c->on || (c->settings.is_kept && !c->off);
    if (c->everyone && !c->removes && !readers->is_public)
        status = confirm(c->yes, "Anybody will be able to read all past commands and values.");
    if (c->everyone && (!c->removes || readers->is_public))
        *readers = (struct mk_journal_readers){.is_public = !c->removes};
    for (unsigned i = 1; status == 0 && i < c->words.n; i++) {
        struct mk_peer peer;

        status = journal_read_reader(&peer, c->words.v[i]);
        if (status == 0 && c->removes)
            status = journal_remove_reader(readers, &peer, &c->arena);
        else if (status == 0)
            journal_add_reader(readers, &peer, &c->arena);
    }
    return status;
}

/* A node follows its file's readers by itself, but begins or ends a journal only at a start. */
static int journal_change_file(struct journal_command *c)
{
    const bool was_kept = c->settings.is_kept;
    struct mk_fault why = {{0}};
    struct mk_buf text = {0};
    int status = journal_change_settings(c);

    if (status == 0)
        status = complain_of(read_file(c->config, &text, &why), &why);
    if (status == 0)
        status = journal_put(&text, &c->settings);
    if (status == 0)
        status = was_kept != c->settings.is_kept
                     ? host_replace_file(c->config, mk_buf_bytes(&text))
                     : host_rewrite_file(c->config, mk_buf_bytes(&text));
    mk_buf_done(&text);
    return status;
}

/* --- the running node ------------------------------------------------------------------------- */

static void journal_ask(struct journal_command *c)
{
    struct host_owner *o = &c->owner;

    mk_peer_status_free(o->site.status);
    o->site.status = NULL;
    if (!c->is_sealed)
        (void)mk_peer_status_ask(o->client.network, &o->site.status, o->client.address,
                                 JOURNAL_ASK_MS, NULL);
}

static bool journal_has_closed(const struct journal_command *c)
{
    const struct mk_component_status *x;
    bool has = false;

    for (size_t i = 0; (x = mk_peer_component_at(c->owner.site.status, i)) != NULL; i++)
        has |= x->journal.has_closed;
    return has;
}

/* Naming a customer would show it the other customers' data. */
static int journal_confirm_readers(struct journal_command *c)
{
    if (c->words.n == 1 || c->removes)
        return 0;
    journal_ask(c);
    if (!journal_has_closed(c))
        return 0;
    return confirm(c->yes, "A reader also gets all data in closed maps and streams.");
}

/* One command only adds readers or only removes some, so their number shows its effect. */
static bool journal_has_applied(const struct journal_command *c)
{
    const struct mk_journal_readers *wanted = &c->settings.readers;
    const struct mk_component_status *x;

    for (size_t i = 0; (x = mk_peer_component_at(c->owner.site.status, i)) != NULL; i++) {
        if (x->journal.is_served &&
            (x->journal.is_public != wanted->is_public || x->journal.readers != wanted->n))
            return false;
    }
    return true;
}

static int journal_await_readers(struct journal_command *c)
{
    const uint64_t deadline = monotonic_ms() + JOURNAL_APPLY_MS;

    for (journal_ask(c); !journal_has_applied(c); journal_ask(c)) {
        if (monotonic_ms() >= deadline)
            return complain(STATUS_TIMEOUT,
                            "the node file has these readers, but the running node still admits "
                            "the earlier ones; restart it");
        host_owner_pause(&c->owner);
    }
    return 0;
}

static int journal_drop(struct journal_command *c)
{
    struct host_owner *o = &c->owner;
    struct mk_fault why = {{0}};
    char date[MK_DATE_TEXT];
    int status;

    if (c->is_sealed)
        return complain(STATUS_USAGE, "only the node's key can drop its journal, and it is sealed");
    if (!c->settings.is_kept)
        return complain(STATUS_CHECK, "this node keeps no journal; to delete an earlier one, "
                                      "remove the folder `journal` in the node's `dir`");
    status = host_owner_read_status(o);
    if (status == 0)
        status = confirm(c->yes,
                         "This deletes the history of all this host's organisms from before %s, "
                         "and the host will not fetch it again.",
                         mk_date_text(c->before_ms / SECOND_MS, date));
    if (status == 0)
        status = complain_of(mk_node_drop_journal(o->client.network, &c->dropped, &o->key,
                                                  o->client.address, c->before_ms, JOURNAL_DROP_MS,
                                                  &why),
                             &why);
    return status;
}

/* --- printing --------------------------------------------------------------------------------- */

static void journal_print_json(const struct journal_command *c)
{
    const struct mk_peer_status *node = c->owner.site.status;
    json_t *readers = json_array(), *rows = node != NULL ? json_array() : json_null(), *o;
    const struct mk_component_status *x;

    for (size_t i = 0; i < c->settings.readers.n; i++)
        json_array_append_new(readers, json_id(&c->settings.readers.v[i]));
    for (size_t i = 0; (x = mk_peer_component_at(node, i)) != NULL; i++)
        json_array_append_new(rows, json_pack("{s:s, s:o, s:O?}", "component", x->label,
                                              "deployment", json_id(&x->deployment), "journal",
                                              json_object_get(x->json, "journal")));
    o = json_pack("{s:b, s:b, s:o, s:o}", "kept", c->settings.is_kept, "everyone",
                  c->settings.readers.is_public, "readers", readers, "components", rows);
    if (c->drop_before != NULL)
        json_object_set_new(o, "dropped",
                            json_pack("{s:I, s:I}", "segments", (json_int_t)c->dropped.segments,
                                      "bytes", (json_int_t)c->dropped.bytes));
    print_json(o);
}

static void journal_print_text(struct journal_command *c)
{
    const struct mk_journal_readers *readers = &c->settings.readers;
    const struct mk_component_status *x;
    bool has_any = false;

    if (c->drop_before != NULL && c->dropped.segments == 0)
        puts("dropped nothing: no segment ends before that time");
    else if (c->drop_before != NULL)
        printf("dropped %" PRIu64 " segment%s, %" PRIu64 " bytes\n", c->dropped.segments,
               c->dropped.segments == 1 ? "" : "s", c->dropped.bytes);
    if (!c->settings.is_kept) {
        puts("the node file asks for no journal; --on begins one");
        return;
    }
    for (size_t i = 0; (x = mk_peer_component_at(c->owner.site.status, i)) != NULL; i++) {
        if (x->has_ended)
            continue;
        printf("%s: %s", shown_at(x->json, "component"), x->journal.is_kept ? "" : "no journal\n");
        journal_print("", x->journal);
        if (x->journal.has_closed)
            puts("    it has closed data: named readers get all of it, and --everyone does not "
                 "apply; the operator must be named too");
        has_any |= x->journal.is_kept;
    }
    if (!has_any && c->owner.site.status != NULL)
        puts("the node file asks for a journal; restart the node, or see its log for the reason");
    if (readers->is_public && journal_has_closed(c)) {
        puts("readers: everyone, except for an organism with closed data");
        return;
    }
    if (readers->is_public)
        puts("readers: everyone");
    else
        printf("readers: the members%s the operator%s%s\n", readers->n > 0 ? "," : " and",
               journal_has_closed(c) ? " (except for closed data)" : "",
               readers->n > 0 ? ", and" : "");
    for (size_t i = 0; i < readers->n; i++)
        printf("  %s\n", MK_HEX(&readers->v[i]));
}

static int journal_run(struct journal_command *c)
{
    int status = journal_confirm_readers(c);

    if (status != 0)
        return status;
    if (journal_changes_file(c))
        status = journal_change_file(c);
    else if (c->drop_before != NULL)
        status = journal_drop(c);
    if (status == 0)
        status = journal_await_readers(c);
    if (status != 0)
        return status;
    if (c->words.json)
        journal_print_json(c);
    else
        journal_print_text(c);
    if (c->owner.site.status == NULL && c->settings.is_kept)
        complain(STATUS_DONE,
                 "the node %s, so the journal's size is unknown; a running node applies its file's "
                 "readers within seconds",
                 c->is_sealed ? "has a sealed key and was not asked" : "does not answer");
    return 0;
}

int cmd_host_journal(int argc, char **argv)
{
    struct journal_command c = {0};
    struct mk_fault why = {{0}};
    struct coa_node_file file;
    int status;

    journal_parse(&c, argc, argv);
    c.config = file_in_folder(c.words.v[0], HOST_CONFIG);
    if (target_kind_of(c.config) != TARGET_FILE)
        return target_refuse(c.words.v[0], "a node file");
    status = c.off ? 0 : journal_check_allowed(c.config);
    if (status != 0)
        return status;
    if (load_node(&file, c.config, &why) != 0)
        return complain_from(STATUS_USAGE, &why, "%s", why.text);
    c.is_sealed = file.sealing != NULL;
    coa_node_file_done(&file);
    c.settings = journal_load(c.config, &c.arena);
    if (!c.is_sealed)
        status = host_owner_open(&c.owner, c.words.v[0]);
    if (status == 0)
        status = journal_run(&c);
    host_owner_close(&c.owner);
    mk_arena_done(&c.arena);
    return status;
}
