/* lookups.c - see lookups.h. */
#include "gateway/calls/lookups.h"

struct lookups_state {
    bool asked;
    uint64_t least; /* it is kept, or the call would chase a busy map */
};
DOOR_CALL_STATE(lookups_state, NULL)

int door_lookup(struct door_call *c, struct door_surface *s, struct mk_bytes *ret,
                struct mk_bytes key, uint64_t least)
{
    const bool current = door_need_current_part(c, s, DOOR_HEAD);
    const int rv = s->archive != NULL ? mk_archive_lookup(s->archive, ret, key, least) : MK_ESTALE;

    return current ? rv : MK_ESTALE;
}

int door_lookup_peek(struct door *d, struct door_surface *s, struct mk_bytes *ret,
                     struct mk_bytes key, uint64_t least)
{
    if (s == NULL || s->component->rollback != NULL || door_follow_part(d, s, DOOR_HEAD) == NULL)
        return MK_ESTALE;
    return mk_archive_lookup(s->archive, ret, key, least);
}

bool door_lookup_proof(struct door_call *c, struct door_surface *s, struct mk_answer_proof *ret,
                       struct mk_bytes key)
{
    const uint64_t head = mk_archive_status(s->archive)->newest->head.index;
    struct lookups_state *own = lookups_state(c);
    const struct mk_opt_blob *proven;
    struct mk_bytes value = {0};
    int rv;

    if (!own->asked)
        *own = (struct lookups_state){true, head};
    if (mk_archive_prove_key(s->archive, ret, key, own->least, &c->arena) != 0)
        return false;
    proven = &ret->u.entries.entries.v[0].value;
    rv = mk_archive_lookup(s->archive, &value, key, 0);
    if (proven->some || rv != 0)
        return true;
    own->least = head; /* it has appeared since, as a waiting read expects */
    return mk_archive_prove_key(s->archive, ret, key, head, &c->arena) == 0;
}
