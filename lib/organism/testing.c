/* testing.c - one replica for authors' unit tests (coalition/organism.h, testing.h). */
#include "organism/testing.h"

#include <coalition/crypto.h>

#include <string.h>

static struct mk_key testing_key(const char *name)
{
    const struct mk_id seed = mk_hash(mk_str_bytes(mk_str_of(name)));
    struct mk_key key;

    mk_key_from_seed(&key, seed.b);
    return key;
}

void coa_test_key(struct mk_key *ret, const char *name)
{
    *ret = testing_key(name);
}

struct mk_peer coa_test_peer(const char *name)
{
    return testing_key(name).peer;
}

struct coa_test *organism_test_new(const struct organism *o, const void *content)
{
    const struct mk_key member = testing_key("member"), operator_ = testing_key("operator");
    struct coa_test *t = mk_alloc(sizeof *t);

    t->organism = o;
    t->machine = organism_machine_new(o, content);
    t->machine->in_test = true;
    t->solo = mk_solo_new(&t->machine->base, &member, &operator_.peer);
    return t;
}

static int testing_found(struct coa_test **ret, const struct coa_service *s, const char *text,
                         struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    void *content = mk_arena_take(&arena, s->content.type->size);
    int rv = coa_read(content, &s->content, "content", mk_str_of(text), &arena, reterr);

    if (rv == 0)
        *ret = organism_test_new(organism_of(s), content);
    mk_arena_done(&arena);
    return rv;
}

int organism_test_open(struct coa_test **ret, const struct coa_service *s, const char *content,
                       uint16_t revision, struct mk_fault *reterr)
{
    struct coa_test *t = NULL;
    int rv = testing_found(&t, s, content != NULL && *content != '\0' ? content : "{}", reterr);

    if (rv == 0)
        rv = coa_test_advance(t, COA_TEST_START_MS, reterr);
    while (rv == 0 && t->machine->base.revision < revision)
        rv = coa_test_upgrade(t, reterr);
    if (rv == 0)
        *ret = t;
    else
        coa_test_close(t);
    return rv;
}

int coa_test_open(struct coa_test **ret, const struct coa_organism *o, const char *content,
                  uint16_t revision, struct mk_fault *reterr)
{
    const struct coa_service *service = NULL;
    int rv = coa_organism_define(&service, o, reterr);

    if (rv == 0)
        rv = organism_test_open(ret, service, content, revision, reterr);
    if (rv == 0)
        (*ret)->owned = service;
    else
        coa_organism_undefine(service);
    return rv;
}

void coa_test_close(struct coa_test *t)
{
    if (t == NULL)
        return;
    mk_solo_free(t->solo);
    mk_arena_done(&t->reading.arena);
    coa_organism_undefine(t->owned);
    mk_free(t);
}

/* A test gets the reason of a failure, where a client would get the fixed refusal. */
static int testing_result(struct coa_test *t, int status, struct mk_fault *reterr)
{
    if (t->machine->n_errors == 0)
        return status;
    t->machine->n_errors = 0;
    return mk_fault_from(reterr, MK_EINVALID, &t->machine->error, "%s", t->machine->error.text);
}

int organism_test_call(struct coa_test *t, struct mk_bytes *ret_answer, enum organism_kind kind,
                       unsigned index, const struct mk_peer *sender, struct mk_bytes input,
                       struct mk_fault *reterr)
{
    struct mk_machine *m = &t->machine->base;
    struct mk_buf call = {0}, answer = {0};
    int rv = 0;

    if (kind == ORGANISM_SOURCE || kind == ORGANISM_GAP) {
        mk_put_varint(&call,
                      kind == ORGANISM_GAP ? ORGANISM_TAG_TEST_GAP : ORGANISM_TAG_TEST_SOURCE);
        mk_put_varint(&call, index);
        mk_buf_put(&call, input.p, input.n);
    } else {
        rv = organism_put_call(t->organism, &call, kind, index, m->revision, input, reterr);
    }
    mk_arena_done(&t->reading.arena);
    if (rv == 0 && kind == ORGANISM_QUERY) {
        t->machine->query_sender = sender;
        rv = m->ops->query(m, mk_solo_surfaces(t->solo), mk_buf_bytes(&call), &answer, reterr);
        t->machine->query_sender = NULL;
        *ret_answer = mk_arena_keep_bytes(&t->reading.arena, &answer);
    } else if (rv == 0) {
        rv = mk_solo_execute(t->solo, ret_answer, sender, mk_buf_bytes(&call), reterr);
    }
    mk_buf_done(&call);
    return testing_result(t, rv, reterr);
}

