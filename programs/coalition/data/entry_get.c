/* entry_get.c - what `coalition get` reads for each shape: one proven entry, a copy or a stream. */
#include "code_origin.h"
#include "entry.h"
#include "proof_file.h"
#include "stream.h"

#include <internal/ancestry.h>
#include <internal/bond_hosts.h>
#include <internal/calls.h>
#include <internal/cause.h>
#include <internal/collection_map.h>
#include <internal/logical.h>
#include <mosaik/consistency.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static void entry_print_copy(struct mk_collection *copy)
{
    entry_print_all(mk_collection_owner(copy), copy);
}

/** A retired map is listed for as long as it answers look-ups. The bond has seen the marker, so the
 * next snapshot is the final one. It is printed as it comes, since the copy ends right after it. */
static int entry_list_retired(struct entry_call *c, struct mk_bond *bond, struct mk_fault *reterr)
{
    static const struct mk_collection_cbs cbs = {.synced = entry_print_copy};
    struct mk_collection *copy;
    struct mk_bytes unused;
    int rv = mk_collection_lookup_wait(bond, c->spec, MK_BYTES("", 0), 0, left_until(c->deadline),
                                       &unused, &c->agent.arena, reterr);

    if (rv != 0 && rv != MK_ENOTFOUND)
        return rv;
    mk_collection_open(bond, &copy, c->spec, &cbs, c);
    rv = mk_collection_wait(copy, 0, left_until(c->deadline), reterr);
    mk_collection_close(copy);
    return rv == MK_ERETIRED ? 0 : rv;
}

/** Binds, and waits for a copy that is as new as the options ask. Unless the status is 0, there is
 * no copy. Otherwise *ret_err says whether it can be read, and the caller closes it. */
static int entry_fetch_copy(struct entry_call *c, struct mk_collection **ret, int *ret_err,
                            struct mk_fault *reterr)
{
    uint64_t version;
    const int status = entry_begin_read(c, NULL, &c->bond, &version);

    if (status != 0)
        return status;
    if (c->retired && !c->bound.reference.operator_.some)
        version = UINT64_MAX; /* up to the marker, also from a member that lags */
    mk_collection_open(c->bond, ret, c->spec, NULL, c);
    *ret_err =
        mk_collection_wait(*ret, mk_max(version, c->reaches), left_until(c->deadline), reterr);
    if (*ret_err == 0 && c->reach.max_age_ms > 0)
        *ret_err = mk_map_wait(mk_collection_map(*ret), c->reach.max_age_ms,
                               left_until(c->deadline), reterr);
    return 0;
}

static int entry_list(struct entry_call *c)
{
    struct mk_fault fault = {{0}};
    struct mk_collection *copy;
    int rv;
    const int status = entry_fetch_copy(c, &copy, &rv, &fault);

    if (status != 0)
        return status;
    if (rv == 0)
        entry_print_copy(copy);
    mk_collection_close(copy);
    /* The final snapshot is printed unseen, so its age and version cannot be required. */
    if (rv == MK_ERETIRED && c->reach.max_age_ms == 0 && c->reaches == 0)
        rv = entry_list_retired(c, c->bond, &fault);
    return rv != 0 ? entry_complain(c, rv, &fault) : 0;
}

/** origin may be NULL. */
static void entry_print_one(struct entry_call *c, const struct collection_entry *e,
                            uint64_t version, uint64_t time_ms, const struct code_origin *origin)
{
    json_t *o;

    if (!c->words.json) {
        entry_print(datum_word(c->spec->value, e->value, &c->agent.arena), '\n');
        if (origin != NULL)
            origin_print(origin);
        return;
    }
    o = collection_entry_json(c->spec, e);
    json_object_set_new(o, "version", json_integer((json_int_t)version));
    json_object_set_new(o, "time_ms", json_integer((json_int_t)time_ms));
    if (origin != NULL)
        origin_put_json(o, origin);
    print_json(o);
}

/** A proof names a vec's element by its label, so the one at an index is read from a copy. */
static int entry_get_at(struct entry_call *c)
{
    struct mk_fault fault = {{0}};
    struct collection_entry e;
    struct mk_collection *copy;
    uint64_t index;
    int status, rv;

    if (parse_u64(&index, c->words.v[1], UINT64_MAX) != 0)
        return complain(STATUS_USAGE, "%s is a vec, so KEY must be an index from 0", c->spec->name);
    status = entry_fetch_copy(c, &copy, &rv, &fault);
    if (status != 0)
        return status;
    if (rv == 0)
        rv = collection_entry_at(mk_collection_view(copy), index, &e, &fault);
    if (rv == 0)
        entry_print_one(c, &e, mk_collection_version(copy), mk_collection_time_ms(copy), NULL);
    mk_collection_close(copy);
    return rv != 0 ? entry_complain(c, rv, &fault) : 0;
}

