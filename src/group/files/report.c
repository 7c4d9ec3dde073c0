/* report.c - what the store tells operators: its status, and lines for the log. */
#include "group/files/disk.h"
#include "group/files/files.h"
#include "group/files/parts.h"
#include "group/files/wire.h"

#include <inttypes.h>

#define REPORT_ERROR_NS (30 * MK_S) /* for which a failed write is shown, unless one succeeds */

bool mk_filestore_is_complete(struct mk_filestore *s)
{
    const uint64_t sources = s->counts.missing > 0 ? mk_file_sources(s) : 0;

    for (unsigned i = 0; i < MK_FILE_SOURCES && s->counts.missing > 0; i++) {
        const bool dialed = i < MK_FILE_PEERS_MAX && s->peers[i].used &&
                            mk_roster_has(&s->g->reseat.roster, &s->peers[i].peer) &&
                            mk_net_first_dial(s->g->net, &s->peers[i].peer);

        if ((dialed || (sources & MK_FILE_BIT(i)) != 0) && !mk_file_is_exhausted(s, i))
            return false;
    }
    return true;
}

bool mk_filestore_is_catching_up(struct mk_filestore *s)
{
    if (s == NULL || s->has_caught_up)
        return false;
    mk_file_index_refresh(s);
    return !mk_filestore_is_complete(s);
}

static uint64_t report_roster_sources(const struct mk_filestore *s)
{
    uint64_t sources = 0;

    for (unsigned i = 0; i < MK_FILE_PEERS_MAX; i++) {
        if (s->peers[i].used && mk_roster_has(&s->g->reseat.roster, &s->peers[i].peer))
            sources |= MK_FILE_BIT(i);
    }
    return sources;
}

/* Counts the committed files that all those sources lack. */
static uint64_t report_lacking(const struct mk_filestore *s, uint64_t sources)
{
    uint64_t n = 0;

    for (uint64_t rest = sources; rest != 0; rest &= rest - 1) {
        if (s->n_lacking[__builtin_ctzll(rest)] == 0)
            return 0;
    }
    for (unsigned queue = MK_FILES_WANTED; queue < MK_FILE_QUEUES; queue++) {
        mk_list_each_of (const struct mk_file_entry, f, &s->queues[queue], node)
            n += f->n_committed > 0 && (f->lacking & sources) == sources;
    }
    return n;
}

static int report_error(const struct mk_filestore *s)
{
    if (mk_now(s->env) < s->write_error_ns + REPORT_ERROR_NS && s->write_error != 0)
        return s->write_error;
    return mk_file_first(s, MK_FILES_NO_ROOM) != NULL ? s->last_error : 0;
}

void mk_filestore_status(struct mk_filestore *s, struct mk_filestore_status *ret)
{
    mk_file_index_refresh(s);
    *ret = s->counts;
    ret->complete = mk_filestore_is_complete(s);
    ret->error = report_error(s);
    if (ret->missing == 0)
        return;
    ret->unavailable = report_lacking(s, mk_file_sources(s));
    ret->lost = report_lacking(s, mk_file_sources(s) | report_roster_sources(s));
}

bool mk_filestore_news(struct mk_filestore *s, struct mk_fault *ret)
{
    if (s == NULL)
        return false;
    if (s->logged.damaged != s->counts.damaged) {
        s->logged.damaged = s->counts.damaged;
        mk_fault(ret, 0, "%s is damaged or gone; it will be fetched from another member",
                 mk_file_path(&s->g->deployment, &s->last_damaged, NULL).text);
        return true;
    }
    if (s->logged.error != report_error(s)) {
        s->logged.error = report_error(s);
        mk_fault(ret, 0, "a file could not be stored: %s", mk_strerror(s->logged.error));
        if (s->logged.error != 0)
            return true;
    }
    /* Once the store is complete, all that it still misses is unavailable. */
    if (!s->was_complete || s->logged.unavailable == s->counts.missing ||
        !mk_filestore_is_complete(s) || !mk_filestore_is_current(s))
        return false;
    s->logged.unavailable = s->counts.missing;
    mk_fault(ret, 0,
             "no reachable member has %" PRIu64 " of the files; start the other members, or copy "
             "`" MK_FILE_FOLDER "` from a backup into this node's `dir`",
             s->counts.missing);
    return s->counts.missing > 0;
}
