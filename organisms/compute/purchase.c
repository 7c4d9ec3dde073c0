/* purchase.c - lock, request, award and refund as one operation that survives a crash (payer.h).
 *
 * Each step is stored before it can have an effect. The record's file is named after the call's
 * arguments, so the same call finds it again. Equal calls that run at once are separate purchases:
 * each holds the lock of another slot. The chain and the module say how far a step has come. */
#include "compute/os/lock.h"
#include "compute/payer.h"
#include "evm/fees.h"

#include <mosaik/crypto.h>
#include <mosaik/files.h>
#include <mosaik/text.h>

#include <inttypes.h>

#define PURCHASE_SLOTS 256u
#define PURCHASE_RECORD_MAX 4096u

#define PURCHASE_RECORD_TABLE(F, S)                                 \
    F(S, mk_id, id) /* random; names the lock's transaction */      \
    F(S, mk_id, settlement)                                         \
    F(S, mk_id, request) /* its id, which the next two reproduce */ \
    F(S, mk_u64, nonce)                                             \
    F(S, mk_u64, deadline)
MK_STRUCT_DECLARE(compute_purchase_record, PURCHASE_RECORD_TABLE)
MK_STRUCT_DEFINE(compute_purchase_record, "RailPurchase", PURCHASE_RECORD_TABLE)

struct purchase {
    struct compute_payer *payer;
    uint64_t amount, lifetime_ms;
    struct mk_id module_id;
    struct compute_purchase_record record;
    const char *path, *lock_path; /* NULL: it was not opened */
    int lock;
    uint64_t held; /* by the payment, if that was read */
    bool over;     /* nothing is left to resume */
    bool once;     /* the record stays after a success, and equal calls share it */
};

static void purchase_note(const struct purchase *x, const char *text)
{
    if (x->payer->tool != NULL)
        coa_tool_note(x->payer->tool, "%s", text);
}

/* --- the record ------------------------------------------------------------------------------- */

static int purchase_store(struct purchase *x, struct mk_fault *reterr)
{
    struct compute_payer *p = x->payer;

    return mk_files_write(p->loop, x->path, 0,
                          mk_encode_in(&p->arena, &compute_purchase_record_type, &x->record),
                          reterr);
}

static int purchase_begin(struct purchase *x)
{
    x->record = (struct compute_purchase_record){0};
    mk_entropy(x->payer->loop, &x->record.id, sizeof x->record.id);
    return purchase_store(x, &x->payer->fault);
}

static int purchase_load(struct purchase *x)
{
    struct compute_payer *p = x->payer;
    struct mk_buf bytes = {0};
    int rv = mk_files_read(p->loop, &bytes, x->path, 0, PURCHASE_RECORD_MAX, &p->fault);

    if (rv == 0 &&
        mk_decode(&x->record, &compute_purchase_record_type, mk_buf_bytes(&bytes), NULL, NULL) != 0)
        rv = mk_fault(&p->fault, MK_EIO, "%s is damaged; delete it, and run `compute refund`",
                      x->path);
    if (rv == 0 && !x->once)
        purchase_note(x, "resuming an earlier run of this command");
    mk_buf_done(&bytes);
    return rv == MK_ENOTFOUND ? purchase_begin(x) : rv;
}

/* MK_EEXISTS: no such slot is free. */
static int purchase_take_slot(struct purchase *x, const char *folder, const struct mk_id *name,
                              bool unfinished)
{
    struct compute_payer *p = x->payer;
    int rv = MK_EEXISTS;

    for (unsigned i = 0; rv == MK_EEXISTS && i < PURCHASE_SLOTS; i++) {
        const char *path =
            mk_arena_printf(&p->arena, "%s/purchase-%.32s-%u", folder, MK_HEX(name), i);

        if (unfinished && !mk_files_exists(p->loop, path, 0))
            continue;
        x->lock_path = mk_arena_printf(&p->arena, "%s.lock", path);
        rv = compute_lock_take(&x->lock, folder, x->lock_path, &p->fault);
        if (rv == 0)
            x->path = path;
    }
    return rv;
}

/* Waits for an equal call that is running. */
static int purchase_open_once(struct purchase *x, const char *journal, const struct mk_id *name)
{
    struct compute_payer *p = x->payer;
    const char *folder = mk_arena_printf(&p->arena, "%s/once", journal);
    const char *path = mk_arena_printf(&p->arena, "%s/%.32s", folder, MK_HEX(name));
    int rv;

    x->lock_path = mk_arena_printf(&p->arena, "%s.lock", path);
    do
        rv = compute_lock_take(&x->lock, folder, x->lock_path, &p->fault);
    while (rv == MK_EEXISTS && compute_payer_pause(p));
    if (rv != 0)
        return rv;
    x->path = path;
    return purchase_load(x);
}

