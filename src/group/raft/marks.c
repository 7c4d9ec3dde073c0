/* Marks: at which entries heads are signed (spec/committees.md, "Heads and certificates").
 *
 * The leader marks the last entry of a batch. Where somebody waits for certificates (a client, a
 * reader, here or at another member, whose process says so) a batch is what one turn proposes.
 * Where nobody does it is what MARK_NS propose (MARK_BUSY_NS while writes never pause), and no more
 * than MARK_EVERY entries, which the specification asks for: each mark costs every member the state
 * root and a signature, and with many groups of few writes each that is most of what a write costs.
 *
 *   entries without a mark --MARK_NS, or somebody waits--> the next batch's last entry is
 *   marked, or, when none comes, an entry that is nothing but a mark
 *
 * Consensus may refuse that entry (the log is full, or leadership is being handed over): then it
 * comes again a moment later, as long as we lead.
 *
 * A member keeps its last MK_SIGNATURES_KEPT heads, and the others' signatures come a round trip
 * later. So over a long path marks are spaced, or every head would be gone before it is certified.
 *
 * A new leader looks at what it inherited: a tail without a mark gets one. */
#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/raft/beat.h"
#include "group/raft/raft_int.h"
#include "state/writes.h"

#define MARK_NS (100 * MK_MS)
#define MARK_BUSY_NS (500 * MK_MS)
#define PAUSE_NS (20 * MK_MS)
#define MARK_EVERY 256u
#define MARKS_A_TRIP \
    (MK_SIGNATURES_KEPT - 3)  /* the rest: two in a row, and the group's own entries */
#define PACED_FROM_MS 4u      /* of a round trip; below it the disk spaces them */
#define AGAIN_NS (20 * MK_MS) /* a mark that was refused is tried again */
#define INTEREST_NS MK_S      /* nobody waits any more, for that long: the others are told */

/* A snapshot waits for the next mark (snap_take.c), so frequent ones need frequent marks. */
static uint64_t marks_every(const struct mk_group *g)
{
    return mk_min(MARK_EVERY, g->options.snapshot_entries / 8 + 1);
}

static bool marks_all_would_say(const struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];
        const struct mk_process *p;

        if (i == g->members.self || !m->up)
            continue;
        p = mk_beats_find(g->hub.joined, &m->peer);
        if (m->waits || p == NULL || !p->ready)
            return false;
    }
    return true;
}

bool mk_marks_awaited(const struct mk_group *g)
{
    return g->marks.interest > 0 || g->hub.joined == NULL || !marks_all_would_say(g);
}

/* The time counts from the first entry without a mark. Later batches put the mark off. */
static bool marks_late(struct mk_group *g, bool first)
{
    uint64_t now = mk_now(g->env);

    if (first) {
        g->marks.due_ns = now + MARK_NS;
        g->marks.latest_ns = now + MARK_BUSY_NS;
    }
    if (now >= g->marks.due_ns)
        return true;
    g->marks.due_ns = mk_max(g->marks.due_ns, mk_min(now + PAUSE_NS, g->marks.latest_ns));
    return false;
}

static void marks_pace(struct mk_group *g)
{
    const struct mk_link *l = mk_members_majority_link(g);
    uint64_t now = mk_now(g->env), gap;

    if (l == NULL || mk_link_least_rtt_ms(l) < PACED_FROM_MS)
        return;
    gap = mk_link_rtt(l).srtt_ms * MK_MS / MARKS_A_TRIP;
    g->marks.paced_ns = mk_min(mk_max(g->marks.paced_ns + gap, now), now + gap);
}

/* Members compute the state root at a mark before they apply the next entry, so a mark inside a
 * batch delays the batch's answers. If another batch like this one would need such a mark, this one
 * ends with it instead. */
static bool marks_next_would_split(const struct mk_group *g, unsigned weight)
{
    return weight <= marks_every(g) && g->marks.unmarked + weight > marks_every(g);
}

