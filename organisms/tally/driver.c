/* driver.c - brings accepted candidates into the log, watches the chain for their blocks, and signs
 * their refunds. Each slot has its own schedule, so one that never finishes holds up no other. */
#include "tally/internal.h"

#include <mosaik/distrust.h>

#include <inttypes.h>

#define POLLS_A_SLOT 8u
#define PAUSE_SLOTS_MAX 16u

/* When this member looks at a slot next. */
#define SCHEDULE_TABLE(F, S)                                            \
    F(S, mk_u64, slot)                                                  \
    F(S, mk_u64, take_ms)                                               \
    F(S, mk_u64, watch_ms)                                              \
    F(S, lattice_opt_hash, digest)  /* of the refund, by what it saw */ \
    F(S, lattice_opt_hash, release) /* likewise, if it has legs */      \
    F(S, mk_i32, logged)            /* the last error */
MK_STRUCT_DECLARE(tally_schedule, SCHEDULE_TABLE)
MK_STRUCT_DEFINE(tally_schedule, "TallySchedule", SCHEDULE_TABLE)

struct tally_driver {
    struct lattice_driver base;
    const struct tally *machine;
    struct lattice_input *candidates, *blocks, *accepted, *legs;
    struct lattice_proposal take, seen, attest;
    struct coa_table schedules;
    struct mk_sighting refunds;
    struct tally_watcher watcher;
    bool watching;
    struct evm_address proposer; /* the payee of the slot that is watched */
    struct evm_address builder;
    uint64_t signer; /* its seat's bit; 0: it has no seat */
};
#define DRIVER_OF(d) mk_container_of(d, struct tally_driver, base)

static struct tally_schedule *driver_schedule(struct tally_driver *d, uint64_t slot)
{
    return coa_table_ensure(
        &d->schedules,
        &(struct tally_schedule){slot, .watch_ms = lattice_time_ms(&d->base.clock, slot, 0)});
}

/** False: the candidate has legs, and they have not come yet. *ret is NULL if it has none. */
static bool driver_find_legs(const struct tally_driver *d, const struct lattice_item **ret,
                             const struct atelier_candidate *c)
{
    const bool has = tally_has_legs(&d->machine->content, c);

    *ret = has ? lattice_input_find(d->legs, c->slot) : NULL;
    return !has || *ret != NULL;
}

static void driver_take(struct tally_driver *d, const struct lattice_item *accepted)
{
    const struct lattice_item *candidate = lattice_input_find(d->candidates, accepted->slot);
    struct tally_schedule *schedule = driver_schedule(d, accepted->slot);
    struct lattice_driver *base = &d->base;
    const struct lattice_item *legs;

    if (candidate == NULL || !driver_find_legs(d, &legs, candidate->value) ||
        !lattice_take_due(base, accepted) || !lattice_reached(base, schedule->take_ms) ||
        !lattice_due(base, &d->take, accepted->slot, 0))
        return;
    schedule->take_ms = mk_host_time_ms(base->host) + base->clock.slot_ms;
    if (legs != NULL)
        lattice_propose(
            base, &d->take,
            &(struct tally_command){tally_command_TakeLegs,
                                    .u.take_legs = {candidate->exhibit.pointer,
                                                    accepted->exhibit.pointer,
                                                    legs->exhibit.pointer}},
            (const struct mk_exhibit[]){candidate->exhibit, accepted->exhibit, legs->exhibit}, 3);
    else
        lattice_propose(
            base, &d->take,
            &(struct tally_command){tally_command_Take, .u.take = {candidate->exhibit.pointer,
                                                                   accepted->exhibit.pointer}},
            (const struct mk_exhibit[]){candidate->exhibit, accepted->exhibit}, 2);
}

static uint64_t driver_pause_ms(const struct tally_watcher *w, int status)
{
    const uint64_t slot_ms = w->content->clock.slot_ms;

    /* Only a reorganisation can bring a block that the chain has passed over. */
    if (status == MK_ECONFLICT || (status == MK_ESTALE && w->missing > PAUSE_SLOTS_MAX))
        return PAUSE_SLOTS_MAX * slot_ms;
    if (status == MK_ESTALE)
        return (w->missing - 1) * slot_ms + slot_ms / POLLS_A_SLOT;
    return slot_ms;
}

