/* notes.c - a holder notes each epoch of the shares in its coalition's Chronicle.
 *
 * Nothing waits for a note. Each holder writes its own, so no leader has to know what another
 * wrote, and its nonce follows from the record, so a retry or a restart repeats none. */
#include "chronicle/writer.h"
#include "signer/driver/driver.h"
#include "trouble.h"

#include <inttypes.h>
#include <mosaik/text.h>

#define NOTES_TAG "signer-refresh"
#define NOTES_WAITING_MAX 64u /* beyond that the oldest is left out */

struct note {
    uint64_t epoch;
    struct mk_id transcript;
};

struct signer_notes {
    struct chronicle_writer writer;
    struct chronicle_target target;
    struct signer_driver *driver;
    struct note ring[NOTES_WAITING_MAX];
    uint64_t first, end; /* of those that wait, counted from the first ever */
    uint64_t sent;       /* the one that is under way */
    uint64_t epoch, retry_ms;
    struct mk_fault trouble;
};

static void notes_done(struct chronicle_writer *w, int status, const char *why)
{
    struct signer_notes *n = mk_container_of(w, struct signer_notes, writer);
    struct mk_host *h = n->driver->host;

    if (status == 0) {
        n->first = mk_max(n->first, n->sent + 1);
        n->trouble.text[0] = '\0';
    } else {
        n->retry_ms = mk_host_time_ms(h) + SIGNER_RETRY_MS;
        if (coa_trouble_note(&n->trouble, mk_strerror(status)))
            mk_host_log(h, "a note waits for the Chronicle: %s", why);
    }
    signer_wake(n->driver);
}

/* JSON, since a type of its own would be a rule that released Chronicles lack. */
static void notes_send(struct signer_notes *n)
{
    const struct note *note = &n->ring[n->first % NOTES_WAITING_MAX];
    const struct signer_key *k = n->driver->key;
    struct mk_buf text = {0};
    struct mk_id hash;
    uint64_t nonce = 0;

    mk_buf_printf(
        &text,
        "{\"signer\":\"%s\",\"deployment\":\"%s\",\"epoch\":%" PRIu64 ",\"transcript\":\"%s\"}",
        MK_HEX(&k->stable_id), MK_HEX(&k->deployment), note->epoch, MK_HEX(&note->transcript));
    hash = mk_hash(mk_buf_bytes(&text));
    for (size_t i = 0; i < sizeof nonce; i++)
        nonce = nonce << 8 | hash.b[i];
    n->sent = n->first;
    chronicle_writer_append(&n->writer, NOTES_TAG, mk_buf_bytes(&text), nonce, NULL);
    mk_buf_done(&text);
}

void signer_notes_step(struct signer_notes *n)
{
    const struct signer_record *r;

    if (n == NULL)
        return;
    r = signer_record_of(n->driver->m, SIGNER_CURRENT);
    if (r != NULL && r->epoch > n->epoch && n->driver->holder != 0) {
        n->epoch = r->epoch;
        n->ring[n->end++ % NOTES_WAITING_MAX] = (struct note){r->epoch, r->transcript};
        n->first = mk_max(n->first, mk_sub_sat(n->end, NOTES_WAITING_MAX));
    }
    if (n->first < n->end && !n->writer.busy && signer_is_due(n->driver, n->retry_ms))
        notes_send(n);
}

static void notes_make(struct signer_driver *d, struct chronicle_target target)
{
    d->notes = mk_alloc(sizeof *d->notes);
    d->notes->writer.done = notes_done;
    d->notes->target = target;
    d->notes->driver = d;
}

int signer_notes_new(struct signer_driver *d, const struct coa_coalition_file *coalition,
                     struct mk_fault *reterr)
{
    struct chronicle_target target;

    if (!d->settings.chronicle)
        return 0;
    if (!chronicle_target_of(&target, coalition, &d->arena))
        return mk_fault(reterr, MK_EINVALID,
                        "chronicle: the node file's `coalition` must ship [chronicle]");
    notes_make(d, target);
    return 0;
}

void signer_notes_inherit(struct signer_driver *d, const struct signer_driver *twin)
{
    if (twin->notes != NULL)
        notes_make(d, chronicle_target_copy(&twin->notes->target, &d->arena));
}

int signer_notes_start(struct signer_notes *n, struct mk_fault *reterr)
{
    return n != NULL ? chronicle_writer_open(&n->writer, n->driver->host, &n->target, reterr) : 0;
}

void signer_notes_free(struct signer_notes *n)
{
    if (n != NULL)
        chronicle_writer_close(&n->writer);
    mk_free(n);
}
