/* libfuzzer.c - the same targets under clang's coverage-guided fuzzer.
 *
 * FUZZ_TARGET names the target; the rest of the command line is libFuzzer's. */
#include "targets.h"

#include <stdio.h>
#include <stdlib.h>

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *p, size_t n);

static const struct fuzz_target *target;

/* The default schedule searches a list for each feature of an input. A slow target's inputs have
 * tens of thousands, and that took most of the time. The flag comes first, so another can undo it.
 */
static void schedule_plainly(int *io_argc, char ***io_argv)
{
    static char flag[] = "-entropic=0", **words;

    words = mk_alloc(((size_t)*io_argc + 2) * sizeof *words);
    words[0] = (*io_argv)[0];
    words[1] = flag;
    for (int i = 1; i <= *io_argc; i++)
        words[i + 1] = (*io_argv)[i];
    ++*io_argc;
    *io_argv = words;
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
    const char *name = getenv("FUZZ_TARGET");

    target = name ? fuzz_find(name) : NULL;
    if (target == NULL) {
        fprintf(stderr, "FUZZ_TARGET must be one of the names that fuzz_replay --list prints\n");
        exit(2);
    }
    if (target->slow)
        schedule_plainly(argc, argv);
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
    fuzz_feed(target, p, n);
    return 0;
}

void fuzz_broken(const char *what, const char *file, int line)
{
    fprintf(stderr, "%s:%d: broken: %s\n", file, line, what);
    abort();
}
