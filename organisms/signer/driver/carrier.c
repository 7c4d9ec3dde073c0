/* carrier.c - a holder hands its share to a committee that it is not on, and then erases it.
 *
 * That is its own committee after it has left the roster, or the successor of a retired signer. A
 * successor must be named both by this member's settings and by the committed marker.
 *
 * The committee's answers are uncertified, so the holder relies only on the signatures in them. It
 * erases its share once all new holders have signed their record. */
#include "signer/driver/driver.h"

#include <mosaik/files.h>
#include <mosaik/map.h>

#define CARRIER_POLL_MS 250u
#define CARRIER_PAGE_POLL_MS 20u
#define CARRIER_TIMEOUT_MS 5000u

struct signer_carrier {
    struct signer_driver *driver;
    enum threshold_kind kind; /* THRESHOLD_CARRY to a successor, else THRESHOLD_RESHARE */
    struct coa_organism_file file;
    struct signer_key key;
    struct mk_peers founders; /* of a successor */
    struct mk_bond *bond;
    struct mk_map *keys; /* its certificates keep the bond's roster up to date */
    struct mk_exec exec;
    bool busy;
    bool plain; /* it asks for the View alone, since the committee may have no table */
    uint64_t due_ms;
};

void signer_carrier_stop(struct signer_driver *d)
{
    struct signer_carrier *c = d->carrier;

    if (c == NULL)
        return;
    d->carrier = NULL;
    if (c->busy)
        mk_exec_abandon(&c->exec);
    if (c->keys != NULL)
        mk_map_close(c->keys);
    mk_bond_close(c->bond);
    coa_organism_file_done(&c->file);
    mk_free(c);
}

static void carrier_said(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                         const struct mk_fault *fault)
{
    struct signer_carrier *c = mk_container_of(x, struct signer_carrier, exec);

    (void)outcome;
    c->busy = false;
    signer_wake(c->driver);
    if (status != 0 && fault != NULL)
        signer_warn(c->driver, "handing over the share: %s", fault->text);
}

/* A page's seed also follows from its commitments, which an answer could otherwise change under it.
 */
static int carrier_page_word(struct signer_carrier *c, struct signer_word *ret,
                             const struct threshold_ceremony *ceremony,
                             const struct signer_table_view *t, const uint8_t *seed,
                             struct mk_arena *arena)
{
    struct signer_driver *d = c->driver;
    struct signer_page_turn turn = {ceremony, &t->view.attempt, &t->paging, NULL, d->holder, seed};
    struct mk_id of = ceremony->context, page_seed;
    int rv;

    if (c->kind == THRESHOLD_CARRY)
        turn.origin = signer_page_of(d->m, SIGNER_PAGE_CURRENT, t->paging.page);
    else if (t->origin.some)
        turn.origin = &t->origin.v;
    if (turn.origin == NULL)
        return MK_ENOTFOUND;
    signer_page_digest(&of, turn.origin->commitments);
    page_seed = signer_page_secret(d, &d->share, "signer-page-seed", &of);
    turn.page_seed = page_seed.b;
    rv = signer_page_word(d, ret, &turn, arena);
    mk_wipe(&page_seed, sizeof page_seed);
    return rv;
}

/* The seed follows from the share, so an Open needs nothing else from the disk. */
static void carrier_deal(struct signer_carrier *c, const struct threshold_ceremony *ceremony,
                         const struct signer_table_view *t, struct mk_arena *arena)
{
    const struct signer_attempt *a = &t->view.attempt;
    struct signer_driver *d = c->driver;
    struct mk_id seed = mk_tagged(
        "signer-carry", THRESHOLD_PARTS(MK_ID_BYTES(&d->share), MK_ID_BYTES(&ceremony->context)));
    struct signer_word w = {signer_word_Deal, .u.deal.attempt = a->number};
    struct signer_command command = {signer_command_Word};
    int rv = 0;

    if (t->paging.page != 0)
        rv = carrier_page_word(c, &w, ceremony, t, seed.b, arena);
    else if (a->complainer == 0)
        rv = threshold_deal_make(ceremony, &w.u.deal.deal, d->holder, seed.b, &d->share, arena);
    else
        w = (struct signer_word){
            signer_word_Open,
            .u.open = {a->number, a->complainer,
                       threshold_deal_ephemeral(ceremony, seed.b, a->complainer)}};
    mk_wipe(&seed, sizeof seed);
    if (rv != 0)
        return;
    command.u.word = signer_sign_word(d, &c->key.deployment, w);
    c->exec.cb = carrier_said;
    c->busy = mk_execute_value(c->bond, &c->exec, &signer_command_type, &command, MK_STEP_RELIABLE,
                               mk_bond_patience_ms(c->bond, CARRIER_TIMEOUT_MS, 4)) == 0;
}

