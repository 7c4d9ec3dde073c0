/* driver.c - runs a member's duties, reports on them, and serves the log's files over HTTP. */
#include "chronicle/anchor.h"
#include "chronicle/history.h"
#include "chronicle/member.h"
#include "chronicle/notice.h"

#include <inttypes.h>
#include <mosaik/files.h>

#define DRIVER_FEED_PACE_NS MK_MS

enum {
    DRIVER_COSIGNING,
    DRIVER_STORING,
    DRIVER_FETCHING,
    DRIVER_FEEDING,
    DRIVER_ARCHIVING,
    DRIVER_ANCHORING,
    DRIVER_DUTIES
};

struct driver {
    struct mk_driver base;
    struct mk_host *host;
    struct chronicle_machine *machine;
    struct chronicle_history history;
    struct chronicle_duty *duties[DRIVER_DUTIES + 1]; /* up to the first NULL */
    struct chronicle_channel channel; /* without subjects if the driver got no coalition file */
    struct chronicle_feed feed;
    struct chronicle_recorder *recorder; /* NULL without a coalition file */
    uint64_t fed;                        /* entries that the feed has seen */
    struct mk_arena arena;
};
#define DRIVER_OF(d) mk_container_of(d, struct driver, base)

static void driver_changed(struct mk_driver *base)
{
    for (struct chronicle_duty **duty = DRIVER_OF(base)->duties; *duty != NULL; duty++)
        chronicle_duty_wake(*duty);
    if (DRIVER_OF(base)->recorder != NULL)
        chronicle_recorder_changed(DRIVER_OF(base)->recorder);
}

static int driver_start(struct mk_driver *base, struct mk_host *h, struct mk_fault *reterr)
{
    struct driver *d = DRIVER_OF(base);

    (void)reterr;
    d->host = h;
    chronicle_history_open(&d->history, &d->machine->log, mk_host_loop(h));
    for (struct chronicle_duty **duty = d->duties; *duty != NULL; duty++) {
        (*duty)->host = h;
        (*duty)->machine = d->machine;
    }
    if (d->recorder != NULL)
        chronicle_recorder_start(d->recorder, h);
    driver_changed(base);
    return 0;
}

static uint64_t driver_done(const struct driver *d, unsigned duty)
{
    return d->duties[duty] != NULL ? d->duties[duty]->entries : 0;
}

static void driver_status(const struct mk_driver *base, struct mk_buf *json)
{
    const struct driver *d = DRIVER_OF(base);

    mk_buf_printf(json, "\"entries\":%" PRIu64 ",\"cosigned\":%" PRIu64, d->machine->log.size,
                  d->machine->published.size);
    mk_buf_printf(json, ",\"dropped\":%" PRIu64, d->machine->log.dropped * TLOG_WIDTH);
    mk_buf_printf(json, ",\"archived\":%" PRIu64 ",\"anchored\":%" PRIu64,
                  driver_done(d, DRIVER_ARCHIVING), driver_done(d, DRIVER_ANCHORING));
    if (d->host != NULL && (!chronicle_fetching_is_done(d->duties[DRIVER_FETCHING]) ||
                            !chronicle_storing_is_true(d->duties[DRIVER_STORING])))
        mk_buf_put_str(json, ",\"not_caught_up\":\"its `history` lacks entries\"");
    for (struct chronicle_duty *const *duty = d->duties; *duty != NULL; duty++) {
        if ((*duty)->status == 0)
            continue;
        mk_buf_printf(json, ",\"%s_error\":", (*duty)->name);
        mk_print_json_str(json, mk_str_of((*duty)->fault.text));
    }
}

enum { METRIC_ENTRIES, METRIC_BYTES, METRIC_FAILURES };
const struct mk_metric chronicle_metrics[] = {
    [METRIC_ENTRIES] = {"chronicle_entries", "stage",
                        "Entries of this segment that reached a stage."},
    [METRIC_BYTES] = {"chronicle_log_bytes", NULL, "Bytes of this segment's entries."},
    [METRIC_FAILURES] = {"chronicle_failures_total", "duty",
                         "Attempts that failed and are retried.", true},
    {0},
};

