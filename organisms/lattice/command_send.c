/* command_send.c - `coalition lattice send`: joins zipnet, sends one order until a pool has it, and
 * leaves, also after Ctrl-C. Where the pool is closed to readers, a broadcast that has it suffices.
 */
#include "lattice/commands.h"
#include "web/text.h"
#include "unseal/wallet.h"
#include "trouble.h"

#include <internal/reach.h>
#include <mosaik/feed.h>

#include <inttypes.h>

#define PATIENCE_SLOTS 16u
#define LEAVE_MS 3000u
#define TURN_MS 100u

struct sending {
    struct coa_tool *tool;
    struct lattice_files files;
    struct mk_bytes tx;
    struct zipnet_client *client;
    struct unseal_letter letter;
    struct mk_feed *pools;
    uint16_t cover; /* rounds besides that of the order */
    bool queued, pool_closed;
    unsigned attempts;
    size_t crowd;
    struct mk_fault noted;
    uint64_t broadcast_slot, pooled_slot, newest_pool; /* 0: none yet */
};

static int send_read_tx(struct sending *s)
{
    const struct coa_organism_file *atelier = s->files.organisms[LATTICE_ATELIER];
    struct mk_bytes hex;
    struct evm_address sender;
    struct mk_fault fault;
    struct evm_tx tx;
    int status = coa_tool_text(s->tool, "TX", &hex);

    if (status != 0)
        return status;
    if (web_unhex(&s->tx, web_trim(hex), &s->tool->arena) != 0 || s->tx.n == 0)
        return coa_tool_misuse(s->tool, "TX: expected hex digits, with or without 0x");
    if (atelier == NULL || coa_tool_has(s->tool, "--raw"))
        return 0;
    if (evm_tx_decode(&tx, &sender, s->tx, &fault) != 0)
        return coa_tool_error_from(s->tool, MK_EMALFORMED, &fault, "TX: %s", fault.text);
    if (tx.chain_id != ((const struct atelier_content *)atelier->content)->chain_id)
        return coa_tool_error(s->tool, MK_EINVALID,
                              "TX: it is signed for chain %" PRIu64 ", which is not this lattice's",
                              tx.chain_id);
    return 0;
}

static void send_broadcast(struct zipnet_letter *l, int status, uint64_t slot)
{
    struct sending *s = mk_container_of(l, struct sending, letter.letter);

    s->queued = false;
    s->attempts += l->attempts;
    s->crowd = zipnet_client_status(s->client)->crowd;
    s->broadcast_slot = status == 0 ? slot : 0;
}

static void send_pool(struct mk_feed *f, uint64_t index, struct mk_bytes item)
{
    struct sending *s = mk_feed_owner(f);
    struct mk_arena arena = {0};
    struct unseal_pool pool;

    (void)index;
    if (mk_decode(&pool, &unseal_pool_type, item, &arena, NULL) == 0) {
        s->newest_pool = pool.slot;
        if (s->pooled_slot == 0 && unseal_orders_have(pool.orders, s->tx))
            s->pooled_slot = pool.slot;
    }
    mk_arena_done(&arena);
}

static void send_pool_ended(struct mk_feed *f, int status, const struct mk_fault *fault)
{
    (void)status;
    (void)fault;
    ((struct sending *)mk_feed_owner(f))->pool_closed = true;
}

static int send_open(struct sending *s)
{
    static const struct mk_feed_cbs cbs = {.item = send_pool, .ended = send_pool_ended};
    struct coa_tool *t = s->tool;
    struct unseal_order order = {s->tx, {coa_tool_has(t, "--refund")}};
    struct mk_bond *zipnet = NULL, *unseal = NULL;
    struct mk_fault fault;
    int rv, status = lattice_tool_address(t, "--refund", &order.refund.v);

    mk_proxy_forbid_fallback(s->files.loop);
    if (status == 0)
        status = lattice_tool_bond(t, &s->files, LATTICE_UNSEAL, &unseal);
    if (status == 0)
        status = lattice_tool_bond(t, &s->files, LATTICE_ZIPNET, &zipnet);
    if (status != 0)
        return status;
    rv = unseal_letter_init(&s->letter, s->files.loop, &s->files.ids[LATTICE_UNSEAL].organism_id,
                            s->files.organisms[LATTICE_UNSEAL]->content, &order, &fault);
    s->letter.letter.done = send_broadcast;
    if (rv == 0)
        rv = zipnet_client_open(
            &s->client,
            &(struct zipnet_client_options){s->files.loop, zipnet,
                                            s->files.organisms[LATTICE_ZIPNET]->content},
            &fault);
    if (rv == 0)
        mk_feed_open(unseal, &s->pools, &unseal_surfaces[UNSEAL_POOL],
                     &(struct mk_feed_options){MK_FEED_NEWEST}, &cbs, s);
    return coa_tool_fail(t, rv, &fault);
}

