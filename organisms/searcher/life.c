/* life.c - what a bot shares with living agents: a floor under its reputation, a card in an Atlas,
 * and heartbeats in a Chronicle.
 *
 * Each is a component of the setting `life_file`. The card and the heartbeats are advice, so the
 * bot trades on while their modules are down. The floor is a promise, so it does not trade before
 * it has read its score. */
#include "atlas/atlas.h"
#include "chronicle/writer.h"
#include "searcher/bot.h"

#include <mosaik/standing.h>

#define AGAIN_MS 2000u
#define PATIENCE_MS 10000u
#define LOW_HINT "state:under-floor"

/** A component that the bot reads or writes. */
struct link {
    struct searcher_bot *bot;
    const char *name;
    struct mk_bond *bond; /* NULL: the bot does not use it */
    struct mk_map *map;
    struct mk_exec exec;
    bool sending;
    uint64_t again_ms;
};

struct searcher_life {
    struct searcher_bot *bot;
    struct link reputation, atlas;
    struct chronicle_writer chronicle; /* without `done`: the bot sends no heartbeats */
    struct mk_str role;                /* under which the coalition lists it */
    struct mk_key key;                 /* the operator's, for the card */
    bool had_card;
    uint64_t beat_from_ms, beat_to_ms; /* what the next heartbeat covers */
    uint64_t beat_due_ms;
    struct mk_evidence_pointer latest;
};

/* --- links ------------------------------------------------------------------------------------ */

static void life_pause(struct link *k, int status, const struct mk_fault *fault)
{
    if (status != 0)
        searcher_trouble(k->bot, "%s: %s", k->name,
                         fault != NULL ? fault->text : mk_strerror(status));
    k->again_ms = searcher_now_ms(k->bot) + AGAIN_MS;
    lattice_wake(&k->bot->base);
}

static void life_map_synced(struct mk_map *m)
{
    lattice_wake(&((struct link *)mk_map_owner(m))->bot->base);
}

static void life_map_changed(struct mk_map *m, struct mk_bytes key, struct mk_bytes value,
                             uint64_t version)
{
    (void)key, (void)value, (void)version;
    life_map_synced(m);
}

static void life_map_ended(struct mk_map *m, int status, const struct mk_fault *fault)
{
    struct link *k = mk_map_owner(m);

    life_pause(k, status, fault);
    mk_map_close(m);
    k->map = NULL;
}

static bool life_is_synced(const struct link *k)
{
    return k->map != NULL && mk_map_synced(k->map);
}

static bool life_is_free(struct link *k)
{
    return k->bond != NULL && !k->sending && lattice_reached(&k->bot->base, k->again_ms);
}

static void life_follow(struct link *k, const struct mk_surface_spec *spec)
{
    static const struct mk_map_cbs cbs = {life_map_synced, life_map_changed, life_map_ended};

    if (k->map == NULL && life_is_free(k))
        mk_map_open(k->bond, &k->map, spec, &cbs, k);
}

static void life_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                          const struct mk_fault *fault)
{
    struct link *k = mk_container_of(x, struct link, exec);

    (void)outcome;
    k->sending = false;
    life_pause(k, status, fault);
}

static void life_send(struct link *k, const struct mk_type *type, const void *command)
{
    struct mk_buf bytes = {0};
    int rv;

    mk_encode(&bytes, type, command);
    k->exec.cb = life_answered;
    rv = mk_execute(k->bond, &k->exec, mk_buf_bytes(&bytes), MK_STEP_RELIABLE, PATIENCE_MS);
    k->sending = rv == 0;
    if (rv != 0)
        life_pause(k, rv, NULL);
    mk_buf_done(&bytes);
}

static struct mk_id life_deployment(const struct link *k)
{
    struct mk_bond_status status;

    mk_bond_status(k->bond, &status);
    return status.deployment;
}

/* --- the floor -------------------------------------------------------------------------------- */

/** False: it has not been scored yet. A card that has ended or is gone counts as 0. */
static bool life_score(struct searcher_life *l, unsigned *ret_bps)
{
    struct searcher_bot *b = l->bot;
    struct mk_score card = {0};
    struct mk_bytes stored;

    if (mk_map_read(l->reputation.map, MK_ID_BYTES(mk_host_peer(b->base.host)), &stored) == 0 &&
        mk_decode(&card, &mk_score_type, stored, NULL, NULL) == 0)
        l->had_card = true;
    *ret_bps = lattice_reached(&b->base, card.valid_until_ms) ? 0 : card.score_bps;
    return l->had_card;
}

