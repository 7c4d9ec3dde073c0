/* command_promote.c - `searcher promote`: the operator's side of succession.c. It signs the order,
 * waits until the bot has published it, and retires the old deployment. Run again, it resumes. */
#include "lattice/commands.h"
#include "searcher/commands.h"

#include <mosaik/files.h>

#include <inttypes.h>

#define RETIRE_MS 30000u
#define SPARE_SLOTS 16u /* it waits twice the probation, and these */

struct promotion {
    struct coa_tool *tool;
    struct mk_env *loop;
    struct mk_key key;
    struct mk_str name;
    struct searcher_home *home; /* whose settings the present deployment has */
    struct searcher_home candidate;
    struct mk_deployment present, next;
    const char *order_path;
    bool ordered;
    struct mk_bond *bond;
    struct mk_fault fault;
};

static int promote_read_candidate(struct promotion *p)
{
    const struct searcher_home *h = p->home;
    struct mk_arena *a = &p->tool->arena;
    int rv;

    if (h->settings.candidate.n == 0)
        return mk_fault(
            &p->fault, MK_EINVALID,
            "the settings in %s name no `candidate`; `coalition searcher candidate` makes one",
            h->folder);
    rv = searcher_home_read(p->loop, &p->candidate,
                            mk_files_join(a, h->folder, h->settings.candidate), &p->fault);
    if (rv != 0)
        return rv;
    p->order_path = mk_files_join(a, h->folder, MK_STR(SEARCHER_PROMOTION_FILE));
    rv = searcher_record_read(p->loop, &p->next, p->order_path, a, &p->fault);
    p->ordered = rv == 0;
    if (p->ordered && p->next.version <= p->present.version)
        return mk_fault(&p->fault, MK_EINVALID, "%s is of an earlier succession", p->order_path);
    return rv == MK_ENOTFOUND ? 0 : rv;
}

/** Follows earlier successions to the last directory that names a candidate. */
static int promote_find_present(struct promotion *p)
{
    struct mk_arena *a = &p->tool->arena;
    int rv = searcher_record_read(p->loop, &p->present,
                                  mk_files_join(a, p->home->folder, MK_STR(SEARCHER_RECORD_FILE)),
                                  a, &p->fault);

    if (rv == 0 && p->present.addresses.n == 0)
        rv = mk_fault(&p->fault, MK_EINVALID, SEARCHER_RECORD_FILE " has no address");
    while (rv == 0 && (rv = promote_read_candidate(p)) == 0 && p->ordered &&
           p->candidate.settings.candidate.n > 0) {
        searcher_home_done(p->home);
        *p->home = p->candidate;
        p->candidate = (struct searcher_home){0};
        p->present = p->next;
    }
    return rv;
}

static int promote_bind(struct promotion *p)
{
    const struct lattice_source source = {p->present.stable_id, p->present.deployment, p->key.peer};
    int rv = mk_network_hint(p->tool->network, p->present.addresses.v[0], &p->fault);

    if (rv == 0)
        rv = lattice_source_bond(p->tool->network, &p->bond, &source, "searcher", &p->fault);
    return rv != 0 ? rv : mk_bond_wait(p->bond, coa_tool_left_ms(p->tool), &p->fault);
}

static int promote_order(struct promotion *p)
{
    struct searcher_summary s = {0};
    const int status = searcher_tool_summary(p->tool, p->bond, &s);

    if (status != 0)
        return status;
    if ((s.experiment.verdict.tag != agent_verdict_Adopt ||
         !mk_id_eq(&s.experiment.candidate, &p->candidate.ids.organism_id)) &&
        !coa_tool_has(p->tool, "--force"))
        return coa_tool_error(
            p->tool, MK_EREFUSED,
            "the last experiment has not adopted this candidate; wait for one, or give --force");
    p->next = p->present;
    searcher_record_advance(&p->next, p->name, &p->candidate);
    return coa_tool_fail(
        p->tool, searcher_record_write(p->loop, &p->next, &p->key, p->order_path, &p->fault),
        &p->fault);
}

static bool promote_is_published(void *promotion)
{
    const struct promotion *p = promotion;
    struct mk_bond_status status;

    mk_bond_status(p->bond, &status);
    return mk_id_eq(&status.deployment, &p->next.deployment);
}

static int promote_retire(struct promotion *p)
{
    const struct mk_retirement_marker marker = searcher_record_rotation(&p->next);
    const uint32_t probation = p->home->settings.probation_slots;
    const struct coa_lattice_file *l;
    const struct offer_content *offer;
    const int rv =
        searcher_find_lattice(&l, &p->candidate.coalition, p->candidate.content, &p->fault);

    if (rv != 0)
        return rv;
    offer = l->organisms[LATTICE_OFFER]->content;
    coa_tool_note(p->tool, "waiting until the successor has run for %u slots", probation);
    if (!mk_loop_run_until(
            p->loop, promote_is_published, p,
            lattice_tool_patience_ms(p->tool, &offer->clock, 2 * probation + SPARE_SLOTS)))
        return mk_fault(&p->fault, MK_ETIMEDOUT,
                        "the successor has not finished; see the bot's log, then run this again, "
                        "or remove %s and restart the bot",
                        p->order_path);
    return mk_node_retire(p->tool->network, p->present.addresses.v[0], &p->present.deployment,
                          &marker, &(struct mk_signers){&p->key, 1}, RETIRE_MS, &p->fault);
}

static int promote_run(struct coa_tool *t, struct searcher_home *h)
{
    struct promotion p = {t, t->loop, .name = mk_arena_str(&t->arena, h->organism.config.name),
                          .home = h};
    int status = searcher_tool_operator(t, &p.key, h);

    if (status == 0)
        status = coa_tool_coalition(t, mk_arena_str(&t->arena, mk_str_of(h->coalition_path)).p);
    if (status == 0)
        status = coa_tool_fail(t, promote_find_present(&p), &p.fault);
    if (status == 0)
        status = coa_tool_fail(t, promote_bind(&p), &p.fault);
    if (status == 0 && !p.ordered)
        status = promote_order(&p);
    if (status == 0)
        status = coa_tool_fail(t, promote_retire(&p), &p.fault);
    if (status == 0)
        coa_tool_print(t,
                       t->json ? "{\"deployment\":\"%s\",\"version\":%" PRIu64 "}"
                               : "deployment %s, version %" PRIu64
                                 ", has taken over; stop the candidate, but keep its directory",
                       MK_HEX(&p.next.deployment), p.next.version);
    mk_bond_close(p.bond);
    searcher_home_done(&p.candidate);
    mk_key_done(&p.key);
    return status;
}

int searcher_command_promote(struct coa_tool *t)
{
    return searcher_tool_at_home(t, promote_run);
}
