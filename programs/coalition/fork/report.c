/* report.c - tells the owner what a fork will be, and then what it is (fork.h). */
#include "confirm.h"
#include "fork/fork.h"
#include "target.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define REPORT_NOTE_MAX 512u
#define REPORT_MISSING                                                                            \
    "Every write that this copy had not received, even if it was acknowledged. Its last entries " \
    "may also be writes that timed out."
#define REPORT_BACKUP "Every write since the backup of %s."

void fork_note(struct fork_part *p, const char *fmt, ...)
{
    char text[REPORT_NOTE_MAX];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    if (p->notes == NULL)
        p->notes = json_array();
    json_array_append_new(p->notes, mk_json_string(text));
}

const char *fork_origin(struct fork *f, const struct fork_part *p)
{
    return mk_arena_printf(&f->arena, "%s, deployment %s, at entry %" PRIu64 ", state hash %s",
                           p->name, MK_HEX(&p->component.reference.deployment), p->index,
                           MK_HEX(&p->state));
}

const char *fork_file_of(struct fork *f, const struct fork_part *p)
{
    return mk_arena_printf(&f->arena, FORK_PUBLIC "/%s.toml",
                           p->component.is_module ? p->coalition->name : p->stem);
}

struct mk_reference fork_reference(struct fork *f, const struct fork_part *p)
{
    const struct fork_coalition *c = p->coalition;
    struct mk_reference r = {p->fork.config.name};
    struct coa_organism_ids ids;

    if (p->component.is_module) {
        coa_module_reference(&c->fork, &c->fork_ids, p->component.kind, &r, &f->arena);
        return r;
    }
    coa_organism_file_ids(&p->fork, &ids);
    r.stable_id = ids.stable_id;
    r.deployment = ids.organism_id;
    return r;
}

static const char *report_missing(struct fork *f)
{
    return f->unpacked != NULL
               ? mk_arena_printf(&f->arena, REPORT_BACKUP, text_at(f->manifest, "time"))
               : REPORT_MISSING;
}

int fork_confirm(struct fork *f)
{
    struct mk_buf list = {0};

    for (const struct fork_part *p = f->parts; p != NULL; p = p->next) {
        if (p->chosen)
            mk_buf_printf(&list, "  %s%s, at entry %" PRIu64 "%s\n", p->name,
                          p->retired ? " (retired)" : "", p->index,
                          p->component.is_module ? ", without its records" : "");
        if (p->chosen && p->code.n > 0)
            mk_buf_printf(&list, "    with %s\n", fork_code_text(f, p));
    }
    return confirm(f->yes,
                   "This creates %s, which continues these under new ids, with you as the only "
                   "host and operator:\n%sMay be missing: %s\nNo client moves to the fork by "
                   "itself, and it can never be merged with the original.",
                   f->output, mk_arena_keep(&f->arena, &list).p, report_missing(f));
}

/* --- the description -------------------------------------------------------------------------- */

static json_t *report_part(struct fork *f, const struct fork_part *p)
{
    const struct mk_reference *old = &p->component.reference, next = fork_reference(f, p);

    return json_pack("{s:o, s:s, s:o, s:o, s:b, s:{s:o, s:o, s:o, s:I, s:o, s:b}, s:O}", "name",
                     json_text(next.label), "file", fork_file_of(f, p), "stable_id",
                     json_id(&next.stable_id), "deployment", json_id(&next.deployment),
                     "state_kept", !p->component.is_module, "continues", "name",
                     mk_json_string(p->name), "stable_id", json_id(&old->stable_id), "deployment",
                     json_id(&old->deployment), "index", (json_int_t)p->index, "state",
                     json_id(&p->state), "retired", p->retired, "notes", p->notes);
}

static json_t *report_coalition(struct fork *f, const struct fork_coalition *c)
{
    json_t *notes = json_array();

    for (unsigned kind = 0; kind < COA_MODULE_KINDS; kind++) {
        if (c->ids.modules[kind].shipped && !c->fork_ids.modules[kind].shipped)
            json_array_append_new(notes, json_sprintf("It has no %s.", coa_module_name(kind)));
    }
    if (c->file.config.ticket_issuer != NULL)
        json_array_append_new(
            notes,
            json_sprintf("Its ticket issuer has a new root, so no earlier ticket is valid. %s",
                         c->signer != NULL
                             ? "This node is the only signer, with the same policy."
                             : "No signer runs; issue tickets with the fork's node.key."));
    return json_pack("{s:o, s:s, s:o, s:o, s:o}", "name", json_text(c->fork.config.instance_name),
                     "file", mk_arena_printf(&f->arena, FORK_PUBLIC "/%s.toml", c->name),
                     "fingerprint", json_id(&c->fork_ids.coalition_id), "continues",
                     json_id(&c->ids.coalition_id), "notes", notes);
}

