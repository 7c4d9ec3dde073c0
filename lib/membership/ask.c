/* ask.c - see ask.h. */
#include "membership/ask.h"

#include <internal/admission.h>
#include <mosaik/values.h>

MK_STRUCT_DEFINE(membership_submit, "MemberSubmit", MEMBERSHIP_SUBMIT_TABLE)
MK_STRUCT_DEFINE(membership_from, "MembersFrom", MEMBERSHIP_FROM_TABLE)
MK_STRUCT_DEFINE(membership_which, "MemberWhich", MEMBERSHIP_WHICH_TABLE)
MK_STRUCT_DEFINE(membership_basic, "MemberBasic", MEMBERSHIP_BASIC_TABLE)
MK_SEQ_DEFINE(membership_jtis, mk_b16, MEMBERSHIP_JTIS_MAX, 0)
MK_STRUCT_DEFINE(membership_revocation, "MemberRevocation", MEMBERSHIP_REVOCATION_TABLE)
MK_ENUM_DEFINE(membership_query, "MemberQuery", MEMBERSHIP_QUERY_TABLE)
MK_STRUCT_DEFINE(membership_ask, "MemberAsk", MEMBERSHIP_ASK_TABLE)
MK_STRUCT_DEFINE(membership_share, "TicketShare", MEMBERSHIP_SHARE_TABLE)
MK_SEQ_DEFINE(membership_shares, membership_share, MK_TICKETS_MAX, 0)
MK_SEQ_DEFINE(membership_changes, mk_roster_change, MEMBERSHIP_CHANGES_MAX, 0)
MK_OPTION_DEFINE(membership_opt_entries, membership_entries)
MK_STRUCT_DEFINE(membership_reply, "MemberReply", MEMBERSHIP_REPLY_TABLE)
MK_STRUCT_DEFINE(membership_issuer, "SocietyIssuer", MEMBERSHIP_ISSUER_TABLE)

/* Hosts of earlier revisions must all reply alike, and their votes ask with a temporary key. */
const struct membership_record *membership_show(const struct membership_list *l,
                                                const struct mk_id *id,
                                                const struct membership_record *asker,
                                                uint64_t now_s, struct mk_arena *a)
{
    const struct membership_record *x = membership_list_find(l, id);
    struct membership_record *terms;

    if (x == NULL || x == asker || (asker != NULL && membership_record_admits(asker, now_s)) ||
        membership_list_revision(l) < MEMBERSHIP_DETAILS_SINCE)
        return x;
    if (!x->verifier.some) /* no one-line invitation has this id */
        return NULL;
    terms = mk_arena_take(a, sizeof *terms);
    *terms = (struct membership_record){.id = x->id,
                                        .identity = x->identity,
                                        .name = x->name,
                                        .mandate = x->mandate,
                                        .uses = x->uses,
                                        .lease_s = x->lease_s,
                                        .until_s = x->until_s};
    return terms;
}

bool membership_issuer_follow(struct membership_issuer *io, struct mk_id *io_pin,
                              const struct membership_changes *changes, struct mk_arena *a)
{
    const uint64_t before = io->roster.epoch;

    for (size_t i = 0; i < changes->n; i++) {
        const struct mk_roster_change *change = &changes->v[i];
        const struct mk_id id = mk_roster_id(&change->roster);

        if (change->roster.epoch <= io->roster.epoch)
            continue;
        if (mk_trust_check_change(&io->trust, change, &io->roster, NULL) != 0)
            break;
        mk_datum_copy(&io->roster, &mk_roster_type, &change->roster, a);
        if (mk_id_eq(io_pin, &id))
            *io_pin = MK_ZERO_ID;
    }
    return io->roster.epoch > before;
}

static bool ask_open_ticket(struct mk_signed_ticket *ret, struct mk_bytes bytes,
                            const struct mk_id *root, struct mk_arena *a)
{
    const struct mk_ticket *t = mk_decode_in(a, &mk_ticket_type, bytes);

    return t != NULL && mk_id_eq(&t->class, root) &&
           mk_decode(ret, &mk_signed_ticket_type, t->data, a, NULL) == 0;
}

bool membership_founder_signed(const struct mk_bytes *tickets, const struct mk_bytes *like,
                               size_t n, const struct mk_peer *founder, const struct mk_id *root)
{
    struct mk_arena a = {0};
    bool valid = n > 0;

    for (size_t i = 0; valid && i < n; i++) {
        struct mk_signed_ticket x, y;

        valid = ask_open_ticket(&x, tickets[i], root, &a) &&
                ask_open_ticket(&y, like[i], root, &a) && x.epoch == 1 &&
                mk_bytes_eq(x.claims, y.claims) && x.signatures.n == 1 &&
                mk_peer_eq(&x.signatures.v->peer, founder) &&
                mk_ticket_share_is_valid(x.signatures.v, root, 1, x.claims);
    }
    mk_arena_done(&a);
    return valid;
}

