/* program_io.c - connects clients/host to this process (program.h). */
#include "code.h"
#include "host_names.h"
#include "node/node_log.h"
#include "program.h"
#include "self.h"
#include "membership/membership.h"

#include <mosaik/text.h>

static void program_io_warn(struct host_io *io, const struct coa_warnings *w)
{
    (void)io;
    print_warnings(w);
}

static void program_io_take_names(struct coa_contacts hosts)
{
    host_names_forget();
    host_names_learn(hosts);
}

/* A society's coalition file has no names, so they come from its list of members. */
static struct coa_contacts program_io_society_hosts(const char *config, struct mk_arena *a)
{
    struct membership_state state;
    struct coa_contact *v;
    struct mk_fault unused;

    if (membership_json_read(mk_files_env(), &state, &membership_state_type,
                             mk_files_beside(a, config, MK_STR(MEMBERSHIP_STATE)), a, &unused) != 0)
        return (struct coa_contacts){0};
    v = mk_arena_take(a, (state.status.hosts.n + 1) * sizeof *v);
    for (size_t i = 0; i < state.status.hosts.n; i++) {
        const struct membership_host *h = &state.status.hosts.v[i];
        const char *contact =
            mk_arena_printf(a, "%s@%.*s", MK_HEX(&h->peer), (int)h->address.n, h->address.p);

        v[i] = (struct coa_contact){h->peer, mk_str_of(contact), h->name};
    }
    return (struct coa_contacts){v, state.status.hosts.n};
}

struct host_io *program_io(void)
{
    static struct host_io io = {.executable = self_executable,
                                .log = node_log_line,
                                .warn = program_io_warn,
                                .reads_node = code_view_node,
                                .names = program_io_take_names,
                                .other_hosts = program_io_society_hosts};

    io.files = mk_files_env();
    io.loader = disk_loader();
    return &io;
}
