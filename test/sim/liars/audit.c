/* audit.c - see audit.h.
 *
 * The commits that honest members apply form a tree for each surface. An honest signature on a head
 * must name a node whose whole path is lawful. The heads that have a quorum must lie on one path.
 */
#include "audit.h"
#include "group/group_int.h"
#include "ledger.h"
#include "signatures.h"
#include "state/writes.h"

#include <inttypes.h>
#include <string.h>

#define RECEIPTS LEDGER_SURFACES
#define SIGNED_SURFACES (LEDGER_SURFACES + 1u)
#define EPOCHS_MAX 64u

struct commit {
    struct mk_table_node node;
    struct mk_id hash;
    struct commit *parent; /* NULL at index 0, or if no honest member had it */
    unsigned surface;
    uint64_t index;
    struct ledger_note note; /* serial 0: there is none */
    bool lawful;             /* with all before it; false: not judged yet */
    bool has_state;
    struct mk_id state; /* the root that was signed with it first */
};

/** Some bytes, and who signed them. */
struct statement {
    struct mk_table_node node;
    struct mk_id hash;
    unsigned signers;
};

struct command {
    struct mk_peer sender;
    uint64_t end_ms;
    bool applied, acknowledged;
};

struct audit {
    struct cluster *c;
    unsigned liars;
    bool may_fork, forked;
    struct mk_arena mem;
    struct mk_table commits, statements;
    struct mk_buf commands; /* by serial number, from 1 */
    struct mk_buf sealed;   /* the points that have a quorum */
    struct mk_buf news;
    size_t news_taken;
    struct mk_id surfaces[SIGNED_SURFACES];
    const struct commit *certified[SIGNED_SURFACES]; /* the highest */
    uint64_t n_certificates;
    uint64_t epoch;
    unsigned rosters[EPOCHS_MAX + 1];
    uint64_t sealed_in[CLUSTER_MEMBERS_MAX]; /* the epoch of its last seal */
    uint64_t ended[CLUSTER_MEMBERS_MAX];     /* the same, when it last confirmed a removal */
    bool allowed[1u << CLUSTER_MEMBERS_MAX];
};

static uint64_t key_of(const struct mk_id *hash)
{
    return mk_read_u64le(&(struct mk_reader){hash->b, sizeof hash->b, false});
}

static bool is_honest(const struct audit *a, unsigned member)
{
    return member < a->c->n && (a->liars >> member & 1) == 0;
}

/* c->n: it is no member's key. */
static unsigned member_of(const struct audit *a, const struct mk_peer *peer)
{
    unsigned i = 0;

    while (i < a->c->n && !mk_peer_eq(&a->c->peers[i], peer))
        i++;
    return i;
}

/* --- commands --------------------------------------------------------------------------------- */

static struct command *command_of(const struct audit *a, uint64_t serial)
{
    struct command *v = (struct command *)(void *)a->commands.p;

    return serial == 0 || serial > a->commands.n / sizeof *v ? NULL : &v[serial - 1];
}

uint64_t audit_command(struct audit *a, const struct mk_peer *sender, uint64_t end_ms)
{
    mk_buf_put(&a->commands, &(struct command){*sender, end_ms}, sizeof(struct command));
    return a->commands.n / sizeof(struct command);
}

void audit_acknowledged(struct audit *a, uint64_t serial)
{
    struct command *x = command_of(a, serial);

    if (!x->applied)
        cluster_violation("a false answer: a client believes in a write that no honest member has");
    x->acknowledged = true;
}

static bool path_has(const struct commit *x, uint64_t serial)
{
    while (x != NULL && x->note.serial != serial)
        x = x->parent;
    return x != NULL;
}

void audit_check_kept(const struct audit *a)
{
    const struct command *x;

    for (uint64_t serial = 1; (x = command_of(a, serial)) != NULL; serial++)
        if (x->acknowledged && !path_has(a->certified[ledger_surface_of(serial)], serial))
            cluster_violation("a certified write is lost: command %" PRIu64, serial);
}

