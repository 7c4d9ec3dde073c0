/* revision.c - see revision.h. */
#include "state/revision.h"

#include "base/protocol.h"
#include "state/closing.h"
#include "state/state_int.h"

#include <internal/checked.h>
#include <internal/code.h>
#include <internal/code_hooks.h>
#include <mosaik/cause.h>

#include <string.h>

/* The innermost machine of that name among m and those that it wraps; NULL: there is none. */
static struct mk_machine *revision_machine(struct mk_machine *m, struct mk_str name)
{
    struct mk_machine *found = NULL;

    MK_ASSERT(m != NULL);
    for (; m != NULL; m = m->inner)
        if (mk_str_is(name, m->ops->name))
            found = m;
    return found;
}

const struct mk_machine *mk_machine_innermost(const struct mk_machine *m)
{
    while (m->inner != NULL)
        m = m->inner;
    return m;
}

const struct mk_code_hooks *mk_machine_code_hooks(const struct mk_machine *m)
{
    const struct mk_file_hooks *files = mk_machine_innermost(m)->ops->file_hooks;

    return files != NULL ? files->code : NULL;
}

int mk_fault_lacks_code(struct mk_fault *ret, const char *subject, const struct mk_id *module,
                        const char *rest)
{
    static const char needs[] = " needs the WebAssembly module ";

    mk_fault_for(ret, MK_ENOTSUP, MK_CAUSE_LACKS_CODE, "%s%s%s, %s", subject, needs, MK_HEX(module),
                 rest);
    if (ret != NULL)
        mk_fault_mark(ret, strlen(subject) + strlen(needs), 2 * sizeof module->b);
    return MK_ENOTSUP;
}

struct mk_id mk_fault_lacked_module(const struct mk_fault *f)
{
    struct mk_id module;

    if (mk_fault_cause(f) != MK_CAUSE_LACKS_CODE || mk_id_unhex(&module, mk_fault_marked(f)) != 0)
        return MK_ZERO_ID;
    return module;
}

static struct mk_machine *revision_innermost(struct mk_machine *m)
{
    return (struct mk_machine *)(uintptr_t)mk_machine_innermost(m);
}

struct mk_machine *mk_state_own_machine(const struct mk_state *s)
{
    return revision_innermost(s->machine);
}

static int revision_unknown(struct mk_fault *reterr, const struct mk_machine *m,
                            const struct mk_revise *r)
{
    return mk_fault_for(
        reterr, MK_ENOTSUP, MK_CAUSE_LATER_REVISION,
        "the group works by revision %u of %.*s; " MK_PHRASE_KNOWS_REVISIONS " %u: upgrade it",
        r->revision, (int)r->machine.n, r->machine.p, m != NULL ? m->ops->revision : 0);
}

unsigned mk_revision_surfaces(const struct mk_machine *m)
{
    uint16_t revision = mk_machine_innermost(m)->revision;
    unsigned n = m->ops->n_surfaces;

    while (n > 0 && m->ops->surfaces[n - 1].since > revision)
        n--;
    return n;
}

static void revision_set(struct mk_state *s, struct mk_machine *m, uint16_t revision)
{
    m->revision = revision;
    s->surfaces.dormant = s->surfaces.n - mk_revision_surfaces(s->machine);
    mk_closing_follow_revision(s);
}

void mk_apply_set_revision(struct mk_apply *a, uint16_t revision)
{
    struct mk_state *s = a->s;

    MK_ASSERT(mk_machine_code_hooks(s->machine) != NULL);
    revision_set(s, revision_innermost(s->machine), revision);
    for (unsigned i = mk_surfaces_live(&s->surfaces); i < s->surfaces.n; i++)
        MK_ASSERT(s->surfaces.v[i].index == 0);
}

/* A build that lacks the revision can pass its entry if the upgrade is skipped. It may not have the
 * votes yet, so it abandons the run once. If the run comes back, or this member has completed it
 * before, the revision has begun. */