/* The newest roster, if this member was on an earlier one and is not on that. Else it is empty. */
static struct mk_peers carrier_roster_after_leaving(const struct signer_carrier *c)
{
    const struct mk_host *host = c->driver->host;
    struct mk_peers after = {0};
    struct mk_bond_status bond;
    bool was_member = false;

    mk_bond_status(c->bond, &bond);
    for (uint64_t epoch = 1; epoch <= bond.epoch; epoch++) {
        const struct mk_roster *roster = mk_bond_roster(c->bond, epoch);

        if (roster != NULL && threshold_number(roster->peers, mk_host_peer(host)) != 0)
            was_member = true;
        else if (roster != NULL && was_member && epoch == bond.epoch)
            after = roster->peers;
    }
    return bond.epoch >= mk_host_roster(host)->epoch ? after : (struct mk_peers){0};
}

/* A member that restarts outside the roster applies no log, so it takes the committee's record. */
static bool carrier_select_share(struct signer_carrier *c, const struct signer_view *v,
                                 struct mk_peers roster)
{
    const struct signer_record *r = &v->record.v;

    if (!v->record.some || threshold_number(r->holders, mk_host_peer(c->driver->host)) == 0 ||
        !signer_needs_leavers(r, roster) ||
        (!signer_record_valid(&c->key, r, &c->key.deployment) &&
         !signer_record_valid(&c->key, r, &c->driver->m->twin)))
        return false;
    signer_vault_select(c->driver, r);
    return true;
}

/* Were it to deal to a successor that lacks pages, their keys would be erased with its share. */
static bool carrier_table_is_there(struct signer_carrier *c, const struct signer_table_view *t)
{
    struct mk_id digest = signer_pages_digest(c->driver->m);

    if (t->view.record.some ? t->paging.pages >= c->driver->m->paging.pages
                            : mk_id_eq(&digest, &t->digest))
        return true;
    signer_warn(c->driver, "handing over the share: the successor lacks this signer's table of "
                           "validators; run `coalition signer carry`");
    return false;
}

static bool carrier_is_awaited(struct signer_carrier *c, const struct signer_table_view *t,
                               struct mk_peers holders)
{
    const struct signer_view *v = &t->view;
    const struct signer_attempt *a = &v->attempt;
    const struct signer_driver *d = c->driver;

    if (!a->running || a->kind != c->kind ||
        (c->kind == THRESHOLD_RESHARE && !carrier_select_share(c, v, holders)) || d->holder == 0)
        return false;
    if (a->complainer != 0)
        return a->accused == d->holder;
    if (t->paging.page != 0)
        return !t->paging.drafted && !threshold_has(t->paging.dealt, d->holder);
    return !threshold_has(a->dealt, d->holder) && threshold_count(a->dealt) < d->key->k;
}

static void carrier_act(struct signer_carrier *c, const struct signer_table_view *t,
                        struct mk_arena *arena)
{
    const struct signer_view *v = &t->view;
    const struct signer_record *record = &v->record.v;
    struct mk_peers holders =
        c->kind == THRESHOLD_CARRY ? c->founders : carrier_roster_after_leaving(c);
    struct threshold_ceremony ceremony;

    if (holders.n == 0 || (c->kind == THRESHOLD_CARRY && (v->record.some || v->attempt.running) &&
                           !carrier_table_is_there(c, t)))
        return;
    if (v->record.some && signer_same_peers(record->holders, holders) &&
        signer_record_valid(&c->key, record, &c->key.deployment))
        signer_vault_erase(c->driver, c->kind == THRESHOLD_CARRY ? UINT64_MAX : record->epoch);
    else if (carrier_is_awaited(c, t, holders) &&
             signer_view_ceremony(&ceremony, v, &c->key, holders))
        carrier_deal(c, &ceremony, t, arena);
}

