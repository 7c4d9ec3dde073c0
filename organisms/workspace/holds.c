/* holds.c - the rules of holds: all names or none, and no other member ends them. */
#include "workspace/state.h"

struct mk_cap workspace_holds_cap(const struct mk_surfaces *s)
{
    return (struct mk_cap){"holds", mk_map_count(s, WORKSPACE_HOLDS), WORKSPACE_HOLDS_MAX,
                           .remedy = "give holds back, or hold a folder instead of its files"};
}

static int holds_spell(struct mk_apply *a, struct mk_str *ret, struct workspace_names names)
{
    for (size_t i = 0; i < names.n; i++) {
        const char *rule = workspace_name_normal(&ret[i], names.v[i], mk_apply_arena(a));

        if (rule != NULL)
            return mk_refuse(a, "names: %s", rule);
    }
    return 0;
}

static int holds_admit(const struct workspace_machine *w, struct mk_apply *a,
                       const struct mk_str *names, size_t n)
{
    const struct workspace_entries all = workspace_entries_of(a, WORKSPACE_HOLDS);
    const struct mk_cap cap = workspace_holds_cap(mk_apply_surfaces(a));
    bool (*overlap)(struct mk_str, struct mk_str) =
        w->base.machine.revision >= 2 ? workspace_names_conflict : workspace_names_overlap;
    size_t own = 0, more = 0;

    for (const struct workspace_entry *e = all.v; e < all.v + all.n; e++) {
        const struct workspace_hold *hold = e->value;
        bool is_own = mk_peer_eq(&hold->holder, mk_apply_sender(a));

        own += is_own;
        for (size_t i = 0; i < n && !is_own; i++) {
            if (overlap(names[i], *(const struct mk_str *)e->key)) {
                mk_refuse(a, "held: another key holds what name %zu means", i + 1);
                return MK_ESTALE;
            }
        }
    }
    for (size_t i = 0; i < n; i++)
        more += mk_apply_get(a, WORKSPACE_HOLDS, &names[i]) == NULL;
    if (own + more > WORKSPACE_HOLDS_OF_KEY)
        return mk_refuse(a, "full: a key holds %u names at most; %s", WORKSPACE_HOLDS_OF_KEY,
                         cap.remedy);
    return more > 0 ? mk_cap_admit(a, &cap, mk_apply_sender(a), own, more) : 0;
}

int workspace_take(struct workspace_machine *w, struct mk_apply *a, const struct workspace_take *c)
{
    const uint64_t fence = society_next_seq(a, WORKSPACE_HOLDS), now_ms = mk_apply_time_ms(a);
    struct mk_str names[WORKSPACE_NAMES_MAX];
    int rv = holds_spell(a, names, c->names);

    if (rv == 0 && (c->until_ms <= now_ms || c->until_ms - now_ms > WORKSPACE_HOLD_MS))
        rv = mk_refuse(a, "until: a hold ends within the next nine hours of the committee's time");
    if (rv == 0)
        rv = holds_admit(w, a, names, c->names.n);
    for (size_t i = 0; i < c->names.n && rv == 0; i++) {
        const struct workspace_hold *was = mk_apply_get(a, WORKSPACE_HOLDS, &names[i]);
        const struct workspace_hold hold = {*mk_apply_sender(a), c->until_ms,
                                            was != NULL ? was->fence : fence};

        workspace_wake_at(w, a, hold.until_ms);
        rv = mk_apply_set(a, WORKSPACE_HOLDS, &names[i], &hold);
    }
    return rv;
}

int workspace_release(struct mk_apply *a, const struct workspace_release *c)
{
    const struct workspace_entries all = workspace_entries_of(a, WORKSPACE_HOLDS);
    struct mk_str names[WORKSPACE_NAMES_MAX];
    int rv = holds_spell(a, names, c->names);

    for (const struct workspace_entry *e = all.v; e < all.v + all.n && rv == 0; e++) {
        const struct workspace_hold *hold = e->value;
        bool named = false;

        for (size_t i = 0; i < c->names.n; i++)
            named |=
                mk_str_is(names[i], "**") || mk_str_eq(names[i], *(const struct mk_str *)e->key);
        if (named && mk_peer_eq(&hold->holder, mk_apply_sender(a)))
            rv = mk_apply_set(a, WORKSPACE_HOLDS, e->key, NULL);
    }
    return rv;
}

void workspace_expire_holds(struct workspace_machine *w, struct mk_apply *a,
                            const struct mk_peer *evicted)
{
    const struct workspace_entries all = workspace_entries_of(a, WORKSPACE_HOLDS);

    for (const struct workspace_entry *e = all.v; e < all.v + all.n; e++) {
        const struct workspace_lapse lapse = {*(const struct mk_str *)e->key,
                                              *(const struct workspace_hold *)e->value};

        workspace_wake_at(w, a, lapse.hold.until_ms);
        if (lapse.hold.until_ms <= mk_apply_time_ms(a) ||
            (evicted != NULL && mk_peer_eq(evicted, &lapse.hold.holder))) {
            mk_apply_set(a, WORKSPACE_HOLDS, e->key, NULL);
            mk_apply_append(a, WORKSPACE_LAPSES, &lapse);
        }
    }
}
