/* history.c - see internal/history.h. */
#include <internal/history.h>

#include <internal/outcome.h>
#include <internal/reserved_commands.h>
#include <internal/series.h>
#include <mosaik/cause.h>
#include <mosaik/machine.h>
#include <mosaik/records.h>
#include <mosaik/text.h>
#include <mosaik/values.h>
#include <mosaik/world.h>

#include <inttypes.h>
#include <string.h>

#define HISTORY_WAIT_MIN_MS 50u          /* a shorter rest is not worth a round trip */
#define HISTORY_EXCERPT_BYTES (1u << 20) /* after so much JSON, no further page is added */

/* t NULL: the bytes are shown in hex. */
static struct mk_str history_datum(const struct coa_history_view *v, const struct mk_type *t,
                                   struct mk_bytes b, struct mk_arena *a)
{
    struct mk_type wide;

    if (t == &mk_text_type) { /* the layout `str` has no limit but that of a value */
        wide = *t;
        wide.limit = MK_VALUE_MAX;
        t = &wide;
    }
    return (v->exact ? coa_call_answer_exact : coa_call_answer)(&(struct coa_call){.answer = t}, b,
                                                                a);
}

static const struct mk_surface_spec *history_surface(const struct coa_history_view *v,
                                                     const struct mk_id *id)
{
    for (size_t i = 0; i < v->n_surfaces; i++) {
        const struct mk_id declared = mk_surface_id(&v->surfaces[i], &v->stable_id);

        if (mk_id_eq(&declared, id))
            return &v->surfaces[i];
    }
    return NULL;
}

/** One commit while it becomes changes. */
struct history_commit {
    const struct coa_history_view *view;
    const struct mk_type *key, *value;
    struct coa_history_change change;
    struct mk_buf *out;
    struct mk_arena *arena;
};

/* value NULL: the key was removed. */
static void history_add_key(const struct history_commit *c, struct mk_bytes key,
                            const struct mk_bytes *value)
{
    struct coa_history_change change = c->change;

    if (c->view->key != NULL && !mk_bytes_eq(*c->view->key, key))
        return;
    change.op = value != NULL ? "put" : "del";
    change.encoded_key = key;
    change.encoded_value = value != NULL ? *value : (struct mk_bytes){0};
    change.key = history_datum(c->view, c->key, key, c->arena);
    if (value != NULL)
        change.value = history_datum(c->view, c->value, *value, c->arena);
    mk_buf_put(c->out, &change, sizeof change);
}

static void history_add_whole(struct history_commit *c, const char *op, const struct mk_bytes *item)
{
    c->change.op = op;
    c->change.encoded_value = item != NULL ? *item : (struct mk_bytes){0};
    if (item != NULL)
        c->change.value = history_datum(c->view, c->value, *item, c->arena);
    mk_buf_put(c->out, &c->change, sizeof c->change);
}

static void history_add_op(struct history_commit *c, const struct mk_map_op *op)
{
    switch ((enum mk_map_op_tag)op->tag) {
    case mk_map_op_Insert:
        history_add_key(c, op->u.insert.key, &op->u.insert.value);
        break;
    case mk_map_op_Remove:
        history_add_key(c, op->u.remove.key, NULL);
        break;
    case mk_map_op_CompareSet:
        history_add_key(c, op->u.compare_set.key, &op->u.compare_set.value);
        break;
    case mk_map_op_Clear:
        history_add_whole(c, "clear", NULL);
        break;
    case mk_map_op_Many:
        for (size_t i = 0; i < op->u.many.changes.n; i++) {
            const struct mk_map_change *x = &op->u.many.changes.v[i];

            history_add_key(c, x->key, x->value.some ? &x->value.v : NULL);
        }
        break;
    }
}

static void history_add_commit(struct mk_buf *out, const struct coa_history_view *v,
                               const struct mk_journal_change *x, struct mk_arena *a)
{
    const struct mk_surface_spec *s = history_surface(v, &x->surface);
    struct history_commit c = {
        .view = v,
        .change = {.surface =
                       s != NULL ? s->name : mk_arena_hex(a, x->surface.b, sizeof x->surface.b),
                   .version = x->index,
                   .is_attributed = x->is_attributed,
                   .is_unknown = s == NULL},
        .out = out,
        .arena = a};
    const struct mk_map_op *op = NULL;

    /* The other collections store their items under keys of their own, so those stay in hex. */
    if (s != NULL && (mk_surface_is_map(s->kind) || s->kind == MK_SURFACE_STREAM)) {
        c.key = s->key;
        c.value = s->value;
    }
    if (s != NULL && mk_surface_keyed(s->kind) && !x->is_marker)
        op = mk_decode_in(a, &mk_map_op_type, x->payload);
    if (x->is_marker)
        history_add_whole(&c, "retire", NULL);
    else if (op != NULL)
        history_add_op(&c, op);
    else
        history_add_whole(&c, "item", &x->payload);
}