static void carrier_viewed(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                           const struct mk_fault *fault)
{
    struct signer_carrier *c = mk_container_of(x, struct signer_carrier, exec);
    struct mk_arena arena = {0};
    struct signer_table_view t = {0};
    bool plain = c->plain;

    c->busy = false;
    c->plain = c->key.type != SIGNER_ETH2 ||
               (!plain && (status == MK_EREFUSED || status == MK_EMALFORMED));
    if (status == MK_EREFUSED && plain)
        signer_warn(c->driver, "handing over the share: %s", fault->text);
    if (status == 0 &&
        (plain ? mk_decode(&t.view, &signer_view_type, outcome->answer, &arena, NULL)
               : mk_decode(&t, &signer_table_view_type, outcome->answer, &arena, NULL)) == 0)
        carrier_act(c, &t, &arena);
    if (t.paging.page != 0) {
        c->due_ms = mk_host_time_ms(c->driver->host) + CARRIER_PAGE_POLL_MS;
        signer_wake(c->driver);
    }
    mk_arena_done(&arena);
}

static int carrier_bind_own(struct signer_carrier *c, struct mk_fault *reterr)
{
    struct signer_driver *d = c->driver;
    struct mk_reference reference = mk_host_reference(d->host);
    int rv = mk_bond_open(mk_host_network(d->host), &c->bond, &reference, reterr);

    signer_key_with(&c->key, d->key, d->key->content.key, NULL);
    if (rv == 0)
        mk_map_open(c->bond, &c->keys, &signer_surfaces[SIGNER_KEYS], NULL, NULL);
    return rv;
}

static int carrier_bind_successor(struct signer_carrier *c, struct mk_fault *reterr)
{
    struct signer_driver *d = c->driver;
    const char *path = d->settings.successor.v.p;
    struct mk_retirement_marker marker = {0};
    struct mk_reference reference;
    struct mk_buf text = {0};
    int rv = mk_files_read(mk_host_loop(d->host), &text, path, 0, COA_FILE_MAX, reterr);

    coa_organism_file_done(&c->file);
    if (rv == 0)
        rv = signer_file_read(&c->file, &c->key, path, mk_buf_bytes(&text), reterr);
    if (rv == 0)
        rv = mk_decode(&marker, &mk_retirement_marker_type, mk_host_marker(d->host), NULL, reterr);
    mk_buf_done(&text);
    if (rv != 0)
        return rv;
    if (!mk_id_eq(&c->key.deployment, &marker.replacement.v.deployment.v) ||
        !signer_may_carry(d->key, &c->key))
        return mk_fault(reterr, MK_EREFUSED,
                        "%s is not the marker's replacement with this key, scheme and type", path);
    reference = signer_reference(&c->key, &c->file.notes, &c->file.config.acl, &c->file.arena);
    c->founders = reference.roster.peers;
    return mk_bond_open(mk_host_network(d->host), &c->bond, &reference, reterr);
}

static void carrier_poll(struct signer_carrier *c)
{
    const uint8_t view[] = {c->plain ? signer_query_View : signer_query_Table};
    struct signer_driver *d = c->driver;
    struct mk_fault fault;
    int rv = 0;

    if (c->bond == NULL)
        rv = c->kind == THRESHOLD_CARRY ? carrier_bind_successor(c, &fault)
                                        : carrier_bind_own(c, &fault);
    if (rv != 0) {
        signer_warn(d, "handing over the share: %s", fault.text);
        c->due_ms = d->now_ms + SIGNER_RETRY_MS;
        return;
    }
    c->due_ms = d->wake_ms = d->now_ms + CARRIER_POLL_MS;
    c->exec.cb = carrier_viewed;
    c->busy = mk_query(c->bond, &c->exec, MK_BYTES(view, sizeof view), MK_READ_LINEAR,
                       mk_bond_patience_ms(c->bond, CARRIER_TIMEOUT_MS, 4)) == 0;
}

void signer_carrier_step(struct signer_driver *d, enum threshold_kind kind)
{
    signer_vault_step(d);
    if (d->vault.state != SIGNER_VAULT_OPEN || d->vault.shares.file.held.n == 0 ||
        (d->carrier != NULL && d->carrier->kind != kind)) {
        signer_carrier_stop(d);
        return;
    }
    if (d->carrier == NULL) {
        d->carrier = mk_alloc(sizeof *d->carrier);
        *d->carrier = (struct signer_carrier){d, kind, .plain = d->key->type != SIGNER_ETH2};
    }
    if (!d->carrier->busy && signer_is_due(d, d->carrier->due_ms))
        carrier_poll(d->carrier);
}
