/* adopt.c - the command Adopt: records from the hosts' old archives (archiving.h).
 *
 * Before revision 5 each host wrote its own files, and the board kept no hash of them. So a record
 * is only the statement of the hosts that send it, until those are a quorum. Hosts that disagree
 * about a task each have their record stored. */
#include "board/state.h"

#include <internal/apply.h>
#include <mosaik/distrust.h>

#include <string.h>

#define ADOPT_SEGMENT_COST                                                 \
    (64u << 10) /* the least that one counts as, which limits their number \
                 */

MK_BLOB_DEFINE(board_bucket_counts, BOARD_BUCKETS)
MK_STRUCT_DEFINE(board_adopter, "BoardAdopter", BOARD_ADOPTER_TABLE)

struct adopt_records {
    size_t n;
    struct mk_bytes bytes[BOARD_SEGMENT_TASKS];
    struct board_archived *v;
};

/* False: it is no segment of different tasks. The records are lent from it and the arena. */
static bool adopt_parse(struct adopt_records *ret, struct mk_bytes segment, struct mk_arena *arena)
{
    struct mk_reader rest = {segment.p, segment.n};

    ret->v = mk_arena_take(arena, BOARD_SEGMENT_TASKS * sizeof *ret->v);
    for (ret->n = 0; ret->n < BOARD_SEGMENT_TASKS && board_segment_next(&rest, &ret->bytes[ret->n]);
         ret->n++) {
        if (board_archived_decode(&ret->v[ret->n], ret->bytes[ret->n], arena, NULL) != 0)
            return false;
        for (size_t i = 0; i < ret->n; i++)
            if (mk_id_eq(&ret->v[i].card.id, &ret->v[ret->n].card.id))
                return false;
    }
    return rest.n == 0 && !rest.failed;
}

static const struct board_place *adopt_place_of(struct mk_apply *a, const struct adopt_records *all,
                                                size_t i)
{
    const struct mk_id hash = mk_hash(all->bytes[i]);

    return board_place_of_record(mk_apply_surfaces(a), &all->v[i].card.id, &hash,
                                 mk_apply_arena(a));
}

/* Adds a host to those that state a record. Returns how many of them are on the roster. */
static size_t adopt_add_host(struct mk_apply *a, const struct board_place *place,
                             const struct mk_peer *host)
{
    struct board_segment *segment = mk_apply_get(a, BOARD_SEGMENTS, &place->segment);
    struct mk_peer hosts[BOARD_SEGMENT_HOSTS];
    uint32_t stated[BOARD_SEGMENT_TASKS];
    size_t n = 0;

    memcpy(hosts, segment->hosts.v, segment->hosts.n * sizeof *hosts);
    memcpy(stated, segment->stated.v, segment->stated.n * sizeof *stated);
    if (!mk_peer_among(host, hosts, segment->hosts.n) && segment->hosts.n < BOARD_SEGMENT_HOSTS)
        hosts[segment->hosts.n++] = *host;
    for (size_t i = 0; i < segment->hosts.n; i++) {
        stated[place->position] |= (uint32_t)mk_peer_eq(&hosts[i], host) << i;
        n +=
            (stated[place->position] >> i & 1) != 0 && mk_roster_has(mk_apply_roster(a), &hosts[i]);
    }
    segment->hosts.v = hosts;
    segment->stated.v = stated;
    mk_apply_set(a, BOARD_SEGMENTS, &place->segment, segment);
    return n;
}

static void adopt_confirm(struct board_machine *b, struct mk_apply *a,
                          const struct board_place *place, const struct board_archived *r,
                          const struct mk_peer *host)
{
    if (place->standing.tag != board_standing_Stated ||
        adopt_add_host(a, place, host) < mk_trust_quorum(mk_apply_trust(a), mk_apply_roster(a)))
        return;
    board_index_certify(a, place);
    board_index_overrule(b, a, &place->task);
    board_detail_count(b, a, r->detail.parent, 1, 0); /* Forget had taken it out of the count */
}

/* A record cannot take the short id of a task that the board knows already. */
static void adopt_enter(struct board_machine *b, struct mk_apply *a, struct board_filing *filing,
                        const struct board_archived *r, struct mk_bytes bytes)
{
    const struct mk_id *id = &r->card.id;
    const bool known = board_is_known(b, a, id);

    board_filing_add(filing, a, r, bytes, mk_max(r->card.name_bytes, board_name_bytes(b, a, id)),
                     known ? board_standing_Replaced : board_standing_Stated);
}

