/* authored.c - see authored.h. */
#include "collections/authored.h"

#include "base/assert.h"

#include <internal/checked.h>
#include <mosaik/text.h>

#include <string.h>

#define PAGE_VERSIONS 32u

MK_STRUCT_DEFINE(mk_authored_version, "AuthoredVersion", MK_AUTHORED_VERSION_TABLE)
MK_SEQ_DEFINE(mk_authored_versions, mk_authored_version, PAGE_VERSIONS, 0)
MK_STRUCT_DEFINE(mk_authored_query, "AuthoredQuery", MK_AUTHORED_QUERY_TABLE)
MK_STRUCT_DEFINE(mk_authored_page, "AuthoredPage", MK_AUTHORED_PAGE_TABLE)
MK_SEQ_DEFINE(mk_authored_ids, mk_u64, MK_AUTHORED_ARCHIVED_MAX, 0)
MK_STRUCT_DEFINE(mk_authored_archived, "AuthoredArchived", MK_AUTHORED_ARCHIVED_TABLE)
MK_SEQ_DEFINE(mk_authored_admins, mk_peer, MK_AUTHORED_ADMINS_MAX, 0)
MK_STRUCT_DEFINE(mk_authored_cut, "AuthoredCut", MK_AUTHORED_CUT_TABLE)
MK_SEQ_DEFINE(mk_authored_cuts, mk_authored_cut, MK_AUTHORED_CUTS_MAX, 0)
MK_STRUCT_DEFINE(mk_authored_erase, "AuthoredErase", MK_AUTHORED_ERASE_TABLE)
MK_STRUCT_DEFINE(mk_authored_erased, "AuthoredErased", MK_AUTHORED_ERASED_TABLE)

/* --- the indexes ------------------------------------------------------------------------------ */

#define BYTES_OF(x) MK_BYTES(&(x), sizeof(x))

struct sortable {
    uint8_t big_endian[8];
};

/* A version's keys in the indexes. */
struct places {
    struct sortable id;
    struct {
        struct mk_peer author;
        uint8_t ended_by_other;
        struct sortable ended;
    } evictable;
};

static struct sortable authored_sortable(uint64_t n)
{
    struct sortable s;

    for (unsigned i = 0; i < sizeof s; i++)
        s.big_endian[i] = (uint8_t)(n >> (56 - 8 * i));
    return s;
}

static bool authored_is(const struct mk_opt_peer *who, const struct mk_peer *peer)
{
    return who->some && mk_peer_eq(&who->v, peer);
}

static struct places authored_places(const struct mk_authored_version *v)
{
    return (struct places){
        authored_sortable(v->id),
        {v->author.v, !authored_is(&v->ended_by, &v->author.v), authored_sortable(v->ended)}};
}

static uint64_t authored_number(const struct mk_order *o, struct mk_bytes key)
{
    uint64_t n = 0;

    mk_order_find(o, key, &n);
    return n;
}

static struct mk_authored_version *authored_find(const struct mk_order *o, struct mk_bytes key)
{
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): an order carries numbers */
    return (struct mk_authored_version *)(uintptr_t)authored_number(o, key);
}

static struct mk_authored_version *authored_at(const struct mk_order *o, size_t i)
{
    return i < mk_order_count(o) ? authored_find(o, mk_order_at(o, i)) : NULL;
}

static struct mk_authored_version *authored_from_end(const struct mk_order *o, size_t i)
{
    return i < mk_order_count(o) ? authored_at(o, mk_order_count(o) - 1 - i) : NULL;
}

static void authored_set(struct mk_order *o, struct mk_bytes key, uint64_t n)
{
    if (n != 0)
        mk_order_put(o, key, n);
    else
        mk_order_remove(o, key);
}

static uint64_t authored_cost(struct mk_bytes key, size_t value_bytes)
{
    return key.n + value_bytes + MK_AUTHORED_OVERHEAD;
}

static uint64_t authored_adjust(uint64_t sum, const struct mk_authored_version *v, bool add)
{
    const uint64_t cost = authored_cost(v->key, v->bytes);

    MK_ASSERT(add || sum >= cost);
    return add ? sum + cost : sum - cost;
}

static void authored_charge(struct mk_order *sums, const struct mk_authored_version *v, bool add)
{
    authored_set(sums, BYTES_OF(v->author.v),
                 authored_adjust(authored_number(sums, BYTES_OF(v->author.v)), v, add));
}

