/* driver.h - what runs beside an organism's state machine on each member. */
#ifndef ORGANISM_DRIVER_H
#define ORGANISM_DRIVER_H

#include "organism/machine.h"

/* driver.c: for struct coa_service. */
extern const struct mk_metric organism_metrics[];
int organism_driver_open(struct mk_driver **ret, const struct coa_start *s,
                         struct mk_fault *reterr);

/* io.c: the author's driver and its thread. These belong to the loop's thread. */
/** m is borrowed until organism_io_close(), and settings are copied. MK_EIO. */
int organism_io_open(struct coa_io **ret, struct organism_machine *m, const void *settings,
                     struct mk_fault *reterr);
/** Starts the thread once the organism has started, and tells it who leads. */
void organism_io_changed(struct coa_io *io, struct mk_host *h);
/** The last error of a driver that has not recovered, or NULL. Lent from io. */
const char *organism_io_failure(const struct coa_io *io);
void organism_io_close(struct coa_io *io);

/* From any thread. */
const struct organism *organism_io_organism(const struct coa_io *io);
/** coa_io_execute() or coa_io_query() on encoded values; the answer is appended. */
int organism_io_call(struct coa_io *io, struct mk_buf *ret_answer, enum organism_kind kind,
                     unsigned index, struct mk_bytes input, struct mk_fault *reterr);

#endif
