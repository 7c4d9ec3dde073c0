/* duties.c - a member answers a client's calls for partials of validators' duties.
 *
 * What cannot be slashed is signed at once. A block or a vote is signed only while the committee's
 * guard of that key names it, once that is sealed, and if this member's own guard passes it; the
 * partials leave when that guard is on the disk. Batches are signed off the loop, one at a time and
 * the most urgent first, so a block waits for none of them. */
#include "signer/driver/driver.h"

#include <string.h>

#define DUTIES_ACL_RULE "tickets: the ACL does not admit the requester"
#define DUTIES_CALLS_MAX 1024u
#define DUTIES_ON_LOOP 2u     /* so few are not worth a thread */
#define DUTIES_WAIT_MS 10000u /* for a commit to be applied and sealed here */

enum served_state { SERVED_JUDGING, SERVED_APPROVED, SERVED_SIGNING, SERVED_SIGNED };

struct duty_item {
    struct mk_id root;
    struct mk_scalar share;
    uint8_t partial[SIGNER_SIGNATURE_MAX];
};

struct served {
    struct mk_list node; /* the most urgent first */
    struct mk_incoming in;
    struct signer_driver *driver;
    struct mk_arena arena;
    struct signer_asking asking;
    struct mk_verdict verdict;
    enum served_state state;
    enum signer_priority priority;
    uint64_t since_ms;
    struct mk_sighting sighting;
    uint64_t own_version, table_version; /* of the guards, which must be durable first */
    bool gone;
    /* A worker thread uses these while it signs. */
    struct mk_work work;
    size_t n;
    struct signer_ruling *rulings;
    struct duty_item *items;
};

static void served_free(struct served *s)
{
    mk_work_cancel(&s->work);
    mk_incoming_answer(&s->in, MK_BYTES(NULL, 0));
    mk_list_del(&s->node);
    s->driver->n_served--;
    mk_wipe(s->items, s->n * sizeof *s->items);
    mk_arena_done(&s->arena);
    mk_free(s);
}

static void served_reply(struct served *s, struct signer_reply reply)
{
    mk_incoming_answer(&s->in, mk_encode_in(&s->arena, &signer_reply_type, &reply));
    served_free(s);
}

static void served_postpone(struct served *s, const char *why)
{
    served_reply(s, (struct signer_reply){signer_reply_Later, .u.later = mk_str_of(why)});
}

/* --- judging ---------------------------------------------------------------------------------- */

/* The rule by which this member signs none of a call. */
static const char *served_refusal(const struct served *s)
{
    const struct signer_driver *d = s->driver;
    struct signer_holders h = signer_holders_of(d->m, mk_host_roster(d->host)->peers);

    if (!s->verdict.admitted)
        return s->verdict.reason;
    if (d->holder == 0)
        return "share: a member has none of the present epoch";
    if (h.levels[d->holder] < mk_max(s->asking.u.sign.floor, d->key->content.level))
        return "floor: too few holders are attested at that level";
    return NULL;
}

/* Is each duty refused by the state here, or recorded in it? */
static bool served_is_decided(const struct served *s)
{
    for (size_t i = 0; i < s->n; i++) {
        const struct signer_key_duty *duty = &s->asking.u.sign.duties.v[i];
        struct signer_validator before, after;

        if (!signer_validator_of(s->driver->m, &before, &duty->key))
            return false; /* the caller has seen a page that is not applied here yet */
        if (signer_validator_judge(s->driver->m, &after, duty) == NULL &&
            !(mk_id_eq(&before.guard.block_root, &after.guard.block_root) &&
              mk_id_eq(&before.guard.vote_root, &after.guard.vote_root)))
            return false;
    }
    return true;
}

static bool served_can_be_slashed(const struct served *s)
{
    for (size_t i = 0; i < s->n; i++)
        if (s->asking.u.sign.duties.v[i].duty.duty.tag != signer_object_Other)
            return true;
    return false;
}

static bool served_take_share(const struct signer_driver *d, struct mk_scalar *ret,
                              const struct signer_validator *v)
{
    struct mk_scalar shares[SIGNER_PAGE_KEYS];
    bool opens = v->page == 0 ||
                 signer_page_unseal(d, shares, signer_page_of(d->m, SIGNER_PAGE_CURRENT, v->page));

    if (opens)
        *ret = v->page == 0 ? d->share : shares[v->index];
    mk_wipe(shares, sizeof shares);
    return opens;
}

