/* neutral.c - the neutral form of an organism file (docs/reference/calls.md#the-neutral-form).
 *
 * It is one comment line, because released readers refuse unknown keys, and because it then stays
 * with the file wherever that is copied. `check` ties it to the [content] that it was made from, so
 * that an edit is noticed. It proves nothing: the content is verified by the deployment id, and
 * surfaces by their ids.
 *
 * The defaults of calls are in a line of their own just above it. Released clients hash the whole
 * form into the client fingerprint, so a further key there would change the pins that exist. */
#include "coalition/neutral.h"

#include "codec/rules.h"
#include "coalition/toml.h"

#include <internal/about.h>
#include <internal/calls.h>
#include <internal/interfaces.h>
#include <internal/code_key.h>
#include <mosaik/text.h>

#include <string.h>

#define MARK COA_NEUTRAL_PREFIX "form: "
#define MARK_DEFAULTS COA_NEUTRAL_PREFIX "defaults: "
#define MARK_CONTENT COA_NEUTRAL_PREFIX "content: "
#define NEUTRAL_MAX (1u << 20)    /* bytes of the line */
#define NEUTRAL_LAYOUT_MAX 65536u /* as in [[surface]] */

const struct coa_service *coa_organism_interface(const struct coa_organism_file *f)
{
    if (f == NULL)
        return NULL;
    return f->service != NULL ? f->service : f->published;
}

struct coa_calls coa_organism_calls(const struct coa_organism_file *f, struct mk_arena *a)
{
    if (f != NULL && f->published != NULL)
        return ((const struct neutral *)f->published)->calls;
    return coa_service_calls(coa_organism_interface(f), a);
}

void coa_neutral_lend(struct coa_organism_file *f, const struct coa_service *s)
{
    const struct neutral n = {
        {.type = s->type, .specs = s->specs, .n_specs = s->n_specs, .about = s->about},
        coa_service_calls(s, &f->arena)};

    f->published = mk_arena_copy(&f->arena, &n, sizeof n);
    f->content_type = (struct mk_str){0};
}

/* The last such line, after its mark; p NULL: there is none. */
static struct mk_str neutral_find_mark(struct mk_str text, const char *mark)
{
    struct mk_str found = {0};

    while (text.n > 0) {
        struct mk_str line = mk_str_cut(&text, '\n');

        if (mk_str_skip(&line, mark))
            found = line;
    }
    return found;
}

static struct mk_str neutral_find(struct mk_str text)
{
    return neutral_find_mark(text, MARK);
}

/* The line before `line`, which is a result of neutral_find(), after its mark; p NULL: it has
 * another beginning. */
static struct mk_str neutral_find_defaults(struct mk_str text, struct mk_str line)
{
    struct mk_str before = {text.p, line.p != NULL ? (size_t)(line.p - text.p) - strlen(MARK) : 0};
    struct mk_str last = {0};

    while (before.n > 0)
        last = mk_str_cut(&before, '\n');
    return last.n > 0 && mk_str_skip(&last, MARK_DEFAULTS) ? last : (struct mk_str){0};
}

static const char *neutral_call_key(const json_t *call, struct mk_arena *a)
{
    const char *kind = json_string_value(json_object_get(call, "kind"));
    const char *name = json_string_value(json_object_get(call, "name"));

    return mk_arena_printf(a, "%s %s", kind != NULL ? kind : "", name != NULL ? name : "");
}

/* Published files hold a hash of this text, so it must never change. */
/* NOLINTNEXTLINE(misc-no-recursion): coa_toml_scan() has bounded the depth */
static void neutral_put_tree(struct mk_buf *out, const struct coa_tree *t)
{
    mk_encode(out, &mk_text_type, &t->key);
    switch (t->kind) {
    case TOML_TABLE:
    case TOML_ARRAY:
        mk_put_varint(out, t->n);
        for (size_t i = 0; i < t->n; i++)
            neutral_put_tree(out, &t->children[i]);
        break;
    case TOML_TEXT:
        mk_encode(out, &mk_text_type, &t->text);
        break;
    case TOML_INTEGER:
    case TOML_DATE:
        mk_encode(out, &mk_i64_type, &t->integer);
        break;
    case TOML_FLOAT:
        mk_encode(out, &mk_f64_type, &t->real);
        break;
    case TOML_BOOL:
        mk_buf_put_u8(out, t->flag);
        break;
    case TOML_NULL:
        break;
    }
}

