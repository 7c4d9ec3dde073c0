/* collections_machine.c - a component that is nothing but collections. A command is one write, or
 * a request (collections/request.h): a transaction, or something about a lease.
 *
 * Requests came with protocol 3. Below that level the machine must do exactly what a member of an
 * earlier build does, down to the words of a refusal, which sessions keep: it takes a request for a
 * malformed write, has no state beside its surfaces, and leaves versions out of snapshots.
 *
 * Revision 1 gives each key a share of the leases, and of the bytes of the keys under them.
 * Only a society's notes have revisions 2 to 4 (internal/authored.h). */
#include "base/protocol.h"
#include "collections/authored.h"
#include "collections/shape.h"
#include "collections/transact.h"
#include "state/state_int.h"
#include <internal/apply.h>
#include <internal/room.h>
#include <internal/embedded.h>
#include <mosaik/cap.h>
#include <mosaik/distrust.h>
#include <mosaik/erasure.h>

#include <inttypes.h>

#define AUTHORS_REVISION 2u
#define SHARED_TOTAL_REVISION 3u
#define ERASED_ANSWER_MIN 4u /* bytes */

struct collections {
    struct mk_machine machine;
    struct mk_machine_ops ops;           /* its own, as the surfaces are the caller's */
    struct mk_id specs[MK_SURFACES_MAX]; /* what writers must take them for */
    struct mk_arena arena;               /* the surfaces */
    struct mk_leases leases;
    struct mk_authored authored;
};

/* One command being applied. What fails leaves the rule in fault. */
struct command {
    struct collections *all;
    struct mk_apply *a;
    struct mk_surfaces *surfaces;
    struct mk_arena arena;
    struct mk_fault *fault;
    struct mk_lease_quota quota;
    struct mk_stage_rule rule;
    struct mk_trie before; /* of collections_fork() */
    struct mk_room room;   /* before the command */
    uint64_t size;         /* of the maps, likewise */
};

static struct collections *collections_of(const struct mk_machine *m)
{
    return mk_container_of(m, struct collections, machine);
}

static void collections_note(struct mk_apply *a, uint64_t changed)
{
    for (; changed != 0; changed &= changed - 1)
        mk_apply_note_commit(a, (unsigned)__builtin_ctzll(changed));
}

static struct mk_lease_moment collections_moment(const struct mk_apply *a)
{
    return (struct mk_lease_moment){a->index, a->s->time_ms, a->s->last_ms};
}

/* --- caps ------------------------------------------------------------------------------------- */

static void collections_lease_holders(const void *leases, struct mk_holders *io)
{
    const struct mk_lease_holding *h;

    for (size_t i = 0; (h = mk_leases_holding_at(leases, i)) != NULL; i++)
        mk_holders_put(io, &h->holder, h->leases);
}

static void collections_byte_holders(const void *leases, struct mk_holders *io)
{
    const struct mk_lease_holding *h;

    for (size_t i = 0; (h = mk_leases_holding_at(leases, i)) != NULL; i++)
        mk_holders_put(io, &h->holder, h->bytes);
}

static struct mk_cap collections_lease_cap(const struct collections *all)
{
    return (struct mk_cap){"leases",
                           mk_order_count(&all->leases.by_id),
                           all->machine.revision > 0 ? MK_LEASES_SHARED : MK_LEASES_MAX,
                           .remedy = "revoke leases",
                           .holders = collections_lease_holders,
                           .of = &all->leases};
}

static struct mk_cap collections_byte_cap(const struct collections *all)
{
    return (struct mk_cap){"leased_key_bytes",
                           all->leases.bytes,
                           all->machine.revision > 0 ? MK_LEASES_BYTES_SHARED : MK_LEASES_BYTES_MAX,
                           .remedy = "revoke leases, or remove their keys",
                           .holders = collections_byte_holders,
                           .of = &all->leases};
}

static int collections_admit(struct command *c, struct mk_cap cap, size_t own, size_t more)
{
    int rv = mk_cap_admit(c->a, &cap, c->a->sender, own, more);

    return rv == 0 ? 0 : mk_apply_refusal(c->a, c->fault);
}

