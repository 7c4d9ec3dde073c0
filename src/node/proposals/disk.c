/* disk.c - the folder "proposals" of a node: a file HASH for each proposal, and HASH.CONTENT for
 * each content that it names. Once it has ended, HASH.state says how.
 *
 * Both are written before the proposal that needs them, and removed after it. So a crash leaves at
 * most a file that belongs to nothing, which the next start removes. So does a release before
 * 0.7.0 with HASH.state. */
#include "node/proposals/parts.h"

#include <stdio.h>
#include <string.h>

#define DISK_FOLDER "proposals"
#define DISK_STATE "state"
#define DISK_RECORD_MAX (256u << 10)

struct disk_path {
    char text[sizeof DISK_FOLDER + MK_ID_HEX + MK_ID_HEX];
};

/* content is NULL for the proposal's own file. */
static struct disk_path disk_path_of(const struct mk_id *hash, const struct mk_id *content)
{
    struct disk_path path;

    snprintf(path.text, sizeof path.text, DISK_FOLDER "/%s%s%s", MK_HEX(hash),
             content != NULL ? "." : "", content != NULL ? MK_HEX(content) : "");
    return path;
}

static struct disk_path disk_state_path(const struct mk_id *hash)
{
    struct disk_path path;

    snprintf(path.text, sizeof path.text, DISK_FOLDER "/%s." DISK_STATE, MK_HEX(hash));
    return path;
}

static int disk_write(struct mk_env *e, struct disk_path path, struct mk_bytes bytes)
{
    int rv = mk_mkdir(e, DISK_FOLDER);

    if (rv == 0)
        rv = mk_dir_sync(e, "");
    return rv != 0 ? rv : mk_file_store(e, path.text, bytes);
}

int mk_proposal_disk_store(struct mk_env *e, const struct mk_id *hash,
                           const struct mk_stored_proposal *s)
{
    struct mk_arena a = {0};
    const int rv =
        disk_write(e, disk_path_of(hash, NULL), mk_encode_in(&a, &mk_stored_proposal_type, s));

    mk_arena_done(&a);
    return rv;
}

int mk_proposal_disk_store_state(struct mk_env *e, const struct mk_id *hash,
                                 enum mk_proposal_state state)
{
    const uint8_t byte = (uint8_t)state;

    return disk_write(e, disk_state_path(hash), MK_BYTES(&byte, 1));
}

int mk_proposal_disk_store_content(struct mk_env *e, const struct mk_id *hash,
                                   struct mk_bytes content)
{
    const struct mk_id name = mk_hash(content);

    return disk_write(e, disk_path_of(hash, &name), content);
}

bool mk_proposal_disk_has_content(struct mk_env *e, const struct mk_id *hash,
                                  const struct mk_proposal_content *c)
{
    struct mk_file *f;

    if (c->size == 0)
        return true;
    if (mk_file_open(e, &f, disk_path_of(hash, &c->hash).text, MK_OPEN_READ) != 0)
        return false;
    mk_file_close(f);
    return true;
}

int mk_proposals_read(struct mk_proposals *p, struct mk_buf *out, const struct mk_id *hash,
                      const struct mk_proposal_content *content)
{
    const struct disk_path path = disk_path_of(hash, &content->hash);
    struct mk_buf b = {0};
    struct mk_proposal_content found;
    int rv =
        content->size > 0 ? mk_file_load(p->node->env, path.text, MK_PROPOSAL_CONTENT_MAX, &b) : 0;

    found = mk_proposal_content_of(mk_buf_bytes(&b));
    if (rv == MK_ELIMIT || (rv == 0 && !mk_id_eq(&found.hash, &content->hash)))
        rv = MK_ECORRUPT;
    if (rv == MK_ECORRUPT) /* the next member that offers the proposal is then asked for it */
        mk_unlink(p->node->env, path.text);
    if (rv == 0)
        mk_buf_put(out, b.p, b.n);
    mk_buf_done(&b);
    return rv;
}

