/* client.c - see client.h. */
#include "client.h"

#include <mosaik/files.h>
#include <stdio.h>
#include <stdlib.h>

void client_check(int rv, const struct mk_fault *fault)
{
    if (rv == 0)
        return;
    fprintf(stderr, "%s\n", fault != NULL ? fault->text : mk_strerror(rv));
    exit(1);
}

static int client_load(struct coa_loader *l, const char *path, struct mk_buf *ret,
                       struct mk_fault *reterr)
{
    return mk_files_read(mk_container_of(l, struct client, loader.loader)->loop, ret, path, 0,
                         COA_FILE_MAX, reterr);
}

void client_open(struct client *c, const char *up, const char *dir)
{
    struct mk_fault *f = &c->fault;

    *c = (struct client){.loader = COA_SERVICE_LOADER(client_load, coa_services)};
    client_check(mk_loop_open(&c->loop, dir, f), f);
    client_check(coa_file_open(&c->file, up, &c->loader.loader, f), f);
    client_check(coa_file_component(&c->component, &c->file, NULL, &c->file.arena, f), f);
}

struct mk_bond *client_bind(struct client *c, struct mk_network *n)
{
    struct mk_bond *bond = NULL;

    client_check(mk_bond_open(n, &bond, &c->component.reference, &c->fault), &c->fault);
    client_check(mk_bond_wait(bond, CLIENT_PATIENCE_MS, &c->fault), &c->fault);
    return bond;
}
