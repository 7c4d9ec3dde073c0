/* access.c - see access.h. */
#include "state/access.h"

#include "base/protocol.h"
#include "state/revision.h"
#include "state/state_int.h"

#include <internal/apply.h>
#include <internal/cause.h>
#include <internal/code_hooks.h>
#include <internal/libc.h>
#include <internal/queries.h>

#include <string.h>

#define ACCESS_UNLISTED "the peer is not among the writers"
#define ACCESS_NAME_SHOWN 48u /* bytes; a refusal must fit MK_RULE_MAX */

MK_SEQ_DEFINE(mk_access_keys, mk_peer, MK_ACCESS_KEYS_MAX, MK_SEQ_SORTED)
MK_STRUCT_DEFINE(mk_access_change, "AccessChange", MK_ACCESS_CHANGE_TABLE)
MK_STRUCT_DEFINE(mk_signed_access, "SignedAccess", MK_SIGNED_ACCESS_TABLE)
MK_SEQ_DEFINE(mk_access_writers, mk_peer, MK_PEER_LIST_MAX + MK_ACCESS_ADMITTED_MAX, MK_SEQ_SORTED)
MK_STRUCT_DEFINE(mk_access_view, "AccessView", MK_ACCESS_VIEW_TABLE)

#define MK_ACCESS_ROW_TABLE(F, S) \
    F(S, mk_peer, key)            \
    F(S, mk_bool, writes)         \
    F(S, mk_u64, version)
MK_STRUCT_DECLARE(mk_access_row, MK_ACCESS_ROW_TABLE)
MK_STRUCT_DEFINE(mk_access_row, "AccessRow", MK_ACCESS_ROW_TABLE)
MK_SEQ_DECLARE(mk_access_rows, mk_access_row)
MK_SEQ_DEFINE(mk_access_rows, mk_access_row, MK_ACCESS_ROWS_MAX, 0)
MK_SEQ_DECLARE(mk_access_operators, mk_peer)
MK_SEQ_DEFINE(mk_access_operators, mk_peer, MK_ACCESS_OPERATORS_MAX, 0)

#define MK_STORED_ACCESS_TABLE(F, S)  \
    F(S, mk_u64, version)             \
    F(S, mk_u64, forgotten)           \
    F(S, mk_access_rows, rows)        \
    F(S, mk_opt_peer, appointed)      \
    F(S, mk_u64, appointed_version)   \
    F(S, mk_u64, appointed_handovers) \
    F(S, mk_access_operators, replaced)
MK_STRUCT_DECLARE(mk_stored_access, MK_STORED_ACCESS_TABLE)
MK_STRUCT_DEFINE(mk_stored_access, "StoredAccess", MK_STORED_ACCESS_TABLE)

/* --- the list --------------------------------------------------------------------------------- */

static struct mk_access_rows access_rows(const struct mk_access *a)
{
    return (struct mk_access_rows){(const void *)a->rows.p,
                                   a->rows.n / sizeof(struct mk_access_row)};
}

static struct mk_access_operators access_replaced(const struct mk_access *a)
{
    return (struct mk_access_operators){(const void *)a->replaced.p,
                                        a->replaced.n / sizeof(struct mk_peer)};
}

