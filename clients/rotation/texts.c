/* texts.c - see texts.h. */
#include "rotation/texts.h"
#include "disk.h"
#include "web/json.h"

#include <coalition/bind.h>
#include <coalition/report.h>
#include <mosaik/text.h>

#include <string.h>

#define TEXTS_MAX 4096u

MK_TEXT_DEFINE(rotation_toml, COA_FILE_MAX, 0)
MK_STRUCT_DEFINE(rotation_text, "RotationText", ROTATION_TEXT_TABLE)
MK_SEQ_DEFINE(rotation_texts, rotation_text, TEXTS_MAX, 0)

static const char *const texts_folders[ROTATION_SETS] = {"old", "new", "coalition"};

int rotation_texts_gather(struct rotation_texts *ret, const char *path, struct coa_loader *loader,
                          struct mk_arena *a, struct mk_fault *reterr)
{
    struct coa_handshake h = {0};
    struct coa_coalition_file opened;
    struct rotation_text *v;
    json_t *facts, *file;
    size_t i;
    int rv = coa_file_open(&opened, path, loader, reterr); /* it finds the file of a directory */

    if (rv == 0)
        rv = coa_handshake_make(&h, opened.origin.p, loader, reterr);
    coa_coalition_file_done(&opened);
    if (rv != 0)
        return rv;
    facts = web_parse(mk_str_bytes(h.json), NULL);
    v = mk_arena_take(a, (json_array_size(json_object_get(facts, "files")) + 1) * sizeof *v);
    json_array_foreach(json_object_get(facts, "files"), i, file)
    {
        v[i].name = mk_arena_str(a, mk_str_of(web_get_text(file, "name")));
        v[i].text = mk_arena_str(a, mk_str_of(web_get_text(file, "text")));
    }
    *ret = (struct rotation_texts){v, i};
    json_decref(facts);
    coa_handshake_done(&h);
    return i > 0 ? 0 : mk_fault(reterr, MK_ELIMIT, "%s and its members' files are too large", path);
}

const struct rotation_text *rotation_texts_find(struct rotation_texts all, struct mk_str name)
{
    for (size_t i = 0; i < all.n; i++) {
        if (mk_str_eq(all.v[i].name, name))
            return &all.v[i];
    }
    return NULL;
}

void rotation_texts_put(struct rotation_texts *io, struct rotation_text text, struct mk_arena *a)
{
    const struct rotation_text *old = rotation_texts_find(*io, text.name);
    struct rotation_text *v = mk_arena_take(a, (io->n + 1) * sizeof *v);

    for (size_t i = 0; i < io->n; i++)
        v[i] = io->v[i];
    v[old != NULL ? (size_t)(old - io->v) : io->n] = text;
    *io = (struct rotation_texts){v, io->n + (old == NULL)};
}

/* A path with a folder in it is an error, not a missing file, so that it cannot pass as an optional
 * `config` and be read from the disk later. */
static int texts_load(struct coa_loader *l, const char *path, struct mk_buf *ret,
                      struct mk_fault *reterr)
{
    const struct rotation_bundle *b = mk_container_of(l, struct rotation_bundle, base.loader);

    for (unsigned set = 0; set < ROTATION_SETS; set++) {
        struct mk_str name = mk_str_of(path);
        const struct rotation_text *found;

        if (!mk_str_skip(&name, b->folder) || !mk_str_skip(&name, "/") ||
            !mk_str_skip(&name, texts_folders[set]) || !mk_str_skip(&name, "/") ||
            memchr(name.p, '/', name.n) != NULL)
            continue;
        found = rotation_texts_find(b->texts[set], name);
        if (found == NULL)
            return mk_fault(reterr, MK_ENOTFOUND, "%s is not among the rotation's files", name.p);
        mk_buf_put(ret, found->text.p, found->text.n);
        return 0;
    }
    return mk_fault(reterr, MK_EINVALID, "%s is outside the rotation's files", path);
}

struct rotation_bundle rotation_bundle_of(const char *folder)
{
    const struct coa_disk_loader disk = coa_disk_loader(NULL);

    return (struct rotation_bundle){COA_SERVICE_LOADER(texts_load, disk.base.services), folder};
}

static const char *texts_path(const struct rotation_bundle *b, unsigned set, size_t i,
                              struct mk_arena *a)
{
    const struct mk_str name = b->texts[set].v[i].name;

    return mk_arena_printf(a, "%s/%s/%.*s", b->folder, texts_folders[set], (int)name.n, name.p);
}

const char *rotation_bundle_path(const struct rotation_bundle *b, enum rotation_set which,
                                 struct mk_arena *a)
{
    return b->texts[which].n > 0 ? texts_path(b, which, 0, a) : NULL;
}

int rotation_bundle_save(const struct rotation_bundle *b, struct mk_env *loop,
                         struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    int rv = 0;

    for (unsigned set = 0; set < ROTATION_SETS; set++) {
        for (size_t i = 0; rv == 0 && i < b->texts[set].n; i++)
            rv = mk_files_write(loop, texts_path(b, set, i, &a), MK_FILES_SPARE_SECRETS,
                                mk_str_bytes(b->texts[set].v[i].text), reterr);
    }
    mk_arena_done(&a);
    return rv;
}
