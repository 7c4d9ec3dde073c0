/* carry_steps.c - see carry_steps.h. */
#include "carry_steps.h"

void executed(struct mk_exec *x, int status, const struct mk_outcome *outcome,
              const struct mk_fault *fault)
{
    (void)outcome;
    (void)fault;
    mk_container_of(x, struct request, exec)->wait = (struct mk_wait){true, status};
}

int execute_as(struct bed *b, struct bed_client *c, const char *command)
{
    struct request r = {.exec.cb = executed};

    assert_int_equal(mk_execute(c->bond, &r.exec, mk_str_bytes(mk_str_of(command)),
                                MK_STEP_CERTIFIED, PATIENCE_MS),
                     0);
    assert_true(world_run_until(b->w, mk_wait_done, &r.wait, UINT64_C(2) * PATIENCE_MS));
    return r.wait.status;
}

void execute(struct bed *b, const char *command)
{
    assert_int_equal(execute_as(b, &b->client, command), 0);
}

bool is_bound_to(const struct bed *b, const struct bed_client *c, unsigned deployment)
{
    const struct mk_id id = bed_reference(b, deployment).deployment;

    return mk_id_eq(&c->bond->component.deployment, &id);
}

bool is_retired(void *b)
{
    return mk_state_retired(bed_group(b, 0, 0)->st);
}
