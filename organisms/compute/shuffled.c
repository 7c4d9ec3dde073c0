/* shuffled.c - see shuffled.h.
 *
 * Every member follows the broadcasts, so that a new leader needs no time to connect. Only the
 * leader submits. What is lost in between, the requester sends again. Where the leader is checked,
 * all submit, since the state does not show whether a request was refused or left out. */
#include "compute/shuffled.h"
#include "compute/state.h"
#include "trouble.h"
#include "zipnet/zipnet.h"

#include <internal/checked.h>
#include <internal/duties.h>
#include <mosaik/feed.h>

#define SHUFFLED_RETRY_NS (5 * MK_S)

struct shuffled_call {
    struct mk_exec exec;
    bool busy;
};

struct compute_relay {
    struct mk_host *host;
    const struct compute *state;
    struct mk_id module_id;
    struct mk_bond *bond;
    struct mk_feed *broadcasts;
    struct mk_timer retry;
    struct mk_fault trouble;
    struct shuffled_call calls[ZIPNET_PLACES_MAX];
};

void compute_shuffled_put(struct mk_buf *out, const struct compute_submit_limits *s,
                          const struct mk_id *module_id)
{
    mk_encode(out, &mk_id_type, module_id);
    mk_put_varint(out, mk_encoded_len(&compute_submit_limits_type, s));
    mk_encode(out, &compute_submit_limits_type, s);
}

bool compute_shuffled_read(struct compute_submit_limits *ret, struct mk_bytes message,
                           const struct mk_id *module_id, struct mk_arena *a)
{
    struct mk_reader in = {message.p, message.n};
    const struct mk_bytes to = mk_read_bytes(&in, sizeof *module_id);
    const struct mk_bytes request = mk_read_stated(&in, mk_read_varint(&in));

    return !in.failed && mk_bytes_eq(to, MK_ID_BYTES(module_id)) &&
           mk_decode(ret, &compute_submit_limits_type, request, a, NULL) == 0 &&
           mk_verify_value(&compute_submit_limits_type, ret, COMPUTE_LIMITS_TAG, module_id,
                           &ret->submit.request.requester_key) == 0;
}

/* Refusals are not logged, because strangers choose how many there are. */
static void shuffled_executed(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                              const struct mk_fault *fault)
{
    (void)status;
    (void)outcome;
    (void)fault;
    mk_container_of(x, struct shuffled_call, exec)->busy = false;
}

/* A share does not restrain new keys, so half of each cap is kept for direct requests. */
static bool shuffled_has_room(const struct compute *c)
{
    return c->n_open < COMPUTE_OPEN_MAX / 2 &&
           c->indexes[COMPUTE_BY_CHANGE].n < COMPUTE_JOBS_MAX / 2;
}

static void shuffled_submit(struct compute_relay *r, struct mk_bytes message, struct mk_arena *a)
{
    struct compute_command command = {compute_command_SubmitLimits};
    size_t i = 0;

    while (i < MK_COUNT(r->calls) && r->calls[i].busy)
        i++;
    if (i == MK_COUNT(r->calls) ||
        !compute_shuffled_read(&command.u.submit_limits, message, &r->module_id, a))
        return;
    r->calls[i].exec.cb = shuffled_executed;
    if (mk_host_execute_value(r->host, &r->calls[i].exec, &compute_command_type, &command) == 0)
        r->calls[i].busy = true;
}

static void shuffled_broadcast(struct mk_feed *f, uint64_t index, struct mk_bytes item)
{
    struct compute_relay *r = mk_feed_owner(f);
    struct mk_arena arena = {0};
    struct zipnet_broadcast b;

    (void)index;
    if ((mk_host_leads(r->host) || mk_host_checks_leader(r->host)) && shuffled_has_room(r->state) &&
        mk_decode(&b, &zipnet_broadcast_type, item, &arena, NULL) == 0)
        for (size_t i = 0; i < b.items.n; i++)
            shuffled_submit(r, b.items.v[i], &arena);
    mk_arena_done(&arena);
}

static void shuffled_ended(struct mk_feed *f, int status, const struct mk_fault *fault)
{
    struct compute_relay *r = mk_feed_owner(f);
    struct mk_env *loop = mk_host_loop(r->host);
    const char *why = fault != NULL ? fault->text : mk_strerror(status);

    if (coa_trouble_note(&r->trouble, why))
        mk_host_log(r->host, COMPUTE_SHUFFLE_ROLE ": %s", why);
    mk_feed_close(f);
    r->broadcasts = NULL;
    mk_timer_start(loop, &r->retry, mk_now(loop) + SHUFFLED_RETRY_NS);
}

static void shuffled_follow(struct mk_timer *t)
{
    static const struct mk_feed_cbs cbs = {.item = shuffled_broadcast, .ended = shuffled_ended};
    struct compute_relay *r = mk_container_of(t, struct compute_relay, retry);

    mk_feed_open(r->bond, &r->broadcasts, &zipnet_surfaces[ZIPNET_BROADCASTS],
                 &(struct mk_feed_options){MK_FEED_NEWEST}, &cbs, r);
}

int compute_relay_open(struct compute_relay **ret, struct mk_host *host,
                       const struct compute *state, const struct mk_id *module_id,
                       const struct mk_reference *zipnet, struct mk_fault *reterr)
{
    struct mk_bond *bond;
    const int rv = mk_bond_open(mk_host_network(host), &bond, zipnet, reterr);

    if (rv != 0)
        return rv;
    *ret = mk_alloc(sizeof **ret);
    **ret = (struct compute_relay){host, state, *module_id, bond, .retry.cb = shuffled_follow};
    shuffled_follow(&(*ret)->retry);
    return 0;
}

void compute_relay_close(struct compute_relay *r)
{
    if (r == NULL)
        return;
    mk_timer_stop(&r->retry);
    mk_feed_close(r->broadcasts);
    mk_bond_close(r->bond);
    mk_free(r);
}
