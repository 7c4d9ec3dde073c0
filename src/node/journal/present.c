/* present.c - the newest versions that a complete history must reach (reader.h).
 *
 * Where a minority may lie, each comes from a certified barrier. The certificate of those barriers'
 * receipts then covers every command that was answered before. */
#include "node/journal/reader.h"

#include "node/client/exec.h"
#include "reader/newest.h"

#include <internal/cause.h>
#include <mosaik/consistency.h>
#include <mosaik/values.h>

static bool present_is_asked(const struct mk_journal_reader *r)
{
    for (size_t i = 0; i < r->n_targets; i++) {
        if (r->targets[i].is_asked)
            return true;
    }
    return false;
}

static void present_conclude(struct mk_journal_reader *r)
{
    const struct mk_certificate *receipts;

    r->knows_present = r->target_status == 0;
    r->target_deployment = r->bond->component.deployment;
    if (mk_reader_newest(r->bond->memory, &r->check.receipts, &receipts) == 0)
        r->target_receipts = receipts->head.index;
    mk_journal_note_progress(r);
    mk_journal_wake(r);
}

/* A committee refuses a surface that only a later revision has. */
static void present_cb(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                       const struct mk_fault *fault)
{
    struct mk_journal_target *t = mk_container_of(x, struct mk_journal_target, exec);
    struct mk_journal_reader *r = t->of;

    t->is_asked = false;
    if (status == 0 && outcome->commits.n == 1) {
        t->index = outcome->commits.v[0].index;
        t->commit =
            (struct mk_opt_id){mk_bond_tolerates_liars(r->bond), outcome->commits.v[0].commit};
    } else if (status == 0) {
        r->target_status =
            mk_fault(&r->target_fault, MK_ENOTSUP, "a member named no newest commit");
    } else if (status != MK_EREFUSED || mk_is_acl_refusal(status, fault)) {
        r->target_status = status;
        r->target_fault = *fault;
    }
    if (!present_is_asked(r))
        present_conclude(r);
}

int mk_journal_find_present(struct mk_journal_reader *r, struct mk_fault *reterr)
{
    const uint64_t left_ms = mk_sub_sat(r->deadline_ns, mk_now(r->env)) / MK_MS;
    int rv = r->target_status;

    if (r->knows_present || present_is_asked(r))
        return 0;
    r->target_status = 0;
    if (rv != 0)
        return mk_fault_from(reterr, rv, &r->target_fault,
                             "the committee must say where the history ends: %.300s",
                             r->target_fault.text);
    for (size_t i = 0; i < r->n_targets && rv == 0; i++) {
        struct mk_journal_target *t = &r->targets[i];

        t->exec.cb = present_cb;
        rv = mk_bond_ask_newest(r->bond, &t->exec, &t->spec, (uint32_t)mk_max(left_ms, 1));
        t->is_asked = rv == 0;
    }
    if (rv == 0)
        return 0;
    mk_journal_abandon_present(r);
    return mk_fault(reterr, rv, "the committee must say where the history ends: %s",
                    mk_strerror(rv));
}

void mk_journal_abandon_present(struct mk_journal_reader *r)
{
    for (size_t i = 0; i < r->n_targets; i++) {
        if (r->targets[i].is_asked)
            mk_exec_abandon(&r->targets[i].exec);
        r->targets[i].is_asked = false;
    }
}

void mk_journal_note_progress(struct mk_journal_reader *r)
{
    if (r->check.at.place.deployment == mk_short_id(&r->target_deployment))
        r->unread_receipts = mk_sub_sat(r->target_receipts, r->check.ends.receipts);
}

/* A predecessor's marker is a commit that its successor does not have, so a host could pass it off
 * as the successor's first. */
uint64_t mk_journal_shortfall(const struct mk_journal_reader *r)
{
    const struct mk_journal_check *c = &r->check;
    const struct mk_journal_place target = {mk_short_id(&r->target_deployment)};
    const bool is_before = mk_place_precedes(c->committees, c->at.place, target);
    uint64_t lacks;

    if (!r->is_complete || r->read_folder != NULL)
        return 0;
    lacks = is_before ? r->target_receipts : r->unread_receipts;
    for (size_t i = 0; i < r->n_targets; i++) {
        const struct mk_block_chain *chain = mk_chain_find(&c->ends, &r->targets[i].surface);
        const uint64_t marker =
            chain != NULL && is_before ? c->markers >> (chain - c->ends.v) & 1 : 0;

        lacks += mk_sub_sat(r->targets[i].index, chain != NULL ? chain->index - marker : 0);
        lacks += chain != NULL && r->targets[i].commit.some && marker == 0 && chain->index > 0 &&
                 chain->index == r->targets[i].index &&
                 !mk_id_eq(&chain->commit, &r->targets[i].commit.v);
    }
    return lacks;
}
