/* service.c - the table by which everything else knows the signer. */
#include "signer/commands/commands.h"
#include "signer/driver/driver.h"

#define SERVICE_DAY_MS 86400000ull

#define SERVICE_FIRST_SURFACES                                                              \
    [SIGNER_KEYS] = {MK_SURFACE_MAP, "keys", &mk_u64_type, &signer_record_type},            \
    [SIGNER_PROVIDERS] = {MK_SURFACE_MAP, "providers", &mk_id_type, &signer_provider_type}, \
    [SIGNER_EVENTS] = {MK_SURFACE_STREAM, "events", NULL, &signer_event_type},              \
    [SIGNER_OUTCOMES] = {MK_SURFACE_STREAM, "outcomes", NULL, &signer_outcome_type}
const struct mk_surface_spec signer_surfaces[] = {SERVICE_FIRST_SURFACES};
const struct mk_surface_spec signer_all_surfaces[] = {
    SERVICE_FIRST_SURFACES,
    [SIGNER_QUOTES] = {MK_SURFACE_STREAM, "quotes", NULL, &signer_judgement_type, .since = 1},
    [SIGNER_VALIDATORS] = {MK_SURFACE_MAP, "validators", &mk_u16_type, &signer_page_type,
                           .since = 1},
};

static const struct signer_content service_defaults = {.type_tag = MK_STR_INIT("opaque-bytes.v1"),
                                                       .generation = 1,
                                                       .refresh_ms = 7 * SERVICE_DAY_MS,
                                                       .card_max_age_ms = SERVICE_DAY_MS};

static int service_check_settings(const void *value, struct mk_fault *reterr)
{
    const struct signer_settings *s = value;

    if (s->key_file.some && s->password_command.some)
        return mk_fault(reterr, MK_EMALFORMED, "key_file: state either this or password_command");
    if (s->card.some && s->card.v.operator_key.n == 0)
        return mk_fault(reterr, MK_EMALFORMED,
                        "card: it needs operator_key, the file of the key that signs it");
    if (s->card.some && s->card.v.successor.some && !s->card.v.retired)
        return mk_fault(reterr, MK_EMALFORMED, "card: a `successor` needs retired = true");
    return 0;
}

static unsigned service_members(const void *content)
{
    return ((const struct signer_content *)content)->committee_size;
}

static void service_derive(struct coa_organism_ids *io, const struct coa_start *s)
{
    struct signer_key key;

    if (signer_key_init(&key, s->organism, NULL) != MK_EMALFORMED)
        io->organism_id = key.deployment;
}

static int service_machine(struct mk_machine **ret, const struct coa_start *s,
                           struct mk_fault *reterr)
{
    struct signer_key key;
    int rv = signer_key_init(&key, s->organism, reterr);

    if (rv == 0)
        *ret = signer_machine_new(&key);
    return rv;
}

const struct coa_service signer_service = {
    .type = "signer",
    .about = "Signs with one key that no member of its committee holds.",
    .content = {&signer_content_type, &service_defaults, "scheme threshold committee_size",
                .check = signer_content_check},
    .settings = {&signer_settings_type, .check = service_check_settings},
    COA_SURFACES(signer_all_surfaces),
    .machine = service_machine,
    .driver = signer_driver_new,
    .derive = service_derive,
    .values = (const struct mk_type *const[]){&signer_record_type, &signer_provider_type,
                                              &signer_event_type, &signer_outcome_type,
                                              &signer_judgement_type, &signer_page_type, NULL},
    .signs = (const char *const[]){"signer.", NULL},
    .commands = signer_commands,
    .metrics = signer_metrics,
    .command = &signer_command_type,
    .query = &signer_query_type,
    .members = service_members,
    .succeeds_itself = true,
};