static int collections_admit_lease(struct command *c)
{
    const struct mk_cap cap = collections_lease_cap(c->all);

    if (c->all->machine.revision > 0)
        return collections_admit(c, cap, mk_leases_held(&c->all->leases, c->a->sender), 1);
    if (cap.used < cap.allowed)
        return 0;
    return mk_fault(c->fault, MK_EREFUSED, "the component has %u leases; revoke some",
                    MK_LEASES_MAX);
}

/* Keys count for the holder of their lease, whoever writes them. */
static int collections_admit_bytes(struct mk_lease_quota *q, size_t own, size_t more)
{
    struct command *c = mk_container_of(q, struct command, quota);
    const struct mk_cap cap = collections_byte_cap(c->all);

    if (c->all->machine.revision > 0)
        return collections_admit(c, cap, own, more);
    if (cap.used + more <= cap.allowed)
        return 0;
    return mk_fault(c->fault, MK_EREFUSED, "the keys under all leases would be over %u MiB",
                    MK_LEASES_BYTES_MAX >> 20);
}

/* --- authors ---------------------------------------------------------------------------------- */

static bool collections_has_authors(const struct mk_machine *m)
{
    return m->revision >= AUTHORS_REVISION;
}

static bool collections_archives(const struct mk_machine *m)
{
    return m->revision >= MK_AUTHORED_ARCHIVED_SINCE;
}

/* The map before a change, for collections_record(), which frees it. */
static struct mk_trie collections_fork(const struct mk_machine *m, const struct mk_apply *a)
{
    struct mk_trie before = {0};

    if (collections_has_authors(m))
        mk_trie_fork(&before, &a->s->surfaces.v[0].map);
    return before;
}

static void collections_record(struct mk_machine *m, const struct mk_apply *a,
                               struct mk_trie *before, const struct mk_peer *writer)
{
    if (!collections_has_authors(m))
        return;
    mk_authored_advance(&collections_of(m)->authored, a->s->time_ms);
    mk_authored_record(&collections_of(m)->authored, before, &a->s->surfaces.v[0].map, writer);
    mk_trie_done(before);
}

/* Streams drop their oldest items, so their writes are never refused. */
static uint64_t collections_size(const struct mk_surfaces *s)
{
    uint64_t size = 0;

    for (unsigned i = 0; i < s->n; i++)
        size += s->v[i].map.bytes + (uint64_t)s->v[i].map.count * MK_ENTRY_OVERHEAD;
    return size;
}

/* A transaction has staged all of its surfaces by now, so it may replace as much as it deletes. */
static int collections_admit_stage(struct mk_stage_rule *r, struct mk_stage *st)
{
    const struct command *c = mk_container_of(r, struct command, rule);

    if (mk_sub_sat(collections_size(c->surfaces), c->size) > c->room.left) {
        char rule[MK_RULE_MAX];

        mk_apply_room_refusal(c->a, &c->room, rule);
        return mk_fault_for(c->fault, MK_EREFUSED, MK_CAUSE_NO_ROOM, "%s", rule);
    }
    if (!collections_has_authors(&c->all->machine))
        return 0;
    return mk_authored_admit(&c->all->authored, &c->before, st, c->a->sender);
}

static void collections_revised(struct mk_machine *m, struct mk_apply *a)
{
    collections_of(m)->authored.shares_total = m->revision >= SHARED_TOTAL_REVISION;
    collections_of(m)->authored.archives = collections_archives(m);
    if (m->revision == AUTHORS_REVISION)
        collections_record(m, a, &(struct mk_trie){0}, NULL);
}

static int collections_query(struct mk_machine *m, const struct mk_surfaces *s,
                             struct mk_bytes query, struct mk_buf *answer, struct mk_fault *reterr)
{
    struct mk_authored_query q;

    if (!collections_has_authors(m))
        return mk_fault(reterr, MK_EREFUSED, "the history begins once every member is upgraded");
    if (mk_decode(&q, &mk_authored_query_type, query, NULL, reterr) != 0)
        return MK_EMALFORMED;
    mk_authored_answer(&collections_of(m)->authored, &s->v[0].map, &q, answer);
    return 0;
}

