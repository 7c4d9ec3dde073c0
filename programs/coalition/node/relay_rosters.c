/* relay_rosters.c - see relay_rosters.h.
 *
 *     handshakes/ID.json     the present handshake
 *     handshakes/ID.rosters  the newest certified roster of each committee that counts
 *
 * ID is the start of the id that the handshake's first deployment had when it was allowed. */
#include "relay_rosters.h"
#include "followed.h"
#include "host.h"
#include "target.h"

#include <coalition/bind.h>
#include <coalition/report.h>
#include <internal/following.h>
#include <mosaik/loop.h>

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ROSTERS_FOLDER "handshakes"
#define ROSTERS_ASK_NS (5 * MK_S)
#define ROSTERS_FETCH_MS 5000u
#define ROSTERS_FETCH_PAUSE_MAX_NS (300 * MK_S)

struct relay_followed {
    char *path;
    struct coa_coalition_file file;
    struct coa_component *v; /* those that count */
    size_t n;
    struct mk_survey *survey;
    json_t *rosters; /* {deployment, epoch, hosts}, by the deployment that the handshake names */
    uint64_t ask_ns, fetch_ns, fetch_pause_ns;
    bool is_listed, is_unsaved;
};

/* --- a handshake ------------------------------------------------------------------------------ */

static int rosters_open_file(struct relay_followed *io, const char *path, struct mk_fault *reterr)
{
    struct coa_coalition_ids ids;
    size_t modules = 0;
    const int rv = coa_file_open(&io->file, path, disk_loader(), reterr);

    if (rv != 0)
        return rv;
    coa_coalition_derive(&io->file.config, &ids, NULL);
    io->n = coa_file_components(&io->file, &ids, &io->v, &io->file.arena);
    while (modules < io->n && io->v[modules].is_module)
        modules++;
    if (modules > 0)
        io->n = modules;
    for (size_t i = 0; i < io->n; i++) {
        const struct mk_reference *r = &io->v[i].reference;

        if (!r->has_version0 || mk_trust_to_forge(&r->trust, &r->roster) < 2)
            return mk_fault(reterr, MK_EREFUSED,
                            "%s: one key could forge the roster of %.*s, so a relay does not "
                            "follow it; give --allow each host's contact instead",
                            path, (int)r->label.n, r->label.p);
    }
    return io->n > 0 ? 0 : mk_fault(reterr, MK_EINVALID, "%s names no committee", path);
}

static const char *rosters_path_of(const char *dir, const struct relay_followed *x,
                                   struct mk_arena *a)
{
    return mk_arena_printf(a, "%s/" ROSTERS_FOLDER "/%.16s.json", dir,
                           MK_HEX(&x->v[0].reference.deployment));
}

static const char *rosters_store_of(const char *path, struct mk_arena *a)
{
    return mk_arena_printf(a, "%.*s.rosters", (int)(strlen(path) - strlen(".json")), path);
}

static int rosters_is_handshake(const struct dirent *entry)
{
    const char *dot = strrchr(entry->d_name, '.');

    return dot != NULL && strcmp(dot, ".json") == 0;
}

static size_t rosters_list(const char ***ret, const char *dir, struct mk_arena *a)
{
    const char *folder = host_path(a, dir, ROSTERS_FOLDER);
    struct dirent **entries = NULL;
    const int found = scandir(folder, &entries, rosters_is_handshake, alphasort);
    const size_t n = found > 0 ? (size_t)found : 0;

    *ret = mk_arena_take(a, (n + 1) * sizeof **ret);
    for (size_t i = 0; i < n; i++) {
        (*ret)[i] = host_path(a, folder, entries[i]->d_name);
        free(entries[i]);
    }
    free(entries);
    return n;
}

size_t relay_rosters_count(const char *dir)
{
    struct mk_arena a = {0};
    const char **paths;
    const size_t n = rosters_list(&paths, dir, &a);

    mk_arena_done(&a);
    return n;
}

/** The stored handshake that x is the first or the present version of; NULL: none. */
static const char *rosters_find(const char *dir, const struct relay_followed *x, struct mk_arena *a)
{
    const char **paths, *found = rosters_path_of(dir, x, a);

    if (path_exists(found))
        return found;
    found = NULL;
    for (size_t i = rosters_list(&paths, dir, a); found == NULL && i-- > 0;) {
        struct relay_followed other = {0};

        if (rosters_open_file(&other, paths[i], &(struct mk_fault){{0}}) == 0 &&
            mk_id_eq(&other.v[0].reference.deployment, &x->v[0].reference.deployment))
            found = paths[i];
        coa_coalition_file_done(&other.file);
    }
    return found;
}

