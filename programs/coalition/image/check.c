/* check.c - `coalition image check`: in a guest, compares a quote with the computed registers.
 *
 * An image cannot hold its own measurements, so they come from the host. The report is therefore
 * for the host's owner, and proves nothing to anybody else. */
#include "commands.h"
#include "guest/guest.h"
#include "guest/report.h"

#include <mosaik/emulator.h>
#include <mosaik/loop.h>
#include <mosaik/quoting.h>

#include <stdio.h>
#include <time.h>

struct check {
    struct image image;
    struct image_event events[IMAGE_EVENTS];
    struct guest_computed computed;
    struct guest_observed observed;
    struct mk_buf quote_bytes, log_bytes;
    struct mk_quote quote;
    struct mk_eventlog_result log;
};

static void check_compute(struct check *c)
{
    const struct image_manifest *m = &c->image.manifest;

    image_events(c->events, m, NULL);
    c->computed = (struct guest_computed){.events = c->events, .n_events = IMAGE_EVENTS};
    image_pins(&c->computed.pins, m, NULL);
    c->computed.other_mr_td = image_qemu_major(m->qemu) >= IMAGE_ONE_PASS_SINCE
                                  ? m->digests.mr_td_two_pass
                                  : m->digests.mr_td;
}

/* The report data are zeros, which no protocol accepts, so the quote can be shown to anybody. */
static void check_take_quote(struct check *c, bool print)
{
    static const uint8_t data[64];
    struct mk_fault fault = {{0}};
    struct mk_env *loop = NULL;
    int rv = mk_loop_open(&loop, NULL, &fault);

    if (rv == 0)
        rv = mk_guest_quote_wait(loop, data, &c->quote_bytes, &fault);
    mk_loop_free(loop);
    if (rv == 0 && print) {
        printf("quote ");
        print_hex(mk_buf_bytes(&c->quote_bytes));
    }
    if (rv == 0)
        rv = mk_quote_parse(&c->quote, mk_buf_bytes(&c->quote_bytes), &fault);
    if (rv == 0)
        c->observed.quoted = &c->quote.td;
    else
        printf("quote: NONE: %s\n    What to do: %s\n", fault.text,
               guest_is_td() ? "Run Intel's quote generation service (tdx-qgs) on the host, and "
                               "name its socket with `coalition image boot --qgs`."
                             : "This is no TDX guest. Boot the image on a TDX host, or with "
                               "`coalition image boot --emulator DIR`.");
}

/* Without collateral this says who signed, but nothing about the platform's patches. */
static bool check_signature(const struct check *c)
{
    struct mk_quote_root *intel = mk_quote_root_intel();
    struct mk_quote_verdict verdict;

    mk_quote_verify(intel, NULL, &c->quote, &(struct mk_quote_policy){.debug = true},
                    (uint64_t)time(NULL), &verdict);
    mk_quote_root_free(intel);
    if (verdict.ok)
        printf("quote: signed under Intel's root\n");
    else
        printf("quote: REFUSED under Intel's root: %s\n    What to do: Check the host's clock, and "
               "that its quote generation service gets a PCK certificate for this platform.\n",
               verdict.reason);
    return verdict.ok;
}

static void check_read_log(struct check *c)
{
    const bool td = guest_is_td();
    struct mk_fault fault = {{0}};
    int rv = read_file(td ? GUEST_CCEL : GUEST_TPM_LOG, &c->log_bytes, &fault);

    if (rv == 0)
        rv = mk_eventlog_read(&c->log, &c->observed.events, mk_buf_bytes(&c->log_bytes),
                              td ? MK_EVENTLOG_CCEL : MK_EVENTLOG_TPM, &c->image.arena, &fault);
    if (rv == 0)
        c->observed.log = &c->log;
    else
        printf("event log: none: %s\n", fault.text);
}

static int check_report(struct check *c, bool print_quote)
{
    struct mk_buf text = {0};
    bool ok = true;

    check_compute(c);
    check_take_quote(c, print_quote);
    if (c->observed.quoted != NULL && guest_is_td())
        ok = check_signature(c);
    else if (c->observed.quoted != NULL)
        printf("quote: from the " MK_EMULATOR_NAME "\n");
    check_read_log(c);
    ok = guest_report(&text, &c->computed, &c->observed) && ok;
    printf("%s%s\n", mk_buf_text(&text),
           ok ? "PASSED: the clause of `coalition image measure` matches this guest."
              : "FAILED: a verifier with the clause of `coalition image measure` would refuse "
                "this guest.");
    mk_buf_done(&text);
    return ok ? STATUS_DONE : STATUS_CHECK;
}

int image_check(int argc, char **argv)
{
    bool print_quote = false;
    const struct cli_option options[] = {
        {"print-quote", 0, NULL, "Print the quote in hex too, for `coalition check tdx`",
         .given = &print_quote},
        {0},
    };
    const struct syntax syntax = {
        .usage = "[MANIFEST]",
        .options = options,
        .most = 1,
    };
    const char *manifest = GUEST_INPUT_DIR "/" GUEST_MANIFEST;
    struct check c = {0};
    struct words w;
    int status;

    parse_command(&w, &syntax, argc, argv);
    image_require_linux("check");
    if (w.n == 0 && !path_exists(manifest))
        return complain(STATUS_USAGE, "%s is missing; this command runs in a guest, see --help",
                        manifest);
    status = image_load_any(&c.image, w.n > 0 ? w.v[0] : manifest);
    if (status == STATUS_DONE)
        status = check_report(&c, print_quote);
    mk_buf_done(&c.quote_bytes);
    mk_buf_done(&c.log_bytes);
    mk_arena_done(&c.image.arena);
    return status;
}
