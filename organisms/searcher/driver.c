/* driver.c - opens the parts that a bot's settings ask for, and gives each its turn (bot.h). */
#include "searcher/bot.h"
#include "searcher/os.h"

#include <mosaik/files.h>
#include <mosaik/member.h>

#include <inttypes.h>
#include <string.h>

#define POOLS_KEPT 2u
#define NEWS_MAX 256u /* reports that wait for a policy that does not answer */

#define BOT_OF(d) mk_container_of(d, struct searcher_bot, base)

/* This host's clock, not an estimate of a committee's (mosaik/clock.h). Slots are the chain's, and
 * a bid is timed to milliseconds, while that estimate tolerates seconds. `skew_ms` shows an error.
 */
uint64_t searcher_now_ms(const struct searcher_bot *b)
{
    return mk_host_time_ms(b->base.host);
}

uint64_t searcher_block_time(const struct searcher_bot *b, uint64_t slot)
{
    return lattice_time_ms(&b->base.clock, slot, 0) / 1000;
}

const char *searcher_path(struct searcher_bot *b, struct mk_str path)
{
    return mk_files_join(&b->base.arena, b->folder, path);
}

/* --- reports ---------------------------------------------------------------------------------- */

void searcher_log_refusal(struct searcher_bot *b, struct lattice_proposal *p, const char *command)
{
    if (p->status != 0)
        searcher_trouble(b, "%s: %s", command, p->fault.text);
    p->status = 0;
}

void searcher_send_report(struct searcher_bot *b, struct searcher_report r,
                          const struct lattice_item *outcome, const struct lattice_item *refund)
{
    struct mk_exhibit evidence[2];
    size_t n = 0;

    if (b->reporting != 0 || !lattice_due(&b->base, &b->report, r.slot, r.result.tag))
        return;
    if (outcome != NULL) {
        evidence[n++] = outcome->exhibit;
        r.outcome = (struct mk_opt_evidence_pointer){true, outcome->exhibit.pointer};
    }
    if (refund != NULL) {
        evidence[n++] = refund->exhibit;
        r.refund = (struct mk_opt_evidence_pointer){true, refund->exhibit.pointer};
    }
    b->reporting = r.slot;
    lattice_propose(&b->base, &b->report,
                    &(struct searcher_command){searcher_command_Report, .u.report = r}, evidence,
                    n);
}

/** Tells the log, the metrics and the policy of a report that the machine has taken. */
static void driver_announce(struct searcher_bot *b, const struct searcher_report *r)
{
    mk_host_log(b->base.host, "slot %" PRIu64 ": %s%s, gain %s%s wei", r->slot,
                searcher_result_type.fields[r->result.tag].name, r->final ? ", final" : "",
                r->gain < 0 ? "-" : "", SEARCHER_WEI((evm_wei)(r->gain < 0 ? -r->gain : r->gain)));
    if (r->result.tag == searcher_result_LeftOut || r->result.tag == searcher_result_Failed)
        searcher_trouble(
            b, "`coalition lattice slot LATTICE %" PRIu64 "` shows how far that bid came", r->slot);
    b->results[r->result.tag] += r->final;
    if (r->final && r->gain > 0 && r->result.tag == searcher_result_Landed)
        b->gained += (evm_wei)r->gain;
    /* A gateway has no policy that would take them, so they would stay in every view. */
    if (b->gateway == NULL && b->news.n < NEWS_MAX * sizeof *r)
        mk_buf_put(&b->news, r, sizeof *r);
}

static void driver_finish_report(struct searcher_bot *b)
{
    struct searcher_report r;

    if (b->reporting == 0 || b->report.sending)
        return;
    if (b->report.status == 0 &&
        searcher_report_find(&r, b->machine, mk_host_surfaces(b->base.host), b->reporting))
        driver_announce(b, &r);
    searcher_log_refusal(b, &b->report, "Report");
    b->reporting = 0;
}

/* --- life cycle ------------------------------------------------------------------------------- */

static void driver_trade(struct searcher_bot *b)
{
    if (b->life != NULL)
        searcher_life_step(b->life);
    if (b->price != NULL)
        searcher_price_step(b->price);
    if (b->maker != NULL)
        searcher_maker_step(b->maker);
    else
        searcher_round_step(b);
    searcher_deciders_step(b);
    if (b->gateway != NULL)
        searcher_gateway_step(b->gateway);
    if (b->fills != NULL)
        searcher_fills_step(b->fills);
    if (b->rental != NULL)
        searcher_rental_step(b->rental);
    if (b->trial != NULL)
        searcher_trial_step(b->trial);
}

static void driver_step(struct lattice_driver *base)
{
    struct searcher_bot *b = BOT_OF(base);

    if (b->succession != NULL)
        searcher_succession_step(b->succession);
    if (!mk_host_leads(base->host) || mk_host_marker(base->host).n > 0)
        return;
    driver_finish_report(b);
    if (!b->stood_down)
        driver_trade(b);
    if (b->shuffle != NULL)
        searcher_shuffle_step(b->shuffle);
    if (b->bidder != NULL) {
        searcher_bidder_step(b->bidder);
        searcher_reporter_step(b->reporter);
    }
}

