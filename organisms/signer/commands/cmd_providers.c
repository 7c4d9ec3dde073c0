/* cmd_providers.c - the provider market: listing, electing, and publishing a node's card. */
#include "compute/card.h"
#include "signer/commands/commands.h"
#include "signer/driver/driver.h"

#include <mosaik/files.h>
#include <mosaik/map.h>
#include <mosaik/cause.h>
#include <string.h>

#define PROVIDERS_FACTS_TABLE(F, S)                                       \
    F(S, mk_peer, peer)                                                   \
    F(S, mk_peer, operator)                                               \
    F(S, mk_u8, claimed)                                                  \
    F(S, signer_opt_u64, attested) /* none: no majority has reached it */ \
    F(S, mk_u128, fee_wei)                                                \
    F(S, mk_u32, capacity)                                                \
    F(S, mk_address, address)                                             \
    F(S, mk_id, id)                                                       \
    F(S, mk_bool, retired)                                                \
    F(S, mk_opt_id, successor)
MK_STRUCT_DECLARE(signer_provider_facts, PROVIDERS_FACTS_TABLE)
MK_STRUCT_DEFINE(signer_provider_facts, "SignerProviderFacts", PROVIDERS_FACTS_TABLE)

static void providers_print_one(struct coa_tool *t, struct mk_bytes value)
{
    struct signer_provider p;

    if (mk_decode(&p, &signer_provider_type, value, &t->arena, NULL) == 0)
        coa_tool_say(t, &signer_provider_facts_type,
                     &(struct signer_provider_facts){p.card.peer,
                                                     p.card.operator,
                                                     p.card.level,
                                                     {p.until_ms > 0, p.attested},
                                                     p.card.fee_wei,
                                                     p.card.capacity,
                                                     p.card.address,
                                                     signer_provider_id(&p.card.peer),
                                                     p.card.until_ms == 0,
                                                     p.card.successor});
}

/* Those with these ids, in that order; NULL: all. */
static int providers_print(struct signer_session *s, const struct mk_ids *ids)
{
    struct mk_id cursor = {{0}};
    struct mk_bytes key, value;
    struct mk_fault fault;
    struct mk_map *map;
    int rv = mk_map_open(s->bond, &map, &signer_surfaces[SIGNER_PROVIDERS], NULL, NULL);

    if (rv != 0)
        return coa_tool_error(s->tool, rv, "providers: %s", mk_strerror(rv));
    rv = mk_map_wait(map, 0, coa_tool_left_ms(s->tool), &fault);
    while (rv == 0 && ids == NULL && mk_map_each(map, &cursor, &key, &value))
        providers_print_one(s->tool, value);
    for (size_t i = 0; rv == 0 && ids != NULL && i < ids->n; i++)
        if (mk_map_read(map, MK_ID_BYTES(&ids->v[i]), &value) == 0)
            providers_print_one(s->tool, value);
    mk_map_close(map);
    return coa_tool_fail(s->tool, rv, &fault);
}

int signer_cmd_providers(struct coa_tool *t)
{
    struct signer_session *s;
    int status = signer_session_begin(t, &s);

    return status != 0 ? status : providers_print(s, NULL);
}

int signer_cmd_elect(struct coa_tool *t)
{
    struct signer_elected elected;
    struct mk_outcome outcome;
    struct signer_session *s;
    struct mk_fault fault;
    int status = signer_session_begin(t, &s);

    if (status == 0)
        status = signer_session_order(
            s, (struct signer_order){signer_order_Elect, .u.elect = {s->view.orders + 1}},
            &outcome);
    if (status == 0)
        status = coa_tool_fail(
            t, mk_decode(&elected, &signer_elected_type, outcome.answer, &t->arena, &fault),
            &fault);
    if (status == 0 && elected.seats.n < s->key.content.committee_size)
        coa_tool_note(t, "warning: eligible providers fill only %zu of %u seats", elected.seats.n,
                      s->key.content.committee_size);
    return status != 0 ? status : providers_print(s, &elected.seats);
}

