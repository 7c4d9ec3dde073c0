/* keep_shared.c - see keep_shared.h. */
#include "keep_shared.h"

#include "internal.h"

#include <internal/assert.h>
#include <internal/cleanup.h>
#include <internal/os.h>
#include <internal/vec.h>

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#define SHARED_FILES_AT_ONCE 8U     /* so that the node goes on serving */
#define SHARED_AGAIN_NS (60 * MK_S) /* an edit in place changes no folder */
/* A vote is repeated before the file store deletes the file that it names. */
#define SHARED_REPEAT_NS (300 * MK_S)
#define SHARED_SOON_NS (2 * MK_S)
#define SHARED_SUFFIX ".jsonl"

static const char *const shared_parts[] = {"notes", "traces"};

struct shared_entry {
    struct workspace_archive_key key;
    struct workspace_archive value;
};

struct shared_pass {
    struct society_node *s;
    struct mk_arena *a;
    bool votes;
    bool awaits_files; /* that the file store may still fetch */
    unsigned files;    /* that it has read */
    int error;
    struct mk_fault fault;
};

/* --- files ------------------------------------------------------------------------------------ */

static const char *shared_path(const struct shared_pass *p, const char *name)
{
    return mk_arena_printf(p->a, "%s/" SOCIETY_ARCHIVE "/%s", p->s->o.folder, name);
}

/* Several hosts may have different files of one name. */
static const char *shared_copy_name(const struct shared_pass *p, const struct shared_entry *e)
{
    const struct mk_id key = mk_hash(mk_encode_in(p->a, &workspace_archive_key_type, &e->key));

    return mk_arena_printf(p->a, SOCIETY_STATED "%.*s-%.32s-%s" SHARED_SUFFIX,
                           SOCIETY_STR(e->key.name), MK_HEX(&key), MK_HEX(&e->value.hosts.v[0]));
}

bool society_shared_stated_by(struct mk_peer *ret, const char *path)
{
    const char *host = strrchr(path, '-');

    return host != NULL &&
           mk_peer_unhex(ret, (struct mk_str){host + 1, strcspn(host + 1, ".")}) == 0;
}

/* It changes with the file or folder; "": there is none. */
static const char *shared_stamp(const struct shared_pass *p, const char *name)
{
    struct stat st;

    if (stat(shared_path(p, name), &st) != 0)
        return "";
    return mk_arena_printf(p->a, "%" PRIu64 " %" PRId64 " %" PRId64 ".%ld", (uint64_t)st.st_ino,
                           (int64_t)st.st_size, (int64_t)mk_os_modified(&st).tv_sec,
                           mk_os_modified(&st).tv_nsec);
}

static bool shared_store_has(const struct shared_pass *p, const struct workspace_archive *x)
{
    const struct mk_filestore *store = mk_hosted_filestore(p->s->o.node, &p->s->keeper.workspace);

    return store != NULL && mk_filestore_has(store, &(struct mk_file_id){x->file, x->bytes});
}

static bool shared_store_read(const struct shared_pass *p, struct mk_buf *out,
                              const struct workspace_archive *x)
{
    mk_buf_clear(out);
    return shared_store_has(p, x) &&
           society_archive_read_segment(mk_hosted_filestore(p->s->o.node, &p->s->keeper.workspace),
                                        out, &(struct mk_file_id){x->file, x->bytes});
}

/* Removes erased texts from the content, and makes that the file of this name. */
static int shared_write_clean(const struct shared_pass *p, struct mk_buf *io, struct mk_str of,
                              const char *name, struct mk_fault *reterr)
{
    MK_AUTO_BUF(copy);
    struct society_local l;

    MK_TRY(society_keep_look(p->s, &l, reterr));
    if (mk_str_starts(of, "traces/"))
        society_erasures_clean_traces(&l, io);
    mk_buf_put(&copy, io->p, io->n);
    return society_archive_write(&l, name, &copy, reterr);
}

/* --- steps ------------------------------------------------------------------------------------ */

