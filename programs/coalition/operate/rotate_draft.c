/* rotate_draft.c - edits a copy of the old files in memory (rotate_draft.h). */
#include "compose_member.h"
#include "drafting.h"
#include "program.h"
#include "target.h"

#include "rotation/rosters.h"
#include "toml_out.h"

#include <coalition/changes.h>
#include <internal/toml.h>
#include <mosaik/loop.h>
#include <mosaik/roster.h>
#include <mosaik/text.h>

#include <string.h>

#define DRAFT_GLANCE_MS 1000u /* for members that the rotation does not depend on */

bool draft_is_wanted(const struct rotate_draft *d)
{
    const bool members = d->add.n + d->remove.n > 0,
               writers = d->admit.n + d->exclude.n > 0 || d->listed;

    if (members && writers)
        wrong_usage("change the members and an ACL in separate rotations");
    if (d->component != NULL && !writers)
        wrong_usage("--component goes with --admit or --exclude");
    return members || writers;
}

bool draft_admits_all(const struct rotate_draft *d)
{
    return d->admit.n == 1 && strcmp(d->admit.v[0], "all") == 0 && d->exclude.n == 0 && !d->listed;
}

bool draft_writes_new(const struct rotate_draft *d)
{
    return d->given.n > 0 || draft_is_wanted(d);
}

/** TABLE.KEY, or KEY if table is empty. */
static const char *draft_key(struct drafting *x, const char *table, const char *key)
{
    return mk_arena_printf(x->arena, "%s%s%s", table, table[0] != '\0' ? "." : "", key);
}

int draft_set(struct drafting *x, const char *table, const char *key, const char *value)
{
    return coa_text_set(&x->text, draft_key(x, table, key), value, &x->fault);
}

/* --- committees ------------------------------------------------------------------------------- */

static int draft_set_in_both(struct drafting *x, const char *table, const char *key,
                             const char *value)
{
    struct rotation_texts *old = &x->d->files.texts[ROTATION_OLD];
    struct mk_buf text = {0};
    int rv;

    mk_buf_put(&text, old->v[0].text.p, old->v[0].text.n);
    rv = coa_text_set(&text, draft_key(x, table, key), value, &x->fault);
    rotation_texts_put(old, (struct rotation_text){old->v[0].name, mk_arena_keep(x->arena, &text)},
                       x->arena);
    return rv != 0 ? rv : draft_set(x, table, key, value);
}

/* A handover changes no file. Whoever has been given all modules operates the next coalition. */
static int draft_put_operator(struct drafting *x, const char *table,
                              const struct rotation_roster *r)
{
    const struct mk_peer *present = &r->operator_.v;
    const char *value = mk_arena_printf(x->arena, "\"%s\"", MK_HEX(present));
    int rv;

    if (!r->operator_.some)
        return 0;
    if (!mk_peer_eq(present, &x->o->keys.v[0].peer))
        return mk_fault(&x->fault, MK_EINVALID, "%s: no --key is that of its `operator`, %s",
                        r->of->label.p, MK_HEX(present));
    /* The reference has the operator of the coalition's list, which a member's own file may lack.
     */
    if (table[0] != '\0' && r->of->operator_.some && mk_peer_eq(present, &r->of->operator_.v))
        return 0;
    rv = draft_set_in_both(x, table, "operator", value);
    return rv != 0 ? rv : draft_set_in_both(x, "", "operator", value);
}

