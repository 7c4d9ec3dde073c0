/* route.c - see the header. A path is split before it is decoded, and each name follows a fixed
 * word, so a name can hold slashes and can equal any of those words. */
#include "gateway/data/route.h"
#include "gateway/data/text.h"

#include <coalition/service.h>
#include <mosaik/base64.h>
#include <internal/logical.h>

#include <string.h>

#define ROUTE_LIMIT_DEFAULT 100u
#define ROUTE_BIT(kind) (1u << DOOR_ROUTE_##kind)
#define ROUTE_PAGES (ROUTE_BIT(ENTRIES) | ROUTE_BIT(ITEMS))
#define ROUTE_HISTORIES (ROUTE_BIT(HISTORY) | ROUTE_BIT(MAP_HISTORY) | ROUTE_BIT(STREAM_HISTORY))
#define ROUTE_RANGES (ROUTE_BIT(ENTRIES) | ROUTE_BIT(WATCH_MAP))

/* --- targets ---------------------------------------------------------------------------------- */

static int route_decode(struct mk_str *ret, struct mk_str text, bool in_query, struct mk_arena *a,
                        struct mk_fault *reterr)
{
    char *out = mk_arena_take(a, text.n + 1);
    size_t n = 0;

    for (size_t i = 0; i < text.n; i++, n++) {
        out[n] = text.p[i];
        if (in_query && text.p[i] == '+')
            out[n] = ' ';
        if (text.p[i] != '%')
            continue;
        if (text.n - i < 3 || mk_unhex(&out[n], 1, text.p + i + 1, 2) != 0)
            return mk_fault(reterr, MK_EMALFORMED, "the URL has a bad escape; write %% as %%25");
        i += 2;
    }
    if (!mk_utf8_valid(out, n))
        return mk_fault(reterr, MK_EMALFORMED, "the URL must be UTF-8; give bytes in hex");
    *ret = (struct mk_str){out, n};
    return 0;
}

static bool route_classify(enum door_route_kind *ret, struct mk_str family, struct mk_str verb)
{
    static const struct {
        const char *family, *verb;
        enum door_route_kind kind;
    } all[] = {{"calls", "", DOOR_ROUTE_CALL},
               {"queries", "", DOOR_ROUTE_QUERY},
               {"transactions", "", DOOR_ROUTE_END},
               {"maps", "", DOOR_ROUTE_ENTRIES},
               {"maps", "entry", DOOR_ROUTE_ENTRY},
               {"maps", "watch", DOOR_ROUTE_WATCH_MAP},
               {"streams", "", DOOR_ROUTE_ITEMS},
               {"streams", "watch", DOOR_ROUTE_WATCH_STREAM},
               {"history", "", DOOR_ROUTE_HISTORY},
               {"maps", "history", DOOR_ROUTE_MAP_HISTORY},
               {"streams", "history", DOOR_ROUTE_STREAM_HISTORY}};

    for (size_t i = 0; i < MK_COUNT(all); i++) {
        if (mk_str_is(family, all[i].family) && mk_str_is(verb, all[i].verb)) {
            *ret = all[i].kind;
            return true;
        }
    }
    return false;
}

static int route_parse_path(struct door_route *io, struct mk_str path, struct mk_arena *a,
                            struct mk_fault *reterr)
{
    const bool versioned = mk_str_skip(&path, "/v1/");
    const struct mk_str role = mk_str_cut(&path, '/');
    const struct mk_str family = mk_str_cut(&path, '/');
    const struct mk_str name = mk_str_cut(&path, '/');
    const bool has_key = mk_str_skip(&path, "entry/");
    int rv;

