/* liveness.c - how far away a peer is, and whether its link still works.
 *
 * Pings measure the round trip, queues included, and RFC 6298 smooths it. A sample counts only up
 * to the one before it: a peer that was stopped for a moment answers one ping late, and that says
 * nothing about the path.
 *
 * A path can die without a reset, as when a NAT forgets it. A link on which nothing arrives after
 * a ping is doubted, and dial.c dials a replacement; it is closed only after 45 s.
 *
 * On a slow line one large message holds up everything behind it, heartbeats and pongs too. So both
 * ends note when a transfer last advanced: the receiver sees that itself, and tells the sender in
 * PROGRESS frames. */
#include "env/flow.h"
#include "net/net_int.h"

#define DOUBT_MIN_MS 1000u
#define PROGRESS_NS (50 * MK_MS)
#define UNLOADED_BYTES (32u << 10) /* carried during a ping that still shows the bare path */
#define FLOOR_SAMPLES 8u
#define SAMPLE_MAX_US 60000000u

/* --- the round trip ------------------------------------------------------------------ */

static uint32_t liveness_sample_us(uint64_t ns)
{
    return ns < 1000 ? 1 : (uint32_t)mk_min(ns / 1000, SAMPLE_MAX_US);
}

static void liveness_begin_with(struct net_rtt *r, uint32_t us)
{
    r->smoothed_us = us;
    r->variation_us = us / 8;
}

void mk_link_guess_rtt(struct mk_link *l)
{
    liveness_begin_with(&l->rtt, liveness_sample_us(mk_now(l->net->env) - l->since_ns));
}

static void liveness_lower_floor(struct net_rtt *r, uint32_t us)
{
    if (r->floor_samples == 0)
        r->floor_us[1] = r->samples == 0 ? us : r->floor_us[0];
    if (r->floor_samples == 0 || us < r->floor_us[0])
        r->floor_us[0] = us;
    r->floor_samples = (r->floor_samples + 1) % FLOOR_SAMPLES;
}

uint32_t mk_link_least_rtt_ms(const struct mk_link *l)
{
    return (uint32_t)mk_min(l->rtt.floor_us[0], l->rtt.floor_us[1]) / 1000;
}

uint32_t mk_link_distance_ms(const struct mk_link *l)
{
    return mk_min(mk_link_least_rtt_ms(l), l->rtt.socket_us / 1000);
}

static void liveness_measured(struct net_rtt *r, uint32_t measured, uint64_t bytes)
{
    uint32_t us = r->samples > 0 && r->last_us < measured ? r->last_us : measured;
    uint32_t off = us > r->smoothed_us ? us - r->smoothed_us : r->smoothed_us - us;

    if (r->unloaded_us == 0 || us < r->unloaded_us || bytes - r->bytes_at_ping < UNLOADED_BYTES)
        r->unloaded_us = us;
    liveness_lower_floor(r, measured);
    r->last_us = measured;
    if (r->samples < 2) {
        r->samples++;
        liveness_begin_with(r, us);
        return;
    }
    r->variation_us = (3 * r->variation_us + off) / 4;
    r->smoothed_us = (7 * r->smoothed_us + us + 7) / 8;
}

uint32_t mk_link_rtt_us(const struct mk_link *l)
{
    return l->rtt.samples > 0 ? l->rtt.smoothed_us : 0;
}

struct mk_rtt mk_link_rtt(const struct mk_link *l)
{
    uint32_t srtt = l->rtt.smoothed_us, spread = 4 * l->rtt.variation_us;

    return (struct mk_rtt){srtt / 1000, (srtt + (spread > srtt / 4 ? spread : srtt / 4)) / 1000};
}

uint64_t mk_link_patience_ns(const struct mk_link *l, uint32_t least_ms, unsigned trips)
{
    uint64_t ms = l == NULL ? 0 : (uint64_t)trips * mk_link_rtt(l).rto_ms;

    return (ms > least_ms ? ms : least_ms) * MK_MS;
}

/* --- pings --------------------------------------------------------------------------- */

void mk_link_ping(struct mk_link *l)
{
    if (l->ping_out)
        return;
    l->ping_out = true;
    l->rtt.bytes_at_ping = l->bytes;
    l->ping_ns = mk_now(l->net->env);
    mk_frame_put_token(&l->ctl, MK_FRAME_PING, l->ping_ns);
    mk_link_later(l);
}

