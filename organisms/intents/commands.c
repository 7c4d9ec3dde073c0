/* commands.c - `coalition intents`: what users and solvers say to a router. */
#include "evm/rpc.h"
#include "intents/internal.h"
#include "intents/targets.h"
#include "lattice/tool.h"
#include "kit/field_options.h"
#include "sources/ratio.h"
#include "web/text.h"

#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

#define OPEN_MS (10 * COA_MINUTE_MS)
#define FILL_MS (5 * COA_MINUTE_MS) /* after open_deadline; more than the longest lead takes */
#define POLL_MS 200u
#define LOOK_MS 3000u    /* for reading a past slot */
#define OUTCOME_SLOTS 8u /* that `legs` waits beyond the slot of a leg, without --timeout */

#define NAMED_TABLE(F, S) F(S, mk_id, intent)
MK_STRUCT_DECLARE(intents_named, NAMED_TABLE)
MK_STRUCT_DEFINE(intents_named, "IntentsNamed", NAMED_TABLE)
#define ORDERED_TABLE(F, S) \
    F(S, mk_id, intent)     \
    F(S, mk_blob, order)
MK_STRUCT_DECLARE(intents_ordered, ORDERED_TABLE)
MK_STRUCT_DEFINE(intents_ordered, "IntentsOrdered", ORDERED_TABLE)
#define LOCATED_TABLE(F, S)                                           \
    F(S, mk_text, lattice) /* its name; empty if the file has none */ \
    F(S, mk_member_id, member)                                        \
    F(S, mk_u64, slot)
MK_STRUCT_DECLARE(intents_located, LOCATED_TABLE)
MK_STRUCT_DEFINE(intents_located, "IntentsLocated", LOCATED_TABLE)
#define TRACED_TABLE(F, S) \
    F(S, mk_text, lattice) \
    F(S, mk_u64, slot)     \
    F(S, lattice_hash, tx) \
    F(S, mk_text, state)   \
    F(S, mk_text, reason)
MK_STRUCT_DECLARE(intents_traced, TRACED_TABLE)
MK_STRUCT_DEFINE(intents_traced, "IntentsTraced", TRACED_TABLE)

/* --- reading arguments ------------------------------------------------------------------------ */

/** Those that the router spans, or without its file those of the coalition. */
static struct coa_lattice_refs commands_lattices(const struct coa_tool *t,
                                                 const struct coa_organism_file *router)
{
    return router != NULL && router->config.lattices.n > 0 ? router->config.lattices
                                                           : t->coalition->config.lattices;
}

static int commands_read_lattice(struct coa_tool *t, struct mk_member_id *ret,
                                 struct coa_lattice_refs known, struct mk_str name)
{
    struct mk_id id = {{0}};
    bool found = mk_id_unhex(&id, name) == 0 || mk_unhex(&id, sizeof *ret, name.p, name.n) == 0;

    for (size_t i = 0; i < known.n && !found; i++) {
        id = known.v[i].stable_id;
        found = mk_str_eq(known.v[i].name, name);
    }
    *ret = mk_member_id_of(&id);
    return found ? 0
                 : coa_tool_misuse(
                       t, "the router spans no lattice \"%.*s\"; give its name or its stable id",
                       (int)name.n, name.p);
}

static int commands_read_legs(struct coa_tool *t, struct intents_terms *io,
                              struct coa_lattice_refs known)
{
    const unsigned n = coa_tool_count(t, "--leg");
    struct intents_leg *legs = mk_arena_take(&t->arena, n * sizeof *legs);
    struct mk_member_id *targets = mk_arena_take(&t->arena, n * sizeof *targets);
    size_t n_targets = 0;
    int status = n >= 1 && n <= INTENTS_LEGS_MAX
                     ? 0
                     : coa_tool_misuse(t, "--leg: give 1 to %u", INTENTS_LEGS_MAX);

