/* stock.c - the secrets that may sign once: FROST nonces and ECDSA presignatures.
 *
 * They exist only in this process's memory, so neither a crash nor an old disk brings one back.
 * They are found by their public values and wiped when taken, whatever the log asks for later. */
#include "signer/driver/driver.h"

#include <string.h>

#define STOCK_NONCES_MIN 8u /* offered after a Boot; the stock grows as it is used */
#define STOCK_NONCES_GROWTH 4u

/* --- nonces ----------------------------------------------------------------------------------- */

static void stock_make_nonce(struct signer_driver *d, struct mk_buf *pairs,
                             struct signer_nonce *slot)
{
    size_t length = mk_point_len(d->key->suite);
    struct threshold_pair pair;
    uint8_t entropy[64];

    mk_entropy(mk_host_loop(d->host), entropy, sizeof entropy);
    threshold_frost_nonce(d->key->frost, &slot->secret, &pair, entropy, &d->share);
    mk_wipe(entropy, sizeof entropy);
    mk_point_encode(d->key->suite, slot->pair, &pair.hiding);
    mk_point_encode(d->key->suite, slot->pair + length, &pair.binding);
    slot->unused = true;
    mk_buf_put(pairs, slot->pair, 2 * length);
}

static void stock_offer_nonces(struct signer_driver *d)
{
    const struct signer_speaker *own = coa_table_find(&d->m->speakers, mk_host_peer(d->host));
    uint64_t stock = own->offered - own->used,
             wanted = STOCK_NONCES_MIN + STOCK_NONCES_GROWTH * own->used;
    struct mk_buf pairs = {0};

    if (wanted > SIGNER_NONCES_STOCK_MAX)
        wanted = SIGNER_NONCES_STOCK_MAX;
    if (2 * stock > wanted)
        return;
    if (d->nonces == NULL)
        d->nonces = mk_alloc(SIGNER_NONCE_SLOTS * sizeof *d->nonces);
    for (uint64_t i = 0; stock + i < wanted && i < SIGNER_NONCES_WORD_MAX; i++)
        stock_make_nonce(d, &pairs, &d->nonces[(own->offered + i) % SIGNER_NONCE_SLOTS]);
    signer_say(d, (struct signer_word){signer_word_Nonces,
                                       .u.nonces = {own->offered, mk_buf_bytes(&pairs)}});
    mk_buf_done(&pairs);
}

static bool stock_take_nonce(struct signer_driver *d, struct signer_once *ret,
                             const struct signer_job *job, unsigned holder)
{
    size_t length = 2 * mk_point_len(d->key->suite);
    const uint8_t *pair =
        job->material.p + length * threshold_count(job->bound & THRESHOLD_ALL(holder - 1));

    for (size_t i = 0; d->nonces != NULL && i < SIGNER_NONCE_SLOTS; i++) {
        if (!d->nonces[i].unused || memcmp(d->nonces[i].pair, pair, length) != 0)
            continue;
        ret->nonce = d->nonces[i].secret;
        mk_wipe(&d->nonces[i], sizeof d->nonces[i]);
        return true;
    }
    return false;
}

/* --- presignatures ---------------------------------------------------------------------------- */

static struct signer_presigning *stock_find(struct signer_driver *d, const struct mk_id *context)
{
    mk_list_each_of (struct signer_presigning, p, &d->presignings, node) {
        if (mk_id_eq(&p->context, context))
            return p;
    }
    return NULL;
}

static struct signer_presigning *stock_follow(struct signer_driver *d, const struct signer_batch *b)
{
    struct signer_presigning *p = stock_find(d, &b->context);

    if (p == NULL) {
        p = mk_alloc(sizeof *p);
        p->context = b->context;
        p->signers = b->signers;
        mk_entropy(mk_host_loop(d->host), &p->seed, sizeof p->seed);
        mk_list_add_tail(&d->presignings, &p->node);
    }
    if (b->step > p->step) {
        p->step = b->step;
        p->since_ms = d->now_ms;
    }
    return p;
}

