/* driver.c - the frame's driver, and beside it a signer for a member that has a seat.
 *
 * The signer looks at the state whenever that changes, so a restart or a lost command needs no code
 * of its own. */
#include "ledger/internal.h"

#include <mosaik/distrust.h>
#include <mosaik/files.h>
#include <mosaik/world.h>

#define AGAIN_NS (300 * MK_MS) /* a follower may be answered before it has applied its command */

struct ledger_driver {
    struct mk_driver driver;
    struct mk_driver *frame;
    const struct ledger_machine *machine;
    struct mk_host *host;
    char *seat_path;
    struct lattice_seat seat;
    uint64_t signer; /* its bit */
    struct mk_sighting digest;
    struct mk_exec exec;
    struct mk_timer timer;
    struct mk_id sent; /* the key of the last one */
    uint64_t again_ns;
    bool sending, retired;
};
#define DRIVER_OF(d) mk_container_of(d, struct ledger_driver, driver)

static void driver_wake(struct ledger_driver *d, uint64_t at_ns)
{
    mk_timer_start(mk_host_loop(d->host), &d->timer, at_ns);
}

static void driver_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    struct ledger_driver *d = mk_container_of(x, struct ledger_driver, exec);
    const uint64_t now = mk_now(mk_host_loop(d->host));

    (void)outcome;
    (void)fault;
    d->sending = false;
    d->retired |= status == MK_ERETIRED;
    d->again_ns = now + AGAIN_NS;
    driver_wake(d, now);
}

static void driver_sign(struct ledger_driver *d, const struct ledger_open *o)
{
    struct ledger_command c = {ledger_command_Attest, .u.attest = {o->at}};
    const struct evm_word digest = tally_release_digest(&o->release);
    struct mk_buf command = {0};
    int rv;

    /* Until then the credits may be the invention of a leader. */
    if (!mk_host_sealed(d->host, &d->digest, MK_ID_BYTES(&digest)))
        return;
    mk_evm_sign(c.u.attest.signature.b, d->seat.secret, digest.b);
    span_own_put(&command, &ledger_command_type, &c);
    d->sent = o->key;
    d->sending = true;
    rv = mk_host_execute(d->host, &d->exec, mk_buf_bytes(&command));
    if (rv != 0)
        driver_answered(&d->exec, rv, NULL, NULL);
    mk_buf_done(&command);
}

static void driver_step(struct mk_timer *t)
{
    struct ledger_driver *d = mk_container_of(t, struct ledger_driver, timer);
    const struct ledger_open *o = coa_table_oldest(&d->machine->open);

    if (d->sending || d->retired || !mk_host_founded(d->host))
        return;
    while (o != NULL && (o->signers & d->signer) != 0)
        o = coa_table_newer(o);
    if (o != NULL && mk_id_eq(&o->key, &d->sent) && mk_now(mk_host_loop(d->host)) < d->again_ns)
        driver_wake(d, d->again_ns);
    else if (o != NULL)
        driver_sign(d, o);
}

static void driver_changed(struct mk_driver *driver)
{
    struct ledger_driver *d = DRIVER_OF(driver);

    d->frame->ops->changed(d->frame);
    driver_wake(d, mk_now(mk_host_loop(d->host)));
}

static int driver_start(struct mk_driver *driver, struct mk_host *h, struct mk_fault *reterr)
{
    struct ledger_driver *d = DRIVER_OF(driver);
    struct evm_address address;
    int rv = lattice_seat_read(mk_host_loop(h), &d->seat, d->seat_path, "ledger", reterr);

    d->host = h;
    if (rv == 0 && mk_evm_address(address.b, d->seat.secret) == 0)
        d->signer = tally_signer_bit(ledger_signers_of(&d->machine->content), &address);
    if (rv == 0 && d->signer == 0)
        rv = mk_fault(reterr, MK_EINVALID, "%s is the key of none of `signers`", d->seat_path);
    if (rv == 0)
        rv = d->frame->ops->start(d->frame, h, reterr);
    if (rv == 0)
        driver_changed(driver);
    return rv;
}

static void driver_status(const struct mk_driver *driver, struct mk_buf *json)
{
    DRIVER_OF(driver)->frame->ops->status(DRIVER_OF(driver)->frame, json);
}

static void driver_metrics(const struct mk_driver *driver, struct mk_metrics *out)
{
    DRIVER_OF(driver)->frame->ops->metrics(DRIVER_OF(driver)->frame, out);
}

static bool driver_page(struct mk_driver *driver, struct mk_str path, struct mk_buf *ret)
{
    return DRIVER_OF(driver)->frame->ops->page(DRIVER_OF(driver)->frame, path, ret);
}

static void driver_stop(struct mk_driver *driver)
{
    struct ledger_driver *d = DRIVER_OF(driver);

    d->frame->ops->stop(d->frame);
    mk_timer_stop(&d->timer);
    mk_wipe(&d->seat, sizeof d->seat);
    mk_free(d->seat_path);
    mk_free(d);
}

bool ledger_driver_has_seat(const struct mk_driver *d)
{
    return d != NULL && d->ops->start == driver_start;
}

int ledger_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct mk_driver_ops ops = {.start = driver_start,
                                             .changed = driver_changed,
                                             .status = driver_status,
                                             .stop = driver_stop,
                                             .metrics = driver_metrics,
                                             .page = driver_page};
    const struct lattice_settings *settings = s->settings;
    const int rv = span_service_driver(ret, s, reterr);
    struct mk_arena arena = {0};
    struct ledger_driver *d;

    if (rv != 0 || *ret == NULL || settings->seat.n == 0)
        return rv;
    d = mk_alloc(sizeof *d);
    *d = (struct ledger_driver){{&ops},
                                *ret,
                                SOCIETY_OF(span_machine_inner(s->machine), ledger_machine),
                                .seat_path =
                                    mk_strdup(mk_files_join(&arena, s->folder, settings->seat)),
                                .exec.cb = driver_answered,
                                .timer.cb = driver_step};
    mk_arena_done(&arena);
    *ret = &d->driver;
    return 0;
}