static void disk_remove_content(struct mk_env *e, const struct mk_id *hash,
                                const struct mk_proposal_content *c,
                                const struct mk_proposal_record *next)
{
    if (c->size > 0 && (next == NULL || mk_proposal_find_content(next, &c->hash) == NULL))
        mk_unlink(e, disk_path_of(hash, &c->hash).text);
}

void mk_proposal_disk_remove(struct mk_env *e, const struct mk_id *hash,
                             const struct mk_proposal_record *old,
                             const struct mk_proposal_record *next)
{
    if (next == NULL) {
        mk_unlink(e, disk_path_of(hash, NULL).text);
        mk_unlink(e, disk_state_path(hash).text);
    }
    disk_remove_content(e, hash, &old->header.content, next);
    if (old->update.some)
        disk_remove_content(e, hash, &old->update.v.content, next);
}

/* --- at the start ----------------------------------------------------------------------------- */

static void disk_list_cb(void *arg, const char *name)
{
    mk_buf_printf(arg, DISK_FOLDER "/%s", name);
    mk_buf_put_u8(arg, 0);
}

static enum mk_proposal_state disk_load_state(struct mk_env *e, const struct mk_stored_proposal *s)
{
    const struct mk_id hash = mk_proposal_hash(&s->record.header);
    enum mk_proposal_state state;
    struct mk_buf b = {0};

    if (s->outcome.n == 0)
        return MK_PROPOSAL_OPEN;
    if (mk_file_load(e, disk_state_path(&hash).text, DISK_RECORD_MAX, &b) == 0 && b.n == 1 &&
        mk_proposal_has_ended(b.p[0]))
        state = b.p[0];
    else
        state = mk_proposal_state_from_older(s->outcome);
    mk_buf_done(&b);
    return state;
}

static void disk_load_one(struct mk_proposals *p, const char *path,
                          void (*cb)(struct mk_proposals *p, const struct mk_stored_proposal *s,
                                     enum mk_proposal_state state))
{
    struct mk_stored_proposal s;
    struct mk_arena a = {0};
    struct mk_buf b = {0};
    int rv = mk_file_load(p->node->env, path, DISK_RECORD_MAX, &b);

    if (rv == 0)
        rv = mk_decode(&s, &mk_stored_proposal_type, mk_buf_bytes(&b), &a, NULL);
    if (rv == 0)
        rv = mk_proposal_verify(&s.record, NULL);
    if (rv == 0)
        cb(p, &s, disk_load_state(p->node->env, &s));
    else
        mk_node_log(p->node, NULL, "proposal", /* warning= */ true,
                    "%s is ignored (%s); the other members will send it again", path,
                    mk_strerror(rv));
    mk_buf_done(&b);
    mk_arena_done(&a);
}

static bool disk_is_used(struct mk_proposals *p, struct mk_str name)
{
    const struct mk_proposal_entry *e = NULL;
    struct mk_id id;

    if (mk_id_unhex(&id, mk_str_cut(&name, '.')) == 0)
        e = mk_proposals_find(p, &id);
    if (e != NULL && mk_str_is(name, DISK_STATE))
        return mk_proposal_has_ended(e->state);
    return e != NULL && mk_id_unhex(&id, name) == 0 &&
           mk_proposal_find_content(&e->is.record, &id) != NULL;
}

/* The names are sorted, so a proposal comes before its content. */
void mk_proposal_disk_load(struct mk_proposals *p,
                           void (*cb)(struct mk_proposals *p, const struct mk_stored_proposal *s,
                                      enum mk_proposal_state state))
{
    struct mk_buf paths = {0};

    mk_dir_list(p->node->env, DISK_FOLDER, disk_list_cb, &paths);
    for (size_t at = 0; at < paths.n; at += strlen((const char *)paths.p + at) + 1) {
        const char *path = (const char *)paths.p + at, *name = path + sizeof DISK_FOLDER;

        if (strchr(name, '.') == NULL)
            disk_load_one(p, path, cb);
        else if (!disk_is_used(p, mk_str_of(name)))
            mk_unlink(p->node->env, path);
    }
    mk_buf_done(&paths);
}
