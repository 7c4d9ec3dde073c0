/* health.c - tells `status` and `doctor` when an organism's slots end late, or not at all. */
#include "lattice/driver.h"

#include <internal/findings.h>

#include <inttypes.h>

#define FAILED_SLOTS 4u /* in a row; a restart or a new leader loses fewer */
#define SILENT_SLOTS 8u
#define SILENT_MS_MIN 20000u
#define HEALTH_NEXT "run `coalition lattice slot @`, which shows what a slot waits for"

struct health_ending {
    uint64_t slot;
    enum lattice_cause_tag cause;
};

/** The commit that is `back` before the newest. Each begins with its slot and its cause. */
static bool health_ending(const struct lattice_driver *d, struct health_ending *ret, uint64_t back)
{
    const struct mk_surfaces *s = mk_host_surfaces(d->host);
    const unsigned stream = d->machine->rules->result;
    struct mk_reader in;
    struct mk_bytes item;

    if (s == NULL || mk_surface_index(s, stream) <= back ||
        mk_stream_get(s, stream, mk_surface_index(s, stream) - back, &item) != 0)
        return false;
    in = (struct mk_reader){item.p, item.n};
    ret->slot = mk_read_varint(&in);
    ret->cause = (enum lattice_cause_tag)mk_read_varint(&in);
    return true;
}

static const char *health_failure(const struct lattice_driver *d, struct mk_buf *why,
                                  enum lattice_cause_tag cause)
{
    const char *next = d->ops->failure != NULL ? d->ops->failure(d, why, cause) : NULL;

    if (next != NULL || (cause != lattice_cause_Late && cause != lattice_cause_Overtaken))
        return next;
    mk_buf_put_str(why, "the work was unfinished at the deadline");
    return HEALTH_NEXT;
}

static void health_check_endings(const struct lattice_driver *d, struct mk_findings *f)
{
    struct health_ending e;
    struct mk_buf why = {0};
    const char *next = "";

    for (uint64_t back = FAILED_SLOTS; next != NULL && back-- > 0;) {
        mk_buf_clear(&why);
        next = health_ending(d, &e, back) ? health_failure(d, &why, e.cause) : NULL;
    }
    if (next != NULL)
        mk_findings_add(f, MK_SEVERITY_PROBLEM, "slots-fail", next,
                        "its last %u slots have failed; slot %" PRIu64 " ended %s, because %s",
                        FAILED_SLOTS, e.slot, lattice_cause_name(e.cause), mk_buf_text(&why));
    mk_buf_done(&why);
}

void lattice_health(const struct mk_driver *driver, struct mk_findings *f)
{
    const struct lattice_driver *d = mk_container_of(driver, struct lattice_driver, driver);
    struct health_ending newest = {0};
    uint64_t due_ms;

    health_ending(d, &newest, 0);
    due_ms = lattice_time_ms(&d->clock, newest.slot, 0);
    if (due_ms < mk_host_time_ms(d->host) &&
        mk_findings_idle_ms(f, due_ms) >
            mk_max((uint64_t)SILENT_SLOTS * d->clock.slot_ms, SILENT_MS_MIN))
        mk_findings_add(f, MK_SEVERITY_PROBLEM, "no-slots",
                        "check that a majority of the hosts runs, and that their clocks agree",
                        "no slot has ended since slot %" PRIu64, newest.slot);
    else
        health_check_endings(d, f);
}
