/* ballot.c - see ballot.h. */
#include "group/raft/frozen/ballot.h"
#include "collections/certificate.h"

MK_OPTION_DEFINE(mk_opt_order_roster, mk_roster)
MK_OPTION_DEFINE(mk_opt_order_change, mk_roster_change)
MK_OPTION_DEFINE(mk_opt_order_sealed, mk_sealed)
MK_OPTION_DEFINE(mk_opt_order_signature, mk_signature)
MK_STRUCT_DEFINE(mk_voter, "Voter", MK_VOTER_TABLE)
MK_SEQ_DEFINE(mk_voters, mk_voter, MK_ROSTER_MAX, MK_SEQ_KEYED)
MK_STRUCT_DEFINE(mk_removal_order, "RemovalOrder", MK_REMOVAL_ORDER_TABLE)
MK_STRUCT_DEFINE(mk_ballot, "RemovalBallot", MK_BALLOT_TABLE)
MK_OPTION_DEFINE(mk_opt_ballot, mk_ballot)
MK_STRUCT_DEFINE(mk_removal_record, "RemovalRecord", MK_REMOVAL_RECORD_TABLE)
MK_STRUCT_DEFINE(mk_stance, "RemovalStance", MK_STANCE_TABLE)
MK_STRUCT_DEFINE(mk_log_want, "LogWant", MK_LOG_WANT_TABLE)
MK_STRUCT_DEFINE(mk_log_item, "LogItem", MK_LOG_ITEM_TABLE)
MK_SEQ_DEFINE(mk_log_items, mk_log_item, MK_WIRE_BATCH_MAX, 0)
MK_STRUCT_DEFINE(mk_log_slice, "LogSlice", MK_LOG_SLICE_TABLE)
MK_STRUCT_DEFINE(mk_sealed_chunk, "SealedChunk", MK_SEALED_CHUNK_TABLE)
MK_ENUM_DEFINE(mk_removal_message, "RemovalMessage", MK_REMOVAL_MESSAGE_TABLE)

struct mk_id mk_removal_order_id(const struct mk_removal_order *o)
{
    struct mk_buf b = {0};
    struct mk_id id;

    mk_buf_put_str(&b, "mosaik.order.v1");
    mk_encode(&b, &mk_removal_order_type, o);
    id = mk_hash(mk_buf_bytes(&b));
    mk_buf_done(&b);
    return id;
}

uint64_t mk_removal_order_epoch(const struct mk_removal_order *o)
{
    return o->next.epoch - 1;
}

bool mk_removal_order_continues(const struct mk_roster *next, const struct mk_roster *roster)
{
    struct mk_id previous = mk_roster_id(roster);

    return mk_id_eq(&next->deployment, &roster->deployment) && next->epoch == roster->epoch + 1 &&
           mk_id_eq(&next->previous, &previous) && next->peers.n >= MK_TRUST_MEMBERS_MIN;
}

int mk_removal_order_configuration(const struct mk_removal_order *o, struct mk_configuration *ret)
{
    *ret = (struct mk_configuration){.n = (unsigned)o->voters.n};
    for (unsigned i = 0; i < ret->n; i++) {
        if (!mk_roster_has(&o->next, &o->voters.v[i].peer))
            return MK_EINVALID;
        ret->servers[i] = (struct mk_server){o->voters.v[i].raft_id, MK_SERVER_VOTER};
    }
    return mk_configuration_check(ret);
}

static void order_put_vote(struct mk_buf *out, const struct mk_ballot *b, enum mk_vote vote)
{
    struct mk_id id = mk_removal_order_id(&b->order);

    mk_buf_put_str(out, vote == MK_VOTE_CONFIRM ? "mosaik.confirm.v1" : "mosaik.accept.v1");
    mk_buf_put_u64le(out, b->round);
    mk_buf_put(out, id.b, sizeof id.b);
}

void mk_ballot_sign(const struct mk_ballot *b, struct mk_signature *ret, enum mk_vote vote,
                    const struct mk_key *key)
{
    struct mk_buf m = {0};

    order_put_vote(&m, b, vote);
    mk_sign(key, mk_buf_bytes(&m), ret);
    mk_buf_done(&m);
}

bool mk_ballot_is_signed(const struct mk_ballot *b, enum mk_vote vote,
                         const struct mk_peer_signature *s)
{
    struct mk_buf m = {0};
    bool good;

    order_put_vote(&m, b, vote);
    good = mk_verify(&s->peer, mk_buf_bytes(&m), &s->signature) == 0;
    mk_buf_done(&m);
    return good;
}

/* Signers are distinct: the type says so. */
bool mk_ballot_has_quorum(const struct mk_ballot *b, enum mk_vote vote,
                          const struct mk_roster *roster, const struct mk_trust *trust)
{
    if (!mk_removal_order_continues(&b->order.next, roster) ||
        b->signatures.n < mk_trust_quorum(trust, roster))
        return false;
    for (size_t i = 0; i < b->signatures.n; i++)
        if (!mk_roster_has(roster, &b->signatures.v[i].peer) ||
            !mk_ballot_is_signed(b, vote, &b->signatures.v[i]))
            return false;
    return true;
}

bool mk_ballot_is_like(const struct mk_ballot *a, const struct mk_ballot *b)
{
    struct mk_id x = mk_removal_order_id(&a->order), y = mk_removal_order_id(&b->order);

    return a->round == b->round && mk_id_eq(&x, &y);
}
