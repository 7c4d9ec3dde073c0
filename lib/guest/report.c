/* report.c - see report.h. A register tells only that something differs. The log tells what, if it
 * folds to that register: its events are matched with the computed ones by their digests. */
#include "guest/report.h"

#include <string.h>

#define REPORT_TEXT_MAX 60u
#define REPORT_TAGGED 6u /* EV_EVENT_TAG, which Linux uses */
#define REPORT_TAG_LEN 8u
#define REPORT_UNKNOWN                                                                       \
    "This firmware or kernel measures other events than `coalition image measure` expects. " \
    "Use another one in the recipe, or report this output as a bug."

struct report {
    struct mk_buf *out;
    const struct guest_computed *computed;
    const struct guest_observed *observed;
};

static bool report_same(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct mk_b48)) == 0;
}

static void report_value(struct report *r, const char *label, const uint8_t value[48])
{
    mk_buf_printf(r->out, "    %-9s", label);
    mk_buf_put_hex(r->out, value, sizeof(struct mk_b48));
    mk_buf_put_u8(r->out, '\n');
}

static void report_advise(struct report *r, const char *advice)
{
    mk_buf_printf(r->out, "    What to do: %s\n", advice);
}

/* An event's data is often text, in ASCII or UTF-16, behind a binary head. */
static void report_event(struct report *r, const struct mk_event *e, const char *finding)
{
    size_t shown = 0;

    mk_buf_printf(r->out, "    Event %u (type 0x%x, \"", e->number, e->type);
    for (size_t i = e->type == REPORT_TAGGED ? REPORT_TAG_LEN : 0;
         i < e->data.n && shown < REPORT_TEXT_MAX; i++) {
        if (e->data.p[i] >= ' ' && e->data.p[i] <= '~') {
            mk_buf_put_u8(r->out, e->data.p[i]);
            shown++;
        }
    }
    mk_buf_printf(r->out, "\") %s", finding);
}

/* These give the index of the first event of a register from `at` on that has the digest, or any if
 * that is NULL; the number of events if there is none. */
static size_t report_find_logged(const struct report *r, unsigned rtmr, size_t at,
                                 const struct mk_b48 *digest)
{
    const struct mk_event *v = r->observed->events;

    while (at < r->observed->log->n_extended &&
           (v[at].rtmr != rtmr || (digest != NULL && !report_same(&v[at].digest, digest))))
        at++;
    return at;
}

static size_t report_find_computed(const struct report *r, unsigned rtmr, size_t at,
                                   const struct mk_b48 *digest)
{
    const struct image_event *v = r->computed->events;

    while (at < r->computed->n_events &&
           (v[at].rtmr != rtmr || (digest != NULL && !report_same(&v[at].digest, digest))))
        at++;
    return at;
}

static const char *report_advice_for(const char *event)
{
    if (strcmp(event, "kernel") == 0)
        return "QEMU writes the initrd's address and size into the kernel. Boot the image's own "
               "kernel and initrd with the manifest's memory_mib, as `coalition image boot` does. "
               "If it was so, report this output as a bug, with QEMU's version.";
    if (strcmp(event, "command line") == 0)
        return "Compare /proc/cmdline with `cmdline` of `coalition image measure --json`, and "
               "check "
               "the workload. The firmware should add only \"initrd=initrd\": at the start if the "
               "manifest has initrd_first, and otherwise at the end.";
    if (strcmp(event, "initrd") == 0)
        return "The initrd is not the manifest's. Build the image again, and boot that folder with "
               "`coalition image boot`.";
    return REPORT_UNKNOWN;
}

static void report_changed(struct report *r, const struct image_event *computed,
                           const struct mk_event *logged)
{
    report_event(r, logged, "differs from the computed one: ");
    mk_buf_printf(r->out, "%s.\n", computed->name);
    report_value(r, "computed", computed->digest.b);
    report_value(r, "logged", logged->digest.b);
    report_advise(r, report_advice_for(computed->name));
}