/* NULL: the command is not one of the members' own. */
static const char *history_reserved_name(struct mk_bytes command)
{
    const struct mk_str text = {(const char *)command.p, command.n};
    const uint64_t tag = mk_read_varint(&(struct mk_reader){command.p, command.n});

    if (mk_str_starts(text, MK_CAPACITY_PREFIX))
        return "runtime.StateCapacity";
    if (mk_str_starts(text, MK_HEADROOM_PREFIX))
        return "runtime.VoteOnRoom";
    if (tag == ORGANISM_TAG_POLL)
        return "runtime.PollFailures";
    return tag == ORGANISM_TAG_REPORT ? "runtime.ReportFailures" : NULL;
}

/* Only members may send those, so a declined one is listed as any command is. */
static void history_name_reserved(struct coa_history_entry *io, const struct mk_journal_record *r,
                                  int status)
{
    /* An import begins so, and MK_EEXISTS is its success. */
    const bool opens_series =
        r->number == MK_SERIES_NUMBER && r->command.n == 0 && status == MK_EEXISTS;

    io->command = opens_series ? "runtime.OpenSeries" : history_reserved_name(r->command);
    if (io->command == NULL)
        return;
    io->arguments = MK_STR("{}");
    io->is_runtime = (opens_series || status == 0) && r->n_changes == 0;
}

static void history_decode_command(struct coa_history_entry *io, const struct coa_history_view *v,
                                   const struct mk_journal_record *r, struct mk_arena *a)
{
    struct coa_call call = {0};
    struct mk_fault fault = {{0}};
    struct mk_buf quoted = {0};
    const int status = mk_outcome_fault(&r->outcome, &fault);

    if (coa_call_of_bytes(&call, &io->arguments, v->calls, r->command, /* is_query= */ false, a))
        io->command = call.name;
    else
        call = (struct coa_call){0};
    if (io->command == NULL)
        history_name_reserved(io, r, status);
    else
        io->encoded_arguments = coa_call_argument_bytes(&call, r->command);
    if (v->exact && call.arguments != NULL)
        io->arguments = history_datum(v, call.arguments, io->encoded_arguments, a);
    if (status == 0) {
        io->answer =
            (v->exact ? coa_call_answer_exact : coa_call_answer)(&call, r->outcome.answer, a);
        return;
    }
    io->cause = mk_cause_of(status, &fault);
    /* No rule saw it, and its sender may have sent it to the successor under the same id. */
    io->is_runtime |= io->cause == MK_CAUSE_RETIRED && r->n_changes == 0;
    mk_print_json_str(&quoted, mk_str_of(fault.text));
    io->refusal = mk_arena_keep(a, &quoted);
}

struct coa_history_entry coa_history_decode(const struct coa_history_view *v,
                                            const struct mk_journal_record *r, struct mk_arena *a)
{
    struct coa_history_entry e = {0};
    struct mk_buf changes = {0};

    if (r->origin != MK_JOURNAL_NO_COMMAND)
        history_decode_command(&e, v, r, a);
    for (size_t i = 0; i < r->n_changes; i++)
        history_add_commit(&changes, v, &r->changes[i], a);
    e.n_changes = changes.n / sizeof *e.changes;
    if (changes.n > 0)
        e.changes = memcpy(mk_arena_take(a, changes.n), changes.p, changes.n);
    mk_buf_done(&changes);
    return e;
}

/* --- JSON ------------------------------------------------------------------------------------- */

static void history_put_json(struct mk_buf *out, const char *key, struct mk_str json)
{
    if (json.n == 0)
        return;
    mk_buf_printf(out, ",\"%s\":", key);
    mk_buf_put(out, json.p, json.n);
}

static void history_put_text(struct mk_buf *out, const char *key, const char *text)
{
    mk_buf_printf(out, ",\"%s\":", key);
    mk_print_json_str(out, mk_str_of(text));
}

static void history_put_u64(struct mk_buf *out, const struct coa_history_view *v, const char *key,
                            uint64_t n)
{
    const char *quote = v->exact ? "\"" : "";

    mk_buf_printf(out, ",\"%s\":%s%" PRIu64 "%s", key, quote, n, quote);
}

static const char *history_bool(bool b)
{
    return b ? "true" : "false";
}

static void history_put_command(struct mk_buf *out, const struct mk_journal_record *r,
                                const struct coa_history_entry *e, struct mk_arena *a)
{
    mk_buf_printf(out, ",\"sender\":\"%s\",\"command_id\":\"%016" PRIx64 "-%" PRIu64 "\"",
                  MK_HEX(&r->sender), r->session, r->number);
    if (e->command != NULL) {
        history_put_text(out, "command", e->command);
        history_put_json(out, "arguments", e->arguments);
    } else {
        history_put_text(out, "command_hex", mk_arena_hex(a, r->command.p, r->command.n));
    }
    history_put_text(out, "outcome", e->refusal.n > 0 ? "declined" : "accepted");
    history_put_json(out, "answer", e->answer);
    history_put_json(out, "refusal", e->refusal);
    if (e->refusal.n > 0)
        history_put_text(out, "cause", mk_cause_name(e->cause));
    mk_buf_printf(out, ",\"repeat\":%s,\"runtime\":%s", history_bool(r->is_repeat),
                  history_bool(e->is_runtime));
}

