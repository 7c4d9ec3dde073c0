/* plan.c - see plan.h.
 *
 * Each kind is drawn by itself, and each seed has its own odds, so most seeds combine a few kinds.
 * With all at once, a liar would be no more than a host that is down. */
#include "plan.h"

#include "base/assert.h"

#include <string.h>

#define PLAN_FLOOD_PER_S 400u /* of one rule; it bounds a seed's cost */
#define PLAN_CHANGE_MS 2500u  /* by when a rule has begun */
#define PICK(r, ...) \
    ((const unsigned[]){__VA_ARGS__})[prng_below(r, MK_COUNT(((const unsigned[]){__VA_ARGS__})))]

#define ACTION_NAME(name) #name,
static const char *const action_names[] = {ACTIONS(ACTION_NAME)};

const struct host plan_plain_host = {.sync_us = 100, .distance_us = 250};

struct prng plan_prng(const struct plan *p, const char *name)
{
    const struct mk_id hash = mk_hash(MK_BYTES(name, strlen(name)));

    return prng_of(p->seed, mk_read_u64le(&(struct mk_reader){hash.b, sizeof hash.b}));
}

/* --- drawing ---------------------------------------------------------------------------------- */

/* Each doubling is about as likely as any other. */
static unsigned plan_spread(struct prng *r, unsigned least, unsigned most)
{
    unsigned doublings = 0, low;

    while (least << (doublings + 1) < most)
        doublings++;
    low = least << prng_below(r, doublings + 1);
    return low + (unsigned)prng_below(r, mk_min(low, most - low) + 1);
}

/* Most draws are from the ends of a range, since hosts that differ much find more. */
static struct host plan_draw_host(struct prng *r)
{
    struct host h = plan_plain_host;

    h.sync_us = prng_one_in(r, 2)   ? plan_spread(r, 100, 1000)
                : prng_one_in(r, 2) ? plan_spread(r, 1000, 100000)
                                    : plan_spread(r, 100000, 200000);
    if (prng_one_in(r, 4))
        h.entry_us = plan_spread(r, 20, 1000);
    if (prng_one_in(r, 4))
        h.kb_per_s = plan_spread(r, 500, 12500);
    h.distance_us = prng_one_in(r, 3) ? plan_spread(r, 1000, 75000) : plan_spread(r, 250, 1000);
    return h;
}

static unsigned plan_draw_honest(const struct plan *p, struct prng *r)
{
    for (;;) {
        const unsigned i = (unsigned)prng_below(r, p->n);

        if (!plan_is_liar(p, i))
            return i;
    }
}

static void plan_draw_hosts(struct plan *p)
{
    struct prng r = plan_prng(p, "hosts");

    while (plan_liars(p) < (p->n - 1) / 3)
        p->liars |= 1u << plan_draw_honest(p, &r);
    for (unsigned i = 0; i < p->n; i++)
        p->hosts[i] =
            plan_is_liar(p, i) && !prng_one_in(&r, 4) ? plan_plain_host : plan_draw_host(&r);
    p->has_acl = prng_one_in(&r, 2);
    p->entries = PICK(&r, 0, 256, 1024);
    if (prng_one_in(&r, 6)) {
        p->returning = plan_draw_honest(p, &r);
        p->state_kb = PICK(&r, 512, 768, 1024);
        p->hosts[p->returning].kb_per_s = p->state_kb / PICK(&r, 3, 4, 6);
    } else if (prng_one_in(&r, 8)) {
        p->stopping = plan_draw_honest(p, &r);
    }
}

static void plan_draw_amounts(struct rule *io, struct prng *r)
{
    io->variant = (unsigned)prng_below(r, 1u << 16);
    if (io->action == ACTION_flood) {
        io->ms = prng_one_in(r, 2) ? plan_spread(r, 4, 8) : plan_spread(r, 8, 320);
        io->n = PICK(r, 1, 1, 4, 16, 64);
        io->n = (unsigned)mk_min(io->n, io->ms * PLAN_FLOOD_PER_S / 1000);
    } else if (io->kind->family == FAMILY_REQUEST) {
        io->ms = plan_spread(r, 1, 500);
        io->n = PICK(r, 0, 0, 1, 4, 16);
    } else {
        io->ms = plan_spread(r, 10, 5000);
        io->n = PICK(r, 1, 2, 8);
    }
}

static void plan_add(struct plan *p, struct prng *r, const struct kind *kind, enum action action,
                     bool is_late)
{
    struct rule rule = {kind, action, p->liars};

    if (prng_one_in(r, 4) && (p->liars & (p->liars - 1)) != 0)
        rule.by &= prng_one_in(r, 2) ? p->liars - 1 : ~(p->liars - 1);
    if (is_late || prng_one_in(r, 4))
        rule.from_ms = (unsigned)prng_below(r, PLAN_CHANGE_MS);
    if (prng_one_in(r, 5))
        rule.phase_ms = plan_spread(r, 50, 3200);
    plan_draw_amounts(&rule, r);
    if (p->n_rules < PLAN_RULES_MAX)
        p->rules[p->n_rules++] = rule;
}

