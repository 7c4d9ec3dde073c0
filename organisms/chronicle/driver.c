/* driver.c - runs a member's duties, reports on them, and serves the log's files over HTTP. */
#include "chronicle/anchor.h"
#include "chronicle/member.h"
#include "chronicle/notice.h"

#include <inttypes.h>
#include <mosaik/files.h>

enum { DRIVER_COSIGNING, DRIVER_ARCHIVING, DRIVER_ANCHORING, DRIVER_DUTIES };

struct driver {
    struct mk_driver base;
    struct mk_host *host;
    const struct chronicle_machine *machine;
    struct chronicle_duty *duties[DRIVER_DUTIES + 1]; /* up to the first NULL */
    struct chronicle_channel channel; /* without subjects if the driver got no coalition file */
    struct chronicle_feed feed;
    uint64_t fed; /* entries that the feed has seen */
    struct mk_arena arena;
};
#define DRIVER_OF(d) mk_container_of(d, struct driver, base)

static void driver_changed(struct mk_driver *base)
{
    for (struct chronicle_duty **duty = DRIVER_OF(base)->duties; *duty != NULL; duty++)
        chronicle_duty_wake(*duty);
}

static int driver_start(struct mk_driver *base, struct mk_host *h, struct mk_fault *reterr)
{
    struct driver *d = DRIVER_OF(base);

    (void)reterr;
    d->host = h;
    for (struct chronicle_duty **duty = d->duties; *duty != NULL; duty++) {
        (*duty)->host = h;
        (*duty)->machine = d->machine;
    }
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

    mk_buf_printf(json, "\"entries\":%" PRIu64 ",\"cosigned\":%" PRIu64, d->machine->log.tree.size,
                  d->machine->published.size);
    mk_buf_printf(json, ",\"archived\":%" PRIu64 ",\"anchored\":%" PRIu64,
                  driver_done(d, DRIVER_ARCHIVING), driver_done(d, DRIVER_ANCHORING));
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
    const uint64_t entries[] = {d->machine->log.tree.size, d->machine->published.size,
                                driver_done(d, DRIVER_ARCHIVING), driver_done(d, DRIVER_ANCHORING)};

    for (size_t i = 0; i < MK_COUNT(stages); i++)
        mk_metric_put(m, &chronicle_metrics[METRIC_ENTRIES], &stages[i], entries[i]);
    mk_metric_put(m, &chronicle_metrics[METRIC_BYTES], NULL, d->machine->log.bundles.n);
    for (struct chronicle_duty *const *duty = d->duties; *duty != NULL; duty++)
        mk_metric_put(m, &chronicle_metrics[METRIC_FAILURES], &(*duty)->name, (*duty)->failures);
}

static void driver_put_feed(struct driver *d, struct mk_buf *ret)
{
    for (; d->fed < d->machine->log.tree.size; d->fed++) {
        struct chronicle_entry e = chronicle_log_entry(&d->machine->log, d->fed);

        chronicle_feed_add(&d->feed, &d->channel, &e);
    }
    mk_host_page_type(d->host, "application/atom+xml");
    chronicle_feed_print(ret, &d->feed, &d->channel);
}

static bool driver_page(struct mk_driver *base, struct mk_str target, struct mk_buf *ret)
{
    struct driver *d = DRIVER_OF(base);
    struct mk_str path = tlog_cut(&target, '?');
    struct mk_buf scratch = {0};
    struct mk_bytes file;

    if (mk_host_gates_readers(d->host) || tlog_cut(&path, '/').n > 0)
        return false;
    if (mk_str_is(path, "feed.atom") && d->channel.n_subjects > 0) {
        driver_put_feed(d, ret);
        return true;
    }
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
    chronicle_feed_done(&d->feed);
    mk_arena_done(&d->arena);
    mk_free(d);
}

static const struct mk_driver_ops driver_ops = {.start = driver_start,
                                                .changed = driver_changed,
                                                .status = driver_status,
                                                .stop = driver_stop,
                                                .metrics = driver_metrics,
                                                .page = driver_page};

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

    d->duties[DRIVER_COSIGNING] = chronicle_cosigning_new();
    d->duties[DRIVER_ARCHIVING] = chronicle_archiving_new(
        mk_files_join(&d->arena, driver_setting(d, s->folder, set->archive, "chronicle"), module),
        set->archive.n > 0 ? 0 : MK_FILES_OWN);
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
    if (s->coalition != NULL)
        d->channel = chronicle_channel_of(s->coalition, &d->arena);
    rv = driver_add_duties(d, s, reterr);
    if (rv == 0)
        *ret = &d->base;
    else
        driver_stop(&d->base);
    return rv;
}