/* Adds a version to all indexes and sums, or takes it out. */
static void authored_index(struct mk_authored *t, const struct mk_authored_version *v, bool add)
{
    const struct places p = authored_places(v);
    const uint64_t address = add ? (uintptr_t)v : 0;

    authored_set(&t->by_id, BYTES_OF(p.id), address);
    if (v->ended == 0)
        authored_set(&t->current, v->key, address);
    else
        authored_set(&t->by_end, BYTES_OF(p.evictable.ended), address);
    if (!v->author.some)
        return;
    if (v->ended == 0)
        authored_charge(&t->current_bytes, v, add);
    else
        authored_set(&t->evictable, BYTES_OF(p.evictable), address);
    authored_charge(&t->all_bytes, v, add);
    t->bytes = authored_adjust(t->bytes, v, add);
}

static struct mk_bytes authored_copy(uint8_t *to, struct mk_bytes from)
{
    if (from.n > 0)
        memcpy(to, from.p, from.n);
    return MK_BYTES(to, from.n);
}

static void authored_add(struct mk_authored *t, const struct mk_authored_version *from)
{
    struct mk_authored_version *v = mk_alloc(sizeof *v + from->key.n + from->value.n);

    *v = *from;
    v->key = authored_copy((uint8_t *)(v + 1), from->key);
    v->value = authored_copy((uint8_t *)(v + 1) + v->key.n, from->value);
    authored_index(t, v, /* add= */ true);
}

static void authored_remove(struct mk_authored *t, struct mk_authored_version *v)
{
    authored_index(t, v, /* add= */ false);
    mk_free(v);
}

void mk_authored_done(struct mk_authored *t)
{
    struct mk_authored_version *v;

    while ((v = authored_at(&t->by_id, 0)) != NULL)
        authored_remove(t, v);
    MK_ASSERT(t->bytes == 0);
    mk_order_done(&t->archived);
    mk_order_done(&t->admins);
    mk_order_done(&t->erasures);
    mk_order_done(&t->of_others);
    mk_order_done(&t->days);
    *t = (struct mk_authored){0};
}

/* --- admitting a write ------------------------------------------------------------------------ */

struct effect {
    const struct mk_authored *of;
    const struct mk_peer *writer;
    uint64_t added, own_ended; /* bytes */
    bool ends_others;
};

static void authored_measure(void *arg, struct mk_bytes key, struct mk_bytes was,
                             struct mk_bytes is)
{
    struct effect *e = arg;
    const struct mk_authored_version *old = authored_find(&e->of->current, key);

    if (old != NULL && authored_is(&old->author, e->writer))
        e->own_ended += authored_cost(key, was.n);
    else if (old != NULL)
        e->ends_others = true;
    if (is.p != NULL)
        e->added += authored_cost(key, is.n);
}

static int authored_admit_writer(const struct effect *e, struct mk_fault *reterr)
{
    const uint64_t own = authored_number(&e->of->current_bytes, BYTES_OF(*e->writer));
    const struct mk_cap cap = mk_authored_cap(e->of);

    if (own + e->added <= MK_AUTHORED_QUOTA + e->own_ended)
        return 0;
    if (!e->of->shares_total)
        return mk_fault(reterr, MK_EREFUSED,
                        "full: your notes would be over your quota of %u MiB; delete some of them",
                        MK_AUTHORED_QUOTA >> 20);
    if (e->added <= e->own_ended || mk_cap_has_share(&cap, own, e->added - e->own_ended))
        return 0;
    return mk_fault(
        reterr, MK_EREFUSED,
        "full: your notes have their share of the society's %u MiB; delete some of them",
        MK_AUTHORED_TOTAL >> 20);
}

int mk_authored_admit(const struct mk_authored *t, const struct mk_trie *before,
                      struct mk_stage *st, const struct mk_peer *writer)
{
    struct effect e = {t, writer};

    mk_trie_diff(before, &st->s->map, authored_measure, &e);
    if (st->cleared != NULL && e.ends_others)
        return mk_stage_refuse(st,
                               "clear would delete the entries of others; delete entries by key");
    if (authored_admit_writer(&e, st->fault) != 0)
        return MK_EREFUSED;
    if (t->bytes + e.added > MK_AUTHORED_TOTAL + e.own_ended)
        return mk_fault(st->fault, MK_EREFUSED,
                        "full: all notes and their versions would be over %u MiB; %s",
                        MK_AUTHORED_TOTAL >> 20, mk_authored_cap(t).remedy);
    return 0;
}

static void authored_holders(const void *sums, struct mk_holders *io)
{
    for (size_t i = 0; i < mk_order_count(sums); i++) {
        const struct mk_bytes key = mk_order_at(sums, i);

        mk_holders_put(io, (const struct mk_peer *)key.p, authored_number(sums, key));
    }
}

