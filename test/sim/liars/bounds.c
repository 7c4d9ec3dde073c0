/* bounds.c - see bounds.h. */
#include "bounds.h"

#include "group/certificates/heads.h"
#include "group/simplex/driver_int.h"
#include "ledger.h"
#include "state/writes.h"

#include <inttypes.h>

#define VIEWS_MAX 256u
#define BLOCK_BYTES_MAX (1u << 20)
#define ENTRIES_MAX 4096u
#define DISK_BYTES_MAX (32u << 20)

struct input {
    struct mk_group *g;
    uint64_t serial, session;
    uint64_t commit; /* its index on its surface; 0: it is not applied yet */
};

static void bound(uint64_t *peak, uint64_t value, uint64_t limit, unsigned member, const char *what)
{
    if (value > limit)
        cluster_violation("member %u needs %" PRIu64 " %s", member, value, what);
    *peak = mk_max(*peak, value);
}

static bool is_certified(void *arg)
{
    struct input *x = arg;
    const struct mk_surface *s = mk_state_surface(x->g->st, ledger_surface_of(x->serial));
    const struct mk_certificate *certificate;
    struct mk_bytes outcome;

    if (x->commit == 0 &&
        mk_state_look(x->g->st, &x->g->key->peer, x->session, 1, &outcome) == MK_SESSION_REPEATED)
        x->commit = s->index;
    return x->commit != 0 && mk_group_certificate(x->g, &s->id, &certificate) == 0 &&
           certificate->head.index >= x->commit;
}

static uint64_t snapshots_installed(struct cluster *c, unsigned members)
{
    uint64_t n = 0;

    for (unsigned i = 0; i < c->n; i++)
        if ((members & 1u << i) != 0)
            n += cluster_group(c, i)->snap_install.n_done;
    return n;
}

bool bounds_check_input(struct cluster *c, struct audit *a, unsigned honest, unsigned member,
                        uint64_t promised_ms, uint64_t ms, struct peaks *io)
{
    const uint64_t installed = snapshots_installed(c, honest);
    struct mk_group *g = cluster_group(c, member);
    const uint64_t serial = audit_command(a, &c->peers[member], UINT64_MAX);
    const uint64_t view = mk_sx_status(g->simplex).view, began = world_time(c->w);
    const struct mk_write_command command = {serial, 1, mk_state_time_ms(g->st) + MK_WRITE_LIFE_MS,
                                             ledger_command(&serial)};
    struct mk_logged e = {mk_logged_Write, .u.write.commands = {&command, 1}};
    struct mk_buf pc = {0};
    const uint64_t views_max = 2 * mk_state_roster(g->st)->peers.n;
    uint64_t views;
    bool certified;

    mk_write_sign(&e.u.write, g->key, &c->deployment);
    mk_encode(&pc, &mk_logged_type, &e);
    mk_heads_interest(g, ledger_surface_of(serial), 1); /* as a waiting client has */
    certified =
        mk_sx_queue_own(g->simplex, mk_buf_bytes(&pc)) &&
        world_run_until(c->w, is_certified, &(struct input){g, serial, command.session}, ms);
    mk_heads_interest(g, ledger_surface_of(serial), -1);
    mk_buf_done(&pc);
    if (!certified)
        return false;
    views = mk_sub_sat(mk_sx_status(g->simplex).view, view);
    /* These lives keep so few entries that a withheld block may be gone when a member asks for it.
     * Views go on while that member fetches a snapshot. */
    if (views > views_max && snapshots_installed(c, honest) != installed) {
        bound(&io->ms_to_certify, world_time(c->w) - began, promised_ms, member,
              "ms to have an input certified");
        io->bound_by_time++;
    } else {
        bound(&io->views_to_certify, views, views_max, member, "views to have an input certified");
    }
    io->ms_to_certify = mk_max(io->ms_to_certify, world_time(c->w) - began);
    return true;
}

void bounds_check_space(struct cluster *c, unsigned member, struct peaks *io)
{
    const struct mk_sx *x = cluster_group(c, member)->simplex;

    bound(&io->views, mk_sx_status(x).views, VIEWS_MAX, member, "views in memory");
    bound(&io->block_bytes, mk_sx_status(x).block_bytes, BLOCK_BYTES_MAX, member,
          "bytes of blocks");
    bound(&io->entries, x->log.n, ENTRIES_MAX, member, "entries in its log");
    bound(&io->disk_bytes, world_disk_used(c->w, member, ""), DISK_BYTES_MAX, member,
          "bytes of disk");
}