enum part { PART_DECISION, PART_HOSTS, PART_FILES, PART_TICKETS };

struct tally {
    const struct membership_issuer *issuer;
    const struct mk_id *root;
    const struct membership_reply *const *replies;
    bool agrees[MK_ROSTER_MAX]; /* on the part that was counted last */
};

/* Zero: that host's reply does not count. The wording of a refusal may differ between releases. */
static struct mk_id ask_digest(const struct tally *t, size_t host, enum part part)
{
    const struct membership_reply *r = t->replies[host];
    struct membership_share claims[MK_TICKETS_MAX] = {0};
    struct membership_reply x = {0};

    if (r == NULL)
        return MK_ZERO_ID;
    x.answer.status = r->answer.status;
    x.refusal = mk_str_of(r->refusal.n > 0 ? "refused" : "");
    if (part == PART_DECISION) {
        x.records = r->records;
        x.entries = r->entries;
    }
    if (part != PART_HOSTS)
        x.answer.status.hosts.n = 0;
    if (part == PART_FILES)
        x.answer.files = r->answer.files;
    for (size_t i = 0; part == PART_TICKETS && i < r->shares.n; i++) {
        const struct mk_peer_signature share = {t->issuer->roster.peers.v[host],
                                                r->shares.v[i].signature};

        claims[i].claims = r->shares.v[i].claims;
        if (!mk_ticket_share_is_valid(&share, t->root, t->issuer->roster.epoch, claims[i].claims))
            return MK_ZERO_ID;
        x.shares = (struct membership_shares){claims, i + 1};
    }
    return mk_hash_value("membership.reply", NULL, &membership_reply_type, &x);
}

/* A reply with which a quorum agrees in that part, or NULL. */
static const struct membership_reply *ask_count(struct tally *t, enum part part)
{
    const size_t n = t->issuer->roster.peers.n;
    struct mk_id digests[MK_ROSTER_MAX];

    for (size_t i = 0; i < n; i++)
        digests[i] = ask_digest(t, i, part);
    for (size_t i = 0; i < n; i++) {
        size_t equal = 0;

        for (size_t k = 0; k < n; k++) {
            t->agrees[k] = mk_id_eq(&digests[i], &digests[k]);
            equal += t->agrees[k];
        }
        if (!mk_id_is_zero(&digests[i]) &&
            equal >= mk_trust_quorum(&t->issuer->trust, &t->issuer->roster))
            return t->replies[i];
    }
    return NULL;
}

static struct mk_granted_tickets ask_combine(const struct tally *t,
                                             const struct membership_shares *of, struct mk_arena *a)
{
    const struct mk_roster *roster = &t->issuer->roster;
    struct mk_bytes *tickets = mk_arena_take(a, MK_TICKETS_MAX * sizeof *tickets);

    for (size_t i = 0; i < of->n; i++) {
        struct mk_peer_signature shares[MK_ROSTER_MAX];
        struct mk_buf ticket = {0};
        size_t n = 0;

        for (size_t k = 0; k < roster->peers.n; k++) {
            if (t->agrees[k] && t->replies[k] != NULL)
                shares[n++] = (struct mk_peer_signature){roster->peers.v[k],
                                                         t->replies[k]->shares.v[i].signature};
        }
        if (mk_ticket_build(&ticket, t->root, roster->epoch, of->v[i].claims, shares, n, NULL) != 0)
            return (struct mk_granted_tickets){0};
        tickets[i] = mk_arena_keep_bytes(a, &ticket);
    }
    return (struct mk_granted_tickets){tickets, of->n};
}

enum membership_agreement
membership_tally(struct membership_reply *ret, struct mk_granted_tickets *ret_tickets,
                 const struct membership_issuer *issuer, const struct mk_id *root,
                 const struct membership_reply *const *replies, struct mk_arena *a)
{
    struct tally t = {issuer, root, replies};
    const struct membership_reply *decision = ask_count(&t, PART_DECISION), *hosts, *files,
                                  *tickets;

    if (decision == NULL)
        return MEMBERSHIP_UNDECIDED;
    hosts = ask_count(&t, PART_HOSTS);
    files = ask_count(&t, PART_FILES);
    tickets = ask_count(&t, PART_TICKETS);
    *ret = *decision;
    ret->answer.status.hosts =
        hosts != NULL ? hosts->answer.status.hosts : (struct membership_hosts){0};
    ret->answer.files = files != NULL ? files->answer.files : (struct membership_files){0};
    *ret_tickets =
        tickets != NULL ? ask_combine(&t, &tickets->shares, a) : (struct mk_granted_tickets){0};
    for (size_t i = 0; i < issuer->roster.peers.n; i++) { /* whoever signs one checks it first */
        if (replies[i] != NULL && ret->answer.proposals.n == 0)
            ret->answer.proposals = replies[i]->answer.proposals;
    }
    return hosts != NULL && files != NULL && tickets != NULL ? MEMBERSHIP_COMPLETE
                                                             : MEMBERSHIP_DECIDED;
}