/* Without majority trust one member suffices, since it could forge the others' reports. */
static int collections_archived(struct command *c, struct mk_bytes report)
{
    const struct mk_roster *roster = mk_apply_roster(c->a);
    struct mk_authored_archived archived;

    if (c->a->sender == NULL || !mk_roster_has(roster, c->a->sender))
        return mk_fault(c->fault, MK_EREFUSED, "only the hosts archive earlier versions");
    if (mk_decode(&archived, &mk_authored_archived_type, report, &c->arena, NULL) != 0)
        return mk_fault(c->fault, MK_EREFUSED, "not a list of archived versions");
    mk_authored_note_archived(
        &c->all->authored, c->a->sender, archived.ids, &roster->peers,
        mk_apply_tolerates_liars(c->a) ? mk_trust_quorum(mk_apply_trust(c->a), roster) : 1);
    return 0;
}

const struct mk_authored *mk_collections_versions(const struct mk_machine *m)
{
    return m->ops->query == collections_query && collections_has_authors(m)
               ? &collections_of(m)->authored
               : NULL;
}

bool mk_collections_will_erase(const struct mk_machine *m)
{
    return m->ops->query == collections_query;
}

void mk_collections_keep_authors(struct mk_machine *m)
{
    struct mk_machine_ops *ops = &collections_of(m)->ops;

    MK_ASSERT(ops->n_surfaces == 1 && ops->surfaces[0].kind == MK_SURFACE_MAP);
    ops->revision = MK_AUTHORED_ARCHIVED_SINCE;
    ops->baseline = MK_AUTHORED_ARCHIVED_SINCE;
    ops->revised = collections_revised;
    ops->query = collections_query;
}

/* --- writes and transactions ------------------------------------------------------------------ */

static int collections_surface(const struct command *c, struct mk_str name,
                               const struct mk_id *spec, unsigned *ret)
{
    for (unsigned i = 0; i < c->all->ops.n_surfaces; i++) {
        if (!mk_str_is(name, c->all->ops.surfaces[i].name))
            continue;
        if (!mk_id_eq(&c->all->specs[i], spec)) /* no reader could decode what it writes */
            return mk_fault(
                c->fault, MK_EREFUSED,
                "%.*s is of another kind or has other types than the writer takes it for",
                (int)name.n, name.p);
        *ret = i;
        return 0;
    }
    return mk_fault(c->fault, MK_EREFUSED, "no surface has the name %.*s", (int)name.n, name.p);
}

static int collections_write(struct command *c, struct mk_bytes command)
{
    struct mk_stage st = {.fault = c->fault, .rule = &c->rule};
    struct mk_collection_command w;
    struct mk_fault why;
    unsigned surface = 0;
    int rv;

    if (mk_decode(&w, &mk_collection_command_type, command, &c->arena, &why) != 0)
        return mk_fault_for(c->fault, MK_EREFUSED, MK_CAUSE_UNSUPPORTED,
                            MK_REQUEST_UNKNOWN "%.100s", why.text);
    rv = collections_surface(c, w.surface, &w.spec, &surface);
    if (rv != 0)
        return rv;
    st.s = &c->surfaces->v[surface];
    rv = mk_shape_commit(&st, &w.op);
    if (rv == 0) {
        struct mk_written written = {st.s->index, mk_stage_commits(&st) > 0};

        mk_leases_follow(&c->all->leases, surface, &st);
        collections_note(c->a, (uint64_t)written.changed << surface);
        mk_encode(&c->a->answer, &mk_written_type, &written);
    }
    mk_stage_done(&st);
    return rv;
}

static int collections_transact(struct command *c, const struct mk_txn_request *r)
{
    struct mk_stage stages[MK_SURFACES_MAX];
    struct mk_transact x = {c->surfaces, &c->all->leases, stages, &c->arena, c->fault, &c->quota};
    uint64_t listed = 0, changed = 0;
    int rv;

    for (size_t i = 0; i < r->surfaces.n; i++) {
        unsigned surface = 0;

        rv = collections_surface(c, r->surfaces.v[i].name, &r->surfaces.v[i].spec, &surface);
        if (rv != 0)
            return rv;
        stages[i] =
            (struct mk_stage){.s = &c->surfaces->v[surface], .fault = c->fault, .rule = &c->rule};
        if ((listed >> surface & 1) != 0)
            return mk_stage_refuse(&stages[i], "the transaction lists it twice");
        listed |= 1ull << surface;
    }
    rv = mk_transact(&x, r, &c->a->answer, &changed);
    collections_note(c->a, changed);
    return rv;
}

