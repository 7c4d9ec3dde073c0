/* tickets.c - asking a running ticket issuer, for other languages (ffi.h). */
#include "ffi/private.h"

#include <coalition/bind.h>
#include <internal/pin.h>
#include <mosaik/issuance.h>

/** Tells the agent's network of the file's issuer, and fills in the root and the audience. */
static int tickets_address(struct mkf_agent *a, struct mk_ticket_request *io,
                           const struct coa_coalition_file *f, const char *component,
                           struct mk_fault *fault)
{
    struct coa_coalition_ids ids;
    struct mk_arena arena = {0};
    struct coa_component c = {0};
    int rv;

    if (f->config.ticket_issuer == NULL)
        return mk_fault(fault, MK_ENOTFOUND, "this coalition ships no ticket issuer");
    coa_coalition_derive(&f->config, &ids, NULL);
    io->root = ids.tickets_root;
    for (size_t i = 0; i < f->issuer.committee.n; i++)
        mk_network_hint(a->net, f->issuer.committee.v[i].address, NULL);
    rv = coa_know_issuers(f, &ids, mk_network_issuers(a->net), fault);
    if (rv == 0 && mk_id_unhex(&io->aud, mk_str_of(component)) != 0) {
        rv = coa_file_component(&c, f, component, &arena, fault);
        io->aud = c.reference.stable_id;
    }
    mk_arena_done(&arena);
    return rv;
}

int mkf_ticket_request(struct mkf_agent *a, const char *path, const char *expect,
                       const char *component, const char *scope, uint64_t life_s,
                       uint32_t timeout_ms, struct mkf_bytes *ret, char *err)
{
    struct mk_ticket_request r = {.life_s = life_s};
    struct coa_coalition_file file;
    struct mk_claims c = {0};
    struct mk_buf ticket = {0}; /* not a->lent, which other threads may use during the wait */
    int rv = mkf_file_open(&file, path, expect, err);

    if (rv == 0 && !coa_file_pins_issuers(&file, expect))
        rv = mk_fault(mkf_fault(err), MK_EIDENTITY,
                      "the expected value does not cover the ticket issuer; ask the operator for "
                      "the pin that `coalition handshake` prints now");
    if (rv == 0)
        rv = mk_scope_parse(&c, mk_str_of(scope), mkf_fault(err));
    r.read = c.read;
    r.write = c.write;
    r.surfaces = c.surfaces;
    if (rv == 0)
        rv = tickets_address(a, &r, &file, component, mkf_fault(err));
    if (rv == 0)
        rv = mk_issuer_request_wait(a->net, &ticket, &r, timeout_ms, mkf_fault(err));
    if (rv == 0)
        mkf_lend(a, mk_buf_bytes(&ticket), ret);
    mk_buf_done(&ticket);
    coa_coalition_file_done(&file);
    return rv;
}
