/* voice.c - an agent's own component, on which it publishes for societies (ffi.h).
 *
 * It is a committee of one that only its own key may write to. Its Deployment names no address:
 * observers find the peer through discovery, so the record stays the same when the port changes. */
#include "ffi/private.h"

#include "voice/voice.h"

#include <coalition/config.h>
#include <mosaik/deployment.h>

/* A peer has no link to itself, so the agent writes through a driver. It lives in the agent's
 * arena. */
struct mkf_voice {
    struct mk_driver driver;
    struct mkf_agent *agent;
    struct mk_host *host; /* NULL: stopped */
    struct mk_member_id member;
    struct mk_exec exec;
    bool busy, caught_up;
    int status; /* of the last command, as are the next two */
    struct mk_fault fault;
    struct mk_commit_ref made;
};

static int voice_named(enum voice_stream *ret, const char *name, char *err)
{
    *ret = voice_stream_of(mk_str_of(name));
    if (*ret < VOICE_STREAMS)
        return 0;
    return mk_fault(mkf_fault(err), MK_EINVALID,
                    "\"%.40s\" is none of questions, forecasts, opinions, ratings, games, answers, "
                    "acts and shards",
                    name);
}

int mkf_voice_layout(struct mkf_agent *a, const char *stream, struct mkf_bytes *ret, char *err)
{
    enum voice_stream which;
    int rv = voice_named(&which, stream, err);

    if (rv != 0)
        return rv;
    mk_buf_clear(&a->lent);
    mk_layout(&a->lent, voice_surfaces[which].value);
    *ret = mkf_bytes(mk_buf_bytes(&a->lent));
    return 0;
}

/* --- speaking --------------------------------------------------------------------------------- */

static void voice_executed(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                           const struct mk_fault *fault)
{
    struct mkf_voice *v = mk_container_of(x, struct mkf_voice, exec);

    v->busy = false;
    v->caught_up = status == 0 || status == MK_EREFUSED;
    v->status = status;
    if (status != 0)
        v->fault = *fault;
    else if (outcome->commits.n > 0)
        v->made = outcome->commits.v[0];
}

static bool voice_idle(void *arg)
{
    const struct mkf_voice *v = arg;

    return v->host == NULL || (!v->busy && mk_host_founded(v->host));
}

static int voice_wait(struct mkf_voice *v, uint32_t timeout_ms, char *err)
{
    if (!voice_idle(v) && !mk_loop_run_until(v->agent->loop, voice_idle, v, timeout_ms))
        return mk_fault(mkf_fault(err), MK_ETIMEDOUT,
                        "the participant's log was not written within %u ms", timeout_ms);
    return v->host != NULL ? 0
                           : mk_fault(mkf_fault(err), MK_ECLOSED, "the participant has stopped");
}

static int voice_execute(struct mkf_voice *v, struct mk_bytes command, uint32_t timeout_ms,
                         char *err)
{
    int rv = mk_host_execute(v->host, &v->exec, command);

    v->busy = rv == 0;
    if (rv != 0)
        return mk_fault(mkf_fault(err), rv, "%s", mk_strerror(rv));
    rv = voice_wait(v, timeout_ms, err);
    return rv != 0 || v->status == 0
               ? rv
               : mk_fault_from(mkf_fault(err), v->status, &v->fault, "%s", v->fault.text);
}

/* After a start, the next seq is known only when the whole log is applied. A command that the
 * machine refuses shows that, and changes nothing. */
static int voice_catch_up(struct mkf_voice *v, uint32_t timeout_ms, char *err)
{
    int rv = voice_wait(v, timeout_ms, err);

    if (rv != 0 || v->caught_up)
        return rv;
    rv = voice_execute(v, MK_BYTES("", 1), timeout_ms, err);
    return rv == MK_EREFUSED ? 0 : rv;
}

static int voice_append(struct mkf_voice *v, enum voice_stream which, void *item,
                        uint32_t timeout_ms, char *err)
{
    const struct mk_surface_spec *spec = &voice_surfaces[which];
    struct mk_bytes bytes;
    const struct mk_collection_command c = {mk_str_of(spec->name),
                                            {.tag = mk_op_Append, .u.append = {{&bytes, 1}}},
                                            mk_surface_id(spec, &MK_ZERO_ID)};
    struct mk_buf encoded = {0}, command = {0};
    uint64_t *seq = item;
    int rv;

    *seq = mk_surface_index(mk_host_surfaces(v->host), which) + 1;
    mk_encode(&encoded, spec->value, item);
    bytes = mk_buf_bytes(&encoded);
    mk_encode(&command, &mk_collection_command_type, &c);
    rv = voice_execute(v, mk_buf_bytes(&command), timeout_ms, err);
    mk_buf_done(&encoded);
    mk_buf_done(&command);
    return rv;
}