/** Notes the digests that follow from what this member has seen. */
static void driver_divide(const struct tally_driver *d, struct tally_schedule *io,
                          const struct tally_seen *s)
{
    const struct tally_content *c = &d->machine->content;
    const struct lattice_item *legs;
    struct mk_arena arena = {0};
    struct tally_refund refund = {s->slot, s->number, s->block,
                                  tally_divide(s, &d->watcher.candidate, &d->proposer, &arena)};
    const bool complete = driver_find_legs(d, &legs, &d->watcher.candidate);

    if (legs != NULL) {
        struct tally_release release = tally_release_of(c, legs->value, &arena);

        tally_divide_legs(c, &refund, &release, &arena);
        io->release = (struct lattice_opt_hash){true, tally_release_digest(&release)};
    }
    if (complete)
        io->digest = (struct lattice_opt_hash){true, tally_refund_digest(c, &refund)};
    mk_arena_done(&arena);
}

static void driver_watched(struct tally_watcher *w, int status, const struct mk_fault *fault)
{
    struct tally_driver *d = mk_container_of(w, struct tally_driver, watcher);
    struct tally_schedule *schedule = driver_schedule(d, w->seen.slot);

    d->watching = false;
    schedule->watch_ms = mk_host_time_ms(d->base.host) + driver_pause_ms(w, status);
    if (status == 0) {
        w->seen.builder = d->builder;
        driver_divide(d, schedule, &w->seen);
        lattice_propose_signed(&d->base, &d->seen, &tally_seen_type, &w->seen);
    } else if (status != MK_ESTALE && status != schedule->logged) {
        mk_host_log(d->base.host, "slot %" PRIu64 ": %s", schedule->slot, fault->text);
        schedule->logged = status;
    }
    lattice_wake(&d->base);
}

/** The machine's state may come from a corrupt leader's snapshot, so a signer believes only the
 * refund that it has computed itself, from certified inputs and its own node. */
static bool driver_agrees(struct tally_driver *d, const struct tally_open *o)
{
    const struct lattice_opt_hash *own = &driver_schedule(d, o->slot)->digest;

    return o->digest.some && own->some && evm_word_eq(&own->v, &o->digest.v);
}

static void driver_watch(struct tally_driver *d)
{
    const struct lattice_item *item = NULL;
    const struct relay_accepted *next = NULL;
    uint64_t next_ms = UINT64_MAX;

    while ((item = lattice_input_next(d->accepted, item)) != NULL) {
        const struct tally_open *o = coa_table_find(&d->machine->slots.open, &item->slot);

        if (o != NULL && !driver_agrees(d, o) && driver_schedule(d, o->slot)->watch_ms < next_ms &&
            lattice_input_find(d->candidates, o->slot) != NULL &&
            lattice_input_find(d->blocks, o->slot) != NULL) {
            next = item->value;
            next_ms = driver_schedule(d, o->slot)->watch_ms;
        }
    }
    if (next == NULL || !lattice_reached(&d->base, next_ms) ||
        !lattice_due(&d->base, &d->seen, next->slot, 0))
        return;
    d->watching = true;
    d->proposer = next->payee;
    tally_watcher_start(&d->watcher, lattice_input_find(d->candidates, next->slot)->value,
                        lattice_input_find(d->blocks, next->slot)->value);
}

static void driver_attest(struct tally_driver *d, const struct tally_open *o)
{
    const struct lattice_opt_hash release = driver_schedule(d, o->slot)->release;
    struct tally_attest_legs both = {o->slot};

    if (!driver_agrees(d, o) || (o->signers & d->signer) != 0 ||
        !lattice_due(&d->base, &d->attest, o->slot, 0))
        return;
    mk_evm_sign(both.signature.b, d->base.seat.secret, o->digest.v.b);
    if (release.some) {
        mk_evm_sign(both.release.b, d->base.seat.secret, release.v.b);
        lattice_propose_value(&d->base, &d->attest, &tally_attest_legs_type, &both);
    } else {
        lattice_propose_value(&d->base, &d->attest, &tally_attest_type,
                              &(struct tally_attest){o->slot, both.signature});
    }
}