    if (!versioned || !route_classify(&io->kind, family, has_key ? MK_STR("entry") : path) ||
        (io->kind != DOOR_ROUTE_END && (name.n == 0) != (io->kind == DOOR_ROUTE_HISTORY)))
        return mk_fault(reterr, MK_ENOTFOUND,
                        "the routes are /v1/ROLE/ and calls/NAME, queries/NAME, "
                        "maps/NAME[/entry/KEY|/watch|/history], streams/NAME[/watch|/history], "
                        "history or transactions[/ID]; "
                        "/openapi.json lists them");
    if (name.n == 0 && io->kind == DOOR_ROUTE_END)
        io->kind = DOOR_ROUTE_BEGIN;
    rv = route_decode(&io->role, role, false, a, reterr);
    if (rv == 0)
        rv = route_decode(&io->name, name, false, a, reterr);
    return rv == 0 && has_key ? route_decode(&io->key, path, false, a, reterr) : rv;
}

static bool route_parse_flag(bool *ret, struct mk_str text)
{
    *ret = text.p != NULL && (text.n == 0 || mk_str_is(text, "true"));
    return *ret || text.p == NULL || mk_str_is(text, "false");
}

static const char *route_advice(enum door_route_kind kind, struct mk_str parameter)
{
    if (mk_str_is(parameter, "watch"))
        return "add /watch to the path";
    return kind == DOOR_ROUTE_CALL ? "a query takes options at /v1/ROLE/queries/NAME"
                                   : "see /openapi.json";
}

static int route_parse_query(struct door_route *io, struct mk_str query, struct mk_arena *a,
                             struct mk_fault *reterr)
{
    struct mk_str limit = {0}, reverse = {0}, proof = {0}, certified = {0}, one_member = {0};
    struct mk_str wait = {0}, complete = {0}, runtime = {0}, boundaries = {0}, indexes = {0};
    const struct {
        const char *name;
        struct mk_str *value;
        unsigned kinds;
    } all[] = {
        {"key", &io->key, ROUTE_BIT(ENTRY) | ROUTE_BIT(MAP_HISTORY)},
        {"prefix", &io->prefix, ROUTE_RANGES},
        {"from", &io->from, ROUTE_RANGES},
        {"to", &io->to, ROUTE_RANGES},
        {"after", &io->after, ROUTE_PAGES | ROUTE_HISTORIES},
        {"limit", &limit, ROUTE_PAGES | ROUTE_HISTORIES},
        {"wait", &wait, ROUTE_HISTORIES},
        {"complete", &complete, ROUTE_HISTORIES},
        {"runtime", &runtime, ROUTE_BIT(HISTORY)},
        {"boundaries", &boundaries, ROUTE_BIT(WATCH_MAP) | ROUTE_BIT(WATCH_STREAM)},
        {"indexes", &indexes, ROUTE_BIT(CALL)},
        {"reverse", &reverse, ROUTE_BIT(ENTRIES)},
        {"transaction", &io->transaction, ROUTE_BIT(ENTRIES) | ROUTE_BIT(ENTRY)},
        {"certified", &certified, ROUTE_BIT(QUERY)},
        {"one_member", &one_member, ROUTE_BIT(QUERY)},
        {"proof", &proof,
         ROUTE_PAGES | ROUTE_BIT(ENTRY) | ROUTE_BIT(CALL) | ROUTE_BIT(QUERY) | ROUTE_BIT(BEGIN)}};
    uint64_t n = ROUTE_LIMIT_DEFAULT, seconds = 0;

