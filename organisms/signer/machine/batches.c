/* batches.c - the stock of ECDSA presignatures. The machine opens a batch for a set of holders,
 * checks its three steps, and has the seeds revealed if a check fails. */
#include "signer/machine/machine.h"

#include <string.h>

#define BATCHES_MAX 32u
#define BATCHES_STOCK_MAX 64u /* items; the stock grows to this as the signer is used */

static const char batches_untimely[] = "batch: it does not wait for this word";

static struct mk_bytes batches_said(const struct signer_machine *m, const struct signer_batch *b,
                                    unsigned step, unsigned holder)
{
    const struct signer_said *row =
        coa_table_find(&m->said, &(struct signer_said){b->context, (uint8_t)step, (uint8_t)holder});

    return row != NULL ? row->data : MK_BYTES(NULL, 0);
}

/* A Boot drops the holder's batches, so the speakers' keys are still those of the context. */
void signer_batch_view(const struct signer_machine *m, struct threshold_batch *ret,
                       const struct signer_batch *b)
{
    *ret =
        (struct threshold_batch){b->context, b->signers, THRESHOLD_BATCH_MAX, .nonces = b->nonces};
    THRESHOLD_EACH (i, b->signers) {
        const struct signer_speaker *s =
            coa_table_find(&m->speakers, &signer_record_of(m, SIGNER_CURRENT)->holders.v[i - 1]);

        if (s != NULL)
            ret->kex[i] = s->boot.kex;
        for (unsigned step = 1; step <= THRESHOLD_PRESIGN_STEPS; step++)
            ret->said[step - 1][i] = batches_said(m, b, step, i);
    }
}

static void batches_remove(struct signer_machine *m, const struct signer_batch *b)
{
    coa_table_remove_range(&m->said, coa_table_range(&m->said, &b->context, sizeof b->context));
    signer_notices_drop(m, &b->context);
    coa_table_remove(&m->batches, b);
    m->unsettled = true;
}

void signer_batches_drop(struct signer_machine *m, uint16_t holders)
{
    for (size_t i = m->batches.n; i-- > 0;) {
        const struct signer_batch *b = coa_table_at(&m->batches, i);

        if ((b->signers & holders) != 0)
            batches_remove(m, b);
    }
}

/* --- the stock -------------------------------------------------------------------------------- */

/* The oldest batch of holders among these that is ready, or that is not. */
static struct signer_batch *batches_find(const struct signer_machine *m, uint16_t among, bool ready)
{
    struct signer_batch *found = NULL;

    for (size_t i = 0; i < m->batches.n; i++) {
        struct signer_batch *b = coa_table_at(&m->batches, i);

        if ((b->signers & ~among) == 0 && (b->step == SIGNER_BATCH_READY) == ready &&
            (found == NULL || b->number < found->number))
            found = b;
    }
    return found;
}

/* Opens one, unless one is under way among these holders. */
static void batches_open(struct signer_machine *m, uint16_t among)
{
    struct signer_batch b = {.step = 1};
    struct threshold_batch view;

    if (batches_find(m, among, /* ready= */ false) != NULL ||
        (b.signers = signer_pick(m, among)) == 0)
        return;
    if (m->batches.n >= BATCHES_MAX)
        batches_remove(m, coa_table_oldest(&m->batches));
    b.number = ++m->state.batches;
    signer_batch_view(m, &view, &b);
    b.context = threshold_batch_context(&view, &m->key.deployment,
                                        signer_record_of(m, SIGNER_CURRENT)->epoch, b.number);
    coa_table_put(&m->batches, &b);
}

unsigned signer_batches_stock(const struct signer_machine *m)
{
    unsigned items = 0;

    for (size_t i = 0; i < m->batches.n; i++) {
        const struct signer_batch *b = coa_table_at(&m->batches, i);

        if (b->step == SIGNER_BATCH_READY)
            items += THRESHOLD_BATCH_MAX - b->used;
    }
    return items;
}

void signer_batches_restock(struct signer_machine *m, uint16_t awake)
{
    unsigned stock = signer_batches_stock(m);

    if (stock <= m->state.requests && stock + THRESHOLD_BATCH_MAX <= BATCHES_STOCK_MAX)
        batches_open(m, awake);
}

uint16_t signer_batches_take(struct signer_machine *m, struct mk_buf *out, uint16_t among)
{
    struct signer_batch *b = batches_find(m, among, /* ready= */ true);
    struct threshold_presignature item;
    struct threshold_batch view;

    if (b == NULL) {
        batches_open(m, among);
        return 0;
    }
    signer_batch_view(m, &view, b);
    threshold_presignature(&view, &item, b->used++);
    mk_buf_put(out, &item, sizeof item);
    if (b->used == THRESHOLD_BATCH_MAX)
        batches_remove(m, b);
    m->unsettled = true;
    return view.signers;
}

