/* records.c - see records.h. */
#include "records.h"

#include "gateway/data/folder.h"

#include <mosaik/text.h>
#include <mosaik/world.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define COPY_MAX (256u << 20)
#define WHOLE ".record"    /* beside each file, with all of its record; a stored one may lack it */
#define DETAILS ".details" /* and with the record's details, if it has any */

#define RECORDS_RELEASED_TABLE(F, S)   \
    F(S, mk_name, name)                \
    F(S, mk_bool, host)                \
    F(S, mk_id, secret) /* its hash */ \
    F(S, mk_id, invitation)            \
    F(S, mk_u64, invited_s)            \
    F(S, mk_u64, expires_s)            \
    F(S, mk_u64, until_s)              \
    F(S, mk_opt_peer, peer)            \
    F(S, mk_u64, joined_s)             \
    F(S, membership_address, address)  \
    F(S, mk_bool, seated)              \
    F(S, membership_standing, ended)   \
    F(S, mk_u64, ended_s)              \
    F(S, membership_reason, reason)
MK_STRUCT_DECLARE(society_records_released, RECORDS_RELEASED_TABLE)
MK_STRUCT_DEFINE(society_records_released, "Member", RECORDS_RELEASED_TABLE)

#define RECORDS_COPY_TABLE(F, S)      \
    F(S, mk_u64, version)             \
    F(S, membership_records, records) \
    F(S, mk_id, checksum)
MK_STRUCT_DECLARE(society_records_copy, RECORDS_COPY_TABLE)
MK_STRUCT_DEFINE(society_records_copy, "MemberListCopy", RECORDS_COPY_TABLE)

/* From revision 3 on, a second file counts. The first says which revision the list has. */
#define RECORDS_DETAILED_TABLE(F, S)  \
    F(S, mk_u64, version)             \
    F(S, membership_entries, entries) \
    F(S, mk_id, checksum)
MK_STRUCT_DECLARE(society_records_detailed, RECORDS_DETAILED_TABLE)
MK_STRUCT_DEFINE(society_records_detailed, "MemberListDetailedCopy", RECORDS_DETAILED_TABLE)

struct membership_context society_context(const struct membership *m,
                                          const struct membership_list *l)
{
    const uint64_t now_s = mk_wall_ms(m->loop) / 1000;

    return (struct membership_context){m->charter->workspace, now_s, now_s,
                                       membership_list_revision(l)};
}

/* The JSON files of a directory, by name. */
static json_t *records_list(const char *folder)
{
    json_t *paths = door_folder_list(folder);

    for (size_t i = json_array_size(paths); i-- > 0;) {
        const char *end = strrchr(json_string_value(json_array_get(paths, i)), '.');

        if (end == NULL || strcmp(end, ".json") != 0)
            json_array_remove(paths, i);
    }
    return paths;
}

/* --- members/ --------------------------------------------------------------------------------- */

static int records_read_one(const struct membership *m, struct membership_record *x,
                            const char *path, struct mk_arena *a, struct mk_fault *reterr)
{
    const char *whole = mk_arena_printf(a, "%s" WHOLE, path);
    const char *details = mk_arena_printf(a, "%s" DETAILS, path);
    struct society_records_released r = {0};
    int rv = membership_json_read(m->loop, &r, &society_records_released_type, path, a, reterr);

    *x = (struct membership_record){r.secret, r.secret};
    if (rv == 0 && door_path_exists(whole))
        rv = membership_json_read(m->loop, x, &membership_record_type, whole, a, reterr);
    if (rv == 0 && door_path_exists(details))
        rv = membership_json_read(m->loop, &x->details, &membership_details_type, details, a,
                                  reterr);
    if (rv != 0)
        return rv;
    x->name = r.name;
    x->host = r.host;
    x->invitation = r.invitation;
    x->invited_s = r.invited_s;
    x->expires_s = r.expires_s;
    x->until_s = r.until_s;
    x->peer = r.peer;
    x->joined_s = r.joined_s;
    x->address = r.address;
    x->seated = r.seated;
    x->ended = r.ended;
    x->ended_s = r.ended_s;
    x->reason = r.reason;
    x->founder = r.peer.some && mk_peer_eq(&r.peer.v, &m->charter->founder.peer);
    return 0;
}

