/* What a machine can do while it applies a command: refuse it, answer it, mutate its
 * surfaces. Each mutation that changes something is one commit and is named in the
 * outcome. A refusal must come before the first mutation; a machine that does not keep
 * to that is a mistake of ours, and stops the process rather than let replicas
 * disagree with what was told to the sender. */
#include "collections/shape.h"
#include "state/state_int.h"

#include <mosaik/distrust.h>

#include <stdarg.h>
#include <internal/apply.h>
#include <internal/outcome.h>

#include <stdio.h>
#include <internal/closed.h>

#include <string.h>

void mk_apply_begin(struct mk_apply *a, struct mk_state *s, uint64_t index,
                    const struct mk_peer *sender)
{
    a->s = s;
    a->index = index + s->writes.n_batched; /* machines name leases and the like by it */
    a->sender = sender;
    a->session = a->number = 0;
    mk_buf_clear(&a->refs);
    a->n_refs = 0;
    mk_buf_clear(&a->answer);
    a->mutated = a->refused = false;
    a->rule[0] = 0;
    a->changed = 0;
    a->evidence = NULL;
    a->n_evidence = 0;
    a->n_cited = 0;
}

uint64_t mk_apply_time_ms(const struct mk_apply *a)
{
    return a->s->time_ms;
}

uint64_t mk_apply_index(const struct mk_apply *a)
{
    return a->index;
}

const struct mk_peer *mk_apply_sender(const struct mk_apply *a)
{
    return a->sender;
}

const struct mk_roster *mk_apply_roster(const struct mk_apply *a)
{
    return &a->s->roster;
}

const struct mk_trust *mk_apply_trust(const struct mk_apply *a)
{
    return mk_state_trust(a->s);
}

bool mk_apply_tolerates_liars(const struct mk_apply *a)
{
    return mk_state_tolerates_liars(a->s);
}

const struct mk_founding *mk_apply_founding(const struct mk_apply *a)
{
    return a->s->founded ? &a->s->founding : NULL;
}

const struct mk_id *mk_apply_deployment(const struct mk_apply *a)
{
    return &a->s->deployment;
}

const struct mk_surfaces *mk_apply_surfaces(const struct mk_apply *a)
{
    return &a->s->surfaces;
}

/* A byte cut in the middle of a character would make the outcome undecodable. */
static void machine_cut_to_utf8(char *text)
{
    size_t n = strlen(text);

    while (n > 0 && !mk_utf8_valid(text, n))
        text[--n] = 0;
}

__attribute__((format(printf, 3, 0))) static void
machine_refuse(struct mk_apply *a, enum mk_cause cause, const char *fmt, va_list ap)
{
    MK_ASSERT(!a->mutated);
    vsnprintf(a->rule, sizeof a->rule, fmt, ap);
    machine_cut_to_utf8(a->rule);
    a->cause = (struct mk_cause_tag){{(uint8_t)cause}};
    a->refused = true;
}

int mk_refuse(struct mk_apply *a, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    machine_refuse(a, MK_CAUSE_RULE, fmt, ap);
    va_end(ap);
    return MK_EREFUSED;
}

int mk_refuse_for(struct mk_apply *a, enum mk_cause cause, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    machine_refuse(a, cause, fmt, ap);
    va_end(ap);
    return MK_EREFUSED;
}

int mk_refuse_with(struct mk_apply *a, const struct mk_fault *why)
{
    mk_refuse(a, "%s", why->text);
    if (mk_fault_cause(why) != MK_CAUSE_NONE)
        a->cause = mk_cause_tag_of(why);
    return MK_EREFUSED;
}

int mk_apply_refusal(const struct mk_apply *a, struct mk_fault *ret)
{
    MK_ASSERT(a->refused);
    return mk_fault_received(ret, MK_EREFUSED, MK_OLDER_OUTCOME, mk_str_of(a->rule),
                             MK_BYTES(a->cause.b, sizeof a->cause.b));
}