/* --- words ------------------------------------------------------------------------------------ */

/* The batch of that number, if it waits for this holder in this step. */
static struct signer_batch *batches_waiting(const struct signer_machine *m, uint64_t number,
                                            unsigned step, unsigned holder)
{
    for (size_t i = 0; i < m->batches.n; i++) {
        struct signer_batch *b = coa_table_at(&m->batches, i);

        if (b->number == number && b->step == step &&
            threshold_has(b->signers & ~b->spoken, holder))
            return b;
    }
    return NULL;
}

/* True once all have spoken in this step. */
static bool batches_note(struct signer_machine *m, struct signer_batch *b, unsigned holder,
                         struct mk_bytes data)
{
    coa_table_put(&m->said, &(struct signer_said){b->context, b->step, (uint8_t)holder, data});
    b->spoken |= THRESHOLD_ONE(holder);
    return b->spoken == b->signers;
}

static void batches_spoil(struct signer_machine *m, struct signer_batch *b)
{
    b->step = SIGNER_BATCH_SPOILT;
    b->spoken = 0;
    b->reveal_by_ms = m->state.time_ms + SIGNER_PROOF_MS;
}

static void batches_end_step(struct signer_machine *m, struct signer_batch *b)
{
    struct threshold_batch view;
    struct mk_buf nonces = {0};

    signer_batch_view(m, &view, b);
    if ((b->step == 2 && !threshold_presign_check2(&view, &nonces)) ||
        (b->step == 3 && !threshold_presign_check3(&view))) {
        batches_spoil(m, b);
    } else {
        b->nonces = b->step == 2 ? mk_buf_bytes(&nonces) : b->nonces;
        b->spoken = 0;
        b->step++;
        m->unsettled |= b->step == SIGNER_BATCH_READY;
        coa_table_put(&m->batches, b);
    }
    mk_buf_done(&nonces);
}

const char *signer_batches_presign(struct signer_machine *m, unsigned holder,
                                   const struct signer_presign *w)
{
    bool complains = w->step == SIGNER_STEP_COMPLAINT;
    struct signer_batch *b = batches_waiting(m, w->batch, complains ? 2 : w->step, holder);

    if (b == NULL || b->step > THRESHOLD_PRESIGN_STEPS)
        return batches_untimely;
    if (complains) {
        b->complainer = (uint8_t)holder;
        batches_spoil(m, b);
    } else if (w->data.n !=
               threshold_presign_len(
                   &(struct threshold_batch){.signers = b->signers, .items = THRESHOLD_BATCH_MAX},
                   w->step)) {
        signer_blame_holders(m, THRESHOLD_ONE(holder), "presign");
    } else if (batches_note(m, b, holder, w->data)) {
        batches_end_step(m, b);
    }
    return NULL;
}

const char *signer_batches_reveal(struct signer_machine *m, unsigned holder,
                                  const struct signer_reveal *w)
{
    struct signer_batch *b = batches_waiting(m, w->batch, SIGNER_BATCH_SPOILT, holder);
    struct mk_b32 seeds[THRESHOLD_SLOTS] = {0};
    struct threshold_batch view;
    unsigned culprit;

    if (b == NULL)
        return batches_untimely;
    if (!batches_note(m, b, holder, MK_ID_BYTES(&w->seed)))
        return NULL;
    /* A seed that is missing stays zero. */
    THRESHOLD_EACH (i, b->signers)
        (void)mk_decode(&seeds[i], &mk_b32_type, batches_said(m, b, SIGNER_BATCH_SPOILT, i), NULL,
                        NULL);
    signer_batch_view(m, &view, b);
    culprit = threshold_presign_blame(&view, seeds);
    if (culprit != 0)
        signer_blame_holders(m, THRESHOLD_ONE(culprit), "presign");
    else
        signer_blame_holders(m, THRESHOLD_ONE(b->complainer), "complaint");
    batches_remove(m, b);
    return NULL;
}

void signer_batches_advance(struct signer_machine *m)
{
    for (size_t i = m->batches.n; i-- > 0;) {
        const struct signer_batch *b = coa_table_at(&m->batches, i);

        if (b->step != SIGNER_BATCH_SPOILT || m->state.time_ms < b->reveal_by_ms)
            continue;
        signer_blame_holders(m, b->signers & ~b->spoken, "silent");
        batches_remove(m, b);
    }
}