/* The first `card` in a component's settings. Returns the file that states it, or NULL. */
static const char *providers_find_terms(struct coa_tool *t, struct signer_terms *ret,
                                        const struct coa_node_file *node, const char *node_path)
{
    for (const struct coa_node_component *c = node->components;
         c < node->components + node->n_components; c++) {
        const char *path =
            c->settings.p != NULL ? mk_files_beside(&t->arena, node_path, c->settings) : node_path;
        struct signer_settings settings;
        struct mk_bytes text;
        int rv = MK_ENOTFOUND;

        if (c->settings_table != NULL)
            rv = coa_read_tree(&settings, &signer_service.settings, c->settings_table, &t->arena,
                               NULL);
        else if (c->settings.p != NULL && coa_tool_read(t, path, false, &text) == 0)
            rv = coa_read(&settings, &signer_service.settings, path, web_trim(text), &t->arena,
                          NULL);
        if (rv == 0 && settings.card.some) {
            *ret = settings.card.v;
            return path;
        }
    }
    return NULL;
}

/* The committee's time moves more often while somebody reads a surface, and that of a committee
 * that signs nothing moves only then. */
static int providers_await_time_after(struct signer_session *s, uint64_t ms)
{
    struct mk_map *map;
    int status = 0, rv;

    if (s->view.time_ms > ms)
        return 0;
    rv = mk_map_open(s->bond, &map, &signer_surfaces[SIGNER_PROVIDERS], NULL, NULL);
    if (rv != 0)
        return coa_tool_error(s->tool, rv, "providers: %s", mk_strerror(rv));
    coa_tool_note(s->tool, "waiting a few seconds for the committee's time to advance");
    while (status == 0 && s->view.time_ms <= ms) {
        status = signer_session_again(s)
                     ? signer_session_await(s, NULL, "the committee")
                     : coa_tool_error(s->tool, MK_ETIMEDOUT,
                                      "the card is not published: the committee's time has not "
                                      "advanced; try again with a longer --timeout");
    }
    mk_map_close(map);
    return status;
}

/* A card is dated by the committee's time, which moves in steps of seconds. It cannot replace one
 * of the same step, and a new committee has no time yet. */
static int providers_send_card(struct signer_session *s, const struct signer_terms *terms,
                               const struct mk_peer *peer, const struct mk_key *operator_)
{
    struct signer_command c = {.tag = signer_command_Card};
    struct coa_tool *t = s->tool;
    struct mk_fault fault = {{0}};
    int rv;

    do {
        const int status = providers_await_time_after(s, c.u.card.refreshed_ms);

        if (status != 0)
            return status;
        c.u.card = signer_card_of(&s->key, terms, peer, s->view.time_ms);
        c.u.card.operator = operator_->peer;
        mk_sign_value(&signer_card_type, &c.u.card, SIGNER_TAG_CARD, &s->key.deployment, operator_);
        rv = mk_validate(&signer_command_type, &c, &fault);
        if (rv == 0)
            rv = mk_execute_wait(s->bond, NULL, mk_encode_in(&t->arena, &signer_command_type, &c),
                                 MK_STEP_CERTIFIED, coa_tool_left_ms(t), &t->arena, &fault);
    } while (rv == MK_EREFUSED && mk_cause_of(rv, &fault) == MK_CAUSE_STALE);
    if (rv == 0)
        coa_tool_say(t, &signer_card_type, &c.u.card);
    return coa_tool_fail(t, rv, &fault);
}

static int providers_publish_card(struct signer_session *s, const struct coa_node_file *node,
                                  const char *node_path)
{
    struct coa_tool *t = s->tool;
    struct signer_terms terms;
    const char *stated_in = providers_find_terms(t, &terms, node, node_path);
    const struct mk_key *key, *operator_;
    int status;

    if (stated_in == NULL)
        return coa_tool_error(t, MK_EINVALID,
                              "%s: no component has settings with card = { operator_key, fee_wei, "
                              "capacity, level, address }",
                              node_path);
    status = t->ops->key(t, mk_files_beside(&t->arena, node_path, node->key), &key);
    if (status == 0)
        status =
            t->ops->key(t, mk_files_beside(&t->arena, stated_in, terms.operator_key), &operator_);
    return status != 0 ? status : providers_send_card(s, &terms, &key->peer, operator_);
}

int signer_cmd_card(struct coa_tool *t)
{
    const char *path = coa_tool_word(t, "--node", 0);
    struct coa_node_file node = {0};
    struct signer_session *s;
    struct mk_fault fault;
    struct mk_bytes text;
    int status = coa_tool_read(t, path, false, &text);

    if (status == 0)
        status = coa_tool_fail(t, coa_node_file_parse(&node, path, text, &fault), &fault);
    if (status == 0)
        status = signer_session_begin(t, &s);
    if (status == 0)
        status = providers_publish_card(s, &node, path);
    coa_node_file_done(&node);
    return status;
}