void coa_history_put_record(struct mk_buf *out, const struct coa_history_view *v,
                            const struct mk_journal_record *r)
{
    static const char *const origins[] = {[MK_JOURNAL_NO_COMMAND] = "none",
                                          [MK_JOURNAL_CERTIFIED] = "certified",
                                          [MK_JOURNAL_TRUSTED] = "trusted"};
    struct mk_arena a = {0};
    const struct coa_history_entry e = coa_history_decode(v, r, &a);
    char date[MK_DATE_TEXT];

    mk_buf_printf(out, "{\"time\":\"%s\"", mk_date_text(r->time_ms / 1000, date));
    history_put_u64(out, v, "time_ms", r->time_ms);
    history_put_u64(out, v, "applied_ms", r->applied_ms);
    history_put_text(out, "origin", origins[r->origin]);
    if (r->origin != MK_JOURNAL_NO_COMMAND)
        history_put_command(out, r, &e, &a);
    mk_buf_put_str(out, ",\"changes\":[");
    for (size_t i = 0; i < e.n_changes; i++) {
        const struct coa_history_change *c = &e.changes[i];

        mk_buf_printf(out, "%s{\"op\":\"%s\"", i > 0 ? "," : "", c->op);
        history_put_text(out, "surface", c->surface);
        history_put_json(out, "key", c->key);
        history_put_json(out, "value", c->value);
        history_put_u64(out, v, "version", c->version);
        mk_buf_printf(out, ",\"attributed\":%s}", history_bool(c->is_attributed));
    }
    mk_buf_printf(out, "],\"deployment\":\"%s\",\"cursor\":\"%s\"}", MK_HEX(&r->deployment),
                  r->cursor);
    mk_arena_done(&a);
}

bool coa_history_is_runtime(const struct coa_history_view *v, const struct mk_journal_record *r)
{
    struct mk_arena a = {0};
    const bool is_runtime = r->n_changes == 0 && coa_history_decode(v, r, &a).is_runtime;

    mk_arena_done(&a);
    return is_runtime;
}

/* A new reader's first page may only confirm the cursor, so the wait goes on after it. */
bool coa_history_next_step(const struct coa_history_excerpt *x, struct mk_journal_step *ret,
                           uint64_t now_ns)
{
    const uint64_t spent_ms = (now_ns - x->began_ns) / MK_MS;
    const bool is_empty = x->records.n == 0 && x->page.missing == 0;
    const uint64_t wait_ms = is_empty ? mk_sub_sat(x->asked.wait_ms, spent_ms) : 0;
    const bool has_more = x->page.more && spent_ms < x->asked.timeout_ms / 2;

    *ret = (struct mk_journal_step){(uint32_t)mk_sub_sat(x->asked.limit, x->page.n),
                                    (uint32_t)mk_min(x->asked.timeout_ms + wait_ms, UINT32_MAX),
                                    (uint32_t)wait_ms};
    if (!x->has_begun)
        return true;
    return !x->meets_gap && ret->limit > 0 && x->records.n < HISTORY_EXCERPT_BYTES &&
           (has_more || (wait_ms >= HISTORY_WAIT_MIN_MS && x->page.behind == 0));
}

void coa_history_gather(struct coa_history_excerpt *io, const struct coa_history_view *v,
                        const struct mk_journal_page *p)
{
    const struct mk_journal_page before = io->page;

    io->meets_gap = io->has_begun && p->missing > 0;
    if (io->meets_gap) {
        io->page.more = true;
        io->page.is_complete = false;
        return;
    }
    for (size_t i = 0; i < p->n; i++) {
        if (v->hides_runtime && coa_history_is_runtime(v, &p->records[i]))
            continue;
        mk_buf_put_str(&io->records, io->records.n > 0 ? "," : "");
        coa_history_put_record(&io->records, v, &p->records[i]);
    }
    io->page = *p;
    io->page.records = NULL;
    if (io->has_begun) {
        io->page.n += before.n;
        io->page.missing = before.missing;
        io->page.resumes_ms = before.resumes_ms;
    }
    io->has_begun = true;
}

void coa_history_put_excerpt(struct mk_buf *out, const struct coa_history_view *v,
                             const struct coa_history_excerpt *x, const struct mk_fault *warning)
{
    const struct mk_journal_page *p = &x->page;

    mk_buf_put_str(out, "{\"records\":[");
    mk_buf_put(out, x->records.p, x->records.n);
    mk_buf_put_str(out, "]");
    history_put_u64(out, v, "missing", p->missing);
    history_put_u64(out, v, "resumes_ms", p->resumes_ms);
    history_put_u64(out, v, "behind", p->behind);
    mk_buf_printf(out, ",\"more\":%s,\"complete\":%s,\"cursor\":\"%s\",\"host\":\"%s\"",
                  history_bool(p->more), history_bool(p->is_complete), p->cursor, MK_HEX(&p->host));
    if (warning != NULL)
        history_put_text(out, "warning", warning->text);
    mk_buf_put_str(out, "}");
}