void mk_answer(struct mk_apply *a, struct mk_bytes answer)
{
    MK_ASSERT(answer.n <= MK_ANSWER_MAX);
    mk_buf_clear(&a->answer);
    mk_buf_put(&a->answer, answer.p, answer.n);
}

static struct mk_surface *machine_surface_at(struct mk_apply *a, unsigned surface)
{
    MK_ASSERT(surface < mk_surfaces_live(&a->s->surfaces));
    MK_ASSERT(!a->refused);
    return &a->s->surfaces.v[surface];
}

static struct mk_surface *machine_surface_of(struct mk_apply *a, unsigned surface,
                                             enum mk_surface_kind kind)
{
    struct mk_surface *s = machine_surface_at(a, surface);

    MK_ASSERT(kind == MK_SURFACE_MAP ? mk_surface_is_map(s->spec->kind) : s->spec->kind == kind);
    return s;
}

void mk_apply_note_commit(struct mk_apply *a, unsigned surface)
{
    const struct mk_surface *s = &a->s->surfaces.v[surface];

    a->mutated = true;
    a->changed |= 1ull << surface;
    /* Its proof would have the hashes of other people's commits. */
    if (a->n_refs == MK_COMMITS_MAX || s->closed.is)
        return;
    mk_buf_put(&a->refs, s->id.b, sizeof s->id.b);
    mk_put_varint(&a->refs, s->index);
    mk_buf_put(&a->refs, s->commit.b, sizeof s->commit.b);
    a->n_refs++;
}

static int machine_map_op(struct mk_apply *a, unsigned surface, const struct mk_map_op *op,
                          bool *ret_changed)
{
    struct mk_surface *s = machine_surface_of(a, surface, MK_SURFACE_MAP);
    bool changed;
    int rv;

    if (s->retired)
        return MK_ERETIRED;
    rv = mk_surface_map_op(s, op, &changed);
    if (rv != 0)
        return rv;
    if (changed)
        mk_apply_note_commit(a, surface);
    if (ret_changed != NULL)
        *ret_changed = changed;
    return 0;
}

int mk_map_insert(struct mk_apply *a, unsigned surface, struct mk_bytes key, struct mk_bytes value,
                  bool *ret_changed)
{
    struct mk_map_op op = {.tag = mk_map_op_Insert, .u.insert = {key, value}};

    if (key.n > MK_KEY_MAX || value.n > MK_VALUE_MAX)
        return MK_ELIMIT;
    return machine_map_op(a, surface, &op, ret_changed);
}

int mk_map_remove(struct mk_apply *a, unsigned surface, struct mk_bytes key, bool *ret_changed)
{
    struct mk_map_op op = {.tag = mk_map_op_Remove, .u.remove = {key}};

    if (key.n > MK_KEY_MAX)
        return MK_ELIMIT;
    return machine_map_op(a, surface, &op, ret_changed);
}

int mk_map_compare_set(struct mk_apply *a, unsigned surface, struct mk_bytes key,
                       const struct mk_bytes *expect, struct mk_bytes value, bool *ret_changed)
{
    struct mk_map_op op = {.tag = mk_map_op_CompareSet,
                           .u.compare_set = {.key = key, .value = value}};

    if (key.n > MK_KEY_MAX || value.n > MK_VALUE_MAX)
        return MK_ELIMIT;
    if (expect != NULL && expect->n > MK_VALUE_MAX)
        return MK_EREFUSED; /* no such value can be there */
    if (expect != NULL)
        op.u.compare_set.expect = (struct mk_opt_map_op_value){.some = true, .v = *expect};
    return machine_map_op(a, surface, &op, ret_changed);
}

int mk_map_clear(struct mk_apply *a, unsigned surface, bool *ret_changed)
{
    return machine_map_op(a, surface, &(struct mk_map_op){.tag = mk_map_op_Clear}, ret_changed);
}