/* --- commits ---------------------------------------------------------------------------------- */

static struct commit *commit_find(const struct audit *a, unsigned surface, const struct mk_id *hash)
{
    for (struct mk_table_node *n = mk_table_first(&a->commits, key_of(hash)); n != NULL;
         n = mk_table_next(n)) {
        struct commit *x = mk_container_of(n, struct commit, node);

        if (x->surface == surface && mk_id_eq(&x->hash, hash))
            return x;
    }
    return NULL;
}

static struct commit *commit_add(struct audit *a, unsigned surface, uint64_t index,
                                 const struct mk_id *hash)
{
    struct commit *x = mk_arena_take(&a->mem, sizeof *x);

    *x = (struct commit){.hash = *hash, .surface = surface, .index = index};
    mk_table_add(&a->commits, &x->node, key_of(hash));
    return x;
}

/* From the newest back to one that is known. */
static void commits_record(struct audit *a, unsigned surface, const struct mk_surface *s)
{
    struct commit *child = NULL;
    struct mk_id hash = s->commit;

    for (uint64_t index = s->index;; index--) {
        struct commit *known = commit_find(a, surface, &hash);
        struct commit *x = known != NULL ? known : commit_add(a, surface, index, &hash);
        struct mk_commit c;

        if (child != NULL)
            child->parent = x;
        if (known != NULL || index == 0 || mk_surface_commit_at(s, index, &c) != 0)
            return;
        if (surface != RECEIPTS && ledger_read(&x->note, surface, c.payload) &&
            command_of(a, x->note.serial) != NULL)
            command_of(a, x->note.serial)->applied = true;
        if (mk_surface_hash_at(s, index - 1, &hash) != 0)
            return;
        child = x;
    }
}

/* What is wrong with it; NULL: nothing. */
static const char *commit_fault(const struct audit *a, const struct commit *x)
{
    const struct command *sent = command_of(a, x->note.serial);

    if (x->index > 0 && x->parent == NULL)
        return "a history that no honest member applied";
    if (x->index == 0 || x->surface == RECEIPTS)
        return NULL;
    if (sent == NULL || !mk_peer_eq(&sent->sender, &x->note.sender))
        return "a command under a false name";
    if (sent->end_ms == 0)
        return "a stranger's command";
    if (x->note.time_ms >= sent->end_ms)
        return "a command after its end";
    if (x->note.seen != x->index - 1)
        return "a command that saw a false history";
    return path_has(x->parent, x->note.serial) ? "a command for the second time" : NULL;
}

static bool continues(const struct commit *later, const struct commit *earlier)
{
    while (later != NULL && later->index > earlier->index)
        later = later->parent;
    return later == earlier;
}

/* --- quorums ---------------------------------------------------------------------------------- */

static unsigned quorum_of(const struct audit *a, unsigned roster)
{
    unsigned n = (unsigned)__builtin_popcount(roster);

    return a->c->o.trust == MK_TRUST_TWO_THIRDS ? (2 * n + 2) / 3 : n / 2 + 1;
}

static bool is_quorum(const struct audit *a, unsigned signers, unsigned roster)
{
    return (unsigned)__builtin_popcount((signers | a->liars) & roster) >= quorum_of(a, roster);
}

static unsigned roster_at(const struct audit *a, uint64_t epoch, unsigned signer)
{
    if (epoch == 0 || epoch > a->epoch)
        cluster_violation("member %u signs in epoch %" PRIu64 ", whose roster has no quorum",
                          signer, epoch);
    return a->rosters[epoch];
}

static struct statement *statement_find(const struct audit *a, const struct mk_id *hash)
{
    for (struct mk_table_node *n = mk_table_first(&a->statements, key_of(hash)); n != NULL;
         n = mk_table_next(n))
        if (mk_id_eq(&mk_container_of(n, struct statement, node)->hash, hash))
            return mk_container_of(n, struct statement, node);
    return NULL;
}