    while (query.n > 0) {
        struct mk_str value = mk_str_cut(&query, '&');
        const struct mk_str name = mk_str_cut(&value, '=');
        size_t i = 0;

        while (i < MK_COUNT(all) && !mk_str_is(name, all[i].name))
            i++;
        if (i == MK_COUNT(all) || (all[i].kinds & (1u << io->kind)) == 0)
            return mk_fault(reterr, MK_EMALFORMED, "%.*s: this route has no such parameter; %s",
                            (int)mk_min(name.n, MK_NAME_MAX), name.p, route_advice(io->kind, name));
        if (all[i].value->p != NULL)
            return mk_fault(reterr, MK_EMALFORMED, "%s: give it only once", all[i].name);
        if (route_decode(all[i].value, value, true, a, reterr) != 0)
            return MK_EMALFORMED;
    }
    if (limit.p != NULL && (mk_str_u64(&n, limit, DOOR_ROUTE_LIMIT_MAX) != 0 || n == 0))
        return mk_fault(reterr, MK_EMALFORMED, "limit: expected 1 to %u", DOOR_ROUTE_LIMIT_MAX);
    if (wait.p != NULL && mk_str_u64(&seconds, wait, DOOR_ROUTE_WAIT_MAX_S) != 0)
        return mk_fault(reterr, MK_EMALFORMED, "wait: expected 0 to %u seconds",
                        DOOR_ROUTE_WAIT_MAX_S);
    io->limit = (uint32_t)n;
    io->wait_s = (uint32_t)seconds;
    if (!route_parse_flag(&io->complete, complete) || !route_parse_flag(&io->runtime, runtime))
        return mk_fault(reterr, MK_EMALFORMED, "complete, runtime: expected true or false");
    if (!route_parse_flag(&io->boundaries, boundaries) || !route_parse_flag(&io->indexes, indexes))
        return mk_fault(reterr, MK_EMALFORMED, "boundaries, indexes: expected true or false");
    if (!route_parse_flag(&io->reverse, reverse) || !route_parse_flag(&io->proof, proof))
        return mk_fault(reterr, MK_EMALFORMED, "reverse, proof: expected true or false");
    if (!route_parse_flag(&io->certified, certified) ||
        !route_parse_flag(&io->one_member, one_member))
        return mk_fault(reterr, MK_EMALFORMED, "certified, one_member: expected true or false");
    return 0;
}

int door_route_parse(struct door_route *ret, struct mk_str target, struct mk_arena *a,
                     struct mk_fault *reterr)
{
    struct door_route r = {0};
    int rv = route_parse_path(&r, mk_str_cut(&target, '?'), a, reterr);

    if (rv == 0)
        rv = route_parse_query(&r, target, a, reterr);
    if (rv == 0 && r.kind == DOOR_ROUTE_ENTRY && r.key.p == NULL)
        rv = mk_fault(reterr, MK_EMALFORMED, "key: add /KEY or ?key=KEY");
    if (rv == 0)
        *ret = r;
    return rv;
}

const char *door_route_methods(struct mk_str target, struct mk_arena *a)
{
    const unsigned posted = ROUTE_BIT(CALL) | ROUTE_BIT(QUERY) | ROUTE_BIT(BEGIN);
    struct door_route r = {0};

    if (route_parse_path(&r, mk_str_cut(&target, '?'), a, NULL) != 0)
        return NULL;
    if (r.kind == DOOR_ROUTE_END)
        return "DELETE";
    return (posted & (1u << r.kind)) != 0 ? "POST" : "GET, HEAD";
}

/* --- keys ------------------------------------------------------------------------------------- */

static bool route_has_length(const struct mk_type *t)
{
    return t != NULL && (t->kind == MK_KIND_STR || t->kind == MK_KIND_BYTES);
}

/* Is a key of that type a plain run of bytes? Without a type it is given as it is stored. */
static bool route_is_flat(const struct mk_type *t)
{
    return t == NULL || route_has_length(t) || t->kind == MK_KIND_ID || t->kind == MK_KIND_PEER ||
           t->kind == MK_KIND_ARRAY;
}

static int route_parse_flat(struct mk_bytes *ret, const struct mk_type *t, struct mk_str text,
                            struct mk_arena *a, struct mk_fault *reterr)
{
    uint8_t *bytes = mk_arena_take(a, text.n / 2 + 1);

    if (t != NULL && t->kind == MK_KIND_STR) {
        *ret = mk_str_bytes(text);
        return 0;
    }
    if (text.n >= 2 && text.p[0] == '"' && text.p[text.n - 1] == '"')
        text = (struct mk_str){text.p + 1, text.n - 2};
    if (mk_unhex(bytes, text.n / 2, text.p, text.n) != 0)
        return mk_fault(reterr, MK_EMALFORMED, "key: expected pairs of hex digits");
    *ret = MK_BYTES(bytes, text.n / 2);
    return 0;
}

