/* signing.c - a client's commands where a minority of the members may lie: one signature for all
 * that are ready in a turn, and no certified answer without its receipt (spec/trust.md).
 *
 * A member proves a run of receipts once, by a certificate and the hashes of the items up to it.
 * The answers that follow are believed if the receipt that they make is one of those. */
#include "collections/surface.h"
#include "reader/direct.h"
#include "reader/proof.h"
#include "state/cancellations.h"
#include "state/writes.h"

#include <mosaik/values.h>

static bool signing_is_barrier(const struct mk_client_call *k)
{
    return k->barrier || k->cancels;
}

static struct mk_bytes signing_bytes(const struct mk_client_call *k)
{
    return k->cancels ? MK_BYTES(MK_CANCEL_COMMAND, sizeof MK_CANCEL_COMMAND - 1)
                      : mk_client_call_command(k);
}

static int signing_ask_time(struct mk_client_call *k)
{
    const struct mk_exec_request r = {mk_exec_request_Time,
                                      .u.time = {k->id, mk_wall_ms(k->client->env)}};
    struct mk_buf pc = {0};
    int rv;

    mk_encode(&pc, &mk_exec_request_type, &r);
    rv = mk_conv_send(k->client->conv, mk_buf_bytes(&pc));
    mk_buf_done(&pc);
    k->asks_time = true;
    return rv;
}

/* What is sent again is signed again, but with its first end: with a later one it could be applied
 * a second time once its session is forgotten. */
static struct mk_write_command signing_command(struct mk_client_call *k)
{
    k->asks_time = false;
    if (k->end_ms == 0 && !k->barrier)
        k->end_ms = mk_writer_time_ms(k->client) + MK_WRITE_LIFE_MS;
    return (struct mk_write_command){k->session->id, k->session->number, k->end_ms,
                                     signing_bytes(k)};
}

/* first, and those after it that can go under its signature. A member cannot divide a Write, so
 * a busy one is sent single commands, between which other writers get their turns. */
static size_t signing_gather(struct mk_client_call *first, struct mk_client_call **ret)
{
    struct mk_client *c = first->client;
    size_t n = 0, bytes = 0;

    for (struct mk_list *at = &first->node; at != &c->calls; at = at->next) {
        struct mk_client_call *k = mk_container_of(at, struct mk_client_call, node);

        if (k->with_member || k->again_ns > mk_now(c->env))
            continue;
        bytes += k->command_len;
        if (n == MK_WRITE_COMMANDS_MAX || bytes > MK_COMMAND_MAX || k->query ||
            mk_writer_time_is_needed(k) || k->barrier != first->barrier ||
            k->cancels != first->cancels || k->certified != first->certified)
            break;
        ret[n++] = k;
        if (mk_fault_cause(&k->said) == MK_CAUSE_BUSY)
            break;
    }
    return n;
}

int mk_signing_send(struct mk_client_call *first)
{
    struct mk_client *c = first->client;
    struct mk_client_call *calls[MK_WRITE_COMMANDS_MAX];
    struct mk_write_command commands[MK_WRITE_COMMANDS_MAX];
    uint64_t ids[MK_WRITE_COMMANDS_MAX];
    size_t n = signing_gather(first, calls);
    struct mk_exec_request r = {
        mk_exec_request_Write,
        .u.write = {{ids, n}, first->certified, {{commands, n}, signing_is_barrier(first)}}};
    struct mk_buf pc = {0};
    int rv;

    if (n == 0) /* it needs the time */
        return signing_ask_time(first);
    for (size_t i = 0; i < n; i++) {
        ids[i] = calls[i]->id;
        commands[i] = signing_command(calls[i]);
    }
    mk_write_sign(&r.u.write.write, mk_net_key(c->net), &c->component.deployment);
    if (mk_direct_suits(first, &r.u.write))
        r.tag = mk_exec_request_Direct;
    mk_encode(&pc, &mk_exec_request_type, &r);
    rv = mk_conv_send(c->conv, mk_buf_bytes(&pc));
    mk_buf_done(&pc);
    if (rv == 0 && r.tag == mk_exec_request_Direct)
        mk_direct_copy(calls, &r.u.direct);
    for (size_t i = 0; i < n && rv == 0; i++)
        calls[i]->with_member = calls[i]->sent = calls[i]->exposed = calls[i]->is_signed = true;
    return rv;
}

void mk_receipt_run_done(struct mk_receipt_run *run)
{
    mk_buf_done(&run->hashes);
    mk_buf_done(&run->proof);
}

