/* cmd_verify.c - `coalition verify`: the integrator's checks before relying on a file.
 *
 * Fingerprint round trip: what the operator published against what the file gives.
 * Anchors: the same for operators and first rosters, which the fingerprint does not
 * cover. Members: each operator's own handshake against what the coalition says of
 * its member. Nothing here proves who wrote what; it finds copies that drifted. */
#include "program.h"
#include "target.h"
#include "verify_keys.h"

#include <internal/pin.h>

#include <stdio.h>
#include <string.h>

#define MEMBER_FILES_MAX 1024u

struct verify_input {
    const char *file;
    struct mk_id published;
    struct mk_id anchors;
    bool has_anchors;
    const char *members[MEMBER_FILES_MAX];
    unsigned n_members;
    bool json;
};

struct check {
    const struct coa_coalition_file *f;
    json_t *differences;
};

static void verify_take_id(struct mk_id *ret, const char *what, const char *arg)
{
    if (mk_id_unhex(ret, mk_str_of(arg)) != 0)
        wrong_usage("%s is \"%s\"; it must be exactly 64 hex digits, without 0x", what, arg);
}

static void verify_parse(struct verify_input *in, int argc, char **argv)
{
    const char *anchors = NULL;
    const struct cli_option options[] = {
        {"member", 'm', "FILE",
         "The handshake JSON or organism file that a member's operator published; more FILEs may "
         "follow",
         .text = in->members, .count = &in->n_members, .max = MEMBER_FILES_MAX},
        {"anchors", 'a', "HEX", "The published anchors digest", .given = &in->has_anchors,
         .text = &anchors},
        {0},
    };
    const struct syntax syntax = {
        .usage = "FILE HEX",
        .options = options,
        .json = JSON_ONE,
        .least = 2,
        .most = WORDS_ANY,
    };
    struct words w;

    parse_command(&w, &syntax, argc, argv);
    in->file = w.v[0];
    in->json = w.json;
    verify_take_id(&in->published, "HEX", w.v[1]);
    if (anchors != NULL)
        verify_take_id(&in->anchors, "--anchors", anchors);
    if (in->n_members == 0)
        expect_words(&w, 2, 2, syntax.usage);
    for (unsigned i = 2; i < w.n; i++)
        option_store(&options[0], w.v[i]); /* further files of --member */
}

static void verify_differ(struct check *c, const char *path, json_t *published, json_t *computed)
{
    json_array_append_new(c->differences, json_pack("{s:s, s:o, s:o}", "path", path, "published",
                                                    published, "computed", computed));
}

static bool verify_compare(struct check *c, const char *path, const struct mk_id *published,
                           const struct mk_id *computed)
{
    if (mk_id_eq(published, computed))
        return true;
    verify_differ(c, path, json_id(published), json_id(computed));
    return false;
}

/* --- members ------------------------------------------------------------------------- */

/* What a member's operator says of it. */
struct statement {
    struct mk_id stable_id;
    struct mk_opt_id content_hash;
    bool lattice;
    char name[MK_NAME_MAX + 1]; /* "" when not stated */
    json_t *keys;               /* owned */
};

static int verify_read_handshake(struct statement *ret, const char *path, struct mk_bytes bytes)
{
    json_error_t where;
    json_t *o = json_loadb((const char *)bytes.p, bytes.n, JSON_REJECT_DUPLICATES, &where);
    int status = 0;

    if (o == NULL) {
        status = complain(STATUS_USAGE,
                          "%s:%d:%d: not JSON: %s; a member's handshake is JSON or "
                          "an organism file",
                          path, where.line, where.column, where.text);
    } else if (mk_id_unhex(&ret->stable_id, mk_str_of(text_at(o, "stable_id"))) != 0) {
        status = complain(STATUS_USAGE,
                          "%s:1:1: no stable_id of 64 hex digits; a handshake states "
                          "its stable_id",
                          path);
    } else {
        ret->content_hash.some =
            mk_id_unhex(&ret->content_hash.v, mk_str_of(text_at(o, "content_hash"))) == 0;
        ret->lattice = strcmp(text_at(o, "kind"), "lattice") == 0;
        snprintf(ret->name, sizeof ret->name, "%s", text_at(o, "name"));
    }
    ret->keys = o;
    return status;
}

