/* choose.c - decides which of a node's logs are forked (fork.h).
 *
 * Rotations leave several deployments of one component on a node. The newest that has a log here is
 * chosen, unless --component names another by its id. Retired ones count only with --retired. */
#include "fork/fork.h"
#include "node/node_guard.h"

#include <internal/fork.h>
#include <internal/skips.h>
#include <mosaik/text.h>

#include <string.h>

#define CHOOSE_PREFIX_MIN 8u /* hex digits of a deployment id */

struct fork_part *fork_chosen_from(struct fork_part *p)
{
    while (p != NULL && !p->chosen)
        p = p->next;
    return p;
}

struct fork_part *fork_chosen(const struct fork *f, const struct mk_id *stable_id)
{
    FORK_EACH_CHOSEN(p, f)
    {
        if (mk_id_eq(&p->component.reference.stable_id, stable_id))
            return p;
    }
    return NULL;
}

/* --- names ------------------------------------------------------------------------------------ */

static bool choose_is_deployment(const struct fork_part *p, const char *name)
{
    return strlen(name) >= CHOOSE_PREFIX_MIN &&
           mk_str_starts(mk_str_of(MK_HEX(&p->component.reference.deployment)), name);
}

static bool choose_is_named(const struct fork_part *p, const char *name)
{
    const struct mk_id *stable_id = &p->component.reference.stable_id;

    if (p->coalition != NULL) {
        const struct coa_organism_refs *members = &p->coalition->file.config.organisms;
        const size_t i = fork_member_index(p->coalition, stable_id);

        if (i < members->n && mk_str_is(members->v[i].role, name))
            return true;
    }
    return strcmp(p->name, name) == 0 || strcmp(MK_HEX(stable_id), name) == 0 ||
           choose_is_deployment(p, name);
}

static bool choose_any_name(const struct fork *f, const struct fork_part *p,
                            bool (*fits)(const struct fork_part *p, const char *name))
{
    for (unsigned i = 0; i < f->n_names; i++) {
        if (fits(p, f->names[i]))
            return true;
    }
    return false;
}

/* --- logs ------------------------------------------------------------------------------------- */

/** Why no copy of this service can be continued; NULL if one can. */
static const char *choose_obstacle(const struct coa_service *s)
{
    static const char *const lattice[] = {"zipnet", "unseal", "offer", "atelier", "relay", "tally"};
    static const char *const traders[] = {"bridge", "broker", "broker-worker", "searcher"};

    if (s->derive != NULL || s->succeeds_itself)
        return "its key is shared among the members, and one share cannot sign";
    for (size_t i = 0; i < MK_COUNT(lattice); i++) {
        if (strcmp(s->type, lattice[i]) == 0)
            return "a lattice's organisms name each other's ids and their members' key shares; "
                   "start a new one with `coalition lattice new`";
    }
    for (size_t i = 0; i < MK_COUNT(traders); i++) {
        if (strcmp(s->type, traders[i]) == 0)
            return "its keys and funds are bound to its deployment, so a copy could spend them "
                   "twice; start a new one";
    }
    return NULL;
}

static int choose_open_copy(struct fork *f, struct fork_part *p, struct mk_fault *reterr)
{
    const struct mk_reference *r = &p->component.reference;
    struct coa_start start = {.member = true};
    int rv;

    if (!p->component.is_module)
        return coa_copy_open_organism(f->from, &p->copy, p->component.organism, reterr);
    rv = coa_module_start(&start, &p->file.config, p->component.kind, &f->arena, reterr);
    return rv != 0 ? rv
                   : coa_copy_open(f->from, &p->copy, p->service, &start, &r->roster, &r->trust,
                                   reterr);
}

static void choose_warn_undecided(const struct fork_part *p)
{
    const json_t *run = mk_replay_undecided(p->copy.replay);
    struct mk_buf text = {0};

    if (run == NULL)
        return;
    mk_run_text(&text, run);
    complain(STATUS_DONE,
             "warning: %s: a run did not finish, and the log has not skipped it: %s. The fork "
             "leaves out the last %lld entries, from that one on. If a member has completed the "
             "run, they may have been acknowledged, so fork from that member's directory instead",
             p->name, mk_buf_text(&text), number_of(run, "left_out"));
    mk_buf_done(&text);
}

static void choose_replay(struct fork *f, struct fork_part *p)
{
    const struct mk_reference *r = &p->component.reference;
    struct mk_fault why = {{0}};
    int rv = MK_ENOTSUP;

    p->retired = generations_has_ended(&f->generations, &r->stable_id, &r->deployment);
    if (p->retired && !f->retired && !choose_any_name(f, p, choose_is_deployment))
        return;
    if (fork_code_open(f, p, &why) != 0) {
        rv = MK_ENOTSUP;
    } else if (p->service == NULL || p->service->machine == NULL) {
        mk_fault(&why, rv, "this program lacks its code; name its own with --program");
    } else if ((p->left_out = choose_obstacle(p->service)) != NULL) {
        return;
    } else if (r->has_version0) {
        complain(STATUS_DONE, "reading the log of %s (%.16s)", p->name, MK_HEX(&r->deployment));
        node_guard_begin_replay(&f->generations.node.rules, /* probe_all= */ true);
        rv = choose_open_copy(f, p, &why);
        node_guard_end_replay(mk_str_of(p->name));
    } else {
        rv = MK_ENOTFOUND;
    }
    if (rv == MK_ENOTFOUND) {
        p->left_out = "this host has no copy of it";
    } else if (rv != 0) {
        p->damage = why;
    } else {
        p->retired |= mk_replay_marker(p->copy.replay).n > 0;
        mk_replay_position(p->copy.replay, &p->index, &p->state);
        choose_warn_undecided(p);
        fork_code_choose(f, p);
    }
}

