/* rental.c - rents as many machines as the load asks for, and runs the policy on each through ssh.
 *
 * Before a request it spends what the cheapest card would charge, and the request names that
 * commit. After the grant a second Spend names the request, and takes what the grant cost beyond
 * that. Only then does it claim the machine, so it never owes anything: a grant that the budget
 * cannot pay stays unused. Money for a request that brought no machine counts for the next one.
 *
 * With a rail, the request names a locked payment instead, which is awarded before the login. */
#include "compute/client.h"
#include "searcher/payments.h"
#include "sources/child.h"

#include <mosaik/map.h>
#include <mosaik/text.h>

#define PRICE_AGE_MS (600u * 1000)
#define RENEW_PART 10u /* it renews when a tenth of a grant is left */
#define LOCK_FACTOR 2u /* of the lowest price, since the cheapest provider may be full */

struct lease {
    struct searcher_rental *rental;
    struct searcher_decider *decider;
    struct compute_renter *renter; /* NULL: this machine is not wanted */
    struct lattice_proposal spend;
    enum { LEASE_IDLE, LEASE_DEPOSITING, LEASE_COVERED, LEASE_GRANTED, LEASE_PAYING } phase;
    evm_wei deposit, spending; /* spent and not used; on its way */
    struct price_decimal price;
    struct mk_id settlement, grant;
    struct searcher_payment payment;
    uint64_t lowest_microusd;
    evm_wei cost;
    uint64_t granted_ms, until_ms; /* when the newest grant came; when the one in use ends */
};

struct searcher_rental {
    struct searcher_bot *bot;
    struct mk_key key;
    struct compute_client client;
    struct compute_ask ask;
    struct mk_map *cards;
    const char *login; /* a shell command that lacks only the grant */
    const char *market;
    struct searcher_rail rail;
    struct lease leases[SEARCHER_MACHINES_MAX];
};

/** SEARCHER_SATURATED if nobody offers such a machine. */
static mk_u128_d rental_cheapest_microusd(const struct searcher_rental *r)
{
    const struct compute_workload *w = &r->ask.workload;
    mk_u128_d least = SEARCHER_SATURATED;
    struct mk_arena arena = {0};
    struct mk_id cursor = {{0}};
    struct mk_bytes key, value;
    struct compute_card card;
    struct evm_address payee;

    while (mk_map_each(r->cards, &cursor, &key, &value)) {
        if (mk_decode(&card, &compute_card_type, value, &arena, NULL) != 0 ||
            (r->rail.file != NULL && !compute_rail_payee(&r->rail.rail, &payee, &card)) ||
            !compute_suits(&card.capabilities, w) ||
            card.capabilities.max_cpu_millicores < w->min_cpu_millicores ||
            card.capabilities.max_ram_mib < w->min_ram_mib)
            continue;
        for (size_t i = 0; i < card.declared_rates.n; i++) {
            const mk_u128_d cost = compute_cost(&card.declared_rates.v[i], w, r->ask.duration_sec);

            least = cost < least ? cost : least;
        }
    }
    mk_arena_done(&arena);
    return least;
}

/** Spends what the deposit lacks of l->cost. False: the budget does not have it. */
static bool rental_spend(struct lease *l, const struct mk_id *request)
{
    struct searcher_bot *b = l->rental->bot;
    const bool experiment = b->settings.rent_as_experiment;
    const evm_wei budget =
        experiment ? b->machine->last.budget.experiment : b->machine->last.budget.operating;

    l->spending = l->cost > l->deposit ? l->cost - l->deposit : 0;
    if (l->spending > budget)
        return searcher_trouble(b, "budget: %s wei, %s needed", SEARCHER_WEI(budget),
                                SEARCHER_WEI(l->spending));
    lattice_propose_value(&b->base, &l->spend, &searcher_spend_type,
                          &(struct searcher_spend){experiment, l->spending, *request});
    return true;
}

static struct mk_id rental_settlement(const struct searcher_bot *b,
                                      const struct mk_commit_ref *commit)
{
    const struct mk_evidence_pointer pointer = {mk_member_id_of(&b->stable_id), commit->surface,
                                                commit->index, commit->commit};

    return mk_hash_value("", NULL, &mk_evidence_pointer_type, &pointer);
}