/** An idle committee's time stands still, so a proof that is kept first asks for a recent one. */
static int entry_prove(struct entry_call *c, struct mk_bond *bond, struct mk_bytes key,
                       struct mk_buf *bytes, struct mk_fault *reterr)
{
    uint32_t half = left_until(c->deadline) / 2 + 1;
    struct mk_fault ignored = {{0}};

    mk_buf_clear(bytes);
    /* The first answer may be from before a retirement that the newest version tells of. */
    if (!c->retired && entry_early_take(c, &c->found)) {
        mk_buf_put(bytes, c->found.answer.p, c->found.answer.n);
        *reterr = c->found.fault;
        return c->found.status;
    }
    if (c->proof != NULL && c->reach.max_age_ms == 0 && !c->stale &&
        mk_collection_prove_wait(bond, c->spec, key, ENTRY_RECENT_MS,
                                 half < ENTRY_RENEW_MS ? half : ENTRY_RENEW_MS, bytes,
                                 &ignored) == 0)
        return 0;
    return mk_collection_prove_wait(bond, c->spec, key, c->reach.max_age_ms,
                                    left_until(c->deadline), bytes, reterr);
}

/** The verified answer for a key, at the version that entry_begin_read() asks for or later. */
static int entry_look_up(struct entry_call *c, struct mk_bytes key, struct mk_proof *ret,
                         struct mk_buf *bytes)
{
    struct mk_fault fault = {{0}};
    struct mk_bond *bond;
    uint64_t version;
    int rv = entry_begin_read(c, &key, &bond, &version);

    c->bond = rv == 0 ? bond : NULL;
    while (rv == 0) {
        rv = entry_prove(c, bond, key, bytes, &fault);
        if (rv == 0)
            rv = mk_proof_decode(ret, mk_buf_bytes(bytes), &c->agent.arena, &fault);
        if (rv == MK_ESTALE && version > 0 && c->reach.max_age_ms == 0)
            return complain_from(STATUS_TIMEOUT, &fault, "%s; --stale reads what one member has",
                                 fault.text);
        if (rv != 0)
            return entry_complain(c, rv, &fault);
        if (ret->certificate.head.index >= version)
            break;
        if (left_until(c->deadline) <= ENTRY_AGAIN_MS)
            return complain(STATUS_TIMEOUT,
                            "the member that answers has version %" PRIu64 " of %" PRIu64
                            "; --stale takes that",
                            ret->certificate.head.index, version);
        mk_loop_turn(c->agent.loop, ENTRY_AGAIN_MS);
    }
    return rv;
}

/** origin may be NULL. */
static int entry_show(struct entry_call *c, const struct mk_proof *p,
                      const struct code_origin *origin)
{
    struct collection_entry e;

    if (!p->stored.some)
        return complain_for(MK_ENOTFOUND, NULL, "%s: not there, and the committee proved it",
                            c->words.n > 1 ? c->words.v[1] : c->spec->name);
    if (c->proof != NULL && strcmp(c->proof, "-") == 0)
        return 0;
    e = collection_entry_of(c->spec, p->key, p->stored.v);
    entry_print_one(c, &e, p->certificate.head.index, p->certificate.head.time_ms, origin);
    return 0;
}

static int entry_show_with_code(struct entry_call *c, const struct mk_proof *p,
                                struct mk_bytes lookup)
{
    struct mk_fault fault = {{0}};
    struct mk_buf proof = {0};
    struct code_origin origin;
    int status;

    if (!p->stored.some)
        return entry_show(c, p, NULL);
    status = complain_of(organism_code_prove(c->agent.loop, c->bond, &proof, &origin,
                                             &(struct code_result){c->spec, lookup},
                                             left_until(c->deadline), &c->agent.arena, &fault),
                         &fault);
    if (status == 0 && c->proof != NULL) {
        proof_file_warn_if_outdated(&c->bound.reference, p);
        status = proof_file_write(c->proof, mk_buf_bytes(&proof), &c->agent.arena);
    }
    mk_buf_done(&proof);
    return status != 0 ? status : entry_show(c, p, &origin);
}

