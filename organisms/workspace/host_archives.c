/* host_archives.c - names the files of old notes and traces that a society's hosts have written.
 *
 * The committee no longer has what such a file holds, so it cannot check the content. It records
 * who offered the file instead. After that, only a quorum changes it. */
#include "workspace/state.h"

#include <mosaik/erasure.h>
#include <mosaik/text.h>

#define HOST_ARCHIVES_STEM_MAX 64U
#define HOST_ARCHIVES_COST_MIN (64U << 10) /* of a file, which bounds their number */

bool workspace_archive_name_is_valid(struct mk_str name)
{
    if (!mk_str_skip(&name, "notes/") && !mk_str_skip(&name, "traces/"))
        return false;
    for (size_t i = 0; i < name.n; i++) {
        const char c = name.p[i];

        if (c != '-' && (c < '0' || c > '9') && (c < 'a' || c > 'z'))
            return false;
    }
    return name.n > 0 && name.n <= HOST_ARCHIVES_STEM_MAX;
}

/* The first host stays, since readers are told who stated the file. */
static void host_archives_add_host(struct mk_apply *a, struct workspace_archive *io)
{
    struct mk_peer *v = mk_arena_take(mk_apply_arena(a), (io->hosts.n + 1) * sizeof *v);
    size_t n = 0;

    for (size_t i = 0; i < io->hosts.n; i++) {
        if (i == 0 || mk_roster_has(mk_apply_roster(a), &io->hosts.v[i]))
            v[n++] = io->hosts.v[i];
    }
    if (!mk_peer_among(mk_apply_sender(a), v, n))
        v[n++] = *mk_apply_sender(a);
    io->hosts = (struct workspace_archive_hosts){v, n};
}

int workspace_offer_archive(struct workspace_machine *w, struct mk_apply *a,
                            const struct workspace_archive_key *key, struct mk_bytes command)
{
    struct workspace_archive fresh = {key->file, key->bytes};
    struct workspace_archive *x = mk_apply_get(a, WORKSPACE_HOST_ARCHIVES, key);

    if (!society_sent_by_member(a) || !w->retention.retains)
        return mk_refuse(a, "sender: only a host of a society offers a file of its archive");
    if (!workspace_archive_name_is_valid(key->name) || key->bytes > MK_FILE_MAX)
        return mk_refuse(a, "file: it is not one of notes or traces");
    if (x == NULL) {
        struct workspace_author *host =
            coa_table_ensure(&w->archivers, &(struct workspace_author){*mk_apply_sender(a)});
        const uint64_t cost = host->cost + mk_max(key->bytes, HOST_ARCHIVES_COST_MIN);

        if (cost <= WORKSPACE_ARCHIVE_QUOTA)
            host->cost = cost;
        else if (society_endorse(&w->endorsements, a, command))
            society_endorsements_spend(&w->endorsements, a, command);
        else
            return 0;
        x = &fresh;
    }
    host_archives_add_host(a, x);
    return mk_apply_set(a, WORKSPACE_HOST_ARCHIVES, key, x);
}

bool workspace_archive_was(const struct workspace_archive_key *key,
                           const struct workspace_archive *x, const struct mk_id *file)
{
    return !mk_id_eq(file, &x->file) &&
           (mk_id_eq(file, &key->file) || mk_id_among(file, x->former.v, x->former.n));
}

int workspace_store_archive(struct workspace_machine *w, struct mk_apply *a,
                            const struct workspace_archive_stored *c, struct mk_bytes command)
{
    struct workspace_archive *x = mk_apply_get(a, WORKSPACE_HOST_ARCHIVES, &c->key);
    const bool replaces = !mk_id_eq(&c->file, &c->old);

    if (!society_sent_by_member(a))
        return mk_refuse(a, "sender: only a member of the committee reports its files");
    if (x == NULL || !mk_id_eq(&x->file, &c->old) || x->stored != replaces ||
        (replaces ? c->bytes > MK_FILE_MAX : c->bytes != x->bytes) ||
        workspace_archive_was(&c->key, x, &c->file) ||
        !society_endorse(&w->endorsements, a, command))
        return 0;
    society_endorsements_spend(&w->endorsements, a, command);
    if (replaces) {
        const size_t n = mk_min(x->former.n + 1, WORKSPACE_ARCHIVE_FORMER_MAX);
        struct mk_id *former = mk_arena_take(mk_apply_arena(a), n * sizeof *former);

        former[0] = x->file;
        for (size_t i = 1; i < n; i++)
            former[i] = x->former.v[i - 1];
        x->former = (struct mk_ids){former, n};
    }
    x->file = c->file;
    x->bytes = c->bytes;
    x->stored = true;
    mk_apply_set(a, WORKSPACE_HOST_ARCHIVES, &c->key, x);
    if (replaces) /* the erasure is pending until the old file is gone */
        mk_map_erase_history(a, WORKSPACE_HOST_ARCHIVES);
    return 0;
}
