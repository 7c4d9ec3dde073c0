/* code_key.c - see internal/code_key.h. */
#include "coalition/content.h"
#include "coalition/neutral.h"

#include <internal/calls.h>
#include <internal/code_key.h>
#include <mosaik/text.h>

#include <string.h>

#define CODE_KEY_MARK        \
    "\xff"                   \
    "coalition wasm code v1" \
    "\xff"
#define CODE_KEY_NO_MODULE "this program does not read WebAssembly modules"

static const struct coa_code_finder *code_finder;

void coa_code_set_finder(const struct coa_code_finder *finder)
{
    code_finder = finder;
}

/* --- the bytes -------------------------------------------------------------------------------- */

bool coa_code_of(struct coa_code *ret, struct mk_bytes content)
{
    struct mk_reader in = {content.p, content.n};
    struct mk_bytes hash;
    struct coa_code c;
    uint64_t length;

    if (content.n <= strlen(CODE_KEY_MARK) || memcmp(mk_read_bytes(&in, strlen(CODE_KEY_MARK)).p,
                                                     CODE_KEY_MARK, strlen(CODE_KEY_MARK)) != 0)
        return false;
    hash = mk_read_bytes(&in, sizeof c.module.hash.b);
    c.module.size = mk_read_varint(&in);
    length = mk_read_varint(&in);
    c.type = mk_bytes_str(mk_read_bytes(&in, mk_min(length, MK_NAME_MAX)));
    if (in.failed || c.type.n != length || mk_validate(&mk_name_type, &c.type, NULL) != 0)
        return false;
    memcpy(c.module.hash.b, hash.p, hash.n);
    c.fields = MK_BYTES(in.p, in.n);
    if (ret != NULL)
        *ret = c;
    return true;
}

void coa_code_encode(struct mk_buf *out, const struct coa_code *c)
{
    mk_buf_put_str(out, CODE_KEY_MARK);
    mk_buf_put(out, c->module.hash.b, sizeof c->module.hash.b);
    mk_put_varint(out, c->module.size);
    mk_put_varint(out, c->type.n);
    mk_buf_put(out, c->type.p, c->type.n);
    mk_buf_put(out, c->fields.p, c->fields.n);
}

/* --- reading a file --------------------------------------------------------------------------- */

static struct mk_str code_type_of(const struct coa_service *s)
{
    struct mk_str type = mk_str_of(s->type);

    mk_str_skip(&type, COA_CODE_TYPE_PREFIX);
    return type;
}

static bool code_is_own_key(const struct coa_service *native)
{
    struct mk_arena a = {0};
    bool found = false;

    if (native == NULL)
        return false;
    for (const struct coa_key *k = coa_form_keys(&native->content, &a); k->name != NULL; k++) {
        const char *dot = strrchr(k->name, '.');

        found |= strcmp(dot != NULL ? dot + 1 : k->name, "code") == 0;
    }
    mk_arena_done(&a);
    return found;
}

const char *coa_code_hint(const struct coa_tree *table)
{
    const struct coa_tree *key = coa_tree_key(table, MK_STR("code"));

    if (key == NULL || key->kind != TOML_TEXT ||
        (strstr(key->text.p, ".wasm") == NULL && strspn(key->text.p, "0123456789abcdef") < 16))
        return "";
    return " (to name a WebAssembly module, `code` must be its hash, in 64 hex digits)";
}

/* Whoever reads the file must see the module that its fingerprint covers. */
static int code_check_neutral(struct reader *r, const struct coa_tree *key,
                              const struct coa_code *stated, struct mk_bytes content)
{
    struct coa_code c;

    if (coa_code_of(&c, content) && mk_id_eq(&c.module.hash, &stated->module.hash) &&
        mk_str_eq(c.type, stated->type))
        return 0;
    return coa_reader_fail(
        r, key->at,
        "the file's neutral form is of another WebAssembly module than [content] "
        "names; get the file or the handshake again from its operator");
}

static int code_take_module(struct reader *r, struct coa_organism_file *f, struct coa_tree *table,
                            struct coa_code c, const struct coa_service *service)
{
    struct coa_tree *key = coa_tree_key(table, MK_STR("code"));
    struct mk_buf bytes = {0};
    const void *value;
    int rv;

    if (!mk_str_eq(code_type_of(service), c.type))
        return coa_reader_fail(r, key->at,
                               "that WebAssembly module has the type \"%s\", not \"%s\"",
                               code_type_of(service).p, c.type.p);
    coa_tree_drop(table, key);
    rv = coa_content_read(r, &value, &c.fields, table, service, &f->config);
    if (rv != 0)
        return rv;
    coa_code_encode(&bytes, &c);
    f->config.content = mk_str_bytes(mk_arena_keep(r->arena, &bytes));
    coa_neutral_lend(f, service);
    return 0;
}

static int code_take_unpublished(struct reader *r, struct coa_organism_file *f,
                                 struct coa_tree *table, struct coa_code c,
                                 const struct coa_service *native)
{
    struct mk_fault why = {CODE_KEY_NO_MODULE "; use the file or the handshake that `coalition "
                                              "compose` or `coalition handshake` writes"};
    const struct coa_service *service = NULL;
    int rv = MK_ENOTFOUND;

    if (code_finder != NULL)
        rv = code_finder->first(&service, &c.module.size, r->file, &c.module.hash, &why);
    if (rv == 0)
        return code_take_module(r, f, table, c, service);
    if (rv == MK_ENOTFOUND && native != NULL && native->content.shorten != NULL)
        return MK_ENOTFOUND; /* `code` may be one of its short forms */
    return coa_reader_fail_for(r, coa_tree_key(table, MK_STR("code"))->at, MK_CAUSE_NO_MODULE,
                               COA_CODE_PHRASE_UNREAD "%s", why.text);
}