/* The text is parsed again, since reading a content changes its tree. */
static struct mk_id neutral_check(struct mk_bytes text, struct mk_bytes content)
{
    struct mk_arena arena = {0};
    struct mk_buf both = {0};
    struct mk_fault ignored;
    struct coa_tree root;
    struct mk_id check;

    mk_encode(&both, &mk_blob_type, &content);
    if (coa_toml_parse(&root, "", text, &arena, &ignored) == 0 &&
        coa_tree_at(&root, "content") != NULL)
        neutral_put_tree(&both, coa_tree_at(&root, "content"));
    check = mk_hash(mk_buf_bytes(&both));
    mk_buf_done(&both);
    mk_arena_done(&arena);
    return check;
}

/* --- writing ---------------------------------------------------------------------------------- */

json_t *coa_neutral_grown(const struct coa_surface *s)
{
    return s->grown.n > 0 && !mk_str_eq(s->grown, s->layout) ? json_text(s->grown) : NULL;
}

static json_t *neutral_form(const struct coa_organism_file *f, struct mk_bytes text)
{
    const struct coa_service *service = coa_organism_interface(f);
    const struct mk_id check = neutral_check(text, f->config.content);
    json_t *surfaces = json_array(), *form;
    struct mk_arena arena = {0};

    for (size_t i = 0; i < f->surfaces.n - f->n_declared; i++) {
        const struct coa_surface *s = &f->surfaces.v[i];
        const enum mk_closure closure = coa_service_closure(service, s->name);

        json_array_append_new(
            surfaces, json_pack("{s:o,s:o,s:o,s:o*,s:s*,s:s*}", "kind", json_text(s->kind), "name",
                                json_text(s->name), "layout", json_text(s->layout), "grown",
                                coa_neutral_grown(s), "closed",
                                closure == MK_OPEN     ? NULL
                                : closure == MK_CLOSED ? "all"
                                                       : "own_key",
                                "about", coa_about_part(service, "surface", s->name, &arena)));
    }
    form = json_pack("{s:o,s:o,s:o,s:o,s:s*}", "content",
                     json_hex(f->config.content.p, f->config.content.n), "check", json_id(&check),
                     "surfaces", surfaces, "calls", coa_calls_json(coa_organism_calls(f, &arena)),
                     "about", coa_about_line(coa_about_own(service), &arena));
    mk_arena_done(&arena);
    return form;
}

static void neutral_drop_descriptions(json_t *form)
{
    const json_t *lists[] = {json_object_get(form, "surfaces"), json_object_get(form, "calls")};

    json_object_del(form, "about");
    for (size_t k = 0; k < MK_COUNT(lists); k++) {
        for (size_t i = 0; i < json_array_size(lists[k]); i++)
            json_object_del(json_array_get(lists[k], i), "about");
    }
}

static void neutral_put_line(struct mk_buf *out, const json_t *form)
{
    mk_buf_put_str(out, MARK);
    mk_json_dump(out, form, JSON_COMPACT | JSON_ENSURE_ASCII);
    mk_buf_put_u8(out, '\n');
}

