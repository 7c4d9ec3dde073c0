/* standing.c - the bridge among the coalition's other components (shop.h): it reads its stalls'
 * scores, and writes their heartbeats into the Chronicle.
 *
 * Nothing waits for either. A heartbeat that fails is dropped, and the next one's window covers its
 * time too. */
#include "bridge/shop.h"
#include "trouble.h"

#include <coalition/bind.h>
#include <mosaik/standing.h>
#include <mosaik/text.h>

/* --- scores ----------------------------------------------------------------------------------- */

static void standing_scores_ended(struct mk_map *m, int status, const struct mk_fault *fault)
{
    struct bridge_shop *s = mk_map_owner(m);

    if (coa_trouble_note(&s->standing.unread, fault != NULL ? fault->text : mk_strerror(status)))
        mk_host_log(s->host, "the reputation: %s", s->standing.unread.text);
    s->standing.scores = NULL;
    s->standing.follow_ms = bridge_ms(s) + MK_STANDING_AGAIN_MS;
    mk_map_close(m);
}

bool bridge_standing_score(const struct bridge_seller *seller, uint16_t *ret_bps)
{
    const struct mk_map *scores = seller->shop->standing.scores;
    struct mk_bytes stored;
    struct mk_score score;

    if (scores == NULL || !mk_map_synced(scores) ||
        mk_map_read(scores, MK_ID_BYTES(&seller->keys.operator_.peer), &stored) != 0 ||
        mk_decode(&score, &mk_score_type, stored, NULL, NULL) != 0 ||
        score.valid_until_ms <= bridge_module_ms(seller->shop))
        return false;
    *ret_bps = score.score_bps;
    return true;
}

/* --- heartbeats ------------------------------------------------------------------------------- */

static void standing_beaten(struct chronicle_writer *w, int status, const char *why)
{
    struct bridge_shop *s = mk_container_of(w, struct bridge_shop, standing.writer);
    struct bridge_standing *x = &s->standing;

    if (status == 0) {
        x->beating->beat_from = x->beat_to;
        x->unwritten.text[0] = '\0';
    } else if (coa_trouble_note(&x->unwritten, mk_strerror(status))) {
        mk_host_log(s->host, "a heartbeat is left out: %s", why);
    }
    x->beating = NULL;
}

static void standing_append(struct bridge_standing *x)
{
    const struct bridge_seller *seller = x->beating;
    const struct chronicle_provider_heartbeat beat = {
        seller->keys.provider, (uint32_t)seller->n_jobs, seller->seen,
        .window = {.start = seller->beat_from, .end = x->beat_to}};
    struct mk_arena a = {0};

    chronicle_writer_append(&x->writer, "provider-heartbeat",
                            mk_encode_in(&a, &chronicle_provider_heartbeat_type, &beat), x->beat_to,
                            &seller->keys.operator_);
    mk_arena_done(&a);
}

static void standing_beat(struct bridge_shop *s)
{
    struct bridge_standing *x = &s->standing;

    for (size_t i = 0; i < s->content.stalls.n; i++) {
        struct bridge_seller *seller = &s->sellers[i];

        if (seller->reported && seller->registered && bridge_ms(s) >= seller->beat_ms &&
            (x->beating == NULL || seller->beat_ms < x->beating->beat_ms))
            x->beating = seller;
    }
    if (x->beating == NULL)
        return;
    x->beating->beat_ms = bridge_ms(s) + s->fleet.settings.heartbeat_every_ms;
    x->beat_to = mk_max(bridge_module_ms(s), x->beat_to + 1);
    if (x->beating->beat_from == 0)
        x->beating->beat_from = x->beat_to;
    standing_append(x);
}

/* --- life cycle ------------------------------------------------------------------------------- */

void bridge_standing_turn(struct bridge_shop *s)
{
    static const struct mk_map_cbs cbs = {.ended = standing_scores_ended};
    struct bridge_standing *x = &s->standing;

    if (x->reputation != NULL && x->scores == NULL && bridge_ms(s) >= x->follow_ms)
        mk_map_open(x->reputation, &x->scores, &mk_scores_spec, &cbs, s);
    if (x->writer.done != NULL && x->beating == NULL)
        standing_beat(s);
}

/* That of the settings, or else the one that the module clears by, if the file lists it. */
static int standing_bind_reputation(struct bridge_shop *s, struct mk_fault *reterr)
{
    const struct compute_opt_text *named = &s->fleet.settings.reputation;
    const struct coa_compute_content *content;
    struct coa_start module = {0};
    struct coa_component c;
    struct mk_fault why;
    const char *name;

    coa_module_start(&module, &s->start.coalition->config, COA_COMPUTE, &s->arena, NULL);
    content = module.content;
    if (!named->some && !content->provider_reputation.some)
        return 0;
    name = named->some ? mk_arena_str(&s->arena, named->v).p
                       : mk_arena_printf(&s->arena, "%s", MK_HEX(&content->provider_reputation.v));
    if (coa_file_component(&c, s->start.coalition, name, &s->arena, &why) != 0 ||
        mk_bond_open(mk_host_network(s->host), &s->standing.reputation, &c.reference, &why) != 0)
        return named->some
                   ? mk_fault_from(reterr, MK_EINVALID, &why, "reputation: %.350s", why.text)
                   : 0;
    return 0;
}

static int standing_bind_chronicle(struct bridge_shop *s, struct mk_fault *reterr)
{
    struct chronicle_target target;

    if (!chronicle_target_of(&target, s->start.coalition, &s->arena))
        return mk_fault(reterr, MK_EINVALID,
                        "`heartbeat_every` needs a coalition that ships [chronicle]");
    s->standing.writer.done = standing_beaten;
    return chronicle_writer_open(&s->standing.writer, s->host, &target, reterr);
}

int bridge_standing_open(struct bridge_shop *s, struct mk_fault *reterr)
{
    const int rv = standing_bind_reputation(s, reterr);

    return rv != 0 || s->fleet.settings.heartbeat_every_ms == 0
               ? rv
               : standing_bind_chronicle(s, reterr);
}

void bridge_standing_close(struct bridge_shop *s)
{
    chronicle_writer_close(&s->standing.writer);
    mk_map_close(s->standing.scores);
    mk_bond_close(s->standing.reputation);
}