static enum action plan_draw_action(const struct kind *kind, struct prng *r)
{
    if (kind->family == FAMILY_REQUEST)
        return PICK(r, ACTION_serve, ACTION_refuse, ACTION_refuse, ACTION_pretend, ACTION_ignore,
                    ACTION_close);
    return PICK(r, ACTION_withhold, ACTION_withhold, ACTION_withhold, ACTION_delay, ACTION_delay,
                ACTION_repeat, ACTION_some, ACTION_some, ACTION_old, ACTION_alter, ACTION_alter);
}

/* The odds are "one in so many". The two smallest families get better ones. */
static void plan_draw_kind(struct plan *p, const struct kind *kind, unsigned odds,
                           unsigned flood_odds)
{
    struct prng r = plan_prng(p, kind->name);

    if (kind->family == FAMILY_HELD || kind->family == FAMILY_JOURNAL)
        return;
    if (kind->family != FAMILY_OWN && prng_one_in(&r, kind->family == FAMILY_REQUEST ? 2 : odds)) {
        plan_add(p, &r, kind, plan_draw_action(kind, &r), /* is_late= */ false);
        if (prng_one_in(&r, 6))
            plan_add(p, &r, kind, plan_draw_action(kind, &r), /* is_late= */ true);
    }
    if (kind->family != FAMILY_REQUEST &&
        prng_one_in(&r, kind->family == FAMILY_OWN ? 3 : flood_odds))
        plan_add(p, &r, kind, ACTION_flood, /* is_late= */ false);
}

/* These rules come last, so they count. Few lies about polls would otherwise be told. */
static void plan_draw_askers(struct plan *p)
{
    struct prng r = plan_prng(p, "polls");

    p->has_askers = true;
    p->is_paced = prng_one_in(&r, 2);
    if (!prng_one_in(&r, 4)) {
        plan_add(p, &r, kinds_named("request.Poll"), ACTION_serve, /* is_late= */ false);
        if (!prng_one_in(&r, 4))
            plan_add(p, &r, kinds_named("answer.Vouch"), ACTION_forge, /* is_late= */ false);
    }
    if (!prng_one_in(&r, 4))
        plan_add(p, &r, kinds_named("held.Hello"), PICK(&r, ACTION_refuse, ACTION_pretend),
                 /* is_late= */ false);
}

/* An outdated liar is shut out, so no honest host may be absent too. */
static void plan_draw_founding(struct plan *p)
{
    struct prng r = plan_prng(p, "founding");

    p->is_early = p->returning == PLAN_NOBODY && prng_one_in(&r, 5);
    if (!p->is_early)
        return;
    if (p->stopping == PLAN_NOBODY && prng_one_in(&r, 2))
        p->outdated = p->liars;
    if (p->n_rules < PLAN_RULES_MAX)
        p->rules[p->n_rules++] =
            (struct rule){kinds_named("own.Write"), ACTION_flood, p->liars, .ms = 20, .n = 1};
}

void plan_draw(struct plan *ret, unsigned n, unsigned seed)
{
    struct prng r;
    unsigned odds, flood_odds;

    *ret = (struct plan){seed, n, .returning = PLAN_NOBODY, .stopping = PLAN_NOBODY};
    plan_draw_hosts(ret);
    r = plan_prng(ret, "odds");
    odds = PICK(&r, 4, 6, 12);
    flood_odds = PICK(&r, 32, 128, 512);
    for (size_t i = 0; i < kinds_count(); i++)
        plan_draw_kind(ret, kinds_at(i), odds, flood_odds);
    if ((seed + 1) % 4 < 2)
        plan_draw_askers(ret);
    plan_draw_founding(ret);
}

void plan_draw_for_node(struct plan *ret, unsigned seed)
{
    struct prng r;

    plan_draw(ret, 4, seed);
    if (!ret->has_askers)
        plan_draw_askers(ret);
    r = plan_prng(ret, "journal.Page");
    if (!prng_one_in(&r, 4))
        plan_add(ret, &r, kinds_named("journal.Page"),
                 PICK(&r, ACTION_withhold, ACTION_delay, ACTION_old, ACTION_alter, ACTION_alter),
                 /* is_late= */ false);
    /* The rest describes a simulated run, and would only lengthen the plan's words. */
    ret->has_acl = ret->entries = ret->state_kb = ret->has_askers = ret->is_paced = 0;
    ret->is_early = ret->outdated = 0;
    ret->returning = ret->stopping = PLAN_NOBODY;
    for (unsigned i = 0; i < ret->n; i++)
        ret->hosts[i] = plan_plain_host;
}

/* --- as text ---------------------------------------------------------------------------------- */

struct plan_number {
    const char *name;
    size_t offset;
    unsigned usual; /* is left out */
};

