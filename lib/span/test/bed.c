/* bed.c - see bed.h. */
#include "bed.h"

#include "base/protocol.h"
#include "collections/certificate.h"

#include <mosaik/deployment.h>
#include <stdio.h>

static const struct mk_id organism = {{0xee}};

/* --- members ---------------------------------------------------------------------------------- */

void bed_redeploy(struct bed_member *m)
{
    struct mk_id surface = mk_surface_id(m->surface.spec, &m->stable_id);

    m->deployment = mk_derive(m->version++ == 0 ? &m->stable_id : &m->deployment, MK_STR("next"));
    m->commit = mk_commit_first(&surface, &m->deployment);
    m->index = 0;
}

struct bed_member bed_member(unsigned number, struct mk_evidence_surface surface)
{
    struct bed_member m = {.stable_id = {{1, (uint8_t)number, (uint8_t)(number >> 8)}},
                           .surface = surface};

    mk_key_from_seed(&m.key, (uint8_t[32]){1, (uint8_t)number, (uint8_t)(number >> 8)});
    mk_key_from_seed(&m.operator_, (uint8_t[32]){2, (uint8_t)number, (uint8_t)(number >> 8)});
    bed_redeploy(&m);
    return m;
}

struct span_member bed_listed(const struct bed_member *m, enum span_role role)
{
    return (struct span_member){m->stable_id, role, m->operator_.peer};
}

static struct mk_bytes bed_encode(struct bed *b, const struct mk_type *type, const void *value)
{
    struct mk_buf out = {0};
    struct mk_bytes copy;

    mk_encode(&out, type, value);
    copy = MK_BYTES(mk_arena_copy(&b->arena, out.p, out.n), out.n);
    mk_buf_done(&out);
    return copy;
}

struct mk_exhibit bed_commit(struct bed *b, struct bed_member *m, const void *value)
{
    static const struct mk_retirement_marker marker = {.reason.tag = mk_retirement_reason_Retired};
    const struct mk_surface_spec *spec = m->surface.spec;
    const struct mk_type *type = value == NULL       ? &mk_retirement_marker_type
                                 : spec->key != NULL ? &mk_map_op_type
                                                     : spec->value;
    struct mk_exhibit e = {.stable_id = m->stable_id,
                           .index = ++m->index,
                           .before = m->commit,
                           .marker = value == NULL};
    struct mk_peer_signature *signature = mk_arena_take(&b->arena, sizeof *signature);
    struct mk_id schema = value != NULL ? mk_surface_schema(spec) : mk_schema_digest(type), hash;

    e.payload = bed_encode(b, type, value != NULL ? value : &marker);
    hash = mk_hash(e.payload);
    m->commit = mk_commit_hash(&e.before, e.index, &schema, &hash);
    e.pointer =
        (struct mk_evidence_pointer){mk_member_id_of(&m->stable_id),
                                     mk_surface_id(m->surface.spec, &m->stable_id), 0, m->commit};
    assert_int_equal(mk_evidence_clock(&m->surface, e.index, e.marker, e.payload, &e.pointer.clock),
                     0);
    e.certificate = (struct mk_certificate){
        {m->deployment, 1, e.pointer.surface, e.index, m->commit}, {signature, 1}};
    signature->peer = m->key.peer;
    mk_head_sign(&m->key, &e.certificate.head, &signature->signature);
    return e;
}

struct mk_exhibit bed_insert(struct bed *b, struct bed_member *m, const void *key,
                             const void *value)
{
    const struct mk_surface_spec *spec = m->surface.spec;

    return bed_commit(
        b, m,
        &(struct mk_map_op){mk_map_op_Insert, .u.insert = {bed_encode(b, spec->key, key),
                                                           bed_encode(b, spec->value, value)}});
}

/* --- the log ---------------------------------------------------------------------------------- */

static struct mk_bytes bed_apply(struct bed *b, const struct mk_logged *e)
{
    struct mk_buf entry = {0}, snapshot = {0};
    struct mk_applied applied;
    struct mk_id hashes[2] = {{{0}}};

    if (b->index++ > 0 && !b->hurried) {
        mk_state_snapshot(b->replicas[1], &snapshot);
        assert_int_equal(mk_state_restore(b->replicas[1], mk_buf_bytes(&snapshot), NULL), 0);
    }
    mk_buf_put_u8(&entry, 0);
    mk_encode(&entry, &mk_logged_type, e);
    for (unsigned i = 0; i < 2; i++) {
        mk_state_apply(b->replicas[i], b->index, mk_buf_bytes(&entry), &applied);
        assert_false(applied.refused);
        if (!b->hurried)
            hashes[i] = mk_state_hash(b->replicas[i]);
    }
    assert_true(mk_id_eq(&hashes[0], &hashes[1]));
    mk_buf_done(&entry);
    mk_buf_done(&snapshot);
    return applied.outcome;
}

