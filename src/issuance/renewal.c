/* renewal.c - the signers sign their revocation list again while it is still fresh.
 *
 * Any signer that finds the list old asks the others. A renewal names the same tickets as the list
 * before it, so two at once do no harm. It is dated back a little: a revocation that was just
 * signed with key files, and has not arrived here yet, then still has the higher version. Signers
 * never start an empty list, since it could supersede one that they have missed.
 *
 * They also add the former holders of transferred tickets (holders.c). That list takes the next
 * version, so any other supersedes it. The entry is then missing, and is added again. */
#include "issuance/signer.h"

#define LOOK_MS 60000u
#define FIRST_LOOK_MS 2000u /* gossip gets this long to bring a newer list */
#define BACKDATE_MS 600000u
#define HASTE_MS 400u
#define POLL_MS 10000u

/** That time, or less where the list is renewed often. */
static uint64_t renewal_scaled(const struct mk_issuer_signer *s, uint64_t ms)
{
    uint64_t part = s->options.policy.renew_list_ms / 4;

    return part < ms ? part : ms;
}

uint64_t mk_signer_backdate_ms(const struct mk_issuer_signer *s)
{
    return renewal_scaled(s, BACKDATE_MS);
}

static void renewal_adopt(struct mk_issuer_signer *s, struct mk_bytes bytes)
{
    struct mk_ticket_revocations list;
    struct mk_arena arena = {0};

    if (mk_bytes_eq(bytes, s->signed_list))
        return;
    bytes.p = mk_arena_copy(&arena, bytes.p, bytes.n);
    if (mk_issuer_read_list(s->network, &list, &s->options.root, bytes, &arena, NULL) != 0 ||
        list.version <= s->list.version) {
        mk_arena_done(&arena);
        return;
    }
    mk_arena_done(&s->list_arena);
    s->list_arena = arena;
    s->signed_list = bytes;
    s->list = list;
}

void mk_signer_refresh_list(struct mk_issuer_signer *s)
{
    struct mk_bytes bytes;

    if (mk_network_revocations(s->network, &bytes, &s->options.root) == 0)
        renewal_adopt(s, bytes);
}

/** In half to all of that time, so that the signers seldom act at once. */
static void renewal_look_in(struct mk_issuer_signer *s, uint64_t ms)
{
    struct mk_env *e = s->network->env;
    uint64_t half_ns = renewal_scaled(s, ms) * MK_MS / 2, chance;

    mk_entropy(e, &chance, sizeof chance);
    mk_timer_start(e, &s->renewal_timer, mk_now(e) + half_ns + chance % half_ns);
    s->hastened = ms == HASTE_MS;
}

static void renewal_polled_cb(struct mk_poll *p)
{
    struct mk_issuer_signer *s = mk_container_of(p, struct mk_issuer_signer, renewal);
    struct mk_peer_signature shares[MK_ROSTER_MAX];
    struct mk_buf list = {0};
    int rv = p->result.status;

    if (rv == 0)
        rv = mk_revocations_build(&list, mk_buf_bytes(&s->renewed), shares,
                                  mk_poll_shares(p, shares), &p->result.fault);
    if (rv == 0)
        rv = mk_network_revoke(s->network, mk_buf_bytes(&list), &p->result.fault);
    if (rv == 0)
        mk_signer_log(s, false, "renewed the revocation list; tickets on it: %zu", s->list.jti.n);
    else if (rv != MK_ESTALE && !s->hastened) /* a holder could fill the log */
        mk_signer_log(s, true, "the revocation list was not renewed: %s", p->result.fault.text);
    mk_buf_done(&list);
    mk_buf_done(&s->renewed);
    mk_poll_done(p);
    renewal_look_in(s, LOOK_MS);
}

static void renewal_look_cb(struct mk_timer *t)
{
    struct mk_issuer_signer *s = mk_container_of(t, struct mk_issuer_signer, renewal_timer);
    const uint64_t now_ms = mk_wall_ms(s->network->env);
    struct mk_issuer_extend x = {.version = now_ms - mk_signer_backdate_ms(s)};
    struct mk_b16 former;

    mk_signer_refresh_list(s);
    if (s->list.version == 0 || now_ms < s->list.version + s->options.policy.renew_list_ms) {
        if (!mk_signer_next_unrevoked(s, &former)) {
            renewal_look_in(s, LOOK_MS);
            return;
        }
        x = (struct mk_issuer_extend){.version = s->list.version + 1, .added = {&former, 1}};
    }
    x.base = s->signed_list;
    mk_issuer_next_list(&s->renewed, &s->list, s->roster.epoch, &x);
    s->renewal.cb = renewal_polled_cb;
    mk_poll_extend(&s->renewal, s->network, &s->options.root, &s->roster, &x,
                   mk_buf_bytes(&s->renewed), POLL_MS);
}

void mk_signer_renewal_start(struct mk_issuer_signer *s)
{
    s->list.root = s->options.root;
    mk_signer_refresh_list(s);
    s->renewal_timer.cb = renewal_look_cb;
    renewal_look_in(s, FIRST_LOOK_MS);
}

void mk_signer_renewal_hasten(struct mk_issuer_signer *s)
{
    if (s->hastened || s->renewed.n > 0)
        return;
    renewal_look_in(s, HASTE_MS);
}

void mk_signer_renewal_stop(struct mk_issuer_signer *s)
{
    mk_timer_stop(&s->renewal_timer);
    mk_poll_done(&s->renewal);
    mk_buf_done(&s->renewed);
    mk_arena_done(&s->list_arena);
}
