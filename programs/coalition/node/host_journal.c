/* host_journal.c - `coalition host journal NODE [READER...]`: an owner's control of the journals.
 */
#include "confirm.h"
#include "host.h"
#include "host/node_journal.h"
#include "host_owner.h"
#include "present.h"
#include "supervise.h"
#include "target.h"

#include <internal/libc.h>
#include <mosaik/display.h>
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
    bool on, off, removes, everyone, all, yes;
    const char *component, *drop_before, *config;
    uint64_t before_ms;
    bool is_sealed; /* so its node cannot be asked */
    struct present present;
    struct node_journals journals;
    MK_VEC(const struct present_component *) meant; /* one deployment of each organism */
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

static bool journal_admits(const struct journal_command *c)
{
    return !c->removes && (c->everyone || c->words.n > 1);
}

static void journal_parse(struct journal_command *c, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"component", 'c', "NAME", "The organism, if the node runs several", .text = &c->component},
        {"all", 0, NULL,
         "Turn on, turn off or drop the journals of all organisms, or remove readers from all",
         .given = &c->all},
        {"on", 0, NULL, "Keep a journal from now on", .given = &c->on},
        {"off", 0, NULL, "Stop writing and serving it; its files stay", .given = &c->off},
        {"everyone", 0, NULL, "Let anybody read it, whatever the organism's ACL says",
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
    if (c->all && c->component != NULL)
        wrong_usage("give either --component or --all");
    if (c->all && journal_admits(c))
        wrong_usage("a reader is named for one organism; give --component instead of --all");
    if (c->everyone && c->words.n > 1)
        wrong_usage("give either readers or --everyone");
    if (c->removes && !c->everyone && c->words.n == 1)
        wrong_usage("--remove needs the readers to remove, or --everyone");
    if (c->drop_before != NULL && journal_changes_file(c))
        wrong_usage("--drop-before takes no other change; run the command twice");
    if (c->drop_before != NULL)
        c->before_ms = journal_parse_time(c->drop_before);
}

/* --- the organisms ---------------------------------------------------------------------------- */

static bool journal_is_organism(const struct present *p, const struct present_component *x)
{
    for (const struct present_component *later = x + 1; later < p->v + p->n; later++) {
        if (!later->replica && strcmp(later->name, x->name) == 0)
            return false;
    }
    return x->organism != NULL && !x->replica;
}

static const char *journal_list_organisms(struct journal_command *c)
{
    MK_AUTO_BUF(names);

    for (size_t i = 0; i < c->present.n; i++) {
        if (journal_is_organism(&c->present, &c->present.v[i]))
            mk_buf_printf(&names, "%s%s", names.n > 0 ? ", " : "", c->present.v[i].name);
    }
    return names.n > 0 ? mk_display_text(&c->arena, mk_buf_str(&names)).p : "none";
}

static int journal_refuse_name(struct journal_command *c)
{
    return complain(STATUS_USAGE, "the node runs no organism \"%s\"; it runs %s", c->component,
                    journal_list_organisms(c));
}

/* The journal of an organism that has ended can still be dropped by its name. */
static int journal_select(struct journal_command *c)
{
    struct mk_fault why = {{0}};
    const int rv = present_read(&c->present, c->config, &why);

    for (size_t i = 0; i < c->present.n; i++) {
        const struct present_component *x = &c->present.v[i];

        if (journal_is_organism(&c->present, x) &&
            (c->component == NULL || strcmp(x->name, c->component) == 0))
            MK_VEC_PUSH(&c->meant, x);
    }
    if (rv != 0 && c->meant.n == 0 && !c->all)
        return complain_of(rv, &why);
    if (c->component != NULL)
        return c->meant.n > 0 || c->drop_before != NULL ? 0 : journal_refuse_name(c);
    if (c->all || (!journal_changes_file(c) && c->drop_before == NULL))
        return 0;
    if (c->meant.n != 1 || rv != 0)
        return complain(STATUS_USAGE, "name the organism with --component%s; the node runs %s",
                        journal_admits(c) ? "" : ", or give --all", journal_list_organisms(c));
    c->component = c->meant.v[0]->name;
    return 0;
}

