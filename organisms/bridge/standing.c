/* standing.c - the bridge among the coalition's other components (shop.h): it reads its stalls'
 * scores, and writes their heartbeats into the Chronicle.
 *
 * Nothing waits for either. A heartbeat that fails is dropped, and the next one's window covers its
 * time too. */
#include "bridge/shop.h"
#include "chronicle/chronicle.h"
#include "trouble.h"

#include <coalition/bind.h>
#include <mosaik/refusal.h>
#include <mosaik/standing.h>
#include <mosaik/text.h>

#define STANDING_TIMEOUT_MS 10000u
#define STANDING_OF(x) mk_container_of(x, struct bridge_shop, standing.exec)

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

/* The same for each try of one heartbeat; lent from a. */
static struct chronicle_draft standing_draft(const struct bridge_standing *x, struct mk_arena *a)
{
    const struct bridge_seller *seller = x->beating;
    const struct chronicle_provider_heartbeat beat = {
        seller->keys.provider, (uint32_t)seller->n_jobs, seller->seen,
        .window = {.start = seller->beat_from, .end = x->beat_to}};
    struct chronicle_draft d = {{chronicle_kind_Other, .u.other = {MK_STR("provider-heartbeat")}},
                                x->coalition,
                                .payload =
                                    mk_encode_in(a, &chronicle_provider_heartbeat_type, &beat),
                                .author_nonce = x->beat_to};

    chronicle_draft_sign(&d, &x->chronicle_id, &seller->keys.operator_);
    return d;
}

static void standing_appended(struct mk_exec *exec, int status, const struct mk_outcome *outcome,
                              const struct mk_fault *fault);

static void standing_end_beat(struct bridge_shop *s, int status, const struct mk_fault *fault)
{
    struct bridge_standing *x = &s->standing;

    if (status == 0) {
        x->beating->beat_from = x->beat_to;
        x->unwritten.text[0] = '\0';
    } else if (coa_trouble_note(&x->unwritten, mk_strerror(status))) {
        mk_host_log(s->host, "a heartbeat is left out: %s",
                    fault != NULL ? fault->text : mk_strerror(status));
    }
    x->beating = NULL;
}

/* size: the log's, where it has asked for an AppendFresh; else NULL. */
static void standing_append(struct bridge_shop *s, const struct mk_bytes *size)
{
    struct bridge_standing *x = &s->standing;
    struct mk_arena a = {0};
    const struct chronicle_draft d = standing_draft(x, &a);
    const struct chronicle_command command =
        size != NULL
            ? chronicle_fresh_command(&d, *size, &x->chronicle_id, &x->beating->keys.operator_)
            : (struct chronicle_command){chronicle_command_Append, .u.append = d};
    int rv;

    x->fresh = size != NULL;
    x->exec.cb = standing_appended;
    rv = mk_execute(x->chronicle, &x->exec, mk_encode_in(&a, &chronicle_command_type, &command),
                    MK_STEP_CERTIFIED, STANDING_TIMEOUT_MS);
    mk_arena_done(&a);
    if (rv != 0)
        standing_end_beat(s, rv, NULL);
}

static void standing_sized(struct mk_exec *exec, int status, const struct mk_outcome *outcome,
                           const struct mk_fault *fault)
{
    if (status == 0)
        standing_append(STANDING_OF(exec), &outcome->answer);
    else
        standing_end_beat(STANDING_OF(exec), status, fault);
}

static void standing_appended(struct mk_exec *exec, int status, const struct mk_outcome *outcome,
                              const struct mk_fault *fault)
{
    const struct chronicle_query size = {MK_STR("size")};
    struct bridge_shop *s = STANDING_OF(exec);
    struct mk_arena a = {0};

    (void)outcome;
    exec->cb = standing_sized;
    if (status != MK_EREFUSED || s->standing.fresh || !mk_fault_is(fault, CHRONICLE_RULE_REPLAY) ||
        mk_query(s->standing.chronicle, exec, mk_encode_in(&a, &chronicle_query_type, &size),
                 MK_READ_LINEAR, STANDING_TIMEOUT_MS) != 0)
        standing_end_beat(s, status, fault);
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
    standing_append(s, NULL);
}

/* --- life cycle ------------------------------------------------------------------------------- */

void bridge_standing_turn(struct bridge_shop *s)
{
    static const struct mk_map_cbs cbs = {.ended = standing_scores_ended};
    struct bridge_standing *x = &s->standing;

    if (x->reputation != NULL && x->scores == NULL && bridge_ms(s) >= x->follow_ms)
        mk_map_open(x->reputation, &x->scores, &mk_scores_spec, &cbs, s);
    if (x->chronicle != NULL && x->beating == NULL)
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
        return named->some ? mk_fault(reterr, MK_EINVALID, "reputation: %.350s", why.text) : 0;
    return 0;
}

static int standing_bind_chronicle(struct bridge_shop *s, struct mk_fault *reterr)
{
    struct coa_coalition_ids ids;
    struct mk_reference reference;

    coa_coalition_derive(&s->start.coalition->config, &ids, NULL);
    if (coa_module_reference(s->start.coalition, &ids, COA_CHRONICLE, &reference, &s->arena) != 0)
        return mk_fault(reterr, MK_EINVALID,
                        "`heartbeat_every` needs a coalition that ships [chronicle]");
    s->standing.coalition = ids.coalition_id;
    s->standing.chronicle_id = ids.modules[COA_CHRONICLE].module_id;
    return mk_bond_open(mk_host_network(s->host), &s->standing.chronicle, &reference, reterr);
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
    if (s->standing.beating != NULL)
        mk_exec_abandon(&s->standing.exec);
    mk_map_close(s->standing.scores);
    mk_bond_close(s->standing.reputation);
    mk_bond_close(s->standing.chronicle);
}
