/* inbox.c - letters in, receipts out (shop.h).
 *
 * Each opening reads all letters that are retained, so a restart arrives at the same orders and the
 * same receipts. The committee of the module is not trusted: a letter counts only if its requester
 * signed it and the request, and the grant matches both. */
#include "bridge/shop.h"
#include "zipnet/zipnet.h"

#include <string.h>

#define INBOX_EARLY_MAX 1024u
#define INBOX_EARLY_MS 30000u
#define INBOX_LOGINS_MAX 4096u
#define INBOX_BATCH 256u /* letters read, or receipts dropped, in one turn */
#define INBOX_RETAINED 65536u
#define INBOX_SILENCE_MS COA_MINUTE_MS
#define INBOX_RETRY_MS 1000u
#define INBOX_URL_MARKS "-._~:/?#[]@!$&'()*+,;=%"

struct inbox_letter {
    struct mk_list node;
    struct bridge_seller *seller;
    struct compute_letter letter;
    uint64_t position, came_ms;
    struct mk_arena arena;
};

/* Strangers choose how often this happens, so the node's log gets each rule once. */
static void inbox_refuse(struct bridge_shop *s, const char *rule)
{
    for (size_t i = 0; i < BRIDGE_RULES_MAX; i++) {
        if (s->inbox.refused[i].count == 0) {
            mk_fault(&s->inbox.refused[i].rule, 0, "%s", rule);
            mk_host_log(s->host, "dropped: %s", rule);
        }
        if (strcmp(s->inbox.refused[i].rule.text, rule) == 0) {
            s->inbox.refused[i].count++;
            break;
        }
    }
    bridge_dashboard_send(s, "refused", rule);
}

/* --- letters ---------------------------------------------------------------------------------- */

/* An order that the runner would refuse must not get that far: its place would be blamed. */
static void inbox_order(struct bridge_job *j, const struct compute_letter *l,
                        const struct compute_assignment *granted)
{
    const struct bridge_fleet *f = &j->seller->shop->fleet;
    const struct compute_capabilities stall = {{&j->seller->stall->region, 1},
                                               j->seller->stall->tdx};
    struct mk_str *stores = mk_arena_take(&j->arena, COMPUTE_LIST_MAX * sizeof *stores);
    struct compute_order *o = &j->order;
    struct compute_opt_registers registers = {0};
    struct compute_workload w = {0};

    /* A malformed workload has no image, which is refused below. */
    (void)compute_content_decode(&w, &registers, l->content, NULL);
    if (registers.some)
        j->assignment = mk_encode_in(&j->arena, &compute_assignment_type, granted);
    o->from.v = stores;
    if (l->from.some)
        stores[o->from.n++] = mk_arena_str(&j->arena, l->from.v);
    for (size_t i = 0; i < f->settings.images.n; i++)
        stores[o->from.n++] = f->settings.images.v[i];
    o->image = w.image;
    o->size = l->size < o->ram_mib << 20 ? l->size : o->ram_mib << 20;
    o->deny = f->settings.deny.v;
    compute_order_key(o, &f->secret);
    j->mrtd = w.mrtd;
    j->ordered = true;
    if (!compute_suits(&stall, &w) || w.min_cpu_millicores != o->millicores ||
        w.min_ram_mib != o->ram_mib || mk_id_is_zero(&w.image) ||
        compute_order_form.check(o, NULL) != 0)
        bridge_job_finish(j, "this listing cannot run such a workload");
}

static int inbox_accept(struct bridge_job *j, const struct inbox_letter *in,
                        const struct compute_assignment *granted, struct mk_fault *reterr)
{
    const struct compute_letter *l = &in->letter;
    struct bridge_purchase *p = &j->purchase;

    for (size_t at = 0; at < j->logins.n; at += sizeof l->ssh)
        if (memcmp(j->logins.p + at, &l->ssh, sizeof l->ssh) == 0)
            return 0;
    if (j->logins.n == INBOX_LOGINS_MAX * sizeof l->ssh)
        return mk_fault(reterr, MK_EREFUSED, "letter: a grant has at most %u logins",
                        INBOX_LOGINS_MAX);
    mk_buf_put(&j->logins, &l->ssh, sizeof l->ssh);
    if (!j->ordered)
        inbox_order(j, l, granted);
    if (in->position < p->letter)
        return 0;
    if (p->letter != 0 && in->position > p->letter)
        p->number++;
    p->letter = in->position;
    j->login = l->ssh;
    j->reply = l->reply;
    j->addressed = true;
    j->answered = false;
    bridge_wake(j->seller->shop, 0);
    return 0;
}

