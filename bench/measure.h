/* measure.h - clocks and percentiles for the benchmark programs. */
#ifndef BENCH_MEASURE_H
#define BENCH_MEASURE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/** The monotonic clock, which all processes of a machine share. */
uint64_t measure_ns(void);
double measure_us(void);
double measure_seconds(void);

/** The CPU time that a process has used; pid 0 is this one. 0 if there is no such process. */
double measure_cpu_us(pid_t pid);
/** The same, summed over the processes that the environment variable PIDS lists. */
double measure_servers_cpu_us(void);

/** The bytes that this process's open TCP connections have received. */
double measure_received_bytes(void);

/** Sorts the n values, and returns the one below which `part` (0 to 1) of them lie; 0 if n is 0. */
double measure_percentile(double *values, size_t n, double part);

/** A growing list of measurements. It starts zeroed. */
struct samples {
    double *values;
    size_t n, cap;
};
void samples_add(struct samples *s, double value);
double samples_percentile(struct samples *s, double part);
void samples_done(struct samples *s);

/** Prints what failed, with errno, and ends the process with 2. */
_Noreturn void measure_fail(const char *what);

#endif