struct mk_cap mk_authored_cap(const struct mk_authored *t)
{
    return (struct mk_cap){
        "note_bytes",
        t->bytes,
        MK_AUTHORED_TOTAL,
        .remedy =
            t->archives
                ? "delete your own notes or those of former members, and try again in a moment"
                : "delete your own notes, or wait until earlier versions expire",
        .holders = authored_holders,
        .of = &t->all_bytes};
}

/* --- recording it ----------------------------------------------------------------------------- */

struct change {
    struct mk_authored *of;
    struct mk_opt_peer writer;
};

static void authored_change(void *arg, struct mk_bytes key, struct mk_bytes was, struct mk_bytes is)
{
    const struct change *c = arg;
    struct mk_authored_version *old = authored_find(&c->of->current, key);
    const uint64_t id = ++c->of->last_id;

    if (old != NULL) {
        const struct mk_authored_version ended = {
            old->id,         key, was,       (uint32_t)was.n,        old->author,
            old->written_ms, id,  c->writer, .deleted = is.p == NULL};

        authored_remove(c->of, old);
        authored_add(c->of, &ended);
    }
    if (is.p != NULL)
        authored_add(c->of, &(struct mk_authored_version){id, key, .bytes = (uint32_t)is.n,
                                                          .author = c->writer});
}

/* Others can fill the total, so that alone never removes a version which others ended. */
static bool authored_must_go(const struct mk_authored *t, const struct mk_authored_version *v)
{
    const uint64_t all = authored_number(&t->all_bytes, BYTES_OF(v->author.v));
    const uint64_t current = authored_number(&t->current_bytes, BYTES_OF(v->author.v));
    const bool over =
        all > MK_AUTHORED_QUOTA + mk_max(MK_AUTHORED_QUOTA, t->shares_total ? current : 0);
    const bool crowded = t->bytes > MK_AUTHORED_TOTAL / 2;

    if (authored_is(&v->ended_by, &v->author.v))
        return over || crowded;
    /* Somebody may have deleted more than the quota by mistake. */
    return over && (crowded || !t->shares_total);
}

static void authored_make_room(struct mk_authored *t, const struct mk_peer *writer)
{
    const size_t first = mk_order_rank(&t->evictable, BYTES_OF(*writer));
    struct mk_authored_version *v;

    while ((v = authored_at(&t->evictable, first)) != NULL && authored_is(&v->author, writer) &&
           authored_must_go(t, v))
        authored_remove(t, v);
}

void mk_authored_record(struct mk_authored *t, const struct mk_trie *before,
                        const struct mk_trie *after, const struct mk_peer *writer)
{
    const uint64_t last_id = t->last_id;
    struct change c = {t};

    if (writer != NULL)
        c.writer = (struct mk_opt_peer){true, *writer};
    mk_trie_diff(before, after, authored_change, &c);
    if (writer != NULL && t->last_id != last_id)
        authored_make_room(t, writer);
}

/* Machine time stands still while a committee is idle or down. A change is therefore dated by the
 * next reading: with the last one, a deleted version could expire at once. */
void mk_authored_advance(struct mk_authored *t, uint64_t time_ms)
{
    struct mk_authored_version *v;

    if (time_ms <= t->time_ms)
        return;
    t->time_ms = time_ms;
    mk_authored_advance_days(t);
    for (size_t i = 0; (v = authored_from_end(&t->by_id, i)) != NULL && v->written_ms == 0; i++)
        v->written_ms = time_ms;
    for (size_t i = 0; (v = authored_from_end(&t->by_end, i)) != NULL && v->ended_ms == 0; i++)
        v->ended_ms = time_ms;
    while ((v = authored_at(&t->by_end, 0)) != NULL && v->ended_ms + MK_AUTHORED_KEEP_MS <= time_ms)
        authored_remove(t, v);
}

uint64_t mk_authored_waits_for(const struct mk_authored *t)
{
    const struct mk_authored_version *written = authored_from_end(&t->by_id, 0);
    const struct mk_authored_version *ended = authored_from_end(&t->by_end, 0);

    if ((written != NULL && written->written_ms == 0) || (ended != NULL && ended->ended_ms == 0))
        return t->time_ms + 1;
    ended = authored_at(&t->by_end, 0);
    return mk_min(ended != NULL ? ended->ended_ms + MK_AUTHORED_KEEP_MS : UINT64_MAX,
                  mk_authored_days_due(t));
}

/* --- erasing ---------------------------------------------------------------------------------- */