static int rosters_store_handshake(const char *to, const char *from, struct mk_fault *reterr)
{
    struct coa_handshake h = {0};
    int rv = coa_handshake_make(&h, from, disk_loader(), reterr);

    if (rv == 0)
        rv = mk_files_store(to, 0, 0644, mk_str_bytes(h.json), reterr);
    coa_handshake_done(&h);
    return rv;
}

int relay_rosters_allow(const char *dir, const char *path, struct mk_fault *reterr)
{
    struct relay_followed x = {0};
    struct mk_arena a = {0};
    const char *folder = host_path(&a, dir, ROSTERS_FOLDER);
    int rv = rosters_open_file(&x, target_file(path), reterr);

    if (rv == 0 && mkdir_durably(folder, 0755) != 0 && errno != EEXIST)
        rv = mk_fault(reterr, MK_EIO, "%s: %s", folder, strerror(errno));
    if (rv == 0 && rosters_find(dir, &x, &a) == NULL)
        rv = rosters_store_handshake(rosters_path_of(dir, &x, &a), target_file(path), reterr);
    coa_coalition_file_done(&x.file);
    mk_arena_done(&a);
    return rv;
}

int relay_rosters_deny(const char *dir, const char *path, struct mk_fault *reterr)
{
    struct relay_followed x = {0};
    struct mk_arena a = {0};
    int rv = rosters_open_file(&x, target_file(path), reterr);
    const char *stored = rv == 0 ? rosters_find(dir, &x, &a) : NULL;

    if (rv == 0 && stored == NULL)
        rv = mk_fault(reterr, MK_ENOTFOUND,
                      "%s: the relay does not follow it; name a file of %s/" ROSTERS_FOLDER, path,
                      dir);
    if (stored != NULL && unlink(stored) != 0)
        rv = mk_fault(reterr, MK_EIO, "%s: %s", stored, strerror(errno));
    if (stored != NULL && rv == 0)
        (void)unlink(rosters_store_of(stored, &a)); /* there is none before the relay has run */
    coa_coalition_file_done(&x.file);
    mk_arena_done(&a);
    return rv;
}

/* --- following one ---------------------------------------------------------------------------- */

static void rosters_stop(struct relay_followed *x)
{
    mk_survey_free(x->survey);
    json_decref(x->rosters);
    coa_coalition_file_done(&x->file);
    *x = (struct relay_followed){
        .path = x->path, .fetch_ns = x->fetch_ns, .fetch_pause_ns = x->fetch_pause_ns};
}

static json_t *rosters_record(const struct mk_id *deployment, const struct mk_roster *r)
{
    json_t *hosts = json_array();

    for (size_t i = 0; i < r->peers.n; i++)
        json_array_append_new(hosts, json_id(&r->peers.v[i]));
    return json_pack("{s:o, s:I, s:o}", "deployment", json_id(deployment), "epoch",
                     (json_int_t)r->epoch, "hosts", hosts);
}

static json_t *rosters_recall(json_t *stored, const struct mk_reference *r)
{
    const char *origin;
    json_t *record;

    json_object_foreach(stored, origin, record)
    {
        if (strcmp(origin, MK_HEX(&r->deployment)) == 0 ||
            strcmp(text_at(record, "deployment"), MK_HEX(&r->deployment)) == 0)
            return json_incref(record);
    }
    return rosters_record(&r->deployment, &r->roster);
}

static void rosters_start(struct relay_rosters *r, struct relay_followed *x)
{
    struct mk_fault why = {{0}};
    struct mk_arena a = {0};
    json_t *stored = json_load_file(rosters_store_of(x->path, &a), 0, NULL);

    if (rosters_open_file(x, x->path, &why) != 0) {
        complain_from(STATUS_DONE, &why, "warning: %s", why.text);
        x->n = 0;
    }
    x->rosters = json_object();
    x->survey = mk_survey_new(r->net);
    mk_survey_follow(x->survey, MK_FOLLOW_ALWAYS);
    for (size_t i = 0; i < x->n; i++) {
        const struct mk_reference *first = &x->v[i].reference;

        mk_survey_add(x->survey, first);
        json_object_set_new(x->rosters, MK_HEX(&first->deployment), rosters_recall(stored, first));
    }
    json_decref(stored);
    mk_arena_done(&a);
}

/* After a restart the chain is read from its beginning, and the stored roster holds meanwhile. */
static void rosters_advance(struct relay_followed *x, size_t i)
{
    const struct mk_id *origin = &x->v[i].reference.deployment;
    const json_t *known = json_object_get(x->rosters, MK_HEX(origin));
    struct mk_id deployment;
    const struct mk_roster *roster = mk_survey_certified(x->survey, &deployment, i);

    if (roster == NULL || (strcmp(text_at(known, "deployment"), MK_HEX(&deployment)) == 0
                               ? roster->epoch <= (uint64_t)number_of(known, "epoch")
                               : mk_id_eq(&deployment, origin)))
        return;
    json_object_set_new(x->rosters, MK_HEX(origin), rosters_record(&deployment, roster));
    x->is_unsaved = true;
}