static bool life_is_low(struct searcher_life *l, unsigned *ret_bps)
{
    return l->reputation.bond != NULL && life_score(l, ret_bps) &&
           *ret_bps < l->bot->settings.floor_bps;
}

static bool life_knows_score(const struct searcher_life *l)
{
    return l->reputation.bond == NULL || life_is_synced(&l->reputation);
}

bool searcher_life_allows(struct searcher_bot *b)
{
    unsigned bps;

    if (b->life == NULL)
        return true;
    if (!life_knows_score(b->life))
        return searcher_trouble(b, "floor: the reputation has not been read yet");
    if (life_is_low(b->life, &bps))
        return searcher_trouble(b, "floor: its score is %u bps, and it trades from %u", bps,
                                b->settings.floor_bps);
    return true;
}

/* --- the card and the heartbeat --------------------------------------------------------------- */

/** Adds or removes the hint, and keeps the operator's own. False: the card is right as it is. */
static bool life_mark(struct atlas_card *io, bool low, struct mk_arena *a)
{
    const struct atlas_hints old = io->endpoint_hints;
    struct mk_str *hints = mk_arena_take(a, (old.n + 1) * sizeof *hints);
    size_t n = 0;

    for (size_t i = 0; i < old.n; i++) {
        if (!mk_str_is(old.v[i], LOW_HINT))
            hints[n++] = old.v[i];
    }
    if (low && n < ATLAS_HINTS_MAX)
        hints[n++] = MK_STR(LOW_HINT);
    io->endpoint_hints = (struct atlas_hints){hints, n};
    return n != old.n;
}

static void life_update_card(struct searcher_life *l)
{
    const struct searcher_bot *b = l->bot;
    const struct mk_member_id id = mk_member_id_of(&b->stable_id);
    const struct mk_id module = life_deployment(&l->atlas);
    struct atlas_command c = {atlas_command_Publish};
    struct atlas_card *card = &c.u.publish;
    struct mk_arena arena = {0};
    unsigned bps;
    bool stale;

    if (atlas_card_of(l->atlas.map, &id, card, &arena) != 0)
        *card = (struct atlas_card){id, b->stable_id, MK_COMPONENT_ORGANISM, l->role};
    stale = life_mark(card, life_is_low(l, &bps), &arena);
    stale |= !card->content_hash.some || !mk_id_eq(&card->content_hash.v, &b->content_hash);
    if (stale && card->status.tag == atlas_status_Active) {
        card->content_hash = (struct mk_opt_id){true, b->content_hash};
        card->version++;
        atlas_card_sign(card, &module, &l->key);
        life_send(&l->atlas, &atlas_command_type, &c);
    }
    mk_arena_done(&arena);
}

static void life_beat(struct searcher_life *l)
{
    const struct searcher_bot *b = l->bot;
    const uint64_t now_ms = searcher_now_ms(b);
    const struct chronicle_agent_heartbeat beat = {mk_member_id_of(&b->stable_id),
                                                   b->content_hash,
                                                   {MK_ZERO_ID, l->beat_from_ms, now_ms},
                                                   l->latest};
    struct mk_arena arena = {0};

    l->beat_to_ms = now_ms;
    chronicle_writer_append(&l->chronicle, "agent-heartbeat",
                            mk_encode_in(&arena, &chronicle_agent_heartbeat_type, &beat), now_ms,
                            NULL);
    mk_arena_done(&arena);
}

static void life_beaten(struct chronicle_writer *w, int status, const char *why)
{
    struct searcher_life *l = mk_container_of(w, struct searcher_life, chronicle);
    struct searcher_bot *b = l->bot;

    if (status == 0) {
        l->beat_from_ms = l->beat_to_ms;
        l->beat_due_ms = l->beat_to_ms + b->settings.beat_s * (uint64_t)1000;
    } else {
        searcher_trouble(b, "chronicle: %s", why);
        l->beat_due_ms = searcher_now_ms(b) + AGAIN_MS;
    }
    lattice_wake(&b->base);
}