static int draft_put_committee(struct drafting *x, const char *table,
                               const struct rotation_roster *r)
{
    const char *name = r->of->label.p;
    int rv;

    if (!r->confirmed)
        return mk_fault(&x->fault, MK_ETIMEDOUT,
                        "too few members of %s answer to confirm who they are; see `coalition "
                        "status`, and give a node's directory or the newest handshake as OLD",
                        name);
    if (r->retired)
        return mk_fault(&x->fault, MK_EREFUSED,
                        "the %s of OLD has retired; finish that rotation, and then start from a "
                        "node's directory or the newest handshake",
                        name);
    for (size_t i = 0; i < r->members.n; i++) {
        if (r->members.v[i].address.n == 0)
            return mk_fault(&x->fault, MK_ETIMEDOUT,
                            "no address is known of %.16s, a member of %s; give a node's directory "
                            "or the newest handshake as OLD",
                            MK_HEX(&r->members.v[i].peer), name);
    }
    rv = draft_put_operator(x, table, r);
    if (rv == 0)
        rv = draft_set(x, table, "committee", rotation_committee_text(r->members, x->arena));
    if (rv == 0 && r->trust != MK_TRUST_ALL)
        rv = draft_set(x, table, "trust", "\"majority\"");
    if (rv == 0 && r->trust == MK_TRUST_TWO_THIRDS)
        rv = draft_set(x, table, "quorum", "\"two-thirds\"");
    return rv == 0 && r->of->trust.since > 1 ? draft_set(x, table, "trust_since", "1") : rv;
}

static int draft_ask(struct drafting *x, struct rotation_roster **ret, size_t *ret_n, bool modules)
{
    struct coa_coalition_ids ids;
    struct coa_component *all;
    size_t n;

    coa_coalition_derive(&x->old.config, &ids, NULL);
    n = coa_file_components(&x->old, &ids, &all, x->arena);
    *ret = mk_arena_take(x->arena, (n + 1) * sizeof **ret);
    *ret_n = 0;
    for (size_t i = 0; i < n; i++) {
        if (all[i].is_module == modules && all[i].reference.has_version0)
            (*ret)[(*ret_n)++].of = &all[i].reference;
    }
    return rotation_ask_rosters(x->loop, *ret, *ret_n, x->known,
                                modules ? x->o->timeout_ms : DRAFT_GLANCE_MS, x->arena, &x->fault);
}

/** The row of the new text with that role, name or stable id. Returns how many there are. */
static unsigned draft_find_row(struct drafting *x, const char **ret_table, size_t *ret_index,
                               json_t **ret_row, const char *word)
{
    static const char *const tables[][2] = {{"organism", "role"}, {"lattice", "name"}};
    json_t *root = coa_toml_to_json("", mk_buf_bytes(&x->text), &x->fault), *row;
    unsigned found = 0;
    size_t i;

    *ret_row = NULL;
    for (size_t t = 0; t < MK_COUNT(tables); t++) {
        json_array_foreach(json_object_get(root, tables[t][0]), i, row)
        {
            if (strcmp(text_at(row, tables[t][1]), word) != 0 &&
                strcmp(text_at(row, "stable_id"), word) != 0)
                continue;
            if (found++ == 0)
                *ret_row = json_incref(row);
            *ret_table = tables[t][0];
            *ret_index = i;
        }
    }
    json_decref(root);
    return found;
}

/* The next Atlas takes each member's operator from the list, which must not give a card back to one
 * who has handed over. */
static int draft_put_listed_operator(struct drafting *x, const struct rotation_roster *r)
{
    const char *table = NULL, *present = MK_HEX(&r->operator_.v);
    size_t index = 0;
    json_t *row;
    const unsigned found = draft_find_row(x, &table, &index, &row, MK_HEX(&r->of->stable_id));
    const bool is_stale = found == 1 && json_object_get(row, "operator") != NULL &&
                          strcmp(text_at(row, "operator"), present) != 0;

    json_decref(row);
    if (!is_stale || !r->confirmed || !r->operator_.some)
        return 0;
    return draft_set(x, mk_arena_printf(x->arena, "%s.%zu", table, index), "operator",
                     mk_arena_printf(x->arena, "\"%s\"", present));
}

/* --- modules ---------------------------------------------------------------------------------- */

/* An operator who came after the file must be able to write to the new module. */
static int draft_admit_operator(struct drafting *x, const struct rotation_roster *r)
{
    int rv;

    if (!r->operator_.some || mk_peer_eq(&r->operator_.v, &r->of->operator_.v))
        return 0;
    x->admits[0] = r->operator_.v;
    x->n_admits = 1;
    x->n_excludes = 0;
    rv = draft_edit_acl(x, r->of->label.p);
    return rv == MK_ENOTFOUND || rv == MK_EEXISTS ? 0 : rv;
}

