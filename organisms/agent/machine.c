/* machine.c - which words count as the agent's: signed by a majority of its roster, next in their
 * stream, and within its constitution. */
#include "agent/agent.h"

#include <internal/stream_commit.h>
#include <mosaik/crypto.h>
#include <mosaik/erasure.h>

#include <inttypes.h>
#include <string.h>

#define SPEAK_TAG "agent.speak.v1"

/* A member's last vote in a stream; all zero where there is none. */
struct vote {
    struct mk_peer peer;
    struct mk_id word;
};

struct machine {
    struct mk_machine base;
    struct mk_machine_ops ops;
    struct mk_surface_spec surfaces[AGENT_STREAMS_MAX];
    struct agent_judges judges;
    struct mk_arena arena;
    struct vote votes[AGENT_STREAMS_MAX][MK_ROSTER_MAX]; /* by place in the roster */
};
#define MACHINE_OF(m) mk_container_of(m, struct machine, base)

void agent_speak_sign(struct agent_speak *s, const struct mk_id *deployment,
                      const struct mk_key *key)
{
    s->peer = key->peer;
    mk_sign_value(&agent_speak_type, s, SPEAK_TAG, deployment, key);
}

static int machine_find_signer(struct mk_apply *a, size_t *ret_place, const struct agent_speak *s)
{
    const struct mk_peers *peers = &mk_apply_roster(a)->peers;
    size_t place = 0;
    int rv;

    while (place < peers->n && !mk_peer_eq(&peers->v[place], &s->peer))
        place++;
    if (place == peers->n)
        return mk_refuse(a, "peer: only the agent's roster speaks for it");
    rv = mk_verify_value(&agent_speak_type, s, SPEAK_TAG, mk_apply_deployment(a), &s->peer);
    *ret_place = place;
    return rv == 0 ? 0 : mk_refuse(a, "signature: it is not that peer's");
}

static bool machine_cites_judge(const struct machine *m, const struct voice_forecast *f)
{
    for (size_t i = 0; f->cites.n > 0 && i < m->judges.n; i++) {
        struct mk_member_id judge = mk_member_id_of(&m->judges.v[i]);

        if (memcmp(&judge, &f->cites.v[0].member, sizeof judge) == 0)
            return true;
    }
    return false;
}

static int machine_check_word(const struct machine *m, struct mk_apply *a,
                              const struct agent_speak *s)
{
    const struct mk_surface_spec *spec = &m->surfaces[s->surface];
    enum voice_stream stream = voice_stream_of(mk_str_of(spec->name));
    uint64_t next = mk_surface_index(mk_apply_surfaces(a), s->surface) + 1;
    struct mk_reader seq = {s->payload.p, s->payload.n}; /* the first field in every stream */
    void *word = mk_arena_take(mk_apply_arena(a), spec->value->size);
    struct mk_fault fault;
    int rv;

    if (s->payload.n > MK_EVIDENCE_PAYLOAD_MAX)
        return mk_refuse(a, "payload: at most %u bytes can be cited", MK_EVIDENCE_PAYLOAD_MAX);
    rv = stream < VOICE_STREAMS
             ? voice_decode(word, stream, s->payload, mk_apply_arena(a), &fault)
             : mk_decode(word, spec->value, s->payload, mk_apply_arena(a), &fault);
    if (rv != 0)
        return mk_refuse(a, "%.150s", fault.text);
    if (mk_read_varint(&seq) != next) {
        mk_refuse(a, "seq: the next one is %" PRIu64, next);
        return MK_ESTALE;
    }
    if (stream == VOICE_FORECASTS && !machine_cites_judge(m, word))
        return mk_refuse(a,
                         "judges: a forecast first cites a question of one of the agent's judges");
    return 0;
}