/* Takes them out of the form, and appends their line if there are any. */
static void neutral_move_defaults(struct mk_buf *out, json_t *io_form)
{
    const json_t *calls = json_object_get(io_form, "calls");
    struct mk_arena arena = {0};
    json_t *all = json_object();

    for (size_t i = 0; i < json_array_size(calls); i++) {
        json_t *call = json_array_get(calls, i);

        if (json_object_get(call, "defaults") != NULL)
            json_object_set(all, neutral_call_key(call, &arena), json_object_get(call, "defaults"));
        json_object_del(call, "defaults");
        json_object_del(call, "defaults_unpinned");
    }
    if (json_object_size(all) > 0) {
        mk_buf_put_str(out, MARK_DEFAULTS);
        mk_json_dump(out, all, JSON_COMPACT | JSON_ENSURE_ASCII);
        mk_buf_put_u8(out, '\n');
    }
    json_decref(all);
    mk_arena_done(&arena);
}

/* The length without a neutral form at the end. An earlier one might be inside a string, so it
 * stays; readers take the last. */
static size_t neutral_kept_length(struct mk_str text)
{
    const struct mk_str old = mk_str_trim(neutral_find(text)), whole = mk_str_trim(text);

    if (old.n == 0 || old.p + old.n != whole.p + whole.n || old.p[old.n - 1] != '}')
        return text.n;
    return (size_t)(neutral_find(text).p - text.p) - strlen(MARK);
}

/* The same, also without that form's defaults. */
static size_t neutral_own_length(struct mk_str text)
{
    const struct mk_str defaults = neutral_find_defaults(text, neutral_find(text));
    const size_t kept = neutral_kept_length(text);

    return kept < text.n && defaults.p != NULL
               ? (size_t)(defaults.p - text.p) - strlen(MARK_DEFAULTS)
               : kept;
}

void coa_neutral_put(struct mk_buf *io_text, const struct coa_organism_file *f, size_t most)
{
    const size_t kept = neutral_own_length(mk_buf_str(io_text));
    const size_t room = kept < most ? mk_min(most - kept, NEUTRAL_MAX) : 0;
    struct mk_buf line = {0};
    size_t start;
    json_t *form;

    if (f->content != NULL ? f->service->derive != NULL
                           : f->published == NULL || !coa_code_of(NULL, f->config.content))
        return;
    if (kept > 0 && io_text->p[kept - 1] != '\n')
        mk_buf_put_u8(&line, '\n');
    form = neutral_form(f, mk_buf_bytes(io_text));
    neutral_move_defaults(&line, form);
    start = line.n;
    neutral_put_line(&line, form);
    if (line.n > room) { /* clients can do without descriptions, but not without layouts */
        line.n = start;
        neutral_drop_descriptions(form);
        neutral_put_line(&line, form);
    }
    json_decref(form);
    if (line.n <= room) {
        io_text->n = kept;
        mk_buf_put(io_text, line.p, line.n);
    }
    mk_buf_done(&line);
}

void coa_neutral_put_content(struct mk_buf *io_text, const struct coa_organism_file *f, size_t most)
{
    const struct mk_str old = neutral_find_mark(mk_buf_str(io_text), MARK_CONTENT);
    struct mk_arena arena = {0};
    struct coa_organism_ids ids;
    const char *line;

    if (f->content == NULL || f->service->derive == NULL)
        return;
    coa_organism_file_ids(f, &ids);
    line = mk_arena_printf(&arena, "%s %s", MK_HEX(&ids.organism_id),
                           mk_arena_hex(&arena, f->config.content.p, f->config.content.n));
    if (!mk_str_is(mk_str_trim(old), line) &&
        io_text->n + sizeof MARK_CONTENT + strlen(line) < most)
        mk_buf_printf(io_text, "%s" MARK_CONTENT "%s\n",
                      io_text->p[io_text->n - 1] != '\n' ? "\n" : "", line);
    mk_arena_done(&arena);
}

void coa_neutral_drop_descriptions(struct mk_buf *io_text)
{
    const size_t kept = neutral_kept_length(mk_buf_str(io_text));
    const struct mk_str line = neutral_find(mk_buf_str(io_text));
    json_t *form = kept < io_text->n ? json_loadb(line.p, line.n, 0, NULL) : NULL;

    if (form != NULL && strstr(mk_buf_text(io_text) + kept, "\"about\":") != NULL) {
        io_text->n = kept;
        neutral_drop_descriptions(form);
        neutral_put_line(io_text, form);
    }
    json_decref(form);
}

