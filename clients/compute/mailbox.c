/* mailbox.c - see mailbox.h. */
#include "compute/mailbox.h"
#include "compute/client.h"
#include "zipnet/client.h"

#include <internal/reach.h>
#include <coalition/bind.h>

#include <string.h>

struct bridge_mailbox {
    struct mk_list node;
    struct bridge_mailbox_options options;
    struct bridge_content content;
    struct mk_arena arena;
    struct mk_bond *bond;
    struct mk_map *receipts;
    struct zipnet_client *shuffle;
    struct mk_bond *shuffle_bond; /* NULL where the client is an earlier mailbox's */

    const struct compute_letter *letter;
    const struct mk_id *to;
    struct zipnet_letter message;
    struct compute_call post;
    int status; /* MK_EFULL until the letter is delivered */
    struct mk_fault fault;
};
#define MAILBOX_OF(p, member) mk_container_of(p, struct bridge_mailbox, member)

static void mailbox_settle(struct bridge_mailbox *m, int status, const char *why)
{
    m->status = mk_fault(&m->fault, status, "the bridge cannot be reached: %.300s", why);
    m->options.changed(m->options.owner);
}

static void mailbox_compose(struct zipnet_letter *l, uint64_t slot, uint8_t *message)
{
    struct bridge_mailbox *m = MAILBOX_OF(l, message);
    struct mk_buf item = {0};

    (void)slot;
    if (compute_letter_seal_afresh(&item, m->letter, m->to, m->options.loop) == 0)
        memcpy(message, item.p, item.n);
    mk_buf_done(&item);
}

static void mailbox_broadcast(struct zipnet_letter *l, int status, uint64_t slot)
{
    struct bridge_mailbox *m = MAILBOX_OF(l, message);

    (void)slot;
    mailbox_settle(m, status, zipnet_client_status(m->shuffle)->why.text);
}

static void mailbox_posted(struct compute_call *call, int status,
                           const struct compute_report *report, const struct mk_fault *fault)
{
    (void)report;
    if (status == 0 || status == MK_EREFUSED || status == MK_ERETIRED)
        mailbox_settle(MAILBOX_OF(call, post), status, fault->text);
}

static void mailbox_post(struct bridge_mailbox *m)
{
    uint8_t item[COMPUTE_ITEM_SIZE] = {0};
    const struct bridge_command command = {bridge_command_Post, .u.post = {{item, sizeof item}}};
    struct mk_buf bytes = {0};

    mailbox_compose(&m->message, 0, item);
    mk_encode(&bytes, &bridge_command_type, &command);
    compute_call_execute(&m->post, m->bond, bytes);
}

void bridge_mailbox_cancel(struct bridge_mailbox *m)
{
    compute_call_cancel(&m->post);
    if (m->shuffle != NULL)
        zipnet_client_cancel(m->shuffle, &m->message);
}

void bridge_mailbox_send(struct bridge_mailbox *m, const struct compute_letter *l,
                         const struct mk_id *to)
{
    bridge_mailbox_cancel(m);
    m->letter = l;
    m->to = to;
    m->status = MK_EFULL;
    if (m->shuffle == NULL)
        mailbox_post(m);
    else if (zipnet_client_send(m->shuffle, &m->message) != 0)
        mailbox_settle(m, MK_EREFUSED, "its zipnet is closed to us, or has a payload below 1,024");
}

int bridge_mailbox_collect(struct bridge_mailbox *m, struct mk_bytes *ret,
                           const struct mk_id *grant, struct mk_fault *reterr)
{
    struct bridge_sealed sealed;

    if (m->status == MK_EFULL && m->shuffle == NULL && m->post.flight == NULL)
        mailbox_post(m);
    if (m->status != 0)
        return mk_fault_from(reterr, m->status, &m->fault, "%s", m->fault.text);
    if (!compute_map_read(m->receipts, &sealed, &bridge_sealed_type, grant))
        return MK_EFULL;
    *ret = sealed.item;
    return 0;
}

/* --- the list --------------------------------------------------------------------------------- */

static void mailbox_changed(struct mk_map *map, struct mk_bytes key, struct mk_bytes value,
                            uint64_t version)
{
    struct bridge_mailbox *m = mk_map_owner(map);

    (void)key;
    (void)value;
    (void)version;
    m->options.changed(m->options.owner);
}

static const void *mailbox_content(const struct coa_component *c, const char *type)
{
    const bool bindable = c->reference.has_version0 || c->reference.operator_.some;

    return bindable && c->organism != NULL && mk_str_is(c->organism->content_type, type)
               ? c->organism->content
               : NULL;
}

