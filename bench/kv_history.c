/* kv_history.c - reads the journal of a committee of kv_node, and prints what that took.
 *
 *     kv_history MEMBERS BASE_PORT TIMES [KEY]
 *
 * Without KEY it reads every command, with the proof that none is missing. */
#include "kv.h"
#include "measure.h"

#include <mosaik/journal.h>
#include <mosaik/world.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define HISTORY_TIMEOUT_MS 60000U

static int history_read(struct mk_bond *bond, uint64_t *ret_records, const struct mk_bytes *key,
                        struct mk_fault *reterr)
{
    const struct mk_journal_request request = {.surface = key != NULL ? kv_surfaces : NULL,
                                               .key = key,
                                               .complete = key == NULL,
                                               .surfaces = kv_surfaces,
                                               .n_surfaces = 1};
    struct mk_journal_page page = {.more = true};
    struct mk_journal_reader *r = NULL;
    int rv = mk_journal_open(bond, &r, &request, reterr);

    for (*ret_records = 0; rv == 0 && page.more; *ret_records += page.n)
        rv = mk_journal_read_wait(r, &page, &(struct mk_journal_step){0, HISTORY_TIMEOUT_MS},
                                  reterr);
    mk_journal_close(r);
    if (rv == 0 && key == NULL && !page.is_complete)
        return mk_fault(reterr, MK_ENOTFOUND, "the journal has a gap");
    return rv;
}

int main(int argc, char **argv)
{
    struct mk_fault fault = {{0}};
    struct mk_network *network = NULL;
    struct mk_reference reference;
    struct mk_bond *bond = NULL;
    struct mk_env *loop = NULL;
    struct kv_committee c;
    struct kv_group g;
    struct mk_bytes key = {0};
    uint64_t times, began, records = 0;
    int rv;

    if (argc < 4) {
        fprintf(stderr, "usage: kv_history MEMBERS BASE_PORT TIMES [KEY]\n");
        return 2;
    }
    kv_committee_init(&c, (unsigned)strtoul(argv[1], NULL, 10),
                      (unsigned)strtoul(argv[2], NULL, 10));
    kv_group_init(&g, &c, 0);
    reference = kv_reference(&c, &g);
    times = strtoul(argv[3], NULL, 10);
    if (argc > 4)
        key = mk_str_bytes(mk_str_of(argv[4]));
    rv = mk_loop_open(&loop, NULL, &fault);
    if (rv == 0)
        rv = mk_network_open(loop, &network, &(struct mk_network_options){0}, &fault);
    if (rv == 0)
        rv = mk_bond_open(network, &bond, &reference, &fault);
    if (rv == 0)
        rv = mk_bond_wait(bond, HISTORY_TIMEOUT_MS, &fault);
    began = measure_ns();
    for (uint64_t i = 0; rv == 0 && i < times; i++)
        rv = history_read(bond, &records, argc > 4 ? &key : NULL, &fault);
    if (rv == 0)
        printf("records=%" PRIu64 " mean_us=%.1f\n", records,
               (double)(measure_ns() - began) / 1e3 / (double)times);
    else
        fprintf(stderr, "kv_history: %s\n", fault.text);
    mk_network_close(network);
    mk_loop_free(loop);
    return rv != 0;
}
