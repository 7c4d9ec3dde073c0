/* life.c - the tools by which coalition.aio renews and retires an agent, and tells Atlas and
 * Chronicle. MCP clients have none of them. Each may be repeated after a crash. */
#include "agent/move.h"
#include "atlas/atlas.h"
#include "chronicle/chronicle.h"
#include "gateway/calls/acts.h"
#include "gateway/calls/call.h"
#include "gateway/directory/home.h"
#include "gateway/tools/handover.h"
#include "gateway/tools/table.h"
#include "gateway/tools/wallet.h"

#include <coalition/retirement.h>
#include <mosaik/redeploy.h>
#include <mosaik/refusal.h>

#define RETIRE_AGAIN_MS 50u

static json_t *life_describe(const struct door_component *k)
{
    const struct coa_organism_ids *ids = &k->hosted->ids;

    return json_pack("{s:s,s:o,s:o,s:o}", "name", k->name, "stable_id",
                     web_json_hex(MK_ID_BYTES(&ids->stable_id)), "deployment",
                     web_json_hex(MK_ID_BYTES(&ids->organism_id)), "content_hash",
                     web_json_hex(MK_ID_BYTES(&ids->content_hash)));
}

/* The present deployment, agent.toml, and the names of all components by their stable ids. */
static void life_self(struct door_call *c)
{
    const struct door_home *h = &c->door->home;
    json_t *names = json_object();

    for (const struct door_component *k = c->door->catalog.components; k != NULL; k = k->next)
        json_object_set_new(names, MK_HEX(&k->reference.stable_id), json_string(k->name));
    c->result = life_describe(h->component);
    json_object_update_new(
        c->result, json_pack("{s:o,s:i,s:o,s:o,s:o}", "origin",
                             web_json_hex(MK_ID_BYTES(&h->component->reference.deployment)),
                             "members", (int)h->component->hosted->roster.peers.n, "content",
                             web_json_of(&agent_content_type, h->component->organism->content),
                             "life", web_json_of(&agent_life_type, &h->life), "components", names));
}

/* --- deployments ------------------------------------------------------------------------------ */

static struct door_surface *life_acts(const struct door *d)
{
    return door_surface_like(&d->catalog, d->home.component, &voice_surfaces[VOICE_ACTS]);
}

/* Ends once the deployment with the argument `params` certifies. */
static void life_deploy(struct door_call *c, bool shadow)
{
    struct door *d = c->door;
    const struct door_component *k;
    struct door_surface *s = d->catalog.surfaces;
    struct mk_fault fault;

    if (door_hosting_deploy(d, shadow, json_object_get(c->arguments, "params"), &fault) != 0) {
        c->status = MK_EREFUSED;
        door_fail(c, "refused", "%s", fault.text);
        return;
    }
    k = shadow ? d->home.shadow : d->home.component;
    while (s->component != k)
        s = s->next;
    if (door_need(c, s))
        c->result = life_describe(k);
}

static void life_shadow(struct door_call *c)
{
    life_deploy(c, true);
}

static void life_renew(struct door_call *c)
{
    if (c->record != NULL || door_act_begin(c, json_object(), NULL))
        life_deploy(c, false);
}

/* The settings of HOME/move.toml. */
static void life_moving(struct door_call *c)
{
    const struct door_home *h = &c->door->home;
    const char *path = door_home_file(c->door, AGENT_MOVE_FILE);
    struct agent_move move;
    struct mk_fault fault;
    struct mk_bytes text;

    if (coa_disk_read(c->door->loop, &text, path, COA_FILE_MAX, &c->arena, &fault) != 0 ||
        agent_move_read(&move, &h->life, path, text, &c->arena, &fault) != 0) {
        door_fail(c, "argument", "%s", fault.text);
        return;
    }
    c->result = web_json_of(&agent_move_type, &move);
    json_object_set_new(c->result, "when",
                        json_string(agent_move_when_type.fields[move.when].name));
}

/* Counts one attempt to move against the mandate. */
static void life_move(struct door_call *c)
{
    if (c->record != NULL || door_act_begin(c, json_object(), NULL))
        c->result = json_object();
}

/* Has the present deployment a marker? One that was proposed before a crash may be in the log and
 * not yet applied, so a command that the machine refuses goes through the log first. */