/* --- leases ----------------------------------------------------------------------------------- */

/* Answers with up to `most` leases from l on. */
static int collections_report(struct command *c, const struct mk_lease_record *l, size_t most)
{
    struct mk_lease_report *v = mk_arena_take(&c->arena, most * sizeof *v);
    size_t n = 0;

    for (; l != NULL && n < most; l = mk_leases_after(&c->all->leases, l->id)) {
        uint64_t left = l->running ? l->at - c->a->s->time_ms : l->ttl_ms;

        v[n++] = (struct mk_lease_report){{l->id, l->holding->holder, l->ttl_ms, (uint32_t)left,
                                           (uint32_t)mk_order_count(&l->keys)},
                                          l->running ? l->at : 0};
    }
    mk_encode(&c->a->answer, &mk_lease_answer_type, &(struct mk_lease_answer){v, n});
    return 0;
}

static int collections_keep_alive(struct command *c, struct mk_lease_record *l)
{
    struct mk_lease_moment now = collections_moment(c->a);

    if (!mk_peer_eq(&l->holding->holder, c->a->sender))
        return mk_fault(c->fault, MK_EREFUSED,
                        "lease %" PRIu64 " is kept alive only with the key of its holder, %s",
                        l->id, MK_HEX(&l->holding->holder));
    mk_leases_renew(&c->all->leases, l, &now);
    return collections_report(c, l, 1);
}

static int collections_grant(struct command *c, uint32_t ttl_ms)
{
    struct mk_leases *t = &c->all->leases;

    if (ttl_ms < MK_LEASE_TTL_MIN_MS || ttl_ms > MK_LEASE_TTL_MAX_MS)
        return mk_fault(c->fault, MK_EREFUSED, "a lease lives from 1 second to 30 days");
    if (collections_admit_lease(c) != 0)
        return MK_EREFUSED;
    return collections_keep_alive(c, mk_leases_add(t, c->a->index, c->a->sender, ttl_ms));
}

static int collections_lease(struct command *c, enum mk_request_tag tag, uint64_t id)
{
    struct mk_lease_record *l = mk_leases_find(&c->all->leases, id);

    if (l == NULL)
        return mk_leases_missing(id, c->fault);
    if (tag == mk_request_KeepAlive)
        return collections_keep_alive(c, l);
    collections_report(c, l, 1);
    if (tag == mk_request_Revoke)
        collections_note(c->a, mk_leases_revoke(&c->all->leases, c->surfaces, l));
    return 0;
}

/* --- erasing notes (spec/erasure.md) ---------------------------------------------------------- */

static const struct mk_peers *collections_voters(const struct command *c)
{
    return mk_apply_tolerates_liars(c->a) ? &mk_apply_roster(c->a)->peers : NULL;
}

static int collections_list_admins(struct command *c, struct mk_bytes list)
{
    struct mk_authored_admins admins;

    if (c->a->sender == NULL || !mk_roster_has(mk_apply_roster(c->a), c->a->sender))
        return mk_fault(c->fault, MK_EREFUSED, "only the hosts list the admins");
    if (mk_decode(&admins, &mk_authored_admins_type, list, &c->arena, NULL) != 0)
        return mk_fault(c->fault, MK_EREFUSED, "not a list of admins");
    mk_authored_list_admins(&c->all->authored, c->a->sender, admins, collections_voters(c));
    return 0;
}

/* The versions that the sender may erase now. */
struct erasable {
    uint64_t ids[MK_AUTHORED_ARCHIVED_MAX];
    struct mk_authored_erased counts;
    uint64_t of_others;
    const struct mk_authored_version *current;
};