/** A struct key is printed as JSON, so the start of that text is a prefix too. Any other text is
 * accepted as such a prefix, and its complaint is only a hint. */
static void entry_parse_struct_prefix(struct entry_call *c)
{
    const char *text = c->keys.prefix;
    json_t *whole;

    if (text == NULL || text[0] == '\0' || !mk_is_plain_struct(c->spec->key))
        return;
    whole = json_loads(text, JSON_ALLOW_NUL, NULL);
    c->fields.some =
        (whole != NULL || text[0] != '{') &&
        key_range_parse_fields(&c->fields.v, c->spec->key, text, "--prefix", &c->agent.arena) == 0;
    json_decref(whole);
}

static int entry_refuse_reaches(void)
{
    return complain(STATUS_USAGE,
                    "--reaches waits for a whole copy; leave out KEY, --proof and the "
                    "options that select a range");
}

static int entry_get_many(struct entry_call *c)
{
    const char *option = key_range_needs_order(&c->keys);

    /* A whole map comes as a copy, which is of one version whatever its size. */
    if (c->spec->kind == MK_SURFACE_ORDERED && (c->proof != NULL || key_range_is_given(&c->keys) ||
                                                (c->reach.max_age_ms > 0 && c->reaches == 0)))
        return c->reaches > 0 ? entry_refuse_reaches() : entry_list_range(c);
    if (option != NULL)
        return complain(STATUS_USAGE, "%s needs a map of the kind \"ordered\", and %s is not one",
                        option, c->spec->name);
    if (c->proof != NULL)
        return complain(STATUS_USAGE, "--proof needs a KEY, or an ordered map");
    entry_parse_struct_prefix(c);
    return entry_list(c);
}

static int entry_get_one(struct entry_call *c)
{
    struct mk_buf bytes = {0};
    struct mk_proof proof = {0};
    struct mk_bytes key;
    int status;

    if (c->reaches > 0)
        return entry_refuse_reaches();
    status = collection_key_parse(&key, c->spec, c->words.v[1], &c->agent.arena);
    if (status == 0 && c->code)
        status = agent_find(&c->agent, c->stable_id, &c->bound);
    if (status == 0 && c->code)
        status = origin_require_current(&c->agent, &c->bound, c->reach.timeout_ms);
    if (status == 0 && c->code)
        status = origin_require_module(&c->bound);
    if (status == 0)
        status = entry_look_up(c, key, &proof, &bytes);
    if (status == 0 && c->proof != NULL && !c->code)
        status =
            proof_file_keep(c->proof, mk_buf_bytes(&bytes), &c->bound.reference, &c->agent.arena);
    if (status == 0)
        status = c->code ? entry_show_with_code(c, &proof, mk_buf_bytes(&bytes))
                         : entry_show(c, &proof, NULL);
    mk_buf_done(&bytes);
    return status;
}

static struct stream_input entry_stream_input(const struct entry_call *c)
{
    return (struct stream_input){c->words,  c->reach,          c->producer,
                                 c->stream, .count = c->count, .oldest = c->oldest};
}

static int entry_get_stream(struct entry_call *c)
{
    const struct stream_input in = entry_stream_input(c);
    const int status = entry_bond(c, &c->bond);

    return status != 0 ? status : stream_tail_feed(&in, c->bond, c->spec);
}

int entry_get_from_producer(const struct entry_call *c)
{
    const struct stream_input in = entry_stream_input(c);
    const int status = entry_check_options(c, MK_SURFACE_STREAM);

    return status != 0 ? status : stream_tail_direct(&in);
}

int entry_get(struct entry_call *c)
{
    const enum mk_surface_kind kind = c->spec->kind;
    const int status = entry_check_options(c, kind);

    if (status != 0)
        return status;
    if (kind == MK_SURFACE_STREAM)
        return entry_get_stream(c);
    if (c->watch && mk_surface_is_map(kind) && !c->snapshots)
        return entry_watch(c);
    if (c->watch) {
        entry_parse_struct_prefix(c);
        return entry_watch_snapshots(c);
    }
    if (c->words.n > 1)
        return kind == MK_SURFACE_VEC ? entry_get_at(c) : entry_get_one(c);
    return collection_is_single(c->spec->kind) && c->reaches == 0 ? entry_get_one(c)
                                                                  : entry_get_many(c);
}
