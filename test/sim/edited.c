/* edited.c - see edited.h. */
#include "edited.h"

#include "collections/surface.h"
#include "liars/signatures.h"

#include <internal/apply.h>
#include <mosaik/values.h>

#include <stdlib.h>
#include <string.h>

#define HEAD_PREFIX "mosaik.head.v1"
#define PAY "pay "

/* A commit that some member has made, with either rule. */
struct edited_commit {
    uint64_t index;
    struct mk_id hash, previous;
    unsigned signers; /* members, as bits */
};

static struct {
    struct cluster *c;
    bool next_is_edited, hides_edits;
    struct mk_buf commits;
    struct edited_commit signed_by[CLUSTER_MEMBERS_MAX], certified; /* the highest; index 0: none */
    bool signed_twice, certified_twice;
} seen;

/* --- the checker ------------------------------------------------------------------------------ */

static struct edited_commit *edited_find(const struct mk_id *hash)
{
    struct edited_commit *v = (struct edited_commit *)(void *)seen.commits.p;

    for (size_t i = seen.commits.n / sizeof *v; i > 0; i--)
        if (mk_id_eq(&v[i - 1].hash, hash))
            return &v[i - 1];
    return NULL;
}

/* Makes x the highest if it is. false: they are of two histories. */
static bool edited_extend(struct edited_commit *highest, const struct edited_commit *x)
{
    const struct edited_commit low = x->index < highest->index ? *x : *highest;
    const struct edited_commit *at = x->index < highest->index ? highest : x;

    while (low.index > 0 && at->index > low.index)
        at = edited_find(&at->previous);
    if (low.index > 0 && !mk_id_eq(&at->hash, &low.hash))
        return false;
    if (x->index > highest->index)
        *highest = *x;
    return true;
}

/* Signatures of any epoch and time are added up, which is stricter than a reader is. */
static void edited_note_head(unsigned member, const struct mk_head *h)
{
    struct edited_commit *x = edited_find(&h->commit);

    if (x == NULL)
        return; /* empty, or of the receipts */
    seen.signed_twice |= !edited_extend(&seen.signed_by[member], x);
    x->signers |= 1u << member;
    if ((size_t)__builtin_popcount(x->signers) > seen.c->roster.peers.n / 2)
        seen.certified_twice |= !edited_extend(&seen.certified, x);
}

static void edited_signed(void *arg, const struct mk_peer *signer, struct mk_bytes message,
                          const struct mk_roster_change *change)
{
    const size_t n = sizeof HEAD_PREFIX - 1;
    struct mk_arena none = {0};
    struct mk_head h;
    unsigned member = 0;

    (void)arg;
    while (member < seen.c->n && !mk_peer_eq(&seen.c->peers[member], signer))
        member++;
    for (size_t i = 0; change != NULL && i < change->heads.n; i++)
        edited_note_head(member, &change->heads.v[i]);
    if (message.n > n && memcmp(message.p, HEAD_PREFIX, n) == 0 &&
        mk_decode(&h, &mk_head_type, MK_BYTES(message.p + n, message.n - n), &none, NULL) == 0)
        edited_note_head(member, &h);
}

void edited_excuse(unsigned i)
{
    seen.signed_by[i] = (struct edited_commit){0};
}

bool edited_signed_twice(void)
{
    return seen.signed_twice;
}

bool edited_certified_twice(void)
{
    return seen.certified_twice;
}

uint64_t edited_certified(void)
{
    return seen.certified.index;
}

/* --- the machine ------------------------------------------------------------------------------ */

struct edited_machine {
    struct mk_machine base;
    bool takes_fee;
};

static int edited_apply(struct mk_machine *base, struct mk_apply *a, struct mk_bytes command)
{
    const struct mk_surface *payments = &mk_apply_surfaces(a)->v[0];
    struct edited_commit made = {payments->index + 1, .previous = payments->commit};
    uint64_t amount = 0;

    mk_apply_name_rule(a, "pay");
    for (size_t i = sizeof PAY - 1; i < command.n; i++)
        amount = amount * 10 + (uint64_t)(command.p[i] - '0');
    if (mk_container_of(base, struct edited_machine, base)->takes_fee && amount >= EDITED_LARGE)
        amount--;
    mk_apply_append(a, 0, &amount);
    made.hash = payments->commit;
    if (edited_find(&made.hash) == NULL)
        mk_buf_put(&seen.commits, &made, sizeof made);
    return 0;
}

static void edited_machine_free(struct mk_machine *m)
{
    mk_free(m);
}

static struct mk_machine *edited_machine_new(void)
{
    static const struct mk_surface_spec payments = {MK_SURFACE_STREAM, "payments",
                                                    .value = &mk_u64_type};
    static const struct mk_machine_ops ops = {
        "payer", 1, &payments, 1, .apply = edited_apply, .free = edited_machine_free};
    struct edited_machine *m = mk_alloc(sizeof *m);

    *m = (struct edited_machine){{&ops}, seen.next_is_edited};
    return &m->base;
}

static void edited_unchecked(void *process, uint64_t index)
{
    (void)process;
    (void)index;
}

struct cluster *edited_new(struct cluster_options o)
{
    memset(&seen, 0, sizeof seen);
    o.machine = edited_machine_new;
    o.applied = edited_unchecked;
    seen.c = cluster_new(&o);
    signatures_watch(edited_signed, NULL);
    return seen.c;
}

void edited_free(struct cluster *c)
{
    signatures_watch(NULL, NULL);
    cluster_free(c);
    mk_buf_done(&seen.commits);
}

void edited_hide_edits(void)
{
    seen.hides_edits = true;
}

void edited_start(struct cluster *c, unsigned i, bool edited)
{

    seen.next_is_edited = edited;
    c->code = edited && !seen.hides_edits ? (struct mk_code){"edited"} : (struct mk_code){{0}};
    world_restart(c->w, i);
}
