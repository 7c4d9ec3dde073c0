/* published.c - see published.h.
 *
 * An operator's paths mean nothing elsewhere, and may lead out of the folder. So each is replaced
 * in the text by a name that follows from the member's place: "lattice-2-unseal.toml".
 * Comments are the owners' private notes, and are removed. */
#include "coalition/published.h"
#include "coalition/neutral.h"

#include "coalition/feeds.h"
#include "coalition/toml.h"

#include <coalition/changes.h>
#include <internal/calls.h>
#include <internal/commented.h>
#include <internal/utf16.h>
#include <mosaik/files.h>
#include <mosaik/text.h>

#include <string.h>

/* --- reading ---------------------------------------------------------------------------------- */

static struct mk_bytes published_text(const json_t *file)
{
    const json_t *text = json_object_get(file, "text");

    return MK_BYTES(json_string_value(text), json_string_length(text));
}

static int published_load(struct coa_loader *l, const char *path, struct mk_buf *ret,
                          struct mk_fault *reterr)
{
    const struct published *p = mk_container_of(l, struct published, base.loader);
    const json_t *files = json_object_get(p->facts, "files");
    const char *slash = strrchr(path, '/'), *wanted = slash != NULL ? slash + 1 : path;

    for (size_t i = 1; i < json_array_size(files); i++) {
        const json_t *file = json_array_get(files, i);
        const char *name = json_string_value(json_object_get(file, "name"));

        if (name != NULL && strcmp(name, wanted) == 0) {
            mk_buf_put(ret, published_text(file).p, published_text(file).n);
            return 0;
        }
    }
    return mk_fault(reterr, MK_ENOTFOUND, "the handshake does not carry %s", wanted);
}

/* No TOML file begins with a brace. The parser's message is cut before its quotation, since a
 * mistaken path may name a secret. */
static int published_parse(struct published *io, const char *name, struct mk_bytes bytes,
                           struct mk_fault *reterr)
{
    const struct mk_str text = mk_str_trim(mk_bytes_str(bytes));
    const char *quotation;
    json_error_t e;

    io->facts = json_loadb(text.p, text.n, JSON_REJECT_DUPLICATES, NULL);
    if (json_object_get(io->facts, "format") != NULL)
        return 0;
    if (io->facts != NULL) {
        coa_published_close(io);
        return mk_fault(reterr, MK_EMALFORMED,
                        "%s:1:1: this JSON has no `format`, so it is not a handshake; give a TOML "
                        "file, or the .json that `coalition handshake` writes",
                        name);
    }
    /* Again with the leading blanks, so that the place is right. */
    json_decref(json_loadb((const char *)bytes.p, bytes.n, JSON_REJECT_DUPLICATES, &e));
    /* messages: outside, jansson ends its message with a quotation of the input */
    quotation = strstr(e.text, " near '");
    return mk_fault(reterr, MK_EMALFORMED,
                    "%s:%d:%d: not valid JSON: %.*s; get the handshake again", name,
                    e.line > 0 ? e.line : 1, e.column > 0 ? e.column : 1,
                    quotation != NULL ? (int)(quotation - e.text) : (int)strlen(e.text), e.text);
}

/* Mistakes of a download, which the TOML parser would report as syntax errors. NULL: none. */
static const char *published_bad_download(const char *name, struct mk_bytes bytes,
                                          struct mk_str text)
{
    const char *extension = name != NULL ? strrchr(name, '.') : NULL;

    if (mk_looks_like_utf16(bytes))
        return "it looks like UTF-16; save it as UTF-8";
    if (mk_str_starts(text, "\x1f\x8b"))
        return "it is compressed with gzip; decompress it first";
    if (mk_str_starts(text, "<"))
        return "this is a page; give the handshake's .json, to which it links, or check the URL if "
               "it is an error page";
    if (text.n == 0 && extension != NULL && strcmp(extension, ".json") == 0)
        return "it is empty; get the handshake again";
    return NULL;
}

int coa_published_open(struct published *ret, const char *name, struct mk_bytes *io_bytes,
                       struct coa_loader **io_loader, struct mk_fault *reterr)
{
    const struct mk_str text = mk_str_trim(mk_bytes_str(mk_without_bom(*io_bytes)));
    const char *problem = published_bad_download(name, *io_bytes, text);
    const struct coa_loader *outer = *io_loader;
    struct mk_bytes first;

