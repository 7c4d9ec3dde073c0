/* test_nonces.c - the table of nonces beyond its cap; with TEST_LONG=1 at the documented size. */
#include "unit.h"

#include "chronicle/nonces.h"

#define SHORT_SPAN 1024u
#define OPERATOR_EVERY 1000u

static const struct mk_peer operator_ = {{1}}, author = {{2}};

static struct chronicle_entry entry_at(uint64_t index)
{
    return (struct chronicle_entry){.author = index % OPERATOR_EVERY == 0 ? operator_ : author,
                                    .author_nonce = index};
}

static void test_a_full_table_is_read_back_whole(void **state)
{
    const uint32_t span = getenv("TEST_LONG") != NULL ? CHRONICLE_NONCE_SPAN : SHORT_SPAN;
    const uint64_t size = (uint64_t)span * (CHRONICLE_GENERATIONS + 1);
    struct chronicle_nonces written = {span, {true, operator_}}, read = {span};
    struct mk_buf bytes = {0};
    struct mk_reader in;

    (void)state;
    for (uint64_t i = 0; i < size; i++) {
        const struct chronicle_entry e = entry_at(i);

        chronicle_nonces_add(&written, &e);
    }
    chronicle_nonces_put(&bytes, &written);
    in = (struct mk_reader){bytes.p, bytes.n, false};
    chronicle_nonces_read(&read, &in);
    assert_false(in.failed);

    /* The first generation is forgotten, but for the operator's entries. */
    for (uint64_t i = 0; i < size; i++) {
        const struct chronicle_entry e = entry_at(i);

        assert_int_equal(chronicle_nonces_find(&read, &e),
                         i >= span || i % OPERATOR_EVERY == 0 ? i : CHRONICLE_NOWHERE);
    }
    assert_true(chronicle_nonces_may_lack(&read, &author));
    assert_false(chronicle_nonces_may_lack(&read, &operator_));
    chronicle_nonces_done(&written);
    chronicle_nonces_done(&read);
    mk_buf_done(&bytes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_full_table_is_read_back_whole)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