static int driver_start_searcher(struct searcher_bot *b, struct mk_fault *reterr)
{
    int rv = searcher_bidder_open(b, reterr);

    b->pools = lattice_follow(&b->base, &b->machine->content.unseal, &unseal_evidence, POOLS_KEPT);
    if (b->atelier.routed)
        b->routed = lattice_follow(&b->base, &b->machine->content.offer, &offer_routed_evidence,
                                   POOLS_KEPT);
    if (rv == 0)
        rv = searcher_reporter_open(b, reterr);
    if (rv == 0 && b->settings.shuffle && !b->settings.shadow)
        rv = searcher_shuffle_open(b, reterr);
    if (rv == 0 && b->settings.gateway.n > 0 && !b->settings.shadow)
        rv = searcher_gateway_open(b, reterr);
    return rv;
}

static int driver_start_maker(struct searcher_bot *b, struct mk_fault *reterr)
{
    if (b->settings.token.n == 0 || b->settings.wrapped.n == 0 || b->settings.gateway.n > 0)
        return mk_fault(
            reterr, MK_EINVALID,
            "a market maker needs the settings `token` and `wrapped`, and has no gateway");
    searcher_maker_open(b);
    return 0;
}

static int driver_start(struct lattice_driver *base, struct mk_fault *reterr)
{
    struct searcher_bot *b = BOT_OF(base);
    const bool makes = b->machine->content.kind.tag == searcher_kind_MarketMaker;
    const bool rents = b->settings.workload.n > 0 && !b->settings.shadow;
    const bool experiments = b->settings.candidate.n > 0 && !b->settings.shadow;
    int rv =
        evm_account_load(base->loop, &b->account, searcher_path(b, b->settings.account), reterr);

    mk_host_page_alias(base->host, "searcher");
    for (size_t i = 0; i < b->contacts.n; i++)
        mk_network_hint(mk_host_network(base->host), b->contacts.v[i], NULL);
    searcher_archive_open(b);
    if (rv == 0)
        rv = searcher_deciders_open(b, reterr);
    if (rv == 0)
        rv = makes ? driver_start_maker(b, reterr) : driver_start_searcher(b, reterr);
    if (rv == 0 && b->settings.life_file.n > 0 && !b->settings.shadow)
        rv = searcher_life_open(b, reterr);
    if (rv == 0 && (makes || rents))
        rv = searcher_price_open(b, reterr);
    if (rv == 0 && rents)
        rv = searcher_rental_open(b, reterr);
    if (rv == 0 && experiments)
        rv = searcher_trial_open(b, reterr);
    if (rv == 0 && experiments)
        rv = searcher_succession_open(b, reterr);
    return rv;
}

void searcher_stand_down(struct searcher_bot *b)
{
    if (b->stood_down)
        return;
    b->stood_down = true;
    searcher_round_enter(b, 0);
    searcher_decider_run(b, &b->local, NULL);
    evm_rpc_cancel(&b->head.rpc);
    if (b->gateway != NULL)
        searcher_gateway_close(b->gateway);
    if (b->maker != NULL)
        searcher_maker_close(b->maker);
    if (b->rental != NULL)
        searcher_rental_close(b->rental);
    if (b->price != NULL)
        searcher_price_close(b->price);
    if (b->trial != NULL)
        searcher_trial_close(b->trial);
    if (b->life != NULL)
        searcher_life_close(b->life);
    if (b->shuffle != NULL)
        searcher_shuffle_close(b->shuffle);
    b->shuffle = NULL;
}

static void driver_stop(struct lattice_driver *base)
{
    struct searcher_bot *b = BOT_OF(base);

    searcher_stand_down(b);
    if (b->predecessor != NULL)
        b->predecessor->successor = NULL;
    if (b->succession != NULL)
        searcher_succession_close(b->succession);
    if (b->bidder != NULL)
        searcher_bidder_close(b->bidder);
    if (b->reporter != NULL)
        searcher_reporter_close(b->reporter);
    if (b->archive != NULL)
        searcher_archive_close(b->archive);
    searcher_home_done(&b->candidate);
    mk_arena_done(&b->kept.arena);
    json_decref(b->executor.reads);
    mk_input_close(&b->policy_input);
    mk_buf_done(&b->policy_unsent);
    mk_buf_done(&b->news);
    mk_wipe(&b->account, sizeof b->account);
}

/* --- from the files --------------------------------------------------------------------------- */