static int verify_read_organism(struct statement *ret, const char *path, struct mk_bytes bytes)
{
    struct coa_organism_file f;
    struct coa_organism_ids ids;
    struct mk_fault fault;

    if (coa_organism_file_read(&f, path, bytes, disk_loader(), &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    coa_organism_file_ids(&f, &ids);
    ret->stable_id = ids.stable_id;
    ret->keys = verify_keys_of(f.notes);
    ret->content_hash = (struct mk_opt_id){true, ids.content_hash};
    snprintf(ret->name, sizeof ret->name, "%s", f.config.name.p);
    coa_organism_file_done(&f);
    return 0;
}

static int verify_read_statement(struct statement *ret, const char *path)
{
    struct mk_buf bytes = {0};
    struct mk_fault fault;
    int status;

    *ret = (struct statement){0};
    if (read_file(path, &bytes, &fault) != 0)
        status = complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    else if (mk_str_starts(mk_str_trim(mk_buf_str(&bytes)), "{"))
        status = verify_read_handshake(ret, path, mk_buf_bytes(&bytes));
    else
        status = verify_read_organism(ret, path, mk_buf_bytes(&bytes));
    mk_buf_done(&bytes);
    return status;
}

static void verify_check_entry(struct check *c, const char *list, size_t i,
                               const struct statement *s, const struct mk_opt_id *pin,
                               const struct coa_notes *notes)
{
    char path[64];

    snprintf(path, sizeof path, "%s[%zu]", list, i);
    if (!c->f->serialised)
        verify_keys(c->differences, path, &notes[i], s->keys);
    if (!pin->some || !s->content_hash.some)
        return;
    snprintf(path, sizeof path, "%s[%zu].content_hash", list, i);
    verify_compare(c, path, &s->content_hash.v, &pin->v);
}

/* The member that the statement is about: by its stable id, else a lattice by its name. */
static void verify_check_member(struct check *c, const char *file, const struct statement *s)
{
    const struct coa_coalition_config *config = &c->f->config;
    char path[512];

    for (size_t i = 0; i < config->lattices.n; i++) {
        const struct coa_lattice_ref *l = &config->lattices.v[i];

        if (mk_id_eq(&l->stable_id, &s->stable_id)) {
            verify_check_entry(c, "lattices", i, s, &l->content_hash, c->f->lattices);
            return;
        }
    }
    for (size_t i = 0; i < config->organisms.n; i++) {
        const struct coa_organism_ref *o = &config->organisms.v[i];

        if (mk_id_eq(&o->stable_id, &s->stable_id)) {
            verify_check_entry(c, "organisms", i, s, &o->content_hash, c->f->organisms);
            return;
        }
    }
    for (size_t i = 0; i < config->lattices.n; i++) {
        if (s->lattice && mk_str_is(config->lattices.v[i].name, s->name)) {
            snprintf(path, sizeof path, "lattices[%zu].stable_id", i);
            verify_differ(c, path, json_id(&s->stable_id),
                          json_id(&config->lattices.v[i].stable_id));
            return;
        }
    }
    snprintf(path, sizeof path, "member %s", file);
    verify_differ(c, path, json_id(&s->stable_id), json_null());
}

/* --- all of it --------------------------------------------------------------------------- */

static const char *verify_check_anchors(struct check *c, const struct verify_input *in,
                                        const struct coa_coalition_ids *ids)
{
    struct mk_id computed;

    if (!in->has_anchors || c->f->serialised)
        return "unchecked";
    computed = coa_file_anchors_digest(c->f, ids, NULL);
    return verify_compare(c, "anchors_digest", &in->anchors, &computed) ? "ok" : "differ";
}

static void verify_print_text(const struct check *c, const char *anchors)
{
    size_t others = strcmp(anchors, "differ") == 0 ? 1 : 0; /* the anchors are said beside */
    size_t i;
    json_t *d;

    printf("fingerprint and members: %s\nanchors: %s\n",
           json_array_size(c->differences) == others ? "ok" : "differ", anchors);
    json_array_foreach(c->differences, i, d)
    {
        const char *computed = json_string_value(json_object_get(d, "computed"));

        printf("%s\n  published %s\n  computed  %s\n",
               json_string_value(json_object_get(d, "path")),
               json_string_value(json_object_get(d, "published")),
               computed != NULL ? computed : "(no such member in the coalition)");
    }
}

int cmd_verify(int argc, char **argv)
{
    struct verify_input in = {0};
    struct coa_coalition_file f;
    struct coa_coalition_ids ids;
    struct check c = {.f = &f, .differences = json_array()};
    const char *anchors;
    bool ok;
    int status;

    verify_parse(&in, argc, argv);
    status = load_coalition(&f, target_file(in.file));
    if (status != 0) {
        json_decref(c.differences);
        return status;
    }
    coa_coalition_derive(&f.config, &ids, NULL);
    verify_compare(&c, "coalition_id", &in.published, &ids.coalition_id);
    anchors = verify_check_anchors(&c, &in, &ids);
    for (unsigned i = 0; i < in.n_members && status == 0; i++) {
        struct statement s;

        status = verify_read_statement(&s, in.members[i]);
        if (status == 0)
            verify_check_member(&c, in.members[i], &s);
        json_decref(s.keys);
    }
    ok = json_array_size(c.differences) == 0;
    if (status == 0 && in.json)
        print_json_warned(json_pack("{s:b, s:s, s:O}", "ok", ok, "anchors", anchors, "differences",
                                    c.differences));
    else if (status == 0)
        verify_print_text(&c, anchors);
    if (status == 0 && coa_file_has_pin(&f, &in.published))
        complain(STATUS_DONE, "that is the file's pin, which `--expect` "
                              "takes; verify needs the coalition's fingerprint");
    json_decref(c.differences);
    coa_coalition_file_done(&f);
    return status != 0 ? status : ok ? STATUS_DONE : STATUS_CHECK;
}