struct zipnet_client *bridge_mailboxes_shuffle(struct mk_list *all, const struct mk_id *stable_id)
{
    mk_list_each_of (struct bridge_mailbox, m, all, node) {
        if (m->shuffle != NULL && mk_id_eq(&m->content.shuffle.v.stable_id, stable_id))
            return m->shuffle;
    }
    return NULL;
}

bool bridge_mailbox_is_shuffled(const struct bridge_mailbox *m)
{
    return m->shuffle != NULL;
}

/* Without the zipnet's file the mailbox gets no client, and bridge_mailbox_of() passes it over. */
static int mailbox_join(struct bridge_mailbox *m, struct mk_list *all,
                        const struct coa_coalition_file *file, struct mk_fault *reterr)
{
    const struct mk_id *id = &m->content.shuffle.v.stable_id;
    struct coa_component zipnet;
    int rv;

    m->shuffle = bridge_mailboxes_shuffle(all, id);
    if (m->shuffle != NULL || coa_file_component(&zipnet, file, MK_HEX(id), &m->arena, NULL) != 0 ||
        mailbox_content(&zipnet, "zipnet") == NULL)
        return 0;
    mk_proxy_forbid_fallback(m->options.loop);
    rv = mk_bond_open(m->options.network, &m->shuffle_bond, &zipnet.reference, reterr);
    if (rv != 0)
        return rv;
    return zipnet_client_open(
        &m->shuffle,
        &(struct zipnet_client_options){m->options.loop, m->shuffle_bond, zipnet.organism->content},
        reterr);
}

int bridge_mailboxes_open(struct mk_list *all, const struct coa_coalition_file *file,
                          const struct bridge_mailbox_options *o, struct mk_fault *reterr)
{
    static const struct mk_map_cbs cbs = {.changed = mailbox_changed};
    struct coa_component *components;
    struct coa_coalition_ids ids;
    struct mk_arena arena = {0};
    size_t n;
    int rv = 0;

    coa_coalition_derive(&file->config, &ids, NULL);
    n = coa_file_components(file, &ids, &components, &arena);
    for (size_t i = 0; rv == 0 && i < n; i++) {
        const struct bridge_content *content = mailbox_content(&components[i], "bridge");
        struct bridge_mailbox *m;

        if (content == NULL)
            continue;
        m = mk_alloc(sizeof *m);
        m->options = *o;
        m->message = (struct zipnet_letter){mailbox_compose, mailbox_broadcast, COMPUTE_ITEM_SIZE};
        m->post.cb = mailbox_posted;
        mk_datum_copy(&m->content, &bridge_content_type, content, &m->arena);
        mk_list_add_tail(all, &m->node);
        rv = mk_bond_open(o->network, &m->bond, &components[i].reference, reterr);
        if (rv == 0)
            rv = mk_map_open(m->bond, &m->receipts, &bridge_surfaces[BRIDGE_RECEIPTS], &cbs, m);
        if (rv == 0 && content->shuffle.some)
            rv = mailbox_join(m, all, file, reterr);
    }
    mk_arena_done(&arena);
    return rv;
}

struct bridge_mailbox *bridge_mailbox_of(struct mk_list *all, const struct mk_id *provider)
{
    mk_list_each_of (struct bridge_mailbox, m, all, node) {
        if (bridge_stall_of(&m->content, provider) != NULL &&
            m->content.shuffle.some == (m->shuffle != NULL))
            return m;
    }
    return NULL;
}

bool bridge_mailboxes_joined(void *all)
{
    mk_list_each_of (struct bridge_mailbox, m, (struct mk_list *)all, node) {
        const struct zipnet_client *shuffle = m->shuffle;

        if (shuffle != NULL && zipnet_client_status(shuffle)->slot == 0 &&
            zipnet_client_status(shuffle)->error == 0)
            return false;
    }
    return true;
}

void bridge_mailboxes_leave_wait(struct mk_list *all, uint32_t timeout_ms)
{
    mk_list_each_of (struct bridge_mailbox, m, all, node) {
        if (m->shuffle_bond != NULL)
            zipnet_client_leave_wait(m->shuffle, timeout_ms);
    }
}

void bridge_mailboxes_close(struct mk_list *all)
{
    for (struct mk_list *at; (at = mk_list_pop(all)) != NULL;) {
        struct bridge_mailbox *m = MAILBOX_OF(at, node);

        compute_call_cancel(&m->post);
        if (m->shuffle_bond != NULL)
            zipnet_client_close(m->shuffle);
        mk_map_close(m->receipts);
        mk_bond_close(m->shuffle_bond);
        mk_bond_close(m->bond);
        mk_arena_done(&m->arena);
        mk_free(m);
    }
}