static int collections_choose_erasable(struct command *c, struct erasable *ret,
                                       const struct mk_authored_erase *x)
{
    const struct mk_authored *t = &c->all->authored;
    const struct mk_peer *sender = c->a->sender;
    const bool is_admin =
        mk_authored_is_admin(t, sender, collections_voters(c),
                             mk_trust_quorum(mk_apply_trust(c->a), mk_apply_roster(c->a)));
    const uint64_t allowance = is_admin ? mk_authored_allowance(t, sender) : 0;

    for (size_t i = 0; i < x->ids.n; i++) {
        const struct mk_authored_version *v = mk_authored_version_of(t, x->ids.v[i]);
        const bool is_current = v != NULL && v->ended == 0;
        const bool own = v != NULL && v->author.some && mk_peer_eq(&v->author.v, sender);

        if (i > 0 && (is_current || x->ids.v[i] >= x->ids.v[i - 1]))
            return mk_fault(c->fault, MK_EREFUSED,
                            "ids: they must descend, and only the first may be current");
        if (i == 0 && x->cuts.n > 0 && !is_current)
            return mk_fault(c->fault, MK_EREFUSED, "version: the note has changed; read it again");
        if (v == NULL ||
            (mk_authored_is_erased(v) &&
             (!x->keys || mk_str_is(mk_bytes_str(mk_authored_text(v->key)), MK_AUTHORED_ERASED))))
            continue;
        if (!own && ret->of_others == allowance) {
            ret->counts.denied++;
            continue;
        }
        ret->of_others += !own;
        ret->ids[ret->counts.erased++] = v->id;
        if (is_current)
            ret->current = v;
    }
    if (ret->counts.erased > 0)
        return 0;
    if (ret->counts.denied > 0 && is_admin)
        return mk_fault(c->fault, MK_EREFUSED,
                        "limit: an admin may erase %u versions of others a day, and all admins %u; "
                        "ask their authors, or wait",
                        MK_AUTHORED_ERASED_OF_OTHERS, MK_AUTHORED_ERASED_BY_ADMINS);
    return mk_fault(c->fault, MK_EREFUSED, "%s",
                    ret->counts.denied > 0 ? "author: only a note's author and admins may erase it"
                                           : "nothing: no such version is left to erase");
}

/* False: the cuts overlap, or pass the end of the text. */
static bool collections_cut(struct mk_bytes *ret, struct mk_bytes text,
                            struct mk_authored_cuts cuts, struct mk_arena *arena)
{
    struct mk_buf left = {0};
    uint64_t at = 0;

    for (const struct mk_authored_cut *cut = cuts.v; cut < cuts.v + cuts.n; cut++) {
        if (cut->offset < at || cut->length == 0 || (uint64_t)cut->offset + cut->length > text.n) {
            mk_buf_done(&left);
            return false;
        }
        mk_buf_put(&left, text.p + at, cut->offset - at);
        mk_buf_put_str(&left, MK_AUTHORED_ERASED);
        at = (uint64_t)cut->offset + cut->length;
    }
    mk_buf_put(&left, text.p + at, text.n - at);
    text = mk_arena_keep_bytes(arena, &left);
    *ret = mk_encode_in(arena, &mk_blob_type, &text);
    return true;
}

/* It is an ordinary write of the sender. */
static int collections_end_current(struct command *c, struct mk_bytes key,
                                   const struct mk_authored_erase *x)
{
    struct mk_op_entry entry = {key};
    struct mk_op op = {mk_op_Remove, .u.remove.keys = {&entry.key, 1}};
    struct mk_bytes value = {0};
    int rv;

    if (x->cuts.n > 0 && !x->keys) {
        mk_trie_get(&c->before, key, &value);
        if (!collections_cut(&entry.value, mk_authored_text(value), x->cuts, &c->arena) ||
            mk_bytes_eq(entry.value, value))
            return mk_fault(c->fault, MK_EREFUSED,
                            "cuts: they overlap, pass the end of the text, or change nothing");
        op = (struct mk_op){mk_op_Extend, .u.extend.entries = {&entry, 1}};
    }
    rv = collections_write(
        c, mk_encode_in(&c->arena, &mk_collection_command_type,
                        &(struct mk_collection_command){mk_str_of(c->all->ops.surfaces[0].name), op,
                                                        c->all->specs[0]}));
    mk_buf_clear(&c->a->answer);
    return rv;
}

