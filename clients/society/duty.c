/* duty.c - see duty.h. */
#include "credentials/credentials.h"
#include "internal.h"

static const struct mk_id *duty_deployment(const struct society_node *s, enum society_role role)
{
    return role == SOCIETY_ROLE_BOARD       ? &s->keeper.board
           : role == SOCIETY_ROLE_WORKSPACE ? &s->keeper.workspace
           : role == SOCIETY_ROLE_MEMORY    ? &s->keeper.memory
                                            : &s->keeper.names;
}

bool society_has_duties(const struct society_node *s)
{
    const struct membership_record *own = society_view_record(s, &s->o.key->peer);

    if (s->o.signer != NULL && !s->view.from_log)
        return !s->view.by_quorum;
    return s->view.from_log && own != NULL && own->seated &&
           own->ended == membership_standing_Member;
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

int society_operator_key(const struct society_node *s, struct mk_key *ret, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const int rv = credentials_key_read(
        s->o.loop, ret, mk_files_join(&a, s->o.folder, MK_STR("operator.key")), reterr);

    mk_arena_done(&a);
    return rv;
}
