/* diverged.c - see diverged.h.
 *
 *   the reason is stored --> the member halts --> the log is copied to a folder --> one frame
 *   removes it from the store --> the member opens again, blank, as after a lost disk
 *
 * What it knows of rosters stays, so it neither founds the committee again nor believes the old
 * members. After a crash before that frame, the stored reason makes it begin again. */
#include "group/roster/diverged.h"

#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/core/written.h"
#include "group/roster/ended.h"
#include "group/roster/founding.h"
#include "state/image.h"

#include <inttypes.h>
#include <mosaik/files.h>
#include <stdio.h>

#define FACT_DIVERGED "diverged"   /* text: why the log is to be set aside */
#define FACT_SET_ASIDE "set-aside" /* pc(u64): the newest epoch that was known when it last was */
#define FOLDER_MAX 64u
#define SHOWN_NS (600 * MK_S)

static const char *const diverged_kept_facts[] = {FACT_ROSTER,       FACT_CHANGES, FACT_TRUST,
                                                  FACT_ENDED_ROSTER, FACT_ENDED,   FACT_REMOVAL,
                                                  FACT_SWITCHED,     FACT_SHOWN};

void mk_diverged_open(struct mk_group *g)
{
    struct mk_bytes v;

    if (g->diverged.empty_state.n == 0)
        mk_state_snapshot(g->st, &g->diverged.empty_state);
    /* A malformed fact counts as a missing one. */
    if (mk_store_get(g->disk, &v, FACT_SET_ASIDE) == 0)
        (void)mk_decode(&g->diverged.epoch, &mk_u64_type, v, NULL, NULL);
    if (g->found.known && mk_store_get(g->disk, &v, FACT_DIVERGED) == 0)
        snprintf(g->diverged.why, sizeof g->diverged.why, "%.*s", (int)v.n, (const char *)v.p);
}

void mk_diverged_close(struct mk_group *g)
{
    mk_buf_done(&g->diverged.empty_state);
}

void mk_diverged_note(struct mk_group *g, const char *why)
{
    const struct mk_str text = mk_str_of(why);

    if (g->diverged.why[0] != '\0')
        return;
    snprintf(g->diverged.why, sizeof g->diverged.why, "%s", why);
    if (g->diverged.epoch != mk_rosters_epoch(g))
        mk_store_set(g->disk, NULL, FACT_DIVERGED, MK_BYTES(text.p, text.n));
    mk_group_wake(g);
}

static int diverged_copy(struct mk_group *g, char folder[FOLDER_MAX])
{
    unsigned nth = 1;

    do
        snprintf(folder, FOLDER_MAX, "diverged/%.16s-%u", MK_HEX(&g->deployment), nth++);
    while (mk_files_exists(g->env, folder, MK_FILES_OWN) && nth < UINT16_MAX);
    return mk_store_copy(g->disk, folder);
}

int mk_diverged_keep_copy(struct mk_group *g)
{
    char folder[FOLDER_MAX];
    const int rv = diverged_copy(g, folder);

    if (rv != 0)
        return rv;
    snprintf(g->diverged.warning, sizeof g->diverged.warning,
             "the committee has switched to Simplex, so this member's log was set aside in %.40s; "
             "remove that folder once the member has caught up",
             folder);
    g->diverged.warning_until_ns = mk_now(g->env) + SHOWN_NS;
    return 0;
}

/* Only after diverged_copy() has succeeded. */
static int diverged_remove(struct mk_group *g)
{
    struct mk_bytes kept[MK_COUNT(diverged_kept_facts)] = {{0}};
    struct mk_arena arena = {0};
    int rv;

    MK_ASSERT(!g->order.is_open); /* nothing votes or signs from this log any more */
    for (size_t i = 0; i < MK_COUNT(kept); i++)
        if (mk_store_get(g->disk, &kept[i], diverged_kept_facts[i]) == 0)
            kept[i] = mk_arena_bytes(&arena, kept[i]);
    rv = mk_store_remove(g->disk, NULL);
    for (size_t i = 0; i < MK_COUNT(kept) && rv == 0; i++)
        if (kept[i].n > 0)
            rv = mk_store_put(g->disk, NULL, diverged_kept_facts[i], kept[i]);
    if (rv == 0)
        rv = mk_store_put(g->disk, NULL, FACT_SET_ASIDE,
                          mk_encode_in(&arena, &mk_u64_type, &g->diverged.epoch));
    mk_arena_done(&arena);
    return rv;
}

static void diverged_tell(struct mk_group *g, const char *folder)
{
    snprintf(g->diverged.warning, sizeof g->diverged.warning,
             "the committee is in epoch %" PRIu64 ", so this member's log was set aside in %.40s "
             "(%.60s); writes that only that log has are lost; %s",
             g->diverged.epoch, folder, g->diverged.why,
             mk_diverged_is_outside(g) ? "it is not on the roster" : "the others refill it");
    g->diverged.warning_until_ns = mk_now(g->env) + SHOWN_NS;
}

static void diverged_set_aside(struct mk_group *g)
{
    char folder[FOLDER_MAX];
    int rv;

    g->diverged.epoch = mk_rosters_epoch(g);
    MK_GROUP_REPORT(g, MK_EVENT_REOPEN, .halt = "its log is being set aside");
    rv = diverged_copy(g, folder);
    if (rv == 0)
        rv = diverged_remove(g);
    if (rv != 0) {
        mk_life_give_up(g, rv,
                        "its epoch has ended, and its log could not be set aside: free some disk "
                        "space, and restart this node");
        return;
    }
    diverged_tell(g, folder);
    if (mk_state_restore(g->st, mk_buf_bytes(&g->diverged.empty_state), NULL) == 0)
        MK_GROUP_REPORT(g, MK_EVENT_REOPEN, .halt = NULL);
    else
        mk_life_give_up(g, MK_ENOTSUP,
                        "its epoch has ended, and its log was set aside: restart this node");
}

bool mk_diverged_turn(struct mk_group *g)
{
    if (g->diverged.why[0] == '\0')
        return false;
    /* It was refilled since, so a third log would fare no better. */
    if (g->diverged.epoch == mk_rosters_epoch(g) && mk_founding_may_be_true(g, &g->found.founding))
        mk_life_give_up(g, MK_ECONFLICT,
                        "the log that it was refilled with contradicts a certified roster change: "
                        "compare its code and settings with the other members'");
    else
        diverged_set_aside(g);
    g->diverged.why[0] = '\0';
    return true;
}

bool mk_diverged_is_outside(const struct mk_group *g)
{
    return g->diverged.epoch != 0 && !mk_roster_has(mk_rosters_newest(g), mk_net_self(g->net));
}
