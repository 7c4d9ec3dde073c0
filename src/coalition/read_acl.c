/* read_acl.c - `acl = [ { require = "tdx", ... }, ... ]` (docs/reference/files.md). */
#include "coalition/reader.h"
#include "coalition/unpinned.h"

#include <internal/libc.h>
#include <mosaik/pins.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* What the keys of a clause are read into. */
struct acl_input {
    struct mk_acl_clause clause;
    struct coa_foreign_issuer foreign;
};

#define ACL_AT(member) offsetof(struct acl_input, clause.u.member)
#define REQUIRE {"require", coa_read_ignore, 0, true}
#define REGISTER(of, name) {#name, coa_read_opt_b48, ACL_AT(of.measurements.name), false}
#define TDX(of)                                                                            \
    REQUIRE, {"mr_td", coa_read_b48, ACL_AT(of.measurements.mr_td), true},                 \
        REGISTER(of, mr_config_id), REGISTER(of, mr_owner), REGISTER(of, mr_owner_config), \
        REGISTER(of, rtmr0), REGISTER(of, rtmr1), REGISTER(of, rtmr2), REGISTER(of, rtmr3)

static int acl_measurements_cmp(const void *a, const void *b)
{
    struct mk_buf x = {0}, y = {0};
    int order;

    mk_encode(&x, &mk_measurements_type, a);
    mk_encode(&y, &mk_measurements_type, b);
    order = mk_bytes_cmp(mk_buf_bytes(&x), mk_buf_bytes(&y));
    mk_buf_done(&x);
    mk_buf_done(&y);
    return order;
}

static int acl_read_set(struct reader *r, const struct coa_tree *n, const struct field *f,
                        void *ret)
{
    struct mk_measurements_set *set = ret;
    void *items;
    int rv;

    (void)f;
    rv = coa_read_tables(r, n, "set", MK_ACL_SET_MAX, coa_measurements_fields, MEASUREMENTS_FIELDS,
                         sizeof(struct mk_measurements), &items, &set->n);
    if (rv != 0)
        return rv;
    if (set->n == 0)
        return coa_reader_fail(r, n->at, "set is empty; it must have an item");
    mk_sort(items, set->n, sizeof(struct mk_measurements), acl_measurements_cmp);
    set->v = items;
    for (size_t i = 1; i < set->n; i++) {
        if (acl_measurements_cmp(&set->v[i - 1], &set->v[i]) == 0)
            return coa_reader_fail(r, n->at, "set holds an item twice; items must be distinct");
    }
    return 0;
}

static int acl_read_roots(struct reader *r, const struct coa_tree *n, const struct field *f,
                          void *ret)
{
    struct mk_issuer_roots *roots = ret;
    struct mk_id *ids = NULL;
    int rv = coa_read_id_set(r, n, MK_ACL_SET_MAX, &ids, &roots->n);

    (void)f;
    roots->v = ids;
    return rv;
}

static int acl_read_peers(struct reader *r, const struct coa_tree *n, const struct field *f,
                          void *ret)
{
    struct mk_peer_list *peers = ret;
    struct mk_id *ids = NULL;
    int rv = coa_read_id_set(r, n, MK_PEER_LIST_MAX, &ids, &peers->n);

    (void)f;
    _Static_assert(sizeof(struct mk_id) == sizeof(struct mk_peer), "both are 32 bytes");
    peers->v = (const struct mk_peer *)(const void *)ids;
    return rv;
}

static const struct field own_fields[] = {REQUIRE};
static const struct field issuer_fields[] = {
    REQUIRE,
    {"root", coa_read_id, ACL_AT(recognise_issuer.root), true},
    {"operator", coa_read_opt_peer, offsetof(struct acl_input, foreign.operator), false},
    {"committee", coa_read_committee, offsetof(struct acl_input, foreign.committee), false},
    TRUST_FIELDS(coa_read_trust, offsetof(struct acl_input, foreign.trust)),
};
static const struct field tdx_fields[] = {TDX(require_tdx)};
static const struct field peer_tdx_fields[] = {TDX(verify_peer_tdx)};
static const struct field tdx_in_fields[] = {REQUIRE,
                                             {"set", acl_read_set, ACL_AT(tdx_in_set.set), true}};
