/* service.c - the feed as a service (coalition/service.h), and the rules of its content. */
#include "feed/internal.h"

#include "evm/evm.h"
#include "sources/form.h"

#include <string.h>

#define DEFAULT_LEVELS 20

static const struct feed_content defaults = {
    .from = {sources_from_Http,
             .u.http = {.endpoint.url = MK_STR_INIT(""), .pointer = MK_STR_INIT("")}},
    .interval_ms = 1000,
    .datum = {feed_datum_Record, .u.record.surface = MK_STR_INIT("records")},
};

static int service_shorten(struct coa_tree *table, struct mk_fault *reterr)
{
    sources_move_keys(table, "logs pending", "datum");
    sources_move_keys(table, "surface keep_body signature", "datum.record");
    sources_move_keys(table, "base quote scale size_scale levels", "datum.depth");
    if (coa_tree_at(table, "datum.depth") != NULL)
        coa_tree_put(table, "datum.depth.levels", DEFAULT_LEVELS);
    return sources_from_shorten(table, reterr);
}

/* The short form states a URL's interval once. */
static void service_complete(void *value, struct coa_tree *table)
{
    struct feed_content *c = value;

    if (c->from.tag == sources_from_Http && coa_tree_at(table, "interval_ms") == NULL &&
        coa_tree_at(table, "interval") == NULL)
        c->interval_ms = c->from.u.http.interval_ms;
}

static bool service_is_signature(struct mk_str text)
{
    return text.n > 2 && text.p[text.n - 1] == ')' && memchr(text.p, '(', text.n) != NULL &&
           memchr(text.p, ' ', text.n) == NULL;
}

static const char *service_chain_rule(const struct feed_content *c)
{
    const struct feed_filter *f = &c->datum.u.logs;
    const bool logs = c->datum.tag == feed_datum_Logs;
    struct evm_address address;

    if (c->from.tag != sources_from_Http || c->from.u.http.credential.some)
        return "a chain is read at the `url` of a node that needs no credential";
    if ((logs ? f->chain_id : c->datum.u.pending.chain_id) == 0)
        return "a chain needs its chain_id";
    for (size_t i = 0; logs && i < f->addresses.n; i++) {
        if (evm_address_parse(&address, f->addresses.v[i], NULL) != 0 ||
            f->addresses.v[i].p[1] != 'x')
            return "an address is 0x and 40 hex digits, with a right checksum if it has capitals";
    }
    for (size_t i = 0; logs && i < f->events.n; i++) {
        if (!service_is_signature(f->events.v[i]))
            return "an event is a signature without names or spaces, like Sync(uint112,uint112)";
    }
    return NULL;
}

static const char *service_rule(const struct feed_content *c)
{
    uint32_t from = c->from.tag;

    if (c->interval_ms < FEED_INTERVAL_MIN_MS)
        return "the interval is at least 100 ms";
    if (c->datum.tag == feed_datum_Logs || c->datum.tag == feed_datum_Pending)
        return service_chain_rule(c);
    if (c->datum.tag == feed_datum_Depth) {
        if (from != sources_from_Cex || c->from.u.cex.venue.tag == sources_venue_KrakenV1)
            return "a book needs a `venue`, which is binance, coinbase or kraken";
        return feed_market_rule(&c->datum.u.depth);
    }
    if (from != sources_from_Http && from != sources_from_Command && from != sources_from_File)
        return "records come from a url, a command or a file; a book needs base, quote, scale and "
               "size_scale";
    if (from != sources_from_Http && c->datum.u.record.signature.some)
        return "`signature` names a response header, so it needs a url";
    return NULL;
}

static int service_check(const void *value, struct mk_fault *reterr)
{
    const struct feed_content *c = value;
    const char *rule = sources_from_rule(&c->from);

    if (rule == NULL)
        rule = service_rule(c);
    return rule == NULL ? 0 : mk_fault(reterr, MK_EMALFORMED, "%s", rule);
}

static int service_check_settings(const void *value, struct mk_fault *reterr)
{
    const struct sources_settings *s = value;
    struct mk_arena arena = {0};
    struct feed_archive archive;
    int rv = s->archive.some ? feed_archive_parse(&archive, s->archive.v, &arena, reterr) : 0;

    mk_arena_done(&arena);
    return rv;
}

static unsigned service_surfaces(const void *content, struct mk_surface_spec *ret,
                                 struct mk_arena *a)
{
    *ret = feed_surface(&((const struct feed_content *)content)->datum, a);
    return 1;
}

static const struct coa_command commands[] = {
    {"feed read", "ORGANISM [--once] [--settings FILE] [--counts]",
     "Read a feed's source and print what would be committed.\n"
     "It prints one JSON object per line. Nodes run this command automatically.",
     "Record; Depth; Logs; Pending; source, state, why", feed_read,
     (const char *const[]){"--once: Stop after the first item",
                           "--settings: A node's settings, for `resolve`, `headers` and `archive`",
                           "--counts: Also print the counts of messages each second", NULL},
     true},
    {"feed audit", "ORGANISM --archive DIR... [--from SEQ]",
     "Check a feed's certified records against archived bodies.",
     "records, verified, missing, altered", feed_audit,
     (const char *const[]){"--archive: A member's archive; give that of each member that has led",
                           "--from: Skip the records before this one", NULL}},
    {0},
};

const struct coa_service feed_service = {
    .type = "feed",
    .about = "Turns a URL, a command, a file or an exchange's order book into a certified stream.",
    .content = {&feed_content_type, &defaults, "from", service_shorten, service_check,
                service_complete},
    .settings = {.type = &sources_settings_type,
                 .shorten = sources_settings_shorten,
                 .check = service_check_settings},
    .surfaces = service_surfaces,
    .machine = feed_machine_new,
    .driver = feed_driver_new,
    .values = (const struct mk_type *const[]){&feed_record_type, &feed_depth_type, &feed_block_type,
                                              &feed_pending_type, NULL},
    .commands = commands,
    .metrics = feed_metrics,
    .command = &feed_command_type,
    .unverified = "let each owner run its own feed, and compare them",
};