/* A JSON string may come without its quotes. */
static int route_parse_json(struct mk_bytes *ret, const struct mk_type *t, struct mk_str text,
                            struct mk_arena *a, struct mk_fault *reterr)
{
    void *value = mk_arena_take(a, t->size);
    int rv = coa_read_json(value, t, "key", text, a, reterr);

    if (rv != 0 && strchr("{[\"", text.p[0]) == NULL) {
        struct mk_buf quoted = {0};

        mk_print_json_str(&quoted, text);
        value = mk_arena_take(a, t->size);
        rv = coa_read_json(value, t, "key", mk_arena_keep(a, &quoted), a, reterr);
    }
    if (rv == 0)
        *ret = mk_encode_in(a, t, value);
    return rv;
}

static int route_parse_key(struct mk_bytes *ret, const struct mk_type *t, struct mk_str text,
                           struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_bytes key = {0};
    const int rv = t == NULL || route_has_length(t) ? route_parse_flat(&key, t, text, a, reterr)
                                                    : route_parse_json(&key, t, text, a, reterr);

    if (rv != 0)
        return rv;
    if (route_has_length(t) && key.n <= MK_KEY_MAX)
        key = mk_encode_in(a, &mk_blob_type, &key);
    if (key.n > MK_KEY_MAX)
        return mk_fault(reterr, MK_ELIMIT, "key: it may have at most %u bytes", MK_KEY_MAX);
    *ret = key;
    return 0;
}

bool door_place_parse(struct mk_sort_key *ret, struct mk_str hex)
{
    ret->n = hex.n / 2;
    return ret->n <= sizeof ret->b && mk_unhex(ret->b, ret->n, hex.p, hex.n) == 0;
}

static int route_narrow(struct mk_range *io, enum mk_range_cut cut, const struct mk_type *t,
                        struct mk_str text, struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_sort_key bound;
    struct mk_bytes key = {0};
    int rv = 0;

    if (text.n == 0)
        return 0;
    if (mk_is_plain_struct(t)) {
        rv = mk_sort_key_of_json(&bound, t, text, /* partial= */ false, reterr);
    } else if (!route_is_flat(t) || route_has_length(t) || !door_place_parse(&bound, text)) {
        rv = route_parse_key(&key, t, text, a, reterr); /* an id is its own sort key */
        if (rv == 0)
            rv = mk_sort_key_prefix(&bound, t, key, cut == MK_RANGE_PREFIX, reterr);
    }
    if (rv == 0)
        mk_range_narrow(io, cut, &bound, a);
    return rv;
}

static int route_select_ordered(struct door_selection *io, const struct door_route *r,
                                const struct mk_type *t, struct mk_arena *a,
                                struct mk_fault *reterr)
{
    int rv = route_narrow(&io->range, MK_RANGE_PREFIX, t, r->prefix, a, reterr);

    if (rv == 0)
        rv = route_narrow(&io->range, MK_RANGE_FROM, t, r->from, a, reterr);
    if (rv == 0)
        rv = route_narrow(&io->range, MK_RANGE_BEFORE, t, r->to, a, reterr);
    if (rv == 0 && io->after.n > 0)
        mk_range_narrow(&io->range, r->reverse ? MK_RANGE_BEFORE : MK_RANGE_AFTER, &io->after, a);
    return rv;
}

/* PLACE-VERSION, or PLACE alone. */
static bool route_parse_cursor(struct door_selection *io, struct mk_str text)
{
    const bool has_version = memchr(text.p, '-', text.n) != NULL;

    return door_place_parse(&io->after, mk_str_cut(&text, '-')) && io->after.n > 0 &&
           (!has_version || mk_str_u64(&io->version, text, DOOR_INDEX_END) == 0);
}