/* MK_EFULL: its grant may still come. */
static int inbox_judge(struct bridge_shop *s, const struct inbox_letter *in,
                       struct mk_fault *reterr)
{
    const struct compute_letter *l = &in->letter;
    struct bridge_job *j = bridge_job_of(s, &l->grant);
    struct compute_request request;
    struct compute_grant grant;
    struct mk_b32 product;

    if (!compute_map_read(s->maps[COMPUTE_GRANTS], &grant, &compute_grant_type, &l->grant) ||
        !compute_map_read(s->maps[COMPUTE_REQUESTS], &request, &compute_request_type, &l->grant))
        return mk_fault(reterr, MK_EFULL, "letter: no such grant");
    if (memcmp(&grant.provider, &in->seller->keys.provider, sizeof grant.provider) != 0)
        return mk_fault(reterr, MK_EREFUSED, "letter: the grant is another provider's");
    if (grant.valid_to <= bridge_module_ms(s) || (j != NULL && j->final))
        return mk_fault(reterr, MK_EREFUSED, "letter: the grant is over");
    if (j == NULL)
        return mk_fault(reterr, MK_EFULL, "letter: the grant is over");
    if (compute_letter_check(l, &grant, &request, &s->content.module, 1, reterr) != 0)
        return MK_EREFUSED;
    if (grant.valid_to != j->grant.valid_to)
        return mk_fault(reterr, MK_EREFUSED, "grant: not what the module reported");
    if (l->from.some && !compute_is_plain(l->from.v, INBOX_URL_MARKS))
        return mk_fault(reterr, MK_EREFUSED, "from: not an http(s) URL");
    if (mk_x25519(product.b, l->grant.b, l->reply.b) != 0)
        return mk_fault(reterr, MK_EREFUSED, "reply: a key of small order");
    return inbox_accept(j, in,
                        &(struct compute_assignment){
                            grant, {request, {l->content, l->acl_fp}}, s->content.module, 1},
                        reterr);
}

static void inbox_forget(struct bridge_shop *s, struct inbox_letter *in)
{
    s->inbox.n_early--;
    mk_list_del(&in->node);
    mk_arena_done(&in->arena);
    mk_free(in);
}

static void inbox_try(struct bridge_shop *s, struct inbox_letter *in)
{
    struct mk_fault rule;
    const int rv = inbox_judge(s, in, &rule);

    if (s->module_error != 0)
        in->came_ms = bridge_ms(s);
    if (rv == MK_EFULL && s->inbox.n_early <= INBOX_EARLY_MAX &&
        bridge_ms(s) < in->came_ms + INBOX_EARLY_MS)
        return;
    if (rv != 0)
        inbox_refuse(s, rule.text);
    inbox_forget(s, in);
}

/* False: it is no letter to any stall. */
static bool inbox_open(struct bridge_shop *s, struct mk_bytes item, uint64_t position)
{
    struct inbox_letter opened = {.position = position, .came_ms = bridge_ms(s)}, *in;

    for (size_t i = 0; opened.seller == NULL && i < s->content.stalls.n; i++)
        if (compute_letter_open_with(&opened.letter, item, s->sellers[i].keys.reply_secret.b,
                                     s->sellers[i].keys.reply.b, &opened.arena) == 0)
            opened.seller = &s->sellers[i];
    if (opened.seller == NULL) {
        mk_arena_done(&opened.arena);
        return false;
    }
    in = mk_memdup(&opened, sizeof opened);
    mk_list_add_tail(&s->inbox.early, &in->node);
    s->inbox.n_early++;
    bridge_wake(s, 0);
    return true;
}

