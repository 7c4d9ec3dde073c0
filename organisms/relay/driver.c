/* driver.c - offers each recent candidate to each endpoint, and proposes the answers.
 *
 * One exchange is one candidate at one endpoint. After its quick tries it asks once a slot: the
 * proposer may have taken the block, and nobody is paid if its answer stays lost. */
#include "relay/boost.h"
#include "relay/internal.h"

#include <mosaik/files.h>

#include <inttypes.h>
#include <stdio.h>

#define QUICK_TRIES 3u
#define QUICK_PAUSE_MS 150u
#define HTTP_OK 200u
#define HTTP_NO_CONTENT 204u
#define STATUS_CLASSES 6u /* no answer, 1xx, ..., 5xx */
#define CLIENT_ERROR_CLASS 4u

enum driver_phase {
    PHASE_OFFER, /* Sequencer and Leaders */
    PHASE_DUTY,  /* MevBoost, as the next two */
    PHASE_SUBMIT,
    PHASE_DELIVERY,
    PHASE_TAKEN, /* `acceptance` goes to the log */
    PHASE_REFUSED,
};

struct driver_endpoint {
    const char *url;
    char name[EVM_AMOUNT_TEXT]; /* its place in the settings, since a URL may hold a token */
    uint64_t sent[STATUS_CLASSES];
};
struct driver_exchange {
    struct relay_driver *driver;
    struct driver_endpoint *endpoint;
    uint64_t slot, again_ms;
    enum driver_phase phase;
    unsigned tries;
    bool calling;
    struct mk_http_call call;
    struct relay_duty duty;
    struct relay_command acceptance;
};
/* What is under way for slot s, in recent[s % RELAY_RECENT]. */
struct driver_slot {
    struct lattice_proposal take, acceptance;
    struct driver_exchange *exchanges; /* one for each endpoint */
};
struct relay_driver {
    struct lattice_driver base;
    const struct relay *machine;
    struct lattice_input *candidates, *blocks;
    struct driver_endpoint endpoints[RELAY_ENDPOINTS_MAX];
    size_t n_endpoints;
    struct driver_slot recent[RELAY_RECENT];
    struct lattice_opt_address fee_recipient;
    const char *bls_path;
    struct mk_scalar bls;
};
#define DRIVER_OF(d) mk_container_of(d, struct relay_driver, base)

/* --- one exchange ----------------------------------------------------------------------------- */

static void driver_advance(struct driver_exchange *x, enum driver_phase phase)
{
    x->phase = phase;
    x->tries = 0;
    x->again_ms = phase == PHASE_DELIVERY ? lattice_time_ms(&x->driver->base.clock, x->slot, 0) : 0;
}

/** A try brought nothing. why: NULL where that is no trouble. */
static void driver_retry(struct driver_exchange *x, bool final, const char *why)
{
    struct lattice_driver *d = &x->driver->base;
    const bool quick = ++x->tries < QUICK_TRIES;

    if (why != NULL && (x->tries == 1 || final))
        mk_host_log(d->host, "slot %" PRIu64 ": endpoint %s: %.200s", x->slot, x->endpoint->name,
                    why);
    x->again_ms = mk_host_time_ms(d->host) + (quick ? QUICK_PAUSE_MS : d->clock.slot_ms);
    /* Another member's submission may have got through. */
    if ((x->phase == PHASE_DUTY || x->phase == PHASE_SUBMIT) && (final || !quick))
        driver_advance(x, PHASE_DELIVERY);
    else if (x->phase == PHASE_OFFER && final)
        driver_advance(x, PHASE_REFUSED);
    lattice_wake(d);
}

static void driver_read_ack(struct driver_exchange *x, const struct mk_id *candidate,
                            const json_t *body)
{
    const char *broken = "the answer is no acknowledgement";
    struct evm_address signer;

    x->acceptance = (struct relay_command){relay_command_Ack, .u.ack = {x->slot}};
    if (relay_ack_read(&x->acceptance.u.ack, body) == 0)
        broken =
            relay_ack_check(&x->driver->machine->content, &signer, &x->acceptance.u.ack, candidate);
    if (broken == NULL)
        driver_advance(x, PHASE_TAKEN);
    else
        driver_retry(x, /* final= */ true, broken);
}