/* A form that is not JSON counts as none, since no reader uses it. */
struct mk_id coa_neutral_digest(const struct coa_organism_file *f)
{
    const struct mk_str line = neutral_find(mk_bytes_str(f->text));
    json_t *form = line.n > 0 ? json_loadb(line.p, line.n, JSON_REJECT_DUPLICATES, NULL) : NULL;
    struct mk_buf bare = {0};
    struct mk_id digest;

    if (form != NULL) {
        neutral_drop_descriptions(form);
        neutral_put_line(&bare, form);
    }
    digest = neutral_check(f->text, mk_buf_bytes(&bare));
    mk_buf_done(&bare);
    json_decref(form);
    return digest;
}

struct mk_str coa_neutral_defaults(const struct coa_organism_file *f)
{
    return neutral_find_defaults(mk_bytes_str(f->text), neutral_find(mk_bytes_str(f->text)));
}

void coa_neutral_unpin_defaults(const struct coa_organism_file *f)
{
    const struct coa_calls calls = f->published != NULL
                                       ? ((const struct neutral *)f->published)->calls
                                       : (struct coa_calls){0};

    for (size_t i = 0; i < calls.n; i++) /* they are in the file's own arena */
        ((struct coa_call *)calls.v)[i].defaults_unpinned = true;
}

/* --- reading; unknown keys are ignored, so that later releases can add some ------------------- */

static struct mk_str neutral_text(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));

    return mk_str_of(text != NULL ? text : "");
}

static bool neutral_read_surface(struct mk_surface_spec *ret, const json_t *o, bool foreign,
                                 struct mk_arena *a)
{
    struct coa_surface s = {neutral_text(o, "kind"), neutral_text(o, "name"),
                            neutral_text(o, "layout"), neutral_text(o, "grown")};

    if (s.grown.n > NEUTRAL_LAYOUT_MAX || (s.grown.n == 0 && foreign))
        s.grown = s.layout;
    return s.name.n <= MK_NAME_MAX && mk_text_rule(&mk_name_type, s.name) == NULL &&
           s.layout.n <= NEUTRAL_LAYOUT_MAX && coa_surface_spec(ret, &s, a, NULL) == 0 &&
           (ret->key != NULL) == (mk_surface_is_map(ret->kind) || ret->kind == MK_SURFACE_QUEUE);
}

/* A surface of a kind or layout that this build does not know is left out. */
static void neutral_read_surfaces(struct coa_service *io, const json_t *list, bool foreign,
                                  struct mk_arena *a)
{
    const size_t n = mk_min(json_array_size(list), MK_SURFACES_MAX);
    struct mk_surface_spec *specs = mk_arena_take(a, (n + 1) * sizeof *specs);
    struct mk_buf about = {0};

    mk_buf_put_str(&about, io->about != NULL ? io->about : "");
    for (size_t i = 0; i < n; i++) {
        bool usable =
            neutral_read_surface(&specs[io->n_specs], json_array_get(list, i), foreign, a);
        const struct mk_str closed = neutral_text(json_array_get(list, i), "closed");

        specs[io->n_specs].closed = closed.n == 0                  ? MK_OPEN
                                    : mk_str_is(closed, "own_key") ? MK_CLOSED_OWN_KEY
                                                                   : MK_CLOSED;
        for (unsigned k = 0; usable && k < io->n_specs; k++)
            usable = strcmp(specs[k].name, specs[io->n_specs].name) != 0;
        if (usable)
            coa_about_put(&about, "surface", specs[io->n_specs].name,
                          coa_about_line(neutral_text(json_array_get(list, i), "about"), a));
        io->n_specs += usable;
    }
    io->specs = specs;
    io->about = mk_arena_keep(a, &about).p;
}

