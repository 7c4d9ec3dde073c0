/* seller.c - one stall as a provider of the module (shop.h).
 *
 * It alternates between asking for its grants and sending the one command that is most due. A log
 * starts where the module says that the last one ended, so nothing is billed twice. */
#include "bridge/shop.h"
#include "trouble.h"

#include <inttypes.h>
#include <stdio.h>

#define SELLER_POLL_MS 1000u
#define SELLER_CLOCK_STEP_MS 5000u /* the clock that dates cards may move this seldom */
#define SELLER_TWIN_CARDS 3u

/* --- the card --------------------------------------------------------------------------------- */

/* A card that was posted before the module's revision 1 gets its challenge only when posted again.
 */
static bool seller_lacks_challenge(const struct bridge_seller *seller)
{
    const struct mk_map *attestations = seller->shop->attestations;
    struct compute_attestation asked;

    return seller->stall->tdx && attestations != NULL && mk_map_synced(attestations) &&
           !compute_map_read(attestations, &asked, &compute_attestation_type,
                             &seller->keys.provider);
}

static void seller_post(struct bridge_seller *seller, const struct compute_report *r,
                        const struct compute_card *card)
{
    const uint64_t age = r->now - r->refreshed_at;
    const struct mk_id hash = mk_hash_value("", NULL, &compute_card_type, card);
    const bool changed = !mk_id_eq(&hash, &seller->card);

    if (!changed && r->registered && r->refreshed_at == seller->dated &&
        age < seller->shop->fleet.settings.card_every_ms && age < r->card_max_age / 2 &&
        (age < SELLER_CLOCK_STEP_MS || !seller_lacks_challenge(seller)))
        return;
    if (changed)
        bridge_event(seller->shop, "stall", NULL, "%.*s%s offers %" PRIu64 " millicores",
                     BRIDGE_TEXT(seller->stall->region), seller->stall->tdx ? "+tdx" : "",
                     card->capabilities.max_cpu_millicores - seller->granted.millicores);
    seller->card = hash;
    seller->sent = (struct compute_command){compute_command_Register, .u.card = *card};
    seller->sent.u.card.refreshed_at = seller->dated = r->now;
    compute_call_send(&seller->call, &seller->client, &seller->sent);
}

static void seller_renew_card(struct bridge_seller *seller, const struct compute_report *r)
{
    const struct bridge_shuffle *shuffle = &seller->shop->content.shuffle;
    char zipnet[sizeof "zipnet " + MK_ID_HEX];
    char longest[sizeof COMPUTE_MAX_DURATION + sizeof "4294967295"];
    struct mk_str schemes[3 + COMPUTE_PAYEE_SCHEMES] = {MK_STR(BRIDGE_SCHEME)};
    struct compute_card card = {.capabilities = {{&seller->stall->region, 1}, seller->stall->tdx},
                                .quote = {seller->quote.n > 0, mk_buf_bytes(&seller->quote)},
                                .reply = seller->keys.reply,
                                .schemes = {schemes, shuffle->some ? 2 : 1}};
    struct bridge_offer offer;
    const bool offers = bridge_places_offer(seller, &offer);
    /* In whole hours, so that the card does not change with every second. */
    const uint64_t longest_s =
        bridge_places_longest_ms(seller) / COA_HOUR_MS * (COA_HOUR_MS / COA_SECOND_MS);

    /* A card without room before the first list would only hold up the real one. */
    if (r->now <= r->refreshed_at || (!offers && !bridge_places_searched(seller)))
        return;
    snprintf(zipnet, sizeof zipnet, "zipnet %s", MK_HEX(&shuffle->v.stable_id));
    schemes[1] = mk_str_of(zipnet);
    if (offers && longest_s < COMPUTE_DURATION_MAX) {
        snprintf(longest, sizeof longest, COMPUTE_MAX_DURATION "%u", (unsigned)longest_s);
        schemes[card.schemes.n++] = mk_str_of(longest);
    }
    if (seller->shop->payee != NULL)
        card.schemes.n += compute_payee_schemes(seller->shop->payee, schemes + card.schemes.n);
    bridge_card_fill(&card, seller->granted, offers ? &offer : NULL);
    seller_post(seller, r, &card);
}