static const char *served_judge_duty(struct served *s, struct duty_item *item,
                                     const struct signer_key_duty *duty)
{
    struct signer_driver *d = s->driver;
    struct signer_validator v;
    const char *rule = signer_validator_judge(d->m, &v, duty);
    struct signer_guard guard;

    if (rule != NULL)
        return rule;
    if (!served_take_share(d, &item->share, &v))
        return "share: a member's shares of this page do not open; run `coalition signer reshare`";
    guard = v.page == 0 ? d->guard : signer_guards_get(d, &v.key);
    rule = signer_member_judge(d, &guard, &v, &duty->duty);
    item->root = signer_duty_root(&duty->duty);
    if (rule != NULL || duty->duty.duty.tag == signer_object_Other)
        return rule;
    if (v.page == 0) {
        d->guard = guard;
        s->own_version = ++d->guard_version;
    } else {
        s->table_version = signer_guards_put(d, &v.key, &guard);
    }
    return NULL;
}

/* Returns why the caller should ask again later, or NULL. */
static const char *served_judge(struct served *s)
{
    struct signer_driver *d = s->driver;
    const struct signer_record *r = signer_record_of(d->m, SIGNER_CURRENT);
    const char *refusal;

    if (s->verdict.pending)
        return "the caller's quote is not verified yet";
    if (!signer_has_table(d->m) || r == NULL || r->epoch != s->asking.u.sign.epoch ||
        d->vault.state != SIGNER_VAULT_OPEN)
        return "a member does not have the shares of that epoch at hand";
    refusal = served_refusal(s);
    if (refusal == NULL &&
        (!served_is_decided(s) ||
         (served_can_be_slashed(s) && !mk_host_sealed(d->host, &s->sighting, MK_BYTES("", 1)))))
        return signer_is_due(d, s->since_ms + DUTIES_WAIT_MS) ? "a member lags behind the log"
                                                              : NULL;
    for (size_t i = 0; i < s->n; i++) {
        const char *rule = refusal != NULL
                               ? refusal
                               : served_judge_duty(s, &s->items[i], &s->asking.u.sign.duties.v[i]);

        s->rulings[i] = (struct signer_ruling){mk_str_of(rule != NULL ? rule : "")};
        *(rule == NULL ? &d->given : &d->declined) += 1;
    }
    s->state = refusal == NULL ? SERVED_APPROVED : SERVED_SIGNED;
    return NULL;
}

/* --- signing ---------------------------------------------------------------------------------- */

static void served_sign_root(struct served *s, size_t first)
{
    const struct threshold_bls *bls = &threshold_bls_ethereum;
    const struct mk_id *root = &s->items[first].root;
    const struct mk_point hashed = signer_root_point(root);
    struct mk_point partial;

    for (size_t i = first; i < s->n; i++) {
        struct duty_item *item = &s->items[i];

        if (s->rulings[i].rule.n > 0 || !mk_id_eq(&item->root, root))
            continue;
        mk_point_mul(bls->signatures, &partial, &item->share, &hashed);
        mk_point_encode(bls->signatures, item->partial, &partial);
        s->rulings[i].partial = MK_BYTES(item->partial, sizeof item->partial);
    }
}

static void served_sign(struct mk_work *w)
{
    struct served *s = mk_container_of(w, struct served, work);

    for (size_t i = 0; i < s->n; i++)
        if (s->rulings[i].rule.n == 0 && s->rulings[i].partial.n == 0)
            served_sign_root(s, i);
}

static void served_signed(struct mk_work *w)
{
    struct served *s = mk_container_of(w, struct served, work);

    s->state = SERVED_SIGNED;
    s->driver->signing = false;
    signer_wake(s->driver);
}

static void served_proceed(struct served *s)
{
    struct signer_driver *d = s->driver;

    if (s->state == SERVED_APPROVED && s->n <= DUTIES_ON_LOOP) {
        served_sign(&s->work);
        s->state = SERVED_SIGNED;
    } else if (s->state == SERVED_APPROVED && !d->signing) {
        d->signing = true;
        s->state = SERVED_SIGNING;
        s->work = (struct mk_work){served_sign, served_signed};
        mk_work_start(mk_host_loop(d->host), &s->work);
    }
    if (s->state == SERVED_SIGNED && s->own_version <= d->guard_durable &&
        s->table_version <= d->guards.durable)
        served_reply(s,
                     (struct signer_reply){signer_reply_Rulings, .u.rulings = {s->rulings, s->n}});
}

/* --- what a retired member leaves ------------------------------------------------------------- */

