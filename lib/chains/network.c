/* network.c - a beacon chain's preset and fork schedule: a public network's, or those of a chain
 * file. It also compares them with the schedule that a beacon node announces. */
#include "chains/beacon.h"
#include "chains/public.h"

#include <internal/assert.h>
#include <internal/checked.h>
#include <mosaik/text.h>

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define SLOT_SECONDS_MAX 3600u
#define NETWORK_NAME_MAX 24u /* of a fork that a node announces */
#define NETWORK_EPOCH_KEY "_FORK_EPOCH"

#define NETWORK_FORK(name, version, epoch) \
    {(epoch) != CHAINS_UNDATED, epoch, CHAINS_VERSION(version)},
#define NETWORK_ROW(id, root, time, slot_s, slots, forks) {id, root, time, slot_s, slots, {forks}},
static const struct network_public {
    uint64_t chain_id;
    const char *root;
    uint64_t genesis_time, seconds_per_slot, slots_per_epoch;
    struct chains_activation forks[CHAINS_FORK_UNKNOWN];
} network_publics[] = {CHAINS_PUBLIC(NETWORK_ROW, NETWORK_FORK)};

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

static enum chains_fork network_last_fork(const struct chains_network *n)
{
    enum chains_fork fork = CHAINS_FORK_UNKNOWN - 1;

    while (fork > CHAINS_PHASE0 && !n->forks[fork].scheduled)
        fork--;
    return fork;
}

/* A file of a public network need not be edited for the forks that follow those it lists. */
static void network_complete(struct chains_network *n)
{
    for (size_t i = 0; i < MK_COUNT(network_publics); i++) {
        const struct network_public *p = &network_publics[i];

        if (strcmp(p->root, MK_HEX(&n->genesis_validators_root)) != 0 ||
            p->seconds_per_slot != n->seconds_per_slot || p->slots_per_epoch != n->slots_per_epoch)
            continue;
        for (unsigned fork = network_last_fork(n) + 1; fork < CHAINS_FORK_UNKNOWN; fork++)
            n->forks[fork] = p->forks[fork];
        if (n->genesis_time == 0)
            n->genesis_time = p->genesis_time;
    }
}

static struct chains_network network_mainnet(void)
{
    const struct network_public *p = &network_publics[0];
    struct chains_network n = mainnet_preset;

    MK_MUST(evm_unhex_exact(&n.genesis_validators_root, sizeof n.genesis_validators_root,
                            mk_str_of(p->root)));
    n.chain_id = p->chain_id;
    n.genesis_time = p->genesis_time;
    memcpy(n.forks, p->forks, sizeof p->forks);
    return n;
}

int chains_network_parse(struct chains_network *ret, struct mk_bytes file, struct mk_fault *reterr)
{
    struct chains_network n;
    const char *problem;
    json_t *j;

    if (file.n == 0) {
        *ret = network_mainnet();
        return 0;
    }
    j = web_parse(file, reterr);
    if (j == NULL)
        return MK_EMALFORMED;
    problem = network_read(&n, j);
    json_decref(j);
    if (problem != NULL)
        return mk_fault(reterr, MK_EMALFORMED, "%s", problem);
    network_complete(&n);
    *ret = n;
    return 0;
}

/* --- a node's schedule ------------------------------------------------------------------------ */

/* Takes "heze" from the key "HEZE_FORK_EPOCH". A node is untrusted, so it must be a short word. */
static bool network_announced_name(char ret[NETWORK_NAME_MAX + 1], const char *key)
{
    const size_t n = strspn(key, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789");

    if (n == 0 || n > NETWORK_NAME_MAX || strcmp(key + n, NETWORK_EPOCH_KEY) != 0)
        return false;
    for (size_t i = 0; i < n; i++)
        ret[i] = (char)tolower(key[i]);
    ret[n] = '\0';
    return true;
}

static bool network_has_version(const struct chains_activation *a, const json_t *spec,
                                const char *epoch_key)
{
    char key[NETWORK_NAME_MAX + sizeof "_FORK_VERSION"];
    uint8_t version[sizeof a->version];

    snprintf(key, sizeof key, "%.*s_FORK_VERSION", (int)strcspn(epoch_key, "_"), epoch_key);
    return evm_json_get_exact(version, sizeof version, json_object_get(spec, key)) != 0 ||
           memcmp(version, a->version, sizeof version) == 0;
}

static const char *network_epoch_date(const struct chains_network *n, uint64_t epoch,
                                      char out[MK_DATE_TEXT])
{
    const uint64_t s = mk_mul_sat(epoch, n->slots_per_epoch * n->seconds_per_slot);

    return mk_date_text(mk_add_sat(s, n->genesis_time), out);
}

bool chains_network_differs(const struct chains_network *n, json_t *spec, struct mk_fault *ret_how)
{
    const enum chains_fork last = network_last_fork(n);
    uint64_t first = 0;
    bool differs = false;

    for (void *at = json_object_iter(spec); at != NULL; at = json_object_iter_next(spec, at)) {
        const char *key = json_object_iter_key(at);
        char name[NETWORK_NAME_MAX + 1], date[MK_DATE_TEXT];
        const struct chains_activation *own;
        enum chains_fork fork;
        uint64_t epoch, own_epoch;

        if (!network_announced_name(name, key) || !web_get_u64(&epoch, spec, key))
            continue;
        fork = chains_fork_named(name);
        own = &n->forks[fork];
        own_epoch = fork != CHAINS_FORK_UNKNOWN && own->scheduled ? own->epoch : CHAINS_UNDATED;
        /* A file need not list the forks before its last one. */
        if (fork < last ||
            (epoch == own_epoch &&
             (epoch == CHAINS_UNDATED || network_has_version(own, spec, key))) ||
            (differs && mk_min(epoch, own_epoch) >= first))
            continue;
        differs = true;
        first = mk_min(epoch, own_epoch);
        if (epoch == CHAINS_UNDATED)
            mk_fault(ret_how, 0,
                     "has no date for the fork %s, which this reader expects at epoch %" PRIu64
                     " (%s); upgrade the node, or correct the epoch in a chain file",
                     name, own_epoch, network_epoch_date(n, own_epoch, date));
        else
            mk_fault(ret_how, 0, "announces the fork %s for epoch %" PRIu64 " (%s), %s", name,
                     epoch, network_epoch_date(n, epoch, date),
                     fork == CHAINS_FORK_UNKNOWN
                         ? "which this release cannot follow; upgrade before then"
                         : "which is not this reader's schedule; if the node is right, give the "
                           "fork's version and epoch in a chain file");
    }
    return differs;
}
