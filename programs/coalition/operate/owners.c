/* owners.c - see owners.h. */
#include "owners.h"
#include "prompt.h"

#include <internal/output.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

struct mk_tolerance owners_tolerance(const struct mk_component_status *component)
{
    const struct mk_reported_trust *t = &component->trust;

    return mk_tolerance_of(t->in_force.rule,
                           mk_min(t->is_stated ? t->members : component->roster.n, MK_ROSTER_MAX));
}

struct mk_tolerance owners_shown_tolerance(const json_t *shown)
{
    const struct mk_reported_trust t = mk_reported_trust_of(json_object_get(shown, "trust"));

    return mk_tolerance_of(t.in_force.rule, mk_min(t.members, MK_ROSTER_MAX));
}

void owners_print_trust(const char *indent, const json_t *shown)
{
    const struct mk_tolerance t = owners_shown_tolerance(shown);
    struct mk_buf text = {0};

    if (json_object_get(shown, "trust") == NULL)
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

const char *owners_missing_lines(struct mk_buf *out, const struct mk_component_status *component,
                                 const struct mk_reference *r)
{
    const struct mk_trust t = component->trust.in_files;

    if (t.rule != r->trust.rule || t.since != r->trust.since)
        mk_trust_put_toml(out, &t);
    mk_buf_put_u8(out, 0);
    return (const char *)out->p;
}

/* The next roster names this one's id. If the peers did not have to give that id, a member could
 * report the true id with peers of its choice, and have the owners sign them in. */
int owners_roster(struct mk_roster *ret, struct mk_id *ret_id, struct mk_peer peers[MK_ROSTER_MAX],
                  const struct mk_component_status *component, const struct mk_reference *r,
                  struct mk_str address)
{
    bool sound = !component->has_malformed_roster;
    struct mk_id id;

    *ret = (struct mk_roster){r->deployment, component->epoch, .peers = {peers, 0}};
    if (!component->roster_id.some)
        return complain(STATUS_CHECK, "the member at %.*s does not report its roster",
                        (int)address.n, address.p);
    *ret_id = component->roster_id.v;
    for (; ret->peers.n < component->roster.n; ret->peers.n++)
        peers[ret->peers.n] = component->roster.v[ret->peers.n];
    if (sound && (r->trust.rule != MK_TRUST_ALL || component->trust.is_stated)) {
        ret->previous = component->previous_roster_id.v;
        sound = component->previous_roster_id.some && mk_validate(&mk_roster_type, ret, NULL) == 0;
        id = sound ? mk_roster_id(ret) : MK_ZERO_ID;
        sound = sound && mk_id_eq(&id, ret_id);
    }
    if (!sound)
        return complain(STATUS_CHECK, "the member at %.*s reports a malformed roster",
                        (int)address.n, address.p);
    return 0;
}

int owners_can_take(const struct mk_component_status *component, enum mk_trust_rule rule)
{
    const struct mk_trust has = component->trust.in_files;

    if (has.rule > rule)
        return complain(STATUS_CHECK,
                        "it has taken the trust with the quorum \"%s\" in epoch %llu, and that is "
                        "final",
                        mk_trust_name(&has), (unsigned long long)has.since);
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
