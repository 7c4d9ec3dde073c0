/* costs.c - see costs.h. */
#include "group/requests/costs.h"

#include "state/sessions.h"

#include <internal/checked.h>

#define COSTS_UNKNOWN_NS (120 * MK_MS) /* of a rule that has never run here */
#define COSTS_MARGIN_NS (12 * MK_MS)   /* of one that has not run lately */
/* Earlier runs count half after so much work of their rule, and after so much time. */
#define COSTS_HALF_WORK_NS (20 * MK_MS)
#define COSTS_HALF_LIFE_NS (2 * MK_S)

/* An entry's commands are read in place, since decoding would allocate for each entry. */
struct costs_cursor {
    struct mk_reader in;
    bool is_write;
    uint64_t left;
    uint64_t session, number, rule; /* of the present command */
};

static struct costs_cursor costs_open(struct mk_bytes entry)
{
    struct costs_cursor c = {{entry.p + 2, entry.n - 2}, entry.p[1] == mk_logged_Write, 1};

    if (c.is_write)
        c.left = mk_read_varint(&c.in);
    else
        (void)mk_read_bytes(&c.in, sizeof(struct mk_peer));
    return c;
}

static bool costs_next(struct costs_cursor *c)
{
    struct mk_bytes command;

    if (c->left == 0)
        return false;
    c->left--;
    c->session = mk_read_varint(&c->in);
    c->number = mk_read_varint(&c->in);
    if (c->is_write)
        (void)mk_read_varint(&c->in); /* its end */
    command = mk_read_stated(&c->in, mk_read_varint(&c->in));
    c->rule = mk_read_varint(&(struct mk_reader){command.p, command.n}) % MK_COSTS_RULES;
    return !c->in.failed;
}

/* The mean stays. */
static void costs_halve(struct mk_rule_cost *r, uint64_t times)
{
    for (; times > 0 && r->runs > 1; times--) {
        r->total_ns = r->total_ns / r->runs * (r->runs / 2);
        r->runs /= 2;
    }
}

static struct mk_rule_cost *costs_of(struct mk_costs *c, uint64_t rule, uint64_t now_ns)
{
    struct mk_rule_cost *r = &c->rules[rule];

    if (now_ns >= r->aged_ns + COSTS_HALF_LIFE_NS) {
        costs_halve(r, (now_ns - r->aged_ns) / COSTS_HALF_LIFE_NS);
        r->aged_ns = now_ns;
    }
    return r;
}

static uint64_t costs_sum_ns(struct mk_costs *c, struct mk_bytes entry, uint64_t now_ns,
                             bool with_margin)
{
    uint64_t ns = 1;

    for (struct costs_cursor at = costs_open(entry); costs_next(&at);) {
        const struct mk_rule_cost *r = costs_of(c, at.rule, now_ns);
        const uint64_t margin_ns = r->runs > 0 ? COSTS_MARGIN_NS : COSTS_UNKNOWN_NS;

        ns += (r->total_ns + (with_margin ? margin_ns : 0)) / mk_max(r->runs, 1);
    }
    return ns;
}

uint64_t mk_costs_estimate_ns(struct mk_costs *c, struct mk_bytes entry, uint64_t now_ns)
{
    return costs_sum_ns(c, entry, now_ns, /* with_margin= */ true);
}

uint64_t mk_costs_measured_ns(struct mk_costs *c, struct mk_bytes entry, uint64_t now_ns)
{
    return costs_sum_ns(c, entry, now_ns, /* with_margin= */ false);
}

/* Repeats are common while clients wait, and would make a slow rule look quick. */
static bool costs_has_run(const struct mk_applied *a, unsigned nth)
{
    if (a->kind == mk_logged_Execute)
        return a->outcome.n > 0 && !a->repeated;
    return nth < a->n_commands && a->commands[nth].receipt != 0 && !a->commands[nth].repeated;
}

void mk_costs_learn(struct mk_costs *c, struct mk_bytes entry, const struct mk_applied *a,
                    uint64_t took_ns, uint64_t now_ns)
{
    struct costs_cursor at;
    unsigned runs = 0;

    for (unsigned i = 0; i < mk_max(a->n_commands, 1); i++)
        runs += costs_has_run(a, i);
    if (runs == 0)
        return;
    took_ns /= runs;
    at = costs_open(entry);
    for (unsigned i = 0; costs_next(&at); i++) {
        struct mk_rule_cost *r = costs_of(c, at.rule, now_ns);

        if (!costs_has_run(a, i))
            continue;
        costs_halve(r, (r->total_ns + took_ns) / COSTS_HALF_WORK_NS);
        r->total_ns += took_ns;
        r->runs++;
    }
}

bool mk_costs_is_repeat(const struct mk_state *s, const struct mk_peer *sender,
                        struct mk_bytes entry)
{
    struct mk_bytes outcome;

    for (struct costs_cursor at = costs_open(entry); costs_next(&at);)
        if (mk_state_look(s, sender, at.session, at.number, &outcome) != MK_SESSION_REPEATED)
            return false;
    return true;
}
