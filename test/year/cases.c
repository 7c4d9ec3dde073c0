/* cases.c - see cases.h. */
#include "cases.h"

static bool cases_chosen(int argc, char **argv, const char *name, size_t place)
{
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], name) == 0 || strcmp(argv[i], place % 2 == 0 ? "odd" : "even") == 0)
            return true;
    }
    return argc == 1;
}

bool cases_are_long(void)
{
    const char *text = getenv("YEAR_LONG");

    return text != NULL && strcmp(text, "1") == 0;
}

int cases_run(int argc, char **argv, CMUnitTestFunction test, bool all,
              const struct CMUnitTest *others, size_t n_others)
{
    struct mk_buf cases = {0};
    struct CMUnitTest *v;
    size_t n = 0;
    int failed;

    for (const struct coa_service *const *s = coa_services; *s != NULL; s++) {
        if ((*s)->machine != NULL && (all || workload_of(*s) != NULL))
            mk_buf_put(
                &cases,
                &(struct CMUnitTest){(*s)->type, test, .initial_state = (void *)(uintptr_t)*s},
                sizeof *v);
    }
    mk_buf_put(&cases, others, n_others * sizeof *v);
    v = (void *)cases.p;
    for (size_t i = 0; i < cases.n / sizeof *v; i++) {
        if (cases_chosen(argc, argv, v[i].name, i))
            v[n++] = v[i];
    }
    setvbuf(stdout, NULL, _IOLBF, 0);
    failed = n > 0 ? _cmocka_run_group_tests("services", v, n, NULL, NULL) : 1;
    mk_buf_done(&cases);
    return failed != 0;
}