/** One more honest signature: who had signed those bytes before, and who has with it. */
struct signing {
    unsigned member, before, after;
};

static struct signing statement_sign(struct audit *a, unsigned member, struct mk_bytes message)
{
    struct mk_id hash = mk_hash(message);
    struct statement *s = statement_find(a, &hash);
    unsigned before;

    if (s == NULL) {
        s = mk_arena_take(&a->mem, sizeof *s);
        *s = (struct statement){.hash = hash};
        mk_table_add(&a->statements, &s->node, key_of(&hash));
    }
    before = s->signers;
    s->signers |= 1u << member;
    return (struct signing){member, before, s->signers};
}

static bool completes(const struct audit *a, const struct signing *s, unsigned roster)
{
    return is_quorum(a, s->after, roster) && !is_quorum(a, s->before, roster);
}

/* --- heads, seals, changes -------------------------------------------------------------------- */

static uint64_t latest_honest_clock_ms(const struct audit *a)
{
    uint64_t latest = 0;

    for (unsigned i = 0; i < a->c->n; i++)
        if (is_honest(a, i))
            latest = mk_max(latest, world_wall_ms(a->c->w, i));
    return latest;
}

/* The commit of a head that an honest member signs; NULL: it is of none of our surfaces. */
static const struct commit *head_judge(struct audit *a, unsigned member, const struct mk_head *h)
{
    unsigned surface = 0;
    struct commit *x;

    if (h->time_ms > latest_honest_clock_ms(a))
        cluster_violation("member %u signs a time ahead of every honest clock", member);
    while (surface < SIGNED_SURFACES && !mk_id_eq(&a->surfaces[surface], &h->surface))
        surface++;
    if (surface == SIGNED_SURFACES)
        return NULL;
    x = commit_find(a, surface, &h->commit);
    if (x == NULL || x->index != h->index)
        cluster_violation("member %u signs a commit that no honest member applied", member);
    if (x->has_state && !mk_id_eq(&x->state, &h->state))
        cluster_violation("member %u signs another state than others did for that commit", member);
    x->has_state = true;
    x->state = h->state;
    for (struct commit *at = x; at != NULL && !at->lawful; at = at->parent) {
        const char *fault = commit_fault(a, at);

        if (fault != NULL)
            cluster_violation("member %u signs %s", member, fault);
        at->lawful = true;
    }
    return x;
}

static void head_certified(struct audit *a, const struct commit *x)
{
    const struct commit **highest = &a->certified[x->surface];

    a->n_certificates++;
    if (*highest == NULL || continues(x, *highest)) {
        *highest = x;
    } else if (!continues(*highest, x)) {
        if (!a->may_fork)
            cluster_violation("conflicting certificates of surface %u, at %" PRIu64 " and %" PRIu64,
                              x->surface, (*highest)->index, x->index);
        a->forked = true;
    }
}

static void head_signed(struct audit *a, const struct signing *s, const struct mk_head *h)
{
    const struct commit *x = head_judge(a, s->member, h);

    if (x != NULL && completes(a, s, roster_at(a, h->epoch, s->member)))
        head_certified(a, x);
}

static void point_signed(struct audit *a, const struct signing *s, const struct mk_log_point *p)
{
    const struct mk_log_point *v = (const struct mk_log_point *)(const void *)a->sealed.p;

    if (p->epoch <= a->ended[s->member])
        cluster_violation("member %u seals in an epoch whose end it has confirmed", s->member);
    a->sealed_in[s->member] = p->epoch;
    if (!completes(a, s, roster_at(a, p->epoch, s->member)) || a->may_fork)
        return;
    for (size_t i = 0; i < a->sealed.n / sizeof *v; i++)
        if (v[i].epoch == p->epoch && v[i].index == p->index)
            cluster_violation("two points of entry %" PRIu64 " are sealed", p->index);
    mk_buf_put(&a->sealed, p, sizeof *p);
}

