/* spelling.c - see spelling.h. */
#include "spelling.h"

#include <ctype.h>

#define LENGTH_MAX 32u

uint64_t coa_edit_distance(struct mk_str a, struct mk_str b)
{
    uint64_t d[LENGTH_MAX + 1][LENGTH_MAX + 1] = {{0}};

    if (a.n > LENGTH_MAX || b.n > LENGTH_MAX)
        return UINT64_MAX;
    for (size_t i = 0; i <= LENGTH_MAX; i++)
        d[i][0] = d[0][i] = i;
    for (size_t i = 1; i <= a.n; i++) {
        for (size_t k = 1; k <= b.n; k++) {
            const bool differs = tolower((unsigned char)a.p[i - 1]) != b.p[k - 1];

            d[i][k] = mk_min(mk_min(d[i - 1][k], d[i][k - 1]) + 1, d[i - 1][k - 1] + differs);
            if (i > 1 && k > 1 && a.p[i - 1] == b.p[k - 2] && a.p[i - 2] == b.p[k - 1])
                d[i][k] = mk_min(d[i][k], d[i - 2][k - 2] + 1);
        }
    }
    return d[a.n][b.n];
}
