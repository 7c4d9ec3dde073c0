/* writer_time.c - the time from which a writer counts its commands' ends (spec/trust.md).
 *
 * A signature cannot be taken back, so the time must be right before anything is signed. With an
 * end that has passed, the outcome may stay unknown for good. An end that is far ahead is refused
 * now, but any member could keep the command and log it when its time comes.
 *
 * So the writer first asks a member to prove a recent head. Its own clock counts if that is not far
 * ahead of a certified time. Otherwise the clock is fast, or the member has shown an old head. The
 * writer asks more members until one of them must be honest, and then uses the certified time. */
#include "reader/client_int.h"
#include "state/writes.h"

/* After a jump of machine time, late commands get a receipt until the first sessions expire. */
#define CLOCK_KNOWN_NS (MK_SESSION_LIFE_MS / 2 * MK_MS)
#define CERTIFICATE_KNOWN_NS (MK_WRITE_LIFE_MS / 2 * MK_MS)
#define CLOCK_STEP_MS 30000u   /* a wall clock that was set by more must be compared again */
#define SECOND_MEMBER_MS 2000u /* to wait for a link to another member */
#define SECOND_MEMBER_RETRY_MS 50u

/* In the place of a status, for counting the members that answered alike. */
enum { TIME_PROVEN = 1, TIME_UNPROVEN };

/* It changes only when the wall clock is set. */
static int64_t writer_time_offset_ms(const struct mk_client *c)
{
    return (int64_t)mk_wall_ms(c->env) - (int64_t)(mk_clock(c->env) / MK_MS);
}

bool mk_writer_time_is_needed(const struct mk_client_call *k)
{
    const struct mk_client *c = k->client;
    int64_t step_ms;

    if (k->end_ms != 0 || k->barrier)
        return false;
    step_ms = writer_time_offset_ms(c) - c->time.offset_ms;
    return mk_clock(c->env) >= c->time.known_ns || step_ms > (int64_t)CLOCK_STEP_MS ||
           step_ms < -(int64_t)CLOCK_STEP_MS;
}

uint64_t mk_writer_time_ms(const struct mk_client *c)
{
    return mk_max(c->time.is_fast ? 0 : mk_wall_ms(c->env), mk_reader_newest_ms(c->memory));
}

static void writer_time_settle(struct mk_client *c, bool is_fast)
{
    c->time = (struct mk_writer_time){.known_ns = mk_clock(c->env) + CERTIFICATE_KNOWN_NS,
                                      .offset_ms = writer_time_offset_ms(c),
                                      .is_fast = is_fast};
    mk_list_each_of (struct mk_client_call, k, &c->calls, node) {
        if (k->asks_time) {
            k->asks_time = k->with_member = false;
            k->again_ns = k->alone_ns = 0;
            mk_buf_clear(&k->turned);
        }
    }
    mk_client_wake(c);
}

/* Moves on to the next linked member that has not answered k. False: there is none. */
static bool writer_time_ask_another(struct mk_client_call *k)
{
    struct mk_client *c = k->client;
    const struct mk_peers *peers = &mk_reader_roster(c->memory, mk_reader_epoch(c->memory))->peers;
    size_t own = 0;

    while (own < peers->n && !mk_peer_eq(&peers->v[own], &c->peer))
        own++;
    for (size_t i = 1; i <= peers->n; i++) {
        const struct mk_peer *peer = &peers->v[(own + i) % peers->n];

        if (!mk_peer_among(peer, (const void *)k->turned.p, k->turned.n / sizeof *peer) &&
            mk_chooser_prefer(&c->chooser, peer)) {
            c->leader = *peer;
            c->moving = true;
            return true;
        }
    }
    return false;
}

/* A client that can reach only one member has to go by that member's answer. */
static bool writer_time_has_no_other(struct mk_client_call *k)
{
    const uint64_t now = mk_now(k->client->env);

    if (writer_time_ask_another(k)) {
        k->alone_ns = 0;
        return false;
    }
    if (k->alone_ns == 0)
        k->alone_ns = now;
    return now >= k->alone_ns + mk_min(SECOND_MEMBER_MS, k->timeout_ms / 4) * MK_MS;
}

/* Members that prove no time, as those of a retired committee, leave a writer its own clock. */
void mk_writer_time_answered(struct mk_client_call *k, bool is_proven)
{
    struct mk_client *c = k->client;

    k->asks_time = true;
    if (mk_wall_ms(c->env) <= mk_reader_newest_ms(c->memory) + MK_WRITE_CLOCK_AHEAD_MS) {
        writer_time_settle(c, /* is_fast= */ false);
    } else if (mk_signing_turned_away(k, is_proven ? TIME_PROVEN : TIME_UNPROVEN) ||
               writer_time_has_no_other(k)) {
        writer_time_settle(c, is_proven);
    } else {
        k->with_member = false;
        k->again_ns = mk_now(c->env) + SECOND_MEMBER_RETRY_MS * MK_MS;
        mk_client_wake(c);
    }
}

void mk_writer_time_forget(struct mk_client *c)
{
    c->time.known_ns = 0;
}

/* So a steady writer asks only once, unless its ends come from a certificate, which ages. */
void mk_writer_time_confirm(struct mk_client *c)
{
    if (!c->time.is_fast && mk_reader_newest_ms(c->memory) <= mk_wall_ms(c->env) + MK_FUTURE_MS)
        c->time.known_ns = mk_now(c->env) + CLOCK_KNOWN_NS;
}
