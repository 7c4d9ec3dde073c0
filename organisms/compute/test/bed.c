/* bed.c - see bed.h. */
#include "bed.h"

#define BED_PARTIES 8

struct mk_id bed_module;
struct mk_arena bed_arena;

const struct mk_key *bed_key(uint8_t party)
{
    static struct mk_key keys[BED_PARTIES];

    if (keys[party].secret[0] == 0)
        mk_key_from_seed(&keys[party], (uint8_t[32]){'p', party});
    return &keys[party];
}

struct mk_bytes bed_encode(const struct mk_type *type, const void *value)
{
    struct mk_buf out = {0};
    struct mk_bytes kept;

    mk_encode(&out, type, value);
    kept = MK_BYTES(mk_arena_copy(&bed_arena, out.p, out.n), out.n);
    mk_buf_done(&out);
    return kept;
}

struct compute_command *bed_sign(uint8_t party, struct compute_command command)
{
    compute_command_sign(&command, &bed_module, bed_key(party));
    return mk_arena_copy(&bed_arena, &command, sizeof command);
}

struct compute_command *bed_card(uint8_t party, uint64_t cores, uint64_t price, uint64_t now)
{
    struct compute_rate rate = {MK_STR("metal"), price};
    struct compute_card card = {
        .capabilities.max_cpu_millicores = 1000 * cores,
        .declared_rates = {mk_arena_copy(&bed_arena, &rate, sizeof rate), 1},
        .refreshed_at = now};

    return bed_sign(party, (struct compute_command){compute_command_Register, .u.card = card});
}

struct compute_command *bed_request(uint32_t seconds, uint64_t deadline)
{
    static uint64_t nonce;
    struct compute_submit s = {{.nonce = ++nonce, .duration_sec = seconds, .deadline = deadline}};

    s.evidence.content =
        bed_encode(&compute_workload_type, &(struct compute_workload){.min_cpu_millicores = 1000});
    s.request.pin = (struct mk_opt_id){true, compute_content_hash(s.evidence.content, &MK_ZERO_ID)};
    return bed_sign(0, (struct compute_command){compute_command_Submit, .u.submit = s});
}

uint8_t bed_winner(const struct mk_surfaces *s, const struct compute_command *request,
                   struct compute_grant *ret)
{
    struct mk_id id = compute_request_id(&request->u.submit.request, &bed_module);
    struct compute_grant grant;
    struct mk_bytes stored;

    if (mk_map_get(s, COMPUTE_GRANTS, MK_ID_BYTES(&id), &stored) != 0)
        return 0;
    assert_int_equal(mk_decode(&grant, &compute_grant_type, stored, NULL, NULL), 0);
    if (ret != NULL)
        *ret = grant;
    for (uint8_t party = 1; party < BED_PARTIES; party++) {
        struct mk_member_id member = compute_party_id(&bed_key(party)->peer);

        if (memcmp(&member, &grant.provider, sizeof member) == 0)
            return party;
    }
    return BED_PARTIES;
}
