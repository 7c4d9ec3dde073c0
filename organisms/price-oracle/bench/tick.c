/* tick.c - the time from a round's last quotes to its verified tick at a consumer.
 *
 *     oracle_tick_bench ORGANISM SECONDS FD...
 *
 * It plays each member's reader through a descriptor, so rounds need not wait for the clock. Rounds
 * alternate: all members observe at once (together_us), or one of them comes last (last_us). */
#include "measure.h"

#include "price-feed/price_feed.h"

#include <coalition/bind.h>
#include <coalition/service.h>
#include <inttypes.h>
#include <mosaik/files.h>
#include <mosaik/loop.h>
#include <stdio.h>
#include <stdlib.h>

#define TIMEOUT_MS 60000u

static struct mk_env *loop;
static struct mk_arena arena;
static struct mk_fault fault;

static int tick_load(struct coa_loader *l, const char *path, struct mk_buf *ret,
                     struct mk_fault *reterr)
{
    (void)l;
    return mk_files_read(loop, ret, path, 0, COA_FILE_MAX, reterr);
}

static struct mk_feed *tick_follow(const char *path, const struct mk_surface_spec *stream)
{
    static struct coa_coalition_file file;
    struct coa_service_loader loader = COA_SERVICE_LOADER(tick_load, coa_services);
    struct coa_component c;
    struct mk_network *net;
    struct mk_bond *bond;
    struct mk_feed *feed;

    if (mk_loop_open(&loop, NULL, &fault) != 0 ||
        coa_file_open(&file, path, &loader.loader, &fault) != 0 ||
        coa_file_component(&c, &file, "bench", &arena, &fault) != 0 ||
        mk_network_open(loop, &net, &(struct mk_network_options){0}, &fault) != 0 ||
        mk_bond_open(net, &bond, &c.reference, &fault) != 0 ||
        mk_bond_wait(bond, TIMEOUT_MS, &fault) != 0 ||
        mk_feed_open(bond, &feed, stream, NULL, NULL, NULL) != 0)
        measure_fail(fault.text);
    return feed;
}

static void tick_observe(const char *fd, uint64_t round)
{
    dprintf(atoi(fd),
            "{\"round\":%" PRIu64 ",\"evidence\":\"%064d\",\"quotes\":[[0,\"200000\",1],[1,"
            "\"200010\",1],[2,\"200020\",1]]}\n",
            round, 0);
}

/* Returns microseconds. A head start lets the other members' observations commit first. */
static double tick_round(struct mk_feed *feed, char **fds, unsigned n, unsigned last,
                         uint64_t head_start_ns)
{
    uint64_t began = measure_ns(), round = began / 1000;
    struct price_tick t = {0};

    for (unsigned i = 0; i < n; i++)
        if (i != last)
            tick_observe(fds[i], round);
    if (head_start_ns > 0) {
        while (measure_ns() < began + head_start_ns)
            mk_loop_turn(loop, 1);
        began = measure_ns();
    }
    tick_observe(fds[last], round);
    while (t.timestamp_ms < round * 1000)
        if (price_feed_next_wait(feed, &t, TIMEOUT_MS, &arena, &fault) != 0)
            measure_fail(fault.text);
    return (double)(measure_ns() - began) / 1000;
}

int main(int argc, char **argv)
{
    struct mk_surface_spec stream = price_feed_surface("A0/B");
    struct samples together = {0}, last = {0};
    unsigned n = (unsigned)argc - 3;
    struct mk_feed *feed;

    if (argc < 4)
        measure_fail("usage: oracle_tick_bench ORGANISM SECONDS FD...");
    feed = tick_follow(argv[1], &stream);
    tick_round(feed, argv + 3, n, 0, 0); /* waits for a leader */
    for (double end = measure_seconds() + atof(argv[2]); measure_seconds() < end;) {
        double whole_us = tick_round(feed, argv + 3, n, last.n % n, 0);

        samples_add(&together, whole_us);
        samples_add(&last,
                    tick_round(feed, argv + 3, n, last.n % n, (uint64_t)(2 * whole_us * 1000)));
    }
    printf("together_us=%.1f last_us=%.1f\n", samples_percentile(&together, 0.5),
           samples_percentile(&last, 0.5));
    return 0;
}