static void driver_read(struct driver_exchange *x, const struct lattice_item *candidate,
                        const json_t *body)
{
    struct mk_fault fault;

    if (x->phase == PHASE_OFFER) {
        driver_read_ack(x, &candidate->exhibit.pointer.commit, body);
    } else if (x->phase == PHASE_DUTY && relay_duty_find(&x->duty, body, x->slot, &fault) != 0) {
        driver_retry(x, /* final= */ true, fault.text);
    } else if (x->phase != PHASE_DELIVERY) {
        driver_advance(x, x->phase == PHASE_DUTY ? PHASE_SUBMIT : PHASE_DELIVERY);
    } else if (relay_boost_delivered(&x->acceptance.u.delivered, body, candidate->value)) {
        x->acceptance.tag = relay_command_Delivered;
        lattice_sign(&x->driver->base, &relay_delivered_type, &x->acceptance.u.delivered);
        driver_advance(x, PHASE_TAKEN);
    } else if (json_array_size(body) > 0) {
        driver_advance(x, PHASE_REFUSED); /* another builder has won */
    } else {
        driver_retry(x, /* final= */ false, NULL);
    }
}

static void driver_answered(struct mk_http_call *c, int status,
                            const struct mk_http_message *answer, const struct mk_fault *fault)
{
    struct driver_exchange *x = mk_container_of(c, struct driver_exchange, call);
    const struct lattice_item *candidate = lattice_input_find(x->driver->candidates, x->slot);
    const unsigned class = status == 0 ? answer->status / 100 : 0;
    json_t *body = relay_json_of(answer);
    const char *message = json_string_value(json_object_get(body, "message"));
    struct mk_fault why;

    x->calling = false;
    if (x->phase == PHASE_OFFER || x->phase == PHASE_SUBMIT)
        x->endpoint->sent[class < STATUS_CLASSES ? class : 0]++;
    if (status != 0) {
        driver_retry(x, /* final= */ false, fault->text);
    } else if (answer->status != HTTP_OK) {
        mk_fault(&why, 0, "HTTP %u %s", answer->status, message != NULL ? message : "");
        driver_retry(x, class == CLIENT_ERROR_CLASS,
                     answer->status != HTTP_NO_CONTENT ? why.text : NULL);
    } else if (candidate != NULL) {
        driver_read(x, candidate, body);
    }
    json_decref(body);
    lattice_wake(&x->driver->base);
}

static void driver_call(struct driver_exchange *x, const struct relay_offer *offer)
{
    struct relay_driver *d = x->driver;
    char delivered[sizeof RELAY_BOOST_DELIVERED + EVM_AMOUNT_TEXT];
    const char *const paths[] = {RELAY_BLOCKS_PATH, RELAY_BOOST_VALIDATORS, RELAY_BOOST_BLOCKS,
                                 delivered};
    struct mk_fault fault;
    json_t *body = NULL;
    int rv = 0;

    snprintf(delivered, sizeof delivered, RELAY_BOOST_DELIVERED "%" PRIu64, x->slot);
    if (x->phase == PHASE_OFFER)
        body = relay_offer_json(offer, d->base.lattice, d->fee_recipient);
    if (x->phase == PHASE_SUBMIT)
        rv = relay_boost_submission(&body, offer, &x->duty, &d->bls,
                                    d->machine->content.policy.u.mev_boost.fork_version, &fault);
    x->call.done = driver_answered;
    if (rv == 0)
        rv = relay_request(d->base.loop, &x->call, x->endpoint->url, paths[x->phase], body,
                           d->base.clock.slot_ms, &fault);
    x->calling = rv == 0;
    if (rv != 0)
        driver_retry(x, /* final= */ true, fault.text);
}

/* --- all candidates --------------------------------------------------------------------------- */

static void driver_offer(struct relay_driver *d, const struct lattice_item *item)
{
    const struct atelier_candidate *candidate = item->value;
    const struct lattice_item *block = lattice_input_find(d->blocks, item->slot);
    const bool taken = society_table_find(&d->machine->slots.open, &item->slot) != NULL;
    const bool boost = d->machine->content.policy.tag == relay_policy_MevBoost;
    struct driver_slot *p = &d->recent[item->slot % RELAY_RECENT];

    if (block == NULL || (!taken && !lattice_backlog_is_new(&d->machine->slots, item->slot)))
        return;
    if (!taken && lattice_take_due(&d->base, item) &&
        lattice_due(&d->base, &p->take, item->slot, 0))
        lattice_propose(
            &d->base, &p->take,
            &(struct relay_command){relay_command_Take, .u.take = {item->exhibit.pointer}},
            &item->exhibit, 1);
    for (size_t i = 0; i < d->n_endpoints && p->exchanges[i].slot <= item->slot; i++) {
        struct driver_exchange *x = &p->exchanges[i];

        if (x->slot < item->slot) {
            mk_http_cancel(&x->call);
            *x = (struct driver_exchange){d, &d->endpoints[i], item->slot,
                                          .phase = boost ? PHASE_DUTY : PHASE_OFFER};
        }
        if (x->phase < PHASE_TAKEN && !x->calling && lattice_reached(&d->base, x->again_ms))
            driver_call(x, &(struct relay_offer){*candidate,
                                                 *(const struct atelier_block *)block->value,
                                                 item->exhibit});
        if (x->phase == PHASE_TAKEN && taken &&
            !lattice_has_voted(&d->machine->slots.votes, x->slot, mk_host_peer(d->base.host)) &&
            lattice_due(&d->base, &p->acceptance, x->slot, 0))
            lattice_propose(&d->base, &p->acceptance, &x->acceptance, NULL, 0);
    }
}

