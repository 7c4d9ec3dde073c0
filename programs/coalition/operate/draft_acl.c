/* draft_acl.c - edits an ACL in the draft of a rotation (drafting.h). */
#include "drafting.h"
#include "program.h"

#include "rotation/placeholder.h"
#include "toml_out.h"

#include <coalition/changes.h>
#include <internal/contacts.h>
#include <internal/toml.h>
#include <mosaik/text.h>

#include <string.h>

static size_t draft_index_of(const json_t *list, const struct mk_peer *peer)
{
    struct mk_peer listed;
    size_t i = 0;

    while (i < json_array_size(list) &&
           !(mk_peer_unhex(&listed, mk_str_of(json_string_value(json_array_get(list, i)))) == 0 &&
             mk_peer_eq(&listed, peer)))
        i++;
    return i;
}

int draft_read_peer(struct mk_peer *ret, struct coa_contacts known, const char *word,
                    struct mk_fault *reterr)
{
    const struct mk_str trimmed = mk_str_trim(mk_str_of(word));
    const struct coa_contact *named = coa_contacts_named(known, trimmed);
    struct coa_contact contact;

    if (named == NULL && coa_contact_parse(&contact, mk_str_of(word), NULL) == 0)
        named = &contact;
    if (named != NULL)
        *ret = named->peer;
    else if (strcmp(word, "all") == 0)
        return mk_fault(
            reterr, MK_EINVALID,
            "all is not a peer id; to let everybody read and write, run `coalition rotate NODE "
            "--component NAME --admit all --key KEY -o DIR`, and name no other key");
    else if (mk_peer_unhex(ret, trimmed) != 0)
        return mk_fault(reterr, MK_EINVALID,
                        "%s is not a peer id; its owner gets those 64 hex digits from `coalition "
                        "key show FILE`",
                        word);
    return 0;
}

/** Removes the list's placeholder, and returns the next one. */
static struct mk_peer draft_take_placeholder(json_t *list)
{
    struct mk_peer last = {{0}}, peer;

    for (size_t i = json_array_size(list); i-- > 0;) {
        if (mk_peer_unhex(&peer, mk_str_of(json_string_value(json_array_get(list, i)))) != 0 ||
            !rotation_is_placeholder(&peer))
            continue;
        if (mk_peer_cmp(&peer, &last) > 0)
            last = peer;
        json_array_remove(list, i);
    }
    return rotation_next_placeholder(&last);
}

static bool draft_edit_list(struct drafting *x, json_t *list)
{
    bool grows = false, shrinks = x->renews;

    for (size_t i = 0; i < x->n_admits; i++) {
        if (draft_index_of(list, &x->admits[i]) == json_array_size(list))
            grows |= json_array_append_new(list, json_string(MK_HEX(&x->admits[i]))) == 0;
    }
    for (size_t i = 0; i < x->n_excludes; i++)
        shrinks |= json_array_remove(list, draft_index_of(list, &x->excludes[i])) == 0;
    if (shrinks || x->d->listed) {
        const struct mk_peer next = draft_take_placeholder(list);

        if (!x->d->listed || json_array_size(list) == 0)
            json_array_append_new(list, json_string(MK_HEX(&next)));
    }
    return grows || shrinks || x->d->listed;
}

static const char *draft_list_text(struct drafting *x, const json_t *list)
{
    struct mk_buf text = {0};

    for (size_t i = 0; i < json_array_size(list); i++)
        coa_toml_put(&text, "%s\"%s\"", i == 0 ? "[" : ", ",
                     json_string_value(json_array_get(list, i)));
    mk_buf_put_u8(&text, ']');
    return mk_arena_keep(x->arena, &text).p;
}

int draft_edit_acl(struct drafting *x, const char *table)
{
    json_t *root = coa_toml_to_json("", mk_buf_bytes(&x->text), &x->fault), *clause;
    const json_t *acl =
        json_object_get(table[0] != '\0' ? json_object_get(root, table) : root, "acl");
    int rv = 0, unchanged = MK_ENOTFOUND;
    size_t i;

    json_array_foreach(acl, i, clause)
    {
        json_t *list = json_object_get(clause, "peers");

        if (list != NULL && unchanged != 0)
            unchanged = MK_EEXISTS;
        if (rv != 0 || list == NULL || strcmp(text_at(clause, "require"), "peers") != 0 ||
            !draft_edit_list(x, list))
            continue;
        unchanged = 0;
        rv = draft_set(x, table, mk_arena_printf(x->arena, "acl.%zu.peers", i),
                       draft_list_text(x, list));
        if (rv == 0 && x->d->listed)
            rv = draft_set(x, table, mk_arena_printf(x->arena, "acl.%zu.require", i), "\"listed\"");
    }
    json_decref(root);
    return rv != 0 ? rv : unchanged;
}

/* NOLINTNEXTLINE(misc-no-recursion): the file's reader has bounded the depth */
static void draft_put_inline(struct mk_buf *out, json_t *value)
{
    const char *key, *separator = "";
    json_t *item;
    size_t i;

    if (json_is_object(value)) {
        mk_buf_put_str(out, "{ ");
        json_object_foreach(value, key, item)
        {
            mk_buf_printf(out, "%s%s = ", separator, key);
            draft_put_inline(out, item);
            separator = ", ";
        }
        mk_buf_put_str(out, " }");
    } else if (json_is_array(value)) {
        mk_buf_put_u8(out, '[');
        json_array_foreach(value, i, item)
        {
            mk_buf_put_str(out, i > 0 ? ", " : "");
            draft_put_inline(out, item);
        }
        mk_buf_put_u8(out, ']');
    } else if (json_is_string(value)) {
        coa_toml_put(out, "\"%s\"", json_string_value(value));
    } else {
        mk_buf_printf(out, "%.15g", json_number_value(value));
    }
}

