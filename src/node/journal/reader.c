/* reader.c - opening a journal's reader, and the course of one read (mosaik/journal.h). */
#include "node/journal/reader.h"

#include "node/client/exec.h"
#include "node/client/interrupt.h"
#include "state/writes.h"

#include <string.h>

void mk_journal_wake(struct mk_journal_reader *r)
{
    if (r->user != NULL)
        mk_timer_start(r->env, &r->timer, mk_now(r->env));
}

/* The callback may close the reader. */
static void reader_answer(struct mk_journal_reader *r, int status,
                          const struct mk_journal_page *page, const struct mk_fault *fault)
{
    struct mk_journal_reading *user = r->user;

    mk_journal_hang_up(r);
    mk_timer_stop(&r->timer);
    r->user = NULL;
    user->cb(user, status, page, fault);
}

static void reader_give_page(struct mk_journal_reader *r)
{
    const struct mk_journal_record *all = (const void *)r->records.p;
    const size_t left = r->records.n / sizeof *all - r->n_given;
    struct mk_journal_page page = r->page;

    page.n = r->step.limit != 0 ? mk_min(left, r->step.limit) : left;
    page.records = page.n > 0 ? all + r->n_given : NULL;
    r->n_given += page.n;
    r->page.missing = r->page.resumes_ms = 0;
    r->has_page = page.n < left;
    if (r->has_page) {
        page.more = true;
        page.is_complete = false;
        memcpy(page.cursor, page.records[page.n - 1].cursor, sizeof page.cursor);
    }
    reader_answer(r, 0, &page, NULL);
}

static void reader_follow_bond(struct mk_journal_reader *r)
{
    const struct mk_bond *b = r->bond;

    r->anchor = (struct mk_reference){.stable_id = b->reference.stable_id,
                                      .content_hash = b->reference.content_hash,
                                      .deployment = b->component.deployment,
                                      .roster = b->component.roster,
                                      .acl = b->reference.acl,
                                      .trust = b->component.trust};
    mk_journal_list_hosts(r, mk_bond_newest_roster(b)->peers);
}

static int reader_proceed(struct mk_journal_reader *r, uint64_t *ret_ns, struct mk_fault *reterr)
{
    int rv;

    if (r->is_unbound)
        return mk_fault(reterr, MK_ECLOSED, "the bond has closed");
    if (r->bond != NULL && !r->bond->bound) {
        *ret_ns = mk_now(r->env) + 20 * MK_MS;
        mk_bond_why_unserved(r->bond, reterr);
        return mk_now(r->env) < r->deadline_ns ? 0 : MK_EUNREACHABLE;
    }
    if (r->awaits_successor) {
        *ret_ns = mk_now(r->env) + 20 * MK_MS;
        r->awaits_successor = mk_now(r->env) < r->deadline_ns;
        return r->awaits_successor
                   ? 0
                   : mk_fault(reterr, MK_ETIMEDOUT, "its successor has not begun yet; read again");
    }
    if (r->bond != NULL)
        reader_follow_bond(r);
    rv = mk_journal_find_present(r, reterr);
    *ret_ns = UINT64_MAX;
    return rv != 0 || !r->knows_present ? rv : mk_journal_ask_on(r, ret_ns, reterr);
}

static void reader_timer_cb(struct mk_timer *t)
{
    struct mk_journal_reader *r = mk_container_of(t, struct mk_journal_reader, timer);
    struct mk_fault fault = {{0}};
    uint64_t next_ns = UINT64_MAX;
    const int rv = r->has_page ? 0 : reader_proceed(r, &next_ns, &fault);

    if (rv != 0) {
        mk_fault_set_effect(&fault, MK_EFFECT_NONE);
        reader_answer(r, rv, NULL, &fault);
    } else if (r->has_page) {
        reader_give_page(r);
    } else if (next_ns != UINT64_MAX) {
        mk_timer_start(r->env, t, next_ns);
    }
}

int mk_journal_read(struct mk_journal_reader *r, struct mk_journal_reading *x,
                    const struct mk_journal_step *step)
{
    if (r->user != NULL)
        return MK_EEXISTS;
    r->user = x;
    r->step = *step;
    r->deadline_ns = mk_clock(r->env) + step->timeout_ms * MK_MS;
    mk_journal_begin_round(r);
    mk_journal_wake(r);
    return 0;
}

struct reader_waiter {
    struct mk_journal_reading reading;
    struct mk_wait wait;
    struct mk_journal_page *ret;
};

static void reader_waiter_cb(struct mk_journal_reading *x, int status,
                             const struct mk_journal_page *page, const struct mk_fault *fault)
{
    struct reader_waiter *w = mk_container_of(x, struct reader_waiter, reading);

    w->wait.done = true;
    w->wait.status = status;
    if (status != 0)
        w->wait.fault = *fault;
    else
        *w->ret = *page;
}

int mk_journal_read_wait(struct mk_journal_reader *r, struct mk_journal_page *ret,
                         const struct mk_journal_step *step, struct mk_fault *reterr)
{
    struct reader_waiter w = {{reader_waiter_cb}, .ret = ret};
    int rv = mk_journal_read(r, &w.reading, step);

    if (rv != 0)
        return mk_fault(reterr, rv, "another read of this journal is under way");
    while (!w.wait.done && rv == 0) {
        if (r->bond == NULL)
            (void)mk_loop_run_until(r->env, mk_wait_done, &w.wait, UINT32_MAX);
        else if (mk_wait_interrupted(r->bond->network, &w.wait, mk_max(step->timeout_ms, 1)))
            rv = mk_fault(reterr, MK_ECANCELED, "interrupted");
    }
    if (rv == 0 && w.wait.status != 0)
        return mk_fault_from(reterr, w.wait.status, &w.wait.fault, "%s", w.wait.fault.text);
    mk_journal_hang_up(r);
    mk_timer_stop(&r->timer);
    r->user = NULL;
    return rv;
}

