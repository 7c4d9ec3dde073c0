/* directory.c - all cards as one signed JSON document: the page /atlas.json, and its check.
 *
 * A card is committed a moment before it is certified. In between, the driver serves the document
 * that it made last. */
#include "atlas/internal.h"
#include "referents.h"

#include <mosaik/driver.h>

MK_SEQ_DEFINE(atlas_cards, atlas_card, COA_MEMBERS_MAX, 0)
MK_STRUCT_DEFINE(atlas_directory, "AtlasDirectory", ATLAS_DIRECTORY_TABLE)

int atlas_directory_check(const struct atlas_directory *d, const struct mk_reference *atlas,
                          struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct mk_certified_entry *v = mk_arena_take(&arena, (d->cards.n + 1) * sizeof *v);
    int rv;

    for (size_t i = 0; i < d->cards.n; i++) {
        v[i].key = MK_ID_BYTES(&d->cards.v[i].member_id);
        v[i].value = mk_encode_in(&arena, &atlas_card_type, &d->cards.v[i]);
    }
    rv = mk_certified_map_check(&d->proof, atlas, &atlas_surfaces[ATLAS_CARDS], v, d->cards.n,
                                reterr);
    for (size_t i = 0; rv == 0 && i < d->cards.n; i++) {
        if (atlas_card_verify(&d->cards.v[i], &d->proof.certificate.head.deployment) != 0)
            rv = mk_fault(reterr, MK_ESIGNATURE,
                          "the committee certified card %zu, which its operator did not sign", i);
    }
    mk_arena_done(&arena);
    return rv;
}

/* --- the page --------------------------------------------------------------------------------- */

struct atlas_driver {
    struct mk_driver driver;
    struct mk_host *host;
    struct mk_opt_peer operator_;
    struct atlas_observer observer;
    bool gated; /* HTTP has no tickets, so a page would show everybody what the ACL keeps back */
    struct mk_buf page;
    struct mk_head head; /* of that page */
};
#define DRIVER_OF(d) mk_container_of(d, struct atlas_driver, driver)

static struct atlas_cards directory_cards(const struct mk_surfaces *s, struct mk_arena *arena)
{
    struct atlas_card *v = mk_arena_take(arena, (mk_map_count(s, ATLAS_CARDS) + 1) * sizeof *v);
    struct mk_id cursor = {{0}};
    struct mk_bytes key, value;
    size_t n = 0;

    while (mk_map_next(s, ATLAS_CARDS, &cursor, &key, &value))
        n += mk_decode(&v[n], &atlas_card_type, value, arena, NULL) == 0;
    return (struct atlas_cards){v, n};
}

static void directory_renew(struct atlas_driver *d)
{
    const struct mk_peer *operator_ = d->operator_.some ? &d->operator_.v : NULL;
    struct atlas_directory directory = {0};
    const struct mk_head *head = &directory.proof.certificate.head;
    struct mk_arena arena = {0};

    if (mk_host_certified(d->host, &directory.proof, ATLAS_CARDS, operator_, &arena) == 0 &&
        (head->epoch != d->head.epoch || head->index != d->head.index ||
         head->time_ms != d->head.time_ms)) {
        directory.cards = directory_cards(mk_host_surfaces(d->host), &arena);
        mk_buf_clear(&d->page);
        mk_print_json(&d->page, &atlas_directory_type, &directory);
        mk_buf_put_u8(&d->page, '\n');
        d->head = *head;
    }
    mk_arena_done(&arena);
}

static bool directory_page(struct mk_driver *driver, struct mk_str path, struct mk_buf *ret)
{
    struct atlas_driver *d = DRIVER_OF(driver);
    const struct mk_str name = mk_str_cut(&path, '?');

    if (d->gated || (name.n > 0 && !mk_str_is(name, ".json")))
        return false;
    directory_renew(d);
    mk_host_page_type(d->host, "application/json");
    mk_buf_put(ret, d->page.p, d->page.n);
    return d->page.n > 0;
}

static int directory_start(struct mk_driver *driver, struct mk_host *h, struct mk_fault *reterr)
{
    (void)reterr;
    DRIVER_OF(driver)->host = h;
    atlas_observer_start(&DRIVER_OF(driver)->observer, h);
    return 0;
}

static void directory_stop(struct mk_driver *driver)
{
    coa_referents_free(DRIVER_OF(driver)->observer.referents);
    mk_buf_done(&DRIVER_OF(driver)->page);
    mk_free(DRIVER_OF(driver));
}

int atlas_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct mk_driver_ops ops = {
        .start = directory_start, .stop = directory_stop, .page = directory_page};
    struct mk_arena arena = {0};
    struct coa_component own;
    struct atlas_driver *d;

    (void)reterr;
    if (s->coalition == NULL)
        return 0;
    d = mk_alloc(sizeof *d);
    d->driver.ops = &ops;
    d->gated = mk_acl_gates_readers(&s->coalition->config.atlas->body.acl);
    if (s->member)
        d->observer = (struct atlas_observer){coa_referents_new(s->coalition), s->machine};
    if (coa_file_component(&own, s->coalition, "atlas", &arena, NULL) == 0)
        d->operator_ = own.reference.operator_;
    mk_arena_done(&arena);
    *ret = &d->driver;
    return 0;
}