static void code_finish(struct reader *r, struct coa_organism_file *f, const struct coa_code *c)
{
    const struct coa_service *later = code_finder != NULL ? code_finder->later(r->file, f) : NULL;
    struct neutral *n;

    if (later != NULL)
        coa_neutral_lend(f, later);
    n = (struct neutral *)f->published;
    n->service.type = mk_arena_printf(r->arena, COA_CODE_TYPE_PREFIX "%s", c->type.p);
}

int coa_code_take(struct reader *r, struct coa_organism_file *f, struct coa_tree *table,
                  const struct coa_service *native)
{
    const struct coa_tree *key = coa_tree_key(table, MK_STR("code"));
    const struct coa_organism_config before = f->config;
    struct coa_code c = {.type = f->content_type};
    struct mk_fault ignored;
    bool is_published;
    int rv = MK_ENOTFOUND;

    if (key == NULL || key->kind != TOML_TEXT || mk_id_unhex(&c.module.hash, key->text) != 0)
        return MK_ENOTFOUND;
    is_published = coa_neutral_take(f, /* foreign= */ true, &ignored) == 0;
    if (is_published && coa_code_of(NULL, f->config.content))
        rv = code_check_neutral(r, key, &c, f->config.content);
    else if (!is_published && !code_is_own_key(native))
        rv = code_take_unpublished(r, f, table, c, native);
    if (rv == 0)
        code_finish(r, f, &c);
    if (rv == MK_ENOTFOUND) {
        f->config = before;
        f->content_type = c.type;
        f->published = NULL;
    }
    return rv;
}

/* --- giving it the rules ---------------------------------------------------------------------- */

/* A neutral form proves nothing, so the bytes that run must follow from the text that people read.
 * The text is parsed again, since reading a content changes its tree. */
static int code_read_stated(struct reader *r, const void **ret, const struct coa_organism_file *f,
                            const struct coa_service *first, const struct coa_code *c)
{
    struct coa_tree root, *table;
    struct mk_bytes fields;
    int rv = coa_toml_parse(&root, r->file, f->text, r->arena, r->reterr);

    if (rv != 0)
        return rv;
    table = coa_tree_at(&root, "content");
    coa_tree_drop(table, coa_tree_key(table, MK_STR("type")));
    coa_tree_drop(table, coa_tree_key(table, MK_STR("code")));
    rv = coa_content_read(r, ret, &fields, table, first, &f->config);
    if (rv == 0 && (!mk_bytes_eq(fields, c->fields) || !mk_str_eq(code_type_of(first), c->type)))
        rv =
            coa_reader_fail(r, table->at,
                            "with its WebAssembly module, [content] is not what the file's neutral "
                            "form says; to change a setting, compose the file again with --set "
                            "KEY=VALUE; otherwise get it again from its operator");
    return rv;
}

/* The printed value states every key, so it does not depend on the later module's defaults. */
static int code_convert(struct reader *r, const void **io_value, const struct coa_form *from,
                        const struct coa_form *to, const struct coa_code *c)
{
    void *value = mk_arena_take(r->arena, to->type->size);
    struct mk_buf text = {0}, fields = {0};
    int rv;

    coa_print_toml(&text, from, *io_value);
    rv = coa_read(value, to, r->file, mk_arena_keep(r->arena, &text), r->arena, r->reterr);
    if (rv == 0)
        coa_form_encode(&fields, to, value);
    if (rv == 0 && !mk_bytes_eq(mk_buf_bytes(&fields), c->fields))
        rv = mk_fault(r->reterr, MK_EMALFORMED,
                      "%s: the newest WebAssembly module encodes [content] differently", r->file);
    mk_buf_done(&fields);
    *io_value = value;
    return rv;
}

static void code_replace_surfaces(struct coa_organism_file *io)
{
    const struct coa_surfaces old = io->surfaces;
    struct coa_surface *v =
        mk_arena_take(&io->arena, (MK_SURFACES_MAX + io->n_declared) * sizeof *v);
    size_t n = coa_content_surfaces(v, io, &io->arena);

    for (size_t i = old.n - io->n_declared; i < old.n; i++)
        v[n++] = old.v[i];
    io->surfaces = (struct coa_surfaces){v, n};
}

int coa_code_attach(struct coa_organism_file *io, const char *name, const struct coa_service *first,
                    const struct coa_service *newest, struct mk_fault *reterr)
{
    struct reader r = {.file = name, .arena = &io->arena, .reterr = reterr};
    struct coa_warnings ignored;
    const void *value = NULL;
    struct coa_code c;
    int rv;

    if (io->published == NULL || !coa_code_of(&c, io->config.content))
        return mk_fault(reterr, MK_EMALFORMED,
                        "%s: to run a WebAssembly module, [content] must state `type` and `code`",
                        name);
    rv = code_read_stated(&r, &value, io, first, &c);
    if (rv == 0 && newest != first)
        rv = code_convert(&r, &value, &first->content, &newest->content, &c);
    coa_reader_done(&r, &ignored, NULL);
    if (rv != 0)
        return rv;
    io->service = newest;
    io->content = value;
    io->published = NULL;
    code_replace_surfaces(io);
    return 0;
}
