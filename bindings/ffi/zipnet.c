/* zipnet.c - a zipnet client with one letter at a time, for other languages (ffi.h). */
#include "ffi/private.h"

#include "unseal/wallet.h"

#include <coalition/bind.h>

#include <inttypes.h>
#include <string.h>

#define LEAVE_MS 2000u

struct mkf_zipnet {
    struct mkf_agent *agent;
    struct coa_coalition_file file;
    const struct zipnet_content *content;
    struct zipnet_client *client;
    struct unseal_letter order; /* a plain message uses its letter too */
    struct mk_buf message;
    bool sending;
    uint64_t sent_slot; /* 0: the last letter was lost */
    bool pins_keys;
};
#define ZIPNET_OF(l) mk_container_of(l, struct mkf_zipnet, order.letter)

/** NULL if the file has no such organism of that type. */
static const struct coa_organism_file *zipnet_find(struct mkf_zipnet *z, const char *name,
                                                   const char *type, char *err)
{
    struct mk_arena arena = {0};
    struct coa_component c;
    int rv = coa_file_component(&c, &z->file, name, &arena, mkf_fault(err));

    mk_arena_done(&arena);
    if (rv == 0 && (c.organism == NULL || !mk_str_is(c.organism->content_type, type)))
        rv = mk_fault(mkf_fault(err), MK_EINVALID,
                      "the component's `config` must be a file of type %s", type);
    if (rv == 0 && z->pins_keys && !c.reference.has_version0)
        rv = mk_fault(mkf_fault(err), MK_EINVALID,
                      "the expected pin does not cover a %s config without a committee; use a "
                      "handshake that states it",
                      type);
    return rv == 0 ? c.organism : NULL;
}

int mkf_zipnet_open(struct mkf_agent *a, struct mk_bond *b, struct mkf_zipnet **ret,
                    const char *path, const char *component, const char *expect, char *err)
{
    struct mkf_zipnet *z = mk_alloc(sizeof *z);
    int rv = mkf_file_open(&z->file, path, expect, err);
    const struct coa_organism_file *f;

    z->pins_keys = expect != NULL;
    f = rv == 0 ? zipnet_find(z, component, "zipnet", err) : NULL;
    z->agent = a;
    if (f != NULL) {
        z->content = f->content;
        rv = zipnet_client_open(&z->client, &(struct zipnet_client_options){a->loop, b, z->content},
                                mkf_fault(err));
    }
    if (z->client == NULL) {
        mkf_zipnet_close(z);
        return rv != 0 ? rv : MK_EINVALID;
    }
    *ret = z;
    return 0;
}

void mkf_zipnet_cancel(struct mkf_zipnet *z)
{
    zipnet_client_cancel(z->client, &z->order.letter);
    unseal_letter_done(&z->order);
    mk_buf_done(&z->message);
    z->sending = false;
}

void mkf_zipnet_close(struct mkf_zipnet *z)
{
    if (z->client != NULL) {
        mkf_zipnet_cancel(z);
        zipnet_client_leave_wait(z->client, LEAVE_MS);
        zipnet_client_close(z->client);
    }
    coa_coalition_file_done(&z->file);
    mk_free(z);
}

static void zipnet_compose(struct zipnet_letter *l, uint64_t slot, uint8_t *message)
{
    (void)slot;
    if (l->size > 0)
        memcpy(message, ZIPNET_OF(l)->message.p, l->size);
}

static void zipnet_done(struct zipnet_letter *l, int status, uint64_t slot)
{
    ZIPNET_OF(l)->sending = false;
    ZIPNET_OF(l)->sent_slot = status == 0 ? slot : 0;
}

static int zipnet_post(struct mkf_zipnet *z, char *err)
{
    int rv;

    z->order.letter.done = zipnet_done;
    z->order.letter.attempts_max = 1;
    rv = zipnet_client_send(z->client, &z->order.letter);
    z->sending = rv == 0;
    if (rv == MK_ELIMIT)
        return mk_fault(mkf_fault(err), rv, "the message has %zu bytes, and this zipnet carries %u",
                        z->order.letter.size, z->content->payload);
    return rv == 0 ? 0
                   : mk_fault_from(mkf_fault(err), rv, &zipnet_client_status(z->client)->why, "%s",
                                   zipnet_client_status(z->client)->why.text);
}

int mkf_zipnet_post(struct mkf_zipnet *z, const uint8_t *message, size_t n, char *err)
{
    mkf_zipnet_cancel(z);
    mk_buf_put(&z->message, message, n);
    z->order.letter = (struct zipnet_letter){.compose = zipnet_compose, .size = n};
    return zipnet_post(z, err);
}

int mkf_zipnet_post_order(struct mkf_zipnet *z, const char *unseal, const uint8_t *tx, size_t n,
                          const char *refund, char *err)
{
    const struct coa_organism_file *f = zipnet_find(z, unseal, "unseal", err);
    struct unseal_order order = {{tx, n}, {refund != NULL}};
    struct coa_organism_ids ids;
    int rv = f != NULL ? 0 : MK_EINVALID;

    if (rv == 0 && refund != NULL)
        rv = evm_address_parse(&order.refund.v, mk_str_of(refund), mkf_fault(err));
    if (rv != 0)
        return rv;
    mkf_zipnet_cancel(z);
    coa_organism_file_ids(f, &ids);
    rv = unseal_letter_init(&z->order, z->agent->loop, &ids.organism_id, f->content, &order,
                            mkf_fault(err));
    return rv != 0 ? rv : zipnet_post(z, err);
}

bool mkf_zipnet_sent(const struct mkf_zipnet *z, uint64_t *ret_slot)
{
    *ret_slot = z->sent_slot;
    return !z->sending;
}

void mkf_zipnet_status(struct mkf_zipnet *z, struct mkf_bytes *ret)
{
    const struct zipnet_client_status *s = zipnet_client_status(z->client);
    struct mk_buf json = {0};

    mk_buf_printf(&json,
                  "{\"payload\":%u,\"slot\":%" PRIu64 ",\"envelopes\":%" PRIu64
                  ",\"crowd\":%zu,\"sending\":%s,\"sent\":%" PRIu64 ",\"why\":",
                  z->content->payload, s->slot, s->envelopes, s->crowd,
                  z->sending ? "true" : "false", z->sent_slot);
    mk_print_json_str(&json, mk_str_of(s->why.text));
    mk_buf_put_u8(&json, '}');
    mkf_lend(z->agent, mk_buf_bytes(&json), ret);
    mk_buf_done(&json);
}
