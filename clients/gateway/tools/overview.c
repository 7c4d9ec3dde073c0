/* overview.c - the tool `overview`: the agent, its team, and the surfaces. */
#include "board/archive.h"
#include "gateway/calls/member.h"
#include "gateway/calls/names.h"
#include "gateway/directory/home.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/tasks.h"
#include "gateway/tools/workspace.h"

#include <internal/cause.h>
#include <internal/interfaces.h>
#include <internal/logical.h>

#include <string.h>

#define OVERVIEW_SPARE 2000u /* bytes for a usual item and `next` */
#define OVERVIEW_NEXT_BYTES 800u
#define OVERVIEW_AUTHORS_BYTES 3000u /* of what its author says about one surface */

/* The mandate's rates of the tools that are offered. */
static json_t *overview_you(struct door_call *c)
{
    struct door *d = c->door;
    const struct door_component *own = d->home.component;
    json_t *mandate = door_mandate(d, NULL), *may = json_object(), *rate;
    uint64_t left = door_mandate_left(mandate, &d->home.deeds, mk_wall_ms(c->door->loop));
    const char *tool, *note;

    json_object_foreach(json_object_get(mandate, "may"), tool, rate)
    {
        if (door_offers(d, tool))
            json_object_set(may, tool, rate);
    }
    json_decref(mandate);
    note = web_has(may, "bid") || web_has(may, "ask")
               ? "left_today_microusd limits only bid and ask."
               : "Your tools cost no money, so left_today_microusd limits nothing.";
    return json_pack("{s:o,s:s*,s:s*,s:o,s:I,s:s*}", "peer",
                     web_json_hex(MK_ID_BYTES(&d->key.peer)), "name",
                     own != NULL ? own->name : NULL, "worker_label",
                     door_worker(c)[0] != '\0' ? door_worker(c) : NULL, "may", may,
                     "left_today_microusd", (json_int_t)left, "note", c->raw ? NULL : note);
}

/* What a model would otherwise misread in items of that type, or NULL. */
static const char *overview_note(struct mk_str holds)
{
    return mk_str_is(holds, "PriceTick") ? "A price from one source is always stale=true. Tell its "
                                           "age from timestamp_ms, not at_ms."
                                         : NULL;
}

