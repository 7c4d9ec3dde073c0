/* release.c - reads a release (release.h). */
#include "rotation/internal.h"

#include <mosaik/text.h>

#define RELEASE_ITEMS_MAX 4096u

MK_ENUM_DEFINE(rotation_stage, "ReleaseStage", ROTATION_STAGE_TABLE)
MK_STRUCT_DEFINE(rotation_file, "ReleaseFile", ROTATION_FILE_TABLE)
MK_SEQ_DEFINE(rotation_files, rotation_file, RELEASE_ITEMS_MAX, 0)
MK_OPTION_DEFINE(rotation_opt_name, mk_name)
MK_STRUCT_DEFINE(rotation_component, "ReleaseComponent", ROTATION_COMPONENT_TABLE)
MK_SEQ_DEFINE(rotation_components, rotation_component, RELEASE_ITEMS_MAX, 0)
MK_STRUCT_DEFINE(rotation_release, "Release", ROTATION_RELEASE_TABLE)

bool rotation_release_has(const struct rotation_release *r, struct mk_str file)
{
    for (size_t i = 0; i < r->files.n; i++) {
        if (mk_str_eq(r->files.v[i].name, file))
            return true;
    }
    return false;
}

static bool release_is_closed(const struct rotation_release *r)
{
    bool closed = true;

    for (size_t i = 0; i < r->files.n; i++)
        closed &= memchr(r->files.v[i].name.p, '/', r->files.v[i].name.n) == NULL;
    for (size_t i = 0; i < r->components.n; i++) {
        const struct rotation_component *c = &r->components.v[i];

        closed &= rotation_release_has(r, c->file);
        closed &= !c->record.some || rotation_release_has(r, c->record.v);
    }
    return closed;
}

int rotation_release_read(struct mk_env *e, struct rotation_release *ret, const char *folder,
                          struct mk_arena *a, struct mk_fault *reterr)
{
    const char *path = mk_files_join(a, folder, MK_STR(ROTATION_MANIFEST));
    int rv = rotation_read_json(e, ret, &rotation_release_type, path, a, reterr);

    if (rv == 0 && !release_is_closed(ret))
        return mk_fault(reterr, MK_EMALFORMED, "%s names a file outside its release", path);
    return rv;
}

int rotation_release_check(struct mk_env *e, const struct rotation_release *r, const char *folder,
                           struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < r->files.n; i++) {
        const char *path = mk_files_join(&arena, folder, r->files.v[i].name);
        struct mk_bytes content = {0};
        struct mk_id hash;

        rv = rotation_read(e, &content, path, &arena, reterr);
        hash = mk_hash(content);
        if (rv == 0 && !mk_id_eq(&hash, &r->files.v[i].hash))
            rv = mk_fault(reterr, MK_ESTALE, "%s is incomplete or was edited; copy it again", path);
    }
    mk_arena_done(&arena);
    return rv;
}

const char *rotation_predecessor_name(struct mk_arena *a, const struct mk_id *deployment)
{
    return mk_arena_printf(a, "%.16s.continues", MK_HEX(deployment));
}

int rotation_release_predecessor(struct mk_env *e, struct mk_opt_id *ret,
                                 const struct rotation_release *r, const char *folder,
                                 const struct mk_id *deployment, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    const struct mk_str name = mk_str_of(rotation_predecessor_name(&arena, deployment));
    const char *path = mk_files_join(&arena, folder, name);
    struct mk_bytes text = {0};
    int rv;

    *ret = (struct mk_opt_id){rotation_release_has(r, name)};
    rv = ret->some ? rotation_read(e, &text, path, &arena, reterr) : 0;
    if (rv == 0 && ret->some &&
        (text.n != MK_ID_HEX ||
         mk_id_unhex(&ret->v, (struct mk_str){(const char *)text.p, MK_ID_HEX - 1}) != 0))
        rv = mk_fault(reterr, MK_EMALFORMED, "%s holds no deployment id; copy it again", path);
    mk_arena_done(&arena);
    return rv;
}

const char *rotation_addition_name(struct mk_arena *a, const struct mk_id *deployment)
{
    return mk_arena_printf(a, "%.16s.added", MK_HEX(deployment));
}

const char *rotation_succession_name(struct mk_arena *a, const struct mk_id *old,
                                     const struct mk_id *new)
{
    return mk_arena_printf(a, "%.16s.follows-%.32s", MK_HEX(new), MK_HEX(old));
}

int rotation_release_grace(struct mk_env *e, uint64_t *ret_ms, const char *folder)
{
    struct mk_arena arena = {0};
    struct mk_fault unused;
    const char *path = mk_files_join(&arena, folder, MK_STR(ROTATION_GRACE));
    const int rv = rotation_read_json(e, ret_ms, &mk_u64_type, path, &arena, &unused);

    mk_arena_done(&arena);
    return rv;
}

const char *rotation_ticket_path(struct mk_arena *a, const char *folder,
                                 const struct mk_peer *bearer, const struct mk_id *stable_id)
{
    return mk_arena_printf(a, "%s/tickets/%s/%.16s.ticket", folder, MK_HEX(bearer),
                           MK_HEX(stable_id));
}