static const struct plan_number plan_numbers[] = {
    {"seed", offsetof(struct plan, seed)},
    {"hosts", offsetof(struct plan, n)},
    {"liars", offsetof(struct plan, liars)},
    {"acl", offsetof(struct plan, has_acl)},
    {"entries", offsetof(struct plan, entries)},
    {"returning", offsetof(struct plan, returning), PLAN_NOBODY},
    {"state_kb", offsetof(struct plan, state_kb)},
    {"stopping", offsetof(struct plan, stopping), PLAN_NOBODY},
    {"askers", offsetof(struct plan, has_askers)},
    {"paced", offsetof(struct plan, is_paced)},
    {"early", offsetof(struct plan, is_early)},
    {"outdated", offsetof(struct plan, outdated)},
    {NULL},
};
static const struct plan_number host_numbers[] = {
    {"sync_us", offsetof(struct host, sync_us)},
    {"entry_us", offsetof(struct host, entry_us)},
    {"kb_per_s", offsetof(struct host, kb_per_s)},
    {"distance_us", offsetof(struct host, distance_us)},
    {NULL},
};
static const struct plan_number rule_numbers[] = {
    {"by", offsetof(struct rule, by)},
    {"from_ms", offsetof(struct rule, from_ms)},
    {"phase_ms", offsetof(struct rule, phase_ms)},
    {"ms", offsetof(struct rule, ms)},
    {"n", offsetof(struct rule, n)},
    {"variant", offsetof(struct rule, variant)},
    {NULL},
};

static void plan_print_numbers(struct mk_buf *out, const struct plan_number *numbers,
                               const void *of)
{
    for (const struct plan_number *x = numbers; x->name != NULL; x++) {
        const unsigned value = *(const unsigned *)((const char *)of + x->offset);

        if (value != x->usual)
            mk_buf_printf(out, ",%s=%u", x->name, value);
    }
}

const char *plan_action_name(enum action action)
{
    return action_names[action];
}

void plan_print(struct mk_buf *out, const struct plan *p)
{
    mk_buf_put_str(out, "plan");
    plan_print_numbers(out, plan_numbers, p);
    for (unsigned i = 0; i < p->n; i++) {
        if (memcmp(&p->hosts[i], &plan_plain_host, sizeof plan_plain_host) == 0)
            continue;
        mk_buf_printf(out, " host:%u", i);
        plan_print_numbers(out, host_numbers, &p->hosts[i]);
    }
    for (const struct rule *r = p->rules; r < p->rules + p->n_rules; r++) {
        mk_buf_printf(out, " %s:%s", r->kind->name, action_names[r->action]);
        plan_print_numbers(out, rule_numbers, r);
    }
}

static bool plan_parse_numbers(void *ret, const struct plan_number *numbers, char **rest)
{
    for (char *pair; (pair = strsep(rest, ",")) != NULL;) {
        const char *name = strsep(&pair, "=");
        const struct plan_number *x = numbers;
        uint64_t value;

        while (x->name != NULL && strcmp(x->name, name) != 0)
            x++;
        if (x->name == NULL || pair == NULL || mk_str_u64(&value, mk_str_of(pair), UINT32_MAX) != 0)
            return false;
        *(unsigned *)((char *)ret + x->offset) = (unsigned)value;
    }
    return true;
}

static bool plan_parse_word(struct plan *p, char *word)
{
    char *second = strsep(&word, ",");
    const char *first = strsep(&second, ":");
    struct rule rule = {kinds_named(first)};

    if (second == NULL)
        return strcmp(first, "plan") == 0 && plan_parse_numbers(p, plan_numbers, &word);
    if (strcmp(first, "host") == 0)
        return second[0] >= '0' && second[0] < '0' + (int)CLUSTER_MEMBERS_MAX &&
               plan_parse_numbers(&p->hosts[second[0] - '0'], host_numbers, &word);
    while (rule.action < MK_COUNT(action_names) && strcmp(action_names[rule.action], second) != 0)
        rule.action++;
    if (rule.kind == NULL || rule.action == MK_COUNT(action_names) ||
        p->n_rules == PLAN_RULES_MAX || !plan_parse_numbers(&rule, rule_numbers, &word))
        return false;
    p->rules[p->n_rules++] = rule;
    return true;
}

bool plan_parse(struct plan *ret, const char *words)
{
    char *copy = mk_strdup(words), *rest = copy;
    bool is_good = true;

    *ret = (struct plan){.returning = PLAN_NOBODY, .stopping = PLAN_NOBODY};
    for (size_t i = 0; i < MK_COUNT(ret->hosts); i++)
        ret->hosts[i] = plan_plain_host;
    for (char *word; is_good && (word = strsep(&rest, " \n")) != NULL;)
        is_good = word[0] == '\0' || plan_parse_word(ret, word);
    mk_free(copy);
    return is_good && ret->n >= 4 && ret->n <= CLUSTER_MEMBERS_MAX;
}
