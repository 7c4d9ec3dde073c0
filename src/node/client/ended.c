/* ended.c - see ended.h. */
#include "node/client/ended.h"

#include "node/client/history.h"

#include <internal/following.h>

#define ENDED_SOURCES 4u
#define ENDED_PATIENCE_NS (2 * MK_S)

struct mk_bond_ended {
    struct ended_source {
        struct mk_history_download download;
        struct mk_bond *bond;
        uint64_t until_ns;
    } sources[ENDED_SOURCES];
    const struct mk_tombstone *first, *newest;
    size_t n_verified;
    struct mk_trust trust;
    struct mk_fault text;
    struct mk_arena arena;
};

static struct mk_bond_ended *ended_of(struct mk_bond *b)
{
    if (b->ended == NULL)
        b->ended = mk_alloc(sizeof *b->ended);
    return b->ended;
}

static void ended_explain(struct mk_bond_ended *x)
{
    const struct mk_opt_component_ref *next = &x->newest->marker.replacement;

    if (!next->some)
        mk_fault(&x->text, 0, "retired without a replacement");
    else if (next->v.coalition.some)
        mk_fault(&x->text, 0, "retired; the coalition's fingerprint is now %s; " MK_ADVICE_FOLLOW,
                 MK_HEX(&next->v.coalition.v));
    else
        mk_fault(&x->text, 0, "retired, replacement %s; " MK_ADVICE_FOLLOW,
                 MK_HEX(next->v.deployment.some ? &next->v.deployment.v : &next->v.stable_id));
}

static void ended_on_answer(struct mk_history_download *d, int status, struct mk_bytes answer)
{
    struct mk_bond *b = mk_container_of(d, struct ended_source, download)->bond;
    struct mk_bond_ended *x = b->ended;
    struct mk_trust trust = *mk_reader_trust(b->memory);
    const struct mk_tombstone *newest = NULL;
    struct mk_arena arena = {0};
    struct mk_tombstones all;

    if (status == 0 && answer.n > 0 &&
        mk_decode(&all, &mk_tombstones_type, mk_arena_bytes(&arena, answer), &arena, NULL) == 0 &&
        all.n > x->n_verified)
        newest = mk_tombstones_follow(all, mk_bond_newest_roster(b), &trust);
    if (newest == NULL || (size_t)(newest - all.v) < x->n_verified) {
        mk_arena_done(&arena);
        return;
    }
    mk_arena_done(&x->arena);
    x->arena = arena;
    x->first = all.v;
    x->newest = newest;
    x->n_verified = (size_t)(newest - all.v) + 1;
    x->trust = trust;
    ended_explain(x);
    mk_later(b->network->env, &b->tell);
}

static bool ended_is_busy(const struct ended_source *s)
{
    return s->download.conv != NULL && mk_now(s->bond->network->env) < s->until_ns;
}

void mk_bond_ended_ask(struct mk_bond *b, struct mk_link *link)
{
    struct ended_source *idle = NULL;

    for (size_t i = 0; link != NULL && b->hosts.n == 0 && i < ENDED_SOURCES; i++) {
        struct ended_source *s = &ended_of(b)->sources[i];

        if (!ended_is_busy(s))
            idle = s;
        else if (s->download.conv->link == link)
            return;
    }
    if (idle == NULL)
        return;
    idle->bond = b;
    idle->until_ns = mk_now(b->network->env) + ENDED_PATIENCE_NS;
    idle->download.cb = ended_on_answer;
    (void)mk_history_download(&idle->download, link, MK_HISTORY_FROM, &b->component.deployment);
}

bool mk_bond_ended_is_asking(const struct mk_bond *b)
{
    for (size_t i = 0; b->ended != NULL && i < ENDED_SOURCES; i++) {
        if (ended_is_busy(&b->ended->sources[i]))
            return true;
    }
    return false;
}

void mk_bond_ended_by_pin(struct mk_bond *b, const struct mk_carry *c)
{
    mk_fault(&ended_of(b)->text, 0,
             "retired; the content hash is pinned to %.16s, and its successor has %s",
             MK_HEX(&b->reference.content_hash.v), MK_HEX(&c->content_hash));
}

const char *mk_bond_ended_text(const struct mk_bond *b)
{
    return b->ended != NULL && b->ended->text.text[0] != '\0' ? b->ended->text.text : NULL;
}

const struct mk_tombstone *mk_bond_ended_tombstone(const struct mk_bond *b,
                                                   struct mk_trust *ret_trust)
{
    if (b->ended == NULL || b->ended->newest == NULL)
        return NULL;
    *ret_trust = b->ended->trust;
    return b->ended->newest;
}

struct mk_opt_id mk_bond_ended_for(const struct mk_bond *b)
{
    const struct mk_id *next = b->ended != NULL && b->ended->first != NULL
                                   ? mk_tombstone_successor(b->ended->first)
                                   : NULL;

    return next != NULL ? (struct mk_opt_id){true, *next} : (struct mk_opt_id){0};
}

void mk_bond_ended_close(struct mk_bond *b)
{
    if (b->ended == NULL)
        return;
    for (size_t i = 0; i < ENDED_SOURCES; i++)
        mk_history_cancel(&b->ended->sources[i].download);
    mk_arena_done(&b->ended->arena);
    mk_free(b->ended);
    b->ended = NULL;
}
