/* service.c - the price oracle as a service (coalition/service.h). */
#include "price-oracle/internal.h"

#include "sources/form.h"

static const char *service_catalog_digest(struct mk_id *ret, const void *content)
{
    *ret = price_oracle_catalog_digest(content);
    return "catalog_digest";
}

static int service_check_settings(const void *value, struct mk_fault *reterr)
{
    if (((const struct sources_settings *)value)->archive.some)
        return mk_fault(reterr, MK_EMALFORMED, "archive: only a feed of records keeps bodies");
    return 0;
}

static const struct coa_command service_commands[] = {
    {"oracle read", "ORGANISM [--once] [--settings FILE] [--chain FILE] [--counts]",
     "Read a price oracle's sources and print their quotes.\n"
     "It prints one JSON object per line. Nodes run this command automatically.",
     "round, time_ms, evidence, quotes; close; source, state, why", price_oracle_read,
     (const char *const[]){"--once: Print one round and fail unless every source gave a quote",
                           "--settings: A node's settings, for `resolve` and `headers`",
                           "--chain: The forks and genesis of a test chain",
                           "--counts: Also print the counts of messages each second", NULL},
     true},
    {"oracle explain", "ORGANISM PAIR [--seq N]",
     "Show a tick with its sources, age and certificate.",
     "pair, price, confidence, seq, timestamp_ms, age_ms, stale, sources, certificate",
     price_oracle_explain, (const char *const[]){"--seq: This tick instead of the newest", NULL}},
    {"oracle serve", "ORGANISM --listen ADDR",
     "Serve verified prices to clients of Pyth's Hermes API.", "url", price_oracle_serve,
     (const char *const[]){"--listen: HOST:PORT; port 0 picks one", NULL}},
    {"check frames", "FILE --venue V [--scale N] [--age-limit DURATION]",
     "Show how an exchange's captured messages are read.\nEach line of FILE is {\"recv_ts\": unix "
     "time, \"raw\": message}.",
     "line, verdict, why, symbol, mantissa", price_oracle_check_frames,
     (const char *const[]){"--venue: binance, coinbase, kraken or kraken-v1",
                           "--scale: Decimals of a price (default: 10)",
                           "--age-limit: Refuse messages that were older on arrival, such as 5s",
                           NULL},
     true},
    {"check ticks", "FILE",
     "Compute price ticks from quotes under a policy.\n"
     "FILE holds JSON objects with `quotes`, and optionally `weights`, `policy`, `k`, `floor_bps`, "
     "`min_sources`, `fresh_sources` and the expected `tick`.",
     "case, verdict, tick", price_oracle_check_ticks, NULL, true},
    {0},
};

const struct coa_service price_oracle_service = {
    .type = "price-oracle",
    .about = "Agrees on prices from exchanges, chains and other oracles, and names their sources.",
    .content = {.type = &price_oracle_content_type,
                .needs = "cadence_ms pairs",
                .shorten = price_oracle_shorten,
                .check = price_oracle_check},
    .settings = {.type = &sources_settings_type,
                 .shorten = sources_settings_shorten,
                 .check = service_check_settings},
    .surfaces = price_oracle_surfaces,
    .machine = price_oracle_machine_new,
    .driver = price_oracle_driver_new,
    .values = (const struct mk_type *const[]){&price_oracle_report_type, NULL},
    .signs = (const char *const[]){"oracle.", NULL},
    .commands = service_commands,
    .metrics = price_oracle_metrics,
    .command = &price_oracle_command_type,
    .warning = price_oracle_warning,
    .content_id = service_catalog_digest,
};
