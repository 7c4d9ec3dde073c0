/* worker.h - one worker of a broker: it runs the model, and publishes its sealed answers as a
 * committee of one. README.md in this folder is the manual. */
#ifndef ORGANISMS_BROKER_WORKER_H
#define ORGANISMS_BROKER_WORKER_H

#include "broker/broker.h"
#include "broker/model.h"

#define BROKER_WORKER_CONTENT_TABLE(F, S)   \
    F(S, mk_id, broker) /* its stable id */ \
    F(S, mk_name, model)                    \
    F(S, broker_files, files)
MK_STRUCT_DECLARE(broker_worker_content, BROKER_WORKER_CONTENT_TABLE)

MK_SEQ_DECLARE(broker_worker_paths, mk_text)
#define BROKER_WORKER_SETTINGS_TABLE(F, S) \
    F(S, mk_text, seat)                    \
    F(S, mk_text, mint)                    \
    F(S, mk_text, model)                   \
    F(S, broker_worker_paths, files)       \
    F(S, coa_ms, timeout)                  \
    F(S, coa_ms, warmup)
MK_STRUCT_DECLARE(broker_worker_settings, BROKER_WORKER_SETTINGS_TABLE)

/** Are the settings' files those of the content, and are those the broker's model? MK_EINVALID
 * names the file that differs. */
int broker_worker_check_model(const struct coa_start *s, const struct mk_id *model,
                              struct mk_arena *arena, struct mk_fault *reterr);
int broker_worker_driver_new(struct mk_driver **ret, const struct coa_start *s,
                             struct mk_fault *reterr);
extern const struct mk_metric broker_worker_metrics[];

#endif /* ORGANISMS_BROKER_WORKER_H */
