/* exchange.c - one candidate at one endpoint (driver.h).
 *
 *     Sequencer, Leaders:  OFFER ----------------------> TAKEN or REFUSED
 *     MevBoost:            DUTY -> SUBMIT -> DELIVERY -> TAKEN or REFUSED
 *
 * Each phase is one request. After its quick tries it asks once a slot: the
 * proposer may have taken the block, and nobody is paid if its answer stays lost. */
#include "relay/driver.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define QUICK_TRIES 3u
#define QUICK_PAUSE_MS 150u
#define SUCCESS_CLASS 2u /* a relay says 202 to a valid bid that is not its best */
#define CLIENT_ERROR_CLASS 4u

static void exchange_advance(struct relay_exchange *x, enum relay_phase phase)
{
    x->phase = phase;
    x->tries = 0;
    x->again_ms = phase == RELAY_DELIVERY ? lattice_time_ms(&x->driver->base.clock, x->slot, 0) : 0;
}

/** A try brought nothing. why: NULL where that is no trouble. */
static void exchange_retry(struct relay_exchange *x, bool final, const char *why)
{
    struct lattice_driver *d = &x->driver->base;
    const bool quick = ++x->tries < QUICK_TRIES;

    if (why != NULL && (x->tries == 1 || final))
        mk_host_log(d->host, "slot %" PRIu64 ": endpoint %s: %.200s", x->slot, x->endpoint->name,
                    why);
    x->again_ms = mk_host_time_ms(d->host) + (quick ? QUICK_PAUSE_MS : d->clock.slot_ms);
    /* Another member's submission may have got through. */
    if ((x->phase == RELAY_DUTY || x->phase == RELAY_SUBMIT) && (final || !quick))
        exchange_advance(x, RELAY_DELIVERY);
    else if (x->phase == RELAY_OFFER && final)
        exchange_advance(x, RELAY_REFUSED);
    lattice_wake(d);
}

/** Does the endpoint ask for patience? A relay does so with a 400 until its own beacon node has
 * sent the slot's attributes. */
static bool exchange_is_early(unsigned status, const char *message)
{
    /* messages: outside, a relay has one status for all that it refuses */
    return status == RELAY_TOO_MANY || status == RELAY_TIMEOUT ||
           (message != NULL && strstr(message, "not (yet) known") != NULL);
}

static void exchange_read_ack(struct relay_exchange *x, const struct mk_id *candidate,
                              const json_t *body)
{
    const char *broken = "the answer is no acknowledgement";
    struct evm_address signer;

    x->acceptance = (struct relay_command){relay_command_Ack, .u.ack = {x->slot}};
    if (relay_ack_read(&x->acceptance.u.ack, body) == 0)
        broken =
            relay_ack_check(&x->driver->machine->content, &signer, &x->acceptance.u.ack, candidate);
    if (broken == NULL)
        exchange_advance(x, RELAY_TAKEN);
    else
        exchange_retry(x, /* final= */ true, broken);
}

static void exchange_read_duty(struct relay_exchange *x, const json_t *body)
{
    struct mk_fault fault;

    if (relay_duty_find(&x->duty, body, x->slot, &fault) == 0)
        exchange_advance(x, RELAY_SUBMIT);
    else
        exchange_retry(x, /* final= */ true, fault.text);
}

static void exchange_read_delivery(struct relay_exchange *x, const struct atelier_candidate *c,
                                   const json_t *body)
{
    if (relay_boost_delivered(&x->acceptance.u.delivered, body, c)) {
        x->acceptance.tag = relay_command_Delivered;
        lattice_sign(&x->driver->base, &relay_delivered_type, &x->acceptance.u.delivered);
        exchange_advance(x, RELAY_TAKEN);
    } else if (json_array_size(body) > 0) {
        exchange_advance(x, RELAY_REFUSED); /* another builder has won */
    } else {
        exchange_retry(x, /* final= */ false, NULL);
    }
}

static void exchange_read(struct relay_exchange *x, const struct lattice_item *candidate,
                          const json_t *body)
{
    if (x->phase == RELAY_OFFER)
        exchange_read_ack(x, &candidate->exhibit.pointer.commit, body);
    else if (x->phase == RELAY_DUTY)
        exchange_read_duty(x, body);
    else if (x->phase == RELAY_SUBMIT)
        exchange_advance(x, RELAY_DELIVERY);
    else
        exchange_read_delivery(x, candidate->value, body);
}