/* Fills in what release 0.3.0 implied: the founder invited everybody, and wants each joined host.
 */
static void records_complete(struct membership_list *l, const struct membership_record *founder)
{
    const struct membership_ballot aye = {founder->peer.v, membership_motion_AddHost};
    size_t seated = 0;

    for (size_t i = 0; i < l->n; i++)
        seated += l->v[i].seated;
    for (struct membership_record *x = l->v; x < l->v + l->n; x++) {
        if (mk_id_is_zero(&x->invited_by))
            x->invited_by = founder->id;
        x->admin &= x->ended == membership_standing_Member;
        if (!x->host || !x->peer.some || x->approved || x->ended != membership_standing_Member)
            continue;
        x->approved = x->admin = x->seated || seated < MK_TRUST_MEMBERS_MIN;
        if (x->approved || x->ballots.n == 0)
            x->ballots = (struct membership_ballots){mk_arena_copy(&l->arena, &aye, sizeof aye),
                                                     !x->approved};
    }
}

int society_records_read(const struct membership *m, struct membership_list *ret,
                         struct mk_fault *ret_skipped, struct mk_fault *reterr)
{
    struct membership_list read = {0};
    json_t *paths = records_list(mk_files_join(&read.arena, m->folder, MK_STR(SOCIETY_MEMBERS)));
    struct membership_record *founder;
    int rv = 0;

    ret_skipped->text[0] = '\0';
    read.v = mk_arena_take(&read.arena, (json_array_size(paths) + 1) * sizeof *read.v);
    for (size_t i = 0; i < json_array_size(paths); i++)
        read.n += records_read_one(m, &read.v[read.n], json_string_value(json_array_get(paths, i)),
                                   &read.arena, ret_skipped) == 0;
    founder = membership_list_founder(&read);
    if (founder != NULL) {
        records_complete(&read, founder);
        founder->uses = MEMBERSHIP_DETAILS_SINCE;
        membership_list_set(ret, read.v, read.n);
    } else {
        rv = mk_fault_from(reterr, MK_EIO, ret_skipped,
                           "%s/" SOCIETY_MEMBERS
                           ": the founder's record cannot be read; restore it. %s",
                           m->folder, ret_skipped->text);
    }
    membership_list_done(&read);
    json_decref(paths);
    return rv;
}

int society_records_lock(const char *dir, int *ret_fd, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const char *folder = mk_files_join(&a, dir, MK_STR(SOCIETY_MEMBERS));
    const int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC); /* tidy: ok, to lock it */
    int rv = 0;

    if (fd < 0 || flock(fd, LOCK_EX) != 0)
        rv = mk_fault(reterr, MK_EIO, "%s: %s", folder, strerror(errno));
    if (!door_path_exists(folder) || door_path_exists(mk_files_join(&a, dir, MK_STR(SOCIETY_COPY))))
        rv = mk_fault(reterr, MK_ESTALE, "the member list has moved into the log");
    if (rv != 0 && fd >= 0)
        close(fd);
    *ret_fd = fd;
    mk_arena_done(&a);
    return rv;
}

int society_records_save(struct mk_env *loop, const char *dir, const struct membership_record *x,
                         struct mk_fault *reterr)
{
    const struct society_records_released r = {
        x->name, x->host,     x->id,      x->invitation, x->invited_s, x->expires_s, x->until_s,
        x->peer, x->joined_s, x->address, x->seated,     x->ended,     x->ended_s,   x->reason};
    struct mk_arena a = {0};
    const char *path = mk_arena_printf(&a, "%s/" SOCIETY_MEMBERS "/%.*s-%.8s.json", dir,
                                       (int)x->name.n, x->name.p, MK_HEX(&x->id));
    const char *details = mk_arena_printf(&a, "%s" DETAILS, path);
    struct membership_record whole = *x;
    int rv = 0;

