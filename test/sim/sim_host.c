/* sim_host.c - see sim_host.h. */
#include "sim_host.h"

#include <mosaik/text.h>

#include <stdio.h>
#include <stdlib.h>

int sim_host_configure(struct mk_env *e, unsigned i, const struct mk_key *key,
                       const char *components, bool founds, struct mk_fault *reterr)
{
    struct coa_disk_writer w = {e, SIM_HOST_DIR, reterr};
    struct mk_arena a = {0};

    if (!mk_files_has(e, SIM_HOST_DIR "/node.key"))
        coa_disk_save_key(&w, key, "node.key");
    if (founds)
        coa_disk_save(&w, 0, host_found_mark(&a, "state"));
    mk_buf_printf(&w.text,
                  "key = 'node.key'\ndir = 'state'\nreleases = 'releases'\nlisten = 'n%u:7000'\n"
                  "journal = false\ncomponents = [%s]\n",
                  i, components);
    coa_disk_save(&w, 0, "node.toml");
    mk_arena_done(&a);
    return w.error;
}

static void sim_host_failed(void *arg, const char *why)
{
    const struct sim_host *h = arg;

    (void)fprintf(stderr, "# the node at %s has failed: %s\n", h->file.listen.p, why);
    abort();
}

int sim_host_open(struct sim_host *h, struct mk_env *e, const struct mk_key *key, bool vouched,
                  struct mk_fault *reterr)
{
    struct mk_node_options o = {key,
                                .log = h->io.log,
                                .log_arg = &h->io,
                                .failed = sim_host_failed,
                                .failed_arg = h,
                                .vouched = vouched};
    struct mk_buf text = {0};
    int rv;

    h->loader = coa_disk_loader(e);
    h->io.files = e;
    h->io.loader = &h->loader.base.loader;
    h->tickets = (struct node_tickets){&h->io, SIM_HOST_CONFIG, &h->file};
    h->run = (struct running){.io = &h->io,
                              .loop = e,
                              .config = SIM_HOST_CONFIG,
                              .file = &h->file,
                              .key = key,
                              .tickets = &h->tickets,
                              .agree_command = "host agree",
                              .page_agree_command = "host agree",
                              .failed = sim_host_failed,
                              .adding = h->adding,
                              .arg = h,
                              .program = {h->command}};
    rv = io_read(&h->io, SIM_HOST_CONFIG, &text, reterr);
    if (rv == 0)
        rv = coa_node_file_parse(&h->file, SIM_HOST_CONFIG, mk_buf_bytes(&text), reterr);
    mk_buf_done(&text);
    o.listen = h->file.listen.p;
    if (rv == 0)
        rv = mk_node_open(e, &h->run.node, &o, reterr);
    if (rv == 0)
        rv = running_open(&h->run, reterr);
    if (rv == 0)
        running_begin(&h->run);
    return rv;
}

void sim_host_close(struct sim_host *h)
{
    running_close(&h->run);
    mk_node_close(h->run.node);
    running_done(&h->run);
    coa_node_file_done(&h->file);
    code_cache_done(&h->io.code);
}