/* --- generations ------------------------------------------------------------------------------ */

/** Did a rotation put the later part in the place of the earlier one, perhaps through others? */
static bool choose_replaces(const struct fork *f, const struct fork_part *later,
                            const struct fork_part *earlier)
{
    const struct mk_id *wanted = &earlier->component.reference.stable_id;
    const struct mk_id *id = &later->component.reference.stable_id;

    for (size_t k = f->generations.n; k-- > 0 && !mk_id_eq(id, wanted);) {
        const struct rotation_components *all = &f->generations.v[k].manifest.components;

        for (size_t i = 0; i < all->n; i++) {
            if (mk_id_eq(&all->v[i].stable_id, id) && all->v[i].replaces.some) {
                id = &all->v[i].replaces.v;
                break;
            }
        }
    }
    return mk_id_eq(id, wanted);
}

/* A damaged log stays chosen, so that an older one is never forked in its place unnoticed. */
static void choose_one(struct fork *f, struct fork_part *p)
{
    const char *id =
        mk_arena_printf(&f->arena, "%.16s", MK_HEX(&p->component.reference.deployment));

    choose_replay(f, p);
    if (p->left_out != NULL)
        return;
    if (p->retired != f->retired && !choose_any_name(f, p, choose_is_deployment)) {
        p->left_out = mk_arena_printf(&f->arena, "it is %sretired; to fork it, add --component %s",
                                      p->retired ? "" : "not ", id);
        return;
    }
    FORK_EACH_CHOSEN(old, f)
    {
        if (!choose_replaces(f, p, old))
            continue;
        old->chosen = false;
        old->left_out = mk_arena_printf(&f->arena, "its successor %s is forked", id);
        coa_copy_close(&old->copy);
    }
    p->chosen = true;
}

/* --- the result ------------------------------------------------------------------------------- */

static int choose_explain(struct fork *f, const char *name)
{
    struct mk_buf all = {0};
    bool named = false;

    for (struct fork_part *p = f->parts; p != NULL; p = p->next) {
        if (name == NULL || choose_is_named(p, name)) {
            complain(STATUS_DONE, "%s is not forked: %s", p->name, p->left_out);
            named = true;
        }
        mk_buf_printf(&all, "%s%s", all.n > 0 ? ", " : "", p->name);
    }
    if (named || name == NULL) {
        mk_buf_done(&all);
        return complain(STATUS_CHECK, "%s: nothing was forked", f->words.v[0]);
    }
    return complain(STATUS_USAGE, "--component %s: this node is a member of %s", name,
                    all.n > 0 ? mk_arena_keep(&f->arena, &all).p : "nothing");
}

static int choose_check(struct fork *f)
{
    for (unsigned i = 0; i < f->n_names; i++) {
        bool found = false;

        FORK_EACH_CHOSEN(p, f)
        {
            found |= choose_is_named(p, f->names[i]);
        }
        if (!found)
            return choose_explain(f, f->names[i]);
    }
    FORK_EACH_CHOSEN(p, f)
    {
        if (p->damage.text[0] != '\0')
            return complain_from(STATUS_CHECK, &p->damage,
                                 "%s: %s; fork another host or a backup, or choose the other "
                                 "components with --component",
                                 p->name, p->damage.text);
    }
    return fork_chosen_from(f->parts) != NULL ? 0 : choose_explain(f, NULL);
}

static bool choose_lists(const struct fork_coalition *c, const struct fork_part *p)
{
    return fork_member_index(c, &p->component.reference.stable_id) < c->file.config.organisms.n;
}

/* Without a forked module, a coalition that ships some goes on, and can rotate to the new member.
 */
static void choose_coalitions(struct fork *f)
{
    FORK_EACH_CHOSEN(p, f)
    {
        struct fork_coalition *c = p->coalition;
        bool ships = false;

        for (unsigned kind = 0; c != NULL && kind < COA_MODULE_KINDS; kind++)
            ships |= c->ids.modules[kind].shipped;
        if (c != NULL && c->file.alone == NULL && c->file.lattice == NULL && !c->file.serialised)
            c->forked |= p->component.is_module || (!ships && choose_lists(c, p));
    }
    FORK_EACH_CHOSEN(p, f)
    {
        for (struct fork_coalition *c = f->coalitions; c != NULL; c = c->next) {
            if (c->forked && choose_lists(c, p))
                p->coalition = c;
        }
    }
}

int fork_choose(struct fork *f)
{
    int status;

    for (struct fork_part *p = f->parts; p != NULL; p = p->next) {
        if (f->n_names == 0 || choose_any_name(f, p, choose_is_named))
            choose_one(f, p);
        if (!p->chosen)
            coa_copy_close(&p->copy);
    }
    status = choose_check(f);
    if (status == 0)
        choose_coalitions(f);
    return status;
}
