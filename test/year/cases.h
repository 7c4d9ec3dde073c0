/* cases.h - one cmocka case for each service that has a machine. */
#ifndef TEST_YEAR_CASES_H
#define TEST_YEAR_CASES_H

#include "unit.h"
#include "workload.h"

/** Is YEAR_LONG 1? Then a year is whole, and caps have their documented sizes. */
bool cases_are_long(void);
/** Runs `test` with each service that has a workload as its state, or with all; then the others.
 * Arguments name the only cases to run; "odd" and "even" are the two halves. Returns main()'s
 * status. */
int cases_run(int argc, char **argv, CMUnitTestFunction test, bool all,
              const struct CMUnitTest *others, size_t n_others);

#endif