/** Only the log says that no other slot has divided the same block. */
static bool driver_refunds_are_sealed(struct tally_driver *d)
{
    const struct coa_table *open = &d->machine->slots.open;
    struct mk_buf digests = {0};
    bool sealed;

    for (size_t i = 0; i < open->n; i++) {
        const struct tally_open *o = coa_table_at(open, i);

        if (o->digest.some)
            mk_buf_put(&digests, &o->digest.v, sizeof o->digest.v);
    }
    sealed = digests.n > 0 && mk_host_sealed(d->base.host, &d->refunds, mk_buf_bytes(&digests));
    mk_buf_done(&digests);
    return sealed;
}

static void driver_step(struct lattice_driver *base)
{
    struct tally_driver *d = DRIVER_OF(base);
    const struct lattice_backlog *slots = &d->machine->slots;
    const struct lattice_item *accepted = NULL;

    coa_table_trim(&d->schedules, 2 * LATTICE_BACKLOG_MAX);
    while ((accepted = lattice_input_next(d->accepted, accepted)) != NULL) {
        if (lattice_backlog_is_new(slots, accepted->slot))
            driver_take(d, accepted);
    }
    if (d->watcher.url != NULL && !d->watching)
        driver_watch(d);
    if (d->signer == 0 || !driver_refunds_are_sealed(d))
        return;
    for (size_t i = 0; i < slots->open.n; i++)
        driver_attest(d, coa_table_at(&slots->open, i));
}

static int driver_start(struct lattice_driver *base, struct mk_fault *reterr)
{
    struct tally_driver *d = DRIVER_OF(base);
    struct evm_address address;

    d->watcher.loop = base->loop;
    if (d->watcher.url == NULL)
        mk_host_log(base->host,
                    "without the setting `rpc_url`, it sees no blocks and signs nothing");
    if (base->seat.number == 0)
        return 0;
    if (mk_evm_address(address.b, base->seat.secret) == 0)
        d->signer = tally_signer_bit(d->machine->content.signers, &address);
    return d->signer != 0 ? 0
                          : mk_fault(reterr, MK_EINVALID, "%s is the key of none of `signers`",
                                     base->seat_path);
}

static void driver_stop(struct lattice_driver *base)
{
    tally_watcher_stop(&DRIVER_OF(base)->watcher);
    coa_table_clear(&DRIVER_OF(base)->schedules);
}

const struct mk_metric tally_metrics[] = {
    {"tally_unsettled", NULL, "Accepted slots that have no attestation yet.", false},
    {"tally_earned_wei_total", NULL, "What the blocks with a refund have earned.", true},
    {0},
};

static void driver_metrics(const struct lattice_driver *base, struct mk_metrics *m)
{
    mk_metric_put(m, &tally_metrics[0], NULL, DRIVER_OF(base)->machine->slots.open.n);
    mk_metric_put(m, &tally_metrics[1], NULL, DRIVER_OF(base)->machine->earned);
}

int tally_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct lattice_driver_ops ops = {driver_start, driver_step, driver_stop,
                                                  driver_metrics};
    const struct tally_settings *settings = s->settings;
    const struct tally_content *c = s->content;
    struct tally_driver *d;

    (void)reterr;
    if (!s->member)
        return 0;
    d = lattice_driver_new(sizeof *d, &ops, s, &c->clock, settings->seat);
    d->machine = lattice_machine_of(s->machine);
    d->candidates = lattice_follow(&d->base, &c->atelier, &atelier_evidence, LATTICE_BACKLOG_MAX);
    d->blocks = lattice_follow(&d->base, &c->atelier, &atelier_block_evidence, LATTICE_BACKLOG_MAX);
    d->accepted = lattice_follow(&d->base, &c->relay, &relay_evidence, LATTICE_BACKLOG_MAX);
    if (c->escrow.some)
        d->legs =
            lattice_follow(&d->base, &c->atelier, &atelier_legs_evidence, LATTICE_BACKLOG_MAX);
    d->schedules = (struct coa_table){&tally_schedule_type, sizeof(uint64_t)};
    d->builder = settings->builder.v;
    d->watcher = (struct tally_watcher){driver_watched, .content = &d->machine->content};
    if (settings->rpc_url.n > 0)
        d->watcher.url = mk_arena_str(&d->base.arena, settings->rpc_url).p;
    *ret = &d->base.driver;
    return 0;
}