void mk_stream_append(struct mk_apply *a, unsigned surface, struct mk_bytes item)
{
    struct mk_surface *s = machine_surface_of(a, surface, MK_SURFACE_STREAM);

    MK_ASSERT(item.n <= MK_VALUE_MAX);
    if (s->retired)
        return;
    mk_surface_commit(s, &s->schema, item);
    mk_apply_note_commit(a, surface);
}

int mk_collection_apply(struct mk_apply *a, unsigned surface, const struct mk_op *op,
                        struct mk_written *ret, struct mk_fault *reterr)
{
    struct mk_surface *s = machine_surface_at(a, surface);
    bool changed;
    int rv = mk_shape_apply(s, op, &changed, reterr);

    if (rv != 0)
        return rv;
    if (changed) /* of several appended items the last one stands for all */
        mk_apply_note_commit(a, surface);
    *ret = (struct mk_written){.version = s->index, .changed = changed};
    return 0;
}

struct mk_id mk_machine_signature(const struct mk_machine_ops *ops)
{
    struct mk_hasher h;

    mk_hasher_init(&h);
    mk_hasher_put_str(&h, "mosaik.machine.v1");
    mk_hasher_put_u64le(&h, strlen(ops->name));
    mk_hasher_put_str(&h, ops->name);
    mk_hasher_put_u64le(&h, ops->version);
    for (unsigned i = 0; i < ops->n_surfaces && ops->surfaces[i].since == 0; i++) {
        struct mk_id schema = mk_surface_schema(&ops->surfaces[i]);

        mk_hasher_put_u64le(&h, (uint64_t)ops->surfaces[i].kind);
        mk_hasher_put_u64le(&h, strlen(ops->surfaces[i].name));
        mk_hasher_put_str(&h, ops->surfaces[i].name);
        mk_hasher_put(&h, schema.b, sizeof schema.b);
        if (ops->surfaces[i].capacity > 0)
            mk_hasher_put_u64le(&h, ops->surfaces[i].capacity);
        if (mk_closure_at(&ops->surfaces[i], 0) != MK_OPEN)
            mk_hasher_put(&h, &ops->surfaces[i].closed, sizeof ops->surfaces[i].closed);
    }
    return mk_hasher_end(&h);
}

void mk_outcome_put(struct mk_buf *out, int err, const char *rule, struct mk_bytes refs,
                    size_t n_refs, struct mk_bytes answer)
{
    size_t rule_n = strlen(rule);

    mk_put_varint(out, (uint64_t)-err);
    mk_put_varint(out, rule_n);
    mk_buf_put(out, rule, rule_n);
    mk_put_varint(out, n_refs);
    mk_buf_put(out, refs.p, refs.n);
    mk_put_varint(out, answer.n);
    mk_buf_put(out, answer.p, answer.n);
}

void mk_outcome_plain(struct mk_buf *out, int err, const char *rule)
{
    mk_outcome_put(out, err, rule, MK_BYTES(NULL, 0), 0, MK_BYTES(NULL, 0));
}

void mk_outcome_put_tagged(struct mk_buf *out, int err, const char *rule, struct mk_cause_tag tag)
{
    mk_outcome_put(out, err, rule, MK_BYTES(NULL, 0), 0,
                   MK_BYTES(tag.b, err != 0 ? sizeof tag.b : 0));
}

void mk_outcome_put_fault(struct mk_buf *out, int err, const struct mk_fault *why)
{
    mk_outcome_put_tagged(out, err, why->text, mk_cause_tag_of(why));
}

void mk_state_put_refusal(struct mk_state *s, int err, const char *rule, struct mk_cause_tag tag)
{
    if (s->level >= MK_PROTOCOL_CAUSES)
        mk_outcome_put_tagged(&s->outcome, err, rule, tag);
    else
        mk_outcome_plain(&s->outcome, err, rule);
}