static void life_is_retired(struct door_call *c)
{
    struct door_component *k = c->door->home.component;
    const bool has_marker = k->hosted->host != NULL && mk_host_marker(k->hosted->host).n > 0;

    if (has_marker || (c->sent && c->status == MK_EREFUSED)) {
        c->result = json_pack("{s:b}", "retired", has_marker);
        return;
    }
    if (door_every(c, RETIRE_AGAIN_MS))
        door_send(c, k, &agent_speak_type, &(struct agent_speak){.surface = AGENT_STREAMS_MAX});
    door_before(c, c->every_ms);
}

static struct mk_opt_id life_optional_id(const json_t *object, const char *key)
{
    struct mk_id id = web_get_id(object, key);

    return (struct mk_opt_id){!mk_id_is_zero(&id), id};
}

static struct mk_retirement_marker life_marker(const struct door *d, const json_t *successor)
{
    struct mk_component_ref next = {MK_COMPONENT_ORGANISM, MK_STR("successor"),
                                    web_get_id(successor, "stable_id"),
                                    .deployment = life_optional_id(successor, "deployment")};
    const struct door_component *k = door_component_of(&d->catalog, &next.stable_id);

    if (!json_is_object(successor))
        return coa_retired(coa_at_sequence(0));
    if (k != NULL) {
        next.role = k->reference.label;
        next.operator = k->reference.operator_;
    }
    if (web_has(successor, "name")) {
        next.role = web_get_str(successor, "name");
        next.operator.some =
            mk_peer_unhex(&next.operator.v, web_get_str(successor, "operator")) == 0;
    }
    return coa_rotation(coa_at_sequence(0), next);
}

/* {deployment, successor?: {stable_id, deployment?, name?, operator?}} */
static void life_retire(struct door_call *c)
{
    struct mk_id deployment = web_get_id(c->arguments, "deployment");
    const struct door_hosted *h = door_hosted_find(c->door, &deployment);
    struct mk_retirement_marker marker =
        life_marker(c->door, json_object_get(c->arguments, "successor"));
    struct mk_fault fault;
    struct mk_key key;
    int rv;

    if (h == NULL || h->host == NULL) {
        door_fail(c, "not_found", "deployment: it does not run here");
    } else if (mk_host_marker(h->host).n > 0) {
        c->result = json_object();
    } else if (door_every(c, RETIRE_AGAIN_MS)) {
        /* In a larger roster, members without the operator's key wait for the one that has it. */
        bool is_operator = door_operator_key(c->door, &key, NULL) == 0;

        rv = mk_host_retire(h->host, &marker, is_operator ? &key : &c->door->key, &fault);
        /* A successor founded its deployment before it inherited the operator's key. */
        if (rv == MK_EREFUSED && is_operator && h->roster.peers.n == 1)
            rv = mk_host_retire(h->host, &marker, &c->door->key, &fault);
        mk_key_done(&key);
        if (rv == MK_EMALFORMED || (rv == MK_EREFUSED && is_operator))
            door_fail(c, "refused", "%s", fault.text);
        door_before(c, c->every_ms);
    }
}

/* --- Atlas and Chronicle ---------------------------------------------------------------------- */

static struct atlas_card life_stored_card(struct door_call *c, const struct door_surface *cards)
{
    const struct mk_id *own = &c->door->home.component->reference.stable_id;
    const struct coa_organism_refs *listed = &c->door->catalog.modules->config.organisms;
    struct atlas_card card = {mk_member_id_of(own), *own, MK_COMPONENT_ORGANISM};
    struct mk_bytes stored;

    for (size_t i = 0; i < listed->n; i++) {
        if (mk_id_eq(&listed->v[i].stable_id, own))
            card.role = listed->v[i].role;
    }
    /* A malformed card counts as a missing one. */
    if (mk_archive_get(door_present(cards), MK_ID_BYTES(&card.member_id), &stored) == 0)
        (void)mk_decode(&card, &atlas_card_type, stored, &c->arena, NULL);
    return card;
}

