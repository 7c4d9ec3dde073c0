/* model.h - names a model by its files, and asks it one text at a time. */
#ifndef ORGANISMS_BROKER_MODEL_H
#define ORGANISMS_BROKER_MODEL_H

#include "broker/endpoint.h"

#include <coalition/service.h>
#include <mosaik/process.h>
#include <mosaik/world.h>

#define BROKER_TOY "toy.v1"
#define BROKER_TOY_NOTICE BROKER_TOY ", a stand-in that only reverses the words"
#define BROKER_MODEL_FILES_MAX 256u
#define BROKER_MODEL_TIMEOUT_MS 5000u

#define BROKER_FILE_TABLE(F, S)                  \
    F(S, mk_name, name) /* without its folder */ \
    F(S, mk_id, hash)
MK_STRUCT_DECLARE(broker_file, BROKER_FILE_TABLE)
MK_SEQ_DECLARE(broker_files, broker_file)

/** A worker's content and settings (../broker-worker), which `broker new` writes. */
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
    F(S, coa_ms, warmup)                   \
    F(S, mk_text, api_key)                 \
    F(S, mk_u32, reasoning_tokens)
MK_STRUCT_DECLARE(broker_worker_settings, BROKER_WORKER_SETTINGS_TABLE)

/** The `model` of a broker's content. The files may come in any order. */
struct mk_id broker_model_id(struct mk_str name, struct broker_files files);
bool broker_model_is_toy(const struct mk_id *id);
void broker_toy(struct mk_buf *out, struct mk_str text);

/** Memory of the caller, who sets the fields up to `room`. */
struct broker_model {
    /** text is lent. After a failure `why` has the reason, and a new process takes over. */
    void (*answered)(struct broker_model *m, int status, struct mk_str text);
    uint64_t timeout_ms, warmup_ms; /* for one text; for a new process to load */
    const char *key_file;           /* of an endpoint, or NULL */
    uint32_t reasoning_tokens;      /* of an endpoint */
    size_t room;                    /* an endpoint's answer is cut to so many bytes */
    struct mk_fault why;            /* holds no words of the model */
    /* private */
    struct broker_endpoint endpoint;
    struct web_call call;
    struct mk_env *loop;
    struct mk_buf command, prompt, answer;
    struct mk_process process;
    bool running, waiting;
    uint64_t ready_ns, deadline_ns;
    int status;
    struct mk_timer timer;
};
/** setting: "toy.v1", "openai:MODEL@URL", or "exec:COMMAND", which runs in folder (NULL: here).
 * MK_EMALFORMED. */
int broker_model_init(struct broker_model *m, struct mk_str setting, const char *folder,
                      struct mk_fault *reterr);
/** Fails as broker_endpoint_authorize(). */
int broker_model_start(struct broker_model *m, struct mk_env *loop, struct mk_fault *reterr);
/** answered() comes once, from the loop. Ask again only then. */
void broker_model_ask(struct broker_model *m, struct mk_str text);
/** No callback comes after it. All zero is fine. */
void broker_model_done(struct broker_model *m);

/* os.c */
/** Hashes a file of any size. The name is lent from path. MK_EINVALID names it. */
int broker_file_hash(struct broker_file *ret, const char *path, struct mk_fault *reterr);

#endif /* ORGANISMS_BROKER_MODEL_H */