    whole.uses = x->founder ? 0 : x->uses; /* the founder's is the list's revision */
    if (door_path_exists(details) ||
        !mk_bytes_eq(mk_encode_in(&a, &membership_details_type, &x->details),
                     mk_encode_in(&a, &membership_details_type, &(struct membership_details){0})))
        rv = membership_json_write(loop, details, &membership_details_type, &x->details, reterr);
    if (rv == 0)
        rv = membership_json_write(loop, mk_arena_printf(&a, "%s" WHOLE, path),
                                   &membership_record_type, &whole, reterr);
    if (rv == 0)
        rv = membership_json_write(loop, path, &society_records_released_type, &r, reterr);
    mk_arena_done(&a);
    return rv;
}

/* Other hosts cannot vote on files. Under majority trust, the seat stays until they have the list.
 */
static void records_remove_host(struct membership_record *x, const struct membership *m)
{
    if (!membership_record_has_ballot(x, membership_motion_RemoveHost, &m->charter->founder.peer) ||
        x->founder)
        return;
    x->ended = membership_standing_Removed;
    x->ended_s = mk_wall_ms(m->loop) / 1000;
    x->ballots.n = 0;
}

int society_records_change(const struct membership *m, const struct membership_command *c,
                           struct mk_fault *reterr)
{
    struct membership_context context;
    struct membership_effect effect = {0};
    struct membership_list list = {0};
    struct mk_fault skipped;
    int fd, rv = society_records_lock(m->folder, &fd, reterr);

    if (rv != 0)
        return rv;
    rv = society_records_read(m, &list, &skipped, reterr);
    context = society_context(m, &list);
    context.agreed_s = 0; /* no file is dropped */
    if (rv == 0)
        rv = membership_decide(&list, &effect, c, &context, &list.arena, reterr);
    for (size_t i = 0; rv == 0 && i < effect.changed.n; i++) {
        if (effect.changed.v[i].founder && !effect.changed.v[i].admin)
            rv =
                mk_fault(reterr, MK_EREFUSED,
                         "the founder cannot be removed until its host has put the list of members "
                         "into the log; start the hosts, and try again");
    }
    for (size_t i = 0; rv == 0 && i < effect.changed.n; i++) {
        struct membership_record x = effect.changed.v[i];

        records_remove_host(&x, m);
        rv = society_records_save(m->loop, m->folder, &x, reterr);
    }
    membership_list_done(&list);
    close(fd);
    return rv;
}

/* The directory is renamed so that nobody changes files that no longer count. */
int society_records_freeze(const struct membership *m, struct mk_fault *reterr)
{
    struct membership_list list = {0};
    struct mk_fault skipped;
    int fd, rv = society_records_lock(m->folder, &fd, reterr);

    if (rv != 0)
        return rv;
    rv = society_records_read(m, &list, &skipped, reterr);
    if (rv == 0 && skipped.text[0] != '\0')
        rv =
            mk_fault_from(reterr, MK_EIO, &skipped,
                          "%s; the members are not replicated until you repair or delete that file",
                          skipped.text);
    if (rv == 0)
        rv = society_copy_write(m, &list, 0, reterr);
    if (rv == 0 && rename(mk_files_join(&list.arena, m->folder, MK_STR(SOCIETY_MEMBERS)),
                          mk_files_join(&list.arena, m->folder, MK_STR(SOCIETY_IMPORTED))) != 0)
        rv = mk_fault(reterr, MK_EIO, "%s/" SOCIETY_IMPORTED ": %s", m->folder, strerror(errno));
    membership_list_done(&list);
    close(fd);
    return rv;
}

/* --- the copy --------------------------------------------------------------------------------- */

/* checksum is that field of *ret. */
static int records_read_copy(const struct membership *m, void *ret, struct mk_id *checksum,
                             const struct mk_type *type, const char *name, struct mk_arena *a,
                             struct mk_fault *reterr)
{
    const char *path = mk_files_join(a, m->folder, mk_str_of(name));
    struct mk_bytes bytes;
    const int rv = coa_disk_read(m->loop, &bytes, path, COPY_MAX, a, reterr);

    if (rv != 0 && (rv != MK_ENOTFOUND || type == &society_records_copy_type))
        return rv;
    if (rv == 0 && mk_decode(ret, type, bytes, a, NULL) == 0) {
        const struct mk_id stated = *checksum;

        *checksum = MK_ZERO_ID;
        *checksum = mk_hash(mk_encode_in(a, type, ret));
        if (mk_id_eq(&stated, checksum))
            return 0;
    }
    return mk_fault(reterr, MK_ECORRUPT, "%s is damaged; restart the host, which writes it again",
                    path);
}