static bool draft_is_spent(struct drafting *x, const char *module)
{
    struct coa_component c;
    struct rotation_roster planned = {&c.reference, .is_planned = true};
    struct coa_coalition_file new;
    struct mk_fault later; /* the rotation reports it */

    if (coa_coalition_file_parse(&new, "", mk_buf_bytes(&x->text), NULL, &later) != 0)
        return false;
    if (coa_file_component(&c, &new, module, x->arena, &later) == 0)
        (void)rotation_ask_rosters(x->loop, &planned, 1, x->known, x->o->timeout_ms, x->arena,
                                   &later);
    coa_coalition_file_done(&new);
    return planned.retired;
}

/* The same change may have been withdrawn before, and its deployments are retired for good. Without
 * a list of peers, the step `check` says so. */
static int draft_avoid_spent_ids(struct drafting *x, const char *module)
{
    int rv = 0;

    x->n_admits = x->n_excludes = 0;
    x->renews = true;
    while (rv == 0 && draft_is_spent(x, module))
        rv = draft_edit_acl(x, module);
    return rv == MK_ENOTFOUND ? 0 : rv;
}

/* A new fingerprint deploys every module again. */
static int draft_put_modules(struct drafting *x)
{
    struct rotation_roster *v;
    size_t n;
    int rv = draft_ask(x, &v, &n, /* modules= */ true);

    for (size_t i = 0; rv == 0 && i < n; i++)
        rv = draft_put_committee(x, v[i].of->label.p, &v[i]);
    for (size_t i = 0; rv == 0 && i < n; i++)
        rv = draft_admit_operator(x, &v[i]);
    if (rv == 0 && n > 0)
        rv = draft_avoid_spent_ids(x, v[0].of->label.p);
    if (rv == 0)
        rv = draft_ask(x, &v, &n, /* modules= */ false);
    for (size_t i = 0; rv == 0 && i < n; i++)
        rv = draft_put_listed_operator(x, &v[i]);
    return rv;
}

/* --- members ---------------------------------------------------------------------------------- */

static bool draft_mentions(const struct rotate_draft *d, struct mk_str role)
{
    bool found = false;

    for (unsigned i = 0; i < d->remove.n; i++)
        found |= mk_str_is(role, d->remove.v[i]);
    for (unsigned i = 0; i < d->add.n; i++)
        found |= mk_str_is(role, d->add.v[i]) ||
                 (strncmp(d->add.v[i], role.p, role.n) == 0 && d->add.v[i][role.n] == '=');
    return found;
}

static int draft_warn_of_retired(struct drafting *x)
{
    struct rotation_roster *v;
    size_t n;
    const int rv = draft_ask(x, &v, &n, /* modules= */ false);

    for (size_t i = 0; rv == 0 && i < n; i++) {
        const char *role = v[i].of->label.p;

        if (v[i].retired && !draft_mentions(x->d, v[i].of->label))
            complain(STATUS_DONE,
                     "warning: the deployment of %s in OLD has retired; give --add %s=HANDSHAKE "
                     "with its present handshake, or --remove %s",
                     role, role, role);
    }
    return rv;
}

static int draft_remove(struct drafting *x, const char *word)
{
    const char *table = NULL;
    size_t index = 0;
    json_t *row;
    const unsigned found = draft_find_row(x, &table, &index, &row, word);

    json_decref(row);
    if (found != 1)
        return mk_fault(&x->fault, MK_EINVALID,
                        "--remove %s: %u members have this role; give the role or stable id of one",
                        word, found);
    return coa_text_remove_row(&x->text, table, index, &x->fault);
}