void bed_advance(struct bed *b, uint64_t ms_since_start)
{
    struct mk_logged e = {.tag = mk_logged_Advance,
                          .u.advance = {b->node.peer, BED_START_MS + ms_since_start}};
    struct mk_buf message = {0};

    b->now_ms = e.u.advance.unix_ms;
    mk_buf_put_str(&message, "mosaik.time.v1");
    mk_buf_put(&message, &organism, sizeof organism);
    mk_buf_put_u64le(&message, e.u.advance.unix_ms);
    mk_sign(&b->node, mk_buf_bytes(&message), &e.u.advance.signature);
    mk_buf_done(&message);
    bed_apply(b, &e);
}

void bed_revise(struct bed *b)
{
    struct mk_logged e = {mk_logged_Level, .u.level = {mk_state_level(b->replicas[0])}};

    while (e.u.level.protocol++ < MK_PROTOCOL_NEWEST)
        bed_apply(b, &e);
    for (const struct mk_machine *m = mk_state_machine(b->replicas[0]); m != NULL; m = m->inner) {
        e = (struct mk_logged){mk_logged_Revise,
                               .u.revise = {mk_str_of(m->ops->name), m->revision}};
        while (e.u.revise.revision++ < m->ops->revision)
            bed_apply(b, &e);
    }
}

void bed_open_unrevised(struct bed *b, struct mk_machine *first, struct mk_machine *second)
{
    const struct mk_roster roster = {
        .deployment = organism, .epoch = 1, .peers = {&b->node.peer, 1}};
    struct mk_logged e = {.tag = mk_logged_Genesis,
                          .u.genesis = {organism, roster, {(uint64_t[]){7}, 1}}};

    *b = (struct bed){.index = 0};
    mk_key_from_seed(&b->node, (uint8_t[32]){3});
    mk_key_from_seed(&b->operator_, (uint8_t[32]){4});
    e.u.genesis.default_operator = (struct mk_opt_peer){true, b->operator_.peer};
    assert_non_null(first);
    b->surfaces = first->ops->surfaces;
    b->replicas[0] =
        mk_state_new(&(struct mk_state_options){organism, organism, &roster, .machine = first});
    b->replicas[1] =
        mk_state_new(&(struct mk_state_options){organism, organism, &roster, .machine = second});
    bed_apply(b, &e);
    bed_advance(b, 0);
}

void bed_open(struct bed *b, struct mk_machine *first, struct mk_machine *second)
{
    bed_open_unrevised(b, first, second);
    bed_revise(b);
}

void bed_start_unrevised(struct bed *b, const struct coa_service *service, const char *content)
{
    struct mk_arena arena = {0};
    void *value = mk_arena_take(&arena, service->content.type->size);
    const struct coa_start start = {value, .stable_id = organism, .deployment = organism};
    struct mk_machine *machines[2];
    struct mk_fault fault;

    if (coa_read(value, &service->content, "content", mk_str_of(content), &arena, &fault) != 0)
        fail_msg("%s", fault.text);
    for (unsigned i = 0; i < 2; i++)
        assert_int_equal(service->machine(&machines[i], &start, &fault), 0);
    mk_arena_done(&arena);
    bed_open_unrevised(b, machines[0], machines[1]);
}

void bed_start(struct bed *b, const struct coa_service *service, const char *content)
{
    bed_start_unrevised(b, service, content);
    bed_revise(b);
}

void bed_close(struct bed *b)
{
    mk_state_free(b->replicas[0]);
    mk_state_free(b->replicas[1]);
    mk_arena_done(&b->arena);
}

/* --- commands --------------------------------------------------------------------------------- */

static int bed_deliver(struct bed *b, const struct mk_key *by, struct mk_bytes command)
{
    struct mk_logged e = {
        .tag = mk_logged_Execute,
        .u.execute = {.sender = by->peer, .session = b->index, .number = 1, .command = command}};
    struct mk_outcome o;

    assert_int_equal(mk_decode(&o, &mk_outcome_type, bed_apply(b, &e), &b->arena, NULL), 0);
    snprintf(b->rule, sizeof b->rule, "%.*s", (int)o.rule.n, o.rule.n > 0 ? o.rule.p : "");
    b->answer = o.answer;
    return -(int)o.status;
}

int bed_command(struct bed *b, const struct mk_key *by, const struct mk_type *type,
                const void *command)
{
    return bed_deliver(b, by, bed_encode(b, type, command));
}

int bed_execute(struct bed *b, const struct mk_key *by, const struct span_command *c,
                const struct mk_exhibit *evidence)
{
    struct mk_buf command = {0};
    int rv;

    span_command_put(&command, c, evidence);
    rv = bed_deliver(b, by, mk_buf_bytes(&command));
    mk_buf_done(&command);
    b->counts = (struct span_counts){0};
    if (rv == 0 && b->answer.n > 0 && c->tag == span_command_Observe)
        assert_int_equal(mk_decode(&b->counts, &span_counts_type, b->answer, NULL, NULL), 0);
    return rv;
}

int bed_send(struct bed *b, const struct mk_key *by, const struct mk_type *type,
             const void *own_command)
{
    return bed_execute(
        b, by,
        &(struct span_command){span_command_Own, .u.own = {bed_encode(b, type, own_command)}},
        NULL);
}