static void driver_metrics(const struct mk_driver *base, struct mk_metrics *m)
{
    static const char *const stages[] = {"appended", "cosigned", "archived", "anchored"};
    const struct driver *d = DRIVER_OF(base);
    const uint64_t entries[] = {d->machine->log.size, d->machine->published.size,
                                driver_done(d, DRIVER_ARCHIVING), driver_done(d, DRIVER_ANCHORING)};

    for (size_t i = 0; i < MK_COUNT(stages); i++)
        mk_metric_put(m, &chronicle_metrics[METRIC_ENTRIES], &stages[i], entries[i]);
    mk_metric_put(m, &chronicle_metrics[METRIC_BYTES], NULL, d->machine->log.bytes);
    for (struct chronicle_duty *const *duty = d->duties; *duty != NULL; duty++)
        mk_metric_put(m, &chronicle_metrics[METRIC_FAILURES], &(*duty)->name, (*duty)->failures);
}

/* It is over its limit as soon as anything is missing, which raises the alert of a full cap. */
static void driver_caps(const struct mk_driver *base, struct mk_caps *io)
{
    const struct chronicle_duty *fetching = DRIVER_OF(base)->duties[DRIVER_FETCHING];

    mk_caps_put(
        io, (struct mk_cap){"missing_bundles",
                            fetching->machine != NULL ? chronicle_fetching_missing(fetching) : 0, 1,
                            false, "wait until it has fetched them; replace no other member"});
}

/* --- the feed --------------------------------------------------------------------------------- */

/** Shows the feed the rest of the next bundle that may have notices. */
static int driver_feed_on(struct driver *d, struct mk_fault *reterr)
{
    const struct chronicle_log *l = &d->machine->log;
    uint64_t end;
    int rv;

    d->fed = chronicle_log_next_notice(l, d->fed);
    end = mk_min(l->size, (d->fed / TLOG_WIDTH + 1) * TLOG_WIDTH);
    rv = chronicle_log_load(l, d->fed, reterr);
    for (; rv == 0 && d->fed < end; d->fed++) {
        struct chronicle_entry e = chronicle_log_entry(l, d->fed);

        chronicle_feed_add(&d->feed, &d->channel, &e);
        chronicle_recorder_read(d->recorder, &e);
    }
    return rv;
}

/* Dropped bundles are read in the background, so that no request has to read them all. */
struct driver_feeding {
    struct chronicle_duty duty;
    struct driver *driver;
};

static bool driver_feed_due(const struct chronicle_duty *duty)
{
    const struct driver *d = mk_container_of(duty, struct driver_feeding, duty)->driver;

    return d->channel.n_subjects > 0 && d->fed < d->machine->log.dropped * TLOG_WIDTH;
}

static void driver_feed_attempt(struct chronicle_duty *duty)
{
    struct mk_fault fault;
    int rv = driver_feed_on(mk_container_of(duty, struct driver_feeding, duty)->driver, &fault);

    chronicle_duty_end(duty, rv, &fault);
}

static struct chronicle_duty *driver_feeding_new(struct driver *d)
{
    struct driver_feeding *f = mk_alloc(sizeof *f);

    *f = (struct driver_feeding){
        {"feeding", DRIVER_FEED_PACE_NS, driver_feed_due, driver_feed_attempt}, d};
    return &f->duty;
}

/** False: the duty is still reading old entries, as after a start. */
static bool driver_catch_up(void *arg)
{
    struct driver *d = arg;
    const struct chronicle_log *l = &d->machine->log;

    for (unsigned read = 0; d->fed < l->size; read++) {
        if ((read >= CHRONICLE_CACHED && d->fed < l->dropped * TLOG_WIDTH) ||
            driver_feed_on(d, NULL) != 0)
            return false;
    }
    return true;
}

static bool driver_put_feed(struct driver *d, struct mk_buf *ret)
{
    if (!driver_catch_up(d))
        return false;
    mk_host_page_type(d->host, "application/atom+xml");
    chronicle_feed_print(ret, &d->feed, &d->channel);
    return true;
}

/* --- pages, and the driver's life ------------------------------------------------------------- */

