/* program_io.c - connects clients/host to this process (program.h). */
#include "code.h"
#include "host_names.h"
#include "node/node_log.h"
#include "program.h"
#include "self.h"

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

struct host_io *program_io(void)
{
    static struct host_io io = {.executable = self_executable,
                                .log = node_log_line,
                                .warn = program_io_warn,
                                .reads_node = code_view_node,
                                .names = program_io_take_names};

    io.files = mk_files_env();
    io.loader = disk_loader();
    return &io;
}
