/* page.c - the page /lattice. Each organism answers /TYPE.json?slot=N from its own state, with that
 * slot and those before it; page.js puts the six together. */
#include "lattice/driver.h"

#include <inttypes.h>

#define SLOTS_SHOWN 16u
#define ITEM_MAX (32u << 10) /* bytes of a commit that is shown */
#define SLOT_QUERY ".json?slot="

extern const char *const lattice_page_files[][2];

static void page_put_reports(const struct lattice_driver *d, uint64_t last, struct mk_buf *out)
{
    for (unsigned i = 0; i < SLOTS_SHOWN && i < last; i++) {
        struct lattice_report report = {last - i};
        struct mk_buf text = {0};

        lattice_machine_report(d->machine, mk_host_surfaces(d->host), &report, &text);
        mk_buf_put_str(out, i > 0 ? "," : "");
        mk_print_json(out, &lattice_report_type, &report);
        mk_buf_done(&text);
    }
}

static void page_put_commits(const struct lattice_driver *d, uint64_t slot, struct mk_buf *out)
{
    const size_t start = out->n;
    struct mk_arena arena = {0};

    for (unsigned i = 0; i < d->machine->rules->n_surfaces; i++) {
        const struct mk_surface_spec *spec = &d->machine->rules->surfaces[i];
        void *value = mk_arena_take(&arena, spec->value->size);
        struct mk_bytes item;

        if (spec->kind == MK_SURFACE_STREAM &&
            lattice_find(mk_host_surfaces(d->host), i, slot, &item) != 0 && item.n <= ITEM_MAX &&
            mk_decode(value, spec->value, item, &arena, NULL) == 0) {
            mk_buf_printf(out, "%s\"%s\":", out->n > start ? "," : "", spec->name);
            mk_print_json(out, spec->value, value);
        }
    }
    mk_arena_done(&arena);
}

static bool page_put_data(const struct lattice_driver *d, struct mk_str path, struct mk_buf *out)
{
    const uint64_t now_ms = mk_host_time_ms(d->host);
    const uint64_t present = lattice_slot_at(&d->clock, now_ms, d->clock.slot_ms);
    uint64_t slot = present;

    if (!mk_host_founded(d->host) || mk_host_bond(d->host) != NULL ||
        mk_host_gates_readers(d->host))
        return false;
    if (!mk_str_is(path, ".json") &&
        (!mk_str_skip(&path, SLOT_QUERY) || mk_str_u64(&slot, path, UINT64_MAX) != 0))
        return false;
    mk_buf_put_str(out, "{\"lattice\":");
    mk_print_json_str(out, mk_str_of(d->lattice));
    mk_buf_put_str(out, ",\"clock\":");
    mk_print_json(out, &lattice_clock_type, &d->clock);
    mk_buf_printf(out, ",\"now_ms\":%" PRIu64 ",\"slot\":%" PRIu64 ",\"reports\":[", now_ms, slot);
    page_put_reports(d, present - slot < SLOTS_SHOWN ? present : slot, out);
    mk_buf_put_str(out, "],\"commits\":{");
    page_put_commits(d, slot, out);
    mk_buf_put_str(out, "}}\n");
    return true;
}

bool lattice_page(const struct lattice_driver *d, struct mk_str path, struct mk_buf *ret)
{
    if (path.n == 0)
        mk_buf_put_str(ret, lattice_page_files[0][1]);
    else if (mk_str_is(path, ".js"))
        mk_buf_put_str(ret, lattice_page_files[1][1]);
    else
        return page_put_data(d, path, ret);
    return true;
}
