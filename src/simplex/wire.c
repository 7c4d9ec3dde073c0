/* wire.c - the datum types of Simplex, and their hashes. */
#include "simplex/wire.h"

#include "base/planted.h"

MK_STRUCT_DEFINE(mk_simplex_ref, "BlockRef", MK_SIMPLEX_REF_TABLE)
MK_BLOB_DEFINE(mk_simplex_payload, MK_SIMPLEX_PAYLOAD_MAX)
MK_STRUCT_DEFINE(mk_simplex_block, "Block", MK_SIMPLEX_BLOCK_TABLE)
MK_CHOICE_DEFINE(mk_simplex_kind, MK_SIMPLEX_KIND_TABLE)
MK_STRUCT_DEFINE(mk_simplex_statement, "Statement", MK_SIMPLEX_STATEMENT_TABLE)
MK_STRUCT_DEFINE(mk_simplex_vote, "Vote", MK_SIMPLEX_VOTE_TABLE)
MK_SEQ_DEFINE(mk_simplex_signatures, mk_signature, MK_SIMPLEX_MEMBERS_MAX, 0)
MK_STRUCT_DEFINE(mk_simplex_cert, "Cert", MK_SIMPLEX_CERT_TABLE)
MK_STRUCT_DEFINE(mk_simplex_fetch, "Fetch", MK_SIMPLEX_FETCH_TABLE)
MK_SEQ_DEFINE(mk_simplex_blocks, mk_simplex_block, MK_SIMPLEX_CHAIN_MAX, 0)
MK_STRUCT_DEFINE(mk_simplex_chain, "Chain", MK_SIMPLEX_CHAIN_TABLE)
MK_ENUM_DEFINE(mk_simplex_body, "Body", MK_SIMPLEX_BODY_TABLE)
MK_SEQ_DEFINE(mk_simplex_certs, mk_simplex_cert, MK_SIMPLEX_BATCH_MAX, 0)
MK_SEQ_DEFINE(mk_simplex_votes, mk_simplex_vote, MK_SIMPLEX_BATCH_MAX, 0)
MK_STRUCT_DEFINE(mk_simplex_message, "Message", MK_SIMPLEX_MESSAGE_TABLE)
MK_ENUM_DEFINE(mk_simplex_fact, "Fact", MK_SIMPLEX_FACT_TABLE)
MK_STRUCT_DEFINE(mk_simplex_record, "Record", MK_SIMPLEX_RECORD_TABLE)

bool mk_simplex_ref_eq(const struct mk_simplex_ref *a, const struct mk_simplex_ref *b)
{
    return a->view == b->view && mk_id_eq(&a->hash, &b->hash);
}

static void wire_hash_ref(struct mk_hasher *h, const struct mk_simplex_ref *ref)
{
    mk_hasher_put_u64le(h, ref->view);
    mk_hasher_put(h, ref->hash.b, sizeof ref->hash.b);
}

struct mk_simplex_ref mk_simplex_block_ref(const struct mk_id *instance,
                                           const struct mk_simplex_block *b)
{
    struct mk_hasher h;

    mk_hasher_init(&h);
    mk_hasher_put_str(&h, "mosaik.simplex.block");
    mk_hasher_put(&h, instance->b, sizeof instance->b);
    mk_hasher_put_u64le(&h, b->view);
    wire_hash_ref(&h, &b->parent);
    mk_hasher_put(&h, b->payload.p, b->payload.n);
    return (struct mk_simplex_ref){b->view, mk_hasher_end(&h)};
}

struct mk_id mk_simplex_digest(const struct mk_id *instance, const struct mk_simplex_statement *st)
{
    struct mk_hasher h;

    mk_hasher_init(&h);
    mk_hasher_put_str(&h, "mosaik.simplex.vote");
    if (!MK_PLANTED(SIMPLEX_OTHER_EPOCH))
        mk_hasher_put(&h, instance->b, sizeof instance->b);
    mk_hasher_put(&h, &st->kind, 1);
    wire_hash_ref(&h, &st->block);
    return mk_hasher_end(&h);
}

bool mk_simplex_conflict(const struct mk_simplex_statement *a, const struct mk_simplex_statement *b)
{
    if (a->block.view != b->block.view)
        return false;
    if (a->kind == mk_simplex_kind_Skip || b->kind == mk_simplex_kind_Skip)
        return a->kind == mk_simplex_kind_Finalize || b->kind == mk_simplex_kind_Finalize;
    return !mk_id_eq(&a->block.hash, &b->block.hash);
}

uint64_t mk_simplex_record_view(const struct mk_simplex_record *r)
{
    switch ((enum mk_simplex_fact_tag)r->fact.tag) {
    case mk_simplex_fact_Block:
        return r->fact.u.block.view;
    case mk_simplex_fact_Vote:
        return r->fact.u.vote.says.block.view;
    case mk_simplex_fact_Cert:
        return r->fact.u.cert.says.block.view;
    case mk_simplex_fact_Commit:
        return r->fact.u.commit.view;
    }
    return 0;
}