static const struct field peer_tdx_in_fields[] = {
    REQUIRE, {"set", acl_read_set, ACL_AT(peer_tdx_in_set.set), true}};
static const struct field jwt_fields[] = {
    REQUIRE,
    {"issuer", coa_read_text, ACL_AT(require_jwt.issuer), true, 1, MK_JWT_ISSUER_MAX},
    {"algorithm", coa_read_name, ACL_AT(require_jwt.algorithm), true},
    {"key", coa_read_hex, ACL_AT(require_jwt.key), true, 32, 67},
};
static const struct field reputation_fields[] = {
    REQUIRE,
    {"organism", coa_read_id, ACL_AT(reputation_floor.organism), true},
    {"floor", coa_read_bps, ACL_AT(reputation_floor.floor_bps), true},
};
static const struct field settlement_fields[] = {
    REQUIRE, {"organism", coa_read_id, ACL_AT(market_settlement.organism), true}};
static const struct field compute_fields[] = {
    REQUIRE, {"module", coa_read_id, ACL_AT(compute_module_pin.module), true}};
static const struct field requester_fields[] = {
    REQUIRE, {"module", coa_read_id, ACL_AT(requester_acl.module), true}};
static const struct field attestation_fields[] = {
    REQUIRE, {"level", coa_read_u8, ACL_AT(attestation_floor.level), true, 0, 4}};
static const struct field peers_fields[] = {
    REQUIRE, {"peers", acl_read_peers, ACL_AT(peer_list.peers), true}};
static const struct field listed_fields[] = {REQUIRE,
                                             {"peers", acl_read_peers, ACL_AT(listed.peers), true}};
static const struct field map_fields[] = {REQUIRE,
                                          {"name", coa_read_name, ACL_AT(in_map.name), true}};
static const struct field any_fields[] = {
    REQUIRE, {"roots", acl_read_roots, ACL_AT(recognise_any_issuer.roots), true}};

static const struct clause_kind {
    const char *name;
    uint32_t tag;
    const struct field *fields;
    size_t n_fields;
} acl_kinds[] = {
    {"issuer", mk_acl_clause_RecogniseIssuer, FIELDS(issuer_fields)},
    {"tdx", mk_acl_clause_RequireTdx, FIELDS(tdx_fields)},
    {"peer-tdx", mk_acl_clause_VerifyPeerTdx, FIELDS(peer_tdx_fields)},
    {"tdx-in", mk_acl_clause_TdxInSet, FIELDS(tdx_in_fields)},
    {"peer-tdx-in", mk_acl_clause_PeerTdxInSet, FIELDS(peer_tdx_in_fields)},
    {"jwt", mk_acl_clause_RequireJwt, FIELDS(jwt_fields)},
    {"reputation", mk_acl_clause_ReputationFloor, FIELDS(reputation_fields)},
    {"settlement", mk_acl_clause_MarketSettlement, FIELDS(settlement_fields)},
    {"compute-module", mk_acl_clause_ComputeModulePin, FIELDS(compute_fields)},
    {"requester-acl", mk_acl_clause_RequesterAcl, FIELDS(requester_fields)},
    {"attestation", mk_acl_clause_AttestationFloor, FIELDS(attestation_fields)},
    {"peers", mk_acl_clause_PeerList, FIELDS(peers_fields)},
    {"listed", mk_acl_clause_Listed, FIELDS(listed_fields)},
    {"map", mk_acl_clause_InMap, FIELDS(map_fields)},
    {"own-issuer", mk_acl_clause_RecogniseOwnIssuer, FIELDS(own_fields)},
    {"own-compute", mk_acl_clause_OwnComputeModule, FIELDS(own_fields)},
    {"own-requesters", mk_acl_clause_OwnRequesterAcl, FIELDS(own_fields)},
    {"readers", mk_acl_clause_GateReaders, FIELDS(own_fields)},
    {"any-issuer", mk_acl_clause_RecogniseAnyIssuer, FIELDS(any_fields)},
};