static void rosters_save(struct relay_followed *x)
{
    struct mk_arena a = {0};
    struct mk_buf text = {0};

    mk_json_dump(&text, x->rosters, JSON_INDENT(2));
    x->is_unsaved = mk_files_store(rosters_store_of(x->path, &a), 0, 0644, mk_buf_bytes(&text),
                                   &(struct mk_fault){{0}}) != 0;
    mk_buf_done(&text);
    mk_arena_done(&a);
}

/* The last roster of the retired committee stays allowed until the hosts have given the files. */
static void rosters_fetch(struct relay_rosters *r, struct relay_followed *x)
{
    struct mk_fault why = {{0}};
    struct mk_buf text = {0};
    const bool is_new = follow_handshake_on(r->loop, r->net, &text, x->path, ROSTERS_FETCH_MS) == 0;

    x->fetch_pause_ns = mk_min(2 * x->fetch_pause_ns + MK_S, ROSTERS_FETCH_PAUSE_MAX_NS);
    x->fetch_ns = mk_now(r->loop) + x->fetch_pause_ns;
    if (is_new && path_exists(x->path)) { /* it may have been denied meanwhile */
        if (mk_files_store(x->path, 0, 0644, mk_buf_bytes(&text), &why) != 0)
            complain_from(STATUS_DONE, &why, "warning: %s", why.text);
        rosters_stop(x);
        rosters_start(r, x);
    }
    mk_buf_done(&text);
}

static void rosters_follow(struct relay_rosters *r, struct relay_followed *x)
{
    const uint64_t now = mk_now(r->loop);
    bool has_ended = false;

    if (now >= x->ask_ns) {
        mk_survey_doubt(x->survey);
        x->ask_ns = now + ROSTERS_ASK_NS;
    }
    for (size_t i = 0; i < x->n; i++) {
        rosters_advance(x, i);
        has_ended |= mk_survey_ended(x->survey, i) != NULL;
    }
    if (x->is_unsaved)
        rosters_save(x);
    if (has_ended && now >= x->fetch_ns)
        rosters_fetch(r, x);
}

static void rosters_put_hosts(struct mk_buf *allowed, const struct relay_followed *x)
{
    const char *origin;
    json_t *record;

    json_object_foreach(x->rosters, origin, record)
    {
        const json_t *hosts = json_object_get(record, "hosts");

        for (size_t i = 0; i < json_array_size(hosts); i++) {
            const char *hex = json_string_value(json_array_get(hosts, i));
            struct mk_peer peer;

            if (hex != NULL && mk_peer_unhex(&peer, mk_str_of(hex)) == 0)
                mk_buf_put(allowed, &peer, sizeof peer);
        }
    }
}

/* --- all of them ------------------------------------------------------------------------------ */

static struct relay_followed **rosters_all(const struct relay_rosters *r, size_t *ret_n)
{
    *ret_n = r->followed.n / sizeof(struct relay_followed *);
    return (struct relay_followed **)(void *)r->followed.p;
}

static struct relay_followed *rosters_get(struct relay_rosters *r, const char *path)
{
    size_t n;
    struct relay_followed **v = rosters_all(r, &n), *x;

    for (size_t i = 0; i < n; i++) {
        if (strcmp(v[i]->path, path) == 0)
            return v[i];
    }
    x = mk_alloc(sizeof *x);
    x->path = mk_memdup(path, strlen(path) + 1);
    rosters_start(r, x);
    mk_buf_put(&r->followed, (const void *)&x, sizeof(struct relay_followed *));
    return x;
}

static void rosters_drop_unlisted(struct relay_rosters *r)
{
    size_t n, kept = 0;
    struct relay_followed **v = rosters_all(r, &n);

    for (size_t i = 0; i < n; i++) {
        if (v[i]->is_listed) {
            v[i]->is_listed = false;
            v[kept++] = v[i];
            continue;
        }
        rosters_stop(v[i]);
        mk_free(v[i]->path);
        mk_free(v[i]);
    }
    r->followed.n = kept * sizeof(struct relay_followed *);
}

void relay_rosters_work(struct relay_rosters *r, struct mk_buf *allowed)
{
    struct mk_arena a = {0};
    const char **paths;

    for (size_t i = rosters_list(&paths, r->dir, &a); i-- > 0;) {
        struct relay_followed *x = rosters_get(r, paths[i]);

        rosters_follow(r, x);
        rosters_put_hosts(allowed, x);
        x->is_listed = true;
    }
    rosters_drop_unlisted(r);
    mk_arena_done(&a);
}

void relay_rosters_done(struct relay_rosters *r)
{
    rosters_drop_unlisted(r);
    mk_buf_done(&r->followed);
}
