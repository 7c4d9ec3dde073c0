/* recorder.c - gives a journal's recorder what it needs of its member (journal/recorder.h). */
#include "group/certificates/heads.h"
#include "group/core/clocks.h"
#include "group/core/room.h"
#include "group/core/wake.h"
#include "group/replication/replication.h"
#include "journal/recorder.h"

#define RECORDING_MARGIN (UINT64_C(1) << 30) /* or a tenth of a smaller disk */

static struct mk_state *recording_state(void *arg)
{
    return ((struct mk_group *)arg)->st;
}

static bool recording_certificate(void *arg, unsigned surface, uint64_t index,
                                  struct mk_certificate *ret,
                                  struct mk_peer_signature room[MK_ROSTER_MAX])
{
    return mk_heads_find(arg, surface, index, ret, room);
}

static void recording_renew(void *arg)
{
    mk_time_want(arg);
}

static void recording_barrier(void *arg)
{
    mk_group_barrier(arg);
}

static void recording_wake(void *arg)
{
    mk_group_wake(arg);
}

/* Twice what the member needs, so that the state can grow before the owner must act. */
static uint64_t recording_reserve(void *arg)
{
    const struct mk_group *g = arg;

    return 2 * mk_headroom_disk_needed(g) +
           mk_min(RECORDING_MARGIN, mk_env_headroom(g->env).disk_size / 10);
}

void mk_group_record(struct mk_group *g, struct mk_journal *j)
{
    static const struct mk_recorder_ops ops = {recording_state, recording_certificate,
                                               recording_renew, recording_barrier,
                                               recording_wake,  recording_reserve};

    mk_recorder_free(g->recorder);
    g->recorder = j != NULL ? mk_recorder_new(g->env, j, &g->deployment, &ops, g) : NULL;
}

uint64_t mk_group_journal_reserve(struct mk_group *g)
{
    return recording_reserve(g);
}