    for (unsigned i = 0; status == 0 && i < n; i++) {
        const char *word = coa_tool_word(t, "--leg", i), *tx = strrchr(word, '=');
        size_t k = 0;

        if (tx == NULL || web_unhex(&legs[i].tx, mk_str_of(tx + 1), &t->arena) != 0)
            return coa_tool_misuse(t,
                                   "--leg: expected LATTICE=TX, with a signed transaction in hex");
        status = commands_read_lattice(t, &legs[i].target, known,
                                       (struct mk_str){word, (size_t)(tx - word)});
        while (k < n_targets && !intents_leg_is_for(&legs[i], &targets[k]))
            k++;
        if (k == n_targets)
            targets[n_targets++] = legs[i].target;
    }
    io->legs = (struct intents_legs){legs, n};
    io->intent.targets = (struct intents_targets){targets, n_targets};
    return status;
}

static int commands_read_limit(struct coa_tool *t, struct intents_limit *ret, const char *option)
{
    const char *word = coa_tool_word(t, option, 0),
               *point = word != NULL ? strchr(word, '.') : NULL;
    const size_t scale = point != NULL ? strlen(point + 1) : 0;

    *ret = (struct intents_limit){word != NULL, {.scale = (uint8_t)scale}};
    if (word != NULL && (scale > 18 || sources_decimal_exact(&ret->v.mantissa, mk_str_of(word),
                                                             (unsigned)scale) != NULL))
        return coa_tool_misuse(t, "%s: expected a price of up to 18 decimals, such as 1.085",
                               option);
    return 0;
}

static int commands_make(struct coa_tool *t, struct intents_signed *ret,
                         const struct coa_component *router)
{
    struct intents_intent *intent = &ret->terms.intent;
    struct evm_account account;
    coa_ms_d open_ms = OPEN_MS;
    const struct coa_tool_option options[] = {
        {"--for", &coa_ms_type, &open_ms}, {"--nonce", &mk_u64_type, &intent->nonce}, {0}};
    const char *rule;
    int status;

    mk_entropy(t->loop, &intent->nonce, sizeof intent->nonce);
    status = coa_tool_values(t, options);
    intent->open_deadline = mk_add_sat(mk_wall_ms(t->loop), open_ms);
    intent->fill_deadline = mk_add_sat(intent->open_deadline, FILL_MS);
    if (status == 0)
        status = commands_read_legs(t, &ret->terms, commands_lattices(t, router->organism));
    if (status == 0)
        status = commands_read_limit(t, &ret->terms.at_least, "--at-least");
    if (status == 0)
        status = commands_read_limit(t, &ret->terms.at_most, "--at-most");
    if (status == 0)
        status = evm_tool_account(t, "--account", &account);
    if (status != 0)
        return status;
    intents_sign(ret, &router->reference.stable_id, &account);
    mk_wipe(&account, sizeof account);
    /* A pool tells nobody that the router has passed an intent over. */
    rule = router->organism != NULL && router->organism->content != NULL
               ? intents_legs_rule(router->organism->content, &router->reference.stable_id, ret)
               : intents_signed_rule(&router->reference.stable_id, ret);
    return rule != NULL ? coa_tool_error(t, MK_EINVALID, "%s", rule) : 0;
}

static int commands_read_order(struct coa_tool *t, struct intents_signed *ret)
{
    static const char *const of_account[] = {"--leg", "--for", "--nonce", "--at-least",
                                             "--at-most"};
    struct mk_bytes hex, bytes = {0};
    struct mk_str order;
    int status = coa_tool_text(t, "--order", &hex);

    for (size_t i = 0; status == 0 && i < MK_COUNT(of_account); i++) {
        if (coa_tool_has(t, of_account[i]))
            status =
                coa_tool_misuse(t, "--order is signed already, so it takes no %s", of_account[i]);
    }
    if (status != 0)
        return status;
    order = web_unhex(&bytes, web_trim(hex), &t->arena) == 0 ? mk_bytes_str(bytes) : MK_STR("");
    if (!mk_str_skip(&order, INTENTS_SIGNED_PREFIX) ||
        mk_decode(ret, &intents_signed_type, mk_str_bytes(order), &t->arena, NULL) != 0)
        return coa_tool_misuse(t, "--order: expected the order that `intents sign` prints");
    return 0;
}