static struct mk_journal_readers journal_readers_of(const struct journal_command *c,
                                                    const char *name)
{
    return coa_journal_of(&c->journals.stated, mk_str_of(name)).readers;
}

/* How many of those that are meant have a journal. */
static size_t journal_count_kept(const struct journal_command *c)
{
    size_t n = 0;

    for (size_t i = 0; i < c->meant.n; i++)
        n += node_journals_cover(&c->journals, c->meant.v[i]);
    return n;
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

/* False: it is not among them. */
static bool journal_take_out(struct mk_journal_readers *io, const struct mk_peer *peer,
                             struct mk_arena *a)
{
    struct mk_peer *left;
    size_t n = 0;

    if (!mk_peer_among(peer, io->v, io->n))
        return false;
    left = mk_arena_take(a, io->n * sizeof *left);
    for (size_t i = 0; i < io->n; i++) {
        if (!mk_peer_eq(&io->v[i], peer))
            left[n++] = io->v[i];
    }
    *io = (struct mk_journal_readers){.v = left, .n = n};
    return true;
}

static int journal_refuse_if_public(const struct coa_journal *x)
{
    return x->readers.is_public
               ? complain(STATUS_CHECK,
                          "everyone may read the journal of %s; end that first, with --remove "
                          "--everyone",
                          x->name.p)
               : 0;
}

static int journal_remove_readers(struct journal_command *c)
{
    const struct coa_journal_settings *s = &c->journals.stated;
    MK_AUTO_VEC(struct coa_journal *, entries);

    for (size_t i = 0; i < s->n; i++) {
        if (c->all || mk_str_is(s->v[i].name, c->component))
            MK_VEC_PUSH(&entries, &s->v[i]);
    }
    for (size_t i = 0; i < entries.n; i++) {
        if (!c->everyone)
            MK_TRY(journal_refuse_if_public(entries.v[i]));
        entries.v[i]->readers.is_public = false;
    }
    for (unsigned k = 1; k < c->words.n; k++) {
        bool was_reader = false;
        struct mk_peer peer;

        MK_TRY(journal_read_reader(&peer, c->words.v[k]));
        for (size_t i = 0; i < entries.n; i++)
            was_reader |= journal_take_out(&entries.v[i]->readers, &peer, &c->arena);
        if (!was_reader)
            return complain(STATUS_CHECK,
                            "%s is not among the readers, which `coalition host journal NODE` "
                            "lists; the members can always read, and the operator unless data is "
                            "closed",
                            MK_HEX(&peer));
    }
    return 0;
}

static int journal_add_readers(struct journal_command *c)
{
    struct coa_journal *x =
        coa_journal_edit(&c->journals.stated, mk_str_of(c->component), &c->arena);

    if (journal_count_kept(c) == 0 && !c->off)
        return complain(STATUS_CHECK, "this node keeps no journal of %s; add --on to begin one",
                        c->component);
    if (c->everyone && !x->readers.is_public)
        MK_TRY(confirm(c->yes, "Anybody will be able to read all past commands and values of %s.",
                       c->component));
    if (c->everyone)
        x->readers = (struct mk_journal_readers){.is_public = true};
    for (unsigned i = 1; i < c->words.n; i++) {
        struct mk_peer peer;

        MK_TRY(journal_refuse_if_public(x));
        MK_TRY(journal_read_reader(&peer, c->words.v[i]));
        coa_journal_add_reader(&x->readers, &peer, &c->arena);
    }
    return 0;
}

/* A node follows its file's readers by itself, but begins or ends a journal only at a start. */
static int journal_change_file(struct journal_command *c)
{
    struct coa_journal_settings *s = &c->journals.stated;
    const enum coa_journal_choice for_later_ones = s->keep;
    const size_t kept = journal_count_kept(c);
    struct mk_fault why = {{0}};
    MK_AUTO_BUF(text);

    MK_TRY(journal_check_convertible(&c->journals, c->config));
    if ((c->on || c->off) && c->all)
        journal_choose_for_all(s, c->on);
    else if (c->on || c->off)
        coa_journal_edit(s, mk_str_of(c->component), &c->arena)->keep =
            c->on ? COA_JOURNAL_ON : COA_JOURNAL_OFF;
    if (c->on && !c->all && journal_count_kept(c) == 0)
        return complain(
            STATUS_USAGE,
            "%s can have no journal, because its service or its society promises that erased texts "
            "leave the disk",
            c->component);
    if (c->removes)
        MK_TRY(journal_remove_readers(c));
    else if (journal_admits(c))
        MK_TRY(journal_add_readers(c));
    MK_TRY(complain_of(read_file(c->config, &text, &why), &why));
    MK_TRY(journal_put(&text, s));
    return kept != journal_count_kept(c) || for_later_ones != s->keep
               ? host_replace_file(c->config, mk_buf_bytes(&text))
               : host_rewrite_file(c->config, mk_buf_bytes(&text));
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

static bool journal_has_closed(const struct journal_command *c, const char *name)
{
    const struct mk_component_status *x;
    bool has = false;

    for (size_t i = 0; (x = mk_peer_component_at(c->owner.site.status, i)) != NULL; i++)
        has |= x->journal.has_closed && strcmp(x->label, name) == 0;
    return has;
}

/* Naming a customer would show it the other customers' data. */
static int journal_confirm_readers(struct journal_command *c)
{
    if (c->words.n == 1 || c->removes)
        return 0;
    journal_ask(c);
    if (!journal_has_closed(c, c->component))
        return 0;
    return confirm(c->yes, "A reader also gets all data in closed maps and streams.");
}

/* One command only adds readers or only removes some, so their number shows its effect. */
static bool journal_has_applied(const struct journal_command *c)
{
    const struct mk_component_status *x;

    for (size_t i = 0; (x = mk_peer_component_at(c->owner.site.status, i)) != NULL; i++) {
        const struct mk_journal_readers wanted = journal_readers_of(c, x->label);

        if (x->journal.is_served &&
            (x->journal.is_public != wanted.is_public || x->journal.readers != wanted.n))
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
    bool has_any = false;

    if (c->is_sealed)
        return complain(STATUS_USAGE, "only the node's key can drop its journal, and it is sealed");
    for (size_t i = 0; i < c->present.n; i++)
        has_any |= node_journals_cover(&c->journals, &c->present.v[i]);
    if (!has_any)
        return complain(STATUS_CHECK, "this node keeps no journal; to delete an earlier one, "
                                      "remove the folder `journal` in the node's `dir`");
    if (c->component != NULL &&
        mk_validate(&mk_name_type, &(struct mk_str){c->component, strlen(c->component)}, NULL) != 0)
        return journal_refuse_name(c);
    MK_TRY(host_owner_read_status(o));
    MK_TRY(confirm(c->yes,
                   "This deletes the history of %s from before %s, and the host will not fetch it "
                   "again.",
                   c->all ? "all this host's organisms" : c->component,
                   mk_date_text(c->before_ms / SECOND_MS, date)));
    MK_TRY(
        complain_of(mk_node_drop_journal(o->client.network, &c->dropped, &o->key, o->client.address,
                                         c->component, c->before_ms, JOURNAL_DROP_MS, &why),
                    &why));
    return !c->all && c->meant.n == 0 && c->dropped.segments == 0 ? journal_refuse_name(c) : 0;
}

/* --- printing --------------------------------------------------------------------------------- */

static bool journal_shows(const struct journal_command *c, const struct mk_component_status *x)
{
    return c->component == NULL || strcmp(x->label, c->component) == 0;
}

static json_t *journal_setting_json(const struct journal_command *c,
                                    const struct present_component *x)
{
    const struct mk_journal_readers readers = journal_readers_of(c, x->name);
    json_t *peers = json_array();

    for (size_t i = 0; i < readers.n; i++)
        json_array_append_new(peers, json_id(&readers.v[i]));
    return json_pack("{s:s, s:b, s:b, s:o}", "name", x->name, "kept",
                     node_journals_cover(&c->journals, x), "everyone", readers.is_public, "readers",
                     peers);
}

static void journal_print_json(const struct journal_command *c)
{
    const struct mk_peer_status *node = c->owner.site.status;
    json_t *organisms = json_array(), *rows = node != NULL ? json_array() : json_null();
    json_t *o = c->meant.n == 1 ? journal_setting_json(c, c->meant.v[0]) : json_object();
    const struct mk_component_status *x;

    for (size_t i = 0; i < c->meant.n; i++)
        json_array_append_new(organisms, journal_setting_json(c, c->meant.v[i]));
    for (size_t i = 0; (x = mk_peer_component_at(node, i)) != NULL; i++) {
        if (journal_shows(c, x))
            json_array_append_new(rows, json_pack("{s:s, s:o, s:O?}", "component", x->label,
                                                  "deployment", json_id(&x->deployment), "journal",
                                                  json_object_get(x->json, "journal")));
    }
    json_object_set_new(o, "organisms", organisms);
    json_object_set_new(o, "components", rows);
    if (c->drop_before != NULL)
        json_object_set_new(o, "dropped",
                            json_pack("{s:I, s:I}", "segments", (json_int_t)c->dropped.segments,
                                      "bytes", (json_int_t)c->dropped.bytes));
    print_json(o);
}

static void journal_print_readers(const struct journal_command *c, const char *name)
{
    const struct mk_journal_readers readers = journal_readers_of(c, name);
    const bool has_closed = journal_has_closed(c, name);

    if (has_closed)
        puts("    it has closed data: named readers get all of it, and --everyone does not apply; "
             "the operator must be named too");
    printf("    readers: %s%s\n",
           has_closed          ? "the members"
           : readers.is_public ? "everyone"
                               : "the members and the operator",
           readers.n > 0 ? ", and" : "");
    for (size_t i = 0; i < readers.n; i++)
        printf("      %s\n", MK_HEX(&readers.v[i]));
}

static void journal_print_organism(struct journal_command *c, const struct present_component *of)
{
    const char *name = mk_display_text(&c->arena, mk_str_of(of->name)).p;
    const bool is_wanted = node_journals_cover(&c->journals, of);
    const struct mk_component_status *x;
    bool is_kept = false;

    for (size_t i = 0; (x = mk_peer_component_at(c->owner.site.status, i)) != NULL; i++) {
        if (x->has_ended || strcmp(x->label, of->name) != 0)
            continue;
        journal_print(mk_arena_printf(&c->arena, "%s: ", name), x->journal);
        is_kept |= x->journal.is_kept;
    }
    if (is_kept && !is_wanted)
        puts("    it is turned off; restart the node to end it");
    else if (!is_wanted)
        printf("%s: %s\n", name,
               mk_display_text(&c->arena,
                               mk_str_of(node_journals_describe(&c->present, of, &c->arena)))
                   .p);
    else if (!is_kept)
        printf("%s: %s\n", name,
               c->owner.site.status == NULL
                   ? "it has a journal"
                   : "it has no journal yet; restart the node, or see its log for the reason");
    if (is_wanted)
        journal_print_readers(c, of->name);
}

static void journal_print_text(struct journal_command *c)
{
    if (c->drop_before != NULL && c->dropped.segments == 0)
        puts("dropped nothing: no segment ends before that time");
    else if (c->drop_before != NULL)
        printf("dropped %" PRIu64 " segment%s, %" PRIu64 " bytes\n", c->dropped.segments,
               c->dropped.segments == 1 ? "" : "s", c->dropped.bytes);
    for (size_t i = 0; i < c->meant.n; i++)
        journal_print_organism(c, c->meant.v[i]);
    if (c->meant.n == 0 && c->component == NULL)
        puts("the node runs no organism, and modules have no journal");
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
    if (c->owner.site.status == NULL && journal_count_kept(c) > 0)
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
    if (load_node(&file, c.config, &why) != 0)
        return complain_from(STATUS_USAGE, &why, "%s", why.text);
    c.is_sealed = file.sealing != NULL;
    coa_node_file_done(&file);
    c.journals = node_journals_load(program_io(), c.config, &c.arena);
    status = journal_select(&c);
    if (status == 0 && !c.is_sealed)
        status = host_owner_open(&c.owner, c.words.v[0]);
    if (status == 0)
        status = journal_run(&c);
    host_owner_close(&c.owner);
    mk_vec_done(&c.meant);
    present_done(&c.present);
    mk_arena_done(&c.arena);
    return status;
}