static int collections_erase(struct command *c, struct mk_bytes command)
{
    struct mk_authored *t = &c->all->authored;
    struct erasable chosen = {.of_others = 0};
    struct mk_authored_erase x;

    if (c->a->sender == NULL ||
        mk_decode(&x, &mk_authored_erase_type, command, &c->arena, NULL) != 0)
        return mk_fault(c->fault, MK_EREFUSED, "not an erasure with a sender");
    if (!mk_can_erase(c->a))
        return mk_fault(c->fault, MK_EREFUSED, "erasing needs all hosts to be newer than 0.4.0");
    if (!mk_authored_may_erase_again(t, c->a->sender))
        return mk_fault(c->fault, MK_EREFUSED, "limit: a key may erase %u times a day; wait",
                        MK_AUTHORED_ERASE_DAILY);
    if (collections_choose_erasable(c, &chosen, &x) != 0 ||
        (chosen.current != NULL &&
         collections_end_current(c, mk_arena_bytes(&c->arena, chosen.current->key), &x) != 0))
        return MK_EREFUSED;
    collections_record(&c->all->machine, c->a, &c->before, c->a->sender);
    c->before = collections_fork(&c->all->machine, c->a);
    for (size_t i = 0; i < chosen.counts.erased; i++) {
        const struct mk_authored_version *v = mk_authored_version_of(t, chosen.ids[i]);

        /* A transaction's answer may repeat it. A tiny value would match unrelated answers. */
        if (v != NULL && v->bytes > ERASED_ANSWER_MIN)
            mk_erase_answers(c->a, v->value);
        mk_authored_erase_version(t, chosen.ids[i], c->a->sender, x.keys);
    }
    mk_authored_count_erasure(t, c->a->sender, chosen.of_others);
    mk_map_erase_history(c->a, 0);
    mk_encode(&c->a->answer, &mk_authored_erased_type, &chosen.counts);
    return 0;
}

/* --- the machine ------------------------------------------------------------------------------ */

static int collections_request(struct command *c, struct mk_bytes request)
{
    struct mk_request r;
    struct mk_fault why;

    if (mk_decode(&r, &mk_request_type, request, &c->arena, &why) != 0)
        return mk_fault_from(c->fault, MK_EREFUSED, &why, "not a transaction or a lease: %.100s",
                             why.text);
    switch ((enum mk_request_tag)r.tag) {
    case mk_request_Transaction:
        return collections_transact(c, &r.u.txn);
    case mk_request_Grant:
        return collections_grant(c, r.u.grant.ttl_ms);
    case mk_request_KeepAlive:
        return collections_lease(c, mk_request_KeepAlive, r.u.keep_alive.id);
    case mk_request_Revoke:
        return collections_lease(c, mk_request_Revoke, r.u.revoke.id);
    case mk_request_TimeToLive:
        return collections_lease(c, mk_request_TimeToLive, r.u.ttl.id);
    case mk_request_List:
        break;
    }
    return collections_report(c, mk_leases_after(&c->all->leases, r.u.after.id), MK_LEASE_PAGE_MAX);
}

static void collections_start_versions(struct mk_surfaces *s)
{
    s->versioned = true;
    for (unsigned i = 0; i < s->n; i++)
        s->v[i].versions_from = s->v[i].index;
}

/* The commands of revision 4 have prefixes, which this takes off. */
static bool collections_take_prefix(const struct mk_machine *m, struct mk_bytes *io,
                                    struct mk_bytes prefix)
{
    if (!collections_archives(m) || io->n < prefix.n ||
        !mk_bytes_eq(MK_BYTES(io->p, prefix.n), prefix))
        return false;
    *io = MK_BYTES(io->p + prefix.n, io->n - prefix.n);
    return true;
}

static int collections_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    struct mk_fault fault;
    struct command c = {.all = collections_of(m),
                        .a = a,
                        .surfaces = &a->s->surfaces,
                        .fault = &fault,
                        .quota = {collections_admit_bytes},
                        .rule = {collections_admit_stage},
                        .before = collections_fork(m, a)};
    int rv;

    c.room = mk_apply_room(a, 0);
    c.size = collections_size(c.surfaces);
    if (!c.surfaces->versioned && a->s->level >= MK_PROTOCOL_TRANSACTIONS)
        collections_start_versions(c.surfaces);
    if (collections_take_prefix(m, &command, MK_AUTHORED_ARCHIVED_PREFIX))
        rv = collections_archived(&c, command);
    else if (collections_take_prefix(m, &command, MK_AUTHORED_ADMINS_PREFIX))
        rv = collections_list_admins(&c, command);
    else if (mk_apply_require_writer(a) != 0)
        rv = mk_apply_refusal(a, &fault);
    else if (collections_take_prefix(m, &command, MK_AUTHORED_ERASE_PREFIX))
        rv = collections_erase(&c, command);
    else if (c.surfaces->versioned && command.n > 0 && command.p[0] == MK_REQUEST_PREFIX)
        rv = collections_request(&c, MK_BYTES(command.p + 1, command.n - 1));
    else
        rv = collections_write(&c, command);
    if (rv != 0)
        mk_refuse_with(a, &fault);
    collections_record(m, a, &c.before, a->sender);
    mk_arena_done(&c.arena);
    return rv;
}

