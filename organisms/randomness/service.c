/* service.c - the types of Randomness, and the table by which everything else knows it. */
#include "randomness/internal.h"

#include <mosaik/url.h>

#define SERVICE_URLS_MAX 16u

MK_BLOB_DEFINE(randomness_proof, RANDOMNESS_PROOF_MAX)
MK_STRUCT_DEFINE(randomness_tick, "BeaconTick", RANDOMNESS_TICK_TABLE)
MK_STRUCT_DEFINE(randomness_enclave, "BeaconEnclave", RANDOMNESS_ENCLAVE_TABLE)
MK_STRUCT_DEFINE(randomness_external, "BeaconExternal", RANDOMNESS_EXTERNAL_TABLE)
MK_STRUCT_DEFINE(randomness_commit, "CommitBeacon", RANDOMNESS_COMMIT_TABLE)
MK_STRUCT_DEFINE(randomness_number, "Skipped", RANDOMNESS_NUMBER_TABLE)
MK_ENUM_DEFINE(randomness_command, "RandomnessCommand", RANDOMNESS_COMMAND_TABLE)
MK_STRUCT_DEFINE(randomness_position, "BeaconPosition", RANDOMNESS_POSITION_TABLE)
MK_OPTION_DEFINE(randomness_opt_text, mk_text)
MK_SEQ_DEFINE(randomness_urls, mk_text, SERVICE_URLS_MAX, 0)
MK_STRUCT_DEFINE(randomness_supply, "BeaconSupply", RANDOMNESS_SUPPLY_TABLE)
MK_SEQ_DEFINE(randomness_supplies, randomness_supply, COA_SOURCES_MAX, 0)
MK_STRUCT_DEFINE(randomness_settings, "RandomnessSettings", RANDOMNESS_SETTINGS_TABLE)

const struct mk_surface_spec randomness_surfaces[] = {
    [RANDOMNESS_BEACON] = {MK_SURFACE_STREAM, "beacon", NULL, &randomness_tick_type},
    [RANDOMNESS_PROVIDERS] = {MK_SURFACE_MAP, "providers", &mk_id_type, &compute_card_type},
};

static int service_check_settings(const void *value, struct mk_fault *reterr)
{
    const struct randomness_settings *s = value;
    struct mk_fault why;

    for (size_t i = 0; i < s->supply.n; i++) {
        if (mk_urls_check(s->supply.v[i].urls.v, s->supply.v[i].urls.n, "urls", &why) != 0)
            return mk_fault_from(reterr, MK_EMALFORMED, &why, "supply.%zu.%.300s", i, why.text);
    }
    return 0;
}

static const struct coa_randomness_content service_defaults = {.period_ms = 3000, .first_round = 1};

const struct coa_service randomness_service = {
    .type = "randomness",
    .about = "The coalition's beacon: a verified random value for each round.",
    .content = {&coa_randomness_content_type, &service_defaults},
    .settings = {&randomness_settings_type, .check = service_check_settings},
    COA_SURFACES(randomness_surfaces),
    .machine = randomness_machine_new,
    .driver = randomness_driver_new,
    .command = &randomness_command_type,
    .commands = randomness_commands,
    .metrics = randomness_metrics,
    .check_exposed = randomness_refuse_example_keys,
};