static void seller_tend_card(struct bridge_seller *seller, const struct compute_report *r)
{
    const struct bridge_shop *s = seller->shop;

    if (!bridge_retiring(s) || r->jobs.n > 0)
        seller->idle_ms = bridge_ms(s);
    if (bridge_retiring(s) && !r->registered)
        return;
    if (bridge_ms(s) < seller->idle_ms + s->fleet.settings.card_every_ms) {
        seller_renew_card(seller, r);
        return;
    }
    seller->sent = (struct compute_command){compute_command_Deregister,
                                            .u.deregister.refreshed_at = r->refreshed_at};
    compute_call_send(&seller->call, &seller->client, &seller->sent);
}

unsigned bridge_seller_rank(const struct bridge_seller *seller, uint64_t price)
{
    const struct compute_workload w = {.tdx = seller->stall->tdx,
                                       .region = {true, seller->stall->region}};
    const struct bridge_shop *s = seller->shop;
    const struct mk_map *cards = s->maps[COMPUTE_PROVIDERS];
    struct mk_id cursor = {{0}};
    struct mk_arena arena = {0};
    struct mk_bytes key, value;
    unsigned rank = 1;

    while (cards != NULL && mk_map_synced(cards) && mk_map_each(cards, &cursor, &key, &value)) {
        struct compute_card card;
        bool cheaper = false;

        if (mk_decode(&card, &compute_card_type, value, &arena, NULL) != 0 ||
            !compute_suits(&card.capabilities, &w) ||
            mk_id_eq(&card.provider_id, &seller->keys.provider) ||
            mk_add_sat(card.refreshed_at, s->card_max_age) < s->module_ms)
            continue;
        for (size_t i = 0; i < card.declared_rates.n; i++)
            cheaper |= card.declared_rates.v[i].core_hour_microusd < price;
        rank += cheaper;
    }
    mk_arena_done(&arena);
    return rank;
}

/* --- logs ------------------------------------------------------------------------------------- */

static void seller_log(struct bridge_seller *seller, const struct bridge_job *j)
{
    const struct mk_id *stable_id = &seller->shop->start.stable_id;
    struct compute_log log = {.grant_id = j->grant.id,
                              .start = j->grant.logged_to,
                              .end = mk_max(j->metered_to, j->grant.logged_to),
                              .final = j->final,
                              .usage = compute_usage_since(&j->meter, &j->grant.used)};
    /* What a lost machine has used is logged at once. */
    const uint64_t least =
        j->phase == BRIDGE_JOB_RUNNING ? seller->shop->fleet.settings.log_every_ms : 1;

    if (!log.final && log.end - log.start < least)
        return;
    log.evidence.some = j->purchase.index != 0;
    log.evidence.v = (struct mk_evidence_pointer){
        mk_member_id_of(stable_id), mk_surface_id(&bridge_surfaces[BRIDGE_RECEIPTS], stable_id),
        j->purchase.index, j->purchase.commit};
    seller->sent = (struct compute_command){compute_command_Log, .u.log = log};
    compute_call_send(&seller->call, &seller->client, &seller->sent);
}

static void seller_logged(struct bridge_shop *s, const struct compute_log *log)
{
    const struct compute_usage *u = &log->usage;

    s->used.cpu_core_seconds += u->cpu_core_seconds;
    s->used.ram_mib_seconds += u->ram_mib_seconds;
    s->used.net_bytes += u->net_bytes;
    bridge_event(s, "log", bridge_job_of(s, &log->grant_id),
                 "%" PRIu64 " core-seconds, %" PRIu64 " MiB-seconds, %" PRIu64 " bytes%s",
                 u->cpu_core_seconds, u->ram_mib_seconds, u->net_bytes,
                 log->final ? ", final" : "");
}

/* --- reports ---------------------------------------------------------------------------------- */

/* A later card than ours is another bridge's. The one that came second stands back, for as long as
 * such cards keep coming. */
static void seller_look_for_twin(struct bridge_seller *seller, const struct compute_report *r)
{
    struct bridge_shop *s = seller->shop;
    const uint64_t window =
        SELLER_TWIN_CARDS * ((uint64_t)s->fleet.settings.card_every_ms + SELLER_CLOCK_STEP_MS);
    const bool foreign =
        seller->dated != 0 && r->refreshed_at > seller->dated && r->refreshed_at != seller->seen;

    if (!seller->reported)
        seller->inherited = r->registered;
    seller->seen = r->refreshed_at;
    if (foreign &&
        (bridge_stands_back(s) || (seller->inherited && bridge_ms(s) < s->opened_ms + window))) {
        if (!bridge_stands_back(s))
            bridge_event(s, "stall", NULL,
                         "refreshed_at: another bridge has this secret, so this one stops");
        s->twin_until_ms = bridge_ms(s) + window;
    }
}

