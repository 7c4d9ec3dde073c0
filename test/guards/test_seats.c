/* test_seats.c - a society's host signs only the rosters that its owner has agreed to. */
#include "signers.h"

#include "society/internal.h"

#include <sys/stat.h>
#include <unistd.h>

static char folder[] = "guards-XXXXXX";

/* The owner has agreed that the fourth peer is added, or else that it is removed. */
static bool seats_signs(unsigned host, struct membership_proposal p, bool added)
{
    const char *path = mk_arena_printf(&signers_arena, "%s/consent/%s-%s", folder,
                                       added ? "add" : "remove", MK_HEX(&signers_peers[3]));
    struct society_node s = {.o = {.folder = folder, .key = &signers_keys[host]}};
    FILE *consent = fopen(path, "w");

    assert_non_null(consent);
    fclose(consent);
    society_seats_sign(&s, &(struct membership_proposals){&p, 1});
    mk_arena_done(&s.seats_arena);
    mk_buf_done(&s.news);
    assert_int_equal(unlink(path), 0);
    return s.renewer.consents.n > 0;
}

static struct membership_proposal seats_proposal(size_t before, size_t after)
{
    struct membership_proposal p = {signers_roster(before)};

    p.next = signers_next(&p.present);
    p.next.peers.n = after;
    return p;
}

static void test_each_added_or_removed_host_needs_consent(void **state)
{
    struct membership_proposal disguised = seats_proposal(3, 5);
    const char *consents;

    (void)state;
    assert_non_null(mkdtemp(folder));
    consents = mk_arena_printf(&signers_arena, "%s/consent", folder);
    assert_int_equal(mkdir(consents, 0700), 0);
    for (int added = 0; added <= 1; added++) {
        assert_int_equal(seats_signs(0, seats_proposal(3, 4), added), added);
        assert_int_equal(seats_signs(0, seats_proposal(4, 3), added), !added);
        assert_false(seats_signs(0, seats_proposal(3, 5), added));
        assert_false(seats_signs(0, seats_proposal(5, 3), added));
    }
    assert_false(seats_signs(3, seats_proposal(3, 4), true)); /* not a member yet */
    disguised.present = signers_roster(5);                    /* as if nothing changed */
    assert_false(seats_signs(0, disguised, true));
    assert_int_equal(rmdir(consents), 0);
    assert_int_equal(rmdir(folder), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_added_or_removed_host_needs_consent),
    };

    return cmocka_run_group_tests(tests, signers_set_up, signers_tear_down);
}
