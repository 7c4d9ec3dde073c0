/* recovery.c - turns the owners' consent to a recovery into the members' signatures.
 *
 * A member without a vote still fetches and verifies the survivor's log, and takes part in no
 * recovery that ends before its own copy (group/simplex/restart.c). So each member compares the
 * proposal with that copy, and need not believe the proposer or the survivor. The signatures cover
 * the proposal's end, so no member resumes from another one.
 *
 * How far a recovery is follows from the member's own record, so a restart needs no further file.
 */
#include <internal/recovery.h>

#include "group/certificates/stall.h"
#include "group/core/core.h"
#include "group/recovery/loss.h"
#include "node/proposals/parts.h"

#include <internal/hosted.h>
#include <mosaik/files.h>

MK_STRUCT_DEFINE(mk_recovery_part, "RecoveryPart", MK_RECOVERY_PART_TABLE)
MK_SEQ_DEFINE(mk_recovery_parts, mk_recovery_part, MK_PROPOSAL_COMMITTEES_MAX, 0)

int mk_recovery_parts_read(struct mk_recovery_parts *ret, const struct mk_proposal_header *h,
                           struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_recovery_parts parts;

    if (!mk_str_is(h->kind, MK_RECOVERY_KIND) || h->content.size > 0 ||
        mk_decode(&parts, &mk_recovery_parts_type, h->body, a, NULL) != 0 ||
        parts.n != h->committees.n)
        return mk_fault(reterr, MK_EMALFORMED,
                        "a recovery has one survivor for each committee, and no content");
    *ret = parts;
    return 0;
}

/** One committee's share of a proposal, beside what this member knows of it. */
struct recovery_attempt {
    const struct mk_proposal_record *record;
    struct mk_recovery recovery;
    struct mk_log_end end;
    uint64_t epoch;
    struct mk_recovery_progress own;
};

static int recovery_read(struct recovery_attempt *ret, const struct mk_host *h,
                         const struct mk_proposal_record *r, struct mk_arena *a,
                         struct mk_fault *reterr)
{
    struct mk_recovery_parts parts = {0};
    const int rv = mk_recovery_parts_read(&parts, &r->header, a, reterr);

    for (size_t i = 0; i < parts.n; i++) {
        const struct mk_proposal_committee *c = &r->header.committees.v[i];
        const struct mk_recovery_part *p = &parts.v[i];

        if (!mk_id_eq(&c->deployment, &h->deployment))
            continue;
        *ret = (struct recovery_attempt){
            r, {c->deployment, p->survivor, p->raft_ids}, p->end, c->epoch};
        ret->own = mk_group_recovery_progress(h->group, &ret->recovery, &ret->end);
        return 0;
    }
    return rv != 0 ? rv : mk_fault(reterr, MK_ENOTFOUND, "it does not name this committee");
}

static int recovery_check_log(const struct mk_host *h, const struct recovery_attempt *x,
                              struct mk_fault *reterr)
{
    const struct mk_log_end *own = &x->own.end;
    const bool is_survivor = mk_peer_eq(&x->recovery.survivor, mk_net_self(h->group->net));
    const bool is_in_epoch = x->own.epoch == x->epoch;
    const bool is_behind = own->last <= x->end.last && (!is_in_epoch || own->view < x->end.view);

    if (is_survivor && !x->own.is_open)
        return mk_fault(reterr, MK_ENOMAJORITY, "the survivor has not opened a log");
    if (mk_log_end_eq(own, &x->end) || (is_behind && !is_survivor))
        return 0;
    return mk_fault(reterr, MK_ESTALE,
                    "this node has other data, up to entry %llu, than the proposal names",
                    (unsigned long long)own->last);
}

/* 0: it may still be made, or is under way. Otherwise as mk_gather_recovery(). */
static int recovery_judge(const struct mk_host *h, const struct recovery_attempt *x,
                          struct mk_fault *reterr)
{
    const struct mk_recovery_progress *own = &x->own;
    const uint64_t epoch = mk_rosters_epoch(h->group);

    if (own->has_begun &&
        (own->base.view != x->end.view || !mk_id_eq(&own->base.block, &x->end.block)))
        return mk_fault(reterr, MK_ECONFLICT,
                        "the survivor has resumed from OTHER DATA than this proposal names; check "
                        "the data, and tell the other owners");
    if (own->has_begun && own->has_quorum)
        return mk_group_certifies(h->group) && mk_group_has_log(h->group, &(uint64_t){0})
                   ? mk_fault(reterr, MK_EEXISTS, "it is recovered")
                   : 0;
    if (own->is_unsupported)
        return mk_fault(reterr, MK_ESTALE, "the committee is on Raft, which no proposal recovers");
    if (own->has_quorum)
        return mk_fault(reterr, MK_ESTALE, "the committee works without this recovery");
    if (own->has_rival)
        return mk_fault(reterr, MK_ESTALE, "another recovery has begun");
    if (epoch < x->epoch)
        return mk_fault(reterr, MK_ENOMAJORITY, "this node has not reached the proposal's epoch");
    if (epoch > x->epoch || mk_loss_disks_differ(h->group, &x->recovery))
        return mk_fault(reterr, MK_ESTALE, "a member's disk has changed since it was proposed");
    return own->has_begun ? 0 : recovery_check_log(h, x, reterr);
}

