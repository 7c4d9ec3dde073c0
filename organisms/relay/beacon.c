/* beacon.c - see beacon.h. */
#include "relay/beacon.h"
#include "lattice/payload.h"
#include "web/json.h"

#include <inttypes.h>
#include <stdio.h>

#define DUTIES_PATH "/eth/v1/validator/duties/proposer/"

MK_STRUCT_DEFINE(relay_proposer, "ProposerDuty", RELAY_PROPOSER_TABLE)

static uint64_t beacon_epoch(const struct relay_beacon *b, uint64_t slot)
{
    uint64_t slots = 1;

    /* Nothing depends on the epoch before the node has answered. */
    (void)web_get_u64(&slots, b->spec, "SLOTS_PER_EPOCH");
    return slot / mk_max(slots, 1);
}

const struct relay_proposer *relay_beacon_proposer(const struct relay_beacon *b, uint64_t slot)
{
    const struct relay_proposer *p = &b->proposers[slot % RELAY_DUTIES];

    return slot > 0 && p->slot == slot ? p : NULL;
}

const char *relay_beacon_fork(const struct relay_beacon *b, struct relay_fork *ret, uint64_t slot)
{
    /* From Gloas on, bids are part of the protocol. */
    static const char *const forks[][3] = {
        {NULL, "GLOAS_FORK_EPOCH", "GLOAS_FORK_VERSION"},
        {"fulu", "FULU_FORK_EPOCH", "FULU_FORK_VERSION"},
        {"electra", "ELECTRA_FORK_EPOCH", "ELECTRA_FORK_VERSION"}};
    uint64_t begins;

    for (size_t i = 0; i < MK_COUNT(forks); i++) {
        if (web_get_u64(&begins, b->spec, forks[i][1]) && begins <= beacon_epoch(b, slot))
            return EVM_BOOST_READ(ret, b->spec, forks[i][2]) ? forks[i][0] : NULL;
    }
    return NULL;
}

static int beacon_read(struct relay_beacon *b, json_t *data, struct mk_fault *reterr)
{
    uint64_t genesis_s, gloas;
    int rv = 0;

    if (b->spec == NULL) {
        b->spec = json_incref(data);
        if (web_get_u64(&gloas, data, "GLOAS_FORK_EPOCH") && gloas != UINT64_MAX)
            mk_host_log(b->driver->host,
                        "beacon_url: the chain forks to Gloas at epoch %" PRIu64
                        "; from then on no relay and no builder API takes a block",
                        gloas);
        b->again_ms = 0;
    } else if (!b->has_genesis) {
        if (!EVM_BOOST_READ(&b->validators_root, data, "genesis_validators_root") ||
            !web_get_u64(&genesis_s, data, "genesis_time") ||
            genesis_s != b->driver->clock.genesis_ms / 1000)
            return mk_fault(reterr, MK_EIDENTITY, "its genesis is not that of the lattice's clock");
        b->has_genesis = true;
        b->again_ms = 0;
    } else {
        for (size_t i = 0; rv == 0 && i < json_array_size(data); i++) {
            struct relay_proposer p = {0};

            rv = lattice_json_read(&p, &relay_proposer_type, json_array_get(data, i),
                                   LATTICE_BEACON, NULL, reterr);
            if (rv == 0)
                b->proposers[p.slot % RELAY_DUTIES] = p;
        }
    }
    return rv;
}

static void beacon_answered(struct mk_http_call *c, int status,
                            const struct mk_http_message *answer, const struct mk_fault *why)
{
    struct relay_beacon *b = mk_container_of(c, struct relay_beacon, call);
    json_t *body = relay_json_of(answer), *data = json_object_get(body, "data");
    struct mk_fault fault = {{0}};

    if (status != 0)
        fault = *why;
    else if (answer->status != RELAY_OK || data == NULL)
        status = mk_fault(&fault, MK_EPROTOCOL, "HTTP %u without data", answer->status);
    else
        status = beacon_read(b, data, &fault);
    if (status != 0 && !b->failing)
        mk_host_log(b->driver->host, "beacon_url: %s", fault.text);
    b->failing = status != 0;
    b->calling = false;
    json_decref(body);
    lattice_wake(b->driver);
}

void relay_beacon_step(struct relay_beacon *b)
{
    struct lattice_driver *d = b->driver;
    const uint64_t now_ms = mk_host_time_ms(d->host);
    char duties[sizeof DUTIES_PATH + EVM_AMOUNT_TEXT];
    const char *path = b->spec == NULL   ? RELAY_BEACON_SPEC
                       : !b->has_genesis ? RELAY_BEACON_GENESIS
                                         : duties;
    struct mk_fault fault;
    int rv;

    if (b->url == NULL || b->calling || !lattice_reached(d, b->again_ms))
        return;
    snprintf(duties, sizeof duties, DUTIES_PATH "%" PRIu64,
             beacon_epoch(b, lattice_slot_at(&d->clock, now_ms, d->clock.slot_ms)));
    b->again_ms = now_ms + d->clock.slot_ms / 2;
    b->call.done = beacon_answered;
    b->calling = true;
    rv = relay_request(d->loop, &b->call, b->url, path, NULL, d->clock.slot_ms, &fault);
    if (rv != 0)
        beacon_answered(&b->call, rv, NULL, &fault);
}

void relay_beacon_stop(struct relay_beacon *b)
{
    mk_http_cancel(&b->call);
    json_decref(b->spec);
}