bool board_adopt_commit(struct board_machine *b, struct mk_apply *a,
                        const struct board_sealed *sealed)
{
    struct board_filing filing;
    struct adopt_records all;
    bool added = adopt_parse(&all, sealed->bytes, mk_apply_arena(a));

    MK_ASSERT(added);
    board_filing_begin(&filing, a, sealed);
    for (size_t i = 0; i < all.n; i++) {
        if (adopt_place_of(a, &all, i) == NULL)
            adopt_enter(b, a, &filing, &all.v[i], all.bytes[i]);
        else /* another host's segment was stored first */
            board_filing_skip(&filing, &all.v[i].card.id);
    }
    added = board_filing_end(&filing, b, a);
    board_archive_repeat_transfers(a, filing.segment.authors);
    for (size_t i = 0; i < all.n; i++)
        adopt_confirm(b, a, adopt_place_of(a, &all, i), &all.v[i], &sealed->host.v);
    return added;
}

size_t board_archive_pending_of(const struct board_archive *x, const struct mk_peer *host)
{
    size_t n = 0;

    for (const struct board_sealed *s = coa_table_oldest(&x->sealed); s != NULL;
         s = coa_table_newer(s))
        n += !s->stored && s->host.some && mk_peer_eq(&s->host.v, host);
    return n;
}

/* Nobody can verify an old record, and its host chooses its id. So each host may add only so many
 * bytes, and one page to each bucket, since a lookup reads a whole bucket. */
static int adopt_charge(struct board_machine *b, struct mk_apply *a,
                        const struct adopt_records *all)
{
    const struct board_adopter *was = coa_table_find(&b->archive.adopters, mk_apply_sender(a));
    uint8_t *records = mk_arena_take(mk_apply_arena(a), BOARD_BUCKETS);
    struct board_adopter now = {*mk_apply_sender(a), .records = {records, BOARD_BUCKETS}};
    uint64_t bytes = 0;

    if (was != NULL && was->records.n > 0)
        memcpy(records, was->records.p, was->records.n);
    for (size_t i = 0; i < all->n; i++) {
        if (adopt_place_of(a, all, i) != NULL)
            continue;
        if (++records[board_index_key(&all->v[i].card.id).bucket] > BOARD_PAGE_ENTRIES)
            return mk_refuse(a,
                             "full: this host has added %u old tasks whose ids begin like %.16s; "
                             "keep its old archive",
                             BOARD_PAGE_ENTRIES, MK_HEX(&all->v[i].card.id));
        bytes += all->bytes[i].n;
    }
    if (bytes == 0)
        return 0;
    now.bytes = mk_add_sat(was != NULL ? was->bytes : 0, mk_max(bytes, ADOPT_SEGMENT_COST));
    if (now.bytes > BOARD_ADOPTED_BYTES_MAX)
        return mk_refuse(a,
                         "full: a host adds %u GiB of old tasks at most; keep its old archive, "
                         "which has the others",
                         (unsigned)(BOARD_ADOPTED_BYTES_MAX >> 30));
    coa_table_put(&b->archive.adopters, &now);
    return 0;
}

int board_adopt(struct board_machine *b, struct mk_apply *a, const struct board_part *part)
{
    const struct mk_peer *host = mk_apply_sender(a);
    struct mk_bytes offered = {0};
    struct adopt_records all;
    struct mk_buf unknown = {0};
    char why[MK_RULE_MAX];
    struct mk_id hash;

    if (!society_sent_by_member(a))
        return mk_refuse(a, "operator: only the hosts have old archives");
    if (!board_archives(b) || board_archive_pending_of(&b->archive, host) >= BOARD_PENDING_OF_HOST)
        return mk_refuse(a, "full: the archive takes no more of this host's records yet");
    if (mk_apply_lacks_room(a, why))
        return mk_refuse_for(a, MK_CAUSE_NO_ROOM, "%s", why);
    if (board_parts_join(b, a, &offered, part) != 0)
        return MK_EREFUSED;
    if (offered.n == 0)
        return 0;
    hash = mk_hash(offered);
    if (!mk_id_eq(&hash, &part->subject) || !adopt_parse(&all, offered, mk_apply_arena(a)))
        return mk_refuse(a, "record: this is no segment of different tasks with that hash");
    if (board_limits_hosts(b) && mk_apply_tolerates_liars(a) && adopt_charge(b, a, &all) != 0)
        return MK_EREFUSED;
    board_parts_drop(b, a, &part->subject);
    for (size_t i = 0; i < all.n; i++) {
        const struct board_place *place = adopt_place_of(a, &all, i);

        if (place != NULL)
            adopt_confirm(b, a, place, &all.v[i], host);
        else if (!board_has_erasure(mk_apply_surfaces(a), &all.v[i].card.id))
            board_segment_put(&unknown, &all.v[i]);
    }
    if (unknown.n > 0)
        board_seal(b, a, mk_buf_bytes(&unknown), host);
    mk_buf_done(&unknown);
    return 0;
}