bool mk_run_pass_upgrade(struct mk_apply *a, const struct mk_fault *why)
{
    struct mk_attempt attempt;
    bool retries;

    if (!mk_run_enter(a, "upgrade", &attempt))
        return true;
    /* A later attempt may yet be skipped. Members say when their code has begun (code_in_force.h).
     */
    retries = mk_machine_code_hooks(a->s->machine) != NULL && attempt.id.attempt > 0 &&
              attempt.factor != 0;
    if ((attempt.factor == 1 || retries) && !a->s->only_replays)
        return mk_run_abandon_upgrade(a, why);
    mk_run_leave(a, /* expensive= */ false);
    return false;
}

static bool revision_passes_unknown(struct mk_state *s, const struct mk_machine *m,
                                    const struct mk_fault *why)
{
    if (m == NULL || m->inner != NULL || !mk_state_skips_inputs(s) || s->level < MK_PROTOCOL_SKIPS)
        return false;
    mk_apply_begin(&s->apply, s, s->index, NULL);
    return mk_run_pass_upgrade(&s->apply, why);
}

void mk_state_begin_trial(struct mk_state *s)
{
    s->is_trial = true;
    s->untrusted_log = false; /* no member states what it knows */
}

/* Only approvals begin such a machine's revisions. A wrapper's own still rise by these entries. */
static bool revision_applies_to_code(struct mk_state *s, struct mk_machine *m,
                                     const struct mk_revise *r, struct mk_applied *ret)
{
    const struct mk_code_hooks *hooks = mk_machine_code_hooks(s->machine);

    if (hooks == NULL || (m != NULL && m->inner != NULL))
        return false;
    if (m != NULL && s->is_trial) {
        mk_apply_begin(&s->apply, s, s->index, NULL);
        hooks->try_next(m, &s->apply);
        mk_arena_done(&s->apply.arena);
        ret->changed = s->apply.changed;
    }
    ret->refused = m == NULL || m->revision < r->revision;
    return true;
}

const struct mk_run_note *mk_state_abandoned_last(const struct mk_state *s)
{
    const struct mk_doubt *last = NULL;
    const struct mk_run_note *note;

    for (size_t i = 0; mk_state_doubt(s, i) != NULL; i++)
        last = mk_state_doubt(s, i);
    if (last == NULL || last->place.index != s->index || last->foreseen != 0)
        return NULL;
    note = mk_state_note(s, &last->place);
    return note != NULL && note->abandoned ? note : NULL;
}

static void revision_begin(struct mk_state *s, struct mk_machine *m, const struct mk_revise *r,
                           struct mk_applied *ret)
{
    struct mk_fault unknown;

    if (m == NULL || r->revision > m->ops->revision) {
        revision_unknown(&unknown, m, r);
        ret->refused = revision_passes_unknown(s, m, &unknown);
        if (!ret->refused) {
            s->beyond = unknown;
            ret->beyond = s->beyond.text;
        }
        return;
    }
    revision_set(s, m, r->revision);
    if (m->ops->revised == NULL)
        return;
    mk_apply_begin(&s->apply, s, s->index, NULL);
    m->ops->revised(m, &s->apply);
    mk_arena_done(&s->apply.arena);
    ret->changed = s->apply.changed;
    ret->refused = mk_run_was_skipped(&s->apply);
    if (ret->refused) {
        MK_ASSERT(!s->apply.mutated);
        revision_set(s, m, (uint16_t)(r->revision - 1));
    }
}

void mk_apply_revise(struct mk_state *s, const struct mk_revise *r, struct mk_applied *ret)
{
    struct mk_machine *m = revision_machine(s->machine, r->machine);

    ret->refused =
        s->level < MK_PROTOCOL_REVISIONS || mk_state_retired(s) ||
        r->revision != (m != NULL ? m->revision : 0) + 1 ||
        r->revision > mk_state_common_revision(s, r->machine) ||
        (m != NULL && m->inner == NULL && !mk_closing_allows(s, m->revision, r->revision));
    if (ret->refused || revision_applies_to_code(s, m, r, ret))
        return;
    revision_begin(s, m, r, ret);
    if (ret->refused) /* skipped; one member must not be able to repeat the upgrade */
        mk_statements_void(s, mk_claim_Knows);
    else
        mk_statements_note_upgrade(s);
}