static void inbox_broadcast(struct mk_feed *f, uint64_t index, struct mk_bytes item)
{
    struct bridge_shop *s = mk_feed_owner(f);
    struct mk_arena arena = {0};
    struct zipnet_broadcast b;

    (void)index;
    if (mk_decode(&b, &zipnet_broadcast_type, item, &arena, NULL) == 0) {
        s->inbox.round_ms = b.cause.tag < lattice_cause_TooFew ? bridge_ms(s) : 0;
        for (size_t i = 0; i < b.items.n; i++)
            if (b.items.v[i].n >= COMPUTE_ITEM_SIZE)
                inbox_open(s, MK_BYTES(b.items.v[i].p, COMPUTE_ITEM_SIZE),
                           b.slot * ZIPNET_PLACES_MAX + i);
    }
    mk_arena_done(&arena);
}

static void inbox_shuffle_ended(struct mk_feed *f, int status, const struct mk_fault *fault)
{
    struct bridge_shop *s = mk_feed_owner(f);

    mk_host_log(s->host, "the shuffle: %s", fault != NULL ? fault->text : mk_strerror(status));
    mk_feed_close(f);
    s->inbox.broadcasts = NULL;
    s->inbox.round_ms = 0;
    s->inbox.follow_ms = bridge_ms(s) + INBOX_SILENCE_MS;
}

bool bridge_inbox_stalled(const struct bridge_shop *s)
{
    return s->content.shuffle.some &&
           (s->inbox.round_ms == 0 || bridge_ms(s) > s->inbox.round_ms + INBOX_SILENCE_MS);
}

static void inbox_read_posts(struct bridge_shop *s)
{
    const struct mk_surfaces *surfaces = mk_host_surfaces(s->host);
    const uint64_t last = mk_surface_index(surfaces, BRIDGE_LETTERS);
    struct bridge_posted posted;
    struct mk_bytes item;

    if (s->inbox.read + INBOX_RETAINED < last)
        s->inbox.read = last - INBOX_RETAINED;
    for (unsigned n = 0; n < INBOX_BATCH && s->inbox.read < last; n++)
        if (mk_stream_get(surfaces, BRIDGE_LETTERS, ++s->inbox.read, &item) == 0 &&
            mk_decode(&posted, &bridge_posted_type, item, NULL, NULL) == 0 &&
            !inbox_open(s, posted.item, posted.seq))
            inbox_refuse(s, "letter: not sealed to this bridge");
    if (s->inbox.read < last)
        bridge_wake(s, 0);
}

/* --- receipts --------------------------------------------------------------------------------- */

static void inbox_executed(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                           const struct mk_fault *fault)
{
    struct bridge_shop *s = mk_container_of(x, struct bridge_shop, inbox.exec);
    struct bridge_job *j = bridge_job_of(s, &s->inbox.answering);

    (void)fault;
    s->inbox.executing = false;
    if (status != 0)
        s->inbox.send_ms = bridge_ms(s) + INBOX_RETRY_MS;
    if (j != NULL && status != 0) {
        j->answered = false;
    } else if (j != NULL && outcome->commits.n > 0) {
        if (j->purchase.index == 0)
            s->purse.spent.earned = mk_add_sat(s->purse.spent.earned, j->grant.cost_microusd);
        j->purchase.index = outcome->commits.v[0].index;
        j->purchase.commit = outcome->commits.v[0].commit;
        bridge_purse_put(s, &j->purchase);
        bridge_event(s, "grant", j, "receipt %u is posted", j->purchase.number);
    }
    bridge_wake(s, 0);
}

static bool inbox_send(struct bridge_shop *s, const struct bridge_command *command,
                       const struct mk_id *grant)
{
    s->inbox.answering = *grant;
    s->inbox.exec.cb = inbox_executed;
    s->inbox.executing =
        mk_host_execute_value(s->host, &s->inbox.exec, &bridge_command_type, command) == 0;
    return s->inbox.executing;
}

