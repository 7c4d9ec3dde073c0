/* hidden.c - see hidden.h. After opening, nothing here may send anything but a zipnet message. */
#include "compute/hidden.h"
#include "compute/renter.h"
#include "compute/shuffled.h"

#include <mosaik/clock.h>
#include <mosaik/driver.h>
#include <mosaik/feed.h>
#include <mosaik/map.h>

#include <string.h>

#define HIDDEN_RESEND_NS (10 * MK_S)  /* after a broadcast that the module did not act on */
#define HIDDEN_SILENCE_NS (60 * MK_S) /* beyond the request's patience */

struct compute_hidden {
    const struct compute_client *client;
    struct mk_map *const *maps;
    struct zipnet_client *shuffle;
    struct lattice_clock clock;
    struct mk_feed *logs;
    struct mk_timer timer;

    struct compute_hidden_request request; /* only its callback is used */
    struct compute_command command;
    struct mk_arena arena; /* of the command */
    uint32_t patience_ms;
    struct zipnet_letter message;
    struct mk_id id; /* zero until the request is signed */
    bool closed;     /* its grant has a final log */
    uint64_t resend_ns, end_ns;
};
#define HIDDEN_OF(p, member) mk_container_of(p, struct compute_hidden, member)

/* The deadline follows from the slot alone. This host's clock would be a fingerprint. */
static void hidden_compose(struct zipnet_letter *l, uint64_t slot, uint8_t *message)
{
    struct compute_hidden *h = HIDDEN_OF(l, message);
    struct compute_submit_limits *s = &h->command.u.submit_limits;
    const struct mk_id module_id = compute_module_id(h->client);
    struct mk_buf bytes = {0};

    if (mk_id_is_zero(&h->id)) {
        s->submit.request.deadline = lattice_time_ms(&h->clock, slot, 0) + h->patience_ms;
        compute_command_sign(&h->command, &module_id, h->client->key);
        h->id = compute_request_id(&s->submit.request, &module_id);
        h->end_ns = mk_now(h->client->loop) +
                    ((uint64_t)h->clock.slot_ms + h->patience_ms) * MK_MS + HIDDEN_SILENCE_NS;
    }
    compute_shuffled_put(&bytes, s, &module_id);
    memcpy(message, bytes.p, bytes.n);
    mk_buf_done(&bytes);
}

static void hidden_sent(struct zipnet_letter *l, int status, uint64_t slot)
{
    struct compute_hidden *h = HIDDEN_OF(l, message);

    (void)slot;
    if (status == 0)
        h->resend_ns = mk_now(h->client->loop) + HIDDEN_RESEND_NS;
    else
        h->end_ns = 0;
}

static void hidden_stop(struct compute_hidden *h)
{
    mk_timer_stop(&h->timer);
    zipnet_client_cancel(h->shuffle, &h->message);
}

/* MK_EFULL: not yet. */
static int hidden_await(struct compute_hidden *h, struct compute_grant *ret,
                        struct mk_fault *reterr)
{
    const struct compute_submit_limits *s = &h->command.u.submit_limits;
    const struct mk_id module_id = compute_module_id(h->client);
    const uint64_t now_ns = mk_now(h->client->loop);
    const bool expired = mk_map_time_ms(h->maps[COMPUTE_GRANTS]) > s->submit.request.deadline;
    struct compute_request stored;
    const bool known =
        compute_map_read(h->maps[COMPUTE_REQUESTS], &stored, &compute_request_type, &h->id);

    if (compute_map_read(h->maps[COMPUTE_GRANTS], ret, &compute_grant_type, &h->id))
        return compute_grant_check(ret, &s->submit, &module_id, 1, reterr);
    if (expired && known)
        return compute_unmatched(&s->limits, reterr);
    if (expired || now_ns > h->end_ns)
        return mk_fault(reterr, MK_ETIMEDOUT,
                        "the module did not answer the request; it may be down, full or not "
                        "upgraded, or the shuffle may be failing (%.200s)",
                        zipnet_client_status(h->shuffle)->why.text);
    if (!known && now_ns > h->resend_ns) {
        h->resend_ns = UINT64_MAX;
        zipnet_client_send(h->shuffle, &h->message);
    }
    return MK_EFULL;
}

static void hidden_step(struct mk_timer *t)
{
    struct compute_hidden *h = HIDDEN_OF(t, timer);
    struct mk_fault fault = {{0}};
    struct compute_grant grant;
    const int rv = hidden_await(h, &grant, &fault);

    if (rv == MK_EFULL) {
        mk_timer_start(h->client->loop, t, mk_now(h->client->loop) + COMPUTE_POLL_MS * MK_MS);
        return;
    }
    hidden_stop(h);
    h->request.done(h->request.owner, rv, rv == 0 ? &grant : NULL, &fault);
}

static int hidden_prepare(struct compute_hidden *h, const struct compute_hidden_request *r,
                          struct mk_fault *reterr)
{
    static const struct mk_str scheme = MK_STR_INIT("zipnet");
    struct compute_submit_limits s = {
        compute_submit_of(r->ask, &h->arena), {{&scheme, 1}, r->avoid}, r->limits};
    struct mk_buf longest = {0};
    const int rv = mk_validate(&compute_submit_limits_type, &s, reterr);