/* --- the commands ----------------------------------------------------------------------------- */

static int commands_sign(struct coa_tool *t)
{
    struct coa_component router = {0};
    struct intents_signed x = {0};
    struct mk_buf order = {0};
    int status = society_find(t, "intents", &router);

    if (status == 0)
        status = commands_make(t, &x, &router);
    if (status == 0)
        status = intents_targets_check(t, x.terms.legs);
    if (status != 0)
        return status;
    mk_buf_put_str(&order, INTENTS_SIGNED_PREFIX);
    mk_encode(&order, &intents_signed_type, &x);
    coa_tool_say(t, &intents_ordered_type,
                 &(struct intents_ordered){intents_terms_id(&router.reference.stable_id, &x.terms),
                                           mk_buf_bytes(&order)});
    mk_buf_done(&order);
    return 0;
}

static int commands_execute(struct coa_tool *t, const struct intents_command *c,
                            struct mk_id intent)
{
    struct mk_bond *bond = NULL;
    int status = society_bind_found(t, "intents", &bond);

    if (status == 0)
        status = span_tool_execute(t, bond, &intents_command_type, c, NULL);
    if (status == 0)
        coa_tool_say(t, &intents_named_type, &(struct intents_named){intent});
    return status;
}

static int commands_publish(struct coa_tool *t)
{
    struct intents_command c = {intents_command_PublishSigned};
    struct intents_signed x = {0};
    struct coa_component router = {0};
    int status = society_find(t, "intents", &router);

    if (status == 0)
        status =
            coa_tool_has(t, "--order") ? commands_read_order(t, &x) : commands_make(t, &x, &router);
    if (status == 0)
        status = intents_targets_check(t, x.terms.legs);
    c.u.publish_signed = x;
    return status != 0
               ? status
               : commands_execute(t, &c, intents_terms_id(&router.reference.stable_id, &x.terms));
}

static int commands_withdraw(struct coa_tool *t)
{
    struct intents_command c = {intents_command_Withdraw};
    const int status = coa_tool_value(t, "--intent", 0, &mk_id_type, &c.u.withdraw.id);

    return status != 0 ? status : commands_execute(t, &c, c.u.withdraw.id);
}

static int commands_quote(struct coa_tool *t)
{
    struct intents_command c = {intents_command_Quote};
    const struct coa_tool_option options[] = {{"--intent", &mk_id_type, &c.u.quote.intent},
                                              {"--amount", &mk_u128_type, &c.u.quote.amount},
                                              {0}};
    struct coa_component router = {0};
    int status = coa_tool_values(t, options);

    if (status == 0)
        status = society_find(t, "intents", &router);
    if (status == 0)
        status = commands_read_lattice(t, &c.u.quote.target, commands_lattices(t, router.organism),
                                       mk_str_of(coa_tool_word(t, "--target", 0)));
    return status != 0 ? status : commands_execute(t, &c, c.u.quote.intent);
}

static int commands_list(struct coa_tool *t)
{
    struct intents_query q = {intents_query_Open, .u.open = {MK_ZERO_ID}};
    struct intents_page page = {.n = 1};
    struct mk_bond *bond = NULL;
    int status = society_bind_found(t, "intents", &bond);

    while (status == 0 && page.n > 0) {
        status = coa_tool_query(t, bond, &intents_query_type, &q, &intents_page_type, &page);
        for (size_t i = 0; status == 0 && i < page.n; i++) {
            coa_tool_say(t, &intents_open_type, &page.v[i]);
            q.u.open.id = page.v[i].id;
        }
    }
    return status;
}