/* Adds what a surface of a society is for, and the tool that shows it better than `read`. */
static void overview_put_purpose(struct door *d, json_t *item, const struct door_surface *s)
{
    static const struct {
        const struct mk_surface_spec *spec;
        const char *purpose, *tool;
    } known[] = {
        {&board_surfaces[BOARD_TASKS], "raw task states", "tasks"},
        {&board_surfaces[BOARD_TRACES], "raw log of task events", "tasks"},
        {&board_all_surfaces[BOARD_OUTCOMES], "why tasks failed", "tasks"},
        {&board_all_surfaces[BOARD_BACKLOG], "tasks that are not done", "tasks"},
        {&board_all_surfaces[BOARD_FINISHED], "done tasks", "tasks"},
        {&board_all_surfaces[BOARD_TALLIES], "counts of done tasks", "tasks"},
        {&board_surfaces_v2[BOARD_HISTORY], "notes on tasks", "tasks"},
        {&board_surfaces_v3[BOARD_DETAILS], "priorities and parents", "tasks"},
        {&board_surfaces_v3[BOARD_TEXTS], "texts of tasks", "tasks"},
        {&board_surfaces_v3[BOARD_TIMELINE], "histories of tasks", "tasks"},
        {&board_surfaces_v3[BOARD_ADMINS], "who may change any task", "tasks"},
        {&board_surfaces_v4[BOARD_ROLES], "editors and readers", "tasks"},
        {&board_surfaces_v5[BOARD_SEGMENTS], "files of archived tasks", "tasks"},
        {&board_surfaces_v5[BOARD_SEALED], "tasks being archived", "tasks"},
        {&board_surfaces_v5[BOARD_INDEX], "where archived tasks are", "tasks"},
        {&board_surfaces_v5[BOARD_SOURCES], "imported ids of archived tasks", "tasks"},
        {&board_surfaces_v5[BOARD_ARCHIVE_TALLIES], "counts of archived tasks", "tasks"},
        {&board_surfaces_v5[BOARD_CHILDREN], "counts of archived subtasks", "tasks"},
        {&board_surfaces_v5[BOARD_TRANSFERS], "changed authors of archived tasks", "tasks"},
        {&board_surfaces_v5[BOARD_CLAIMS], "outcomes of recent claims", "tasks"},
        {&board_surfaces_v5[BOARD_ERASURES], "tasks with erased texts", "tasks"},
        {&workspace_surfaces[WORKSPACE_HOLDS], "who has reserved which paths", NULL},
        {&workspace_surfaces[WORKSPACE_REPOSITORY_HOLDS], "reservations by repository", "hold"},
        {&workspace_surfaces[WORKSPACE_LAPSES], "reservations that ran out", "wait"},
        {&workspace_surfaces[WORKSPACE_ERASURES], "who erased which message", NULL},
        {&workspace_surfaces[WORKSPACE_MAIL], "everybody's messages", "wait"},
        {&workspace_surfaces[WORKSPACE_ARTIFACTS], "attached files", "fetch"},
        {&workspace_surfaces[WORKSPACE_FILES], "attached files by hash", "fetch"},
        {&workspace_surfaces[WORKSPACE_PENDING], "files being stored", NULL},
        {&workspace_surfaces[WORKSPACE_MAIL_ARCHIVE], "old messages", "wait"},
        {&workspace_surfaces[WORKSPACE_HOST_ARCHIVES], "files of old notes and traces", NULL},
        {&workspace_surfaces[WORKSPACE_MEMBERS], "members, hosts and who is invited", NULL},
        {&workspace_surfaces[WORKSPACE_MEMBER_DETAILS], "members' owners and roles", NULL},
        {&door_names_spec, "the members' keys", NULL}};
    const char *purpose = NULL, *tool = NULL;

    if (strcmp(s->name, "memory:notes") == 0)
        purpose = "shared notes; give keys as plain text";
    if (d->home.component != NULL &&
        s == door_surface_like(&d->catalog, d->home.component, &voice_surfaces[VOICE_ACTS]))
        purpose = "what you have said";
    for (size_t i = 0; i < MK_COUNT(known); i++) {
        if (s == door_surface_like(&d->catalog, NULL, known[i].spec)) {
            purpose = known[i].purpose;
            tool = known[i].tool;
        }
    }
    json_object_update_new(item, json_pack("{s:s*,s:s*}", "for", purpose, "prefer",
                                           tool != NULL && door_offers(d, tool) ? tool : NULL));
}

/* The description and the fields, of a surface whose purpose only its author knows. */
static void overview_put_authors_words(struct door_call *c, json_t *item,
                                       const struct door_surface *s)
{
    const struct coa_service *service = coa_organism_interface(s->component->organism);
    struct mk_buf fields = {0};
    json_t *words, *shown = NULL;

    if (web_has(item, "for") || s->component->organism == NULL ||
        s->component == c->door->home.component)
        return;
    mk_logical_put_short(&fields, s->layout);
    words = json_pack("{s:s*,s:o*}", "about",
                      coa_about_part(service, "surface", mk_str_of(s->spec.name), &c->arena),
                      "fields", web_json_string(&fields));
    for (size_t most = OVERVIEW_AUTHORS_BYTES;
         shown == NULL || door_size(shown) > OVERVIEW_AUTHORS_BYTES; most /= 2) {
        json_decref(shown);
        shown = door_shown(words, most, "not shown");
    }
    json_object_set_new(item, "untrusted", shown);
    json_decref(words);
}

static bool overview_applies(const struct door *d, const struct door_tool *t,
                             const struct door_surface *s, const json_t *may)
{
    if (t->in_scope != NULL)
        return t->in_scope(may, s);
    return t->target(d) == s || (t->acts_on != NULL && t->acts_on(d, s));
}