static void exchange_answered(struct mk_http_call *c, int status,
                              const struct mk_http_message *answer, const struct mk_fault *fault)
{
    struct relay_exchange *x = mk_container_of(c, struct relay_exchange, call);
    const struct lattice_item *candidate = lattice_input_find(x->driver->candidates, x->slot);
    const unsigned class = status == 0 ? answer->status / 100 : 0;
    json_t *body = relay_json_of(answer);
    const char *message = json_string_value(json_object_get(body, "message"));
    struct mk_fault why;

    x->calling = false;
    if (x->phase == RELAY_OFFER || x->phase == RELAY_SUBMIT)
        x->endpoint->sent[class < RELAY_STATUS_CLASSES ? class : 0]++;
    if (status != 0) {
        exchange_retry(x, /* final= */ false, fault->text);
    } else if (answer->status != RELAY_OK &&
               !(x->phase == RELAY_SUBMIT && class == SUCCESS_CLASS)) {
        const bool early = exchange_is_early(answer->status, message);

        /* Such a try is free while the proposer has not yet asked. */
        if (early && mk_host_time_ms(x->driver->base.host) <
                         lattice_time_ms(&x->driver->base.clock, x->slot, 0))
            x->tries = mk_min(x->tries, 1);
        mk_fault(&why, 0, "HTTP %u %s", answer->status, message != NULL ? message : "");
        exchange_retry(x, class == CLIENT_ERROR_CLASS && !early,
                       answer->status != RELAY_NO_CONTENT ? why.text : NULL);
    } else if (candidate != NULL) {
        exchange_read(x, candidate, body);
    }
    json_decref(body);
    lattice_wake(&x->driver->base);
}

static void exchange_call(struct relay_exchange *x, const struct relay_offer *offer)
{
    struct relay_driver *d = x->driver;
    char delivered[sizeof RELAY_BOOST_DELIVERED + EVM_AMOUNT_TEXT];
    const char *const paths[] = {[RELAY_OFFER] = RELAY_BLOCKS_PATH,
                                 [RELAY_DUTY] = RELAY_BOOST_VALIDATORS,
                                 [RELAY_SUBMIT] = RELAY_BOOST_BLOCKS,
                                 [RELAY_DELIVERY] = delivered};
    struct mk_fault fault;
    json_t *body = NULL;
    int rv = 0;

    snprintf(delivered, sizeof delivered, RELAY_BOOST_DELIVERED "%" PRIu64, x->slot);
    if (x->phase == RELAY_OFFER)
        body = relay_offer_json(offer, d->base.lattice, d->fee_recipient);
    if (x->phase == RELAY_SUBMIT)
        rv = relay_boost_submission(&body, offer, &x->duty, &d->bls,
                                    d->machine->content.policy.u.mev_boost.fork_version, &fault);
    x->call.done = exchange_answered;
    if (rv == 0)
        rv = relay_request(d->base.loop, &x->call, x->endpoint->url, paths[x->phase], body,
                           d->base.clock.slot_ms, &fault);
    x->calling = rv == 0;
    if (rv != 0)
        exchange_retry(x, /* final= */ true, fault.text);
}

const struct relay_command *relay_exchange_step(struct relay_driver *d, struct relay_exchange *x,
                                                struct relay_endpoint *to,
                                                const struct lattice_item *item,
                                                const struct atelier_block *block)
{
    const bool boost = d->machine->content.policy.tag == relay_policy_MevBoost;
    const struct atelier_candidate *candidate = item->value;

    if (x->slot > item->slot)
        return NULL;
    if (x->slot < item->slot) {
        mk_http_cancel(&x->call);
        *x = (struct relay_exchange){d, to, item->slot, .phase = boost ? RELAY_DUTY : RELAY_OFFER};
    }
    if (x->phase < RELAY_TAKEN && !x->calling && lattice_reached(&d->base, x->again_ms))
        exchange_call(x, &(struct relay_offer){*candidate, *block, item->exhibit});
    return x->phase == RELAY_TAKEN ? &x->acceptance : NULL;
}
