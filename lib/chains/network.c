/* network.c - a beacon chain's preset and fork schedule: mainnet's, or those of a chain file. */
#include "chains/beacon.h"

#include <string.h>

#define SLOT_SECONDS_MAX 3600u

static const char mainnet[] =
    "{\"preset\":\"mainnet\",\"chain_id\":1,\"genesis_time\":1606824023,"
    "\"genesis_validators_root\":"
    "\"0x4b363db94e286120d76eb905340fdd4e54bfe9f06bf33ff6cf5ad27f511bfe95\",\"forks\":["
    "{\"name\":\"capella\",\"version\":\"0x03000000\",\"epoch\":194048},"
    "{\"name\":\"deneb\",\"version\":\"0x04000000\",\"epoch\":269568},"
    "{\"name\":\"electra\",\"version\":\"0x05000000\",\"epoch\":364032},"
    "{\"name\":\"fulu\",\"version\":\"0x06000000\",\"epoch\":411392}]}";

static const struct chains_network mainnet_preset = {
    .committee_size = 512, .slots_per_epoch = 32, .slots_per_period = 8192, .seconds_per_slot = 12};
static const struct chains_network minimal_preset = {
    .committee_size = 32, .slots_per_epoch = 8, .slots_per_period = 64, .seconds_per_slot = 6};

enum chains_fork chains_fork_named(const char *name)
{
    static const char *const names[CHAINS_FORK_UNKNOWN] = {
        "phase0", "altair", "bellatrix", "capella", "deneb", "electra", "fulu", "gloas"};
    enum chains_fork fork = CHAINS_PHASE0;

    while (fork < CHAINS_FORK_UNKNOWN && strcasecmp(name, names[fork]) != 0)
        fork++;
    return fork;
}

enum chains_fork chains_fork_at(const struct chains_network *n, uint64_t slot)
{
    enum chains_fork fork = CHAINS_FORK_UNKNOWN;

    while (fork > CHAINS_PHASE0 &&
           (!n->forks[fork].scheduled || n->forks[fork].epoch > slot / n->slots_per_epoch))
        fork--;
    return fork;
}

static bool network_read_forks(struct chains_network *n, const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        const char *name = json_string_value(json_object_get(item, "name"));
        struct chains_activation a = {.scheduled = true}, *kept;

        if (name == NULL || !web_get_u64(&a.epoch, item, "epoch") ||
            evm_json_get_exact(a.version, sizeof a.version, json_object_get(item, "version")) != 0)
            return false;
        kept = &n->forks[chains_fork_named(name)];
        if (!kept->scheduled || a.epoch < kept->epoch)
            *kept = a;
    }
    return json_array_size(list) > 0;
}

static bool network_optional(uint64_t *io, const json_t *file, const char *key)
{
    return json_object_get(file, key) == NULL || web_get_u64(io, file, key);
}

static const char *network_read(struct chains_network *n, const json_t *file)
{
    const char *preset = json_string_value(json_object_get(file, "preset"));

    if (preset == NULL || (strcmp(preset, "mainnet") != 0 && strcmp(preset, "minimal") != 0))
        return "`preset` must be \"mainnet\" or \"minimal\"";
    *n = strcmp(preset, "mainnet") == 0 ? mainnet_preset : minimal_preset;
    if (evm_json_get_exact(&n->genesis_validators_root, sizeof n->genesis_validators_root,
                           json_object_get(file, "genesis_validators_root")) != 0)
        return "`genesis_validators_root` must be 64 hex digits";
    if (!network_read_forks(n, json_object_get(file, "forks")))
        return "`forks` must list a `name`, a `version` of 8 hex digits and an `epoch` for each";
    if (!network_optional(&n->chain_id, file, "chain_id") ||
        !network_optional(&n->genesis_time, file, "genesis_time"))
        return "`chain_id` and `genesis_time` must be whole numbers";
    if (!network_optional(&n->seconds_per_slot, file, "seconds_per_slot") ||
        n->seconds_per_slot == 0 || n->seconds_per_slot > SLOT_SECONDS_MAX)
        return "`seconds_per_slot` must be 1 to 3600";
    return NULL;
}

int chains_network_parse(struct chains_network *ret, struct mk_bytes file, struct mk_fault *reterr)
{
    struct chains_network n;
    const char *problem;
    json_t *j = web_parse(file.n > 0 ? file : MK_BYTES(mainnet, strlen(mainnet)), reterr);

    if (j == NULL)
        return MK_EMALFORMED;
    problem = network_read(&n, j);
    json_decref(j);
    if (problem != NULL)
        return mk_fault(reterr, MK_EMALFORMED, "%s", problem);
    *ret = n;
    return 0;
}