    *ret = (struct published){COA_SERVICE_LOADER(published_load, coa_feeds)};
    if (problem != NULL)
        return mk_fault(reterr, MK_EMALFORMED, "%s:1:1: %s", name, problem);
    if (text.n == 0 || text.p[0] != '{' || text.n > COA_SERIALISED_MAX)
        return 0;
    if (published_parse(ret, name, mk_without_bom(*io_bytes), reterr) != 0)
        return MK_EMALFORMED;
    first = published_text(json_array_get(json_object_get(ret->facts, "files"), 0));
    if (first.n == 0)
        return mk_fault(reterr, MK_EMALFORMED,
                        "%s:1:1: this handshake carries no files; ask its operator to write it "
                        "again with a newer `coalition handshake`",
                        name);
    if (outer != NULL && outer->load == coa_service_load)
        ret->base.services =
            mk_container_of(*io_loader, struct coa_service_loader, loader)->services;
    *io_bytes = first;
    *io_loader = &ret->base.loader;
    return 0;
}

int coa_published_check(const struct published *p, const char *name, const char *key,
                        const struct mk_id *id, struct mk_fault *reterr)
{
    const char *stated = json_string_value(json_object_get(p->facts, key));

    if (p->facts == NULL || (stated != NULL && strcmp(stated, MK_HEX(id)) == 0))
        return 0;
    return mk_fault(reterr, MK_EMALFORMED,
                    "%s:1:1: its files give another %s than it states; get the handshake again",
                    name, key);
}

const struct published *coa_published_of(struct coa_loader *l)
{
    const struct coa_service_loader *base =
        l != NULL && l->load == coa_service_load
            ? mk_container_of(l, struct coa_service_loader, loader)
            : NULL;

    return base != NULL && base->files.load == published_load
               ? mk_container_of(l, struct published, base.loader)
               : NULL;
}

struct mk_bytes coa_published_ancestry(const struct published *p, const struct mk_id *deployment,
                                       struct mk_arena *arena)
{
    const json_t *hex = json_object_get(json_object_get(p->facts, "ancestry"), MK_HEX(deployment));
    const size_t n = json_string_length(hex) / 2;
    uint8_t *bytes = mk_arena_take(arena, n + 1);

    return MK_BYTES(bytes, n > 0 && mk_unhex(bytes, n, json_string_value(hex), 2 * n) == 0 ? n : 0);
}

void coa_published_close(struct published *p)
{
    json_decref(p->facts);
    p->facts = NULL;
}

/* --- gathering -------------------------------------------------------------------------------- */

/** A file whose paths are being replaced. */
struct gathering {
    json_t *files;
    const char *path;
    struct coa_loader *loader;
    bool keeps_comments;
    struct coa_tree root;
    struct mk_buf text;
    struct mk_arena arena;
    struct mk_fault *fault;
};

static int published_gather_as(json_t *files, const char *path, const char *stem,
                               enum coa_file_kind expected, struct coa_loader *loader,
                               bool keeps_comments, struct mk_fault *reterr);

/** Gathers the file that a key names, if it is stated. The parser has read the same files, so one
 * that is missing is optional, and any other error is that of a disabled member. Such a file is not
 * published, since a mistaken path may name a secret. */
static int published_follow(struct gathering *g, const char *key, const char *stem,
                            enum coa_file_kind expected)
{
    const struct coa_tree *named = coa_tree_at(&g->root, key);
    int rv;

    if (named == NULL || named->kind != TOML_TEXT)
        return 0;
    rv = published_gather_as(g->files, mk_files_beside(&g->arena, g->path, named->text), stem,
                             expected, g->loader, g->keeps_comments, g->fault);
    if (rv != 0 && rv != MK_ENOTFOUND)
        json_array_append_new(g->files, json_pack("{s:s+,s:s}", "name", stem, ".toml", "text",
                                                  "# The publisher could not read this file.\n"));
    return coa_text_set(&g->text, key, mk_arena_printf(&g->arena, "\"%s.toml\"", stem), g->fault);
}