void mk_marks_set(struct mk_group *g, struct mk_blob **batch, unsigned n)
{
    bool first = g->marks.unmarked == 0;
    unsigned weight = 0;

    g->marks.queued = false;
    for (unsigned i = 0; i < n; i++) {
        unsigned one = mk_entry_weight(MK_BYTES(batch[i]->p, batch[i]->n));

        weight += one;
        g->marks.unmarked += one;
        if (g->marks.unmarked >= marks_every(g))
            batch[i]->p[0] |= MK_ENTRY_MARK;
        if ((batch[i]->p[0] & MK_ENTRY_MARK) != 0)
            g->marks.unmarked = 0;
    }
    if (g->marks.unmarked > 0 && ((!marks_late(g, first || g->marks.unmarked < n) &&
                                   !mk_marks_awaited(g) && !marks_next_would_split(g, weight)) ||
                                  mk_now(g->env) < g->marks.paced_ns))
        return;
    batch[n - 1]->p[0] |= MK_ENTRY_MARK;
    g->marks.unmarked = 0;
    marks_pace(g);
}

/* An entry of no command: every member refuses it, and signs at it. What it is for counts as
 * unmarked until it is in the log. */
static void marks_propose(struct mk_group *g)
{
    const uint8_t mark = MK_ENTRY_MARK;

    g->marks.queued = true;
    mk_batch_add(g, mk_blob_new(&mark, 1));
}

void mk_marks_refused(struct mk_group *g, unsigned unmarked)
{
    g->marks.unmarked = unmarked;
    g->marks.queued = false;
    g->marks.again_ns = mk_now(g->env) + AGAIN_NS;
}

static bool marks_may_propose(const struct mk_group *g)
{
    return g->marks.unmarked > 0 && !g->marks.queued && mk_group_leads(g);
}

void mk_marks_leads(struct mk_group *g)
{
    uint64_t i = mk_consensus_last(g->drive.raft);
    const struct mk_entry *e = mk_consensus_entry(g->drive.raft, i);

    g->marks.unmarked = 0;
    g->marks.queued = false;
    for (; e != NULL && g->marks.unmarked < marks_every(g) - 1;
         e = mk_consensus_entry(g->drive.raft, --i)) {
        if (e->type != MK_ENTRY_COMMAND)
            continue;
        if (e->blob->n == 0 || (e->blob->p[0] & MK_ENTRY_MARK) != 0)
            break;
        g->marks.unmarked++;
    }
    g->marks.due_ns = mk_now(g->env) + MARK_NS;
}

void mk_marks_plain_from(struct mk_group *g, uint64_t index)
{
    const struct mk_entry *e = mk_consensus_entry(g->drive.raft, index);

    if (e == NULL || g->marks.unmarked > 0)
        return;
    for (; e != NULL; e = mk_consensus_entry(g->drive.raft, ++index))
        if (e->type == MK_ENTRY_COMMAND && e->blob->n > 0 && (e->blob->p[0] & MK_ENTRY_MARK) != 0 &&
            (e->blob->n < 2 || e->blob->p[1] != mk_logged_Check))
            return;
    g->marks.unmarked = 1;
    g->marks.due_ns = mk_now(g->env);
    mk_group_wake(g);
}

void mk_marks_interest(struct mk_group *g, int more)
{
    g->marks.interest += (unsigned)more;
    g->marks.interest_ns = mk_now(g->env);
    if (g->marks.interest > 0 && !g->marks.interest_told) {
        g->marks.interest_told = true;
        mk_beats_interest(g, true);
    }
}

/* It has usually moved to the leader, which need not hurry for this member any longer. */
void mk_marks_abandoned(struct mk_group *g)
{
    g->marks.interest_ns = 0;
}

static uint64_t marks_allowed_ns(const struct mk_group *g)
{
    return mk_max(g->marks.again_ns, g->marks.paced_ns);
}

void mk_marks_turn(struct mk_group *g)
{
    if (g->marks.interest_told && g->marks.interest == 0 &&
        mk_now(g->env) >= g->marks.interest_ns + INTEREST_NS) {
        g->marks.interest_told = false;
        mk_beats_interest(g, false);
    }
    if (marks_may_propose(g) && mk_now(g->env) >= marks_allowed_ns(g) &&
        (mk_now(g->env) >= g->marks.due_ns || mk_marks_awaited(g)))
        marks_propose(g);
}

uint64_t mk_marks_deadline(const struct mk_group *g)
{
    if (!marks_may_propose(g))
        return UINT64_MAX;
    return marks_allowed_ns(g) > mk_now(g->env) ? marks_allowed_ns(g) : g->marks.due_ns;
}