/* arguments, which is taken, has what tells this call from others with the same amount. */
static int purchase_open(struct purchase *x, struct mk_buf arguments)
{
    struct compute_payer *p = x->payer;
    const struct mk_id rail = compute_payment_id(&p->rail, 0);
    const char *account = p->rail.account_file, *folder;
    struct evm_settings settings;
    struct mk_fault why;
    struct mk_id name;
    int rv = evm_settings_load(p->loop, &settings, account, &p->arena, &p->fault);

    p->settlement = p->grant = (struct mk_id){{0}};
    mk_buf_printf(&arguments, "%s %" PRIu64 " %" PRIu64, MK_HEX(&rail), x->amount, x->lifetime_ms);
    name = mk_tagged("rail-purchase", &MK_BYTES(arguments.p, arguments.n), 1);
    mk_buf_done(&arguments);
    if (rv != 0)
        return rv;
    folder = settings.journal.n > 0 ? mk_files_beside(&p->arena, account, settings.journal)
                                    : mk_arena_printf(&p->arena, "%s.journal", account);
    if (x->once)
        return purchase_open_once(x, folder, &name);
    rv = purchase_take_slot(x, folder, &name, true);
    if (rv == MK_EEXISTS)
        rv = purchase_take_slot(x, folder, &name, false);
    if (rv == MK_EEXISTS)
        return mk_fault(&p->fault, MK_EFULL, "%u equal payments are running; wait for one to end",
                        PURCHASE_SLOTS);
    if (rv == 0)
        return purchase_load(x);
    why = p->fault;
    return mk_fault_from(&p->fault, rv, &why,
                         "%s; without a record a repeat could pay twice, so set `journal` in "
                         "%s.toml to a writable folder",
                         why.text, account);
}

static int purchase_close(struct purchase *x, int rv)
{
    struct compute_payer *p = x->payer;

    p->settlement = x->over ? (struct mk_id){{0}} : x->record.settlement;
    p->resumable = rv != 0 && !x->over && x->path != NULL && p->reached;
    if (x->path == NULL)
        return rv;
    if (!x->once && (rv == 0 || x->over)) {
        mk_files_remove(p->loop, x->path, 0);
        /* A record that returns after a power cut only resumes a purchase that is over. */
        (void)mk_files_sync_name(x->path);
    }
    compute_lock_release(x->lock, x->lock_path);
    return rv;
}

/* --- the steps -------------------------------------------------------------------------------- */

/* MK_ENOTFOUND: the payment cannot serve this purchase. */
static int purchase_check_payment(struct purchase *x)
{
    struct compute_payment paid;
    const int rv = compute_payer_find(x->payer, &paid, &x->record.settlement);

    if (rv == 0 && (paid.held == 0 || paid.claimed ||
                    !(mk_id_is_zero(&paid.grant) || mk_id_eq(&paid.grant, &x->record.request))))
        return mk_fault(&x->payer->fault, MK_ENOTFOUND,
                        "this payment is used, and one serves one request; pay again");
    if (rv == 0)
        x->held = paid.held;
    return rv;
}

static int purchase_lock(struct purchase *x)
{
    struct compute_payer *p = x->payer;
    int rv = compute_payer_lock(p, mk_arena_printf(&p->arena, "lock %.32s", MK_HEX(&x->record.id)),
                                x->amount, x->lifetime_ms);

    x->over = rv == MK_EREFUSED && !p->manager.pending;
    if (rv == 0) {
        x->record.settlement = p->settlement;
        rv = purchase_store(x, &p->fault);
    }
    if (rv == 0)
        evm_txmgr_acknowledge(&p->manager);
    return rv;
}

/* Since an earlier run, its payment may have been refunded or used. Only then is another locked. */
static int purchase_get_payment(struct purchase *x)
{
    int rv;

    if (mk_id_is_zero(&x->record.settlement) && x->amount > 0) {
        rv = purchase_lock(x);
        if (rv != 0 || !x->payer->manager.resumed)
            return rv;
    }
    rv = purchase_check_payment(x);
    x->over = rv == MK_ENOTFOUND;
    if (!x->over || x->amount == 0)
        return rv;
    purchase_note(x, "the earlier payment is no longer available, so a new one is locked");
    rv = purchase_begin(x);
    return rv != 0 ? rv : purchase_lock(x);
}

static int purchase_store_request(void *owner, const struct compute_request *request,
                                  struct mk_fault *reterr)
{
    struct purchase *x = owner;

    x->record.request = compute_request_id(request, &x->module_id);
    x->record.nonce = request->nonce;
    x->record.deadline = request->deadline;
    return purchase_store(x, reterr);
}