static void rental_claim(struct lease *l)
{
    struct searcher_bot *b = l->rental->bot;
    struct mk_buf command = {0};

    l->until_ms = l->granted_ms + 1000ull * b->settings.rent_s;
    mk_host_log(b->base.host, "rented a machine for %s wei: grant %s", SEARCHER_WEI(l->cost),
                MK_HEX(&l->grant));
    if (l->rental->rail.file != NULL)
        searcher_rail_put_award(&l->rental->rail, &command, l->rental->market, &l->grant);
    mk_buf_printf(&command, "%s --grant %s", l->rental->login, MK_HEX(&l->grant));
    searcher_decider_run(b, l->decider, mk_buf_text(&command));
    mk_buf_done(&command);
    lattice_wake(&b->base);
}

static void rental_spent(struct lease *l)
{
    struct searcher_bot *b = l->rental->bot;

    if (l->spend.status != 0) {
        searcher_log_refusal(b, &l->spend, "Spend");
        l->phase = l->phase == LEASE_PAYING ? LEASE_GRANTED : LEASE_IDLE;
    } else if (l->phase == LEASE_PAYING) {
        l->deposit = l->deposit + l->spending - l->cost;
        l->phase = LEASE_IDLE;
        rental_claim(l);
    } else {
        l->deposit += l->spending;
        l->settlement = rental_settlement(b, &l->spend.commit);
        l->phase = LEASE_COVERED;
    }
}

static bool rental_lock_payment(struct lease *l)
{
    struct searcher_rail *rail = &l->rental->rail;
    const struct compute_limits limits = {{true, mk_max(LOCK_FACTOR * l->lowest_microusd, 1)},
                                          rail->name};

    if (!searcher_rail_lock(rail, &l->payment, limits.max_price.v))
        return false;
    l->settlement = l->payment.settlement;
    return compute_renter_limit(l->renter, &limits, false, NULL) == 0;
}

static bool rental_approve(void *owner, struct mk_id *io_settlement)
{
    struct lease *l = owner;
    const struct searcher_rental *r = l->rental;
    struct mk_id nonce; /* the request's id depends on this commit, so the commit cannot name it */
    mk_u128_d lowest;

    if (l->phase == LEASE_COVERED) {
        if (r->rail.file != NULL && !rental_lock_payment(l))
            return false;
        l->phase = LEASE_IDLE;
        *io_settlement = l->settlement;
        return true;
    }
    if (l->phase != LEASE_IDLE || !mk_host_leads(r->bot->base.host) || !mk_map_synced(r->cards) ||
        !searcher_price_get(r->bot->price, &l->price, PRICE_AGE_MS))
        return false;
    lowest = rental_cheapest_microusd(r);
    if (r->rail.file != NULL && lowest > UINT64_MAX / LOCK_FACTOR)
        return searcher_trouble(r->bot, "machine: no provider on the rail offers one");
    lowest = lowest != SEARCHER_SATURATED ? lowest : 0;
    l->lowest_microusd = (uint64_t)lowest;
    mk_entropy(r->client.loop, &nonce, sizeof nonce);
    l->cost = searcher_in_wei(lowest, SEARCHER_MICROUSD_DECIMALS, &l->price);
    if (rental_spend(l, &nonce))
        l->phase = LEASE_DEPOSITING;
    return false;
}

static void rental_settled(void *owner, int status, const struct compute_rental *rental,
                           const struct mk_fault *fault)
{
    struct lease *l = owner;
    struct searcher_bot *b = l->rental->bot;

    if (status != 0) {
        searcher_trouble(b, "machine: %s; it asks again", fault->text);
        return;
    }
    l->phase = LEASE_GRANTED;
    l->payment.settlement = MK_ZERO_ID;
    l->grant = rental->grant.request_id;
    l->cost = searcher_in_wei(rental->cost_microusd, SEARCHER_MICROUSD_DECIMALS, &l->price);
    l->granted_ms = searcher_now_ms(b);
    lattice_wake(&b->base);
}

