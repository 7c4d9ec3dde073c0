/* owners.c - see owners.h. */
#include "owners.h"
#include "prompt.h"

#include <internal/levels.h>
#include <internal/output.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

/* As files state it, which a raise of the quorum does not change. */
static struct mk_trust owners_stated_trust(const json_t *component)
{
    const json_t *stated = json_object_get(component, "trust");
    struct mk_trust t = {MK_TRUST_TWO_THIRDS, (uint64_t)number_of(stated, "since")};

    while (t.rule != MK_TRUST_ALL && strcmp(text_at(stated, "rule"), mk_trust_name(&t)) != 0)
        t.rule--;
    return t;
}

struct mk_trust owners_trust(const json_t *component)
{
    struct mk_trust t = owners_stated_trust(component);

    if (number_of(json_object_get(component, "trust"), "raised") > 0)
        t.rule = MK_TRUST_TWO_THIRDS;
    return t;
}

struct mk_tolerance owners_tolerance(const json_t *component)
{
    const json_t *t = json_object_get(component, "trust");
    const size_t members = t != NULL ? (size_t)number_of(t, "members")
                                     : json_array_size(json_object_get(component, "roster"));

    return mk_tolerance_of(owners_trust(component).rule, mk_min(members, MK_ROSTER_MAX));
}

void owners_print_trust(const char *indent, const json_t *component)
{
    const struct mk_tolerance t = owners_tolerance(component);
    struct mk_buf text = {0};

    if (json_object_get(component, "trust") == NULL)
        return;
    mk_tolerance_describe(&text, MK_TOLERANCE_BRIEF, &t, NULL);
    printf("%strust: %s; %s\n", indent,
           t.rule != MK_TRUST_ALL ? "a minority may lie" : "every member must be honest",
           mk_buf_text(&text));
    mk_buf_done(&text);
}

static void owners_print_warning(void *unused, struct mk_str line)
{
    (void)unused;
    complain(STATUS_DONE, "%.*s", (int)line.n, line.p);
}

void owners_warn(const struct mk_tolerance *now, const struct mk_tolerance *next)
{
    coa_prompt_warn(now, next, owners_print_warning, NULL);
}

bool owners_offer_raise(const struct mk_tolerance *next)
{
    if (!mk_os_is_interactive())
        return false;
    flush_output();
    return coa_prompt_offer_raise(next);
}

const char *owners_raise_blocker(const json_t *component)
{
    const json_t *members = json_object_get(component, "members");

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *m = json_array_get(members, i);

        if (flag_at(m, "linked") && number_of(m, "protocol") < MK_PROTOCOL_RAISE)
            return text_at(m, "peer");
    }
    return NULL;
}

const char *owners_missing_lines(struct mk_buf *out, const json_t *component,
                                 const struct mk_reference *r)
{
    const struct mk_trust t = owners_stated_trust(component);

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
    const struct mk_trust has = owners_stated_trust(component);
    const char *older = owners_raise_blocker(component);

    if (has.rule == MK_TRUST_MAJORITY && rule == MK_TRUST_TWO_THIRDS && older != NULL)
        return complain(STATUS_CHECK,
                        "member %.16s runs release 0.5.0 or earlier, which cannot raise the "
                        "quorum; its owner must upgrade it first",
                        older);
    if (has.rule > rule)
        return complain(STATUS_CHECK,
                        "it has taken the trust with the quorum \"%s\" in epoch %llu, and that is "
                        "final",
                        mk_trust_name(&has), (unsigned long long)has.since);
    if (number_of(component, "protocol") < MK_PROTOCOL_TRUST)
        return complain(STATUS_CHECK,
                        "the committee works at protocol %lld, and a trust needs %u; upgrade and "
                        "start every member first",
                        number_of(component, "protocol"), MK_PROTOCOL_TRUST);
    return 0;
}

void owners_effects_add(struct owners_effects *e, const char *name, const struct mk_tolerance *now,
                        const struct mk_tolerance *next)
{
    struct mk_buf text = {0};
    const char *before;

    mk_tolerance_describe(&text, MK_TOLERANCE_SENTENCES, next, NULL);
    mk_tolerance_describe(&text, MK_TOLERANCE_WARNINGS, next, now);
    if (e->names == NULL)
        e->names = json_object();
    before = text_at(e->names, mk_buf_text(&text));
    json_object_set_new(e->names, mk_buf_text(&text),
                        json_sprintf("%s%s%s", before, before[0] != '\0' ? ", " : "", name));
    mk_buf_done(&text);
}

void owners_effects_finish(struct owners_effects *e, struct mk_buf *out)
{
    const char *text;
    json_t *names;

    json_object_foreach(e->names, text, names)
    {
        mk_buf_printf(out, "Afterwards, in %s:\n%s", json_string_value(names),
                      e->spares_none ? strchr(text, '\n') + 1 : text);
    }
    json_decref(e->names);
    e->names = NULL;
}