/* Derived, so that the record holds no secret. */
static void purchase_derive_key(const struct purchase *x, struct mk_key *io)
{
    const struct evm_account *account = &x->payer->rail.account;
    const struct mk_bytes parts[] = {MK_BYTES(account->key, sizeof account->key),
                                     MK_ID_BYTES(&x->record.id)};
    struct mk_id seed = mk_tagged("rail-requester", parts, MK_COUNT(parts));

    mk_key_done(io);
    mk_key_from_seed(io, seed.b);
    mk_wipe(&seed, sizeof seed);
}

/* Only a grant that this payment can pay for is worth winning. */
static void purchase_limit(const struct purchase *x, struct compute_limits *io)
{
    const uint64_t held = x->amount > 0 ? x->amount : x->held;

    if (!io->max_price.some || io->max_price.v > held)
        io->max_price = (struct compute_opt_price){true, held};
    io->rail = compute_rail_name(&x->payer->rail, &x->payer->arena);
}

static int purchase_attempt(struct purchase *x, struct compute_rental *ret,
                            struct compute_rent rent, struct mk_key *spare)
{
    struct compute_payer *p = x->payer;
    int rv = purchase_get_payment(x);
    const struct compute_renter_journal journal = {x->record.nonce, x->record.deadline,
                                                   purchase_store_request, x};
    uint64_t price;

    p->grant = (struct mk_id){{0}};
    rent.ask.settlement = x->record.settlement;
    purchase_limit(x, &rent.limits);
    if (spare != NULL)
        purchase_derive_key(x, spare);
    if (rv == 0)
        rv = compute_rent_wait(&rent, ret, &journal, &p->fault);
    if (rv != 0)
        return rv;
    p->grant = ret->grant.request_id;
    rv = compute_payer_award(p, &price, rent.client, &p->grant);
    if (rv != MK_ENOTSUP)
        return rv;
    purchase_note(x, "the provider takes no payment on this rail; `compute refund` returns it");
    return 0;
}

/* The lock is as long as the request's wait and began before it, so it may be about to end. */
static void purchase_take_back(struct purchase *x)
{
    struct compute_payer *p = x->payer;
    const struct mk_fault cause = p->fault;
    struct compute_payment paid;

    x->over = compute_payer_pause(p) && compute_payer_refund(p, &paid, &x->record.settlement) == 0;
    if (x->over)
        purchase_note(x, "the payment is returned");
    p->fault = cause;
}

int compute_payer_rent(struct compute_payer *p, struct compute_rental *ret,
                       const struct compute_rent *rent, uint64_t amount, struct mk_key *spare)
{
    struct purchase x = {p, amount, rent->ask.patience_ms, compute_module_id(rent->client)};
    struct mk_buf arguments = {0};
    struct mk_id earlier;
    int rv;

    mk_encode(&arguments, &mk_id_type, &x.module_id);
    mk_encode(&arguments, &compute_ask_type, &rent->ask);
    mk_encode(&arguments, &compute_needs_type, &rent->needs);
    mk_encode(&arguments, &compute_limits_type, &rent->limits);
    if (spare == NULL)
        mk_encode(&arguments, &mk_peer_type, &rent->client->key->peer);
    rv = purchase_open(&x, arguments);
    earlier = x.record.request;
    if (amount == 0)
        x.record.settlement = rent->ask.settlement;
    if (rv == 0)
        rv = purchase_attempt(&x, ret, *rent, spare);
    if (rv == MK_ENOTFOUND && !x.over && x.record.deadline != 0 &&
        mk_id_eq(&earlier, &x.record.request)) {
        purchase_note(&x, "the earlier request is over, so a new one is made");
        x.record = (struct compute_purchase_record){x.record.id, x.record.settlement};
        rv = purchase_attempt(&x, ret, *rent, spare);
    }
    if (rv == MK_ENOTFOUND && !x.over && amount > 0)
        purchase_take_back(&x);
    return purchase_close(&x, rv);
}

int compute_payer_pay(struct compute_payer *p, uint64_t amount, uint64_t lifetime_ms)
{
    struct purchase x = {p, amount, lifetime_ms};
    const int rv = purchase_open(&x, (struct mk_buf){0});

    return purchase_close(&x, rv != 0 ? rv : purchase_get_payment(&x));
}

int compute_payer_pay_once(struct compute_payer *p, const char *once, uint64_t amount,
                           uint64_t lifetime_ms)
{
    struct purchase x = {p, amount, lifetime_ms, .once = true};
    struct mk_buf arguments = {0};
    int rv;

    mk_buf_put_str(&arguments, once);
    rv = purchase_open(&x, arguments);
    if (rv == 0 && mk_id_is_zero(&x.record.settlement))
        rv = purchase_lock(&x);
    return purchase_close(&x, rv);
}
