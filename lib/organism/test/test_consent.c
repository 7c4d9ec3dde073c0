/* A whole node approves the replacement of a withdrawn module, while other commands wait for it. */
#include "code_bed.h"
#include "kit/known_services.h"
#include "node/node.h"
#include "sim_committee.h"

#include <internal/reopen.h>

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static void answered_cb(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                        const struct mk_fault *fault)
{
    (void)x;
    (void)outcome;
    (void)fault;
    assert_int_equal(status, 0);
}

static void an_approval_overtakes_the_drivers_commands(void **state)
{
    static const char text[] = "schema_version = 1\nkind = \"organism\"\nname = \"bed\"\nacl = []\n"
                               "[content]\ntype = \"bed\"\n";
    const struct coa_service *services[] = {bed_service("AB"), NULL};
    const struct coa_code_module next = bed_module('B');
    const uint8_t note = BED_NOTE;
    struct world *w = world_new(1);
    struct mk_exec own = {answered_cb};
    struct mk_buf approval = {0};
    struct sim_committee *c;
    struct mk_host *h;

    (void)state;
    assert_int_equal(coa_add_services(services, NULL), 0);
    c = sim_committee_open(w, &(struct sim_committee_options){services[0], text, .members = 1});
    world_run(w, 5000);
    h = sim_committee_host(c, 0);
    mk_node_consent_from(h->of, &h->deployment, next.revision);
    assert_int_equal(sim_committee_send(c, &mk_u8_type, &(uint8_t){BED_DO}), MK_ETIMEDOUT);
    assert_non_null(strstr(c->fault.text, "busy: owners have stopped"));

    assert_int_equal(mk_host_execute(h, &own, MK_BYTES(&note, 1)), 0);
    organism_code_put_approval(&approval, &next);
    assert_int_equal(sim_committee_say(c, 0, mk_buf_bytes(&approval)), 0);
    assert_int_equal(sim_committee_say(c, 0, MK_BYTES(&note, 1)), 0);
    assert_string_equal(bed_notes(sim_committee_surfaces(c)), "A0 B1 B1 B1");
    mk_buf_done(&approval);
    world_free(w);
    sim_committee_free(c);
    bed_done();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_approval_overtakes_the_drivers_commands),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