/** The router may not have seen an intent's pool yet, so an unknown one is waited for too. */
static int commands_await(struct coa_tool *t, struct mk_bond *bond, struct intents_slots *ret,
                          const struct intents_query *q)
{
    const struct mk_bytes query = mk_encode_in(&t->arena, &intents_query_type, q);
    struct mk_outcome outcome = {0};
    struct mk_fault fault;
    int rv;

    do {
        rv = mk_query_wait(bond, &outcome, query, MK_READ_LINEAR, coa_tool_left_ms(t), &t->arena,
                           &fault);
    } while ((rv == MK_EREFUSED || (rv == 0 && outcome.answer.n == 0)) &&
             coa_tool_left_ms(t) > 4 * POLL_MS && coa_tool_pause(t, POLL_MS));
    if (rv == 0 && outcome.answer.n == 0)
        rv = mk_fault(
            &fault, MK_ETIMEDOUT,
            "the intent is open: it waits for its window, its limit price, or room in each target");
    if (rv == 0)
        rv = mk_decode(ret, &intents_slots_type, outcome.answer, &t->arena, &fault);
    return coa_tool_fail(t, rv, &fault);
}

static int commands_locate(struct intents_trace *io, struct intents_slots *ret)
{
    struct intents_query q = {intents_query_Slots};
    struct coa_tool *t = io->tool;
    int status = coa_tool_value(t, "--intent", 0, &mk_id_type, &q.u.slots.id);

    if (status == 0)
        status = society_bind_found(t, "intents", &io->router);
    io->intent = q.u.slots.id;
    return status != 0 ? status : commands_await(t, io->router, ret, &q);
}

/* A slot that is still to come costs no time, since searchers wait for this command. */
static void commands_warn_of_losses(struct intents_trace x, struct society_at at)
{
    struct coa_tool *t = x.tool;
    const struct offer_content *offer;

    x.at = at;
    x.lattice = intents_target_file(t, &at.member, /* fetch= */ false);
    x.deadline_ns = mk_now(t->loop) + mk_min(LOOK_MS, coa_tool_left_ms(t)) * MK_MS;
    offer = intents_target_offer(x.lattice);
    if (offer == NULL || lattice_time_ms(&offer->clock, at.slot, 0) > mk_wall_ms(t->loop) ||
        intents_trace(&x, NULL) != 0)
        return;
    for (const struct intents_outcome *o = x.legs; o < x.legs + x.n_legs; o++) {
        if (o->state == INTENTS_LOST)
            coa_tool_note(t, "warning: the leg 0x%s for %s is lost: %s", MK_HEX(&o->tx),
                          x.lattice->config.name.p, o->reason.p);
    }
}

static int commands_where(struct coa_tool *t)
{
    struct intents_trace x = {t};
    struct intents_slots slots = {0};
    const int status = commands_locate(&x, &slots);

    for (size_t i = 0; status == 0 && i < slots.n; i++) {
        const struct coa_lattice_refs known = commands_lattices(t, t->organism);
        struct intents_located line = {MK_STR(""), slots.v[i].member, slots.v[i].slot};

        for (size_t k = 0; k < known.n; k++) {
            if (memcmp(&known.v[k].stable_id, &line.member, sizeof line.member) == 0)
                line.lattice = known.v[k].name;
        }
        coa_tool_say(t, &intents_located_type, &line);
    }
    for (size_t i = 0; status == 0 && i < slots.n; i++)
        commands_warn_of_losses(x, slots.v[i]);
    return status;
}

/** Prints the legs of one lattice, and counts them by their state. */
static int commands_print_legs(struct intents_trace x, struct society_at at, unsigned *io_counts)
{
    static const char *const states[] = {"pending", "landed", "lost"};
    struct coa_tool *t = x.tool;
    const struct offer_content *offer;
    struct mk_fault fault;
    uint64_t ahead;
    uint32_t wait_ms;
    int rv;

    x.at = at;
    x.lattice = intents_target_file(t, &at.member, /* fetch= */ true);
    offer = intents_target_offer(x.lattice);
    if (offer == NULL)
        return coa_tool_error(
            t, MK_EINVALID,
            "give a coalition file that states the `config` or the `operator` of the lattice %s",
            MK_HEX(&at.member));
    ahead = mk_sub_sat(at.slot, lattice_slot_at(&offer->clock, mk_wall_ms(t->loop), 0));
    wait_ms = lattice_tool_patience_ms(t, &offer->clock,
                                       (unsigned)mk_min(ahead, INTENTS_LEAD_MAX) + OUTCOME_SLOTS);
    /* A lattice that has used up --timeout must not hide what became of the other legs. */
    x.deadline_ns = mk_now(t->loop) + mk_max(wait_ms, LOOK_MS) * MK_MS;
    if (ahead > 0 && !t->json)
        coa_tool_note(t, "waiting for slot %" PRIu64 " of %s", at.slot, x.lattice->config.name.p);
    rv = intents_trace(&x, &fault);
    for (size_t i = 0; i < x.n_legs; i++) {
        const struct intents_outcome *o = &x.legs[i];

        coa_tool_say(t, &intents_traced_type,
                     &(struct intents_traced){x.lattice->config.name, o->slot, o->tx,
                                              mk_str_of(states[o->state]), o->reason});
        io_counts[o->state]++;
    }
    return coa_tool_fail(t, rv, &fault);
}

