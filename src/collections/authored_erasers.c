/* authored_erasers.c - who may erase versions of notes, and how many a day (authored.h).
 *
 * This machine has no member list, so the hosts tell it who the admins are. */
#include "collections/authored.h"

#define DAY_MS (UINT64_C(24) * 60 * 60 * 1000)

/* A key of the index `admins`. */
struct listing {
    struct mk_peer member, admin;
};

static uint64_t erasers_number(const struct mk_order *o, struct mk_bytes key)
{
    uint64_t n = 0;

    mk_order_find(o, key, &n);
    return n;
}

/* --- admins ----------------------------------------------------------------------------------- */

static struct listing erasers_listing(const struct mk_peer *member, const struct mk_peer *admin)
{
    return (struct listing){member != NULL ? *member : (struct mk_peer){{0}}, *admin};
}

static uint64_t erasers_lists(const struct mk_authored *t, const struct mk_peer *member,
                              const struct mk_peer *admin)
{
    const struct listing key = erasers_listing(member, admin);

    return erasers_number(&t->admins, MK_BYTES(&key, sizeof key));
}

void mk_authored_list_admins(struct mk_authored *t, const struct mk_peer *member,
                             struct mk_authored_admins admins, const struct mk_peers *roster)
{
    for (size_t i = mk_order_count(&t->admins); i-- > 0;) {
        const struct listing key = *(const struct listing *)mk_order_at(&t->admins, i).p;

        if (roster == NULL || mk_peer_eq(&key.member, member) ||
            !mk_peer_among(&key.member, roster->v, roster->n))
            mk_order_remove(&t->admins, MK_BYTES(&key, sizeof key));
    }
    for (size_t i = 0; i < admins.n; i++) {
        const struct listing key = erasers_listing(roster != NULL ? member : NULL, &admins.v[i]);

        mk_order_put(&t->admins, MK_BYTES(&key, sizeof key), 1);
    }
}

bool mk_authored_has_admins(const struct mk_authored *t, const struct mk_peer *member,
                            struct mk_authored_admins admins)
{
    const struct listing own = erasers_listing(member, &(struct mk_peer){{0}});
    size_t listed = 0, found = 0;

    for (size_t i = 0; i < mk_order_count(&t->admins); i++)
        listed += mk_peer_eq((const struct mk_peer *)mk_order_at(&t->admins, i).p, &own.member);
    for (size_t i = 0; i < admins.n; i++)
        found += erasers_lists(t, member, &admins.v[i]);
    return listed == admins.n && found == admins.n;
}

bool mk_authored_is_admin(const struct mk_authored *t, const struct mk_peer *key,
                          const struct mk_peers *roster, size_t quorum)
{
    size_t n = 0;

    if (roster == NULL)
        return erasers_lists(t, NULL, key) != 0;
    for (size_t i = 0; i < roster->n; i++)
        n += erasers_lists(t, &roster->v[i], key);
    return n >= quorum;
}

/* --- daily limits ----------------------------------------------------------------------------- */

bool mk_authored_may_erase_again(const struct mk_authored *t, const struct mk_peer *key)
{
    return erasers_number(&t->erasures, MK_ID_BYTES(key)) < MK_AUTHORED_ERASE_DAILY;
}

uint64_t mk_authored_allowance(const struct mk_authored *t, const struct mk_peer *key)
{
    const uint64_t own = erasers_number(&t->of_others, MK_ID_BYTES(key));
    uint64_t of_all = 0;

    for (size_t i = 0; i < mk_order_count(&t->of_others); i++)
        of_all += erasers_number(&t->of_others, mk_order_at(&t->of_others, i));
    return mk_min(mk_sub_sat(MK_AUTHORED_ERASED_OF_OTHERS, own),
                  mk_sub_sat(MK_AUTHORED_ERASED_BY_ADMINS, of_all));
}

void mk_authored_count_erasure(struct mk_authored *t, const struct mk_peer *key, uint64_t of_others)
{
    const struct mk_bytes k = MK_ID_BYTES(key);

    t->all_erasures++;
    mk_order_put(&t->erasures, k, erasers_number(&t->erasures, k) + 1);
    mk_order_put(&t->of_others, k, erasers_number(&t->of_others, k) + of_others);
    mk_order_put(&t->days, k, erasers_number(&t->days, k));
}

void mk_authored_advance_days(struct mk_authored *t)
{
    for (size_t i = mk_order_count(&t->days); i-- > 0;) {
        const struct mk_peer key = *(const struct mk_peer *)mk_order_at(&t->days, i).p;
        const uint64_t until_ms = erasers_number(&t->days, MK_ID_BYTES(&key));

        if (until_ms == 0) {
            mk_order_put(&t->days, MK_ID_BYTES(&key), t->time_ms + DAY_MS);
        } else if (until_ms <= t->time_ms) {
            mk_order_remove(&t->days, MK_ID_BYTES(&key));
            mk_order_remove(&t->erasures, MK_ID_BYTES(&key));
            mk_order_remove(&t->of_others, MK_ID_BYTES(&key));
        }
    }
}

uint64_t mk_authored_days_due(const struct mk_authored *t)
{
    uint64_t due_ms = UINT64_MAX;

    for (size_t i = 0; i < mk_order_count(&t->days); i++)
        due_ms = mk_min(due_ms, erasers_number(&t->days, mk_order_at(&t->days, i)));
    return mk_max(due_ms, t->time_ms + 1);
}

/* --- snapshots -------------------------------------------------------------------------------- */

static void erasers_save(const struct mk_order *o, struct mk_buf *out)
{
    mk_put_varint(out, mk_order_count(o));
    for (size_t i = 0; i < mk_order_count(o); i++) {
        mk_buf_put(out, mk_order_at(o, i).p, mk_order_at(o, i).n);
        mk_put_varint(out, erasers_number(o, mk_order_at(o, i)));
    }
}

static void erasers_load(struct mk_order *o, struct mk_reader *in, size_t key_size)
{
    for (uint64_t n = mk_read_varint(in); n > 0 && !in->failed; n--) {
        const struct mk_bytes key = mk_read_bytes(in, key_size);
        const uint64_t number = mk_read_varint(in);

        if (!in->failed)
            mk_order_put(o, key, number);
    }
}

void mk_authored_snapshot_erasers(const struct mk_authored *t, struct mk_buf *out)
{
    erasers_save(&t->admins, out);
    erasers_save(&t->erasures, out);
    erasers_save(&t->of_others, out);
    erasers_save(&t->days, out);
    mk_put_varint(out, t->all_erasures);
}

bool mk_authored_restore_erasers(struct mk_authored *t, struct mk_reader *in)
{
    erasers_load(&t->admins, in, sizeof(struct listing));
    erasers_load(&t->erasures, in, sizeof(struct mk_peer));
    erasers_load(&t->of_others, in, sizeof(struct mk_peer));
    erasers_load(&t->days, in, sizeof(struct mk_peer));
    t->all_erasures = mk_read_varint(in);
    return !in->failed;
}
