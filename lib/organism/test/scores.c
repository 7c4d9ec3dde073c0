/* scores.c - ordered maps: accounts by page, one owner's allowances, and a top ten. scores.py and
 * the crate's example are the same. */
#include <coalition/main.h>
#include <coalition/organism.h>

#define PAGE 10u

MK_OPTION_DECLARE(opt_text, mk_text)
MK_OPTION_DEFINE(opt_text, mk_text)
MK_SEQ_DECLARE(names, mk_text)
MK_SEQ_DEFINE(names, mk_text, PAGE, 0)

#define PAIR(F, S) F(S, mk_text, owner) F(S, mk_text, spender)
COA_STRUCT(pair, "Pair", PAIR)
#define RANK(F, S) F(S, mk_u64, balance) F(S, mk_text, name)
COA_STRUCT(rank, "Rank", RANK)

#define SET_BALANCE(F, S) F(S, mk_text, name) F(S, mk_u64, amount)
COA_STRUCT(set_balance, "SetBalance", SET_BALANCE)
#define APPROVE(F, S) F(S, mk_text, owner) F(S, mk_text, spender) F(S, mk_u64, amount)
COA_STRUCT(approve, "Approve", APPROVE)
#define OWNER(F, S) F(S, mk_text, owner)
COA_STRUCT(owner, "Owner", OWNER)
#define ACCOUNTS(F, S) F(S, mk_text, prefix) F(S, opt_text, after)
COA_STRUCT(accounts, "Accounts", ACCOUNTS)
#define BETWEEN(F, S) F(S, mk_u64, least) F(S, mk_u64, below)
COA_STRUCT(between, "Between", BETWEEN)

enum { BALANCES, ALLOWANCES, RANKING };
static const struct mk_surface_spec surfaces[] = {
    {MK_SURFACE_ORDERED, "balances", &mk_text_type, &mk_u64_type},
    {MK_SURFACE_ORDERED, "allowances", &pair_type, &mk_u64_type},
    {MK_SURFACE_ORDERED, "ranking", &rank_type, &mk_bool_type},
    /* No rule uses these two. Their marks are in the state's hash, which tests compare. */
    {MK_SURFACE_ORDERED, "pins", &mk_peer_type, &mk_u64_type, .closed = MK_CLOSED_OWN_KEY},
    {MK_SURFACE_ORDERED, "limits", &mk_text_type, &mk_u64_type, .closed = MK_CLOSED}};

static int scores_answer_ranks(struct coa_context *c, const struct mk_range *range)
{
    struct mk_range_cursor cursor = {0};
    struct mk_str page[PAGE];
    struct rank rank;
    size_t n = 0;

    while (coa_range_next(c, RANKING, range, &cursor, &rank, NULL))
        page[n++] = rank.name;
    return coa_answer(c, &(struct names){page, n});
}

/* Answers with the new top ten. */
static int scores_set_balance(struct coa_context *c, const void *input)
{
    const struct set_balance *in = input;
    uint64_t old;

    if (coa_get(c, BALANCES, &in->name, &old))
        coa_delete(c, RANKING, &(struct rank){old, in->name});
    coa_set(c, BALANCES, &in->name, &in->amount);
    coa_set(c, RANKING, &(struct rank){in->amount, in->name}, &(bool){true});
    return scores_answer_ranks(c, &(struct mk_range){.reverse = true, .limit = PAGE});
}

static int scores_approve(struct coa_context *c, const void *input)
{
    const struct approve *in = input;

    coa_set(c, ALLOWANCES, &(struct pair){in->owner, in->spender}, &in->amount);
    return 0;
}

static int scores_revoke(struct coa_context *c, const void *input)
{
    struct pair pair = {.owner = ((const struct owner *)input)->owner};
    struct mk_range_cursor cursor = {0};
    struct mk_range range = {0};

    coa_range_narrow(c, ALLOWANCES, &range, MK_RANGE_PREFIX, &pair, 1);
    while (coa_range_next(c, ALLOWANCES, &range, &cursor, &pair, NULL))
        coa_delete(c, ALLOWANCES, &pair);
    return 0;
}

static int scores_accounts(struct coa_context *c, const void *input)
{
    const struct accounts *in = input;
    struct mk_range range = {.limit = PAGE};
    struct mk_range_cursor cursor = {0};
    struct mk_str page[PAGE], name;
    size_t n = 0;

    coa_range_starts_with(c, BALANCES, &range, &in->prefix, 0);
    if (in->after.some)
        coa_range_narrow(c, BALANCES, &range, MK_RANGE_AFTER, &in->after.v, 0);
    while (coa_range_next(c, BALANCES, &range, &cursor, &name, NULL))
        page[n++] = name;
    return coa_answer(c, &(struct names){page, n});
}

static int scores_spenders(struct coa_context *c, const void *input)
{
    struct pair pair = {.owner = ((const struct owner *)input)->owner};
    struct mk_range range = {.limit = PAGE};
    struct mk_range_cursor cursor = {0};
    struct mk_str page[PAGE];
    size_t n = 0;

    coa_range_narrow(c, ALLOWANCES, &range, MK_RANGE_PREFIX, &pair, 1);
    while (coa_range_next(c, ALLOWANCES, &range, &cursor, &pair, NULL))
        page[n++] = pair.spender;
    return coa_answer(c, &(struct names){page, n});
}

static int scores_between(struct coa_context *c, const void *input)
{
    const struct between *in = input;
    struct mk_range range = {.limit = PAGE};

    coa_range_narrow(c, RANKING, &range, MK_RANGE_FROM, &(struct rank){.balance = in->least}, 1);
    coa_range_narrow(c, RANKING, &range, MK_RANGE_BEFORE, &(struct rank){.balance = in->below}, 1);
    return scores_answer_ranks(c, &range);
}

static const struct coa_handler commands[] = {
    {"SetBalance", &set_balance_type, &names_type, scores_set_balance},
    {"Approve", &approve_type, NULL, scores_approve},
    {"Revoke", &owner_type, NULL, scores_revoke}};
static const struct coa_handler queries[] = {
    {"Accounts", &accounts_type, &names_type, scores_accounts},
    {"Spenders", &owner_type, &names_type, scores_spenders},
    {"Between", &between_type, &names_type, scores_between}};
static const struct coa_organism scores = {
    .type = "scores", COA_SURFACES(surfaces), COA_COMMANDS(commands), COA_QUERIES(queries)};

/* A second organism, which observes the balances of the first. */
static int mirror_copy(struct coa_context *c, const void *balance)
{
    coa_set(c, BALANCES, c->source_key, balance);
    return 0;
}

static const struct coa_observed sources[] = {
    {"scores", {MK_SURFACE_ORDERED, "balances", &mk_text_type, &mk_u64_type}, mirror_copy}};
static const struct coa_organism mirror = {
    .type = "mirror", COA_SURFACES(surfaces), COA_QUERIES(queries), COA_SOURCES(sources)};

int main(int argc, char **argv)
{
    static const struct coa_service *services[3];

    if (coa_organism_define(&services[0], &scores, NULL) != 0 ||
        coa_organism_define(&services[1], &mirror, NULL) != 0)
        return 2;
    return coa_main(argc, argv, services, NULL);
}