static void driver_step(struct lattice_driver *base)
{
    struct relay_driver *d = DRIVER_OF(base);
    const struct lattice_item *item = NULL;

    while ((item = lattice_input_next(d->candidates, item)) != NULL) {
        if (lattice_input_newest(d->candidates)->slot - item->slot < RELAY_RECENT)
            driver_offer(d, item);
    }
}

/* --- life cycle ------------------------------------------------------------------------------- */

static int driver_start(struct lattice_driver *base, struct mk_fault *reterr)
{
    struct relay_driver *d = DRIVER_OF(base);
    struct evm_account file = {0};
    int rv;

    if (d->n_endpoints == 0)
        mk_host_log(base->host, "without the setting `endpoints`, it offers blocks to nobody");
    if (d->machine->content.policy.tag != relay_policy_MevBoost)
        return 0;
    rv = mk_suite_check(&mk_bls_g1, reterr);
    if (rv == 0 && d->bls_path == NULL) {
        mk_host_secret(base->host, "relay.bls", 0, file.key);
        mk_scalar_reduce(&mk_bls_g1, &d->bls, MK_BYTES(file.key, sizeof file.key));
    } else if (rv == 0) {
        /* The file has the form of an account's, and every BLS key is a valid one of those. */
        rv = evm_account_load(base->loop, &file, d->bls_path, reterr);
        if (rv == 0 && mk_scalar_decode(&mk_bls_g1, &d->bls, file.key) != 0)
            rv = mk_fault(reterr, MK_EINVALID, "%s: too large for a BLS key", d->bls_path);
    }
    mk_wipe(&file, sizeof file);
    return rv;
}

static void driver_stop(struct lattice_driver *base)
{
    struct relay_driver *d = DRIVER_OF(base);

    for (size_t i = 0; i < RELAY_RECENT; i++) {
        for (size_t k = 0; k < d->n_endpoints; k++)
            mk_http_cancel(&d->recent[i].exchanges[k].call);
    }
    mk_wipe(&d->bls, sizeof d->bls);
}

const struct mk_metric relay_metrics[] = {
    {"relay_sent_total", "endpoint status", "Blocks that were posted, by the class of the answer.",
     true},
    {0},
};

static void driver_metrics(const struct lattice_driver *base, struct mk_metrics *m)
{
    static const char *const classes[STATUS_CLASSES] = {"none", "1xx", "2xx", "3xx", "4xx", "5xx"};
    const struct relay_driver *d = DRIVER_OF(base);

    for (const struct driver_endpoint *e = d->endpoints; e < d->endpoints + d->n_endpoints; e++) {
        for (size_t k = 0; k < STATUS_CLASSES; k++)
            mk_metric_put(m, &relay_metrics[0], (const char *[]){e->name, classes[k]}, e->sent[k]);
    }
}

int relay_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct lattice_driver_ops ops = {driver_start, driver_step, driver_stop,
                                                  driver_metrics};
    const struct relay_settings *settings = s->settings;
    const struct relay_content *c = s->content;
    struct relay_driver *d;

    (void)reterr;
    if (!s->member)
        return 0;
    d = lattice_driver_new(sizeof *d, &ops, s, &c->clock, MK_STR(""));
    d->machine = lattice_machine_of(s->machine);
    d->candidates = lattice_follow(&d->base, &c->atelier, &atelier_evidence, RELAY_RECENT);
    d->blocks = lattice_follow(&d->base, &c->atelier, &atelier_block_evidence, RELAY_RECENT);
    d->fee_recipient = settings->fee_recipient;
    d->n_endpoints = settings->endpoints.n;
    for (size_t i = 0; i < d->n_endpoints; i++) {
        d->endpoints[i].url = mk_arena_str(&d->base.arena, settings->endpoints.v[i]).p;
        snprintf(d->endpoints[i].name, sizeof d->endpoints[i].name, "%zu", i + 1);
    }
    for (size_t i = 0; i < RELAY_RECENT; i++)
        d->recent[i].exchanges =
            mk_arena_take(&d->base.arena, d->n_endpoints * sizeof(struct driver_exchange));
    if (settings->bls.n > 0)
        d->bls_path = mk_files_join(&d->base.arena, s->folder, settings->bls);
    *ret = &d->base.driver;
    return 0;
}