/* False: that step was taken with the same facts, or the pass has read enough files. */
static bool shared_is_due(struct shared_pass *p, const char *step, const char *facts)
{
    return !web_is(p->s->keeper.shared.checked, step, facts) && p->files++ < SHARED_FILES_AT_ONCE;
}

static void shared_note(const struct shared_pass *p, const char *step, const char *facts)
{
    json_object_set_new(p->s->keeper.shared.checked, step, json_string(facts));
}

/* The same facts, until it is time to repeat a vote. */
static const char *shared_for_now(const struct shared_pass *p, const char *facts)
{
    struct mk_hosted workspace;

    return mk_arena_printf(
        p->a, "%s %" PRIu64 " %" PRIu64, facts, (uint64_t)(mk_now(p->s->o.loop) / SHARED_REPEAT_NS),
        mk_hosted_state(p->s->o.node, &workspace, &p->s->keeper.workspace) ? workspace.roster->epoch
                                                                           : 0);
}

static int shared_vote(const struct shared_pass *p, const struct shared_entry *e,
                       struct mk_file_id file, struct mk_fault *reterr)
{
    const struct workspace_command c = {
        workspace_command_StoreArchive,
        .u.store_archive = {e->key, e->value.file, file.hash, (uint32_t)file.size}};

    return society_send(p->s, SOCIETY_ROLE_WORKSPACE, &workspace_command_type, &c, reterr);
}

static int shared_offer(struct shared_pass *p, struct mk_str of, struct mk_fault *reterr)
{
    MK_AUTO_BUF(content);
    const char *name = mk_arena_printf(p->a, "%.*s" SHARED_SUFFIX, SOCIETY_STR(of));
    const char *step = mk_arena_printf(p->a, "offer %s", name);
    const char *facts = shared_for_now(p, shared_stamp(p, name));
    struct workspace_command c = {workspace_command_OfferArchive};
    struct mk_file_id id;

    if (!shared_is_due(p, step, facts))
        return 0;
    MK_TRY(mk_files_read(p->s->o.loop, &content, shared_path(p, name), 0, SOCIETY_ARCHIVE_FILE_MAX,
                         reterr));
    MK_TRY(shared_write_clean(p, &content, of, name, reterr));
    id = (struct mk_file_id){mk_hash(mk_buf_bytes(&content)), content.n};
    MK_TRY(society_keep_add_file(p->s, &id, mk_buf_bytes(&content), name, reterr));
    c.u.offer_archive = (struct workspace_archive_key){of, id.hash, (uint32_t)id.size};
    MK_TRY(society_send(p->s, SOCIETY_ROLE_WORKSPACE, &workspace_command_type, &c, reterr));
    shared_note(p, step, facts);
    return 0;
}

static int shared_confirm(struct shared_pass *p, const struct shared_entry *e,
                          struct mk_fault *reterr)
{
    const char *step = mk_arena_printf(p->a, "confirm %s", shared_copy_name(p, e));
    const char *facts = shared_for_now(p, "");

    if (!p->votes || !shared_store_has(p, &e->value) || !shared_is_due(p, step, facts))
        return 0;
    MK_TRY(shared_vote(p, e, (struct mk_file_id){e->value.file, e->value.bytes}, reterr));
    shared_note(p, step, facts);
    return 0;
}

static const char *shared_facts(const struct shared_pass *p, const struct shared_entry *e,
                                const char *name)
{
    return mk_arena_printf(p->a, "%s %s %" PRIu64 " %d", shared_stamp(p, name),
                           MK_HEX(&e->value.file), p->s->keeper.erasures.cleaned,
                           shared_store_has(p, &e->value));
}

/* Compares a stored file with the host's own, or with its copy, which has that name. */
static int shared_compare(struct shared_pass *p, const struct shared_entry *e, const char *name,
                          struct mk_fault *reterr)
{
    MK_AUTO_BUF(content);
    const char *step = mk_arena_printf(p->a, "compare %s", shared_copy_name(p, e));
    const char *facts = shared_facts(p, e, name);
    struct mk_file_id id;
    int rv;

