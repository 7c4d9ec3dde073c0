/* writer.c - see writer.h. */
#include "chronicle/writer.h"

#include "chronicle/member.h"

#include <coalition/bind.h>
#include <mosaik/reference.h>
#include <mosaik/refusal.h>
#include <mosaik/values.h>

#define WRITER_TIMEOUT_MS 10000u
#define WRITER_OF(x) mk_container_of(x, struct chronicle_writer, exec)

/* --- the target ------------------------------------------------------------------------------- */

bool chronicle_target_of(struct chronicle_target *ret, const struct coa_coalition_file *f,
                         struct mk_arena *a)
{
    struct coa_coalition_ids ids;
    struct chronicle_target lent;

    if (f == NULL)
        return false;
    coa_coalition_derive(&f->config, &ids, NULL);
    if (coa_module_reference(f, &ids, COA_CHRONICLE, &lent.reference, a) != 0)
        return false;
    lent.coalition = ids.coalition_id;
    lent.module = ids.modules[COA_CHRONICLE].module_id;
    *ret = chronicle_target_copy(&lent, a);
    return true;
}

struct chronicle_target chronicle_target_copy(const struct chronicle_target *t, struct mk_arena *a)
{
    struct chronicle_target copy = *t;

    mk_reference_copy(&copy.reference, &t->reference, a);
    return copy;
}

/* --- appending -------------------------------------------------------------------------------- */

static void writer_end(struct chronicle_writer *w, int status, const struct mk_fault *fault)
{
    w->busy = false;
    mk_arena_done(&w->arena);
    w->done(w, status, fault != NULL ? fault->text : mk_strerror(status));
}

static void writer_appended(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault);

static void writer_send(struct chronicle_writer *w, struct chronicle_command command)
{
    int rv;

    w->fresh = command.tag == chronicle_command_AppendFresh;
    w->exec.cb = writer_appended;
    rv = mk_execute_value(w->bond, &w->exec, &chronicle_command_type, &command, MK_STEP_CERTIFIED,
                          WRITER_TIMEOUT_MS);
    if (rv != 0)
        writer_end(w, rv, NULL);
}

static void writer_sized(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                         const struct mk_fault *fault)
{
    struct chronicle_writer *w = WRITER_OF(x);

    if (status != 0)
        writer_end(w, status, fault);
    else if (w->key != NULL)
        writer_send(w, chronicle_fresh_command(&w->draft, outcome->answer, &w->module, w->key));
    else
        writer_send(w, chronicle_fresh_command_as(&w->draft, outcome->answer, &w->module,
                                                  mk_bond_network(w->bond)));
}

static void writer_appended(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    const struct chronicle_query size = {MK_STR("size")};
    struct chronicle_writer *w = WRITER_OF(x);

    (void)outcome;
    x->cb = writer_sized;
    if (status == MK_EREFUSED && mk_fault_is(fault, "author_nonce"))
        writer_end(w, 0, NULL);
    else if (status != MK_EREFUSED || w->fresh || !mk_fault_is(fault, CHRONICLE_RULE_REPLAY) ||
             mk_query(w->bond, x, mk_encode_in(&w->arena, &chronicle_query_type, &size),
                      MK_READ_LINEAR, WRITER_TIMEOUT_MS) != 0)
        writer_end(w, status, fault);
}

void chronicle_writer_append(struct chronicle_writer *w, const char *tag, struct mk_bytes payload,
                             uint64_t nonce, const struct mk_key *key)
{
    if (w->busy)
        return;
    w->busy = true;
    w->key = key;
    w->draft = (struct chronicle_draft){
        {chronicle_kind_Other, .u.other = {mk_arena_str(&w->arena, mk_str_of(tag))}},
        w->coalition,
        .payload = {mk_arena_copy(&w->arena, payload.p, payload.n), payload.n},
        .author_nonce = nonce};
    if (key != NULL)
        chronicle_draft_sign(&w->draft, &w->module, key);
    else
        chronicle_draft_sign_as(&w->draft, &w->module, mk_bond_network(w->bond));
    writer_send(w, (struct chronicle_command){chronicle_command_Append, .u.append = w->draft});
}

/* --- life cycle ------------------------------------------------------------------------------- */

int chronicle_writer_open(struct chronicle_writer *w, struct mk_host *h,
                          const struct chronicle_target *t, struct mk_fault *reterr)
{
    w->coalition = t->coalition;
    w->module = t->module;
    return mk_bond_open(mk_host_network(h), &w->bond, &t->reference, reterr);
}

void chronicle_writer_close(struct chronicle_writer *w)
{
    if (w->busy)
        mk_exec_abandon(&w->exec);
    mk_bond_close(w->bond);
    mk_arena_done(&w->arena);
    *w = (struct chronicle_writer){0};
}
