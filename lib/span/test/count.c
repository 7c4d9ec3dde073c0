/* count.c - see count.h. */
#include "count.h"

#include "span/state.h"

const struct mk_surface_spec count_numbers = {
    .kind = MK_SURFACE_STREAM, .name = "numbers", .value = &mk_u64_type};

struct count {
    struct mk_machine machine;
    struct span_rules rules;
    struct mk_buf sealed;
};

static struct count *count_of(const struct mk_machine *m)
{
    return mk_container_of(m, struct count, machine);
}

static uint64_t count_number(struct mk_bytes b)
{
    return mk_read_varint(&(struct mk_reader){b.p, b.n});
}

const struct count_sealed *count_sealed(const struct mk_machine *m, size_t *ret_n)
{
    const struct mk_buf *b = &count_of(span_of(m)->inner)->sealed;

    *ret_n = b->n / sizeof(struct count_sealed);
    return (const void *)b->p;
}

static int count_key(struct mk_machine *m, struct span *s, struct mk_apply *a,
                     const struct span_datum *d, struct mk_buf *ret_key)
{
    size_t n;
    const struct count_sealed *v = count_sealed(&s->machine, &n);

    (void)m;
    (void)a;
    for (size_t i = 0; i < n; i++)
        if (v[i].key == count_number(d->commit->payload))
            return MK_ESTALE;
    mk_buf_put(ret_key, d->commit->payload.p, d->commit->payload.n);
    return 0;
}

static void count_fold(struct mk_machine *m, struct span_case *c, const struct span_datum *d)
{
    (void)m;
    mk_buf_put_u8(c->kept, (uint8_t)d->role);
}

static void count_seal(struct mk_machine *m, struct span *s, struct mk_apply *a,
                       struct span_case *c)
{
    struct count_sealed x = {count_number(c->key), span_now(s), c->spoke, c->voices, c->kept->n};

    (void)a;
    mk_buf_put(&count_of(m)->sealed, &x, sizeof x);
}

static int count_command(struct mk_machine *m, struct span *s, struct mk_apply *a,
                         struct mk_bytes command)
{
    (void)m;
    return span_open(s, command, UINT64_MAX) ? 0 : mk_refuse(a, "full");
}

static void count_snapshot(const struct mk_machine *m, struct mk_buf *out)
{
    mk_buf_put(out, count_of(m)->sealed.p, count_of(m)->sealed.n);
}

static int count_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    (void)reterr;
    mk_buf_clear(&count_of(m)->sealed);
    mk_buf_put(&count_of(m)->sealed, snapshot.p, snapshot.n);
    return 0;
}

static void count_free(struct mk_machine *m)
{
    mk_buf_done(&count_of(m)->sealed);
    mk_free(count_of(m));
}

struct mk_machine *count_new(const struct span_frame *frame, bool early)
{
    static const struct mk_machine_ops ops = {.name = "count",
                                              .version = 1,
                                              .surfaces = &count_numbers,
                                              .n_surfaces = 1,
                                              .snapshot = count_snapshot,
                                              .restore = count_restore,
                                              .free = count_free};
    struct count *c = mk_alloc(sizeof *c);
    struct mk_machine *m = NULL;

    c->machine.ops = &ops;
    c->rules = (struct span_rules){
        .cited = {[SPAN_VOICE] = {{&count_numbers}}, [SPAN_JUDGE] = {{&count_numbers}}},
        .early = early,
        .key = count_key,
        .fold = count_fold,
        .seal = count_seal,
        .command = count_command};
    if (span_machine_new(&m, &c->machine, &c->rules, frame, NULL) != 0)
        mk_free(c);
    return m;
}