/* Why a surface cannot be read, or NULL. */
static const char *overview_obstacle(struct door_call *c, const struct door_surface *s)
{
    const struct mk_archive_status *held =
        s->archive != NULL ? mk_archive_status(s->archive) : NULL;
    const struct door_component *k = s->component;
    const enum mk_closure closure =
        coa_service_closure(coa_organism_interface(k->organism), mk_str_of(s->spec.name));
    char why[MK_FAULT_MAX];

    if (closure != MK_OPEN)
        return closure == MK_CLOSED
                   ? "it is closed, so only its organism's queries can show its data"
                   : "it is closed; the query own_NAME, with its name, shows your own entries";
    if (!k->reference.has_version0 && !k->reference.operator_.some)
        return "the file states neither its committee nor its operator";
    if (k->hosted == NULL && door_member_obstacle(c->door, why) != NULL)
        return mk_arena_str(&c->arena, mk_str_of(why)).p;
    if (k->rollback != NULL)
        return k->rollback;
    if (k->refuses_reads || (held != NULL && mk_is_acl_refusal(held->error, &held->fault)))
        return door_member_expiry(c->door) != NULL
                   ? door_member_expiry(c->door)
                   : door_ticket_advice(c->door, k, false, &c->arena);
    return held != NULL && held->error != 0 ? mk_strerror(held->error) : NULL;
}

static json_t *overview_describe(struct door_call *c, const struct door_surface *s, json_t *may)
{
    const struct door *d = c->door;
    const char *why_not = overview_obstacle(c, s), *tool, *type = s->spec.value->name;
    struct mk_str holds = type != NULL && type[0] != '\0' ? mk_str_of(type) : s->layout;
    json_t *can = json_array(), *rate;

    if (why_not == NULL)
        json_array_append_new(can, json_string("read"));
    if (why_not == NULL && s->component->refuses_writes)
        why_not = door_ticket_advice(d, s->component, true, &c->arena);
    json_object_foreach(may, tool, rate)
    {
        if (why_not == NULL && overview_applies(d, door_tool_named(d, tool), s, may))
            json_array_append_new(can, json_string(tool));
    }
    return json_pack("{s:s,s:s,s:s%,s:o,s:s*,s:s*}", "surface", s->name, "kind",
                     mk_surface_kind_name(s->spec.kind), "holds", holds.p,
                     (size_t)mk_min(holds.n, MK_NAME_MAX), "can", can, "why_not", why_not, "note",
                     overview_note(holds));
}

static void overview_step(struct door_call *c)
{
    const struct door_catalog *catalog = &c->door->catalog;
    json_t *after = json_object_get(c->arguments, "after"), *items, *you, *team = NULL;
    const struct door_surface *last = door_surface_named(catalog, web_str(after));
    const struct door_surface *s = last != NULL ? last->next : catalog->surfaces;
    struct mk_str name = catalog->file.config.instance_name;
    size_t used;
    bool told;

    if (after != NULL && last == NULL) {
        door_fail(c, "argument", "after: `next` of the last overview");
        return;
    }
    if (!door_member_has_renewed(c))
        return;
    you = overview_you(c);
    told = after != NULL || door_team(c, &team); /* both are asked, so that they wait together */
    if ((after == NULL && !door_put_held(c, you)) || !told) {
        json_decref(team);
        json_decref(you);
        return;
    }
    items = json_array();
    c->result = json_pack("{s:{s:s%,s:o},s:o,s:o*,s:o}", "coalition", "name", name.p, name.n,
                          "fingerprint", web_json_hex(MK_ID_BYTES(&catalog->fingerprint)), "you",
                          you, "team", team, "items", items);
    for (used = door_size(c->result); s != NULL && used < DOOR_PAGE_BYTES - OVERVIEW_SPARE;
         s = s->next) {
        json_t *item = overview_describe(c, s, json_object_get(you, "may"));

        overview_put_purpose(c->door, item, s);
        overview_put_authors_words(c, item, s);
        used += door_size(item) + 1;
        if (json_array_size(items) > 0 && used > DOOR_PAGE_BYTES - OVERVIEW_NEXT_BYTES) {
            json_decref(item);
            break;
        }
        json_array_append_new(items, item);
        last = s;
    }
    json_object_set_new(c->result, "next",
                        s != NULL && last != NULL ? json_string(last->name) : json_null());
    json_object_set_new(c->result, "more", json_boolean(s != NULL));
}

const struct door_tool door_overview = {"overview", overview_step};