int society_copy_read(const struct membership *m, struct membership_list *ret,
                      uint64_t *ret_version, struct mk_fault *reterr)
{
    struct society_records_detailed detailed = {0};
    struct society_records_copy copy = {0};
    struct membership_list read = {0};
    struct mk_arena a = {0};
    int rv = records_read_copy(m, &copy, &copy.checksum, &society_records_copy_type, SOCIETY_COPY,
                               &a, reterr);

    if (rv == 0)
        membership_list_set(&read, copy.records.v, copy.records.n);
    if (rv == 0 && membership_list_revision(&read) >= MEMBERSHIP_DETAILS_SINCE) {
        rv = records_read_copy(m, &detailed, &detailed.checksum, &society_records_detailed_type,
                               SOCIETY_COPY DETAILS, &a, reterr);
        copy = (struct society_records_copy){detailed.version,
                                             {detailed.entries.v, detailed.entries.n}};
    }
    if (rv == 0) {
        membership_list_set(ret, copy.records.v, copy.records.n);
        *ret_version = copy.version;
    }
    membership_list_done(&read);
    mk_arena_done(&a);
    return rv;
}

/* checksum is that field of *copy, and zero. */
static int records_write_copy(const struct membership *m, void *copy, struct mk_id *checksum,
                              const struct mk_type *type, const char *name, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    int rv = mk_validate(type, copy, reterr);

    if (rv != 0)
        return rv;
    *checksum = mk_hash(mk_encode_in(&a, type, copy));
    rv = mk_files_write(m->loop, mk_files_join(&a, m->folder, mk_str_of(name)), MK_FILES_SECRET,
                        mk_encode_in(&a, type, copy), reterr);
    mk_arena_done(&a);
    return rv;
}

int society_copy_write(const struct membership *m, const struct membership_list *l,
                       uint64_t version, struct mk_fault *reterr)
{
    struct society_records_detailed detailed = {version, {l->v, l->n}};
    struct society_records_copy copy = {version, {l->v, l->n}};
    int rv = 0;

    if (membership_list_revision(l) >= MEMBERSHIP_DETAILS_SINCE)
        rv = records_write_copy(m, &detailed, &detailed.checksum, &society_records_detailed_type,
                                SOCIETY_COPY DETAILS, reterr);
    return rv != 0 ? rv
                   : records_write_copy(m, &copy, &copy.checksum, &society_records_copy_type,
                                        SOCIETY_COPY, reterr);
}

/* --- pending/ --------------------------------------------------------------------------------- */

/* A name begins with its place, since the clock may go back between two commands. */
int society_pending_add(const struct membership *m, const struct membership_command *c,
                        struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const char *folder = mk_files_join(&a, m->folder, MK_STR(SOCIETY_PENDING));
    json_t *paths = records_list(folder);
    const char *last = json_string_value(json_array_get(paths, json_array_size(paths) - 1));
    const char *name = last != NULL ? strrchr(last, '/') + 1 : "0";
    const unsigned long place = strtoul(name, NULL, 10) + 1; /* tidy: ok, a prefix of our own */
    const int rv = membership_json_write(
        m->loop, mk_arena_printf(&a, "%s/%08lu-%.16s.json", folder, place, MK_HEX(&c->signature)),
        &membership_command_type, c, reterr);

    json_decref(paths);
    mk_arena_done(&a);
    return rv;
}

int society_pending_read(const struct membership *m, struct membership_command *ret,
                         const char **ret_path, size_t i, struct mk_arena *a,
                         struct mk_fault *reterr)
{
    json_t *paths = records_list(mk_files_join(a, m->folder, MK_STR(SOCIETY_PENDING)));
    const char *path = json_string_value(json_array_get(paths, i));
    int rv = MK_ENOTFOUND;

    if (path != NULL) {
        *ret_path = mk_arena_str(a, mk_str_of(path)).p;
        rv = membership_json_read(m->loop, ret, &membership_command_type, path, a, reterr);
    }
    json_decref(paths);
    return rv;
}