static void inbox_answer(struct bridge_shop *s, struct bridge_job *j)
{
    const struct compute_issuer issuer = {&s->fleet.secret, &s->content.module,
                                          &j->seller->keys.operator_, mk_str_of(j->machine.address),
                                          j->machine.port};
    const struct compute_login login = {
        j->grant.id,     j->login, j->purchase.number, j->grant.valid_from, j->grant.valid_to,
        COMPUTE_RUN_DIR, "enter"};
    struct mk_buf item = {0};
    const int rv = j->assignment.n > 0 ? compute_guest_receipt_issue(&item, &issuer, &j->grant.id,
                                                                     &j->guest, &j->reply)
                                       : compute_receipt_issue(&item, &issuer, &login, &j->reply);

    if (rv == 0)
        j->answered =
            inbox_send(s,
                       &(struct bridge_command){bridge_command_Answer,
                                                .u.answer = {j->grant.id, mk_buf_bytes(&item)}},
                       &j->grant.id);
    mk_buf_done(&item);
}

static void inbox_drop_old(struct bridge_shop *s)
{
    struct mk_id cursor = {{0}}, old[INBOX_BATCH];
    struct compute_grant grant;
    struct mk_bytes key, value;
    size_t n = 0;

    while (n < INBOX_BATCH &&
           mk_map_next(mk_host_surfaces(s->host), BRIDGE_RECEIPTS, &cursor, &key, &value)) {
        memcpy(&old[n], key.p, sizeof old[n]);
        if (!compute_map_read(s->maps[COMPUTE_GRANTS], &grant, &compute_grant_type, &old[n]) ||
            grant.valid_to + COA_HOUR_MS <= s->module_ms)
            n += bridge_job_of(s, &old[n]) == NULL;
    }
    if (n < INBOX_BATCH)
        s->inbox.drop_ms = bridge_ms(s) + COA_MINUTE_MS;
    if (n > 0)
        inbox_send(s, &(struct bridge_command){bridge_command_Drop, .u.drop = {{old, n}}},
                   &MK_ZERO_ID);
}

static void inbox_tend_receipts(struct bridge_shop *s)
{
    mk_list_each_of (struct bridge_job, j, &s->jobs, node) {
        if (!s->inbox.executing && j->phase == BRIDGE_JOB_RUNNING &&
            j->workload == BRIDGE_RUNNING && j->addressed && !j->answered &&
            (j->assignment.n == 0 || j->guest.measurements.rtmr2.some))
            inbox_answer(s, j);
    }
    if (!s->inbox.executing && bridge_ms(s) >= s->inbox.drop_ms)
        inbox_drop_old(s);
}

/* --- the turn --------------------------------------------------------------------------------- */

static bool inbox_knows_grants(const struct bridge_shop *s)
{
    for (size_t i = 0; i < s->content.stalls.n; i++)
        if (!s->sellers[i].reported)
            return false;
    for (size_t i = 0; i < BRIDGE_MAPS; i++)
        if (s->maps[i] == NULL || !mk_map_synced(s->maps[i]))
            return false;
    return true;
}

void bridge_inbox_turn(struct bridge_shop *s)
{
    static const struct mk_feed_cbs cbs = {.item = inbox_broadcast, .ended = inbox_shuffle_ended};
    struct bridge_inbox *in = &s->inbox;
    const bool ready = inbox_knows_grants(s);

    if (in->broadcasts != NULL)
        mk_feed_pause(in->broadcasts, !ready);
    if (!ready)
        return;
    if (in->shuffle != NULL && in->broadcasts == NULL && bridge_ms(s) >= in->follow_ms)
        mk_feed_open(in->shuffle, &in->broadcasts, &zipnet_surfaces[ZIPNET_BROADCASTS], NULL, &cbs,
                     s);
    inbox_read_posts(s);
    mk_list_each_of (struct inbox_letter, letter, &in->early, node)
        inbox_try(s, letter);
    if (bridge_ms(s) >= in->send_ms)
        inbox_tend_receipts(s);
}

void bridge_inbox_close(struct bridge_shop *s)
{
    mk_feed_close(s->inbox.broadcasts);
    s->inbox.broadcasts = NULL;
    s->inbox.read = s->inbox.round_ms = 0;
    mk_list_each_of (struct inbox_letter, letter, &s->inbox.early, node)
        inbox_forget(s, letter);
}