const struct mk_authored_version *mk_authored_version_of(const struct mk_authored *t, uint64_t id)
{
    const struct sortable key = authored_sortable(id);

    return authored_find(&t->by_id, BYTES_OF(key));
}

void mk_authored_erase_version(struct mk_authored *t, uint64_t id, const struct mk_peer *by,
                               bool key)
{
    const struct sortable place = authored_sortable(id);
    struct mk_authored_version *old = authored_find(&t->by_id, BYTES_OF(place)), erased;
    struct mk_arena a = {0};
    const struct mk_bytes notice =
        mk_str_bytes(mk_str_of(mk_arena_printf(&a, MK_AUTHORED_ERASED_BY "%s]", MK_HEX(by))));
    const struct mk_bytes no_key = mk_str_bytes(MK_STR(MK_AUTHORED_ERASED));

    if (old != NULL) { /* else it has just been removed to make room */
        MK_ASSERT(old->ended != 0);
        erased = *old;
        erased.key = key ? mk_encode_in(&a, &mk_blob_type, &no_key) : mk_arena_bytes(&a, old->key);
        erased.value = mk_encode_in(&a, &mk_blob_type, &notice);
        erased.bytes = 0;
        authored_remove(t, old);
        authored_add(t, &erased);
    }
    mk_arena_done(&a);
}

/* --- archiving -------------------------------------------------------------------------------- */

/* A key of the index `archived`. */
struct archived_key {
    struct mk_peer member;
    struct sortable id;
};

const struct mk_authored_version *mk_authored_ended_at(const struct mk_authored *t, size_t i)
{
    return authored_at(&t->by_end, i);
}

uint64_t mk_authored_used(const struct mk_authored *t)
{
    return t->bytes;
}

uint64_t mk_authored_erasures(const struct mk_authored *t)
{
    return t->all_erasures;
}

uint64_t mk_authored_cost_of(const struct mk_authored_version *v)
{
    return v->author.some ? authored_cost(v->key, v->bytes) : 0;
}

struct mk_authored_usage mk_authored_usage_of(const struct mk_authored *t,
                                              const struct mk_peer *author)
{
    const uint64_t current = authored_number(&t->current_bytes, BYTES_OF(*author));

    return (struct mk_authored_usage){current,
                                      authored_number(&t->all_bytes, BYTES_OF(*author)) - current};
}

/* Those of former members go too, so the index has at most one report for each member. */
static void authored_drop_reports(struct mk_authored *t, const struct mk_peer *member,
                                  const struct mk_peers *roster)
{
    for (size_t i = mk_order_count(&t->archived); i-- > 0;) {
        struct archived_key key;

        memcpy(&key, mk_order_at(&t->archived, i).p, sizeof key);
        if (mk_peer_eq(&key.member, member) || !mk_peer_among(&key.member, roster->v, roster->n))
            mk_order_remove(&t->archived, BYTES_OF(key));
    }
}

void mk_authored_note_archived(struct mk_authored *t, const struct mk_peer *member,
                               struct mk_authored_ids ids, const struct mk_peers *roster,
                               size_t quorum)
{
    MK_ASSERT(quorum > 0 && mk_peer_among(member, roster->v, roster->n));
    authored_drop_reports(t, member, roster);
    for (size_t i = 0; i < ids.n; i++) {
        struct archived_key key = {*member, authored_sortable(ids.v[i])};
        struct mk_authored_version *v = authored_find(&t->by_id, BYTES_OF(key.id));
        size_t reports = 0;

        if (v == NULL || v->ended == 0)
            continue;
        mk_order_put(&t->archived, BYTES_OF(key), 1);
        for (size_t m = 0; m < roster->n; m++) {
            key.member = roster->v[m];
            reports += authored_number(&t->archived, BYTES_OF(key));
        }
        if (reports >= quorum)
            authored_remove(t, v);
    }
}

/* --- queries ---------------------------------------------------------------------------------- */

/* Members do not decode what is written, so it may be any bytes. */
struct mk_bytes mk_authored_text(struct mk_bytes encoded)
{
    struct mk_bytes text;

    return mk_decode(&text, &mk_blob_type, encoded, NULL, NULL) == 0 ? text : encoded;
}

static bool authored_matches(const struct mk_authored_query *q, struct mk_bytes key)
{
    const struct mk_bytes text = mk_authored_text(key);

    return (!q->key.some || mk_bytes_eq(key, q->key.v)) && text.n >= q->prefix.n &&
           mk_bytes_eq(MK_BYTES(text.p, q->prefix.n), q->prefix);
}

