/* upgrade_rollback.c - the module that `upgrade --rollback` proposes (upgrade_target.h). */
#include "upgrade/upgrade_target.h"

#include "wasm/rollback.h"

#include <mosaik/text.h>

#include <string.h>
#include <strings.h>

#define EARLIER_DIGITS_MIN 8u

static int earlier_find(size_t *ret, const struct upgrade_target *t, struct mk_ids history,
                        const char *digits)
{
    size_t n = 0;

    for (size_t i = 0; strlen(digits) >= EARLIER_DIGITS_MIN && i < history.n; i++) {
        if (strncasecmp(MK_HEX(&history.v[i]), digits, strlen(digits)) == 0) {
            *ret = i;
            n++;
        }
    }
    if (n == 1)
        return 0;
    return complain(STATUS_USAGE,
                    "%s does not name one module that %s has run; give at least %u digits of a "
                    "hash that `coalition code` lists",
                    digits, t->name, EARLIER_DIGITS_MIN);
}

/* Repeating the command must not return to the module that it has just replaced. */
static int earlier_previous(size_t *ret, const struct upgrade_target *t, struct mk_ids history,
                            const struct wasm_module *present)
{
    if (history.n < 2)
        return complain(STATUS_CHECK, "%s has had only one module; upgrade it to a corrected one",
                        t->name);
    if (wasm_is_rollback(present))
        return complain(STATUS_CHECK,
                        "%s is already rolled back to the rules of revision %u; for other rules, "
                        "add a hash that `coalition code` lists",
                        t->name, wasm_origin_of(present).revision);
    *ret = history.n - 2;
    return 0;
}

static int earlier_make(struct wasm_module **ret, const struct upgrade_target *t,
                        const struct wasm_module *earlier, const struct wasm_module *present)
{
    const struct wasm_origin was = wasm_origin_of(earlier), is = wasm_origin_of(present);
    struct wasm_module *m = NULL;
    struct mk_fault why = {{0}};

    if (mk_id_eq(&was.hash, &is.hash))
        return complain(STATUS_CHECK, "those rules are already in force in %s", t->name);
    if (wasm_rollback_new(&m, earlier, present, &why) != 0)
        return complain_from(STATUS_CHECK, &why, "%s cannot be rolled back: %s", t->name, why.text);
    if (wasm_module_follows(present, m, &why) == 0) {
        *ret = m;
        return 0;
    }
    wasm_module_release(m);
    return complain_from(
        STATUS_CHECK, &why,
        "%s cannot return to revision %u, which lacks layouts that were added since "
        "(%.*s); upgrade it to a corrected module instead",
        t->name, was.revision, (int)strcspn(why.text, ";"), why.text);
}

int upgrade_target_rollback(struct upgrade_target *t, struct wasm_module **ret,
                            struct mk_ids history, const struct wasm_module *present,
                            const char *digits, uint32_t timeout_ms)
{
    struct wasm_module *earlier = NULL;
    size_t i = 0;
    int status = digits != NULL ? earlier_find(&i, t, history, digits)
                                : earlier_previous(&i, t, history, present);

    if (status == 0)
        status = upgrade_target_module(t, &earlier, &history.v[i], timeout_ms);
    if (status == 0)
        status = earlier_make(ret, t, earlier, present);
    wasm_module_release(earlier);
    return status;
}
