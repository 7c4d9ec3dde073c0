/* make.c - our own quotes: one at a time, on a thread.
 *
 * Failure modes: the interface is not there, its quoting service does not answer, or somebody
 * else used our report directory: the asker is told why, and asks again later. */
#include "witness/witness_int.h"

#include <stdio.h>
#include <string.h>

const char *mk_quote_source_name(enum mk_quote_source s)
{
    static const char *const names[] = {"none", "configfs-tsm", "emulator"};

    return names[s];
}

/* On another thread: touches its own fields, and what nobody changes meanwhile. */
static void make_run(struct mk_work *work)
{
    struct making *m = mk_container_of(work, struct making, work);
    struct mk_witness *w = m->w;

    m->status = w->source == MK_SOURCE_EMULATOR
                    ? mk_emulator_quote(w->emulator, m->data, &m->quote, &m->fault)
                    : mk_tsm_quote(w->env, w->tsm_dir, m->entry, m->data, MK_QUOTE_MAX, &m->quote,
                                   &m->fault);
}

static void make_next(struct mk_witness *w);

static void make_done(struct mk_work *work)
{
    struct making *m = mk_container_of(work, struct making, work);
    struct mk_witness *w = m->w;
    struct mk_quote_order *o = m->of;

    m->of = NULL;
    w->n_made += m->status == 0;
    if (m->status != 0)
        mk_witness_fail(w, WITNESS_OTHER_STEP, "quoting: %.240s", m->fault.text);
    if (o != NULL)
        o->made(o, m->status, mk_buf_bytes(&m->quote), &m->fault);
    mk_buf_done(&m->quote);
    m->busy = false;
    make_next(w);
}

static void make_next(struct mk_witness *w)
{
    struct making *m = &w->making;
    struct mk_list *n;

    if (m->busy || (n = mk_list_pop(&w->to_make)) == NULL)
        return;
    w->n_to_make--;
    m->of = mk_container_of(n, struct mk_quote_order, node);
    m->w = w;
    m->busy = true;
    m->work = (struct mk_work){.run = make_run, .done = make_done};
    m->fault.text[0] = '\0';
    memcpy(m->data, m->of->data, sizeof m->data);
    snprintf(m->entry, sizeof m->entry, "mosaik-%.16s", MK_HEX(mk_net_self(w->net)));
    mk_work_start(w->env, &m->work);
}

void mk_witness_order(struct mk_witness *w, struct mk_quote_order *o)
{
    mk_list_add_tail(&w->to_make, &o->node);
    w->n_to_make++;
    make_next(w);
}

void mk_witness_cancel(struct mk_witness *w, struct mk_quote_order *o)
{
    if (!mk_list_empty(&o->node)) {
        mk_list_del(&o->node);
        w->n_to_make--;
    }
    if (w->making.of == o)
        w->making.of = NULL;
}

static void make_show(struct mk_quote_order *o, int status, struct mk_bytes quote,
                      const struct mk_fault *fault)
{
    mk_witness_exchange_made(mk_container_of(o, struct attested, order), status, quote,
                             fault->text);
}

void mk_witness_make_queue(struct attested *a)
{
    a->order.made = make_show;
    mk_witness_order(a->w, &a->order);
}

void mk_witness_make_forget(struct attested *a)
{
    mk_witness_cancel(a->w, &a->order);
}

void mk_witness_make_close(struct mk_witness *w)
{
    mk_work_cancel(&w->making.work);
    mk_buf_done(&w->making.quote);
    mk_free(w->tsm_dir);
}
