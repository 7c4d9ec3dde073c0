/* host.c - calls an import, and has those that need no state (host.h). */
#include "wasm/host.h"

#include <mosaik/display.h>

#include <string.h>

#define HOST_BUILD_LOG_MAX (1u << 20)

_Static_assert(sizeof(struct wasm_context) == 88 && sizeof(struct wasm_range_cursor) == 528 &&
                   sizeof(struct wasm_proven) == 64,
               "guests rely on these sizes");
_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "the structs of abi.h are copied whole");
_Static_assert(WASM_INVALID == MK_EINVALID && WASM_REFUSED == MK_EREFUSED, "they are passed on");
_Static_assert((int)WASM_RULE_QUERY == (int)ORGANISM_QUERY &&
                   (int)WASM_RULE_GAP == (int)ORGANISM_GAP,
               "the two lists of kinds have one order");

int wasm_fault(struct mk_fault *reterr, int code, struct mk_str text)
{
    struct mk_buf safe = {0};

    text.n = mk_min(text.n, MK_FAULT_MAX);
    mk_display_put(&safe, text, MK_DISPLAY_BRACES);
    for (size_t i = 0; i < safe.n; i++)
        if (safe.p[i] == '\n' || safe.p[i] == '\t')
            safe.p[i] = ' ';
    safe.n = mk_min(safe.n, MK_FAULT_MAX - 1);
    while (!mk_utf8_valid(safe.p, safe.n))
        safe.n--;
    mk_fault(reterr, code, "%s", mk_buf_text(&safe));
    mk_buf_done(&safe);
    return code;
}

void wasm_host_fail(struct wasm_host *h, struct mk_str why)
{
    struct mk_fault safe;

    if (h->run != NULL ? h->run->result != ORGANISM_OK : h->recording->mistake.text[0] != '\0')
        return;
    wasm_fault(&safe, 0, why.n > 0 ? why : MK_STR("it gave no reason"));
    if (h->run != NULL)
        coa_fail(&h->run->context, safe.text);
    else
        h->recording->mistake = safe;
}

bool wasm_host_charge(struct wasm_host *h, uint64_t fuel)
{
    if (fuel > h->fuel && h->stop == WASM_GOES_ON)
        h->stop = WASM_STOP_FUEL;
    h->fuel = mk_sub_sat(h->fuel, fuel);
    return h->stop == WASM_GOES_ON;
}

void wasm_host_done(struct wasm_host *h)
{
    if (h->run != NULL)
        h->run->answer = mk_arena_bytes(&h->run->arena, mk_buf_bytes(&h->answer));
    mk_buf_done(&h->answer);
    mk_buf_done(&h->value);
}

/* --- imports ---------------------------------------------------------------------------------- */

static uint64_t host_misuse(struct wasm_host *h, const char *name, const char *what)
{
    struct mk_fault why;

    mk_fault(&why, 0, "it called %s() %s", name, what);
    wasm_host_fail(h, mk_str_of(why.text));
    h->stop = WASM_STOP_DECIDED;
    return 0;
}

static uint64_t host_read(struct wasm_host *h, const struct wasm_argument *a)
{
    struct mk_bytes slot;

    if (a[0].n >= MK_COUNT(h->slots))
        return host_misuse(h, "read", "with an unknown slot");
    slot = h->slots[a[0].n];
    if (slot.n > 0 && slot.n <= a[1].n && wasm_host_charge(h, slot.n))
        memcpy(a[1].p, slot.p, slot.n);
    return slot.n;
}

/* A sender gets the text as a native rule gives it, and shows it as it shows any peer's. Other
 * refusals go to the log. */
static uint64_t host_refuse(struct wasm_host *h, const struct wasm_argument *a)
{
    struct mk_str text = wasm_text(a[0]);
    struct mk_fault safe;

    if (h->run == NULL) {
        wasm_host_fail(h, text);
        return 0;
    }
    if (h->run->result != ORGANISM_OK)
        return 0;
    if (h->run->kind != ORGANISM_COMMAND && h->run->kind != ORGANISM_QUERY) {
        wasm_fault(&safe, 0, text);
        text = mk_str_of(safe.text);
    }
    coa_refuse(&h->run->context, "%.*s", (int)mk_min(text.n, MK_RULE_MAX), text.p);
    return 0;
}

static uint64_t host_fail(struct wasm_host *h, const struct wasm_argument *a)
{
    wasm_host_fail(h, wasm_text(a[0]));
    return 0;
}

