/* committee_print.c - see committee_print.h. */
#include "committee_print.h"
#include "host_names.h"

#include <internal/libc.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int committee_cmp_time(const void *a, const void *b)
{
    const json_t *x = *(const json_t *const *)a, *y = *(const json_t *const *)b;

    return (number_of(x, "unix_ms") > number_of(y, "unix_ms")) -
           (number_of(x, "unix_ms") < number_of(y, "unix_ms"));
}

void committee_print_course(const json_t *course)
{
    size_t n = json_array_size(course);
    const json_t **v = mk_alloc((n + 1) * sizeof(const json_t *));

    for (size_t i = 0; i < n; i++)
        v[i] = json_array_get(course, i);
    mk_sort(v, n, sizeof(const json_t *), committee_cmp_time);
    for (size_t i = 0; i < n; i++) {
        const char *of = text_at(v[i], "of");

        print_named("  +%9.3f s  %.16s  epoch %lld  %s%s%.16s\n",
                    (double)(number_of(v[i], "unix_ms") - number_of(v[0], "unix_ms")) / 1000,
                    text_at(v[i], "peer"), number_of(v[i], "epoch"), text_at(v[i], "step"),
                    of[0] != '\0' ? " " : "", of);
    }
    mk_free(v);
}

static void committee_print_host(const char *name, const struct health *h, const char *peer)
{
    const char *address = host_named(name)->address.p;

    for (const struct health_member *x = h->members; x < h->members + h->n; x++) {
        if (strncmp(x->route.p, peer, 64) == 0 && x->component != NULL &&
            strchr(x->route.p, '@') != NULL)
            address = x->route.p;
    }
    printf("; %s at %s", name, address + MK_ID_HEX);
}

void committee_print_member(const struct health *h, const json_t *m)
{
    const char *peer = text_at(m, "peer"), *name = host_name_of(peer);

    print_named("  %s  %-8s %s%s%s%s", peer, text_at(m, "place"),
                flag_at(m, "linked") ? "linked" : "away",
                strcmp(peer, text_at(h->best->component, "leader")) == 0 ? ", leads" : "",
                text_at(m, "detail")[0] != '\0' ? ", " : "", text_at(m, "detail"));
    for (const struct health_member *x = h->members; x < h->members + h->n; x++)
        if (strncmp(x->address.p, peer, 64) == 0 && strncmp(x->route.p, peer, 64) != 0)
            print_named(", reached through %.16s", x->route.p);
    if (name != NULL)
        committee_print_host(name, h, peer);
    printf("\n");
}
