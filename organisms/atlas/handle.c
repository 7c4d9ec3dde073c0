/* handle.c - Atlas from outside: reading cards, following successors, publishing. */
#include "atlas/atlas.h"
#include "typed.h"

int atlas_read(struct mk_bond *b, struct mk_map **ret, const struct mk_map_cbs *cbs, void *owner)
{
    return mk_map_open(b, ret, &atlas_surfaces[0], cbs, owner);
}

int atlas_card_of(const struct mk_map *m, const struct mk_member_id *member, struct atlas_card *ret,
                  struct mk_arena *arena)
{
    struct mk_bytes value;
    int rv = mk_map_read(m, MK_BYTES(member->b, sizeof member->b), &value);

    return rv != 0 ? rv : mk_decode(ret, &atlas_card_type, value, arena, NULL);
}

bool atlas_next(const struct mk_map *m, struct mk_id *cursor, struct atlas_card *ret,
                struct mk_arena *arena)
{
    struct mk_bytes key, value;

    return mk_map_each(m, cursor, &key, &value) &&
           mk_decode(ret, &atlas_card_type, value, arena, NULL) == 0;
}

int atlas_get_wait(struct mk_bond *b, const struct mk_member_id *member, uint64_t max_age_ms,
                   uint32_t timeout_ms, struct atlas_card *ret, struct mk_arena *arena,
                   struct mk_fault *reterr)
{
    struct mk_bytes value;
    int rv = mk_map_lookup_wait(b, &atlas_surfaces[0], MK_BYTES(member->b, sizeof member->b),
                                max_age_ms, timeout_ms, &value, arena, reterr);

    return rv != 0 ? rv : mk_decode(ret, &atlas_card_type, value, arena, reterr);
}

int atlas_successor(const struct mk_map *m, const struct mk_id *stable_id,
                    struct mk_id *ret_stable_id, struct mk_fault *reterr)
{
    return atlas_successor_observed(m, NULL, stable_id, ret_stable_id, reterr);
}

int atlas_successor_observed(const struct mk_map *cards, const struct mk_map *observed,
                             const struct mk_id *stable_id, struct mk_id *ret_stable_id,
                             struct mk_fault *reterr)
{
    struct mk_id path[ATLAS_SUCCESSOR_HOPS_MAX + 1];
    struct mk_arena arena = {0};
    unsigned hops = 0;
    int rv = 0;

    path[0] = *stable_id;
    for (;;) {
        const struct atlas_standing s = atlas_standing_of(cards, observed, &path[hops], &arena);

        rv = s.has_card || s.successor.some ? 0 : MK_ENOTFOUND;
        if (!s.successor.some)
            break;
        if (hops == ATLAS_SUCCESSOR_HOPS_MAX) {
            rv = mk_fault(reterr, MK_ELIMIT, "more than %u successors in a row",
                          ATLAS_SUCCESSOR_HOPS_MAX);
            goto out;
        }
        path[++hops] = s.successor.v;
        if (mk_id_among(&path[hops], path, hops)) {
            rv = mk_fault(reterr, MK_ECONFLICT, "the successor hints form a loop");
            goto out;
        }
    }
    *ret_stable_id = path[hops];
out:
    mk_arena_done(&arena);
    return rv;
}

static int handle_execute(struct mk_bond *b, const struct atlas_command *c, uint32_t timeout_ms,
                          struct mk_fault *reterr)
{
    return coa_typed_execute(b, (struct typed_call){&atlas_command_type, c}, timeout_ms, reterr);
}

int atlas_publish_wait(struct mk_bond *b, const struct atlas_card *card, uint32_t timeout_ms,
                       struct mk_fault *reterr)
{
    const struct atlas_command c = {.tag = atlas_command_Publish, .u.publish = *card};

    return handle_execute(b, &c, timeout_ms, reterr);
}

int atlas_set_operator_wait(struct mk_bond *b, struct atlas_member_state *ret,
                            const struct mk_id *stable_id, const struct mk_peer *next,
                            const struct mk_key *present, uint32_t timeout_ms,
                            struct mk_fault *reterr)
{
    struct atlas_command c = {atlas_command_SetOperator, .u.set_operator = {*stable_id, *next}};
    struct atlas_member_state state = {0};
    const struct typed_call ask = {&mk_id_type, stable_id, &atlas_member_state_type, &state};
    struct mk_bond_status bond;
    int rv = coa_typed_query(b, ask, timeout_ms, reterr);

    if (rv == 0 && !(state.operator.some && mk_peer_eq(&state.operator.v, next))) {
        state = (struct atlas_member_state){{true, *next}, state.version + 1};
        c.u.set_operator.version = state.version;
        mk_bond_status(b, &bond);
        atlas_set_operator_sign(&c.u.set_operator, &bond.deployment, present);
        rv = handle_execute(b, &c, timeout_ms, reterr);
    }
    if (rv == 0)
        *ret = state;
    return rv;
}