static bool driver_page(struct mk_driver *base, struct mk_str target, struct mk_buf *ret)
{
    struct driver *d = DRIVER_OF(base);
    struct mk_str path = tlog_cut(&target, '?');
    struct mk_buf scratch = {0};
    struct mk_bytes file;

    if (mk_host_gates_readers(d->host) || tlog_cut(&path, '/').n > 0)
        return false;
    if (mk_str_is(path, "feed.atom") && d->channel.n_subjects > 0)
        return driver_put_feed(d, ret);
    file = chronicle_machine_file(d->machine, path.n > 0 ? path : MK_STR("checkpoint"), &scratch);
    /* A bundle holds strangers' bytes, which a browser must never take for a page. */
    mk_host_page_type(d->host,
                      scratch.n > 0 ? "text/plain; charset=utf-8" : "application/octet-stream");
    mk_buf_put(ret, file.p, file.n);
    mk_buf_done(&scratch);
    return file.n > 0;
}

static void driver_stop(struct mk_driver *base)
{
    struct driver *d = DRIVER_OF(base);

    for (struct chronicle_duty **duty = d->duties; *duty != NULL; duty++)
        chronicle_duty_free(*duty);
    if (d->host != NULL)
        chronicle_history_close(&d->history, &d->machine->log);
    chronicle_recorder_free(d->recorder);
    chronicle_feed_done(&d->feed);
    mk_arena_done(&d->arena);
    mk_free(d);
}

static const struct mk_driver_ops driver_ops = {.start = driver_start,
                                                .changed = driver_changed,
                                                .status = driver_status,
                                                .stop = driver_stop,
                                                .metrics = driver_metrics,
                                                .page = driver_page,
                                                .caps = driver_caps};

static const char *driver_setting(struct driver *d, const char *folder, struct mk_str stated,
                                  const char *otherwise)
{
    return stated.n > 0 ? mk_files_join(&d->arena, folder, stated) : otherwise;
}

static int driver_add_duties(struct driver *d, const struct coa_start *s, struct mk_fault *reterr)
{
    const struct coa_chronicle_content *c = s->content;
    const struct chronicle_settings *set = s->settings;
    struct chronicle_contract contract;
    char hex[MK_ID_HEX];
    struct mk_str module = mk_str_of(mk_id_hex(&s->deployment, hex));
    const char *archive =
        mk_files_join(&d->arena, driver_setting(d, s->folder, set->archive, "chronicle"), module);
    unsigned flags = set->archive.n > 0 ? 0 : MK_FILES_OWN;

    d->duties[DRIVER_COSIGNING] = chronicle_cosigning_new();
    d->duties[DRIVER_STORING] = chronicle_storing_new();
    d->duties[DRIVER_FETCHING] = chronicle_fetching_new(archive, flags);
    d->duties[DRIVER_FEEDING] = driver_feeding_new(d);
    d->duties[DRIVER_ARCHIVING] = chronicle_archiving_new(archive, flags);
    if (mk_str_is(c->anchor, "file")) {
        d->duties[DRIVER_ANCHORING] = chronicle_file_anchoring_new(
            c->anchor_every,
            driver_setting(d, s->folder, set->path, mk_files_join(&d->arena, "anchors", module)),
            set->path.n > 0 ? 0 : MK_FILES_OWN);
    } else if (!mk_str_is(c->anchor, "none")) {
        if (chronicle_contract_parse(&contract, c->anchor, reterr) != 0)
            return MK_EINVALID;
        d->duties[DRIVER_ANCHORING] = chronicle_evm_anchoring_new(
            c->anchor_every, &contract, driver_setting(d, NULL, set->rpc_url, NULL),
            driver_setting(d, s->folder, set->account, NULL));
    }
    return 0;
}

int chronicle_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    struct driver *d;
    int rv;

    *ret = NULL;
    if (!s->member)
        return 0;
    d = mk_alloc(sizeof *d);
    d->base.ops = &driver_ops;
    d->machine = mk_container_of(s->machine, struct chronicle_machine, machine);
    if (s->coalition != NULL) {
        d->channel = chronicle_channel_of(s->coalition, &d->arena);
        d->recorder = chronicle_recorder_new(s->coalition, &d->channel, d->machine,
                                             (struct chronicle_reader){driver_catch_up, d});
    }
    rv = driver_add_duties(d, s, reterr);
    if (rv == 0)
        *ret = &d->base;
    else
        driver_stop(&d->base);
    return rv;
}