/* A retired file cannot return, so going back to an earlier map needs another difference. */
static void draft_renew_placeholder(json_t *acl)
{
    for (size_t i = 0; i < json_array_size(acl); i++) {
        json_t *list = json_object_get(json_array_get(acl, i), "peers");

        if (list != NULL) {
            const struct mk_peer next = draft_take_placeholder(list);

            json_array_append_new(list, json_string(MK_HEX(&next)));
        }
    }
}

/** Gives an organism's ACL the clause `map`, in place of any that it has. MK_EEXISTS: no change. */
static int draft_admit_map(struct drafting *x)
{
    json_t *root = coa_toml_to_json("", mk_buf_bytes(&x->text), &x->fault), *clause;
    json_t *acl = json_array();
    const char *replaced = NULL;
    struct mk_buf text = {0};
    int rv = 0;
    size_t i;

    json_array_foreach(json_object_get(root, "acl"), i, clause)
    {
        if (strcmp(text_at(clause, "require"), "map") != 0)
            json_array_append(acl, clause);
        else if (strcmp(text_at(clause, "name"), x->d->map) == 0)
            rv = MK_EEXISTS;
        else
            replaced = shown_at(clause, "name");
    }
    if (rv == 0 && replaced != NULL) {
        complain(STATUS_DONE,
                 "warning: an ACL admits only one map, so the keys that are only in %s will be "
                 "refused; to undo that, rotate with --admit-map %s",
                 replaced, replaced);
        draft_renew_placeholder(acl);
    }
    json_array_append_new(acl, json_pack("{s:s, s:s}", "require", "map", "name", x->d->map));
    draft_put_inline(&text, acl);
    if (rv == 0)
        rv = draft_set(x, "", "acl", mk_buf_text(&text));
    mk_buf_done(&text);
    json_decref(acl);
    json_decref(root);
    return rv;
}

/** Removes the clauses that name writers, and `readers`, which would admit the same keys. Any other
 * is a decision that the option does not undo. */
static int draft_admit_all(struct drafting *x, const char *table, const char *name)
{
    json_t *root = coa_toml_to_json("", mk_buf_bytes(&x->text), &x->fault);
    const json_t *acl =
        json_object_get(table[0] != '\0' ? json_object_get(root, table) : root, "acl");
    size_t i = json_array_size(acl);
    int rv =
        i > 0 ? 0 : mk_fault(&x->fault, MK_EREFUSED, "everybody may write to %s already", name);

    while (rv == 0 && i-- > 0) {
        const char *kind = text_at(json_array_get(acl, i), "require");

        if (strcmp(kind, "peers") != 0 && strcmp(kind, "listed") != 0 && strcmp(kind, "map") != 0 &&
            strcmp(kind, "readers") != 0)
            rv = mk_fault(&x->fault, MK_EINVALID,
                          "the ACL of %s has the clause `%s`, which --admit all does not remove; "
                          "copy the file, edit `acl` in the copy, and run `coalition rotate OLD "
                          "NEW --propose --key KEY -o DIR`",
                          name, kind);
        else if (table[0] == '\0') /* the clauses may be written as [[acl]] */
            rv = coa_text_remove_row(&x->text, "acl", i, &x->fault);
    }
    json_decref(root);
    if (rv == 0)
        rv = draft_set(x, table, "acl", "[]");
    return rv != 0 ? rv : draft_set(x, table, "public", "\"write\"");
}

int draft_edit_writers(struct drafting *x, const char *table, const char *name)
{
    const struct rotate_draft *d = x->d;
    int rv = 0;

    if (draft_admits_all(d))
        return draft_admit_all(x, table, name);
    for (; rv == 0 && x->n_admits < d->admit.n; x->n_admits++)
        rv = draft_read_peer(&x->admits[x->n_admits], x->known, d->admit.v[x->n_admits], &x->fault);
    for (; rv == 0 && x->n_excludes < d->exclude.n; x->n_excludes++)
        rv = draft_read_peer(&x->excludes[x->n_excludes], x->known, d->exclude.v[x->n_excludes],
                             &x->fault);
    if (rv == 0)
        rv = draft_edit_acl(x, table);
    if (d->map != NULL && (table[0] != '\0' || !mk_utf8_valid(d->map, strlen(d->map))))
        return mk_fault(&x->fault, MK_EINVALID, "--admit-map needs the name of an organism's map");
    if (d->map != NULL && (rv == 0 || rv == MK_ENOTFOUND || rv == MK_EEXISTS))
        rv = draft_admit_map(x);
    if (rv == MK_ENOTFOUND)
        return mk_fault(&x->fault, MK_EINVALID,
                        "the ACL of %s has no list of peers; for other clauses, write NEW yourself "
                        "and give --propose",
                        name);
    return rv == MK_EEXISTS
               ? mk_fault(&x->fault, MK_EREFUSED, "the ACL of %s is like that already", name)
               : rv;
}