#define ACL_EXAMPLE                                                                                \
    "write it as acl = [{ require = \"listed\", peers = [\"PEER ID\"] }, { require = \"readers\" " \
    "}] "                                                                                          \
    "(docs/reference/files.md#acl-clauses)"

static int acl_find_kind(struct reader *r, const struct coa_tree *n, const struct clause_kind **ret)
{
    const struct coa_tree *require = coa_tree_key(n, MK_STR("require"));
    int rv;

    if (require == NULL)
        return coa_reader_fail(r, n->at, "a clause of acl has no require; " ACL_EXAMPLE);
    rv = coa_read_expect(r, require, TOML_TEXT);
    if (rv != 0)
        return rv;
    for (size_t i = 0; i < MK_COUNT(acl_kinds); i++) {
        if (mk_str_is(require->text, acl_kinds[i].name)) {
            *ret = &acl_kinds[i];
            return 0;
        }
    }
    return coa_reader_fail(
        r, require->at,
        "unknown clause \"%s\"; expected one of issuer, any-issuer, own-issuer, tdx, peer-tdx, "
        "tdx-in, peer-tdx-in, jwt, reputation, settlement, compute-module, requester-acl, "
        "attestation, peers, own-compute, own-requesters, readers, listed, map",
        require->text.p);
}

static int acl_read_clause(struct reader *r, const struct coa_tree *n, struct mk_acl_clause *ret)
{
    struct acl_input in = {0};
    struct mk_acl_composition alone = {{&in.clause, 1}};
    const struct clause_kind *kind = NULL;
    struct mk_fault rule;
    const char *own;
    char what[64];
    int rv;

    if (n->kind != TOML_TABLE)
        return coa_reader_fail(r, n->at, "an item of acl is not a clause; " ACL_EXAMPLE);
    rv = acl_find_kind(r, n, &kind);
    if (rv != 0)
        return rv;
    in.clause.tag = kind->tag;
    snprintf(what, sizeof what, "the clause %s", kind->name);
    rv = coa_read_table(r, n, what, kind->fields, kind->n_fields, &in);
    if (rv != 0)
        return rv;
    if (mk_acl_check(&alone, &rule) != 0) /* "clause 1: " is cut off: the place says which */
        return coa_reader_fail(r, n->at, "%s: %s", what, rule.text + strlen("clause 1: "));
    own = coa_own_clause_rule(&in.clause, r->own);
    if (own != NULL)
        return coa_reader_fail(r, n->at, "%s: %s", what, own);
    if (in.foreign.operator.some || in.foreign.committee.n > 0 ||
        in.foreign.trust.rule != MK_TRUST_ALL) {
        in.foreign.root = in.clause.u.recognise_issuer.root;
        mk_buf_put(&r->foreign, &in.foreign, sizeof in.foreign);
    }
    coa_warn_unpinned(r, n->at, mk_clause_pins(&in.clause).v, mk_clause_pins(&in.clause).n);
    *ret = in.clause;
    return 0;
}

int coa_read_acl(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    struct mk_acl_composition *acl = ret;
    struct mk_acl_clause *clauses;
    int rv;

    (void)f;
    if (n->kind != TOML_ARRAY)
        return coa_reader_fail(r, n->at, "acl is not an array of clauses; " ACL_EXAMPLE);
    if (n->n > MK_ACL_CLAUSES_MAX)
        return coa_reader_fail(r, n->children[MK_ACL_CLAUSES_MAX].at,
                               "an acl has at most %u clauses", MK_ACL_CLAUSES_MAX);
    clauses = mk_arena_take(r->arena, n->n * sizeof *clauses);
    for (size_t i = 0; i < n->n; i++) {
        rv = acl_read_clause(r, &n->children[i], &clauses[i]);
        if (rv != 0)
            return rv;
    }
    acl->clauses = (struct mk_acl_clauses){n->n > 0 ? clauses : NULL, n->n};
    return 0;
}
