/* service.c - the rules of shards for the frame (shards.h). It has no cases: layers take a blob at
 * their own pace, and it is listed as soon as a quorum holds it. */
#include "shards/shards.h"

#include "span/map.h"
#include "span/observer.h"

MK_STRUCT_DEFINE(shards, "Shards", SHARDS_TABLE)
MK_STRUCT_DEFINE(shards_held, "Held", SHARDS_HELD_TABLE)

#define CLAIM_TABLE(F, S)     \
    F(S, mk_member_id, voice) \
    F(S, mk_id, blob)         \
    F(S, mk_u64, bytes)       \
    F(S, mk_u64, until_ms)    \
    F(S, mk_evidence_pointer, evidence)
MK_STRUCT_DECLARE(shards_claim, CLAIM_TABLE)
MK_STRUCT_DEFINE(shards_claim, "ShardsClaim", CLAIM_TABLE)

const struct mk_surface_spec shards_surfaces[SHARDS_SURFACES] = {
    {MK_SURFACE_MAP, "available", &mk_id_type, &shards_held_type},
};

static const struct mk_metric metrics[] = {
    {"shards_held", "", "Blobs that are listed.", false},
    SPAN_METRICS,
    {0},
};

struct shards_machine {
    struct society_machine base;
    unsigned quorum;
    struct coa_table heard, claims;
    struct society_map available;
};

/* Only claims that agree on the size count together, so one voice cannot change it. False: they are
 * no quorum. */
static bool shards_list(struct shards_machine *x, const struct span *s, struct mk_apply *a,
                        const struct mk_id *blob, uint64_t bytes)
{
    struct mk_evidence_pointer of[SPAN_DEPLOYMENTS_MAX];
    uint64_t ends[SPAN_DEPLOYMENTS_MAX] = {0};
    struct span_voice voice;
    size_t n = 0;

    for (size_t at = 0; span_next_voice(s, &at, &voice);) {
        const struct shards_claim *c =
            coa_table_find(&x->claims, &(struct shards_claim){voice.member, *blob});

        if (voice.forked || c == NULL || c->bytes != bytes)
            continue;
        ends[n] = c->until_ms;
        of[n++] = c->evidence;
    }
    if (n >= x->quorum) {
        const struct shards_held held = {society_next_seq(a, SHARDS_AVAILABLE),
                                         bytes,
                                         society_kth_greatest(ends, n, x->quorum),
                                         {of, n}};

        society_map_set(&x->available, a, blob, held.until_ms > mk_apply_time_ms(a) ? &held : NULL);
    }
    return n >= x->quorum;
}

/* A voice that states another size takes back its claim to the listed one. */
static void shards_recount(struct shards_machine *x, const struct span *s, struct mk_apply *a,
                           const struct mk_id *blob, uint64_t bytes)
{
    const struct shards_held *held = mk_apply_get(a, SHARDS_AVAILABLE, blob);

    if (held != NULL && held->bytes == bytes && !shards_list(x, s, a, blob, bytes))
        society_map_set(&x->available, a, blob, NULL);
}

static int shards_key(struct mk_machine *m, struct span *s, struct mk_apply *a,
                      const struct span_datum *d, struct mk_buf *ret_key)
{
    const struct mk_member_id *voice = &d->commit->pointer.member;
    struct shards_machine *x = SOCIETY_OF(m, shards_machine);
    const struct voice_available *said = society_hear(&x->heard, VOICE_SHARDS, d);

    (void)ret_key;
    if (said != NULL) {
        const struct shards_claim claim = {*voice, said->blob, said->bytes, said->until_ms,
                                           d->commit->pointer};
        const struct shards_claim *earlier = coa_table_find(&x->claims, &claim);
        uint64_t bytes_before = earlier != NULL ? earlier->bytes : said->bytes;

        coa_table_put(&x->claims, &claim);
        coa_table_trim_range(&x->claims, coa_table_range(&x->claims, voice, sizeof *voice),
                             SHARDS_CLAIMS_MAX);
        if (bytes_before != said->bytes)
            shards_recount(x, s, a, &said->blob, bytes_before);
        shards_list(x, s, a, &said->blob, said->bytes);
    }
    return MK_ENOTFOUND;
}

static void shards_metrics(const struct mk_machine *m, const struct mk_surfaces *s,
                           struct mk_metrics *out)
{
    (void)m;
    mk_metric_put(out, &metrics[0], NULL, mk_map_count(s, SHARDS_AVAILABLE));
}

static void shards_forget(struct mk_machine *m, size_t number, const struct mk_member_id *member)
{
    (void)number;
    society_forget(&SOCIETY_OF(m, shards_machine)->claims, member);
}

static void shards_caps(const struct mk_machine *m, const struct mk_surfaces *s, struct mk_caps *io)
{
    (void)m;
    mk_caps_put(io,
                society_rolling_cap("blobs", mk_map_count(s, SHARDS_AVAILABLE), SOCIETY_KEYS_MAX));
}

static int shards_open(struct mk_machine **ret, const struct coa_start *start,
                       struct mk_fault *reterr)
{
    static const struct mk_machine_ops ops = {SOCIETY_OPS("shards", shards_surfaces),
                                              .caps = shards_caps};
    static const struct span_rules rules = {
        .cited[SPAN_VOICE] = {{&voice_surfaces[VOICE_SHARDS], "seq"}},
        .key = shards_key,
        .metrics = shards_metrics,
        .forget_member = shards_forget};
    const struct shards *content = start->content;
    struct shards_machine *x = mk_alloc(sizeof *x);

    *x = (struct shards_machine){{{&ops}}, content->frame.quorum};
    society_machine_heard(&x->base, &x->heard);
    society_machine_table(&x->base, &x->claims, &shards_claim_type,
                          COA_KEY_SIZE(shards_claim, blob));
    society_machine_map(&x->base, &x->available, SHARDS_AVAILABLE);
    return society_observe(ret, &x->base, &rules, &content->frame, reterr);
}

const struct coa_service shards_service = {
    .type = "shards",
    .about = "Lists the blobs that a quorum of availability layers holds.",
    .content = SOCIETY_FORM(shards, society_check_quorum, .frame = SOCIETY_FRAME(COA_MINUTE_MS, 2)),
    COA_SURFACES(shards_surfaces),
    .machine = shards_open,
    .metrics = metrics,
    SOCIETY_OBSERVER,
};