static void driver_copy_lattice(struct searcher_bot *b, const struct coa_lattice_file *l)
{
    const struct unseal_content *unseal = l->organisms[LATTICE_UNSEAL]->content;
    struct mk_arena *a = &b->base.arena;
    struct mk_str *contacts =
        mk_arena_take(a, COA_LATTICE_ORGANISMS * MK_ROSTER_MAX * sizeof *contacts);
    const size_t n_zipnet = l->organisms[LATTICE_ZIPNET]->notes.committee.n;
    size_t n = 0;

    mk_datum_copy(&b->zipnet, &zipnet_content_type, l->organisms[LATTICE_ZIPNET]->content, a);
    mk_datum_copy(&b->unseal, &unseal_content_type, unseal, a);
    mk_datum_copy(&b->offer, &offer_content_type, l->organisms[LATTICE_OFFER]->content, a);
    mk_datum_copy(&b->atelier, &atelier_content_type, l->organisms[LATTICE_ATELIER]->content, a);
    mk_datum_copy(&b->tally, &tally_content_type, l->organisms[LATTICE_TALLY]->content, a);
    b->pool_ms = unseal->done_ms > b->offer.close_ms ? unseal->done_ms : b->offer.open_ms;
    b->zipnet_source = searcher_source_of(l->organisms[LATTICE_ZIPNET]);
    for (unsigned o = LATTICE_ZIPNET; o < COA_LATTICE_ORGANISMS; o++) {
        for (size_t i = 0; i < l->organisms[o]->notes.committee.n; i++)
            contacts[n++] = mk_arena_str(a, l->organisms[o]->notes.committee.v[i].address);
    }
    b->zipnet_contacts = (struct mk_addresses){contacts, n_zipnet};
    b->contacts = (struct mk_addresses){contacts + n_zipnet, n - n_zipnet};
}

static void driver_copy_settings(struct searcher_bot *b, const struct searcher_settings *s)
{
    struct mk_arena *a = &b->base.arena;

    mk_datum_copy(&b->settings, &searcher_settings_type, s, a);
    b->rpc_url = mk_arena_str(a, s->rpc_url).p;
    b->terms = (struct searcher_terms){.contract = searcher_setting_address(s->contract),
                                       .wrapped = searcher_setting_address(s->wrapped),
                                       .settlement = b->atelier.payer ? b->atelier.fee_recipient
                                                                      : b->atelier.settlement,
                                       .gas = s->gas,
                                       .share_bps = s->share_bps,
                                       .least = s->least};
    b->desk = (struct searcher_desk){.token = searcher_setting_address(s->token),
                                     .decimals = s->decimals,
                                     .half_bps = s->half_bps,
                                     .skew_bps = s->skew_bps,
                                     .size_bps = s->size_bps};
    b->load.machines = s->min_machines;
    b->watched = mk_arena_take(a, s->pools.n * sizeof *b->watched);
    for (size_t i = 0; i < s->pools.n; i++) {
        const struct evm_address address = searcher_setting_address(s->pools.v[i].address);

        memcpy(b->watched[i].pool.address, address.b, sizeof address.b);
        b->watched[i].pool.fee_bps = s->pools.v[i].fee_bps;
    }
}

int searcher_bot_new(struct searcher_bot **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct lattice_driver_ops ops = {driver_start, driver_step, driver_stop};
    const struct coa_lattice_file *l;
    const struct offer_content *offer;
    struct coa_organism_ids ids;
    struct searcher_bot *b;
    const int rv = searcher_find_lattice(&l, s->coalition, s->content, reterr);

    if (rv != 0)
        return rv;
    offer = l->organisms[LATTICE_OFFER]->content;
    *ret = b = lattice_driver_new(sizeof *b, &ops, s, &offer->clock, MK_STR(""));
    /* It is no organism of the lattice, and does not present itself as one. */
    b->ops = *b->base.driver.ops;
    b->ops.status = searcher_status;
    b->ops.metrics = searcher_put_metrics;
    b->ops.page = NULL;
    b->base.driver.ops = &b->ops;
    b->machine = lattice_machine_of(s->machine);
    coa_organism_derive(s->organism, &ids, NULL);
    b->stable_id = s->stable_id;
    b->acl_fp = ids.acl_fp;
    b->content_hash = ids.content_hash;
    b->name = mk_arena_str(&b->base.arena, s->organism->name);
    b->folder = searcher_os_absolute(&b->base.arena, s->folder != NULL ? s->folder : ".");
    b->program =
        mk_arena_str(&b->base.arena, mk_str_of(s->program != NULL ? s->program : "coalition")).p;
    driver_copy_lattice(b, l);
    driver_copy_settings(b, s->settings);
    return 0;
}

int searcher_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    const struct searcher_overrides overrides = searcher_os_overrides();
    const struct searcher_settings *settings = s->settings;
    struct searcher_bot *b;
    int rv;

    if (!s->member || settings->rpc_url.n == 0)
        return 0;
    rv = searcher_bot_new(&b, s, reterr);
    if (rv != 0)
        return rv;
    if (overrides.policy != NULL)
        b->settings.policy = mk_str_of(overrides.policy);
    if (overrides.gateway != NULL)
        b->settings.gateway = mk_str_of(overrides.gateway);
    *ret = &b->base.driver;
    return 0;
}
