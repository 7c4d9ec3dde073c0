/* check_eventlog.c - `coalition check eventlog LOG --quote QUOTE`: replays an event log and
 * compares it with the quote's registers. The quote is only read here: `check tdx` says
 * whether it can be trusted. */
#include "check.h"

#include <mosaik/attest.h>

#include <stdio.h>
#include <string.h>

struct eventlog_input {
    const char *log, *quote;
    bool json;
};

static void eventlog_parse(struct eventlog_input *in, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"quote", 'q', "QUOTE", "The quote whose registers the log must reproduce",
         .text = &in->quote, .required = true},
        {0},
    };
    const struct syntax syntax = {
        .usage = "LOG --quote QUOTE",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = 1,
    };
    struct words w;

    parse_command(&w, &syntax, argc, argv);
    in->log = w.v[0];
    in->json = w.json;
}

/* 0 when the log gives the quote's registers. */
static int eventlog_compare(struct mk_eventlog_result *r, struct mk_bytes log,
                            struct mk_bytes quote, struct mk_fault *reterr)
{
    struct mk_quote q;
    int rv = mk_eventlog_replay(r, log, reterr);

    if (rv == 0)
        rv = mk_quote_parse(&q, quote, reterr);
    if (rv != 0)
        return rv;
    if (q.tee != MK_TEE_TDX)
        return mk_fault(reterr, MK_EREFUSED, "an SGX quote has no RTMRs");
    for (unsigned i = 0; i < 4; i++) {
        if (memcmp(r->rtmr[i], q.td.rtmr[i], sizeof r->rtmr[i]) != 0)
            return mk_fault(reterr, MK_EREFUSED, "the log does not reproduce the quote's rtmr%u",
                            i);
    }
    return 0;
}

static json_t *eventlog_registers(const struct mk_eventlog_result *r)
{
    json_t *list = json_array();

    for (unsigned i = 0; i < 4 && r->n_events > 0; i++)
        json_array_append_new(list, json_hex(r->rtmr[i], sizeof r->rtmr[i]));
    return list;
}

int check_eventlog(int argc, char **argv)
{
    struct mk_eventlog_result r = {0};
    struct mk_buf log = {0}, quote = {0};
    struct mk_fault fault = {{0}};
    struct eventlog_input in = {0};
    int status, rv;

    eventlog_parse(&in, argc, argv);
    status = read_raw_or_hex(in.log, &log);
    if (status == STATUS_DONE)
        status = read_raw_or_hex(in.quote, &quote);
    if (status == STATUS_DONE) {
        rv = eventlog_compare(&r, mk_buf_bytes(&log), mk_buf_bytes(&quote), &fault);
        print_item(json_pack("{s:s, s:o, s:o, s:i}", "verdict", rv == 0 ? "ok" : "refused",
                             "reason", rv == 0 ? json_null() : json_string(fault.text), "rtmr",
                             eventlog_registers(&r), "events", (int)r.n_events),
                   in.json);
        status = rv == 0 ? STATUS_DONE : STATUS_CHECK;
    }
    mk_buf_done(&log);
    mk_buf_done(&quote);
    return status;
}