/* In sorted items that begin with a key: the offset at which this one is, or belongs. */
static bool access_search(const struct mk_buf *items, size_t size, size_t *ret_offset,
                          const struct mk_peer *key)
{
    size_t low = 0, high = items->n / size;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (memcmp(items->p + middle * size, key->b, sizeof key->b) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    *ret_offset = low * size;
    return *ret_offset < items->n && memcmp(items->p + *ret_offset, key->b, sizeof key->b) == 0;
}

static const struct mk_access_row *access_row_of(const struct mk_access *a,
                                                 const struct mk_peer *key)
{
    size_t at;

    return access_search(&a->rows, sizeof(struct mk_access_row), &at, key)
               ? (const void *)(a->rows.p + at)
               : NULL;
}

static bool access_is_first(const struct mk_access *a, const struct mk_peer *key)
{
    size_t at;

    return access_search(&a->first, sizeof *key, &at, key);
}

static bool access_writes(const struct mk_access *a, const struct mk_peer *key)
{
    const struct mk_access_row *row = access_row_of(a, key);

    return row != NULL ? row->writes : access_is_first(a, key);
}

void mk_access_init(struct mk_access *a, const struct mk_acl_composition *acl)
{
    const struct mk_peer_list *first = mk_acl_first_writers(acl);
    const struct mk_str *map = mk_acl_map(acl);

    *a = (struct mk_access){0};
    if (first != NULL)
        mk_buf_put(&a->first, first->v, first->n * sizeof *first->v);
    if (map != NULL)
        mk_buf_put(&a->map, map->p, map->n);
}

void mk_access_done(struct mk_access *a)
{
    mk_buf_done(&a->first);
    mk_buf_done(&a->map);
    mk_buf_done(&a->rows);
    mk_buf_done(&a->replaced);
}

bool mk_state_is_listed(const struct mk_state *s)
{
    return s->access.first.n > 0;
}

bool mk_state_admits_by_map(const struct mk_state *s)
{
    return s->access.map.n > 0;
}

/* By name each time, since an upgrade or a snapshot replaces the surfaces. */
const struct mk_surface *mk_state_access_map(const struct mk_state *s)
{
    for (unsigned i = 0; mk_state_admits_by_map(s) && i < s->surfaces.n; i++) {
        const struct mk_surface_spec *spec = s->surfaces.v[i].spec;

        if (mk_surface_is_map(spec->kind) && spec->key->kind == MK_KIND_PEER &&
            mk_str_is(mk_buf_str(&s->access.map), spec->name))
            return &s->surfaces.v[i];
    }
    return NULL;
}

/* A member may run an earlier module than the one that adds the map. Its file was checked. */
int mk_state_check_access_map(const struct mk_state *s, struct mk_fault *reterr)
{
    const struct mk_str name = mk_buf_str(&s->access.map);

    if (name.n == 0 || mk_state_access_map(s) != NULL || mk_machine_code_hooks(s->machine) != NULL)
        return 0;
    return mk_fault(reterr, MK_EINVALID,
                    "the ACL admits the keys of the map %.*s, but there is no such map with peer "
                    "ids as keys; correct the clause `map`",
                    (int)name.n, name.p);
}

/* No rule can remove the owners. Only they can exclude the operator, or leave a host unlisted. */
static bool access_is_owner(const struct mk_state *s, const struct mk_peer *peer)
{
    const struct mk_opt_peer present = mk_state_operator(s);
    const bool is_operator = present.some && mk_peer_eq(&present.v, peer);

    if (mk_state_is_listed(s))
        return is_operator && access_row_of(&s->access, peer) == NULL;
    return is_operator || mk_roster_has(&s->roster, peer);
}

static bool access_is_enrolled(const struct mk_state *s, const struct mk_peer *peer)
{
    const struct mk_surface *map = mk_state_access_map(s);
    struct mk_bytes value;

    return map != NULL && mk_trie_get(&map->map, MK_ID_BYTES(peer), &value) == 0;
}

bool mk_state_omits_writer(const struct mk_state *s, const struct mk_peer *peer)
{
    if (mk_state_admits_by_map(s) && (access_is_enrolled(s, peer) || access_is_owner(s, peer)))
        return false;
    return mk_state_is_listed(s) ? !access_writes(&s->access, peer) : mk_state_admits_by_map(s);
}

/* Anybody who may invite can name any key, so that must not take a right away from it. */
bool mk_state_may_only_join(const struct mk_state *s, const struct mk_peer *peer)
{
    const struct mk_query_hooks *hooks = mk_state_own_machine(s)->ops->query_hooks;
    const struct mk_surface *map = mk_state_access_map(s);
    struct mk_bytes value;

    return map != NULL && hooks != NULL && hooks->may_only_join != NULL &&
           mk_trie_get(&map->map, MK_ID_BYTES(peer), &value) == 0 &&
           hooks->may_only_join(map->spec, value) && !access_is_owner(s, peer) &&
           !(mk_state_is_listed(s) && access_writes(&s->access, peer));
}

bool mk_state_is_joining(const struct mk_state *s, bool is_query, struct mk_bytes call)
{
    const struct mk_machine *m = mk_state_own_machine(s);

    return m->ops->query_hooks->is_joining(m, is_query, call);
}

int mk_state_omitted_fault(const struct mk_state *s, struct mk_fault *reterr)
{
    const struct mk_str whole = mk_buf_str(&s->access.map);
    const struct mk_str name = whole.n <= ACCESS_NAME_SHOWN ? whole : MK_STR("of the ACL");

    if (name.n == 0)
        return mk_fault_for(reterr, MK_EREFUSED, MK_CAUSE_NOT_WRITER, ACCESS_UNLISTED);
    return mk_fault_for(reterr, MK_EREFUSED, MK_CAUSE_NOT_ENROLLED,
                        "this key is not in the map %.*s; ask somebody whom the organism's rules "
                        "allow to enrol it",
                        (int)name.n, name.p);
}

int mk_apply_refuse_omitted(struct mk_apply *a)
{
    struct mk_fault why;

    mk_state_omitted_fault(a->s, &why);
    return mk_refuse_for(a, mk_fault_cause(&why), "%s", why.text);
}

int mk_apply_require_writer(struct mk_apply *a)
{
    if (a->sender == NULL || !mk_state_omits_writer(a->s, a->sender))
        return 0;
    return mk_refuse_for(a, MK_CAUSE_NOT_WRITER,
                         ACCESS_UNLISTED "; a host, too, must be admitted with `coalition "
                                         "writers --admit`");
}

uint64_t mk_state_access_version(const struct mk_state *s)
{
    return s->access.version;
}

bool mk_state_is_appointed(const struct mk_state *s, const struct mk_peer *peer)
{
    return s->access.appointed.some && s->access.appointed_handovers == s->n_handovers &&
           mk_peer_eq(&s->access.appointed.v, peer);
}

size_t mk_state_appointments(const struct mk_state *s)
{
    return access_replaced(&s->access).n;
}

static int access_compare(const void *a, const void *b)
{
    return mk_peer_cmp(a, b);
}

struct mk_access_view mk_state_access(const struct mk_state *s, struct mk_arena *arena)
{
    const struct mk_access *a = &s->access;
    const struct mk_access_rows rows = access_rows(a);
    const struct mk_peer *first = (const void *)a->first.p;
    struct mk_peer *v = mk_arena_take(arena, a->first.n + (rows.n + 1) * sizeof *v);
    size_t n = 0;

    for (size_t i = 0; i < a->first.n / sizeof *first; i++) {
        if (access_row_of(a, &first[i]) == NULL)
            v[n++] = first[i];
    }
    for (size_t i = 0; mk_state_is_listed(s) && i < rows.n; i++) {
        if (rows.v[i].writes)
            v[n++] = rows.v[i].key;
    }
    mk_sort(v, n, sizeof *v, access_compare);
    return (struct mk_access_view){a->version, mk_state_is_listed(s), {v, n}, mk_state_operator(s)};
}

/* --- verifying a change ----------------------------------------------------------------------- */

static size_t access_count(const struct mk_access_change *c)
{
    return c->admit.n + c->exclude.n;
}

/* The admitted keys come first. */
static struct mk_access_row access_wanted(const struct mk_access_change *c, size_t i)
{
    return i < c->admit.n ? (struct mk_access_row){c->admit.v[i], true}
                          : (struct mk_access_row){c->exclude.v[i - c->admit.n], false};
}

int mk_access_change_verify(const struct mk_access_change *c, struct mk_fault *reterr)
{
    if (access_count(c) == 0 && !c->next_operator.some)
        return mk_fault(reterr, MK_EMALFORMED, "the change names no key");
    for (size_t i = 0; i < c->admit.n; i++) {
        if (mk_peer_among(&c->admit.v[i], c->exclude.v, c->exclude.n))
            return mk_fault(reterr, MK_EMALFORMED, "%s is both admitted and excluded",
                            MK_HEX(&c->admit.v[i]));
    }
    return 0;
}

static bool access_appoints(const struct mk_state *s, const struct mk_access_change *c)
{
    const struct mk_opt_peer present = mk_state_operator(s);

    return c->next_operator.some && !(present.some && mk_peer_eq(&present.v, &c->next_operator.v));
}

static int access_check_version(const struct mk_state *s, const struct mk_access_change *c,
                                struct mk_fault *reterr)
{
    const struct mk_access *a = &s->access;
    uint64_t newest = c->next_operator.some ? a->appointed_version : 0;
    bool changes = access_appoints(s, c);

    if (!s->founded || c->version > a->version)
        return mk_fault(reterr, MK_ENOTLEADER, "this member has not reached the change's version");
    for (size_t i = 0; i < access_count(c); i++) {
        const struct mk_access_row wanted = access_wanted(c, i);
        const struct mk_access_row *row = access_row_of(a, &wanted.key);

        changes |= access_writes(a, &wanted.key) != wanted.writes;
        newest = mk_max(newest, row != NULL ? row->version : a->forgotten);
    }
    if (!changes)
        return mk_fault(reterr, MK_EEXISTS, "unchanged");
    if (newest > c->version)
        return mk_fault(reterr, MK_ESTALE,
                        "a later change concerns the same keys; propose this again if it is still "
                        "wanted");
    return 0;
}

/* Without that trust the operator stands above the members, and readers rely on its key alone. */
static int access_check_operator(const struct mk_state *s, const struct mk_peer *next,
                                 struct mk_fault *reterr)
{
    if (!mk_state_tolerates_liars(s) || !mk_state_operator(s).some)
        return mk_fault(reterr, MK_EREFUSED,
                        "the owners can replace an operator only under trust = \"majority\"");
    if (mk_state_appointments(s) == MK_ACCESS_OPERATORS_MAX)
        return mk_fault(reterr, MK_EREFUSED, "the operator can be replaced at most %u times",
                        MK_ACCESS_OPERATORS_MAX);
    for (size_t i = 0; i < s->n_handovers; i++) {
        if (mk_peer_eq(&s->handovers[i].statement.operator, next))
            return mk_fault(reterr, MK_EREFUSED,
                            "that key has handed over, so readers refuse it; make a new one");
    }
    return 0;
}

/* A row that agrees with the clause is kept only for its version. */
static bool access_is_needed(const struct mk_access *a, const struct mk_access_row *row)
{
    return row->writes != access_is_first(a, &row->key);
}

_Static_assert(MK_ACCESS_ADMITTED_MAX + MK_PEER_LIST_MAX + MK_ACCESS_KEYS_MAX <= MK_ACCESS_ROWS_MAX,
               "an exclusion always fits");

static bool access_has_room(const struct mk_access *a, const struct mk_access_change *c)
{
    const struct mk_access_rows rows = access_rows(a);
    size_t admitted = c->admit.n;

    for (size_t i = 0; i < rows.n; i++)
        admitted += rows.v[i].writes;
    return c->admit.n == 0 || admitted <= MK_ACCESS_ADMITTED_MAX;
}

int mk_access_check(const struct mk_state *s, const struct mk_access_change *c,
                    struct mk_fault *reterr)
{
    int rv;

    if (mk_state_retired(s))
        return mk_state_retired_fault(s, reterr);
    if (mk_access_change_verify(c, reterr) != 0)
        return MK_EREFUSED;
    if (access_count(c) > 0 && !mk_state_is_listed(s))
        return mk_fault(reterr, MK_EREFUSED, "its ACL lacks the clause `listed`");
    rv = access_check_version(s, c, reterr);
    if (rv == 0 && access_appoints(s, c))
        rv = access_check_operator(s, &c->next_operator.v, reterr);
    if (rv != 0)
        return rv;
    if (!access_has_room(&s->access, c))
        return mk_fault(reterr, MK_EREFUSED,
                        "the log admits at most %u writers; exclude some, or use tickets",
                        MK_ACCESS_ADMITTED_MAX);
    /* Every build that reads the clause knows this entry, so no absent member is waited for. */
    if (s->level + (mk_state_is_listed(s) ? 1u : 0u) < MK_PROTOCOL_ACCESS)
        return mk_fault(reterr, MK_ENOTSUP, "the group works at protocol %u, and this needs %u",
                        s->level, MK_PROTOCOL_ACCESS);
    return 0;
}

void mk_access_message(struct mk_buf *out, const struct mk_id *deployment,
                       const struct mk_access_change *c)
{
    mk_buf_put_str(out, "mosaik.access.v1");
    mk_buf_put(out, deployment->b, sizeof deployment->b);
    mk_encode(out, &mk_access_change_type, c);
}

/* Signers are distinct: the type says so. */
bool mk_access_is_signed(const struct mk_state *s, const struct mk_signed_access *x)
{
    struct mk_buf message = {0};
    size_t members = 0;

    mk_access_message(&message, &s->deployment, &x->change);
    for (size_t i = 0; i < x->signatures.n; i++) {
        const struct mk_peer_signature *by = &x->signatures.v[i];

        members += mk_roster_has(&s->roster, &by->peer) &&
                   mk_verify(&by->peer, mk_buf_bytes(&message), &by->signature) == 0;
    }
    mk_buf_done(&message);
    return members >= mk_trust_quorum(&s->trust, &s->roster);
}

/* --- applying it ------------------------------------------------------------------------------ */

static void access_forget(struct mk_access *a)
{
    struct mk_access_row *v = (void *)a->rows.p;
    size_t kept = 0;

    for (size_t i = 0; i < a->rows.n / sizeof *v; i++) {
        if (access_is_needed(a, &v[i]))
            v[kept++] = v[i];
    }
    a->rows.n = kept * sizeof *v;
    a->forgotten = a->version;
}

static void access_put(struct mk_access *a, struct mk_access_row row)
{
    size_t at;

    row.version = a->version;
    if (!access_search(&a->rows, sizeof row, &at, &row.key)) {
        mk_buf_put(&a->rows, &row, sizeof row);
        memmove(a->rows.p + at + sizeof row, a->rows.p + at, a->rows.n - at - sizeof row);
    }
    memcpy(a->rows.p + at, &row, sizeof row);
}

void mk_apply_access(struct mk_state *s, const struct mk_signed_access *x, struct mk_applied *ret)
{
    const struct mk_access_change *c = &x->change;
    const struct mk_opt_peer present = mk_state_operator(s);
    struct mk_access *a = &s->access;

    ret->refused = !mk_access_is_signed(s, x) || mk_access_check(s, c, NULL) != 0;
    if (ret->refused)
        return;
    s->level = (uint16_t)mk_max(s->level, MK_PROTOCOL_ACCESS);
    if (access_rows(a).n + access_count(c) > MK_ACCESS_ROWS_MAX)
        access_forget(a);
    a->version++;
    for (size_t i = 0; i < access_count(c); i++)
        access_put(a, access_wanted(c, i));
    if (access_appoints(s, c)) {
        mk_buf_put(&a->replaced, &present.v, sizeof present.v);
        a->appointed = c->next_operator;
        a->appointed_version = a->version;
        a->appointed_handovers = s->n_handovers;
    }
    MK_ASSERT(access_rows(a).n <= MK_ACCESS_ROWS_MAX);
    MK_ASSERT(access_check_version(s, c, NULL) == MK_EEXISTS);
}

/* --- successors, forks and snapshots ---------------------------------------------------------- */

/* A rotation that was proposed before an appointment still names the replaced operator. */
struct mk_access mk_access_carry(const struct mk_state *s, const struct mk_opt_peer *stated)
{
    const struct mk_access_operators replaced = access_replaced(&s->access);
    struct mk_access next = s->access;

    if (!stated->some || !mk_peer_among(&stated->v, replaced.v, replaced.n))
        next.appointed = (struct mk_opt_peer){0};
    next.appointed_handovers = 0;
    /* Under another ACL the rows were not kept up to date, so they must not come back. */
    if (!mk_state_is_listed(s)) {
        next.rows = (struct mk_buf){0};
        next.forgotten = next.version;
    }
    return next;
}

void mk_access_fork(struct mk_access *a)
{
    a->appointed = (struct mk_opt_peer){0};
    mk_buf_clear(&a->replaced);
}

void mk_access_snapshot(const struct mk_access *a, struct mk_buf *out)
{
    const struct mk_stored_access stored = {.version = a->version,
                                            .forgotten = a->forgotten,
                                            .rows = access_rows(a),
                                            .appointed = a->appointed,
                                            .appointed_version = a->appointed_version,
                                            .appointed_handovers = a->appointed_handovers,
                                            .replaced = access_replaced(a)};

    MK_ASSERT(a->version > 0);
    mk_buf_put_u64le(out, mk_encoded_len(&mk_stored_access_type, &stored));
    mk_encode(out, &mk_stored_access_type, &stored);
}

static bool access_is_sound(const struct mk_stored_access *x)
{
    size_t admitted = 0;

    for (size_t i = 0; i < x->rows.n; i++) {
        if (i > 0 && mk_peer_cmp(&x->rows.v[i - 1].key, &x->rows.v[i].key) >= 0)
            return false;
        admitted += x->rows.v[i].writes;
    }
    return x->version > 0 && admitted <= MK_ACCESS_ADMITTED_MAX;
}

bool mk_access_restore(struct mk_access *a, struct mk_bytes pc)
{
    struct mk_stored_access x = {0};
    struct mk_arena arena = {0};
    const bool good = pc.n == 0 || (mk_decode(&x, &mk_stored_access_type, pc, &arena, NULL) == 0 &&
                                    access_is_sound(&x));

    if (good) {
        mk_buf_done(&a->rows);
        mk_buf_done(&a->replaced);
        *a = (struct mk_access){.first = a->first,
                                .map = a->map,
                                .version = x.version,
                                .forgotten = x.forgotten,
                                .appointed = x.appointed,
                                .appointed_version = x.appointed_version,
                                .appointed_handovers = x.appointed_handovers};
        mk_buf_put(&a->rows, x.rows.v, x.rows.n * sizeof *x.rows.v);
        mk_buf_put(&a->replaced, x.replaced.v, x.replaced.n * sizeof *x.replaced.v);
    }
    mk_arena_done(&arena);
    return good;
}
