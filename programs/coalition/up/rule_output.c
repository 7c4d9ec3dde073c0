/* rule_output.c - see rule_output.h. A line of a log is
 *
 *   output DEPLOYMENT ENTRY NUMBER RULE: TEXT
 *
 * A query runs on one member only, and has the entry 0. */
#include "rule_output.h"

#include "organism/diagnostics.h"

#include <internal/output.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define RULE_OUTPUT_PREFIX "output "

struct rule_output_position {
    uint64_t deployment, entry, number;
};

static struct mk_buf rule_output_shown; /* the last position of each deployment */

static void rule_output_write(const struct organism_line *line)
{
    (void)fprintf(stderr, RULE_OUTPUT_PREFIX "%.16s %" PRIu64 " %" PRIu64 " %s\n",
                  MK_HEX(line->deployment != NULL ? line->deployment : &MK_ZERO_ID), line->entry,
                  line->number, line->text);
}

void rule_output_log(void)
{
    organism_show_output(rule_output_write);
}

/* False: it has been shown. */
static bool rule_output_advance(struct rule_output_position to)
{
    struct rule_output_position *v = (void *)rule_output_shown.p;

    for (size_t i = 0; i < rule_output_shown.n / sizeof to; i++) {
        if (v[i].deployment != to.deployment)
            continue;
        if (to.entry < v[i].entry || (to.entry == v[i].entry && to.number <= v[i].number))
            return false;
        v[i] = to;
        return true;
    }
    mk_buf_put(&rule_output_shown, &to, sizeof to);
    return true;
}

static bool rule_output_take_number(uint64_t *ret, struct mk_str *io_rest)
{
    const struct mk_str word = mk_str_cut(io_rest, ' ');

    return io_rest->p != NULL && mk_str_u64(ret, word, UINT64_MAX) == 0;
}

bool rule_output_show(const char *member, const char *line)
{
    const char *dash = strrchr(member, '-');
    struct mk_str rest = mk_str_of(line), hex;
    struct rule_output_position at = {0};

    if (!mk_str_skip(&rest, RULE_OUTPUT_PREFIX))
        return false;
    hex = mk_str_cut(&rest, ' ');
    if (rest.p == NULL || mk_unhex(&at.deployment, sizeof at.deployment, hex.p, hex.n) != 0 ||
        !rule_output_take_number(&at.entry, &rest) || !rule_output_take_number(&at.number, &rest))
        return false;
    if (at.entry == 0 || rule_output_advance(at))
        (void)fprintf(stderr, "output     %-20.*s %s", dash != NULL ? (int)(dash - member) : -1,
                      member, rest.p);
    return true;
}
