/* cap.h - the limits that a service can run into, and how writers share them.
 *
 * A machine lists its caps in mk_machine_ops.caps, and a driver those of its node in
 * mk_driver_ops.caps. The node turns each into two gauges, a line of `coalition status` and of its
 * page, and a verdict, so an operator learns of a table that fills before a writer is refused.
 * docs/reference/caps.md is the manual. */
#ifndef MOSAIK_CAP_H
#define MOSAIK_CAP_H

#include <mosaik/machine.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MK_CAPS_MAX 32u /* of one component, its driver's included */
#define MK_CAP_ALERT_PERCENT 80u

#define MK_HOLDERS_MAX 3u

/** The keys that hold most of a shared cap, the largest first. All zero is empty. */
struct mk_holders {
    struct mk_holder {
        struct mk_peer key;
        uint64_t held;
    } v[MK_HOLDERS_MAX];
    unsigned n;
};
/** Notes all that one key (copied) holds. Nothing held, or a key of zeros, is left out. */
void mk_holders_put(struct mk_holders *io, const struct mk_peer *key, uint64_t held);

/** One limit and how much of it is used. The texts are static. */
struct mk_cap {
    const char *name; /* "open_tasks", "result_bytes": it names the unit, and is a metric's label */
    uint64_t used, allowed;
    /** False: the service refuses at the limit. True: it drops the oldest or begins a new segment,
     * so being at the limit is normal and raises no alert. */
    bool rolls;
    const char *remedy; /* what makes room: "finish or cancel tasks"; NULL if it rolls */
    /** Where keys share the cap: calls mk_holders_put() once for each. It is called with `of`
     * (borrowed), and only for a cap that is full or nearly so. May be NULL. */
    void (*holders)(const void *of, struct mk_holders *io);
    const void *of;
};

struct mk_caps {
    struct mk_cap v[MK_CAPS_MAX];
    unsigned n;
};
/** Adds a cap to the list. Names are distinct within a component. */
void mk_caps_put(struct mk_caps *io, struct mk_cap cap);
/** Adds the caps of a machine and of the machines that it wraps. */
void mk_machine_caps(const struct mk_machine *m, const struct mk_surfaces *s, struct mk_caps *io);

enum mk_cap_verdict {
    MK_CAP_OK,
    MK_CAP_NEARLY_FULL, /* MK_CAP_ALERT_PERCENT or more is used */
    MK_CAP_FULL,
};
/** A cap that rolls is always MK_CAP_OK. */
enum mk_cap_verdict mk_cap_verdict(const struct mk_cap *cap);
const char *mk_cap_verdict_name(enum mk_cap_verdict v); /* "ok", "nearly full", "full" */
/** Who fills a cap that is full or nearly so; empty for any other, or one without `holders`. */
struct mk_holders mk_cap_holders(const struct mk_cap *cap);

/* --- sharing a cap, in a machine -------------------------------------------------------------- */

/** Is this key the default operator of the founding? key may be NULL. */
bool mk_apply_is_operator(const struct mk_apply *a, const struct mk_peer *key);

/** May a writer who holds `own` of a cap take `more`? It may if that fits, and if it holds less
 * than four times what is free. So one key alone gets 80 %, the largest holder is stopped first,
 * and a key that holds nothing is refused only when nothing is left. */
bool mk_cap_has_share(const struct mk_cap *cap, uint64_t own, uint64_t more);
/** What the operator may hold beyond `allowed`: a sixteenth of it, and at least 16. */
uint64_t mk_cap_reserve(const struct mk_cap *cap);
/** Applies that rule to a command of `writer`. The operator has no share, and may also use the
 * reserve, which nobody else can fill. Returns 0, or the result of mk_refuse() with a text that
 * begins "full:" and ends with the remedy. */
int mk_cap_admit(struct mk_apply *a, const struct mk_cap *cap, const struct mk_peer *writer,
                 uint64_t own, uint64_t more);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_CAP_H */