static int commands_legs(struct coa_tool *t)
{
    struct intents_trace x = {t, .waits = true};
    struct intents_slots slots = {0};
    unsigned counts[INTENTS_LOST + 1] = {0};
    int status = commands_locate(&x, &slots);

    t->reports = true;
    if (status != 0)
        return status;
    for (size_t i = 0; i < slots.n; i++) {
        const int failed = commands_print_legs(x, slots.v[i], counts);

        status = status != 0 ? status : failed;
    }
    if (counts[INTENTS_LOST] > 0)
        return coa_tool_error(
            t, MK_EREFUSED,
            "a lost leg is not sent again; remove the cause and publish it in a new intent");
    if (counts[INTENTS_PENDING] > 0)
        return coa_tool_error(t, MK_ETIMEDOUT, "a leg is still pending; ask again later");
    return status;
}

static const char *const options[] = {
    "--account: The user's account file, which must also have signed each leg",
    "--leg: A lattice's name or stable id, then = and a signed transaction in hex",
    "--at-least: Route it only while the router's price is this or more",
    "--at-most: Route it only while the router's price is this or less",
    "--for: How long it may wait to be routed (default: 10m)",
    "--nonce: Distinguishes otherwise equal intents (default: random)",
    "--order: An intent that is signed already, in hex; - is standard input",
    "--intent: The intent's id",
    "--target: The lattice that would fill it, by name or stable id",
    "--amount: What the solver would deliver",
    NULL,
};

#define TERMS "[--at-least PRICE] [--at-most PRICE] [--for DURATION] [--nonce N]"

const struct coa_command intents_commands[] = {
    {"intents sign", "COALITION [ROLE] --account ACCOUNT --leg LEG... " TERMS " [--expect HEX]",
     "Sign an intent with legs, and print it as an order.\nSend that anonymously with `coalition "
     "lattice send FILE ORDER --raw`.",
     "intent, order", commands_sign, options, true},
    {"intents publish", "COALITION [ROLE] (--account ACCOUNT | --order HEX) [--leg LEG...] " TERMS,
     "Submit an intent with legs to the router.", "intent", commands_publish, options},
    {"intents where", "COALITION [ROLE] --intent ID",
     "Wait until an intent is routed, and print a line for each of its slots.\nAfter a slot has "
     "passed, it warns of lost legs.",
     "lattice, member, slot", commands_where, options},
    {"intents legs", "COALITION [ROLE] --intent ID",
     "Wait until each leg has landed or is lost, and print why.\nThe exit status is 1 if one is "
     "lost, and 3 if one is still pending. Without --timeout it waits 8 slots beyond the leg's.",
     "lattice, slot, tx, state, reason", commands_legs, options},
    {"intents list", "COALITION [ROLE]", "Print a line for each open intent.", "id, intent, seen",
     commands_list},
    {"intents quote", "COALITION [ROLE] --intent ID --target LATTICE --amount N --key FILE",
     "Offer to fill an intent that has no legs.", "intent", commands_quote, options},
    {"intents withdraw", "COALITION [ROLE] --intent ID --key FILE",
     "Withdraw an open intent.\n"
     "The key is the one that published it, or the operator's.",
     "intent", commands_withdraw, options},
    {0},
};
