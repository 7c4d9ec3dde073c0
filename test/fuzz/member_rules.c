/* member_rules.c - validly signed commands for a society's member list, which a fuzzer of bytes
 * would never produce. */
#include "targets.h"

#include "membership/rules.h"

#define KEYS 6u
#define STEP_BYTES 4u
#define STEPS_MAX 24u

static struct membership_action
member_rules_action(const uint8_t *p, const struct membership_list *l, const struct mk_key *key)
{
    const struct mk_b32 secret = {{(uint8_t)(p[2] % 8)}};
    const struct mk_id id = l->v[p[2] % l->n].id;
    struct membership_action x = {p[1] % (membership_action_Configure + 1)};

    if (x.tag == membership_action_Invite) {
        x.u.invite = (struct membership_invite){.name = {&"abcA"[p[3] % 4], 1},
                                                .host = p[3] & 4,
                                                .rekey = p[3] & 8,
                                                .expires_s = p[2],
                                                .until_s = p[3] & 16,
                                                .allowance = 2,
                                                .uses = 2,
                                                .lease_s = p[3] & 32};
        membership_invite_bind(&x.u.invite, &secret);
    } else if (x.tag == membership_action_Accept) {
        x.u.accept = (struct membership_accept){.key = key->peer, .address = MK_STR("a:1")};
        membership_accept_sign(&x.u.accept, &(struct mk_id){{0}}, &secret);
    } else if (x.tag == membership_action_End) {
        x.u.end = (struct membership_end){id, p[3] & 1};
    } else if (x.tag == membership_action_Extend) {
        x.u.extend = (struct membership_extend){id, p[3], p[3] % 3};
    } else if (x.tag == membership_action_Vote) {
        x.u.vote = (struct membership_vote){id, p[3] % 4};
    } else if (x.tag == membership_action_Configure) {
        x.u.configure.ticket_life_s = p[3];
    } else {
        x.u.move = (struct membership_move){{&"a\""[p[3] % 2], 1}};
    }
    return x;
}

/* Every record must stay encodable, and no command may take effect twice. */
bool fuzz_member_rules(const uint8_t *p, size_t n)
{
    struct membership_list list = {0};
    struct mk_key key;

    mk_key_from_seed(&key, (const uint8_t[32]){'k'});
    membership_list_set(&list,
                        &(struct membership_record){{{1}},
                                                    {{1}},
                                                    MK_STR("f"),
                                                    true,
                                                    true,
                                                    true,
                                                    .peer = {true, key.peer},
                                                    .approved = true,
                                                    .seated = true},
                        1);
    for (size_t i = 0; i < mk_min(n / STEP_BYTES, STEPS_MAX); i++, p += STEP_BYTES) {
        const struct membership_context context = {
            .now_s = i, .agreed_s = i, .revision = 2 + (i > 2)};
        struct membership_command c = {.serial = i + 1};
        struct membership_effect effect;

        mk_key_from_seed(&key, (const uint8_t[32]){'k', (uint8_t)(p[0] < 128 ? 0 : p[0] % KEYS)});
        c.action = member_rules_action(p, &list, &key);
        membership_command_sign(&c, &context.workspace, &key);
        if (membership_decide(&list, &effect, &c, &context, &list.arena, NULL) != 0)
            continue;
        FUZZ_CHECK(mk_validate(&membership_records_type, &effect.changed, NULL) == 0);
        membership_list_apply(&list, &effect);
        membership_decide(&list, &effect, &c, &context, &list.arena, NULL);
        FUZZ_CHECK(effect.changed.n == 0);
    }
    membership_list_done(&list);
    return n > 0 && n % STEP_BYTES == 0;
}

void fuzz_make_member_rules(struct fuzz_random *r, struct mk_buf *out)
{
    for (size_t n = STEP_BYTES * (1 + (size_t)fuzz_below(r, STEPS_MAX / 2)); n > 0; n--)
        mk_buf_put_u8(out, (uint8_t)fuzz_below(r, 256));
}