int mk_signing_learn(struct mk_client *c, struct mk_receipt_run *io,
                     const struct mk_commit_proofs *proofs, struct mk_fault *reterr)
{
    const struct mk_commit_proof *p = proofs->v;
    bool receipts = proofs->n == 1 && mk_id_eq(&p->commit.surface, &c->receipts_id);
    int rv;

    if (proofs->n != 1 ||
        (receipts && !mk_trust_tolerates_liars(&c->component.trust, p->certificate.head.epoch)))
        return mk_fault(reterr, MK_ESIGNATURE, "a proof of neither receipts nor a head");
    rv = mk_commit_proofs_check(c->memory, &(struct mk_outcome){.commits = {&p->commit, 1}}, proofs,
                                reterr);
    if (rv != 0)
        return rv == MK_EUNKNOWN ? MK_ENOTFOUND : rv;
    if (!receipts)
        return 0;
    mk_buf_clear(&io->hashes);
    for (size_t i = 0; i < p->between.n; i++)
        mk_buf_put(&io->hashes, p->between.v[i].payload.b, sizeof(struct mk_id));
    mk_buf_clear(&io->proof);
    if (c->n_keeping > 0)
        mk_encode(&io->proof, &mk_commit_proof_type, p);
    return 0;
}

void mk_client_keep_receipt(struct mk_call *call, struct mk_call *instead,
                            struct mk_kept_receipt *out)
{
    struct mk_client_call *k = call->impl;

    call->impl = NULL;
    instead->impl = k;
    k->user = instead;
    k->receipt = out;
    k->client->n_keeping++;
}

/* r is the ith of the run. */
static int signing_keep(struct mk_client_call *k, const struct mk_receipt_run *run,
                        const struct mk_receipt *r, const struct mk_outcome *o, size_t i,
                        struct mk_fault *reterr)
{
    const struct mk_id *hashes = (const void *)run->hashes.p;
    struct mk_kept_receipt *out = k->receipt;
    const struct mk_commit_proof *p;

    mk_arena_done(&out->arena);
    *out = (struct mk_kept_receipt){.receipt = *r};
    p = mk_decode_in(&out->arena, &mk_commit_proof_type,
                     mk_arena_bytes(&out->arena, mk_buf_bytes(&run->proof)));
    if (p == NULL)
        return mk_fault(reterr, MK_ENOTFOUND, "an answer that rests on an earlier call's proof");
    out->is_set = true;
    out->certificate = p->certificate;
    out->before = p->commit.commit;
    for (size_t j = 0; j < i; j++)
        out->before = mk_commit_hash(&out->before, p->commit.index + j + 1, &p->between.v[j].digest,
                                     &hashes[j]);
    out->command = mk_arena_bytes(&out->arena, signing_bytes(k));
    mk_datum_copy(&out->outcome, &mk_outcome_type, o, &out->arena);
    mk_datum_copy(&out->later, &mk_ids_type, &(struct mk_ids){hashes + i + 1, p->between.n - i - 1},
                  &out->arena);
    return 0;
}

int mk_signing_check(struct mk_client_call *k, const struct mk_receipt_run *run,
                     const struct mk_outcome *o, struct mk_fault *reterr)
{
    const struct mk_client *c = k->client;
    const struct mk_id *proven = (const void *)run->hashes.p;
    struct mk_receipt r = {.sender = *mk_net_self(c->net),
                           .barrier = signing_is_barrier(k),
                           .session = k->session->id,
                           .number = k->session->number,
                           .end_ms = k->end_ms,
                           .command = mk_hash(signing_bytes(k))};
    struct mk_buf pc = {0};
    struct mk_id hash;

    mk_encode(&pc, &mk_outcome_type, o);
    r.outcome = mk_hash(mk_buf_bytes(&pc));
    mk_buf_done(&pc);
    hash = mk_receipt_hash(&r);
    for (size_t i = 0; i < run->hashes.n / sizeof *proven; i++)
        if (mk_id_eq(&proven[i], &hash))
            return k->receipt != NULL && !r.barrier ? signing_keep(k, run, &r, o, i, reterr) : 0;
    return mk_fault(reterr, MK_ESIGNATURE, "an answer that has no certified receipt");
}

/* The receipt proves the commits. The heads keep a later read from going back behind them. */
int mk_signing_check_heads(const struct mk_client *c, const struct mk_outcome *o,
                           struct mk_fault *reterr)
{
    const struct mk_certificate *newest;

    for (size_t i = 0; i < o->commits.n; i++)
        if (mk_reader_newest(c->memory, &o->commits.v[i].surface, &newest) != 0 ||
            newest->head.index < o->commits.v[i].index)
            return mk_fault(reterr, MK_ENOTFOUND, "an answer whose commits have no certificate");
    return 0;
}

bool mk_signing_turned_away(struct mk_client_call *k, int status)
{
    const struct mk_client *c = k->client;
    const struct mk_roster *roster = mk_reader_roster(c->memory, mk_reader_epoch(c->memory));
    /* The committee may be at an epoch that is not known here yet. */
    const struct mk_trust trust = {.rule = c->component.trust.rule};

    if (status != k->turned_status)
        mk_buf_clear(&k->turned);
    k->turned_status = status;
    if (!mk_peer_among(&c->peer, (const void *)k->turned.p, k->turned.n / sizeof c->peer))
        mk_buf_put(&k->turned, c->peer.b, sizeof c->peer.b);
    return k->turned.n / sizeof c->peer >= mk_trust_to_forge(&trust, roster);
}