    if (web_is(p->s->keeper.shared.checked, step, facts) ||
        !shared_is_due(p, step, shared_for_now(p, facts)))
        return 0;
    rv = mk_files_read(p->s->o.loop, &content, shared_path(p, name), 0, MK_FILE_MAX, reterr);
    if (rv != 0 && rv != MK_ENOTFOUND)
        return rv;
    id.hash = mk_hash(mk_buf_bytes(&content));
    if ((rv != 0 || workspace_archive_was(&e->key, &e->value, &id.hash)) &&
        !shared_store_read(p, &content, &e->value)) {
        shared_note(p, step, shared_for_now(p, facts)); /* the file store fetches or reports it */
        return 0;
    }
    MK_TRY(shared_write_clean(p, &content, e->key.name, name, reterr));
    id = (struct mk_file_id){mk_hash(mk_buf_bytes(&content)), content.n};
    facts = shared_facts(p, e, name);
    if (mk_id_eq(&id.hash, &e->value.file)) { /* it may be the last copy */
        MK_TRY(society_keep_add_file(p->s, &id, mk_buf_bytes(&content), name, reterr));
        shared_note(p, step, facts);
        return 0;
    }
    if (p->votes) {
        MK_TRY(society_keep_add_file(p->s, &id, mk_buf_bytes(&content), name, reterr));
        MK_TRY(shared_vote(p, e, id, reterr));
    }
    shared_note(p, step, shared_for_now(p, facts));
    return 0;
}

/* --- a pass ----------------------------------------------------------------------------------- */

/* A file that fails holds up no other, but a committee that does not answer ends the pass. */
static void shared_end_step(struct shared_pass *p, int rv, const struct mk_fault *why)
{
    if (rv == 0)
        return;
    p->error = mk_fault_from(&p->fault, rv, why, "%s", why->text);
    p->files = rv == MK_ETIMEDOUT ? SHARED_FILES_AT_ONCE + 1 : (unsigned)mk_sub_sat(p->files, 1);
}

enum shared_standing { SHARED_NEW, SHARED_OFFERED, SHARED_STORED };

/* {name without the suffix: SHARED_NEW}; given. */
static json_t *shared_own_files(struct shared_pass *p)
{
    json_t *own = json_object();

    for (size_t i = 0; i < MK_COUNT(shared_parts); i++) {
        const char **path =
            society_archive_list(p->s->o.folder, shared_parts[i], SHARED_SUFFIX, p->a);

        if (path == NULL)
            p->error = mk_fault(&p->fault, MK_EIO, "%s: %s", shared_path(p, shared_parts[i]),
                                strerror(errno));
        for (; path != NULL && *path != NULL; path++) {
            const char *file = strrchr(*path, '/') + 1;
            const char *name =
                mk_arena_printf(p->a, "%s/%.*s", shared_parts[i], (int)strcspn(file, "."), file);

            if (workspace_archive_name_is_valid(mk_str_of(name)))
                web_set_number(own, name, SHARED_NEW);
        }
    }
    return own;
}