static int testing_call_typed(struct coa_test *t, void *ret_answer, enum organism_kind kind,
                              unsigned index, const struct mk_peer *sender, const void *input,
                              struct mk_fault *reterr)
{
    struct mk_arena *a = &t->reading.arena;
    struct mk_bytes encoded, answer = {0};
    int rv = organism_encode_input(t->organism, &encoded, kind, index, input, a, reterr);

    if (rv == 0)
        rv = organism_test_call(t, &answer, kind, index, sender, encoded, reterr);
    if (rv == 0)
        rv = organism_decode_answer(organism_handler(t->organism, kind, index), ret_answer, answer,
                                    a, reterr);
    return rv;
}

int coa_test_execute(struct coa_test *t, void *ret_answer, const char *sender, unsigned command,
                     const void *input, struct mk_fault *reterr)
{
    const struct mk_peer peer = coa_test_peer(sender);

    return testing_call_typed(t, ret_answer, ORGANISM_COMMAND, command, &peer, input, reterr);
}

int coa_test_query(struct coa_test *t, void *ret_answer, unsigned query, const void *input,
                   struct mk_fault *reterr)
{
    return coa_test_query_as(t, ret_answer, "client", query, input, reterr);
}

int coa_test_query_as(struct coa_test *t, void *ret_answer, const char *sender, unsigned query,
                      const void *input, struct mk_fault *reterr)
{
    const struct mk_peer peer = coa_test_peer(sender);

    return testing_call_typed(t, ret_answer, ORGANISM_QUERY, query, &peer, input, reterr);
}

int coa_test_observe(struct coa_test *t, unsigned source, const struct mk_id *member,
                     const void *key, const void *value, struct mk_fault *reterr)
{
    const struct mk_surface_spec *s;
    struct mk_buf input = {0};
    struct mk_bytes answer;
    struct mk_peer sender;
    int rv;

    if (source >= t->organism->author->n_sources)
        return mk_fault(reterr, MK_EINVALID, "there is no source %u", source);
    s = &t->organism->author->sources[source].surface;
    if (s->key != NULL)
        mk_encode(&input, s->key, key);
    mk_encode(&input, s->value, value);
    memcpy(sender.b, member->b, sizeof sender.b);
    rv = organism_test_call(t, &answer, ORGANISM_SOURCE, source, &sender, mk_buf_bytes(&input),
                            reterr);
    mk_buf_done(&input);
    return rv;
}

int coa_test_gap(struct coa_test *t, const struct mk_id *member, const struct coa_gap *gap,
                 struct mk_fault *reterr)
{
    struct mk_bytes answer;
    struct mk_peer sender;

    if (gap->source >= t->organism->author->n_sources)
        return mk_fault(reterr, MK_EINVALID, "there is no source %u", gap->source);
    memcpy(sender.b, member->b, sizeof sender.b);
    return organism_test_call(t, &answer, ORGANISM_GAP, gap->source, &sender,
                              organism_gap_input(gap->first, gap->last, &t->reading.arena), reterr);
}

int coa_test_advance(struct coa_test *t, uint64_t ms, struct mk_fault *reterr)
{
    mk_solo_advance(t->solo, ms);
    return testing_result(t, 0, reterr);
}

int coa_test_upgrade(struct coa_test *t, struct mk_fault *reterr)
{
    if (t->machine->base.revision == t->organism->author->revision)
        return mk_fault(reterr, MK_EINVALID, "the newest revision is %u",
                        t->machine->base.revision);
    mk_solo_revise(t->solo);
    return testing_result(t, 0, reterr);
}

struct coa_context *coa_test_state(struct coa_test *t)
{
    const struct mk_arena lent = t->reading.arena;

    organism_run_begin(&t->reading, t->machine, mk_solo_surfaces(t->solo), ORGANISM_QUERY);
    t->reading.arena = lent;
    return &t->reading.context;
}

bool organism_test_item(struct coa_test *t, struct mk_bytes *ret, unsigned stream, uint64_t index)
{
    struct organism_run *r = organism_run_of(coa_test_state(t));

    return organism_run_surface(r, stream, MK_SURFACE_STREAM) != NULL &&
           mk_stream_get(r->changes.surfaces, r->changes.first_surface + stream, index, ret) == 0;
}

bool coa_test_item(struct coa_test *t, unsigned stream, uint64_t index, void *ret_item)
{
    struct mk_bytes item;

    return organism_test_item(t, &item, stream, index) &&
           mk_decode(ret_item, t->organism->author->specs[stream].value, item, &t->reading.arena,
                     NULL) == 0;
}

struct mk_id coa_test_hash(struct coa_test *t)
{
    return mk_solo_hash(t->solo);
}