json_t *fork_describe(struct fork *f)
{
    json_t *coalitions = json_array(), *components = json_array(), *left_out = json_array();

    for (const struct fork_coalition *c = f->coalitions; c != NULL; c = c->next) {
        if (c->forked)
            json_array_append_new(coalitions, report_coalition(f, c));
    }
    for (const struct fork_part *p = f->parts; p != NULL; p = p->next) {
        if (p->chosen)
            json_array_append_new(components, report_part(f, p));
        else if (p->left_out != NULL)
            json_array_append_new(left_out, json_pack("{s:o, s:o, s:s}", "name",
                                                      mk_json_string(p->name), "deployment",
                                                      json_id(&p->component.reference.deployment),
                                                      "reason", p->left_out));
    }
    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o}", "contact", mk_json_string(f->contact),
                     "operator", json_id(&f->operator_), "coalitions", coalitions, "components",
                     components, "left_out", left_out, "may_be_missing",
                     mk_json_string(report_missing(f)));
}

/* --- for people ------------------------------------------------------------------------------- */

static void report_print_notes(const json_t *o)
{
    const json_t *notes = json_object_get(o, "notes");

    for (size_t i = 0; i < json_array_size(notes); i++)
        printf("  %s\n", json_string_value(json_array_get(notes, i)));
}

static void report_print_parts(const json_t *description)
{
    json_t *o;
    size_t i;

    json_array_foreach(json_object_get(description, "coalitions"), i, o)
    {
        printf("%s, in %s\n  fingerprint  %s\n  continues    %s\n", text_at(o, "name"),
               text_at(o, "file"), text_at(o, "fingerprint"), text_at(o, "continues"));
        report_print_notes(o);
    }
    json_array_foreach(json_object_get(description, "components"), i, o)
    {
        const json_t *old = json_object_get(o, "continues");

        printf("%s, in %s\n  deployment   %s\n  continues    %s at entry %lld%s\n"
               "  state hash   %s\n",
               text_at(o, "name"), text_at(o, "file"), text_at(o, "deployment"),
               text_at(old, "deployment"), number_of(old, "index"),
               flag_at(old, "retired") ? " (retired)" : "", text_at(old, "state"));
        report_print_notes(o);
    }
    json_array_foreach(json_object_get(description, "left_out"), i, o)
    {
        printf("%s (%.16s) is not forked: %s\n", text_at(o, "name"), text_at(o, "deployment"),
               text_at(o, "reason"));
    }
}

/* One for each forked coalition, and for each organism that none of those lists. */
static void report_print_handshakes(struct fork *f)
{
    json_t *files = json_object();

    FORK_EACH_CHOSEN(p, f)
    {
        const struct fork_coalition *c = p->coalition;
        const bool listed =
            c != NULL && c->forked &&
            (p->component.is_module ||
             fork_member_index(c, &p->component.reference.stable_id) < c->file.config.organisms.n);
        const char *file = mk_arena_printf(&f->arena, "%s/" FORK_PUBLIC "/%s.toml", f->output,
                                           listed ? c->name : p->stem);

        if (json_object_get(files, file) != NULL)
            continue;
        printf("  coalition handshake %s -o site%s%s\n", target_fill("@", file),
               json_object_size(files) > 0 ? "-" : "", json_object_size(files) > 0 ? p->stem : "");
        json_object_set_new_nocheck(files, file, json_true());
    }
    json_decref(files);
}

void fork_print(struct fork *f, const json_t *description)
{
    const char *dir = target_fill("@", f->output);
    bool had_trust = false;

    FORK_EACH_CHOSEN(p, f)
    {
        had_trust |= p->component.reference.trust.rule != MK_TRUST_ALL;
    }
    printf("Created the fork %s. %s is unchanged.\n\n", f->output, f->words.v[0]);
    report_print_parts(description);
    printf("\nMay be missing: %s\n", text_at(description, "may_be_missing"));
    if (f->operator_text == NULL)
        printf("Its operator's key is %s/" FORK_OPERATOR_KEY ".\n", f->output);
    if (had_trust)
        printf("One host cannot have `trust`. With three, restore it with `coalition committee "
               "--trust majority`.\n");
    if (f->at == NULL)
        printf("It uses the original's address, %s, so the original node must not run beside it.\n",
               f->address);
    printf("\nNext:\n");
    if (f->at == NULL && target_kind_of(f->words.v[0]) == TARGET_NODE)
        printf("  coalition host stop %s\n", target_fill("@", f->words.v[0]));
    printf("  coalition host start %s\n", dir);
    report_print_handshakes(f);
    printf("Send the handshake to every client, and to the owners whose hosts should join "
           "(`coalition host join`).\nIt has no secret. Old files and handshakes do not lead to "
           "the fork.\n");
}
