/* worker.h - one worker of a broker: it runs the model, and publishes its sealed answers as a
 * committee of one. README.md in this folder is the manual. */
#ifndef ORGANISMS_BROKER_WORKER_H
#define ORGANISMS_BROKER_WORKER_H

#include "broker/broker.h"
#include "broker/model.h"

/** Are the settings' files those of the content, and are those the broker's model? MK_EINVALID
 * names the file that differs. */
[[nodiscard]] int broker_worker_check_model(const struct coa_start *s, const struct mk_id *model,
                                            struct mk_arena *arena, struct mk_fault *reterr);
int broker_worker_driver_new(struct mk_driver **ret, const struct coa_start *s,
                             struct mk_fault *reterr);
extern const struct mk_metric broker_worker_metrics[];

#endif /* ORGANISMS_BROKER_WORKER_H */
