/* program.c - the program behaves until the file that $MISBEHAVIOUR names has words of lies.h.
 * It logs `misbehaves: WORD` when it first tells each of them. */
#include "lies.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define READ_EVERY_NS (5 * MK_MS)

static const char *const names[] = {LIES(LIE_NAME)};
static unsigned present, logged;

static unsigned program_read(void)
{
    const char *path = getenv("MISBEHAVIOUR");
    FILE *f = path != NULL ? fopen(path, "r") : NULL;
    unsigned lies = 0;
    char line[256];

    if (f == NULL)
        return 0;
    while (fgets(line, sizeof line, f) != NULL)
        for (unsigned i = 0; i < N_LIES; i++)
            lies |= (unsigned)(strstr(line, names[i]) != NULL) << i;
    (void)fclose(f);
    return lies;
}

unsigned lies_of(struct mk_env *e)
{
    static uint64_t again_ns;

    if (mk_now(e) >= again_ns) {
        const unsigned lies = program_read();

        logged = lies == present ? logged : 0;
        present = lies;
        again_ns = mk_now(e) + READ_EVERY_NS;
    }
    return present;
}

void lies_note(unsigned told)
{
    for (unsigned i = 0; i < N_LIES; i++)
        if (((told & ~logged) >> i & 1) != 0)
            (void)fprintf(stderr, "misbehaves: %s\n", names[i]);
    logged |= told;
}
