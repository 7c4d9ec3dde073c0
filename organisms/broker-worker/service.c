/* service.c - a worker as a service (coalition/service.h). Its machine only numbers its answers. */
#include "broker-worker/worker.h"
#include "span/observer.h"

#include <mosaik/files.h>
#include <internal/apply.h>

static const struct mk_surface_spec surfaces[] = {
    {MK_SURFACE_STREAM, "answers", NULL, &voice_answer_type}};

static int service_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    struct voice_answer answer;
    struct mk_fault fault;

    (void)m;
    if (!mk_peer_eq(mk_apply_sender(a), mk_apply_roster(a)->peers.v))
        return mk_refuse(a, "sender: only the worker itself answers");
    if (command.n > MK_EVIDENCE_PAYLOAD_MAX)
        return mk_refuse(a, "command: at most %u bytes can be cited", MK_EVIDENCE_PAYLOAD_MAX);
    if (voice_decode(&answer, VOICE_ANSWERS, command, mk_apply_arena(a), &fault) != 0)
        return mk_refuse_for(a, mk_cause_of_undecoded(&fault), "command: %.140s", fault.text);
    society_publish(a, 0, &answer);
    return 0;
}

static int service_machine(struct mk_machine **ret, const struct coa_start *s,
                           struct mk_fault *reterr)
{
    static const struct mk_machine_ops ops = {SOCIETY_OPS("broker-worker", surfaces),
                                              .apply = service_apply,
                                              .query = society_query_length};
    struct society_machine *m = mk_alloc(sizeof *m);

    (void)s;
    (void)reterr;
    m->machine.ops = &ops;
    *ret = &m->machine;
    return 0;
}

static bool service_has_file(struct broker_files files, const struct broker_file *f)
{
    for (size_t i = 0; i < files.n; i++)
        if (mk_str_eq(files.v[i].name, f->name) && mk_id_eq(&files.v[i].hash, &f->hash))
            return true;
    return false;
}

int broker_worker_check_model(const struct coa_start *s, const struct mk_id *model,
                              struct mk_arena *arena, struct mk_fault *reterr)
{
    const struct broker_worker_paths *paths =
        &((const struct broker_worker_settings *)s->settings)->files;
    const struct broker_worker_content *c = s->content;
    const struct mk_id id = broker_model_id(c->model, c->files);
    struct broker_file *found = mk_arena_take(arena, paths->n * sizeof *found);

    for (size_t i = 0; i < paths->n; i++) {
        const char *path = mk_files_join(arena, s->folder, paths->v[i]);

        if (broker_file_hash(&found[i], path, reterr) != 0)
            return MK_EINVALID;
        if (!service_has_file(c->files, &found[i]))
            return mk_fault(reterr, MK_EINVALID,
                            "%s differs from the model's file; install the version that the "
                            "worker's content names",
                            path);
    }
    for (size_t i = 0; i < c->files.n; i++) {
        const struct broker_file *f = &c->files.v[i];

        if (!service_has_file((struct broker_files){found, paths->n}, f))
            return mk_fault(reterr, MK_EINVALID, "files: add the path of %.*s to the settings",
                            (int)f->name.n, f->name.p);
    }
    if (!mk_id_eq(&id, model))
        return mk_fault(reterr, MK_EINVALID,
                        "this worker's model is %s, and the broker's content names another",
                        MK_HEX(&id));
    return 0;
}

static unsigned service_members(const void *content)
{
    (void)content;
    return 1;
}

static int service_check_settings(const void *value, struct mk_fault *reterr)
{
    const struct broker_worker_settings *s = value;

    return broker_endpoint_check(s->model, reterr);
}

static const struct broker_worker_settings defaults = {.timeout = BROKER_MODEL_TIMEOUT_MS,
                                                       .reasoning_tokens = BROKER_REASONING_TOKENS};

const struct coa_service broker_worker_service = {
    .type = "broker-worker",
    .about = "Runs a broker's model, and publishes answers that only their clients can read.",
    .content = {&broker_worker_content_type},
    .settings = {&broker_worker_settings_type, &defaults, .check = service_check_settings},
    COA_SURFACES(surfaces),
    .machine = service_machine,
    .driver = broker_worker_driver_new,
    .members = service_members,
    .command = &voice_answer_type,
    .metrics = broker_worker_metrics,
    .unverified = "let each owner run its own worker, so that the broker compares them",
};
