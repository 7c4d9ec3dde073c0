/* liar.c - the liars of a process, their conversations, their rules, and what they keep. */
#include "liar.h"

#include "group/group_int.h"
#include "group/readers/serve_int.h"
#include "journal/page.h"
#include "net/inner.h"
#include "net/net_int.h"

#include <string.h>

#define LIAR_KEPT_MAX (48u << 20)
#define LIAR_KEPT_OVERHEAD 256u /* for the record that points to a copy */

struct mk_list liars = {&liars, &liars};

static size_t kept_bytes;

struct liar *liar_open(struct mk_group *g)
{
    struct liar *l = mk_alloc(sizeof *l);

    l->g = g;
    mk_list_init(&l->held);
    mk_list_add_tail(&liars, &l->node);
    return l;
}

void liar_close(struct liar *l)
{
    liar_take_plan(l, NULL, 0);
    sending_close(l);
    serving_close(l);
    for (struct samples *s = l->samples; s < l->samples + KINDS_MAX; s++) {
        liar_forget(&s->last);
        liar_forget(&s->old);
    }
    mk_list_del(&l->node);
    mk_free(l);
}

void liar_take_plan(struct liar *l, const struct plan *p, unsigned i)
{
    l->plan = p;
    l->i = i;
    for (size_t k = 0; k < PLAN_RULES_MAX; k++)
        mk_timer_stop(&l->floods[k].timer);
    for (size_t k = 0; p != NULL && k < p->n_rules; k++)
        l->random[k].state = plan_prng(p, p->rules[k].kind->name).s + i;
}

/* --- conversations ---------------------------------------------------------------------------- */

enum channel liar_channel(const struct mk_conv *c)
{
    const struct conv *conv = mk_container_of(c, struct conv, pub);

    if (conv->ended || mk_link_is_inner(c->link))
        return CHANNEL_OTHER;
    if (strcmp(conv->proto, "group") == 0)
        return CHANNEL_MEMBERS;
    if (strcmp(conv->proto, "snapshot") == 0)
        return conv->ours ? CHANNEL_WANTS : CHANNEL_CHUNKS;
    if (conv->ours || c->cbs == NULL)
        return CHANNEL_OTHER;
    if (strcmp(conv->proto, "exec") == 0)
        return CHANNEL_ANSWERS;
    /* The owner's request to drop segments has that protocol too, but never waits for room. */
    if (strcmp(conv->proto, MK_JOURNAL_PROTO) == 0 && c->cbs->writable != NULL)
        return CHANNEL_PAGES;
    return strcmp(conv->proto, "surface") == 0 ? CHANNEL_SURFACE : CHANNEL_OTHER;
}

static bool liar_has(const struct liar *l, const struct mk_conv *c, enum channel channel)
{
    const struct mk_group *g = l->g;

    switch (channel) {
    case CHANNEL_MEMBERS:
    case CHANNEL_CHUNKS:
        for (unsigned i = 0; i < g->members.n; i++)
            if (c->owner == g->members.v[i])
                return true;
        break;
    case CHANNEL_WANTS:
        return c->owner == g;
    case CHANNEL_ANSWERS:
        return serving_group(c) == g;
    case CHANNEL_SURFACE:
        return c->cbs == &mk_serve_reader_cbs &&
               ((const struct mk_serve_reader *)c->owner)->serve == g->serve;
    case CHANNEL_PAGES: /* the node serves those, so its first liar takes them all */
        return c->link->net == g->outer;
    case CHANNEL_OTHER:
        break;
    }
    return false;
}

struct liar *liar_of(const struct mk_conv *c)
{
    const enum channel channel = liar_channel(c);

    if (channel == CHANNEL_OTHER) /* a client may run on another thread */
        return NULL;
    mk_list_each_of (struct liar, l, &liars, node) {
        if (l->plan != NULL && liar_has(l, c, channel))
            return l;
    }
    return NULL;
}

/* --- rules ------------------------------------------------------------------------------------ */

bool liar_follows(const struct liar *l, const struct rule *r)
{
    uint64_t ms;

    return lies_elapsed_ms(l, &ms) && (r->by >> l->i & 1) != 0 && ms >= r->from_ms &&
           (r->phase_ms == 0 || (ms - r->from_ms) / r->phase_ms % 2 == 0);
}

const struct rule *liar_rule(const struct liar *l, const struct kind *kind)
{
    for (size_t i = l->plan->n_rules; i-- > 0;) {
        const struct rule *r = &l->plan->rules[i];

        if (r->kind == kind && r->action != ACTION_flood && liar_follows(l, r)) {
            lies_note_use(r);
            return r;
        }
    }
    return NULL;
}

struct alterer liar_alterer(struct liar *l, const struct rule *r, struct mk_arena *arena)
{
    return (struct alterer){l->g, &l->random[r - l->plan->rules], arena};
}

/* --- what they keep --------------------------------------------------------------------------- */

struct mk_bytes liar_keep(struct mk_bytes bytes)
{
    if (bytes.n == 0 || kept_bytes + bytes.n + LIAR_KEPT_OVERHEAD > LIAR_KEPT_MAX)
        return MK_BYTES(NULL, 0);
    kept_bytes += bytes.n + LIAR_KEPT_OVERHEAD;
    return MK_BYTES(mk_memdup(bytes.p, bytes.n), bytes.n);
}

void liar_forget(struct mk_bytes *io)
{
    kept_bytes -= io->n > 0 ? io->n + LIAR_KEPT_OVERHEAD : 0;
    mk_free((void *)(uintptr_t)io->p);
    *io = MK_BYTES(NULL, 0);
}

struct samples *liar_samples(struct liar *l, const struct kind *kind)
{
    return &l->samples[kind - kinds_at(0)];
}

/* The old one is replaced ever more rarely, so it is of any age. */
void liar_sample(struct samples *s, enum channel channel, struct mk_bytes bytes)
{
    if (s->n > 0 && (s->n & (s->n - 1)) == 0) {
        const struct mk_bytes older = s->old;

        s->old = s->last;
        s->last = older;
    }
    s->n++;
    s->channel = channel;
    liar_forget(&s->last);
    s->last = liar_keep(bytes);
}
