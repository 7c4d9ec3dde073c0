/* contents.c - what every image holds, besides what its recipe names: process 1, what that reads in
 * /etc/guest, and the drivers of a TDX guest under QEMU. */
#include "gather.h"
#include "guest/guest.h"

#include <string.h>

const char contents_cmdline[] = "console=ttyS0 quiet loglevel=3 panic=-1 oops=panic "
                                "sysctl.kernel.sysrq=0 cryptomgr.notests";

static void contents_add_default(struct gather *g, const char *path, const char *text)
{
    if (gather_find(g, path) == NULL)
        gather_text(g, path, mk_str_bytes(mk_str_of(text)), 0644);
}

/* The command's program comes along, unless the recipe has put it there. */
static void contents_add_command(struct gather *g, struct image_texts command)
{
    struct mk_buf words = {0};

    for (size_t i = 0; i < command.n; i++) {
        mk_buf_put(&words, command.v[i].p, command.v[i].n);
        mk_buf_put_u8(&words, 0);
    }
    gather_text(g, GUEST_COMMAND, mk_buf_bytes(&words), 0644);
    mk_buf_done(&words);
    if (strchr(command.v[0].p, '/') == NULL)
        gather_program(g, command.v[0].p);
    else if (gather_find(g, command.v[0].p) == NULL)
        gather_fail(g,
                    "command: the guest has no %s; list it under `programs` or `files`, and name "
                    "its place in the guest",
                    command.v[0].p);
}

void contents_add(struct gather *g, const struct image_recipe *r)
{
    static const char *const modules[] = {"virtio_net", "virtio_blk", "tdx-guest"};

    gather_program(g, "coalition-run");
    gather_link(g, "/init", "usr/bin/coalition-run");
    contents_add_command(g, r->command);
    contents_add_default(g, "/etc/passwd", "root:*:0:0::/root:/bin/sh\n");
    contents_add_default(g, "/etc/group", "root:*:0:\n");
    gather_folder(g, "/root");
    for (size_t i = 0; i < MK_COUNT(modules); i++)
        gather_module(g, modules[i]);
    for (size_t i = 0; i < r->modules.n; i++)
        gather_module(g, r->modules.v[i].p);
    gather_text(g, GUEST_MODULES, mk_str_bytes(mk_str_of(g->modules)), 0644);
}
