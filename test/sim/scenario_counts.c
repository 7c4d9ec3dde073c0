/* The work of each kind of write and read must not exceed its row of counts.txt. Speaks TAP.
 *
 *     scenario_counts TABLE    compares
 *     scenario_counts          prints a new table, which `make counts` stores */
#include "counted_load.h"

#include <limits.h>

static const char *const columns[COUNTERS] = {"syncs",      "messages",      "sends",
                                              "signatures", "verifications", "allocations"};

static const struct load loads[] = {
    {"plain/lone", LOAD_WRITE, 100, 1, 1},
    {"plain/batched", LOAD_WRITE, 1000, 1, 50},
    {"plain/clients", LOAD_WRITE, 1000, 25, 25},
    {"plain/watched", LOAD_WATCHED, 100, 1, 1},
    {"certified/lone", LOAD_CERTIFIED, 100, 1, 1},
    {"certified/batched", LOAD_CERTIFIED, 1000, 1, 50},
    {"certified/clients", LOAD_CERTIFIED, 1000, 25, 25},
    {"weak/lone", LOAD_WEAK, 100, 1, 1},
    {"linearizable/lone", LOAD_LINEAR, 100, 1, 1},
    {"linearizable/batched", LOAD_LINEAR, 1000, 1, 50},
    {"linearizable/clients", LOAD_LINEAR, 1000, 25, 25},
    {"linearizable/readers", LOAD_LINEAR, 1000, 5, 5, .never_wrote = true},
    {"proven/lone", LOAD_PROVEN, 100, 1, 1},
    {"proven/batched", LOAD_PROVEN, 1000, 1, 50},
    {"majority/lone", LOAD_CERTIFIED, 100, 1, 1, .majority = true},
    {"majority/batched", LOAD_CERTIFIED, 1000, 1, 50, .majority = true},
    {"majority/clients", LOAD_CERTIFIED, 1000, 25, 25, .majority = true},
    {"majority/watched", LOAD_WATCHED, 100, 1, 1, .majority = true},
    {"majority/linearizable", LOAD_LINEAR, 100, 1, 1, .majority = true},
    {"majority/proven", LOAD_PROVEN, 100, 1, 1, .majority = true},
};

static void print_table(void)
{
    printf("# Written by `make counts`: totals of all members and clients. See "
           "docs/development/testing.md.\n");
    printf("%-22s %8s", "load", "requests");
    for (unsigned k = 0; k < COUNTERS; k++)
        printf(" %13s", columns[k]);
    for (size_t i = 0; i < MK_COUNT(loads); i++) {
        const struct counts counts = load_count(&loads[i]);

        printf("\n%-22s %8u", loads[i].name, loads[i].requests);
        for (unsigned k = 0; k < COUNTERS; k++)
            printf(" %13lu", counts.of[k]);
    }
    printf("\n");
}

static bool read_number(struct mk_str *rest, unsigned long *ret)
{
    uint64_t value;

    if (rest->p == NULL)
        return false;
    *rest = mk_str_trim(*rest);
    if (mk_str_u64(&value, mk_str_cut(rest, ' '), ULONG_MAX) != 0)
        return false;
    *ret = (unsigned long)value;
    return true;
}

static bool read_row(FILE *table, const struct load *load, struct counts *ret)
{
    char line[256];

    if (fseek(table, 0, SEEK_SET) != 0)
        return false;
    while (fgets(line, sizeof line, table) != NULL) {
        struct mk_str rest = mk_str_of(line);
        unsigned long requests;
        bool ok = mk_str_is(mk_str_cut(&rest, ' '), load->name) && read_number(&rest, &requests) &&
                  requests == load->requests;

        for (unsigned k = 0; ok && k < COUNTERS; k++)
            ok = read_number(&rest, &ret->of[k]);
        if (ok)
            return true;
    }
    printf("# %s has no row\n", load->name);
    return false;
}

/* A large fall fails too: an unrecorded gain could be lost again, or a counter may miss calls. */
static bool stays_within(const struct load *load, struct counts recorded)
{
    const struct counts counts = load_count(load);
    bool ok = true;

    for (unsigned k = 0; k < COUNTERS; k++) {
        const unsigned long was = recorded.of[k], is = counts.of[k];

        if (is != was)
            printf("# %s: %s %s from %lu to %lu\n", load->name, columns[k],
                   is > was ? "rose" : "fell", was, is);
        ok &= is <= was && is >= was - was / 10;
    }
    return ok;
}

static bool finds_a_planted_sync(void)
{
    struct load load = {"planted", LOAD_WRITE, 100, 1, 1};
    const struct counts counts = load_count(&load);

    if (!stays_within(&load, counts))
        return false;
    load.planted_sync = true;
    return !stays_within(&load, counts);
}

static bool report(bool ok, const char *name)
{
    static unsigned number;

    printf("%s %u - %s\n", ok ? "ok" : "not ok", ++number, name);
    return ok;
}

int main(int argc, char **argv)
{
    struct counts row;
    FILE *table;
    bool ok;

    if (argc == 1) {
        print_table();
        return 0;
    }
    table = fopen(argv[1], "r");
    if (table == NULL) {
        perror(argv[1]);
        return 2;
    }
    printf("1..%zu\n", MK_COUNT(loads) + 1);
    ok = report(finds_a_planted_sync(), "a run repeats, and fails with one more sync");
    for (size_t i = 0; i < MK_COUNT(loads); i++)
        ok &=
            report(read_row(table, &loads[i], &row) && stays_within(&loads[i], row), loads[i].name);
    if (!ok)
        printf("# If the change is intended, run `make counts`, and say why in the commit.\n");
    fclose(table);
    return ok ? 0 : 1;
}