const struct mk_fault *mk_journal_warning(const struct mk_journal_reader *r)
{
    return r->warning.text[0] != '\0' ? &r->warning : NULL;
}

/* --- opening ---------------------------------------------------------------------------------- */

static void reader_copy_request(struct mk_journal_reader *r, const struct mk_id *stable_id,
                                const struct mk_journal_request *request)
{
    if (request->surface != NULL)
        r->surface = (struct mk_opt_id){true, mk_surface_id(request->surface, stable_id)};
    if (request->key != NULL)
        r->key = (struct mk_opt_blob){true, mk_arena_bytes(&r->arena, *request->key)};
    if (request->host != NULL)
        r->only = (struct mk_opt_peer){true, *request->host};
    r->is_complete = request->complete;
    r->n_targets = request->complete ? request->n_surfaces : 0;
    r->targets = mk_arena_take(&r->arena, (r->n_targets + 1) * sizeof *r->targets);
    for (size_t i = 0; i < r->n_targets; i++) {
        r->targets[i] = (struct mk_journal_target){
            .of = r, request->surfaces[i], mk_surface_id(&request->surfaces[i], stable_id)};
        r->targets[i].spec.name = mk_arena_str(&r->arena, mk_str_of(request->surfaces[i].name)).p;
    }
}

int mk_reader_of_journal(struct mk_env *e, struct mk_journal_reader **ret,
                         const struct mk_id *stable_id, const struct mk_journal_request *request,
                         struct mk_fault *reterr)
{
    struct mk_journal_reader *r;
    struct mk_cursor after;

    if (!mk_cursor_parse(&after, mk_str_of(request->after != NULL ? request->after : "")))
        return mk_fault(reterr, MK_EINVALID, "that is no cursor; give one that a history printed");
    if (request->key != NULL && (request->surface == NULL || request->key->n > MK_KEY_MAX ||
                                 !mk_surface_keyed(request->surface->kind)))
        return mk_fault(reterr, MK_EINVALID, "a key needs a collection, and has at most %u bytes",
                        MK_KEY_MAX);
    r = mk_alloc(sizeof *r);
    r->env = e;
    r->timer.cb = reader_timer_cb;
    r->opened_ns = mk_now(e);
    r->check.receipts = mk_receipts_id(stable_id);
    r->check.is_selection = request->surface != NULL && !request->complete;
    r->check.at = after;
    r->place = after.place;
    r->knows_present = true;
    reader_copy_request(r, stable_id, request);
    *ret = r;
    return 0;
}

static void reader_leave_bond(struct mk_journal_reader *r)
{
    if (r->bond == NULL)
        return;
    mk_journal_hang_up(r);
    mk_journal_abandon_present(r);
    mk_list_del(&r->part.node);
    r->bond = NULL;
    r->is_unbound = true;
}

static void reader_bond_ended(struct mk_bond_part *p, int status, const struct mk_fault *fault)
{
    struct mk_journal_reader *r = mk_container_of(p, struct mk_journal_reader, part);

    reader_leave_bond(r);
    if (r->user != NULL)
        reader_answer(r, status != 0 ? status : MK_ECLOSED, NULL,
                      fault != NULL ? fault : &(struct mk_fault){"the bond has closed"});
}

static void reader_bond_moved(struct mk_bond_part *p)
{
    struct mk_journal_reader *r = mk_container_of(p, struct mk_journal_reader, part);

    mk_journal_hang_up(r);
    mk_journal_begin_round(r);
    r->awaits_successor = false;
    r->opened_ns = mk_now(r->env);
    mk_journal_forget_ends(r);
    mk_journal_wake(r);
}

int mk_journal_open(struct mk_bond *b, struct mk_journal_reader **ret,
                    const struct mk_journal_request *request, struct mk_fault *reterr)
{
    struct mk_journal_reader *r = NULL;
    int rv;

    if (request->complete && (request->n_surfaces == 0 || request->n_surfaces > MK_SURFACES_MAX))
        return mk_fault(reterr, MK_EINVALID, "`complete` needs the component's surfaces");
    rv = mk_reader_of_journal(b->network->env, &r, &b->reference.stable_id, request, reterr);
    if (r == NULL)
        return rv;
    r->bond = b;
    r->net = b->network->net;
    r->knows_present = !request->complete;
    r->part = (struct mk_bond_part){reader_bond_moved, reader_bond_ended, .follows_state = true};
    mk_list_add_tail(&b->parts, &r->part.node);
    *ret = r;
    return 0;
}

void mk_journal_close(struct mk_journal_reader *r)
{
    if (r == NULL)
        return;
    reader_leave_bond(r);
    mk_journal_hang_up(r);
    mk_timer_stop(&r->timer);
    if (r->close_folder != NULL)
        r->close_folder(r);
    mk_check_done(&r->check);
    mk_buf_done(&r->answer);
    mk_buf_done(&r->records);
    mk_arena_done(&r->answer_mem);
    mk_arena_done(&r->lineage_mem);
    mk_arena_done(&r->arena);
    mk_free(r);
}