static void change_signed(struct audit *a, const struct signing *s,
                          const struct mk_roster_change *change)
{
    unsigned old = roster_at(a, change->roster.epoch - 1, s->member), next = 0;
    bool certified;

    for (size_t i = 0; i < change->roster.peers.n; i++)
        next |= 1u << member_of(a, &change->roster.peers.v[i]);
    if (next >> a->c->n != 0 || !a->allowed[next])
        cluster_violation("member %u signs a roster that no owners asked for", s->member);
    certified = is_quorum(a, s->after, old) && is_quorum(a, s->after, next) &&
                (completes(a, s, old) || completes(a, s, next));
    for (size_t i = 0; i < change->heads.n; i++) {
        const struct commit *x = head_judge(a, s->member, &change->heads.v[i]);

        if (x == NULL || !certified)
            continue;
        if (a->certified[x->surface] != NULL && a->certified[x->surface]->index > x->index &&
            !a->may_fork)
            cluster_violation("a certified write is lost: an epoch ends below it");
        head_certified(a, x);
    }
    if (!certified)
        return;
    if (change->roster.epoch <= a->epoch)
        cluster_violation("two changes to epoch %" PRIu64 " are certified", change->roster.epoch);
    MK_ASSERT(a->epoch < EPOCHS_MAX);
    a->rosters[++a->epoch] = next;
}

static bool is_record(void *ret, const char *tag, const struct mk_type *type, struct mk_bytes m)
{
    struct mk_str rest = mk_bytes_str(m);
    struct mk_arena none = {0};

    return mk_str_skip(&rest, tag) &&
           mk_decode(ret, type, MK_BYTES(rest.p, rest.n), &none, NULL) == 0;
}

/* A statement of a Seat counts as the SignedSeat of that id. */
static void claim_signed(struct audit *a, unsigned member, struct mk_str rest)
{
    struct mk_reader in = {(const uint8_t *)rest.p, rest.n};
    struct mk_buf m = {0};

    (void)mk_read_bytes(&in, sizeof(struct mk_id) + 2 * sizeof(uint64_t));
    if (mk_read_varint(&in) != mk_claim_Seat)
        return;
    mk_seat_message(&m, &a->c->deployment, mk_read_varint(&in));
    statement_sign(a, member, mk_buf_bytes(&m));
    mk_buf_done(&m);
}

static void on_signature(void *arg, const struct mk_peer *signer, struct mk_bytes message,
                         const struct mk_roster_change *change)
{
    struct audit *a = arg;
    struct audit_news news = {member_of(a, signer)};
    struct mk_str text = mk_bytes_str(message);
    struct signing s;

    if (!is_honest(a, news.member))
        return;
    s = statement_sign(a, news.member, message);
    news.is_head = is_record(&news.head, "mosaik.head.v1", &mk_head_type, message);
    if (mk_str_skip(&text, "mosaik.confirm.v1"))
        a->ended[news.member] = a->sealed_in[news.member];
    if (mk_str_skip(&text, "mosaik.statement.v1"))
        claim_signed(a, news.member, text);
    if (change != NULL)
        change_signed(a, &s, change);
    if (news.is_head)
        head_signed(a, &s, &news.head);
    else if (is_record(&news.point, "mosaik.seal.v1", &mk_log_point_type, message))
        point_signed(a, &s, &news.point);
    else
        return;
    if (a->liars != 0)
        mk_buf_put(&a->news, &news, sizeof news);
}

bool audit_take_news(struct audit *a, struct audit_news *ret)
{
    if (a->news_taken == a->news.n) {
        mk_buf_clear(&a->news);
        a->news_taken = 0;
        return false;
    }
    memcpy(ret, a->news.p + a->news_taken, sizeof *ret);
    a->news_taken += sizeof *ret;
    return true;
}

