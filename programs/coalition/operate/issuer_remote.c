/* issuer_remote.c - see issuer_remote.h. */
#include "issuer_remote.h"

#include <mosaik/text.h>

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#define RENEW_TIMEOUT_MS 5000u
#define RETRY_UNANSWERED_S 30u
/* Of a ticket's life. A refused attempt may leave a record at a signer that agreed. */
#define RETRY_PART 50u

static int remote_open(struct agent *a, const char *file, const struct reach *reach)
{
    int status = agent_open(a, file, reach);

    for (size_t i = 0; status == 0 && i < a->file.issuer.committee.n; i++)
        mk_network_hint(a->net, a->file.issuer.committee.v[i].address, NULL);
    return status;
}

int remote_request(struct mk_buf *out, const char *file, const struct reach *reach,
                   const struct mk_ticket_request *r)
{
    struct mk_fault fault = {{0}};
    struct agent a;
    int status = remote_open(&a, file, reach);
    int rv = status == 0 ? mk_issuer_request_wait(a.net, out, r, reach->timeout_ms, &fault) : 0;

    agent_close(&a);
    return rv != 0 ? complain_of(rv, &fault) : status;
}

/* --- records ---------------------------------------------------------------------------------- */

static int remote_records(struct agent *a, struct mk_issued_list *ret, const struct mk_peer *sub,
                          uint32_t timeout_ms)
{
    struct mk_fault fault = {{0}};
    struct mk_issued_list all;
    struct mk_issued *v;
    size_t n = 0;
    int rv = mk_issuer_list_wait(a->net, &all, &a->ids.tickets_root, timeout_ms, &a->arena, &fault);

    if (rv != 0)
        return complain_of(rv, &fault);
    v = mk_arena_take(&a->arena, (all.n + 1) * sizeof *v);
    for (size_t i = 0; i < all.n; i++) {
        if (sub == NULL || mk_peer_eq(sub, &all.v[i].sub))
            v[n++] = all.v[i];
    }
    *ret = (struct mk_issued_list){v, n};
    return 0;
}

static void remote_print_record(struct agent *a, const struct mk_issued *r)
{
    char jti[MK_ID_HEX], hex[MK_ID_HEX], until[MK_DATE_TEXT];
    const char *scope =
        r->read ? (r->write ? "read write" : "read") : (r->write ? "write" : "surfaces");
    struct mk_str aud = mk_str_of(mk_id_hex(&r->aud, hex));
    struct mk_arena arena = {0};
    struct coa_component c;

    if (coa_file_component(&c, &a->file, hex, &arena, NULL) == 0)
        aud = c.reference.label;
    mk_date_text(r->exp, until);
    mk_hex(jti, r->jti.b, sizeof r->jti.b);
    printf("%s  %s  %s  %-10s  %.*s%s\n", jti, MK_HEX(&r->sub), until, scope, (int)aud.n, aud.p,
           r->revoked ? "  revoked" : "");
    mk_arena_done(&arena);
}

int remote_list(const char *file, const struct reach *reach, const struct mk_peer *sub, bool json)
{
    struct mk_issued_list list = {0};
    struct mk_buf text = {0};
    struct agent a;
    int status = remote_open(&a, file, reach);

    if (status == 0)
        status = remote_records(&a, &list, sub, reach->timeout_ms);
    if (status == 0 && json) {
        mk_print_json(&text, &mk_issued_list_type, &list);
        printf("{\"tickets\":%.*s}\n", (int)text.n, (const char *)text.p);
    } else if (status == 0) {
        printf("%-32s  %-64s  %-20s  %-10s  %s\n", "JTI", "BEARER", "EXPIRES", "SCOPE", "FOR");
        for (size_t i = 0; i < list.n; i++)
            remote_print_record(&a, &list.v[i]);
    }
    mk_buf_done(&text);
    agent_close(&a);
    return status;
}

/* --- revoking --------------------------------------------------------------------------------- */

/* One faulty signer can withhold the records, and that must not hold up a revocation. */
static void remote_report(struct agent *a, const struct revoke *r,
                          const struct mk_ticket_revocations *list, uint64_t deadline)
{
    const struct mk_roster signers = {.epoch = 1, .peers.n = a->file.issuer.committee.n};
    struct mk_fault ignored;
    struct mk_issued_list records;
    const bool has_records = r->n_jti > r->n_verified &&
                             mk_issuer_list_wait(a->net, &records, &a->ids.tickets_root,
                                                 left_until(deadline), &a->arena, &ignored) == 0;

    revoke_report(r, list->version, list->jti.n,
                  (unsigned)mk_trust_quorum(&a->file.issuer.trust, &signers),
                  has_records ? &records : NULL);
}