static void stock_presign(struct signer_driver *d, struct signer_presigning *p,
                          const struct signer_batch *b, unsigned holder)
{
    struct signer_presign said = {b->number, b->step};
    struct threshold_batch view;
    struct mk_buf data = {0};

    signer_batch_view(d->m, &view, b);
    if (b->step == 1) {
        threshold_presign_step1(&view, &data, holder, p->seed.b);
    } else if (b->step == 2) {
        p->opened = threshold_presign_step2(&view, &data, p->secrets, holder, p->seed.b,
                                            d->kex_secret.b) == 0;
        said.step = p->opened ? b->step : SIGNER_STEP_COMPLAINT;
    } else {
        threshold_presign_step3(&view, &data, p->secrets);
        memcpy(p->nonces, b->nonces.p, sizeof p->nonces);
        p->complete = p->opened;
    }
    said.data = mk_buf_bytes(&data);
    signer_say(d, (struct signer_word){signer_word_Presign, .u.presign = said});
    mk_buf_done(&data);
}

/* A batch is either revealed or signed with, never both. */
static void stock_speak_on(struct signer_driver *d, const struct signer_batch *b, unsigned holder)
{
    struct signer_presigning *p = stock_follow(d, b);
    uint16_t awaited = b->signers & ~b->spoken;
    bool due = threshold_has(awaited, holder) && p->used == 0 && p->step == b->step;

    if (b->step == SIGNER_BATCH_SPOILT && due) {
        p->revealed = true;
        signer_say(d, (struct signer_word){signer_word_Reveal, .u.reveal = {b->number, p->seed}});
    } else if (b->step < SIGNER_BATCH_READY && due) {
        stock_presign(d, p, b, holder);
    } else if (b->step < SIGNER_BATCH_READY &&
               signer_is_overdue(d, p->since_ms,
                                 mk_host_patience_ms(d->host, SIGNER_WAIT_MS, SIGNER_WAIT_TRIPS) *
                                     d->key->k)) {
        signer_say_absent(d, SIGNER_BATCH_TOPIC(b), &b->context, awaited);
    }
}

static bool stock_take_presignature(struct signer_driver *d, struct signer_once *ret,
                                    const struct signer_job *job)
{
    const struct threshold_presignature *asked = (const void *)job->material.p;
    struct signer_presigning *p = stock_find(d, &asked->context);

    if (p == NULL || !p->complete || p->revealed || p->signers != job->bound ||
        asked->item >= THRESHOLD_BATCH_MAX || (p->used >> asked->item & 1) != 0 ||
        memcmp(&p->nonces[asked->item], &asked->nonce, sizeof asked->nonce) != 0)
        return false;
    p->used |= 1u << asked->item;
    ret->presecret = p->secrets[asked->item];
    ret->seed = p->seed;
    mk_wipe(&p->secrets[asked->item], sizeof p->secrets[0]);
    return true;
}

/* Forgets all batches but those of the table, which may be NULL. */
static void stock_forget(struct signer_driver *d, const struct coa_table *kept)
{
    mk_list_each_of (struct signer_presigning, p, &d->presignings, node) {
        if (kept != NULL && coa_table_find(kept, &p->context) != NULL)
            continue;
        mk_list_del(&p->node);
        mk_wipe(p, sizeof *p);
        mk_free(p);
    }
}

/* --- both ------------------------------------------------------------------------------------- */

bool signer_stock_take(struct signer_driver *d, struct signer_once *ret,
                       const struct signer_job *job)
{
    if (d->key->frost != NULL)
        return stock_take_nonce(d, ret, job, signer_holder_number(d->m, mk_host_peer(d->host)));
    return d->key->bls != NULL || stock_take_presignature(d, ret, job);
}

void signer_stock_speak(struct signer_driver *d)
{
    unsigned holder = signer_holder_number(d->m, mk_host_peer(d->host));

    if (d->key->frost != NULL && d->holder != 0)
        stock_offer_nonces(d);
    stock_forget(d, &d->m->batches);
    for (size_t i = 0; i < d->m->batches.n; i++)
        stock_speak_on(d, coa_table_at(&d->m->batches, i), holder);
}

void signer_stock_clear(struct signer_driver *d)
{
    if (d->nonces != NULL)
        mk_wipe(d->nonces, SIGNER_NONCE_SLOTS * sizeof *d->nonces);
    mk_free(d->nonces);
    d->nonces = NULL;
    stock_forget(d, NULL);
}
