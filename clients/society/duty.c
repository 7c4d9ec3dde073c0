/* duty.c - see duty.h. */
#include "credentials/credentials.h"
#include "internal.h"

#include <coalition/bind.h>

static const struct mk_id *duty_deployment(const struct society_node *s, enum society_role role)
{
    return role == SOCIETY_ROLE_BOARD       ? &s->keeper.board
           : role == SOCIETY_ROLE_WORKSPACE ? &s->keeper.workspace
           : role == SOCIETY_ROLE_MEMORY    ? &s->keeper.memory
                                            : &s->keeper.names;
}

static bool duty_counts_hosts(const struct society_node *s, enum society_role role)
{
    struct mk_hosted h;

    return mk_hosted_state(s->o.node, &h, duty_deployment(s, role)) &&
           mk_machine_innermost(h.machine)->revision >=
               (role == SOCIETY_ROLE_BOARD ? 3 : WORKSPACE_MEMBERS_SINCE);
}

bool society_has_duties(const struct society_node *s)
{
    const struct membership_record *own = society_view_record(s, &s->o.key->peer);

    if (s->o.signer != NULL && !s->view.from_log)
        return !s->view.by_quorum;
    return s->view.from_log && own != NULL && own->seated &&
           own->ended == membership_standing_Member &&
           (s->o.signer != NULL || duty_counts_hosts(s, SOCIETY_ROLE_BOARD));
}

static void duty_answered_cb(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                             const struct mk_fault *fault)
{
    struct society_duty *d = mk_container_of(x, struct society_duty, exec);

    d->pending = false;
    d->status = status;
    if (status != 0)
        d->fault = *fault;
    else if (mk_decode(&d->count, &mk_u32_type, outcome->answer, NULL, NULL) != 0)
        d->count = 0;
}

static bool duty_is_answered(void *arg)
{
    return !((const struct society_duty *)arg)->pending;
}

int society_send_bytes(struct society_node *s, enum society_role role, struct mk_bytes command,
                       struct mk_fault *reterr)
{
    struct society_duty *d = &s->duties[role];
    int rv;

    if (!d->pending) {
        *d = (struct society_duty){{duty_answered_cb}};
        rv = mk_hosted_submit(s->o.node, &d->exec, duty_deployment(s, role), command);
        if (rv != 0)
            return mk_fault(reterr, rv, "this host cannot write now: %s", mk_strerror(rv));
        d->pending = true;
        mk_loop_run_until(s->o.loop, duty_is_answered, d, SOCIETY_WRITE_MS);
    }
    if (d->pending)
        return mk_fault(reterr, MK_ETIMEDOUT, "the committee did not answer in time");
    return d->status == 0 ? 0 : mk_fault_from(reterr, d->status, &d->fault, "%s", d->fault.text);
}

int society_send(struct society_node *s, enum society_role role, const struct mk_type *type,
                 const void *command, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const int rv = society_send_bytes(s, role, mk_encode_in(&a, type, command), reterr);

    mk_arena_done(&a);
    return rv;
}

/* --- until all hosts are upgraded ------------------------------------------------------------- */

int society_operator_key(const struct society_node *s, struct mk_key *ret, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const int rv = credentials_key_read(
        s->o.loop, ret, mk_files_join(&a, s->o.folder, MK_STR("operator.key")), reterr);

    mk_arena_done(&a);
    return rv;
}

/* The network owns the bond, which borrows from a. */
static int duty_bind(struct society_node *s, struct mk_bond **ret, struct mk_network *net,
                     const char *role, struct mk_arena *a, struct mk_fault *reterr)
{
    const struct membership_request renew = {membership_request_Renew};
    struct coa_disk_loader files = coa_disk_loader(s->o.loop);
    struct membership_call call = {0};
    struct coa_coalition_file f = {0};
    struct coa_component component;
    int rv = membership_call_run(&call, &s->renewer.m, net, &renew, SOCIETY_WRITE_MS);

    if (rv != 0)
        mk_fault_from(reterr, rv, &call.fault, "%s", call.fault.text);
    if (rv == 0)
        rv = mk_network_renew(net, call.granted.tickets.v, call.granted.tickets.n, reterr);
    if (rv == 0)
        rv = coa_file_open(&f, mk_files_join(a, s->o.folder, MK_STR(MEMBERSHIP_COALITION)),
                           &files.base.loader, reterr);
    if (rv == 0)
        rv = coa_file_component(&component, &f, role, a, reterr);
    if (rv == 0)
        rv = mk_bond_open(net, ret, &component.reference, reterr);
    coa_coalition_file_done(&f);
    membership_call_done(&call);
    return rv != 0 ? rv : mk_bond_wait(*ret, SOCIETY_WRITE_MS, reterr);
}

static int duty_as_operator(struct society_node *s, enum society_role role,
                            const struct mk_type *type, const void *command,
                            struct mk_fault *reterr)
{
    struct mk_network *net = NULL;
    struct mk_bond *bond = NULL;
    struct mk_outcome outcome;
    struct mk_arena a = {0};
    struct mk_key key;
    int rv = society_operator_key(s, &key, reterr);

    if (rv == 0)
        rv = mk_network_open(s->o.loop, &net,
                             &(struct mk_network_options){
                                 .key = &key, .hints = &s->renewer.m.state.nearby, .n_hints = 1},
                             reterr);
    if (rv == 0)
        rv = duty_bind(s, &bond, net, role == SOCIETY_ROLE_BOARD ? "board" : "workspace", &a,
                       reterr);
    if (rv == 0)
        rv = mk_execute_wait(bond, &outcome, mk_encode_in(&a, type, command), MK_STEP_CERTIFIED,
                             SOCIETY_WRITE_MS, &a, reterr);
    if (rv != 0 || mk_decode(&s->duties[role].count, &mk_u32_type, outcome.answer, NULL, NULL) != 0)
        s->duties[role].count = 0;
    mk_network_close(net);
    mk_key_done(&key);
    mk_arena_done(&a);
    return rv;
}

int society_send_duty(struct society_node *s, enum society_role role, const struct mk_type *type,
                      const void *command, struct mk_fault *reterr)
{
    return duty_counts_hosts(s, role) ? society_send(s, role, type, command, reterr)
                                      : duty_as_operator(s, role, type, command, reterr);
}