static void shared_go_through(struct shared_pass *p, const struct society_local *l)
{
    MK_AUTO_VEC(struct shared_entry, entries); /* the state is lent only until a step blocks */
    const bool is_revised =
        mk_machine_innermost(l->workspace.machine)->revision >= WORKSPACE_HOST_ARCHIVES_SINCE;
    json_t *own = shared_own_files(p), *standing;
    struct mk_id cursor = MK_ZERO_ID;
    struct mk_bytes key, value;
    bool has_only_copy = false;
    struct mk_fault why;
    const char *name;

    while (is_revised &&
           mk_map_next(l->workspace.surfaces, WORKSPACE_HOST_ARCHIVES, &cursor, &key, &value)) {
        struct shared_entry e;

        MK_MUST(
            mk_decode(&e.key, &workspace_archive_key_type, mk_arena_bytes(p->a, key), p->a, NULL));
        MK_MUST(
            mk_decode(&e.value, &workspace_archive_type, mk_arena_bytes(p->a, value), p->a, NULL));
        MK_VEC_PUSH(&entries, e);
    }
    for (size_t i = 0; i < entries.n; i++) {
        const struct shared_entry *e = &entries.v[i];
        const char *of = mk_arena_printf(p->a, "%.*s", SOCIETY_STR(e->key.name));
        const char *copy = shared_copy_name(p, e);
        const bool is_own = web_has(own, of) &&
                            mk_peer_among(&p->s->o.key->peer, e->value.hosts.v, e->value.hosts.n);

        p->awaits_files |= !shared_store_has(p, &e->value);
        if (is_own && (e->value.stored || shared_store_has(p, &e->value)))
            web_set_number(own, of,
                           mk_max(web_get_number(own, of),
                                  (uint64_t)(e->value.stored ? SHARED_STORED : SHARED_OFFERED)));
        if (is_own && door_path_exists(
                          shared_path(p, copy))) /* written before this host could offer its own */
            mk_files_remove(p->s->o.loop, shared_path(p, copy), 0);
        name = is_own ? mk_arena_printf(p->a, "%s" SHARED_SUFFIX, of) : copy;
        shared_end_step(
            p, e->value.stored ? shared_compare(p, e, name, &why) : shared_confirm(p, e, &why),
            &why);
    }
    json_object_foreach(own, name, standing)
    {
        has_only_copy |= json_integer_value(standing) != SHARED_STORED;
        if (is_revised && p->votes && json_integer_value(standing) == SHARED_NEW)
            shared_end_step(p, shared_offer(p, mk_str_of(name), &why), &why);
    }
    p->s->keeper.shared.has_only_copy = p->votes && has_only_copy;
    json_decref(own);
}

static struct mk_id shared_state(const struct shared_pass *p, const struct society_local *l)
{
    MK_AUTO_BUF(text);
    const uint16_t revision = mk_machine_innermost(l->workspace.machine)->revision;

    mk_buf_printf(&text, "%u %d %" PRIu64 " %" PRIu64 " %" PRIu64, revision, p->votes,
                  l->workspace.roster->epoch, p->s->keeper.erasures.cleaned,
                  revision >= WORKSPACE_HOST_ARCHIVES_SINCE
                      ? mk_surface_index(l->workspace.surfaces, WORKSPACE_HOST_ARCHIVES)
                      : 0);
    for (size_t i = 0; i < MK_COUNT(shared_parts); i++)
        mk_buf_printf(&text, " %s %s", shared_stamp(p, shared_parts[i]),
                      shared_stamp(p, mk_arena_printf(p->a, SOCIETY_STATED "%s", shared_parts[i])));
    return mk_hash(mk_buf_bytes(&text));
}

int society_keep_shared(struct society_node *s, struct mk_fault *reterr)
{
    MK_AUTO_ARENA(a);
    struct society_shared_keeper *k = &s->keeper.shared;
    struct shared_pass p = {s, &a};
    struct society_local l;
    struct mk_id state;

    if (society_keep_look(s, &l, NULL) != 0 || l.workspace.replaying || l.board.replaying)
        return 0;
    if (k->checked == NULL)
        k->checked = json_object();
    p.votes = society_has_duties(s) && mk_roster_has(l.workspace.roster, &s->o.key->peer) &&
              society_workspace_retains(&l, &a);
    state = shared_state(&p, &l);
    if (!mk_id_eq(&state, &k->seen) || mk_now(l.loop) >= k->again_ns) {
        shared_go_through(&p, &l);
        k->seen = state;
        k->again_ns = mk_now(l.loop) + (p.files > SHARED_FILES_AT_ONCE   ? 0
                                        : p.error != 0 || p.awaits_files ? SHARED_SOON_NS
                                                                         : SHARED_AGAIN_NS);
        k->error = p.error;
        k->fault = p.fault;
    }
    return k->error == 0 ? 0
                         : mk_fault_from(reterr, k->error, &k->fault,
                                         "archived notes or traces are not on all hosts yet: %s",
                                         k->fault.text);
}

void society_keep_shared_close(struct society_node *s)
{
    json_decref(s->keeper.shared.checked);
}
