/* records.c - see records.h. */
#include "records.h"

#include "door/data/folder.h"

#include <mosaik/text.h>
#include <mosaik/world.h>

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define TIMES_APART_MS 2000u /* the coarsest times of file systems */

MK_STRUCT_DEFINE(society_record, "Member", SOCIETY_RECORD_TABLE)

static int records_order(const void *a, const void *b)
{
    const struct society_record *x = a, *y = b;

    if (x->invited_s != y->invited_s)
        return x->invited_s < y->invited_s ? -1 : 1;
    return mk_id_cmp(&x->secret, &y->secret);
}

/* A damaged file shuts out its own member, and nobody else. */
static void records_read(struct society_records *r, const char *folder)
{
    json_t *paths = door_folder_list(folder);

    mk_arena_done(&r->arena);
    r->v = mk_arena_take(&r->arena, (json_array_size(paths) + 1) * sizeof *r->v);
    r->n = 0;
    r->skipped.text[0] = '\0';
    for (size_t i = 0; i < json_array_size(paths); i++) {
        const char *path = json_string_value(json_array_get(paths, i)), *end = strrchr(path, '.');

        if (end != NULL && strcmp(end, ".json") == 0)
            r->n += membership_json_read(r->loop, &r->v[r->n], &society_record_type, path,
                                         &r->arena, &r->skipped) == 0;
    }
    qsort(r->v, r->n, sizeof *r->v, records_order);
    json_decref(paths);
}

/* The folder is opened even if it is as it was: a listing that fails would look like no members. */
static int records_open(struct society_records *r, bool lock, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const char *folder = mk_files_join(&a, r->dir, MK_STR(SOCIETY_MEMBERS));
    const int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC); /* tidy: ok, to lock it */
    uint64_t changed_ms = 0;
    struct stat st;
    int rv = 0;

    if (fd < 0 || (lock && flock(fd, LOCK_EX) != 0) || fstat(fd, &st) != 0)
        rv = mk_fault(reterr, MK_EIO, "%s: %s", folder, strerror(errno));
    else
        changed_ms = (uint64_t)st.st_mtim.tv_sec * 1000 + (uint64_t)st.st_mtim.tv_nsec / MK_MS;
    r->locked = lock && rv == 0;
    r->lock = fd;
    if (!r->locked && fd >= 0)
        close(fd);
    if (rv == 0 && (lock || r->changed_ms == 0 || changed_ms != r->changed_ms)) {
        const bool settled = changed_ms + TIMES_APART_MS < mk_wall_ms(r->loop);

        records_read(r, folder);
        r->changed_ms = settled && r->skipped.text[0] == '\0' ? changed_ms : 0;
    }
    mk_arena_done(&a);
    return rv;
}

int society_records_refresh(struct society_records *r, struct mk_fault *reterr)
{
    return records_open(r, false, reterr);
}

int society_records_lock(struct society_records *r, struct mk_fault *reterr)
{
    return records_open(r, true, reterr);
}

void society_records_unlock(struct society_records *r)
{
    if (r->locked)
        close(r->lock);
    r->locked = false;
}

int society_records_save(struct society_records *r, const struct society_record *x,
                         struct mk_fault *reterr)
{
    r->changed_ms = 0;
    return membership_json_write(r->loop,
                                 mk_arena_printf(&r->arena, "%s/" SOCIETY_MEMBERS "/%.*s-%.8s.json",
                                                 r->dir, (int)x->name.n, x->name.p,
                                                 MK_HEX(&x->secret)),
                                 &society_record_type, x, reterr);
}

int society_records_end(struct society_records *r, struct society_record *x,
                        membership_standing_d how, struct mk_fault *reterr)
{
    x->ended = how;
    x->ended_s = mk_wall_ms(r->loop) / 1000;
    return society_records_save(r, x, reterr);
}

void society_records_done(struct society_records *r)
{
    society_records_unlock(r);
    mk_arena_done(&r->arena);
}

membership_standing_d society_record_standing(const struct society_record *x, uint64_t now_s)
{
    const bool over = x->until_s != 0 && now_s >= x->until_s;

    if (x->ended != membership_standing_Member)
        return x->ended;
    if (!x->peer.some && (over || now_s >= x->expires_s))
        return membership_standing_Expired;
    return over ? membership_standing_Ended : membership_standing_Member;
}

bool society_record_admits(const struct society_record *x, uint64_t now_s)
{
    return x->peer.some &&
           (x->seated || society_record_standing(x, now_s) == membership_standing_Member);
}

struct society_record *society_records_of(const struct society_records *r,
                                          const struct mk_peer *peer, uint64_t now_s)
{
    struct society_record *found = NULL;

    for (struct society_record *x = r->v; x < r->v + r->n; x++) {
        if (x->peer.some && mk_peer_eq(&x->peer.v, peer) &&
            (found == NULL || !society_record_admits(found, now_s)))
            found = x;
    }
    return found;
}

struct society_record *society_records_named(const struct society_records *r, struct mk_str name,
                                             bool host)
{
    for (struct society_record *x = r->v + r->n; x-- > r->v;) {
        if (x->host == host && x->name.n == name.n && strncasecmp(x->name.p, name.p, name.n) == 0)
            return x;
    }
    return NULL;
}

struct membership_hosts society_records_hosts(const struct society_records *r, struct mk_arena *a)
{
    struct membership_host *v = mk_arena_take(a, MEMBERSHIP_HOSTS_MAX * sizeof *v);
    size_t n = 0;

    for (const struct society_record *x = r->v; x < r->v + r->n && n < MEMBERSHIP_HOSTS_MAX; x++) {
        if (x->host && society_record_admits(x, 0))
            v[n++] = (struct membership_host){x->name, x->peer.v, x->address,
                                              x->ended == membership_standing_Member, x->seated};
    }
    return (struct membership_hosts){v, n};
}