/* Only the line counts, since the full fingerprint covers nothing else. False: it is damaged. */
static bool neutral_read_defaults(const json_t *io_calls, struct mk_str line, struct mk_arena *a)
{
    json_t *all = line.n > 0 && line.n <= NEUTRAL_MAX
                      ? json_loadb(line.p, line.n, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, NULL)
                      : NULL;
    const bool is_whole = line.p == NULL || json_is_object(all);

    for (size_t i = 0; i < json_array_size(io_calls); i++) {
        json_t *call = json_array_get(io_calls, i);

        json_object_del(call, "defaults");
        json_object_set(call, "defaults", json_object_get(all, neutral_call_key(call, a)));
    }
    json_decref(all);
    return is_whole;
}

static int neutral_read(struct coa_organism_file *f, const json_t *form, bool foreign,
                        struct mk_fault *reterr)
{
    const struct mk_str hex = neutral_text(form, "content");
    uint8_t *content = mk_arena_take(&f->arena, hex.n / 2 + 1);
    struct neutral *n = mk_arena_take(&f->arena, sizeof *n);
    struct mk_id check;

    if (form == NULL || mk_unhex(content, hex.n / 2, hex.p, hex.n) != 0 ||
        !neutral_read_defaults(json_object_get(form, "calls"), coa_neutral_defaults(f), &f->arena))
        return mk_fault(reterr, MK_EMALFORMED, "is damaged");
    check = neutral_check(f->text, MK_BYTES(content, hex.n / 2));
    if (!mk_str_is(neutral_text(form, "check"), MK_HEX(&check)))
        return mk_fault(reterr, MK_EMALFORMED, "does not match [content]");
    n->service.type = f->content_type.p;
    n->service.about = coa_about_line(neutral_text(form, "about"), &f->arena);
    neutral_read_surfaces(&n->service, json_object_get(form, "surfaces"), foreign, &f->arena);
    n->calls = coa_calls_parse(json_object_get(form, "calls"), &f->arena);
    f->config.content = MK_BYTES(content, hex.n / 2);
    f->published = &n->service;
    f->service = NULL;
    f->content = NULL;
    f->content_type = (struct mk_str){0}; /* callers take it as a promise of f->content */
    return 0;
}

int coa_neutral_take(struct coa_organism_file *f, bool foreign, struct mk_fault *reterr)
{
    const struct mk_str line = neutral_find(mk_bytes_str(f->text));
    json_t *form;
    int rv;

    if (line.p == NULL)
        return MK_ENOTFOUND;
    if (line.n > NEUTRAL_MAX)
        return mk_fault(reterr, MK_EMALFORMED, "is larger than 1 MiB");
    form = json_loadb(line.p, line.n, JSON_REJECT_DUPLICATES, NULL);
    rv = neutral_read(f, form, foreign, reterr);
    json_decref(form);
    return rv;
}

/* The content's hex digits; n 0: there is no such line, or it is damaged. */
static struct mk_str neutral_find_content(const struct coa_organism_file *f, struct mk_id *ret_id)
{
    struct mk_str line = mk_str_trim(neutral_find_mark(mk_bytes_str(f->text), MARK_CONTENT));

    if (line.n == 0 || mk_id_unhex(ret_id, mk_str_cut(&line, ' ')) != 0)
        return (struct mk_str){0};
    return line;
}

struct mk_id coa_neutral_organism_id(const struct coa_organism_file *f)
{
    struct mk_id id = {{0}};

    neutral_find_content(f, &id);
    return id;
}

int coa_neutral_take_content(struct coa_organism_file *f)
{
    const struct mk_str hex = neutral_find_content(f, &(struct mk_id){{0}});
    uint8_t *content = mk_arena_take(&f->arena, hex.n / 2 + 1);

    if (hex.n == 0 || mk_unhex(content, hex.n / 2, hex.p, hex.n) != 0)
        return MK_ENOTFOUND;
    f->config.content = MK_BYTES(content, hex.n / 2);
    f->service = NULL;
    f->content = NULL;
    f->content_type = (struct mk_str){0};
    return 0;
}