/** Adds a member's files to the new ones, under names that no other member has. */
static int draft_copy_member(struct drafting *x, const char **ret_name, const char *path,
                             const struct mk_id *stable_id)
{
    struct rotation_texts *new = &x->d->files.texts[ROTATION_NEW], own;
    const char *prefix = mk_arena_printf(x->arena, "%.16s-", MK_HEX(stable_id));
    struct mk_buf main_text = {0};
    int rv = rotation_texts_gather(&own, path, disk_loader(), x->arena, &x->fault);

    if (rv != 0)
        return rv;
    mk_buf_put(&main_text, own.v[0].text.p, own.v[0].text.n);
    for (size_t i = 1; rv == 0 && i < own.n && i <= COA_LATTICE_ORGANISMS; i++) {
        const char *name = mk_arena_printf(x->arena, "%s%s", prefix, own.v[i].name.p);

        rotation_texts_put(new, (struct rotation_text){mk_str_of(name), own.v[i].text}, x->arena);
        rv = coa_text_set(&main_text, COA_LATTICE_ORGANISM_NAMES[i - 1],
                          mk_arena_printf(x->arena, "\"%s\"", name), &x->fault);
    }
    *ret_name = mk_arena_printf(x->arena, "%s%s", prefix, own.v[0].name.p);
    rotation_texts_put(
        new, (struct rotation_text){mk_str_of(*ret_name), mk_arena_keep(x->arena, &main_text)},
        x->arena);
    return rv;
}

/* A member that is listed already gets the newer file. */
static int draft_list(struct drafting *x, const char *role, const struct coa_coalition_file *member,
                      const char *path)
{
    const struct mk_id id = member->lattice != NULL
                                ? coa_lattice_stable_id(&member->lattice->config)
                                : member->config.organisms.v[0].stable_id;
    const char *table = NULL, *config = NULL;
    const struct coa_notes *own;
    struct mk_buf lines = {0};
    size_t index = 0;
    json_t *row;
    const unsigned named = draft_find_row(x, &table, &index, &row, role);
    const bool listed = named == 1 && strcmp(text_at(row, "stable_id"), MK_HEX(&id)) == 0;
    int rv = draft_copy_member(x, &config, path, &id);

    json_decref(row);
    if (rv == 0 && listed)
        return draft_set(x, mk_arena_printf(x->arena, "%s.%zu", table, index), "config",
                         mk_arena_printf(x->arena, "\"%s\"", config));
    if (rv == 0 && named > 0)
        return mk_fault(&x->fault, MK_EINVALID,
                        "--add: another member has the role %s; choose another role, or replace "
                        "that member with --remove %s",
                        role, role);
    if (rv != 0)
        return rv;
    own = compose_put_member(&lines, role, member, config);
    if (own->operator.some)
        x->admits[x->n_admits++] = own->operator.v;
    rv = coa_text_add_row(&x->text, mk_buf_str(&lines), &x->fault);
    mk_buf_done(&lines);
    return rv;
}

static int draft_add(struct drafting *x, const char *word)
{
    const char *cut = path_exists(word) ? NULL : strchr(word, '=');
    const char *given = cut != NULL ? cut + 1 : word;
    const char *path = target_openable(target_organism_file(given));
    struct coa_coalition_file member;
    int rv = coa_file_open(&member, path, disk_loader(), &x->fault) != 0 ? MK_EINVALID : 0;

    if (rv == 0 && member.alone == NULL && member.lattice == NULL)
        rv = mk_fault(&x->fault, MK_EINVALID,
                      "--add: %s is a coalition; give the handshake of an organism or a lattice",
                      given);
    if (rv == 0)
        rv = draft_list(x,
                        cut != NULL && member.lattice == NULL
                            ? mk_arena_printf(x->arena, "%.*s", (int)(cut - word), word)
                            : member.config.instance_name.p,
                        &member, path);
    coa_coalition_file_done(&member);
    return rv;
}

static bool draft_changes_fingerprint(struct drafting *x)
{
    struct coa_coalition_file new;
    struct coa_coalition_ids before, after;
    struct mk_fault later; /* the rotation reports it */

    if (coa_coalition_file_parse(&new, "", mk_buf_bytes(&x->text), NULL, &later) != 0)
        return true;
    coa_coalition_derive(&x->old.config, &before, NULL);
    coa_coalition_derive(&new.config, &after, NULL);
    coa_coalition_file_done(&new);
    return !mk_id_eq(&before.coalition_id, &after.coalition_id);
}