static int published_follow_rows(struct gathering *g, const char *table, enum coa_file_kind kind)
{
    const struct coa_tree *rows = coa_tree_at(&g->root, table);
    int rv = 0;

    for (size_t i = 0; rv == 0 && rows != NULL && i < rows->n; i++)
        rv = published_follow(g, mk_arena_printf(&g->arena, "%s.%zu.config", table, i),
                              mk_arena_printf(&g->arena, "%s-%zu", table, i + 1), kind);
    return rv;
}

static int published_follow_all(struct gathering *g, enum coa_file_kind kind, const char *stem)
{
    int rv = 0;

    for (unsigned i = 0; rv == 0 && kind == COA_FILE_LATTICE && i < COA_LATTICE_ORGANISMS; i++)
        rv = published_follow(
            g, COA_LATTICE_ORGANISM_NAMES[i],
            mk_arena_printf(&g->arena, "%s-%s", stem, COA_LATTICE_ORGANISM_NAMES[i]),
            COA_FILE_ORGANISM);
    if (kind == COA_FILE_COALITION)
        rv = published_follow_rows(g, "lattice", COA_FILE_LATTICE);
    return rv == 0 && kind == COA_FILE_COALITION
               ? published_follow_rows(g, "organism", COA_FILE_ORGANISM)
               : rv;
}

static void published_add_neutral(struct gathering *g)
{
    struct coa_organism_file f;

    if (coa_organism_file_read(&f, g->path, mk_buf_bytes(&g->text), g->loader, g->fault) == 0) {
        coa_neutral_put(&g->text, &f, COA_FILE_MAX);
        coa_neutral_put_content(&g->text, &f, COA_FILE_MAX);
    }
    coa_organism_file_done(&f);
}

/** stem NULL: the first file, which is named after its kind and may have any. */
static int published_gather_text(struct gathering *g, struct mk_bytes bytes, const char *stem,
                                 enum coa_file_kind expected)
{
    static const char *const kinds[] = {"coalition", "organism", "lattice"};
    enum coa_file_kind kind;
    json_t *file;
    bool is_toml;
    int rv = coa_file_kind(&kind, g->path, bytes, g->fault);

    if (rv != 0)
        return rv;
    if (stem != NULL && kind != expected)
        return MK_EMALFORMED;
    stem = stem != NULL ? stem : kinds[kind];
    file = json_pack("{s:s+}", "name", stem, ".toml");
    json_array_append_new(g->files, file);
    is_toml = coa_toml_parse(&g->root, g->path, bytes, &g->arena, g->fault) == 0; /* or it is hex */
    if (is_toml && !g->keeps_comments)
        coa_toml_put_uncommented(&g->text, bytes, COA_NEUTRAL_PREFIX);
    else
        mk_buf_put(&g->text, bytes.p, bytes.n);
    if (is_toml)
        rv = published_follow_all(g, kind, stem);
    if (kind == COA_FILE_ORGANISM)
        published_add_neutral(g);
    json_object_set_new(file, "text", json_text(mk_buf_str(&g->text)));
    return rv;
}

static int published_gather_as(json_t *files, const char *path, const char *stem,
                               enum coa_file_kind expected, struct coa_loader *loader,
                               bool keeps_comments, struct mk_fault *reterr)
{
    struct gathering g = {files, path, loader, keeps_comments, .fault = reterr};
    struct published inner = {0};
    struct mk_buf read = {0};
    int rv = loader->load(loader, path, &read, reterr);
    struct mk_bytes bytes = mk_buf_bytes(&read);

    if (rv == 0)
        rv = coa_published_open(&inner, path, &bytes, &g.loader, reterr);
    if (rv == 0)
        rv = published_gather_text(&g, bytes, stem, expected);
    coa_published_close(&inner);
    mk_buf_done(&read);
    mk_buf_done(&g.text);
    mk_arena_done(&g.arena);
    return rv;
}

int coa_published_gather(json_t *files, const char *path, struct coa_loader *loader,
                         struct mk_fault *reterr)
{
    return published_gather_as(files, path, NULL, COA_FILE_COALITION, loader,
                               /* keeps_comments= */ false, reterr);
}

json_t *coa_published_with_comments(const char *path, struct coa_loader *loader)
{
    json_t *files = json_array();
    struct mk_fault unused;

    if (published_gather_as(files, path, NULL, COA_FILE_COALITION, loader,
                            /* keeps_comments= */ true, &unused) == 0)
        return files;
    json_decref(files);
    return NULL;
}