static void machine_erase_cited(const struct machine *m, struct mk_apply *a,
                                const struct agent_speak *s)
{
    const struct mk_type *type = m->surfaces[s->surface].value;
    const struct voice_cites cites =
        voice_cites_of(type, mk_decode_in(mk_apply_arena(a), type, s->payload));
    uint64_t index = mk_surface_index(mk_apply_surfaces(a), s->surface);
    struct mk_id commit;

    for (; cites.n > 0 && mk_stream_commit(mk_apply_surfaces(a), s->surface, index, &commit) == 0;
         index--) {
        if (mk_id_eq(&commit, &cites.v[0].commit)) {
            mk_stream_erase(a, s->surface, index);
            return;
        }
    }
}

static void machine_vote(struct machine *m, struct mk_apply *a, const struct agent_speak *s,
                         size_t place, bool erases)
{
    const struct mk_peers *peers = &mk_apply_roster(a)->peers;
    struct vote *votes = m->votes[s->surface];
    size_t alike = 0;

    votes[place] = (struct vote){s->peer, erases ? mk_tagged("agent-erases", &s->payload, 1)
                                                 : mk_hash(s->payload)};
    for (size_t i = 0; i < peers->n; i++)
        alike += mk_peer_eq(&votes[i].peer, &peers->v[i]) &&
                 mk_id_eq(&votes[i].word, &votes[place].word);
    if (2 * alike <= peers->n)
        return;
    if (erases)
        machine_erase_cited(m, a, s);
    mk_stream_append(a, s->surface, s->payload);
}

static int machine_apply(struct mk_machine *base, struct mk_apply *a, struct mk_bytes command)
{
    struct machine *m = MACHINE_OF(base);
    const struct agent_speak *sent = mk_apply_command(a, &agent_speak_type, command);
    struct agent_speak s;
    size_t place = 0;
    int rv;

    if (sent == NULL)
        return MK_EREFUSED;
    s = *sent;
    if (mk_can_erase(a))
        s.surface &= (uint8_t)~AGENT_ERASES;
    if (s.surface >= m->ops.n_surfaces)
        return mk_refuse(a, "surface: the agent speaks on %u", m->ops.n_surfaces);
    rv = machine_find_signer(a, &place, sent);
    if (rv == 0)
        rv = machine_check_word(m, a, &s);
    if (rv == 0)
        machine_vote(m, a, &s, place, /* erases= */ s.surface != sent->surface);
    return rv;
}

static void machine_snapshot(const struct mk_machine *base, struct mk_buf *out)
{
    mk_buf_put(out, MACHINE_OF(base)->votes, sizeof MACHINE_OF(base)->votes);
}

static int machine_restore(struct mk_machine *base, struct mk_bytes snapshot,
                           struct mk_fault *reterr)
{
    struct machine *m = MACHINE_OF(base);

    if (snapshot.n != sizeof m->votes)
        return mk_fault(reterr, MK_EMALFORMED, "an agent's votes have %zu bytes", sizeof m->votes);
    memcpy(m->votes, snapshot.p, snapshot.n);
    return 0;
}

static void machine_free(struct mk_machine *base)
{
    mk_arena_done(&MACHINE_OF(base)->arena);
    mk_free(MACHINE_OF(base));
}

int agent_machine_new(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    const struct agent_content *content = s->content;
    struct machine *m = mk_alloc(sizeof *m);

    (void)reterr;
    m->judges.n = content->judges.n;
    m->judges.v = mk_arena_copy(&m->arena, content->judges.v, m->judges.n * sizeof *m->judges.v);
    m->ops = (struct mk_machine_ops){.name = "agent",
                                     .version = 1,
                                     .surfaces = m->surfaces,
                                     .n_surfaces =
                                         agent_content_surfaces(content, m->surfaces, &m->arena),
                                     .apply = machine_apply,
                                     .snapshot = machine_snapshot,
                                     .restore = machine_restore,
                                     .free = machine_free};
    m->base.ops = &m->ops;
    *ret = &m->base;
    return 0;
}