static int draft_members(struct drafting *x)
{
    int rv = 0;

    if (x->old.alone != NULL || x->old.lattice != NULL)
        return mk_fault(&x->fault, MK_EINVALID,
                        "--add and --remove need a coalition as OLD; without one, each owner adds "
                        "the organism by hand, as docs/how-to/maintenance.md says");
    for (unsigned i = 0; rv == 0 && i < x->d->remove.n; i++)
        rv = draft_remove(x, x->d->remove.v[i]);
    for (unsigned i = 0; rv == 0 && i < x->d->add.n; i++)
        rv = draft_add(x, x->d->add.v[i]);
    /* As with `compose`, a member's operator may write its card and its entries. */
    for (unsigned kind = 0; rv == 0 && kind < COA_MODULE_KINDS; kind++) {
        rv = draft_edit_acl(x, coa_module_name(kind));
        rv = rv == MK_ENOTFOUND || rv == MK_EEXISTS ? 0 : rv;
    }
    if (rv == 0 && draft_changes_fingerprint(x))
        rv = draft_put_modules(x);
    return rv != 0 ? rv : draft_warn_of_retired(x);
}

/* --- writers ---------------------------------------------------------------------------------- */

/* A committee's members are admitted whatever its ACL lists. */
static int draft_check_excluded(struct drafting *x, const struct rotation_roster *r)
{
    for (size_t i = 0; i < x->n_excludes; i++) {
        if (coa_contacts_find(r->members, &x->excludes[i]) != NULL)
            return mk_fault(&x->fault, MK_EREFUSED,
                            "%s is a host of %s, and so may write; remove it first, with "
                            "`coalition host remove`",
                            rotation_host_name(x->known, &x->excludes[i], x->arena),
                            r->of->label.p);
    }
    return 0;
}

/** Makes a member's own file the one that is rotated, and the coalition the one that hears of it.
 */
static int draft_select_member(struct drafting *x, const struct coa_component *c)
{
    struct rotation_bundle *files = &x->d->files;
    const struct rotation_text *own = NULL;

    for (size_t i = 0; i < x->old.config.organisms.n; i++) {
        if (c->organism != NULL && x->old.organisms[i].organism == c->organism &&
            !x->old.config.organisms.v[i].content_hash.some)
            own = rotation_texts_find(files->texts[ROTATION_OLD], x->old.organisms[i].config);
    }
    if (own == NULL)
        return mk_fault(
            &x->fault, MK_EINVALID,
            "the coalition pins %s or lacks its file, or it is part of a lattice; write "
            "NEW yourself, and give --propose",
            c->reference.label.p);
    files->texts[ROTATION_HOME] = files->texts[ROTATION_OLD];
    files->texts[ROTATION_OLD] = files->texts[ROTATION_NEW] = (struct rotation_texts){0};
    for (unsigned set = ROTATION_OLD; set <= ROTATION_NEW; set++)
        rotation_texts_put(&files->texts[set],
                           (struct rotation_text){MK_STR("organism.toml"), own->text}, x->arena);
    mk_buf_clear(&x->text);
    mk_buf_put(&x->text, own->text.p, own->text.n);
    return 0;
}

static int draft_writers(struct drafting *x)
{
    struct coa_component c = {0};
    struct rotation_roster present = {&c.reference};
    int rv = coa_file_component(&c, &x->old, x->d->component, x->arena, &x->fault) != 0
                 ? MK_EINVALID
                 : 0;
    const char *table = c.is_module ? c.reference.label.p : "";

    if (rv == 0 && !c.is_module && x->old.alone == NULL)
        rv = draft_select_member(x, &c);
    if (rv == 0 && !c.reference.has_version0)
        rv =
            mk_fault(&x->fault, MK_EINVALID, "OLD states no committee for %s", c.reference.label.p);
    if (rv == 0)
        rv = draft_edit_writers(x, table, c.reference.label.p);
    if (rv == 0)
        rv = rotation_ask_rosters(x->loop, &present, 1, x->known, x->o->timeout_ms, x->arena,
                                  &x->fault);
    if (rv == 0 && !x->d->listed)
        rv = draft_check_excluded(x, &present);
    if (rv != 0)
        return rv;
    return c.is_module ? draft_put_modules(x) : draft_put_committee(x, table, &present);
}