    if (rv != 0)
        return rv;
    s.submit.request.nonce = COMPUTE_LIMITED_NONCE;
    s.submit.request.deadline = UINT64_MAX; /* until it is signed */
    mk_datum_copy(&h->command.u.submit_limits, &compute_submit_limits_type, &s, &h->arena);
    compute_shuffled_put(&longest, &s, &MK_ZERO_ID);
    h->message.size = longest.n;
    mk_buf_done(&longest);
    return 0;
}

int compute_hidden_send(struct compute_hidden *h, const struct compute_hidden_request *r,
                        struct mk_fault *reterr)
{
    struct mk_env *loop = h->client->loop;
    int rv;

    if (mk_peer_eq(&h->client->key->peer, mk_network_peer(mk_bond_network(h->client->bond))))
        return mk_fault(reterr, MK_EINVALID,
                        "a hidden request needs another key than the network's");
    hidden_stop(h);
    mk_arena_done(&h->arena);
    rv = hidden_prepare(h, r, reterr);
    if (rv != 0)
        return rv;
    rv = zipnet_client_send(h->shuffle, &h->message);
    if (rv != 0)
        return mk_fault(reterr, rv, "the shuffle: %.300s",
                        rv == MK_ELIMIT ? "the request is too long for it; avoid fewer providers"
                                        : zipnet_client_status(h->shuffle)->why.text);
    h->request = *r;
    h->patience_ms = r->ask->patience_ms;
    h->id = MK_ZERO_ID;
    h->closed = false;
    h->resend_ns = UINT64_MAX;
    h->end_ns = mk_now(loop) + 2ull * h->clock.slot_ms * MK_MS + HIDDEN_SILENCE_NS;
    mk_timer_start(loop, &h->timer, mk_now(loop));
    return 0;
}

/* Zero if it has no card. */
static struct mk_peer hidden_provider_key(const struct compute_hidden *h,
                                          const struct mk_member_id *provider)
{
    struct mk_id cursor = {{0}};
    struct mk_arena arena = {0};
    struct mk_peer found = {{0}};
    struct compute_card card;
    struct mk_bytes key, value;

    while (mk_map_each(h->maps[COMPUTE_PROVIDERS], &cursor, &key, &value))
        if (key.n >= sizeof *provider && memcmp(key.p, provider, sizeof *provider) == 0 &&
            mk_decode(&card, &compute_card_type, value, &arena, NULL) == 0)
            found = card.operator;
    mk_arena_done(&arena);
    return found;
}

bool compute_hidden_job(const struct compute_hidden *h, struct compute_job *ret,
                        const struct mk_id *grant)
{
    const struct mk_map *grants = h->maps[COMPUTE_GRANTS];
    struct compute_grant g;

    if (!mk_map_synced(grants) || !mk_map_synced(h->maps[COMPUTE_PROVIDERS]))
        return false;
    *ret = (struct compute_job){*grant, compute_phase_Ended};
    if (compute_map_read(grants, &g, &compute_grant_type, grant) &&
        mk_bond_time(h->client->bond).least_ms < g.valid_to &&
        !(h->closed && mk_id_eq(grant, &h->id))) {
        ret->phase = compute_phase_Granted;
        ret->provider_key = hidden_provider_key(h, &g.provider);
    }
    return true;
}

static void hidden_logged(struct mk_feed *f, uint64_t index, struct mk_bytes item)
{
    struct compute_hidden *h = mk_feed_owner(f);
    struct compute_log log;

    (void)index;
    if (mk_decode(&log, &compute_log_type, item, NULL, NULL) == 0 && log.final &&
        mk_id_eq(&log.grant_id, &h->id))
        h->closed = true;
}

/* Without the logs, a claim ends with its grant's time. */
static void hidden_logs_ended(struct mk_feed *f, int status, const struct mk_fault *fault)
{
    (void)f;
    (void)status;
    (void)fault;
}

struct compute_hidden *compute_hidden_open(const struct compute_client *client,
                                           struct mk_map *const *maps,
                                           struct zipnet_client *shuffle,
                                           const struct lattice_clock *clock)
{
    static const struct mk_feed_cbs cbs = {.item = hidden_logged, .ended = hidden_logs_ended};
    struct compute_hidden *h = mk_alloc(sizeof *h);

    *h = (struct compute_hidden){client,
                                 maps,
                                 shuffle,
                                 *clock,
                                 .timer.cb = hidden_step,
                                 .command.tag = compute_command_SubmitLimits,
                                 .message = {hidden_compose, hidden_sent}};
    mk_feed_open(client->bond, &h->logs, &compute_surfaces[COMPUTE_LOGS],
                 &(struct mk_feed_options){MK_FEED_NEWEST}, &cbs, h);
    return h;
}

void compute_hidden_close(struct compute_hidden *h)
{
    if (h == NULL)
        return;
    hidden_stop(h);
    mk_feed_close(h->logs);
    mk_arena_done(&h->arena);
    mk_free(h);
}
