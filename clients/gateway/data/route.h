/* route.h - parsing the requests of docs/reference/http.md: targets, keys, and event ids. It is
 * pure, and results are lent from the arena. Errors have a text for the client. */
#ifndef DOOR_DATA_ROUTE_H
#define DOOR_DATA_ROUTE_H

#include <mosaik/range.h>

#define DOOR_ROUTE_LIMIT_MAX 1000u
#define DOOR_ROUTE_WAIT_MAX_S 30u

enum door_route_kind {
    DOOR_ROUTE_CALL,
    DOOR_ROUTE_QUERY,
    DOOR_ROUTE_BEGIN, /* a read transaction; it has no name */
    DOOR_ROUTE_END,   /* its name is the transaction's id */
    DOOR_ROUTE_ENTRY,
    DOOR_ROUTE_ENTRIES,
    DOOR_ROUTE_ITEMS,
    DOOR_ROUTE_WATCH_MAP,
    DOOR_ROUTE_WATCH_STREAM,
    DOOR_ROUTE_HISTORY, /* it has no name */
    DOOR_ROUTE_MAP_HISTORY,
    DOOR_ROUTE_STREAM_HISTORY,
};

/** Texts are decoded, terminated, and UTF-8. p is NULL for a parameter that was not given. */
struct door_route {
    enum door_route_kind kind;
    struct mk_str role, name;
    struct mk_str key, prefix, from, to, after, transaction;
    uint32_t limit, wait_s;
    bool reverse, proof, certified, one_member, complete, runtime, boundaries, indexes;
};
/** MK_ENOTFOUND: there is no such route. MK_EMALFORMED: a bad escape or parameter. */
[[nodiscard]] int door_route_parse(struct door_route *ret, struct mk_str target, struct mk_arena *a,
                                   struct mk_fault *reterr);

/** The methods of a target's route, as the header Allow lists them. NULL: there is no such route.
 */
const char *door_route_methods(struct mk_str target, struct mk_arena *a);

/** The entries that a route means. */
struct door_selection {
    struct mk_bytes key;    /* as stored */
    struct mk_bytes prefix; /* of the keys' content, unless the map is ordered */
    struct mk_range range;  /* if it is */
    struct mk_sort_key after;
    uint64_t version; /* of the page before; UINT64_MAX: the cursor names none */
};
/** An error: a parameter does not fit that collection. */
int door_route_select(struct door_selection *ret, const struct door_route *r,
                      const struct mk_surface_spec *spec, struct mk_arena *a,
                      struct mk_fault *reterr);
/** Is a stored key within the prefix and the bounds? */
bool door_selection_has(const struct door_selection *s, const struct mk_surface_spec *spec,
                        struct mk_bytes key);
/** A stored key's place, as mk_archive_entry_after() defines it. */
struct mk_sort_key door_place_of(const struct mk_surface_spec *spec, struct mk_bytes key);
/** Parses the hex of a place. */
[[nodiscard]] bool door_place_parse(struct mk_sort_key *ret, struct mk_str hex);

/* What a watcher has received. An event's id is its encoding in base64url. */
#define DOOR_POSITION_TABLE(F, S)                                          \
    F(S, mk_u32, watch)     /* a checksum of the surface and selection */  \
    F(S, mk_id, deployment) /* zero: it has nothing */                     \
    F(S, mk_u64, index)                                                    \
    F(S, mk_id, commit)                                                    \
    F(S, mk_u32, changes)            /* also so many of the next commit */ \
    F(S, mk_opt_range_bound, listed) /* only the keys up to this place */
MK_STRUCT_DECLARE(door_position, DOOR_POSITION_TABLE)

void door_position_put(struct mk_buf *out, const struct door_position *p);
[[nodiscard]] bool door_position_parse(struct door_position *ret, struct mk_str id,
                                       struct mk_arena *a);

#endif