/* {retired, successor?}: the card goes to Retiring or Retired, and never back. */
static void life_announce(struct door_call *c)
{
    struct door_surface *s = door_need_module(c, COA_ATLAS, &atlas_surfaces[0]);
    uint32_t status = json_is_true(json_object_get(c->arguments, "retired"))
                          ? atlas_status_Retired
                          : atlas_status_Retiring;
    struct atlas_command command = {atlas_command_Publish};
    struct atlas_card *card = &command.u.publish;
    struct mk_fault fault;
    struct mk_key key;

    if (s == NULL)
        return;
    *card = life_stored_card(c, s);
    if (card->role.n == 0 || card->status.tag == status ||
        card->status.tag == atlas_status_Retired) {
        c->result = json_object(); /* an agent that the coalition does not list has no card */
    } else if (c->sent) {
        if (c->status != 0 && c->status != MK_ESTALE)
            door_fail_by(c, s->component, c->status, &c->fault);
    } else if (door_operator_key(c->door, &key, &fault) != 0) {
        door_fail(c, "refused", "%s", fault.text);
    } else {
        card->status.tag = status;
        card->successor_hint = life_optional_id(c->arguments, "successor");
        card->version++;
        atlas_card_sign(card, &s->component->reference.deployment, &key);
        mk_key_done(&key);
        door_send(c, s->component, &atlas_command_type, &command);
    }
}

/* {nonce, start, end, latest?}. Times are ticks where the coalition has an Almanac. */
static void life_heartbeat(struct door_call *c)
{
    const struct coa_coalition_ids *ids = &c->door->catalog.module_ids;
    const struct coa_module_ids *almanac = &ids->modules[COA_ALMANAC];
    const struct coa_organism_ids *own = &c->door->home.component->hosted->ids;
    struct door_surface *s = door_need_module(c, COA_CHRONICLE, &chronicle_surfaces[0]);
    json_t *ref = json_object_get(c->arguments, "latest");
    struct chronicle_draft draft = {{chronicle_kind_Other, .u.other = {MK_STR("agent-heartbeat")}},
                                    ids->coalition_id,
                                    .author_nonce = web_get_number(c->arguments, "nonce")};
    struct chronicle_agent_heartbeat beat = {mk_member_id_of(&own->stable_id),
                                             own->content_hash,
                                             {almanac->shipped ? almanac->module_id : MK_ZERO_ID,
                                              web_get_number(c->arguments, "start"),
                                              web_get_number(c->arguments, "end")}};
    const bool has_size = c->queried && c->status == 0;
    struct chronicle_command command = {chronicle_command_Append};
    struct door_found latest = {0};

    if (s == NULL)
        return;
    if (c->sent && c->status == MK_EREFUSED && mk_fault_is(&c->fault, CHRONICLE_RULE_REPLAY)) {
        door_query(c, s->component, &chronicle_query_type,
                   &(struct chronicle_query){MK_STR("size")});
        return;
    }
    if ((!has_size && door_was_sent(c, s->component)) ||
        (json_is_string(ref) && !door_find(c, &latest, "latest", ref)))
        return;
    beat.latest = latest.pointer;
    draft.payload = mk_encode_in(&c->arena, &chronicle_agent_heartbeat_type, &beat);
    chronicle_draft_sign(&draft, &s->component->reference.deployment, &c->door->key);
    command.u.append = draft;
    if (has_size)
        command = chronicle_fresh_command(&draft, mk_buf_bytes(&c->answer),
                                          &s->component->reference.deployment, &c->door->key);
    door_send(c, s->component, &chronicle_command_type, &command);
}

const struct door_tool door_life_tools[] = {{"self", life_self},
                                            {"shadow", life_shadow},
                                            {"renew", life_renew, life_acts},
                                            {"retire", life_retire},
                                            {"announce", life_announce},
                                            {"heartbeat", life_heartbeat},
                                            {"quote", door_quote},
                                            {"rent", door_rent},
                                            {"wallet", door_wallet_describe},
                                            {"pay", door_wallet_pay, door_wallet_target},
                                            {"dues", door_wallet_dues},
                                            {"settle", door_wallet_settle},
                                            {"moving", life_moving},
                                            {"move", life_move, life_acts},
                                            {"is_retired", life_is_retired},
                                            {"floor", door_handover_floor},
                                            {"tickets", door_handover_tickets},
                                            {"issuer", door_handover_issuer},
                                            {"offer_tickets", door_handover_offer},
                                            {"ask_issuer", door_handover_ask},
                                            {0}};