static int route_check_transaction(const struct door_route *r, enum mk_surface_kind kind,
                                   struct mk_fault *reterr)
{
    if (r->transaction.p == NULL || kind == MK_SURFACE_ORDERED)
        return 0;
    if (r->kind == DOOR_ROUTE_ENTRIES)
        return mk_fault(reterr, MK_EMALFORMED,
                        "transaction: only an ordered map has pages in one; read single entries");
    /* The route has an element's hash, and a transaction is asked with the element. */
    return kind != MK_SURFACE_SET
               ? 0
               : mk_fault(reterr, MK_EMALFORMED, "transaction: a set cannot be read in one");
}

int door_route_select(struct door_selection *ret, const struct door_route *r,
                      const struct mk_surface_spec *spec, struct mk_arena *a,
                      struct mk_fault *reterr)
{
    const bool ordered = spec->kind == MK_SURFACE_ORDERED;

    *ret = (struct door_selection){.range = {.reverse = r->reverse, .limit = r->limit},
                                   .version = UINT64_MAX};
    if (route_check_transaction(r, spec->kind, reterr) != 0)
        return MK_EMALFORMED;
    if (r->key.p != NULL)
        return route_parse_key(&ret->key, spec->key, r->key, a, reterr);
    if (r->kind == DOOR_ROUTE_MAP_HISTORY) /* its cursor is the journal's */
        return 0;
    if (r->after.n > 0 &&
        (!route_parse_cursor(ret, r->after) || (!ordered && ret->after.n != sizeof(struct mk_id))))
        return mk_fault(reterr, MK_EMALFORMED, "after: pass the `next` of the previous page");
    if (ordered)
        return route_select_ordered(ret, r, spec->key, a, reterr);
    if (r->from.n > 0 || r->to.n > 0 || r->reverse)
        return mk_fault(reterr, MK_EMALFORMED, "from, to, reverse: these need an ordered map");
    if (r->prefix.n > 0 && !route_is_flat(spec->key))
        return mk_fault(reterr, MK_EMALFORMED,
                        "prefix: it needs an ordered map, or keys that are text, bytes or ids");
    return r->prefix.n > 0 ? route_parse_flat(&ret->prefix, spec->key, r->prefix, a, reterr) : 0;
}

struct mk_sort_key door_place_of(const struct mk_surface_spec *spec, struct mk_bytes key)
{
    struct mk_sort_key place = {0};

    if (spec->kind == MK_SURFACE_ORDERED) {
        mk_sort_key_of(&place, spec->key, key, NULL);
    } else {
        const struct mk_id hash = mk_hash(key);

        place.n = sizeof hash.b;
        memcpy(place.b, hash.b, place.n);
    }
    return place;
}

bool door_selection_has(const struct door_selection *s, const struct mk_surface_spec *spec,
                        struct mk_bytes key)
{
    struct mk_reader content = {key.p, key.n};
    struct mk_sort_key place;

    if (spec->kind == MK_SURFACE_ORDERED)
        return mk_sort_key_of(&place, spec->key, key, NULL) == 0 &&
               mk_range_contains(&s->range, &place);
    if (route_has_length(spec->key))
        mk_read_varint(&content);
    return content.n >= s->prefix.n && mk_bytes_eq(MK_BYTES(content.p, s->prefix.n), s->prefix);
}

/* --- event ids -------------------------------------------------------------------------------- */

MK_STRUCT_DEFINE(door_position, "WatchPosition", DOOR_POSITION_TABLE)

void door_position_put(struct mk_buf *out, const struct door_position *p)
{
    struct mk_buf encoded = {0};

    mk_encode(&encoded, &door_position_type, p);
    mk_base64url_put(out, mk_buf_bytes(&encoded));
    mk_buf_done(&encoded);
}

bool door_position_parse(struct door_position *ret, struct mk_str id, struct mk_arena *a)
{
    struct mk_buf decoded = {0};
    const int rv = mk_base64url_get(&decoded, id);
    const struct mk_bytes bytes = mk_arena_keep_bytes(a, &decoded);

    return rv == 0 && mk_decode(ret, &door_position_type, bytes, a, NULL) == 0 &&
           ret->index < DOOR_INDEX_END;
}