void mk_link_recv_pong(struct mk_link *l, const struct mk_frame *f)
{
    if (!l->ping_out || f->token != l->ping_ns) {
        mk_link_fail(l, MK_CLOSE_BAD_FRAME, /* tell= */ true, "an unsolicited pong");
        return;
    }
    l->ping_out = false;
    mk_dial_doubt(l, false);
    if (l->rtt.samples == 0)
        l->rtt.socket_us = l->sock != NULL ? mk_sock_least_rtt_us(l->sock) : UINT32_MAX;
    liveness_measured(&l->rtt, liveness_sample_us(mk_now(l->net->env) - l->ping_ns), l->bytes);
    mk_net_table_settle(l, /* lives= */ true);
}

static bool liveness_unanswered_for(const struct mk_link *l, uint64_t ns)
{
    uint64_t since = l->ping_ns > l->heard_ns ? l->ping_ns : l->heard_ns;

    return l->ping_out && mk_now(l->net->env) >= since + ns;
}

/* From one ping to the next, on a link that somebody here depends on; 0: nobody does. */
static uint64_t liveness_period_ns(const struct mk_link *l)
{
    uint32_t ms = l->monitored || l->probed ? MK_NET_MONITOR_MS
                  : l->n_convs_ours > 0     ? MK_NET_USED_MS
                                            : 0;
    uint32_t asked = l->net->keepalive_ms;

    return (asked < MK_NET_IDLE_MS && (ms == 0 || asked < ms) ? asked : ms) * MK_MS;
}

uint64_t mk_link_check_alive(struct mk_link *l, uint64_t now)
{
    uint64_t idle = l->heard_ns + MK_NET_IDLE_MS * MK_MS, dead = idle + 2 * MK_MS * MK_NET_IDLE_MS;
    uint64_t period = liveness_period_ns(l), tick = mk_min(period, MK_S);
    uint32_t doubt_ms = (uint32_t)mk_min(l->net->keepalive_ms / 2, DOUBT_MIN_MS);

    if (now >= dead) {
        mk_link_fail(l, MK_CLOSE_IDLE, /* tell= */ true, "nothing heard for %u s",
                     3 * MK_NET_IDLE_MS / 1000);
        return UINT64_MAX;
    }
    if (mk_siblings_end_if_dead(l))
        return UINT64_MAX;
    /* Ticks fall on whole seconds, so that many links share a wake-up. */
    if (period == 0) {
        if (now >= idle)
            mk_link_ping(l);
        return ((now >= idle ? dead : idle) / MK_S + 1) * MK_S;
    }
    mk_spare_tick(l, now);
    if (!l->told_silent && mk_link_is_silent(l)) {
        l->told_silent = true;
        mk_conv_tell_liveness(l);
    }
    /* A timer is never quite on time, so both waits end at the nearest tick. */
    if (liveness_unanswered_for(l, mk_link_patience_ns(l, doubt_ms, 4) - tick / 8))
        mk_dial_doubt(l, true);
    if (now + tick / 2 >= l->ping_ns + period)
        mk_link_ping(l);
    return (now / tick + 1) * tick;
}

void mk_link_check_soon(struct mk_link *l)
{
    mk_net_wake_at(l->net, (mk_now(l->net->env) / MK_S + 1) * MK_S);
}

void mk_link_monitor(struct mk_link *l)
{
    l->monitored = true;
    mk_instances_note(l);
    mk_siblings_end(l);
    mk_link_check_soon(l);
}

bool mk_link_is_silent(const struct mk_link *l)
{
    return l->ping_out && liveness_unanswered_for(l, mk_link_patience_ns(l, MK_NET_SILENT_MS, 4));
}

/* An owner may have seen the silence before the tick that would report it. */
void mk_link_heard(struct mk_link *l)
{
    const bool was_silent = mk_link_is_silent(l);

    l->heard_ns = mk_now(l->net->env);
    l->told_silent = l->probed = false;
    if (was_silent)
        mk_conv_tell_liveness(l);
}

/* --- transfers ----------------------------------------------------------------------- */

void mk_link_note_transfer(struct mk_link *l)
{
    uint64_t now = mk_now(l->net->env);

    l->transfer_ns = now;
    if (now < l->progress_ns + PROGRESS_NS)
        return;
    l->progress_ns = now;
    l->progress_due = true;
    mk_link_later(l);
}

uint64_t mk_link_transfer_ns(const struct mk_link *l)
{
    return l->transfer_ns;
}