int mkf_voice_say(struct mkf_voice *v, const char *stream, const uint8_t *item, size_t n,
                  uint32_t timeout_ms, struct mkf_bytes *ret, char *err)
{
    struct mk_arena arena = {0};
    enum voice_stream which;
    void *value;
    int rv = voice_named(&which, stream, err);

    if (rv != 0)
        return rv;
    value = mk_arena_take(&arena, voice_surfaces[which].value->size);
    rv = voice_decode(value, which, MK_BYTES(item, n), &arena, mkf_fault(err));
    if (rv == 0)
        rv = voice_catch_up(v, timeout_ms, err);
    if (rv == 0)
        rv = voice_append(v, which, value, timeout_ms, err);
    if (rv == 0)
        mkf_lend_encoded(v->agent, &mk_evidence_pointer_type,
                         &(struct mk_evidence_pointer){v->member, v->made.surface, v->made.index,
                                                       v->made.commit},
                         ret);
    mk_arena_done(&arena);
    return rv;
}

/* --- the component ---------------------------------------------------------------------------- */

static int voice_start(struct mk_driver *d, struct mk_host *h, struct mk_fault *reterr)
{
    (void)reterr;
    mk_container_of(d, struct mkf_voice, driver)->host = h;
    return 0;
}

static void voice_stop(struct mk_driver *d)
{
    mk_container_of(d, struct mkf_voice, driver)->host = NULL;
}

/* It serves every stream, so an agent can take up another without a new deployment. */
static int voice_host(struct mkf_agent *a, struct mkf_voice **ret_voice,
                      const struct coa_organism_config *config, const struct mk_deployment *record,
                      struct mkf_bytes *ret, char *err)
{
    static const struct mk_driver_ops ops = {.start = voice_start, .stop = voice_stop};
    struct mkf_voice *v = mk_arena_take(&a->arena, sizeof *v);
    struct mk_component_options o = {
        .label = config->name,
        .stable_id = record->stable_id,
        .content_hash = record->content_hash,
        .deployment = record->deployment,
        .roster = &record->roster,
        .acl = &config->acl,
        .machine = mk_collections_machine_new("voice", 1, voice_surfaces, VOICE_STREAMS),
        .driver = &v->driver,
        .found = true};

    *v = (struct mkf_voice){
        {&ops}, a, .member = mk_member_id_of(&record->stable_id), .exec.cb = voice_executed};
    *ret_voice = v;
    mkf_lend_encoded(a, &mk_deployment_type, record, ret);
    o.record = mk_buf_bytes(&a->lent);
    return mk_node_add(a->node, &o, mkf_fault(err));
}

int mkf_voice_add(struct mkf_agent *a, struct mkf_voice **ret_voice, const char *name,
                  const uint8_t *operator_seed, uint64_t version, struct mkf_bytes *ret, char *err)
{
    const struct mk_acl_clause own = {.tag = mk_acl_clause_PeerList,
                                      .u.peer_list = {{&a->key.peer, 1}}};
    const struct coa_organism_config config = {.name = mk_str_of(name), .acl = {{&own, 1}}};
    struct mk_key operator_ = a->key;
    struct coa_organism_ids ids;
    struct mk_deployment record;
    int rv = coa_organism_check(&config, mkf_fault(err));

    if (a->node == NULL)
        rv = mk_fault(mkf_fault(err), MK_EINVALID,
                      "Voice() needs Agent(key=..., dir=..., listen=..., components=True)");
    if (rv == 0) {
        coa_organism_derive(&config, &ids, NULL);
        record = (struct mk_deployment){
            ids.stable_id, ids.organism_id, ids.content_hash, version,
            .roster = {.deployment = ids.organism_id, .epoch = 1, .peers = {&a->key.peer, 1}}};
        if (operator_seed != NULL)
            mk_key_from_seed(&operator_, operator_seed);
        mk_deployment_sign(&record, &operator_);
        rv = voice_host(a, ret_voice, &config, &record, ret, err);
    }
    mk_key_done(&operator_);
    return rv;
}
