/* exchange.c - partials travel beside the log, on a stream from each member that only the roster
 * may read. One may arrive before its request is applied here, so the newest of each sender are
 * kept. */
#include "signer/driver/driver.h"

#include <string.h>

#define EXCHANGE_KEPT (2 * SIGNER_OPEN_MAX) /* of each sender */

static const struct mk_surface_spec exchange_stream = {MK_SURFACE_STREAM, "partials", NULL,
                                                       &signer_partial_type};

static bool exchange_admits(struct mk_stream_rule *rule, const struct mk_bearer *b, uint32_t rtt_us,
                            char reason[256])
{
    struct signer_driver *d = mk_container_of(rule, struct signer_driver, exchange.rule);

    (void)rtt_us;
    (void)reason;
    return threshold_number(mk_host_roster(d->host)->peers, &b->peer) != 0;
}

static void exchange_keep(struct signer_driver *d, const struct mk_peer *from,
                          const struct signer_leaf_partial *p)
{
    struct coa_table *received = &d->exchange.received;

    coa_table_put(received, &(struct signer_received){*from, p->partial, p->path, p->commitment});
    coa_table_trim_range(received, coa_table_range(received, from, sizeof *from), EXCHANGE_KEPT);
}

static void exchange_item(struct mk_consumer *c, uint64_t seq, struct mk_bytes item)
{
    struct signer_driver *d = mk_consumer_owner(c);
    struct signer_leaf_partial p;
    struct mk_arena arena = {0};

    (void)seq;
    if (mk_decode(&p, &signer_leaf_partial_type, item, &arena, NULL) == 0) {
        exchange_keep(d, mk_consumer_producer(c), &p);
        signer_wake(d);
    }
    mk_arena_done(&arena);
}

void signer_exchange_flush(struct signer_driver *d)
{
    const struct signer_kind kind = {&signer_partial_type, SIGNER_TAG_PARTIAL, &d->key->deployment};
    struct signer_exchange *x = &d->exchange;
    struct signer_path paths[SIGNER_LEAVES_MAX];
    struct mk_arena arena = {0};

    signer_sign_batch(&kind, paths, mk_host_network(d->host), x->unsent, x->n_unsent, &arena);
    for (size_t i = 0; i < x->n_unsent; i++) {
        struct signer_leaf_partial p = {x->unsent[i], paths[i], x->commitments[i]};

        mk_producer_send_datum(x->producer, &signer_leaf_partial_type, &p);
        exchange_keep(d, mk_host_peer(d->host), &p);
    }
    x->n_unsent = 0;
    mk_arena_done(&arena);
}

void signer_exchange_send(struct signer_driver *d, const struct signer_partial *p,
                          struct mk_bytes commitment)
{
    struct signer_exchange *x = &d->exchange;

    x->commitments[x->n_unsent] = commitment;
    x->unsent[x->n_unsent++] = *p;
    if (x->n_unsent == SIGNER_LEAVES_MAX)
        signer_exchange_flush(d);
}

static struct signer_received *exchange_find(struct signer_driver *d, const struct signer_job *job,
                                             unsigned holder)
{
    const struct signer_record *r = signer_record_of(d->m, SIGNER_CURRENT);
    struct signer_received *row = coa_table_find(
        &d->exchange.received, &(struct signer_received){r->holders.v[holder - 1], {job->binding}});

    return row != NULL && row->partial.epoch == r->epoch && row->partial.number == holder ? row
                                                                                          : NULL;
}

uint16_t signer_exchange_senders(struct signer_driver *d, const struct signer_job *job)
{
    uint16_t senders = 0;

    THRESHOLD_EACH (i, job->bound) {
        if (exchange_find(d, job, i) != NULL)
            senders |= THRESHOLD_ONE(i);
    }
    return senders;
}

bool signer_exchange_collect(struct signer_driver *d, struct signer_received *ret,
                             const struct signer_job *job)
{
    uint16_t senders = signer_exchange_senders(d, job);
    size_t n = 0, needed = d->key->content.threshold;

    if (threshold_count(senders) < needed)
        return false;
    THRESHOLD_EACH (i, senders) {
        struct signer_received *row = exchange_find(d, job, i);

        if (i == d->holder ||
            signer_partial_valid(&row->partial, row->path, signer_record_of(d->m, SIGNER_CURRENT),
                                 &d->key->deployment)) {
            ret[n++] = *row;
        } else {
            coa_table_remove(&d->exchange.received, row);
            d->forged++;
        }
        if (n == needed)
            return true;
    }
    return false;
}

static void exchange_unsubscribe(struct signer_exchange *x, size_t i)
{
    if (x->consumers[i] != NULL)
        mk_consumer_close(x->consumers[i]);
    x->consumers[i] = NULL;
}

/* It subscribes anew at each Boot, which is sooner than a consumer's own retries would. */
void signer_exchange_step(struct signer_driver *d)
{
    static const struct mk_consumer_cbs cbs = {.item = exchange_item};
    const struct mk_roster *roster = mk_host_roster(d->host);
    struct signer_exchange *x = &d->exchange;

    if (x->roster_epoch != roster->epoch) {
        x->roster_epoch = roster->epoch;
        mk_producer_judge_again(x->producer);
        for (size_t i = 0; i < MK_ROSTER_MAX; i++)
            exchange_unsubscribe(x, i);
    }
    for (size_t i = 0; i < roster->peers.n; i++) {
        const struct signer_speaker *s = coa_table_find(&d->m->speakers, &roster->peers.v[i]);

        if (s == NULL || mk_peer_eq(&s->peer, mk_host_peer(d->host)) ||
            (x->consumers[i] != NULL &&
             memcmp(&x->processes[i], &s->boot.process, sizeof s->boot.process) == 0))
            continue;
        exchange_unsubscribe(x, i);
        x->processes[i] = s->boot.process;
        mk_consumer_open(mk_host_network(d->host), &x->consumers[i],
                         &(struct mk_consumer_options){.surface = x->surface, .producer = s->peer},
                         &cbs, d);
    }
}

int signer_exchange_start(struct signer_driver *d, struct mk_fault *reterr)
{
    struct signer_exchange *x = &d->exchange;
    struct mk_producer_options options = {.surface =
                                              mk_surface_id(&exchange_stream, &d->key->deployment),
                                          .rule = &x->rule,
                                          .retain_items = EXCHANGE_KEPT,
                                          .retain_ms = SIGNER_DEADLINE_MS_MAX,
                                          .slow = MK_SLOW_DROP};
    int rv;

    x->surface = options.surface;
    x->rule.admits = exchange_admits;
    x->received =
        (struct coa_table){&signer_received_type, offsetof(struct signer_received, partial.number)};
    rv = mk_producer_open(mk_host_network(d->host), &x->producer, &options);
    return rv == 0 ? 0 : mk_fault(reterr, rv, "the stream of partials: %s", mk_strerror(rv));
}

void signer_exchange_stop(struct signer_driver *d)
{
    for (size_t i = 0; i < MK_ROSTER_MAX; i++)
        exchange_unsubscribe(&d->exchange, i);
    if (d->exchange.producer != NULL)
        mk_producer_close(d->exchange.producer);
    coa_table_clear(&d->exchange.received);
}