int bed_observe(struct bed *b, const struct mk_exhibit *v, size_t n)
{
    struct mk_evidence_pointer pointers[MK_EVIDENCE_MAX];
    struct span_command c = {.tag = span_command_Observe, .u.observe = {{pointers, n}}};

    for (size_t i = 0; i < n; i++)
        pointers[i] = v[i].pointer;
    return bed_execute(b, &b->node, &c, v);
}

int bed_say(struct bed *b, struct bed_member *m, const void *value)
{
    struct mk_exhibit e = bed_commit(b, m, value);

    return bed_observe(b, &e, 1);
}

int bed_seal(struct bed *b)
{
    return bed_execute(b, &b->node, &(struct span_command){.tag = span_command_Seal}, NULL);
}

struct span_command bed_enrolment(const struct bed_member *m, enum span_role role)
{
    struct span_command c = {.tag = span_command_Enrol, .u.enrol.role = role};

    c.u.enrol.record = (struct mk_deployment){
        .stable_id = m->stable_id,
        .deployment = m->deployment,
        .version = m->version,
        .roster = {.deployment = m->deployment, .epoch = 1, .peers = {&m->key.peer, 1}}};
    mk_deployment_sign(&c.u.enrol.record, &m->operator_);
    return c;
}

int bed_enrol(struct bed *b, const struct mk_key *by, const struct bed_member *m,
              enum span_role role)
{
    struct span_command c = bed_enrolment(m, role);

    return bed_execute(b, by, &c, NULL);
}

int bed_dismiss(struct bed *b, const struct mk_key *by, const struct bed_member *m)
{
    struct span_command c = {.tag = span_command_Dismiss,
                             .u.dismiss = {mk_member_id_of(&m->stable_id)}};

    return bed_execute(b, by, &c, NULL);
}

struct bed_member bed_join(struct bed *b, unsigned number, const struct mk_surface_spec *spec,
                           enum span_role role)
{
    bool numbered = spec->value->n_fields > 0 && strcmp(spec->value->fields[0].name, "seq") == 0;
    struct bed_member m =
        bed_member(number, (struct mk_evidence_surface){spec, numbered ? "seq" : NULL});

    bed_done(b, bed_enrol(b, &b->operator_, &m, role));
    return m;
}

void bed_speak(struct bed *b, struct bed_member *m, void *item)
{
    *(uint64_t *)item = m->index + 1;
    bed_done(b, bed_say(b, m, item));
}

void bed_speak_often(struct bed *b, struct bed_member *m, void *item, unsigned n)
{
    struct mk_exhibit v[MK_EVIDENCE_MAX];

    for (unsigned i = 0; i < n; i++) {
        *(uint64_t *)item = m->index + 1;
        v[i % MK_EVIDENCE_MAX] = bed_commit(b, m, item);
        if ((i + 1) % MK_EVIDENCE_MAX == 0 || i + 1 == n)
            bed_done(b, bed_observe(b, v, i % MK_EVIDENCE_MAX + 1));
    }
}

void bed_pass(struct bed *b, uint64_t ms)
{
    bed_advance(b, b->now_ms + ms - BED_START_MS);
    bed_done(b, bed_seal(b));
}

/* --- what was published ----------------------------------------------------------------------- */

static const void *bed_decode(struct bed *b, unsigned surface, struct mk_bytes bytes)
{
    const struct mk_type *type = b->surfaces[surface].value;
    void *value = mk_arena_take(&b->arena, type->size);

    bytes.p = mk_arena_copy(&b->arena, bytes.p, bytes.n);
    assert_int_equal(mk_decode(value, type, bytes, &b->arena, NULL), 0);
    return value;
}

const void *bed_item(struct bed *b, unsigned surface, uint64_t index)
{
    const struct mk_surfaces *s = mk_state_surfaces(b->replicas[0]);
    struct mk_bytes item;

    if (mk_stream_get(s, surface, index > 0 ? index : mk_surface_index(s, surface), &item) != 0)
        return NULL;
    return bed_decode(b, surface, item);
}

const void *bed_entry(struct bed *b, unsigned surface, const void *key)
{
    struct mk_bytes value;

    if (mk_map_get(mk_state_surfaces(b->replicas[0]), surface,
                   bed_encode(b, b->surfaces[surface].key, key), &value) != 0)
        return NULL;
    return bed_decode(b, surface, value);
}

uint64_t bed_length(struct bed *b, unsigned surface)
{
    return mk_surface_index(mk_state_surfaces(b->replicas[0]), surface);
}

struct mk_cap bed_cap(struct bed *b, const char *name)
{
    struct mk_caps caps = {.n = 0};

    mk_machine_caps(mk_state_machine(b->replicas[1]), mk_state_surfaces(b->replicas[1]), &caps);
    for (unsigned i = 0; i < caps.n; i++)
        if (strcmp(caps.v[i].name, name) == 0)
            return caps.v[i];
    fail_msg("there is no cap %s", name);
    return (struct mk_cap){0};
}