static struct mk_hosted recovery_committee(const struct mk_host *h)
{
    return (struct mk_hosted){.roster = mk_rosters_newest(h->group),
                              .trust = *mk_group_trust(h->group)};
}

static bool recovery_comes_first(const struct mk_proposal_header *a,
                                 const struct mk_proposal_header *b)
{
    const struct mk_id x = mk_proposal_hash(a), y = mk_proposal_hash(b);

    return a->expires_ms != b->expires_ms ? a->expires_ms < b->expires_ms : mk_id_cmp(&x, &y) < 0;
}

/* All members must report the same recovery, so each chooses alike among those with a quorum. */
static int recovery_check_rivals(const struct mk_host *h, const struct recovery_attempt *x,
                                 struct mk_arena *a, struct mk_fault *reterr)
{
    const struct mk_hosted c = recovery_committee(h);

    mk_list_each_of (const struct mk_proposal_entry, e, &h->of->proposals->entries, node) {
        const struct mk_proposal_record *r = &e->is.record;
        struct recovery_attempt rival = {0};

        if (mk_proposals_is_open(h->of->proposals, &e->hash) &&
            recovery_read(&rival, h, r, a, NULL) == 0 &&
            recovery_comes_first(&r->header, &x->record->header) &&
            mk_proposal_count(r, c.roster) >= mk_trust_quorum(&c.trust, c.roster) &&
            recovery_judge(h, &rival, NULL) == 0)
            return mk_fault(reterr, MK_EFULL,
                            "the recovery %.16s comes first, unless its owners withdraw with "
                            "`coalition host agree NODE %.16s --refuse`",
                            MK_HEX(&e->hash), MK_HEX(&e->hash));
    }
    return 0;
}

static int recovery_advance(struct mk_host *h, const struct recovery_attempt *x,
                            struct mk_fault *reterr)
{
    const struct mk_hosted c = recovery_committee(h);
    const bool signs = mk_seating_check_consent(h->of, &c, x->record, NULL) == 0;
    struct mk_peer_signature v[MK_ROSTER_MAX];
    struct mk_peer_signatures signatures = {0};
    int rv =
        mk_signature_pool_recovery(h->of, &signatures, v, &c, &x->recovery, &x->end, signs, reterr);

    if (rv == 0)
        rv = mk_group_recover_by(h->group, &x->recovery, &x->end, &signatures, reterr);
    return rv == 0 || x->own.has_begun ? 0 : MK_ENOMAJORITY;
}

int mk_gather_recovery(struct mk_node *n, const struct mk_proposal_record *r, size_t i,
                       struct mk_fault *reterr)
{
    struct mk_host *h = mk_node_host_of(n, &r->header.committees.v[i].deployment);
    struct recovery_attempt x = {0};
    struct mk_arena a = {0};
    int rv;

    if (h == NULL)
        return mk_fault(reterr, MK_ENOTFOUND, "this node does not run it");
    rv = recovery_read(&x, h, r, &a, reterr);
    if (rv == 0)
        rv = recovery_judge(h, &x, reterr);
    if (rv == 0)
        rv = recovery_check_rivals(h, &x, &a, reterr);
    if (rv == 0)
        rv = recovery_advance(h, &x, reterr);
    mk_arena_done(&a);
    return rv;
}

void mk_recovery_put_status(json_t *io, const struct mk_host *h)
{
    const struct mk_recovery_progress own =
        mk_group_recovery_progress(h->group, &(struct mk_recovery){0}, NULL);
    struct mk_buf file = {0};
    json_t *o;
    uint64_t backup_ms;

    if (own.has_quorum || own.is_unsupported)
        return;
    o = json_pack("{s:o}", "block", json_id(&own.end.block));
    mk_json_u64(o, "view", own.end.view);
    if (mk_files_read(h->of->env, &file, MK_BACKUP_TIME_FILE, MK_FILES_OWN, 16, NULL) == 0 &&
        mk_decode(&backup_ms, &mk_u64_type, mk_buf_bytes(&file), NULL, NULL) == 0)
        mk_json_u64(o, "backup_ms", backup_ms);
    mk_buf_done(&file);
    json_object_set_new(io, "remains", o);
}