static void collections_advanced(struct mk_machine *m, struct mk_apply *a)
{
    struct mk_lease_moment now = collections_moment(a);
    struct mk_trie before = collections_fork(m, a);

    collections_note(a, mk_leases_advance(&collections_of(m)->leases, &a->s->surfaces, &now));
    collections_record(m, a, &before, NULL);
}

static uint64_t collections_waits_for(const struct mk_machine *m)
{
    return mk_min(mk_leases_waits_for(&collections_of(m)->leases),
                  mk_authored_waits_for(&collections_of(m)->authored));
}

static void collections_snapshot(const struct mk_machine *m, struct mk_buf *out)
{
    if (collections_has_authors(m))
        mk_authored_snapshot(&collections_of(m)->authored, out);
    if (collections_archives(m)) {
        mk_authored_snapshot_archived(&collections_of(m)->authored, out);
        mk_authored_snapshot_erasers(&collections_of(m)->authored, out);
    }
    mk_leases_snapshot(&collections_of(m)->leases, out);
}

static int collections_restore(struct mk_machine *m, struct mk_bytes snapshot,
                               struct mk_fault *reterr)
{
    struct collections *c = collections_of(m);
    struct mk_reader in = {snapshot.p, snapshot.n};

    mk_authored_done(&c->authored);
    c->authored.shares_total = m->revision >= SHARED_TOTAL_REVISION;
    c->authored.archives = collections_archives(m);
    if ((collections_has_authors(m) && !mk_authored_restore(&c->authored, &in)) ||
        (collections_archives(m) && (!mk_authored_restore_archived(&c->authored, &in) ||
                                     !mk_authored_restore_erasers(&c->authored, &in))))
        return mk_fault(reterr, MK_EMALFORMED, "snapshot: bad versions of notes");
    return mk_leases_restore(&c->leases, m->ops->n_surfaces, MK_BYTES(in.p, in.n), reterr);
}

static void collections_caps(const struct mk_machine *m, const struct mk_surfaces *s,
                             struct mk_caps *io)
{
    (void)s;
    mk_caps_put(io, collections_lease_cap(collections_of(m)));
    mk_caps_put(io, collections_byte_cap(collections_of(m)));
    if (collections_has_authors(m))
        mk_caps_put(io, mk_authored_cap(&collections_of(m)->authored));
}

static void collections_free(struct mk_machine *m)
{
    struct collections *c = collections_of(m);

    mk_authored_done(&c->authored);
    mk_leases_done(&c->leases);
    mk_arena_done(&c->arena);
    mk_free(c);
}

struct mk_machine *mk_collections_machine_new(const char *name, uint32_t version,
                                              const struct mk_surface_spec *specs, unsigned n)
{
    struct collections *c = mk_alloc(sizeof *c);

    c->ops = (struct mk_machine_ops){.name = name,
                                     .version = version,
                                     .surfaces = mk_surfaces_copy(specs, n, &c->arena),
                                     .n_surfaces = n,
                                     .apply = collections_apply,
                                     .snapshot = collections_snapshot,
                                     .restore = collections_restore,
                                     .advanced = collections_advanced,
                                     .waits_for = collections_waits_for,
                                     .free = collections_free,
                                     .revision = 1,
                                     .baseline = 1,
                                     .caps = collections_caps};
    c->machine.ops = &c->ops;
    for (unsigned i = 0; i < n && i < MK_SURFACES_MAX; i++)
        c->specs[i] = mk_surface_id(&specs[i], &MK_ZERO_ID);
    return &c->machine;
}

bool mk_machine_is_collections(const struct mk_machine *m)
{
    return m->ops->free == collections_free;
}