/* --- life cycle ------------------------------------------------------------------------------- */

void searcher_life_step(struct searcher_life *l)
{
    const struct searcher_bot *b = l->bot;
    const struct mk_commit_ref *observed = &b->observe.commit;

    life_follow(&l->reputation, &mk_scores_spec);
    life_follow(&l->atlas, &atlas_surfaces[0]);
    if (life_is_synced(&l->atlas) && life_knows_score(l) && life_is_free(&l->atlas))
        life_update_card(l);
    if (!b->observe.sending && observed->index != 0 &&
        !mk_id_eq(&observed->commit, &l->latest.commit))
        l->latest =
            (struct mk_evidence_pointer){mk_member_id_of(&b->stable_id), observed->surface,
                                         b->machine->last.observation.slot, observed->commit};
    /* A bot that has not yet seen a slot has nothing to show for its being alive. */
    if (l->latest.clock != 0 && l->chronicle.done != NULL && !l->chronicle.busy &&
        lattice_reached(&l->bot->base, l->beat_due_ms))
        life_beat(l);
}

static int life_bind(struct searcher_life *l, struct link *k, const char *name,
                     struct mk_fault *reterr)
{
    struct searcher_bot *b = l->bot;

    *k = (struct link){b, name};
    return searcher_file_bond(b->base.loop, mk_host_network(b->base.host), &k->bond,
                              searcher_path(b, b->settings.life_file), name, reterr);
}

static int life_bind_all(struct searcher_life *l, const struct coa_coalition_file *f,
                         struct mk_fault *reterr)
{
    struct searcher_bot *b = l->bot;
    const struct searcher_settings *s = &b->settings;
    struct coa_coalition_ids ids;
    struct chronicle_target chronicle;
    int rv = 0;

    coa_coalition_derive(&f->config, &ids, NULL);
    for (size_t i = 0; i < f->config.organisms.n; i++) {
        if (mk_id_eq(&f->config.organisms.v[i].stable_id, &b->stable_id))
            l->role = mk_arena_str(&b->base.arena, f->config.organisms.v[i].role);
    }
    if (s->floor_bps > 0)
        rv = life_bind(l, &l->reputation, mk_arena_str(&b->base.arena, s->reputation).p, reterr);
    if (rv == 0 && s->beat_s > 0 && chronicle_target_of(&chronicle, f, &b->base.arena)) {
        l->chronicle.done = life_beaten;
        rv = chronicle_writer_open(&l->chronicle, b->base.host, &chronicle, reterr);
    }
    if (rv != 0 || !ids.modules[COA_ATLAS].shipped)
        return rv;
    if (l->role.n == 0 || s->operator_key.n == 0) {
        mk_host_log(b->base.host, "keeps no Atlas card: for that `life_file` must list it, and it "
                                  "needs the setting `operator_key`");
        return 0;
    }
    rv = searcher_key_read(b->base.loop, &l->key, searcher_path(b, s->operator_key), reterr);
    return rv != 0 ? rv : life_bind(l, &l->atlas, "atlas", reterr);
}

int searcher_life_open(struct searcher_bot *b, struct mk_fault *reterr)
{
    struct searcher_life *l = b->life = mk_arena_take(&b->base.arena, sizeof *l);
    struct coa_coalition_file file;
    struct mk_fault why;
    int rv = searcher_file_open(b->base.loop, &file, searcher_path(b, b->settings.life_file), &why);

    l->bot = b;
    l->beat_from_ms = searcher_now_ms(b);
    if (rv == 0)
        rv = life_bind_all(l, &file, &why);
    coa_coalition_file_done(&file);
    return rv == 0 ? 0 : mk_fault_from(reterr, MK_EINVALID, &why, "life_file: %.340s", why.text);
}

void searcher_life_close(struct searcher_life *l)
{
    struct link *const links[] = {&l->reputation, &l->atlas};

    for (size_t i = 0; i < MK_COUNT(links); i++) {
        if (links[i]->sending)
            mk_exec_abandon(&links[i]->exec);
        mk_map_close(links[i]->map);
        mk_bond_close(links[i]->bond);
        *links[i] = (struct link){0};
    }
    chronicle_writer_close(&l->chronicle);
    mk_key_done(&l->key);
}