uint16_t mk_revision_floor(const struct mk_machine *m)
{
    return (uint16_t)mk_min(m->ops->baseline, m->ops->revision);
}

bool mk_state_is_below_floor(const struct mk_state *s)
{
    bool is_below = s->level < MK_PROTOCOL_FLOOR;

    for (const struct mk_machine *m = s->machine; m != NULL; m = m->inner)
        is_below |= m->revision < mk_revision_floor(m);
    return is_below && !mk_state_retired(s);
}

void mk_revisions_snapshot(const struct mk_state *s, struct mk_buf *out)
{
    struct mk_revise v[MK_MACHINE_LAYERS_MAX];
    struct mk_revises all = {v, 0};
    const struct mk_machine *coded = s->adopter != NULL ? s->adopter : s->machine;
    const struct mk_code_hooks *hooks = mk_machine_code_hooks(coded);
    struct mk_buf code = {0}, part = {0};

    if (s->level < MK_PROTOCOL_REVISIONS)
        return;
    /* Revision 0 is left out, so a wrapper without rules of its own changes no hash. */
    for (const struct mk_machine *m = s->machine; m != NULL; m = m->inner) {
        if (m->revision == 0)
            continue;
        MK_ASSERT(all.n < MK_MACHINE_LAYERS_MAX);
        v[all.n++] = (struct mk_revise){mk_str_of(m->ops->name), m->revision};
    }
    if (hooks != NULL) {
        hooks->save(mk_machine_innermost(coded), &code);
        mk_put_varint(&part, code.n);
        mk_buf_put(&part, code.p, code.n);
    }
    mk_encode(&part, &mk_revises_type, &all);
    mk_put_varint(out, part.n);
    mk_buf_put(out, part.p, part.n);
    mk_buf_done(&code);
    mk_buf_done(&part);
}

/* Reads the revisions, and puts them in force if `take` is set. */
static int revision_read(struct mk_machine *top, struct mk_reader *in, bool take,
                         struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct mk_revises all = {0};
    const struct mk_code_hooks *hooks = mk_machine_code_hooks(top);
    const struct mk_bytes bytes = mk_read_stated(in, mk_read_varint(in));
    struct mk_reader part = {bytes.p, bytes.n};
    int rv = 0;

    if (hooks != NULL)
        rv = hooks->load(revision_innermost(top), mk_read_stated(&part, mk_read_varint(&part)),
                         take, reterr);
    if (rv == 0 && mk_decode(&all, &mk_revises_type, MK_BYTES(part.p, part.n), &arena, NULL) != 0)
        rv = mk_fault(reterr, MK_EMALFORMED, "snapshot: bad revisions");
    for (size_t i = 0; rv == 0 && i < all.n; i++) {
        struct mk_machine *m = revision_machine(top, all.v[i].machine);

        if (m == NULL || all.v[i].revision > m->ops->revision)
            rv = revision_unknown(reterr, m, &all.v[i]);
        else if (take)
            m->revision = all.v[i].revision;
    }
    mk_arena_done(&arena);
    return rv;
}

int mk_revisions_check(const struct mk_state *s, struct mk_reader in, struct mk_fault *reterr)
{
    return revision_read(s->machine, &in, /* take= */ false, reterr);
}

int mk_revisions_restore(struct mk_state *s, struct mk_reader *in, struct mk_fault *reterr)
{
    for (struct mk_machine *m = s->machine; m != NULL; m = m->inner)
        m->revision = 0;
    if (s->level < MK_PROTOCOL_SKIPS && mk_machine_code_hooks(s->machine) != NULL)
        return mk_fault(reterr, MK_EMALFORMED, "snapshot: its protocol has no modules");
    if (s->level < MK_PROTOCOL_REVISIONS)
        return 0;
    return revision_read(s->machine, in, /* take= */ true, reterr);
}