static int remote_revoke_these(struct agent *a, const struct revoke *r,
                               const struct mk_issued_list *held, uint64_t deadline)
{
    struct mk_b16 *v = mk_arena_take(&a->arena, (r->n_jti + held->n) * sizeof *v);
    const struct mk_jtis jtis = {v, r->n_jti + held->n};
    struct mk_ticket_revocations list;
    struct mk_signed_revocations body;
    struct mk_fault fault = {{0}};
    struct mk_buf bytes = {0};
    int status, rv;

    for (size_t i = 0; i < jtis.n; i++)
        v[i] = i < r->n_jti ? r->jti[i] : held->v[i - r->n_jti].jti;
    rv = mk_issuer_revoke_wait(a->net, &bytes, &a->ids.tickets_root, &jtis, left_until(deadline),
                               &fault);
    if (rv == 0)
        rv = mk_decode(&body, &mk_signed_revocations_type, mk_buf_bytes(&bytes), &a->arena, &fault);
    if (rv == 0)
        rv = mk_decode(&list, &mk_ticket_revocations_type, body.list, &a->arena, &fault);
    if (rv == 0 && r->out != NULL)
        rv = write_file(r->out, mk_buf_bytes(&bytes), 0644, &fault);
    status = rv == 0 ? revoke_deliver(r, mk_buf_bytes(&bytes), deadline) : complain_of(rv, &fault);
    if (rv == 0 && status == 0)
        remote_report(a, r, &list, deadline);
    mk_buf_done(&bytes);
    return status;
}

int remote_revoke(const struct revoke *r, struct mk_buf *ret_held, const struct reach *reach,
                  const struct mk_peer *sub)
{
    const uint64_t deadline = deadline_in(reach->timeout_ms);
    struct mk_issued_list held = {0};
    struct agent a;
    int status = remote_open(&a, r->file, reach);

    if (status == 0 && sub != NULL)
        status = remote_records(&a, &held, sub, left_until(deadline));
    if (status == 0 && sub != NULL && held.n == 0)
        status = complain(r->n_jti > 0 ? STATUS_DONE : STATUS_CHECK,
                          "%s--sub: no unexpired ticket of this peer is on record; revoke one that "
                          "was signed with key files by its --jti",
                          r->n_jti > 0 ? "warning: " : "");
    if (status == 0)
        status = remote_revoke_these(&a, r, &held, deadline);
    for (size_t i = 0; status == 0 && i < held.n; i++)
        mk_buf_put(ret_held, &held.v[i].jti, sizeof held.v[i].jti);
    agent_close(&a);
    return status;
}

/* --- a node's own tickets --------------------------------------------------------------------- */

int remote_renew(struct mk_network *net, const char *path, uint64_t *io_retry_s,
                 struct mk_fault *reterr)
{
    const uint64_t now_s = (uint64_t)time(NULL);
    struct mk_buf ticket = {0};
    struct mk_claims c;
    int rv = 0;

    if (now_s >= *io_retry_s && read_file(path, &ticket, NULL) == 0 &&
        mk_ticket_claims(&c, mk_buf_bytes(&ticket)) && now_s >= mk_ticket_renewal_s(&c)) {
        const struct mk_ticket_request r = {.root = c.iss,
                                            .aud = c.aud,
                                            .read = c.read,
                                            .write = c.write,
                                            .life_s = c.exp - c.iat,
                                            .surfaces = c.surfaces};
        uint64_t pause_s = r.life_s / RETRY_PART;

        mk_buf_clear(&ticket);
        rv = mk_issuer_request_wait(net, &ticket, &r, RENEW_TIMEOUT_MS, reterr);
        if (rv == 0)
            rv = write_file(path, mk_buf_bytes(&ticket), 0600, reterr);
        if (rv == MK_EUNREACHABLE && pause_s > RETRY_UNANSWERED_S)
            pause_s = RETRY_UNANSWERED_S;
        *io_retry_s = rv != 0 ? now_s + pause_s : 0;
    }
    mk_buf_done(&ticket);
    return rv;
}