/* --- members ---------------------------------------------------------------------------------- */

static bool seat_is_its_own(const struct audit *a, const struct mk_state *s, unsigned member)
{
    const struct mk_founding *f = mk_state_founding(s);
    uint64_t id = mk_state_seat(s, &a->c->peers[member]);
    const struct statement *signed_id;
    struct mk_buf m = {0};
    struct mk_id hash;

    if (id == 0 || (member < f->raft_ids.n && f->raft_ids.v[member] == id))
        return true;
    mk_seat_message(&m, &a->c->deployment, id);
    hash = mk_hash(mk_buf_bytes(&m));
    mk_buf_done(&m);
    signed_id = statement_find(a, &hash);
    return signed_id != NULL && (signed_id->signers >> member & 1) != 0;
}

void audit_applied(struct audit *a, const struct process *p)
{
    const struct mk_state *s = p->group->st;

    if (!is_honest(a, p->i))
        return;
    for (unsigned i = 0; i < SIGNED_SURFACES; i++)
        commits_record(a, i, mk_state_surface(s, i));
    if (!mk_state_tolerates_liars(s) || mk_state_membership_index(s) != mk_state_index(s))
        return;
    for (unsigned i = 0; i < a->c->n; i++)
        if (is_honest(a, i) && !seat_is_its_own(a, s, i))
            cluster_violation("member %u seats member %u under a false id", p->i, i);
}

void audit_check_disks(const struct audit *a)
{
    for (unsigned i = 0; i < a->c->n; i++) {
        const struct process *p = is_honest(a, i) ? cluster_process(a->c, i) : NULL;

        if (p != NULL && p->group == NULL)
            cluster_violation("member %u does not open: %s", i, p->failed);
        if (p != NULL && mk_store_damage(p->group->disk)[0] != 0)
            cluster_violation("member %u gives up a sound log", i);
        if (p != NULL && world_uses_simplex() && !a->may_fork &&
            p->group->life.state == MK_GROUP_FAILED)
            cluster_violation("member %u stops: %s", i, p->group->life.failure);
    }
}

/* --- the audit -------------------------------------------------------------------------------- */

void audit_lose_confirmation(struct audit *a, unsigned member)
{
    a->ended[member] = 0;
}

void audit_allow_roster(struct audit *a, unsigned members)
{
    a->allowed[members] = true;
}

bool audit_forked(const struct audit *a)
{
    return a->forked;
}

uint64_t audit_certificates(const struct audit *a)
{
    return a->n_certificates;
}

unsigned audit_roster(const struct audit *a)
{
    return a->rosters[a->epoch];
}

uint64_t audit_epoch(const struct audit *a)
{
    return a->epoch;
}

unsigned audit_quorum(const struct audit *a)
{
    return quorum_of(a, audit_roster(a));
}

struct audit *audit_new(struct cluster *c, unsigned liars, bool may_fork)
{
    struct audit *a = mk_alloc(sizeof *a);

    *a = (struct audit){.c = c, .liars = liars, .may_fork = may_fork, .epoch = 1};
    a->rosters[1] = (1u << c->roster.peers.n) - 1;
    for (unsigned i = 0; i < LEDGER_SURFACES; i++)
        a->surfaces[i] = mk_surface_id(&ledger_surfaces[i], &c->stable_id);
    a->surfaces[RECEIPTS] = mk_receipts_id(&c->stable_id);
    signatures_watch(on_signature, a);
    return a;
}

void audit_free(struct audit *a)
{
    signatures_watch(NULL, NULL);
    mk_table_done(&a->commits);
    mk_table_done(&a->statements);
    mk_buf_done(&a->commands);
    mk_buf_done(&a->sealed);
    mk_buf_done(&a->news);
    mk_arena_done(&a->mem);
    mk_free(a);
}
