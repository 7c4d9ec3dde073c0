/* chain.c - what a validator's signer knows of its chain: the clock, the schedule of forks, and the
 * bounds that they put on a duty (eth2.h). */
#include "signer/ethereum/eth2.h"
#include "web/reader.h"

#include <string.h>
#include <strings.h>

#define CHAIN_SLOT_SECONDS_MAX 3600u
#define CHAIN_EPOCH_SLOTS_MAX 1024u
#define CHAIN_COMMITTEES_MAX 64u

static const char *const chain_forms[SIGNER_FORM_UNKNOWN] = {
    "phase0", "altair", "bellatrix", "capella", "deneb", "electra", "fulu", "gloas"};

/* --- the public networks ---------------------------------------------------------------------- */

/* Machines judge by these rows, so only a revision may change one, and a log replays by the rows of
 * its time. An order can add a later fork, or move Gloas. */

/* The revision that has dated each fork. */
enum {
    CHAIN_SINCE_phase0 = 1,
    CHAIN_SINCE_altair = 1,
    CHAIN_SINCE_bellatrix = 1,
    CHAIN_SINCE_capella = 1,
    CHAIN_SINCE_deneb = 1,
    CHAIN_SINCE_electra = 1,
    CHAIN_SINCE_fulu = 1,
    CHAIN_SINCE_gloas = SIGNER_REVISION_GLOAS,
};
#define CHAIN_FORK_AT(revision, name, version, epoch) \
    {MK_STR_INIT(#name),                              \
     {CHAINS_VERSION(version)},                       \
     CHAIN_SINCE_##name <= (revision) ? (epoch) : SIGNER_UNDATED},
#define CHAIN_FIRST_FORK(...) CHAIN_FORK_AT(1, __VA_ARGS__)
#define CHAIN_GLOAS_FORK(...) CHAIN_FORK_AT(SIGNER_REVISION_GLOAS, __VA_ARGS__)
#define CHAIN_ROW(id, root, time, slot_s, slots, forks) \
    {root,                                              \
     {time,                                             \
      slot_s,                                           \
      slots,                                            \
      CHAIN_COMMITTEES_MAX,                             \
      {(const struct signer_fork[]){forks}, SIGNER_FORM_UNKNOWN}}},

struct chain_network {
    const char *root;
    struct signer_chain chain;
};
static const struct chain_network chain_first[] = {CHAINS_PUBLIC(CHAIN_ROW, CHAIN_FIRST_FORK)};
static const struct chain_network chain_gloas[] = {CHAINS_PUBLIC(CHAIN_ROW, CHAIN_GLOAS_FORK)};

const struct signer_chain *signer_chain_builtin(const struct mk_id *root, unsigned revision)
{
    const struct chain_network *rows =
        revision >= SIGNER_REVISION_GLOAS ? chain_gloas : chain_first;
    const char *hex = MK_HEX(root);

    for (size_t i = 0; i < MK_COUNT(chain_first); i++)
        if (strcmp(rows[i].root, hex) == 0)
            return &rows[i].chain;
    return NULL;
}

/* --- forks ------------------------------------------------------------------------------------ */

enum signer_form signer_form_named(struct mk_str name)
{
    enum signer_form form = SIGNER_FORM_PHASE0;

    while (form < SIGNER_FORM_UNKNOWN && (name.n != strlen(chain_forms[form]) ||
                                          strncasecmp(name.p, chain_forms[form], name.n) != 0))
        form++;
    return form;
}

const struct signer_fork *signer_fork_named(const struct signer_chain *c, struct mk_str name)
{
    for (size_t i = 0; c != NULL && i < c->forks.n; i++)
        if (c->forks.v[i].name.n == name.n &&
            strncasecmp(c->forks.v[i].name.p, name.p, name.n) == 0)
            return &c->forks.v[i];
    return NULL;
}

const struct signer_fork *signer_fork_of(const struct signer_chain *c, struct signer_b4 version)
{
    for (size_t i = 0; c != NULL && i < c->forks.n; i++)
        if (memcmp(&c->forks.v[i].version, &version, sizeof version) == 0)
            return &c->forks.v[i];
    return NULL;
}

const struct signer_fork *signer_fork_at(const struct signer_chain *c, uint64_t epoch)
{
    for (size_t i = c != NULL ? c->forks.n : 0; i-- > 0;)
        if (c->forks.v[i].epoch <= epoch && c->forks.v[i].epoch != SIGNER_UNDATED)
            return &c->forks.v[i];
    return NULL;
}

/* A fork without a date may have begun at any time after the last that has one. */
bool signer_version_fits(const struct signer_chain *c, struct signer_b4 version, uint64_t epoch)
{
    const struct signer_fork *due = signer_fork_at(c, epoch), *stated = signer_fork_of(c, version);

    if (due == NULL)
        return stated == NULL;
    return stated == due || (stated != NULL && stated->epoch == SIGNER_UNDATED &&
                             due == signer_fork_at(c, SIGNER_UNDATED));
}

static bool chain_is_before(const struct signer_fork *a, const struct signer_fork *b)
{
    return a->epoch != b->epoch ? a->epoch < b->epoch
                                : signer_form_named(a->name) < signer_form_named(b->name);
}

void signer_chain_put_fork(struct signer_chain *io, struct signer_fork fork, struct mk_arena *a)
{
    const struct signer_fork *old = signer_fork_named(io, fork.name);
    struct signer_fork *forks = mk_arena_take(a, (io->forks.n + 1) * sizeof *forks);
    size_t n = 0, at;

    for (size_t i = 0; i < io->forks.n; i++)
        if (&io->forks.v[i] != old)
            forks[n++] = io->forks.v[i];
    for (at = n; at > 0 && chain_is_before(&fork, &forks[at - 1]); at--)
        forks[at] = forks[at - 1];
    forks[at] = fork;
    io->forks = (struct signer_forks){forks, n + 1};
}

/* --- descriptions ----------------------------------------------------------------------------- */

const char *signer_chain_check(const struct signer_chain *c)
{
    const struct signer_fork *f = c->forks.v;

    if (c->seconds_per_slot == 0 || c->seconds_per_slot > CHAIN_SLOT_SECONDS_MAX ||
        c->slots_per_epoch == 0 || c->slots_per_epoch > CHAIN_EPOCH_SLOTS_MAX ||
        c->committees == 0 || c->committees > CHAIN_COMMITTEES_MAX)
        return "chain: a slot has 1 to 3600 seconds and 1 to 64 committees, an epoch 1 to 1024 "
               "slots";
    if (c->forks.n == 0 || c->forks.n > SIGNER_FORKS_MAX || f[0].epoch == SIGNER_UNDATED)
        return "forks: a chain has 1 to 64, and the first has an epoch";
    for (size_t i = 0; i < c->forks.n; i++) {
        if (f[i].name.n == 0 || f[i].name.n > MK_NAME_MAX ||
            signer_fork_named(c, f[i].name) != &f[i] || signer_fork_of(c, f[i].version) != &f[i])
            return "forks: each needs a name and a version of its own";
        if (i > 0 && (f[i].epoch < f[i - 1].epoch ||
                      signer_form_named(f[i].name) < signer_form_named(f[i - 1].name)))
            return "forks: their epochs must ascend in the order of Ethereum's forks";
    }
    return NULL;
}

const char *signer_chain_check_for(const struct signer_chain *c, const struct mk_id *root)
{
    /* The later forks had not begun everywhere when they were built in, and a date may move. */
    const struct signer_chain *known = signer_chain_builtin(root, 1);
    const char *rule = signer_chain_check(c);

    if (rule != NULL || known == NULL)
        return rule;
    if (c->genesis_s != known->genesis_s || c->seconds_per_slot != known->seconds_per_slot ||
        c->slots_per_epoch != known->slots_per_epoch || c->committees != known->committees)
        return "chain: this public network has another genesis time, slot length or preset";
    for (size_t i = 0; known->forks.v[i].epoch != SIGNER_UNDATED; i++) {
        const struct signer_fork *past = &known->forks.v[i], *f = signer_fork_named(c, past->name);

        if (f == NULL || f->epoch != past->epoch || f != signer_fork_of(c, past->version))
            return "forks: those that this public network has passed cannot change";
    }
    return NULL;
}

static void chain_read_preset(struct web_reader *j, struct signer_chain *io)
{
    struct mk_str preset = web_read_text(j, j->root, "preset");

    if (mk_str_is(preset, "mainnet"))
        *io = (struct signer_chain){0, 12, 32, 64};
    else if (mk_str_is(preset, "minimal"))
        *io = (struct signer_chain){0, 6, 8, 4};
    else if (mk_str_is(preset, "gnosis"))
        *io = (struct signer_chain){0, 5, 16, 64};
    else
        web_reader_fail(j, "preset", "it is mainnet, minimal or gnosis");
    io->genesis_s = web_read_number(j, j->root, "genesis_time");
    if (web_has(j->root, "seconds_per_slot"))
        io->seconds_per_slot = web_read_number(j, j->root, "seconds_per_slot");
    if (web_has(j->root, "slots_per_epoch"))
        io->slots_per_epoch = web_read_number(j, j->root, "slots_per_epoch");
}

int signer_chain_parse(struct signer_chain *ret, struct mk_bytes json, const struct mk_id *root,
                       struct mk_arena *a, struct mk_fault *reterr)
{
    const struct signer_chain *known = signer_chain_builtin(root, SIGNER_REVISION_NEWEST);
    struct signer_chain c = {0};
    struct mk_id stated = {{0}};
    struct web_reader j;
    const json_t *forks;
    const char *rule;

    web_reader_open(&j, json, a);
    chain_read_preset(&j, &c);
    web_read_fixed(&j, &stated, sizeof stated, j.root, "genesis_validators_root");
    forks = web_read_list(&j, j.root, "forks");
    if (json_array_size(forks) > SIGNER_FORKS_MAX)
        web_reader_fail(&j, "forks", "a chain has at most 64");
    if (known != NULL)
        c.forks = known->forks;
    for (size_t i = 0; !j.failed && i < json_array_size(forks); i++) {
        const json_t *item = json_array_get(forks, i);
        struct signer_fork fork = {mk_arena_str(a, web_read_text(&j, item, "name"))};

        fork.epoch = web_read_number(&j, item, "epoch");
        web_read_fixed(&j, &fork.version, sizeof fork.version, item, "version");
        if (!j.failed)
            signer_chain_put_fork(&c, fork, a);
    }
    if (web_reader_close(&j, reterr) != 0)
        return MK_EMALFORMED;
    if (!mk_id_eq(&stated, root))
        return mk_fault(reterr, MK_EREFUSED,
                        "chain: its genesis_validators_root is not the signer's `chain`");
    if ((rule = signer_chain_check_for(&c, root)) != NULL)
        return mk_fault(reterr, MK_EMALFORMED, "%s", rule);
    *ret = c;
    return 0;
}

/* --- time ------------------------------------------------------------------------------------- */

struct signer_moment signer_chain_now(const struct signer_chain *c, uint64_t now_ms)
{
    uint64_t slot = mk_sub_sat(now_ms / 1000, c->genesis_s) / c->seconds_per_slot;

    return (struct signer_moment){slot, slot / c->slots_per_epoch};
}

struct signer_moment signer_chain_horizon(const struct signer_chain *c, uint64_t now_ms)
{
    uint64_t epoch;

    if (c == NULL)
        return (struct signer_moment){UINT64_MAX, UINT64_MAX};
    epoch = signer_chain_now(c, now_ms).epoch + SIGNER_AHEAD_EPOCHS;
    return (struct signer_moment){(epoch + 1) * c->slots_per_epoch - 1, epoch};
}

bool signer_maxima_beyond(const struct signer_maxima *m, struct signer_moment horizon)
{
    return m->slot.v > horizon.slot || m->source.v > horizon.epoch || m->target.v > horizon.epoch;
}

const char *signer_chain_judge(const struct signer_chain *c, const struct signer_duty *d,
                               uint64_t now_ms)
{
    const struct signer_vote *vote = &d->duty.u.vote;
    struct signer_moment horizon = signer_chain_horizon(c, now_ms), at;

    if (c == NULL || d->duty.tag == signer_object_Other)
        return NULL;
    if (d->duty.tag == signer_object_Vote)
        at = (struct signer_moment){vote->slot, vote->target};
    else
        at =
            (struct signer_moment){d->duty.u.block.slot, d->duty.u.block.slot / c->slots_per_epoch};
    if (at.slot > horizon.slot || at.epoch > horizon.epoch)
        return "future: the duty is more than 2 epochs ahead; check the beacon node and the clocks";
    return signer_version_fits(c, d->version, at.epoch) ? NULL : SIGNER_FORK_RULE;
}