static void report_events(struct report *r, unsigned rtmr)
{
    const size_t n_computed = r->computed->n_events, n_logged = r->observed->log->n_extended;
    const struct image_event *computed = r->computed->events;
    const struct mk_event *logged = r->observed->events;
    size_t c = 0, l = 0;
    bool unknown = false;

    for (;;) {
        c = report_find_computed(r, rtmr, c, NULL);
        l = report_find_logged(r, rtmr, l, NULL);
        if (c == n_computed && l == n_logged)
            break;
        if (c < n_computed && l < n_logged && report_same(&computed[c].digest, &logged[l].digest)) {
            c++;
            l++;
        } else if (c == n_computed ||
                   report_find_logged(r, rtmr, l, &computed[c].digest) < n_logged) {
            report_event(r, &logged[l], "was not expected there.\n");
            report_value(r, "logged", logged[l++].digest.b);
            unknown = true;
        } else if (l == n_logged ||
                   report_find_computed(r, rtmr, c, &logged[l].digest) < n_computed) {
            mk_buf_printf(r->out, "    An event is missing: %s.\n", computed[c++].name);
            unknown = true;
        } else {
            report_changed(r, &computed[c++], &logged[l++]);
        }
    }
    if (unknown)
        report_advise(r, REPORT_UNKNOWN);
}

static bool report_register(struct report *r, const char *name, const struct mk_b48 *computed,
                            const uint8_t observed[48])
{
    bool same = report_same(computed, observed);

    mk_buf_printf(r->out, "%s: %s\n", name, same ? "ok" : "MISMATCH");
    if (!same)
        report_value(r, "computed", computed->b);
    report_value(r, r->observed->quoted != NULL ? "quoted" : "logged", observed);
    return same;
}

static bool report_mr_td(struct report *r, const uint8_t quoted[48])
{
    if (report_register(r, "mr_td", &r->computed->pins.mr_td, quoted))
        return true;
    report_advise(r,
                  report_same(quoted, &r->computed->other_mr_td)
                      ? "The firmware is right, but this QEMU adds its pages in the other order. "
                        "Set `qemu` in the recipe to the host's version, and build again."
                      : "Start QEMU with the image's own firmware, as `coalition image boot` "
                        "does. If it was, report this output as a bug, with QEMU's version.");
    return false;
}

static bool report_rtmr(struct report *r, unsigned rtmr, const struct mk_b48 *computed)
{
    static const struct mk_b48 zero;
    const struct guest_observed *o = r->observed;
    const uint8_t *value = o->quoted != NULL ? o->quoted->rtmr[rtmr] : o->log->rtmr[rtmr];

    if (report_register(r, rtmr == 1 ? "rtmr1" : "rtmr2", computed, value))
        return true;
    if (report_same(value, &zero))
        report_advise(r,
                      "Nothing was measured, so any kernel could claim any value: trust no quote "
                      "with this mr_td. Name a firmware in the recipe that was built with edk2's "
                      "TdTcg2Dxe, such as Debian 13's OVMF.fd. Debian 12's was not.");
    else if (o->log == NULL)
        report_advise(r, "There is no event log that could name the cause. Use a firmware that "
                         "writes the ACPI table CCEL.");
    else if (!report_same(value, o->log->rtmr[rtmr]))
        report_advise(r, "The event log does not fold to this register, so something extended it "
                         "without an entry. Run this check before any other program.");
    else
        report_events(r, rtmr);
    return false;
}

bool guest_report(struct mk_buf *out, const struct guest_computed *computed,
                  const struct guest_observed *observed)
{
    struct report r = {out, computed, observed};
    const struct mk_td_report *quoted = observed->quoted;
    bool ok = quoted != NULL && report_mr_td(&r, quoted->mr_td);

    if (quoted != NULL) {
        mk_buf_put_str(out, "rtmr0: not computed, since it depends on the host\n");
        report_value(&r, "quoted", quoted->rtmr[0]);
    }
    if (quoted != NULL || observed->log != NULL) {
        ok = report_rtmr(&r, 1, &computed->pins.rtmr1.v) && ok;
        ok = report_rtmr(&r, 2, &computed->pins.rtmr2.v) && ok;
    }
    if (quoted != NULL && quoted->td_attributes[0] != 0) {
        mk_buf_put_str(out, "attributes: DEBUG\n");
        report_advise(&r, "The host can read this guest, and verifiers refuse its quotes. Start it "
                          "without the debug attribute.");
        ok = false;
    }
    return ok;
}