/* --- an organism file as NEW ------------------------------------------------------------------ */

static int draft_find_given(struct drafting *x, struct coa_component *ret)
{
    struct coa_coalition_file new;
    int rv;

    if (x->old.alone != NULL)
        return coa_file_component(ret, &x->old, NULL, x->arena, &x->fault);
    rv = coa_file_open(&new, x->o->after, disk_loader(), &x->fault);
    if (rv == 0 && coa_file_component(ret, &x->old, MK_HEX(&new.config.organisms.v[0].stable_id),
                                      x->arena, NULL) != 0)
        rv = mk_fault(&x->fault, MK_EINVALID,
                      "the coalition does not list the organism of %s; keep the member's `name`, "
                      "or list a new member with --add",
                      x->o->after);
    coa_coalition_file_done(&new);
    return rv != 0 ? rv : draft_select_member(x, ret);
}

/* Kept data stays with the present hosts. Otherwise the hosts in NEW are part of the change. The
 * step `check` reports a committee that is silent or has retired. */
static int draft_from_given(struct drafting *x)
{
    struct coa_component c = {0};
    struct rotation_roster present = {&c.reference};
    int rv = draft_find_given(x, &c);

    mk_buf_clear(&x->text);
    mk_buf_put(&x->text, x->d->given.p, x->d->given.n);
    if (rv == 0 && c.reference.has_version0)
        rv = rotation_ask_rosters(x->loop, &present, 1, x->known, x->o->timeout_ms, x->arena,
                                  &x->fault);
    if (rv == 0 && x->o->is_draft && present.confirmed)
        rv = draft_name_first_module(x, &c);
    if (rv != 0)
        return rv;
    if (c.organism != NULL)
        x->d->former_operator = c.organism->notes.operator;
    return x->o->is_draft && present.confirmed && !present.retired
               ? draft_put_committee(x, "", &present)
               : draft_put_operator(x, "", &present);
}

/* --- the whole draft ------------------------------------------------------------------------- */

static int draft_write_new(struct drafting *x)
{
    struct rotation_bundle *files = &x->d->files;
    struct rotation_texts *new = &files->texts[ROTATION_NEW];
    int rv = coa_file_open(&x->old, rotation_bundle_path(files, ROTATION_OLD, x->arena),
                           &files->base.loader, &x->fault);

    if (rv == 0)
        rv = mk_loop_open(&x->loop, NULL, &x->fault);
    if (rv != 0)
        return rv;
    x->known = coa_file_contacts(&x->old, x->arena);
    *new = files->texts[ROTATION_OLD];
    mk_buf_put(&x->text, new->v[0].text.p, new->v[0].text.n);
    if (x->d->given.n > 0)
        rv = draft_from_given(x);
    else
        rv = x->d->add.n + x->d->remove.n > 0 ? draft_members(x) : draft_writers(x);
    if (rv == 0)
        rotation_texts_put(
            new, (struct rotation_text){new->v[0].name, mk_arena_keep(x->arena, &x->text)},
            x->arena);
    return rv;
}

int draft_make(struct rotate_draft *d, const struct rotation_options *o)
{
    struct drafting x = {d, o, &d->arena};
    int rv;

    d->files = rotation_bundle_of(o->folder);
    rv = rotation_texts_gather(&d->files.texts[ROTATION_OLD], target_openable(o->before),
                               disk_loader(), &d->arena, &x.fault) != 0
             ? MK_EINVALID
             : 0;
    if (rv == 0 && draft_writes_new(d))
        rv = draft_write_new(&x);
    mk_buf_done(&x.text);
    coa_coalition_file_done(&x.old);
    mk_loop_free(x.loop);
    return complain_of(rv, &x.fault);
}