static uint64_t host_log(struct wasm_host *h, const struct wasm_argument *a)
{
    struct mk_buf *whole = h->recording != NULL ? h->recording->build->log : NULL;
    const size_t added = mk_min(a[0].n, sizeof h->log);
    const size_t kept = mk_min(h->n_log, sizeof h->log - added);

    if (h->run != NULL)
        organism_run_print(h->run, wasm_bytes(a[0]));
    if (whole != NULL)
        mk_buf_put(whole, a[0].p, mk_min(a[0].n, mk_sub_sat(HOST_BUILD_LOG_MAX, whole->n)));
    memmove(h->log, h->log + h->n_log - kept, kept);
    memcpy(h->log + kept, a[0].p + a[0].n - added, added);
    h->n_log = kept + added;
    return 0;
}

static const struct wasm_import host_imports[] = {
    {"read", "io", WASM_I32, WASM_ALWAYS, 50, 0, host_read},
    {"refuse", "b", 0, WASM_ALWAYS, 100, 0, host_refuse},
    {"fail", "b", 0, WASM_ALWAYS, 100, 0, host_fail},
    {"log", "b", 0, WASM_ALWAYS, 100, 0, host_log},
    {0},
};

const struct wasm_import *wasm_import_at(size_t i)
{
    const struct wasm_import *const lists[] = {host_imports, wasm_state_imports,
                                               wasm_crypto_imports, wasm_define_imports};

    for (size_t k = 0; k < MK_COUNT(lists); k++)
        for (const struct wasm_import *import = lists[k]; import->name != NULL; import++)
            if (i-- == 0)
                return import;
    return NULL;
}

const struct wasm_import *wasm_import_named(struct mk_str name)
{
    const struct wasm_import *import;

    for (size_t i = 0; (import = wasm_import_at(i)) != NULL; i++)
        if (mk_str_is(name, import->name))
            break;
    return import;
}

struct wasm_signature wasm_import_signature(const struct wasm_import *import)
{
    struct wasm_signature s = {.result = import->result};

    for (const char *p = import->arguments; *p != '\0'; p++) {
        s.parameters[s.n++] = *p == 'I' ? WASM_I64 : WASM_I32;
        if (*p == 'b' || *p == 'o')
            s.parameters[s.n++] = WASM_I32;
    }
    return s;
}

/* --- calling ---------------------------------------------------------------------------------- */

static size_t host_fixed_size(char letter)
{
    switch (letter) {
    case 'c':
        return sizeof(struct wasm_context);
    case 'k':
        return MK_SORT_KEY_MAX;
    case 'p':
        return sizeof(struct wasm_proven);
    case 'r':
        return sizeof(struct wasm_range_cursor);
    default: /* 'h' */
        return sizeof(struct mk_id);
    }
}

/* False: a range lies outside the memory. *io_bytes grows by those that cost fuel. */
static bool host_resolve(const struct wasm_host *h, struct wasm_argument *out, uint64_t *io_bytes,
                         const char *letters, const uint64_t *in)
{
    for (const char *p = letters; *p != '\0'; p++, out++) {
        const uint64_t first = *p == 'I' ? *in++ : (uint32_t)*in++;

        *out = (struct wasm_argument){NULL, first};
        if (*p == 'i' || *p == 'I')
            continue;
        out->n = *p == 'b' || *p == 'o' ? (uint32_t)*in++ : host_fixed_size(*p);
        if (first + out->n > h->n_memory)
            return false;
        out->p = h->memory + first;
        *io_bytes += *p == 'b' ? out->n : 0;
    }
    return true;
}

uint64_t wasm_host_call(struct wasm_host *h, const struct wasm_import *import,
                        const uint64_t *parameters)
{
    struct wasm_argument a[WASM_PARAMETERS_MAX];
    uint64_t bytes = 0;

    if (import->phase == (h->run != NULL ? WASM_AT_BUILD : WASM_IN_RULE))
        return host_misuse(h, import->name, h->run != NULL ? "in a rule" : "outside a rule");
    if (!host_resolve(h, a, &bytes, import->arguments, parameters))
        return host_misuse(h, import->name, "with a range outside its memory");
    if (mk_guard_expired() != MK_GUARD_FINISHED)
        h->stop = WASM_STOP_GUARD;
    if (!wasm_host_charge(h, import->fuel + import->fuel_per_byte * bytes))
        return 0;
    return import->call(h, a);
}