/** The slot in which the order has arrived, or 0. */
static uint64_t send_arrival(const struct sending *s)
{
    if (s->queued)
        return 0;
    return s->pool_closed ? s->broadcast_slot : s->pooled_slot;
}

/* With cover it stays one round longer, so that its last one looks like the others. */
static bool send_may_leave(const struct sending *s, const struct zipnet_client_status *client)
{
    return send_arrival(s) != 0 && (s->cover == 0 || client->envelopes > s->cover + 1u);
}

static void send_note_progress(struct sending *s, const struct zipnet_client_status *client)
{
    if (coa_trouble_note(&s->noted, client->why.text) && !s->tool->json)
        coa_tool_note(s->tool, "%s", client->why.text);
}

static int send_run(struct sending *s)
{
    const struct zipnet_client_status *client = zipnet_client_status(s->client);
    const uint64_t patience_ms =
        coa_tool_has(s->tool, "--timeout")
            ? coa_tool_left_ms(s->tool)
            : (uint64_t)(PATIENCE_SLOTS + s->cover) * s->files.clock->slot_ms;
    const uint64_t deadline_ns = mk_now(s->files.loop) + patience_ms * MK_MS;
    uint64_t quiet; /* rounds before the first attempt */

    mk_entropy(s->files.loop, &quiet, sizeof quiet);
    quiet %= s->cover + 1u;
    coa_tool_catch_interrupt(s->tool);
    while (!send_may_leave(s, client) && !s->tool->interrupted && client->error == 0 &&
           mk_now(s->files.loop) < deadline_ns) {
        if (!s->queued && send_arrival(s) == 0 && s->newest_pool >= s->broadcast_slot &&
            client->envelopes >= quiet)
            s->queued = zipnet_client_send(s->client, &s->letter.letter) == 0;
        mk_loop_turn(s->files.loop, TURN_MS);
        send_note_progress(s, client);
    }
    if (send_arrival(s) != 0)
        return 0;
    return coa_tool_error_from(
        s->tool,
        s->tool->interrupted ? MK_ECANCELED
        : client->error != 0 ? client->error
                             : MK_ETIMEDOUT,
        &client->why,
        "no pool has the order yet (%s); `coalition lattice slot` shows what is missing",
        s->broadcast_slot != 0 ? "zipnet carried it, but unseal has not opened it"
                               : client->why.text);
}

static void send_report(const struct sending *s)
{
    struct mk_id hash;

    mk_keccak256(hash.b, s->tx);
    coa_tool_print(s->tool,
                   s->tool->json ? "{\"slot\":%" PRIu64
                                   ",\"hash\":\"0x%s\",\"attempts\":%u,\"crowd\":%zu}"
                                 : "slot %" PRIu64 ", hash 0x%s, attempts %u, crowd %zu",
                   send_arrival(s), MK_HEX(&hash), s->attempts, s->crowd);
}

int lattice_command_send(struct coa_tool *t)
{
    struct sending *s = &(struct sending){t};
    int status = lattice_tool_open(t, &s->files);

    if (status == 0)
        status = coa_tool_value(t, "--cover", 0, &mk_u16_type, &s->cover);
    if (status == 0)
        status = send_read_tx(s);
    if (status == 0)
        status = send_open(s);
    if (status == 0)
        status = send_run(s);
    if (status == 0)
        send_report(s);
    if (s->client != NULL)
        zipnet_client_leave_wait(s->client, LEAVE_MS);
    zipnet_client_close(s->client);
    mk_feed_close(s->pools);
    unseal_letter_done(&s->letter);
    return status;
}