static void rental_step_lease(struct searcher_rental *r, struct lease *l, bool wanted)
{
    const struct compute_renter_options options = {r->ask.duration_sec * (1000 / RENEW_PART),
                                                   rental_approve, rental_settled, l};

    if ((l->phase == LEASE_DEPOSITING || l->phase == LEASE_PAYING) && !l->spend.sending)
        rental_spent(l);
    if (l->phase == LEASE_GRANTED && lattice_due(&r->bot->base, &l->spend, l->granted_ms, 0))
        l->phase = rental_spend(l, &l->grant) ? LEASE_PAYING : LEASE_IDLE;
    if (l->decider->command != NULL && lattice_reached(&r->bot->base, l->until_ms))
        searcher_decider_run(r->bot, l->decider, NULL);
    if (wanted && l->renter == NULL)
        l->renter = compute_renter_open(&r->client, &r->ask, &options);
    if (!wanted) { /* the machine serves until its grant ends */
        compute_renter_close(l->renter);
        l->renter = NULL;
    }
}

void searcher_rental_step(struct searcher_rental *r)
{
    searcher_rail_step(&r->rail);
    for (unsigned i = 0; i < SEARCHER_MACHINES_MAX; i++)
        rental_step_lease(r, &r->leases[i], i < r->bot->load.machines);
}

/** A shell command of these words, which end with NULL; lent from a. */
static const char *rental_command(struct mk_arena *a, const char *const *words)
{
    struct mk_buf text = {0};

    mk_buf_put_str(&text, "exec");
    for (; *words != NULL; words++) {
        mk_buf_put_u8(&text, ' ');
        sources_put_shell_word(&text, *words);
    }
    return mk_arena_keep(a, &text).p;
}

static const char *rental_remote_command(struct searcher_bot *b)
{
    struct mk_arena *a = &b->base.arena;

    if (b->settings.remote.n > 0)
        return mk_arena_str(a, b->settings.remote).p;
    return rental_command(a, (const char *[]){"coalition", "searcher", "decide", "--policy",
                                              mk_arena_str(a, b->settings.policy).p, NULL});
}

int searcher_rental_open(struct searcher_bot *b, struct mk_fault *reterr)
{
    const char *market = searcher_path(b, b->settings.compute_file);
    const char *workload = searcher_path(b, b->settings.workload);
    const char *key = searcher_path(b, b->settings.renter_key);
    struct mk_arena *a = &b->base.arena;
    struct searcher_rental *r = b->rental = mk_arena_take(a, sizeof *r);
    struct mk_bytes file;
    int rv = coa_disk_read(b->base.loop, &file, workload, COA_FILE_MAX, a, reterr);

    r->bot = b;
    r->market = market;
    r->client = (struct compute_client){b->base.loop, .key = &r->key};
    r->ask = (struct compute_ask){.duration_sec = b->settings.rent_s,
                                  .patience_ms = b->settings.rent_patience_ms};
    r->login = rental_command(a, (const char *[]){b->program, "compute", "shell", market,
                                                  "--workload", workload, "--key", key, "-c",
                                                  rental_remote_command(b), NULL});
    for (unsigned i = 0; i < SEARCHER_MACHINES_MAX; i++)
        r->leases[i] = (struct lease){r, &b->remote[i]};
    if (rv == 0)
        rv = compute_workload_read(&r->ask, workload, file, a, reterr);
    if (rv == 0 && b->policy_fd >= 0 && b->settings.remote.n == 0)
        rv = mk_fault(
            reterr, MK_EINVALID,
            "this policy cannot move to a machine; set `remote` to the command that runs it there");
    if (rv == 0)
        rv = searcher_rail_open(&r->rail, b, reterr);
    if (rv == 0)
        rv = searcher_key_read(b->base.loop, &r->key, key, reterr);
    if (rv == 0)
        rv = searcher_file_bond(b->base.loop, mk_host_network(b->base.host), &r->client.bond,
                                market, "compute", reterr);
    return rv != 0 ? rv
                   : mk_map_open(r->client.bond, &r->cards, &compute_surfaces[COMPUTE_PROVIDERS],
                                 NULL, NULL);
}

void searcher_rental_close(struct searcher_rental *r)
{
    for (unsigned i = 0; i < SEARCHER_MACHINES_MAX; i++) {
        compute_renter_close(r->leases[i].renter);
        mk_process_close(&r->leases[i].payment.lock);
        searcher_decider_run(r->bot, r->leases[i].decider, NULL);
    }
    mk_process_close(&r->rail.refund);
    mk_map_close(r->cards);
    mk_bond_close(r->client.bond);
    mk_key_done(&r->key);
}
