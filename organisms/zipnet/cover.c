/* cover.c - the driver of a replica that is a client and never has a message. */
#include "zipnet/client.h"
#include "zipnet/internal.h"

struct cover {
    struct mk_driver driver;
    const struct zipnet *machine;
    struct zipnet_client *client;
};
#define COVER_OF(d) mk_container_of(d, struct cover, driver)

static int cover_start(struct mk_driver *d, struct mk_host *h, struct mk_fault *reterr)
{
    const struct zipnet_client_options o = {mk_host_loop(h), mk_host_bond(h),
                                            &COVER_OF(d)->machine->content};

    return zipnet_client_open(&COVER_OF(d)->client, &o, reterr);
}

static void cover_status(const struct mk_driver *d, struct mk_buf *json)
{
    const struct zipnet_client *c = COVER_OF(d)->client;

    mk_buf_put_str(json, "\"cover\":");
    mk_print_json_str(json, mk_str_of(c != NULL ? zipnet_client_status(c)->why.text : ""));
}

static void cover_stop(struct mk_driver *d)
{
    zipnet_client_close(COVER_OF(d)->client);
    mk_free(COVER_OF(d));
}

struct mk_driver *zipnet_cover_new(const struct coa_start *s)
{
    static const struct mk_driver_ops ops = {
        .start = cover_start, .status = cover_status, .stop = cover_stop};
    struct cover *c = mk_alloc(sizeof *c);

    c->driver.ops = &ops;
    c->machine = lattice_machine_of(s->machine);
    return &c->driver;
}