static void seller_take_grants(struct bridge_seller *seller, struct compute_jobs grants)
{
    struct bridge_shop *s = seller->shop;

    mk_list_each_of (struct bridge_job, job, &s->jobs, node) {
        if (job->seller == seller)
            job->listed = false;
    }
    seller->granted = (struct bridge_size){0};
    seller->n_jobs = grants.n;
    for (size_t i = 0; i < grants.n; i++) {
        struct bridge_job *j = bridge_job_of(s, &grants.v[i].id);

        if (j == NULL)
            j = bridge_job_new(seller, &grants.v[i]);
        j->grant.logged_to = grants.v[i].logged_to;
        j->grant.used = grants.v[i].used;
        j->listed = true;
        if (grants.v[i].phase == compute_phase_Granted) {
            seller->granted.millicores += grants.v[i].millicores;
            seller->granted.ram_mib += grants.v[i].ram_mib;
        }
    }
    seller->reported = true;
}

static void seller_hear(struct bridge_seller *seller, const struct compute_report *r)
{
    struct bridge_shop *s = seller->shop;

    if (r->now > s->module_ms) {
        s->module_ms = r->now;
        s->module_at_ms = bridge_ms(s);
    }
    s->card_max_age = r->card_max_age;
    seller->registered = r->registered;
    seller_look_for_twin(seller, r);
    if (bridge_stands_back(s))
        return;
    seller_take_grants(seller, r->jobs);
    compute_payee_hear(s->payee, r);
    seller_tend_card(seller, r);
    mk_list_each_of (struct bridge_job, j, &s->jobs, node) {
        if (j->seller == seller && j->listed && seller->call.flight == NULL)
            seller_log(seller, j);
    }
}

static void seller_answered(struct compute_call *call, int status,
                            const struct compute_report *report, const struct mk_fault *fault)
{
    struct bridge_seller *seller = mk_container_of(call, struct bridge_seller, call);
    struct bridge_shop *s = seller->shop;

    s->module_error = status;
    if (report != NULL) {
        seller_hear(seller, report);
    } else if (status == 0) {
        seller->ask_ms = 0;
        if (seller->sent.tag == compute_command_Log)
            seller_logged(s, &seller->sent.u.log);
    } else if (coa_trouble_note(&s->trouble, fault->text)) {
        mk_host_log(s->host, "the module: %s", fault->text);
    }
    bridge_wake(s, 0);
}

/* --- the turn --------------------------------------------------------------------------------- */

static void seller_quoted(struct mk_quoting *q, int status, struct mk_bytes quote,
                          const struct mk_fault *fault)
{
    struct bridge_shop *s = mk_container_of(q, struct bridge_shop, quoting);

    if (status == 0)
        mk_buf_put(&s->quoted->quote, quote.p, quote.n);
    else
        mk_host_log(s->host, "a card goes without a quote: %s", fault->text);
    s->quoted = NULL;
    bridge_wake(s, 0);
}

static void seller_ask_for_quote(struct bridge_seller *seller)
{
    const struct compute_card card = {seller->keys.provider, seller->keys.operator_.peer,
                                      .reply = seller->keys.reply};
    struct bridge_shop *s = seller->shop;
    uint8_t data[64];

    seller->quoted = true;
    compute_card_report_data(data, &card, &s->content.module);
    s->quoting.cb = seller_quoted;
    if (mk_host_quote(s->host, &s->quoting, data) == 0)
        s->quoted = seller;
}

void bridge_seller_turn(struct bridge_seller *seller)
{
    const struct compute_query query = {.provider = {true, seller->keys.operator_.peer}};
    struct bridge_shop *s = seller->shop;

    if (!seller->quoted && s->quoted == NULL)
        seller_ask_for_quote(seller);
    if (seller->stall->tdx && !s->module_retired)
        bridge_attest_turn(seller);
    if (s->module_retired || seller->call.flight != NULL || bridge_ms(s) < seller->ask_ms)
        return;
    seller->ask_ms = bridge_ms(s) + SELLER_POLL_MS;
    seller->call.cb = seller_answered;
    if (compute_call_query(&seller->call, &seller->client, &query) != 0)
        s->module_error = MK_EUNREACHABLE;
}
