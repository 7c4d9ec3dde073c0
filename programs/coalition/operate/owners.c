/* owners.c - see owners.h. */
#include "owners.h"

#include <stdio.h>
#include <string.h>

#define OWNERS_PROTOCOL 4 /* the first with a trust */

struct mk_trust owners_trust(const json_t *component)
{
    const json_t *stated = json_object_get(component, "trust");
    struct mk_trust t = {MK_TRUST_TWO_THIRDS, (uint64_t)number_of(stated, "since")};

    while (t.rule != MK_TRUST_ALL && strcmp(text_at(stated, "rule"), mk_trust_name(&t)) != 0)
        t.rule--;
    return t;
}

void owners_print_trust(const char *indent, const json_t *component)
{
    const json_t *t = json_object_get(component, "trust");
    const bool liars = owners_trust(component).rule != MK_TRUST_ALL;

    if (t == NULL)
        return;
    printf("%strust: %s; %lld of %lld sign, it takes %lld to forge and %lld to fork%s\n", indent,
           liars ? "a minority may lie" : "every member must be honest", number_of(t, "quorum"),
           number_of(t, "members"), number_of(t, "to_forge"), number_of(t, "to_fork"),
           liars && number_of(t, "to_fork") == 1 ? " (2 with one member more)" : "");
}

const char *owners_missing_lines(struct mk_buf *out, const json_t *component,
                                 const struct mk_reference *r)
{
    const struct mk_trust t = owners_trust(component);

    if (t.rule != r->trust.rule || t.since != r->trust.since)
        mk_trust_put_toml(out, &t);
    mk_buf_put_u8(out, 0);
    return (const char *)out->p;
}

/* The next roster names this one's id. If the peers did not have to give that id, a member could
 * report the true id with peers of its choice, and have the owners sign them in. */
int owners_roster(struct mk_roster *ret, struct mk_id *ret_id, struct mk_peer peers[MK_ROSTER_MAX],
                  const json_t *component, const struct mk_reference *r, struct mk_str address)
{
    const json_t *x;
    struct mk_id id;
    size_t i;
    bool sound = true;

    *ret = (struct mk_roster){r->deployment, (uint64_t)number_of(component, "epoch"),
                              .peers = {peers, 0}};
    if (mk_id_unhex(ret_id, mk_str_of(text_at(component, "roster_id"))) != 0)
        return complain(STATUS_CHECK, "the member at %.*s does not report its roster; upgrade it",
                        (int)address.n, address.p);
    json_array_foreach(json_object_get(component, "roster"), i, x)
    {
        sound = sound && i < MK_ROSTER_MAX && json_is_string(x) &&
                mk_peer_unhex(&peers[ret->peers.n++], mk_str_of(json_string_value(x))) == 0;
    }
    if (sound && (r->trust.rule != MK_TRUST_ALL || json_object_get(component, "trust") != NULL)) {
        sound =
            mk_id_unhex(&ret->previous, mk_str_of(text_at(component, "previous_roster_id"))) == 0 &&
            mk_validate(&mk_roster_type, ret, NULL) == 0;
        id = sound ? mk_roster_id(ret) : MK_ZERO_ID;
        sound = sound && mk_id_eq(&id, ret_id);
    }
    if (!sound)
        return complain(STATUS_CHECK, "the member at %.*s reports a malformed roster",
                        (int)address.n, address.p);
    return 0;
}

int owners_can_take(const json_t *component, enum mk_trust_rule rule)
{
    const struct mk_trust has = owners_trust(component);

    if (has.rule != MK_TRUST_ALL && has.rule != rule)
        return complain(STATUS_CHECK,
                        "it has taken the trust with the quorum \"%s\" in epoch %llu, and that is "
                        "final",
                        mk_trust_name(&has), (unsigned long long)has.since);
    if (number_of(component, "protocol") < OWNERS_PROTOCOL)
        return complain(STATUS_CHECK,
                        "the committee works at protocol %lld, and a trust needs %d; upgrade and "
                        "start every member first",
                        number_of(component, "protocol"), OWNERS_PROTOCOL);
    return 0;
}
