/* carrier.c - a holder of a retired signer deals its share to the deployment that replaces it.
 *
 * It does so only where its own settings name that deployment's file, and the committed marker
 * names the same deployment. What the other committee answers is uncertified, so the holder relies
 * only on the signatures in it. It erases its share once all new holders have signed their record.
 */
#include "signer/driver.h"

#include <mosaik/files.h>

#define CARRIER_POLL_MS 250u
#define CARRIER_TIMEOUT_MS 5000u

struct signer_carrier {
    struct signer_driver *driver; /* NULL: it has stopped, and the call under way frees this */
    struct coa_organism_file file;
    struct signer_key key;
    struct mk_peers holders;
    struct mk_bond *bond;
    struct mk_exec exec;
    bool busy;
    uint64_t due_ms;
};

void signer_carrier_free(struct signer_carrier *c)
{
    struct mk_bond *bond = c != NULL ? c->bond : NULL;

    if (c == NULL)
        return;
    c->driver = NULL;
    coa_organism_file_done(&c->file);
    if (!c->busy)
        mk_free(c);
    mk_bond_close(bond);
}

static struct signer_carrier *carrier_end_call(struct mk_exec *x)
{
    struct signer_carrier *c = mk_container_of(x, struct signer_carrier, exec);

    c->busy = false;
    if (c->driver != NULL)
        return c;
    mk_free(c);
    return NULL;
}

static void carrier_said(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                         const struct mk_fault *fault)
{
    struct signer_carrier *c = carrier_end_call(x);

    (void)outcome;
    if (c != NULL && status != 0 && fault != NULL)
        signer_warn(c->driver, "successor: %s", fault->text);
}

/* The seed follows from the share, so an Open needs nothing else from the disk. */
static void carrier_deal(struct signer_carrier *c, const struct threshold_ceremony *ceremony,
                         const struct signer_attempt *a, struct mk_arena *arena)
{
    struct signer_driver *d = c->driver;
    struct mk_id seed = mk_tagged(
        "signer-carry", THRESHOLD_PARTS(MK_ID_BYTES(&d->share), MK_ID_BYTES(&ceremony->context)));
    struct signer_word w = {signer_word_Deal, .u.deal.attempt = a->number};
    struct mk_buf command = {0};
    int rv = 0;

    if (a->complainer == 0)
        rv = threshold_deal_make(ceremony, &w.u.deal.deal, d->holder, seed.b, &d->share, arena);
    else
        w = (struct signer_word){
            signer_word_Open,
            .u.open = {a->number, a->complainer,
                       threshold_deal_ephemeral(ceremony, seed.b, a->complainer)}};
    mk_wipe(&seed, sizeof seed);
    if (rv != 0)
        return;
    mk_encode(&command, &signer_command_type,
              &(struct signer_command){signer_command_Word,
                                       .u.word = signer_sign_word(d, &c->key.deployment, w)});
    c->exec.cb = carrier_said;
    c->busy = mk_execute(c->bond, &c->exec, mk_buf_bytes(&command), MK_STEP_COMMITTED,
                         CARRIER_TIMEOUT_MS) == 0;
    mk_buf_done(&command);
}

static void carrier_act(struct signer_carrier *c, const struct signer_view *v,
                        struct mk_arena *arena)
{
    const struct signer_attempt *a = &v->attempt;
    struct signer_driver *d = c->driver;
    bool awaited = a->complainer != 0 ? a->accused == d->holder
                                      : !threshold_has(a->dealt, d->holder) &&
                                            threshold_count(a->dealt) < d->key->k;
    struct threshold_ceremony ceremony;

    if (v->record.some && signer_same_peers(v->record.v.holders, c->holders) &&
        signer_record_valid(&c->key, &v->record.v, &c->key.deployment)) {
        signer_vault_erase(d);
        signer_warn(d, "the successor holds the key; this member's share is erased");
    } else if (awaited && a->kind == THRESHOLD_CARRY &&
               signer_view_ceremony(&ceremony, v, &c->key, c->holders)) {
        carrier_deal(c, &ceremony, a, arena);
    }
}

static void carrier_viewed(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                           const struct mk_fault *fault)
{
    struct signer_carrier *c = carrier_end_call(x);
    struct mk_arena arena = {0};
    struct signer_view view;

    if (c != NULL && status == MK_EREFUSED)
        signer_warn(c->driver, "successor: %s", fault->text);
    if (c != NULL && status == 0 &&
        mk_decode(&view, &signer_view_type, outcome->answer, &arena, NULL) == 0)
        carrier_act(c, &view, &arena);
    mk_arena_done(&arena);
}

static int carrier_bind(struct signer_carrier *c, const struct mk_id *replacement,
                        struct mk_fault *reterr)
{
    struct signer_driver *d = c->driver;
    const char *path = d->settings.successor.v.p;
    struct mk_reference reference;
    struct mk_buf text = {0};
    int rv = mk_files_read(mk_host_loop(d->host), &text, path, 0, COA_FILE_MAX, reterr);

    coa_organism_file_done(&c->file);
    if (rv == 0)
        rv = signer_file_read(&c->file, &c->key, path, mk_buf_bytes(&text), reterr);
    mk_buf_done(&text);
    if (rv != 0)
        return rv;
    if (!mk_id_eq(&c->key.deployment, replacement) || !signer_may_carry(d->key, &c->key))
        return mk_fault(reterr, MK_EREFUSED,
                        "%s is not the marker's replacement with this key, scheme and type", path);
    reference =
        signer_reference(&c->key, &c->file.notes.committee, &c->file.config.acl, &c->file.arena);
    c->holders = reference.roster.peers;
    return mk_bond_open(mk_host_network(d->host), &c->bond, &reference, reterr);
}

void signer_carrier_step(struct signer_driver *d, struct mk_bytes marker)
{
    static const uint8_t view[] = {signer_query_View};
    struct mk_retirement_marker retired = {0};
    struct signer_carrier *c;
    struct mk_fault fault;

    if (!d->settings.successor.some ||
        mk_decode(&retired, &mk_retirement_marker_type, marker, NULL, NULL) != 0)
        return;
    if (d->carrier == NULL)
        d->carrier = mk_alloc(sizeof *d->carrier);
    c = d->carrier;
    c->driver = d;
    signer_vault_step(d);
    if (d->holder == 0 || c->busy || !signer_is_due(d, c->due_ms))
        return;
    if (c->bond == NULL && carrier_bind(c, &retired.replacement.v.deployment.v, &fault) != 0) {
        signer_warn(d, "successor: %s", fault.text);
        c->due_ms = d->now_ms + SIGNER_RETRY_MS;
        return;
    }
    c->due_ms = d->wake_ms = d->now_ms + CARRIER_POLL_MS;
    c->exec.cb = carrier_viewed;
    c->busy = mk_query(c->bond, &c->exec, MK_BYTES(view, sizeof view), MK_READ_LINEAR,
                       CARRIER_TIMEOUT_MS) == 0;
}