/* Up to a page of it, without splitting a character. */
static struct mk_bytes authored_piece(struct mk_bytes text, uint64_t offset)
{
    size_t n = MK_AUTHORED_PAGE;

    if (offset >= text.n)
        return (struct mk_bytes){0};
    text = MK_BYTES(text.p + offset, text.n - offset);
    while (text.n > MK_AUTHORED_PAGE && n > MK_AUTHORED_PAGE - 3 && (text.p[n] & 0xc0) == 0x80)
        n--;
    return MK_BYTES(text.p, mk_min(n, text.n));
}

void mk_authored_answer(const struct mk_authored *t, const struct mk_trie *map,
                        const struct mk_authored_query *q, struct mk_buf *out)
{
    const struct sortable end = authored_sortable(mk_min(q->from, t->last_id) + 1);
    struct mk_authored_version rows[PAGE_VERSIONS];
    struct mk_authored_page page = {{rows, 0}};
    uint64_t bytes = 0;

    for (size_t i = mk_order_rank(&t->by_id, BYTES_OF(end)); i > 0 && page.from == 0; i--) {
        struct mk_authored_version v = *authored_find(&t->by_id, mk_order_at(&t->by_id, i - 1));
        const uint64_t offset = v.id == q->from ? q->offset : 0;

        if (!authored_matches(q, v.key))
            continue;
        if (v.ended == 0)
            mk_trie_get(map, v.key, &v.value);
        v.key = mk_authored_text(v.key);
        v.bytes = v.bytes > 0 ? (uint32_t)mk_authored_text(v.value).n : 0;
        v.value = authored_piece(mk_authored_text(v.value), offset);
        bytes += authored_cost(v.key, v.value.n);
        if (page.versions.n > 0 &&
            (page.versions.n >= mk_min(q->limit, PAGE_VERSIONS) || bytes > MK_AUTHORED_PAGE)) {
            page.from = v.id;
            break;
        }
        rows[page.versions.n++] = v;
        if (offset + v.value.n < v.bytes)
            page = (struct mk_authored_page){page.versions, v.id, offset + v.value.n};
    }
    mk_encode(out, &mk_authored_page_type, &page);
}

/* --- snapshots -------------------------------------------------------------------------------- */

void mk_authored_snapshot(const struct mk_authored *t, struct mk_buf *out)
{
    const struct mk_authored_version *v;

    mk_put_varint(out, t->last_id);
    mk_put_varint(out, t->time_ms);
    mk_put_varint(out, mk_order_count(&t->by_id));
    for (size_t i = 0; (v = authored_at(&t->by_id, i)) != NULL; i++) {
        mk_put_varint(out, mk_encoded_len(&mk_authored_version_type, v));
        mk_encode(out, &mk_authored_version_type, v);
    }
}

static bool authored_is_new(const struct mk_authored *t, const struct mk_authored_version *v)
{
    const struct mk_authored_version *last = authored_from_end(&t->by_id, 0);
    const struct sortable ended = authored_sortable(v->ended);

    return v->id > (last != NULL ? last->id : 0) && mk_max(v->id, v->ended) <= t->last_id &&
           (v->ended == 0 ? authored_find(&t->current, v->key)
                          : authored_find(&t->by_end, BYTES_OF(ended))) == NULL;
}

bool mk_authored_restore(struct mk_authored *t, struct mk_reader *in)
{
    t->last_id = mk_read_varint(in);
    t->time_ms = mk_read_varint(in);
    for (uint64_t n = mk_read_varint(in); n > 0; n--) {
        struct mk_authored_version v = {0};

        if (mk_decode(&v, &mk_authored_version_type, mk_read_stated(in, mk_read_varint(in)), NULL,
                      NULL) != 0 ||
            !authored_is_new(t, &v))
            return false;
        authored_add(t, &v);
    }
    return !in->failed;
}

void mk_authored_snapshot_archived(const struct mk_authored *t, struct mk_buf *out)
{
    mk_put_varint(out, mk_order_count(&t->archived));
    for (size_t i = 0; i < mk_order_count(&t->archived); i++)
        mk_buf_put(out, mk_order_at(&t->archived, i).p, sizeof(struct archived_key));
}

bool mk_authored_restore_archived(struct mk_authored *t, struct mk_reader *in)
{
    for (uint64_t n = mk_read_varint(in); n > 0; n--) {
        const struct mk_bytes key = mk_read_bytes(in, sizeof(struct archived_key));

        if (in->failed)
            return false;
        mk_order_put(&t->archived, key, 1);
    }
    return !in->failed;
}