static void served_leave(struct served *s)
{
    const struct signer_driver *d = s->driver;
    const struct signer_page_row *page =
        signer_page_of(d->m, SIGNER_PAGE_CURRENT, s->asking.u.left.page);
    struct signer_left_guard guards[SIGNER_PAGE_KEYS];
    struct signer_left_page left = {d->m->paging.pages, s->asking.u.left.page, .guards.v = guards};

    if (!s->verdict.admitted || d->held || mk_host_marker(d->host).n == 0) {
        served_postpone(s, !s->verdict.admitted ? s->verdict.reason
                           : d->held            ? SIGNER_HELD_RULE
                                                : "a member still signs");
        return;
    }
    for (; page != NULL && left.guards.n < page->count; left.guards.n++) {
        struct mk_b48 key = signer_page_key(page->commitments, page->count, left.guards.n);
        struct signer_guard guard = signer_guards_get(d, &key);
        struct signer_validator v = {0};

        signer_validator_of(d->m, &v, &key);
        signer_guard_raise(&guard, &v.guard.highest);
        if (v.freed.some)
            signer_guard_raise(&guard, &v.freed.v.far);
        guards[left.guards.n] = (struct signer_left_guard){v.guarded, guard.highest};
        left.commitments = page->commitments;
    }
    served_reply(s, (struct signer_reply){signer_reply_Left, .u.left = left});
}

/* --- the calls -------------------------------------------------------------------------------- */

void signer_duties_step(struct signer_driver *d)
{
    mk_list_each_of (struct served, s, &d->served, node) {
        const char *later = NULL;

        if (s->state == SERVED_SIGNING)
            continue;
        if (s->asking.tag == signer_asking_Left)
            served_leave(s);
        else if (s->gone || !d->signs)
            later = "a member does not sign at present";
        else if (s->state == SERVED_JUDGING)
            later = served_judge(s);
        if (later != NULL)
            served_postpone(s, later);
    }
    signer_tasks_save_guard(d);
    signer_guards_save(d);
    mk_list_each_of (struct served, s, &d->served, node)
        served_proceed(s);
}

static void served_gone(struct mk_incoming *in)
{
    struct served *s = mk_container_of(in, struct served, in);

    s->gone = true;
    signer_wake(s->driver);
}

/* A call is as urgent as the least of its duties, so a block cannot take others with it. */
static void duties_queue(struct signer_driver *d, struct served *s)
{
    struct mk_list *before = &d->served;

    for (size_t i = 0; i < s->n; i++)
        s->priority = mk_max(s->priority, signer_priority_of(&s->asking.u.sign.duties.v[i].duty));
    while (before->prev != &d->served &&
           mk_container_of(before->prev, struct served, node)->priority > s->priority)
        before = before->prev;
    mk_list_add_tail(before, &s->node);
    d->n_served++;
    signer_wake(d);
}

static struct mk_incoming *duties_called(struct mk_callee *callee, const struct mk_bearer *caller,
                                         struct mk_bytes request)
{
    struct signer_driver *d = mk_container_of(callee, struct signer_driver, callee);
    struct served *s = mk_alloc(sizeof *s);
    int rv = mk_decode(&s->asking, &signer_asking_type, request, &s->arena, NULL);
    bool signs = rv == 0 && s->asking.tag == signer_asking_Sign;

    s->n = signs ? s->asking.u.sign.duties.n : 0;
    if (rv != 0 || s->n > SIGNER_CALL_DUTIES || d->n_served >= DUTIES_CALLS_MAX ||
        !mk_host_founded(d->host)) {
        mk_arena_done(&s->arena);
        mk_free(s);
        return NULL;
    }
    s->driver = d;
    s->in.gone = served_gone;
    s->since_ms = mk_host_time_ms(d->host);
    s->rulings = mk_arena_take(&s->arena, (s->n + 1) * sizeof *s->rulings);
    s->items = mk_arena_take(&s->arena, (s->n + 1) * sizeof *s->items);
    mk_host_judge(d->host, &s->verdict, caller, signs ? MK_SCOPE_WRITE : MK_SCOPE_READ);
    if (!s->verdict.admitted && s->verdict.reason[0] == '\0')
        memcpy(s->verdict.reason, DUTIES_ACL_RULE, sizeof DUTIES_ACL_RULE);
    duties_queue(d, s);
    return &s->in;
}

int signer_duties_start(struct signer_driver *d, struct mk_fault *reterr)
{
    int rv = d->key->type == SIGNER_ETH2 ? signer_guards_start(d, reterr) : MK_ENOTSUP;

    if (rv != 0)
        return rv == MK_ENOTSUP ? 0 : rv;
    d->callee.called = duties_called;
    rv = mk_callee_start(d->host, &d->callee);
    return rv == 0 ? 0 : mk_fault(reterr, rv, "the calls for partials: %s", mk_strerror(rv));
}

void signer_duties_stop(struct signer_driver *d)
{
    mk_callee_stop(&d->callee);
    mk_list_each_of (struct served, s, &d->served, node)
        served_free(s);
    signer_guards_stop(d);
}
