/* code.c - the types of the code map, and reading it (code.h). */
#include "organism/code.h"
#include "organism/changes.h"
#include "organism/definition.h"

#include <mosaik/collection.h>
#include <mosaik/proof.h>
#include <mosaik/text.h>

#include <string.h>

MK_STRUCT_DEFINE(coa_code_file, "CodeFile", CODE_FILE_TABLE)
MK_OPTION_DEFINE(coa_code_opt_file, coa_code_file)
MK_STRUCT_DEFINE(coa_code_module, "CodeModule", CODE_MODULE_TABLE)
MK_OPTION_DEFINE(coa_code_opt_module, coa_code_module)
MK_STRUCT_DEFINE(coa_code_position, "CodePosition", CODE_POSITION_TABLE)
MK_SEQ_DEFINE(coa_code_positions, coa_code_position, ORGANISM_SURFACES_MAX, 0)
MK_STRUCT_DEFINE(coa_code_boundary, "CodeBoundary", CODE_BOUNDARY_TABLE)
MK_OPTION_DEFINE(coa_code_opt_boundary, coa_code_boundary)
MK_STRUCT_DEFINE(coa_code_period, "CodePeriod", CODE_PERIOD_TABLE)
MK_STRUCT_DEFINE(coa_code_approval, "CodeApproval", CODE_APPROVAL_TABLE)
MK_SEQ_DEFINE(coa_code_approvals, coa_code_approval, MK_ROSTER_MAX, 0)
MK_STRUCT_DEFINE(coa_code_pending, "CodePending", CODE_PENDING_TABLE)
MK_STRUCT_DEFINE(coa_code_failure, "CodeFailure", CODE_FAILURE_TABLE)
MK_OPTION_DEFINE(coa_code_opt_failure, coa_code_failure)
MK_ENUM_DEFINE(coa_code_entry, "CodeEntry", CODE_ENTRY_TABLE)

const struct mk_surface_spec organism_code_spec = {.kind = MK_SURFACE_MAP,
                                                   .name = CODE_MAP_NAME,
                                                   .key = &mk_text_type,
                                                   .value = &coa_code_entry_type,
                                                   .retain_commits = 256};

static bool code_file_eq(const struct coa_code_file *a, const struct coa_code_file *b)
{
    return mk_id_eq(&a->hash, &b->hash) && a->size == b->size;
}

bool coa_code_module_eq(const struct coa_code_module *a, const struct coa_code_module *b)
{
    return a->revision == b->revision && code_file_eq(&a->file, &b->file) &&
           a->state_limit == b->state_limit && a->interpreter.some == b->interpreter.some &&
           (!a->interpreter.some || code_file_eq(&a->interpreter.v, &b->interpreter.v));
}

struct mk_bytes coa_code_key(const char *text, struct mk_arena *a)
{
    const struct mk_str key = mk_str_of(text);

    return mk_encode_in(a, &mk_text_type, &key);
}

struct mk_bytes coa_code_period_key(uint32_t number, struct mk_arena *a)
{
    return coa_code_key(mk_arena_printf(a, CODE_KEY_MODULE "%u", number), a);
}

const struct coa_code_entry *coa_code_entry_at(const struct mk_view *v, struct mk_bytes key,
                                               enum coa_code_entry_tag tag, struct mk_arena *a)
{
    const struct coa_code_entry *e;
    struct mk_bytes value;

    if (mk_view_get(v, key, &value) != 0)
        return NULL;
    e = mk_decode_in(a, &coa_code_entry_type, mk_arena_bytes(a, value));
    return e != NULL && e->tag == tag ? e : NULL;
}

bool coa_code_map_of(struct code_map *ret, const struct mk_view *v, struct mk_arena *a)
{
    const struct coa_code_entry *current =
        coa_code_entry_at(v, coa_code_key(CODE_KEY_CURRENT, a), coa_code_entry_Period, a);
    const struct coa_code_entry *pending =
        coa_code_entry_at(v, coa_code_key(CODE_KEY_APPROVALS, a), coa_code_entry_Pending, a);
    const struct coa_code_entry *failure =
        coa_code_entry_at(v, coa_code_key(CODE_KEY_FAILURE, a), coa_code_entry_Failure, a);
    const size_t n = current != NULL ? (size_t)current->u.period.number + 1 : 0;
    struct coa_code_period *periods;

    if (n > CODE_MODULES_MAX)
        return false;
    periods = mk_arena_take(a, (n + 1) * sizeof *periods);
    for (uint32_t i = 0; i < n; i++) {
        const struct coa_code_entry *e =
            coa_code_entry_at(v, coa_code_period_key(i, a), coa_code_entry_Period, a);

        if (e == NULL)
            return false;
        periods[i] = e->u.period;
    }
    *ret = (struct code_map){periods, n};
    if (pending != NULL)
        ret->approvals = pending->u.pending.approvals;
    if (failure != NULL)
        ret->failure = (struct coa_code_opt_failure){true, failure->u.failure};
    return true;
}

/* A member renews the certificate of an unchanged map only when somebody asks for a fresh one. */
static int code_await_fresh(struct mk_bond *b, uint64_t *ret_version, uint64_t max_age_ms,
                            uint32_t timeout_ms, struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_buf bytes = {0};
    struct mk_proof proof;
    int rv = mk_collection_prove_wait(b, &organism_code_spec, coa_code_key(CODE_KEY_CURRENT, a),
                                      max_age_ms, timeout_ms, &bytes, reterr);

    if (rv == 0)
        rv = mk_proof_decode(&proof, mk_buf_bytes(&bytes), a, reterr);
    if (rv == 0)
        *ret_version = proof.certificate.head.index;
    mk_buf_done(&bytes);
    return rv;
}

int organism_code_fetch(struct mk_bond *b, struct code_map *ret, uint64_t max_age_ms,
                        uint32_t timeout_ms, struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_collection *copy = NULL;
    uint64_t version = 0;
    int rv = code_await_fresh(b, &version, max_age_ms, timeout_ms, a, reterr);

    if (rv == 0 && (rv = mk_collection_open(b, &copy, &organism_code_spec, NULL, NULL)) != 0)
        mk_fault(reterr, rv, "the code map cannot be read: %s", mk_strerror(rv));
    if (rv == 0)
        rv = mk_collection_wait(copy, version, timeout_ms, reterr);
    if (rv == 0 && !coa_code_map_of(ret, mk_collection_view(copy), a))
        rv = mk_fault(reterr, MK_EMALFORMED, "the committee has certified an invalid code map");
    if (copy != NULL)
        mk_collection_close(copy);
    return rv;
}

const struct coa_code_module *coa_code_map_approval(const struct code_map *map,
                                                    const struct mk_peer *member)
{
    for (size_t i = 0; i < map->approvals.n; i++)
        if (mk_peer_eq(&map->approvals.v[i].member, member))
            return &map->approvals.v[i].module;
    return NULL;
}

void organism_code_put_approval(struct mk_buf *out, const struct coa_code_module *module)
{
    struct coa_code_opt_module approved = {0};

    if (module != NULL)
        approved = (struct coa_code_opt_module){true, *module};
    mk_put_varint(out, ORGANISM_TAG_APPROVE);
    mk_encode(out, &coa_code_opt_module_type, &approved);
}
