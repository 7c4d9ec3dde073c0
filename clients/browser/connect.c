/* connect.c - reads a handshake, and describes what it has. */
#include "browser/request.h"

#include "discovery/confine.h"
#include "net/siblings.h"
#include "node/network.h"

#include <coalition/service.h>
#include <internal/about.h>
#include <internal/pin.h>

#define CONNECT_NAME "handshake" /* stands for a path in messages */
#define CONNECT_YIELD_MS 30000u  /* a new request ends the wait, so it may be long */

struct connect_loader {
    struct coa_loader loader;
    struct mk_str text;
};

static int connect_load(struct coa_loader *l, const char *path, struct mk_buf *ret,
                        struct mk_fault *reterr)
{
    const struct mk_str text = mk_container_of(l, struct connect_loader, loader)->text;

    if (!mk_str_is(MK_STR(CONNECT_NAME), path))
        return mk_fault(reterr, MK_ENOTFOUND,
                        "%s is missing; use the JSON that `coalition handshake` writes", path);
    mk_buf_put(ret, text.p, text.n);
    return 0;
}

static int connect_read_tickets(struct browser_request *r, struct mk_network_options *io,
                                const json_t *list)
{
    const size_t n = json_array_size(list);
    struct mk_bytes *v = mk_arena_take(&r->arena, MK_TICKETS_MAX * sizeof *v);
    bool ok = json_is_array(list) && n <= MK_TICKETS_MAX;

    for (size_t i = 0; ok && i < n; i++) {
        const struct mk_str hex = web_str(json_array_get(list, i));
        uint8_t *bytes = mk_arena_take(&r->arena, hex.n / 2 + 1);

        v[i] = MK_BYTES(bytes, hex.n / 2);
        ok = v[i].n > 0 && v[i].n <= MK_TICKET_MAX && mk_unhex(bytes, v[i].n, hex.p, hex.n) == 0;
    }
    io->tickets = v;
    io->n_tickets = n;
    return ok ? 0
              : mk_fault(&r->fault, MK_EINVALID, "tickets: expected a list of at most %u, in hex",
                         MK_TICKETS_MAX);
}

static int connect_open_network(struct browser_request *r, const json_t *json)
{
    struct browser_client *c = r->client;
    const struct mk_str secret = web_get_str(json, "key");
    struct mk_str *hints = mk_arena_take(&r->arena, (c->file.peers.n + 1) * sizeof *hints);
    struct mk_key key;
    struct mk_network_options o = {.key = &key, .hints = hints, .n_hints = c->file.peers.n};
    uint8_t seed[32];
    int rv;

    for (size_t i = 0; i < o.n_hints; i++)
        hints[i] = c->file.peers.v[i].address;
    if (web_has(json, "tickets") &&
        connect_read_tickets(r, &o, json_object_get(json, "tickets")) != 0)
        return MK_EINVALID;
    if (!web_has(json, "key"))
        mk_entropy(&c->world.env, seed, sizeof seed);
    else if (mk_unhex(seed, sizeof seed, secret.p, secret.n) != 0)
        return mk_fault(&r->fault, MK_EINVALID, "key: expected 32 secret bytes");
    mk_key_from_seed(&key, seed);
    rv = mk_network_open(&c->world.env, &c->network, &o, &r->fault);
    if (rv == 0) {
        mk_discovery_confine(c->network->discovery, json_is_true(json_object_get(json, "https")));
        mk_net_yield_up_to(c->network->net, CONNECT_YIELD_MS);
    }
    mk_key_done(&key);
    mk_wipe(seed, sizeof seed);
    return rv;
}

static int connect_add_components(struct browser_client *c, const json_t *json,
                                  struct mk_fault *reterr)
{
    struct coa_coalition_ids ids;
    struct coa_component *all;

    coa_coalition_derive(&c->file.config, &ids, NULL);
    c->n_components = coa_file_components(&c->file, &ids, &all, &c->arena);
    c->components = mk_arena_take(&c->arena, (c->n_components + 1) * sizeof *c->components);
    for (size_t i = 0; i < c->n_components; i++) {
        const struct coa_surfaces surfaces = all[i].surfaces;
        struct browser_component *k = &c->components[i];

        k->declared = all[i];
        k->calls = coa_organism_calls(all[i].organism, &c->arena);
        k->surfaces = mk_arena_take(&c->arena, (surfaces.n + 1) * sizeof *k->surfaces);
        for (size_t j = 0; j < surfaces.n; j++) {
            struct mk_surface_spec *s = &k->surfaces[k->n_surfaces];

            if (coa_surface_spec(s, &surfaces.v[j], &c->arena, NULL) == 0 &&
                (s->key != NULL || !mk_surface_is_map(s->kind)))
                k->n_surfaces++;
        }
    }
    if (!coa_file_pins_issuers(&c->file, json_string_value(json_object_get(json, "expect"))))
        return 0;
    return coa_know_issuers(&c->file, &ids, mk_network_issuers(c->network), reterr);
}

void browser_disconnect(struct browser_client *c)
{
    mk_network_close(c->network);
    c->network = NULL;
    coa_coalition_file_done(&c->file);
    mk_arena_done(&c->arena);
}

/* A coalition's id is not accepted, since it covers no keys. */
static int connect_check_pin(const struct coa_coalition_file *f, const json_t *json,
                             struct mk_fault *reterr)
{
    const struct mk_str expect = web_get_str(json, "expect"), trust = web_get_str(json, "trust");
    struct mk_id expected, trusted = {0};
    struct coa_pins own;

    if (mk_unhex(expected.b, sizeof expected.b, expect.p, expect.n) != 0)
        return mk_fault(reterr, MK_EINVALID, "expect: a pin has 64 hex digits");
    if (web_has(json, "trust") && mk_unhex(trusted.b, sizeof trusted.b, trust.p, trust.n) != 0)
        return mk_fault(reterr, MK_EINVALID, "trust: a fingerprint has 64 hex digits");
    if (coa_file_take_pin(f, &expected) != COA_PIN_NONE)
        return 0;
    /* It is refused all the same, since a forger can keep the hosts and change the calls. */
    if (coa_file_pins(f, &own) && mk_id_eq(&own.trust, &trusted))
        return mk_fault_for(reterr, MK_EIDENTITY, MK_CAUSE_OUTDATED,
                            "the handshake has the expected hosts, but other calls or layouts than "
                            "`expect` covers, as it does after an upgrade; reload the page, or "
                            "expect the new pin");
    for (size_t i = 0; f->organisms != NULL && i < f->config.organisms.n; i++) {
        if (f->organisms[i].unreadable.p != NULL && f->organisms[i].organism == NULL)
            return mk_fault(reterr, MK_EIDENTITY,
                            "`expect` cannot be checked, since this client cannot read the file of "
                            "%s; ask the operator to publish the handshake again, or use that of "
                            "the organism that you call",
                            f->config.organisms.v[i].role.p);
    }
    return coa_file_refuse_pin(f, &expected, "the handshake", reterr);
}

static int connect_start(struct browser_request *r, const json_t *json)
{
    struct connect_loader files = {{connect_load}, web_get_str(json, "handshake")};
    struct browser_client *c = r->client;
    int rv = coa_file_open(&c->file, CONNECT_NAME, &files.loader, &r->fault);
    struct coa_pins pins;

    json_object_update(c->world.stored, json_object_get(json, "stored"));
    if (rv == 0 && json_object_get(json, "expect") != NULL)
        rv = connect_check_pin(&c->file, json, &r->fault);
    if (rv == 0)
        rv = connect_open_network(r, json);
    if (rv == 0)
        rv = connect_add_components(c, json, &r->fault);
    if (rv == 0)
        browser_succeed(r, json_pack("{s:o,s:o*}", "peer", json_id(mk_network_peer(c->network)),
                                     "trust",
                                     coa_file_pins(&c->file, &pins) ? json_id(&pins.trust) : NULL));
    else
        browser_disconnect(c);
    return rv;
}

const struct browser_op browser_connect_op = {
    "connect", BROWSER_FIELDS("handshake", "expect", "trust", "key", "tickets", "stored", "https"),
    sizeof(struct browser_request), connect_start};

/* NULL for NULL. */
static json_t *describe_layout(const struct mk_type *t)
{
    struct mk_buf layout = {0};

    if (t == NULL)
        return NULL;
    mk_layout_at(&layout, t, MK_REVISION_ANY);
    return web_json_string(&layout);
}

static json_t *describe_component(const struct browser_component *k, struct mk_arena *a)
{
    const struct coa_service *service = coa_organism_interface(k->declared.organism);
    json_t *calls = json_array(), *surfaces = json_array();

    for (size_t i = 0; i < k->calls.n; i++) {
        const struct coa_call *c = &k->calls.v[i];

        json_array_append_new(
            calls, json_pack("{s:s,s:s,s:s*,s:o*,s:o*,s:o*}", "kind",
                             c->is_query ? "query" : "command", "name", c->name, "about", c->about,
                             "arguments", describe_layout(c->arguments), "answer",
                             describe_layout(c->answer), "defaults", coa_defaults_of(c)));
    }
    for (size_t i = 0; i < k->n_surfaces; i++) {
        const struct mk_surface_spec *s = &k->surfaces[i];

        json_array_append_new(
            surfaces,
            json_pack("{s:s,s:s,s:s*,s:o*,s:o}", "kind", mk_surface_kind_name(s->kind), "name",
                      s->name, "about", coa_about_part(service, "surface", mk_str_of(s->name), a),
                      "key", describe_layout(s->key), "value", describe_layout(s->value)));
    }
    return json_pack("{s:o,s:s*,s:o,s:o}", "role", json_text(k->declared.reference.label), "about",
                     coa_about_line(coa_about_own(service), a), "calls", calls, "surfaces",
                     surfaces);
}

static int describe_start(struct browser_request *r, const json_t *json)
{
    const struct browser_client *c = r->client;
    json_t *organisms = json_array();

    (void)json;
    for (size_t i = 0; i < c->n_components; i++)
        json_array_append_new(organisms, describe_component(&c->components[i], &r->arena));
    browser_succeed(r, json_pack("{s:o,s:o}", "name", json_text(c->file.config.instance_name),
                                 "organisms", organisms));
    return 0;
}

const struct browser_op browser_describe_op = {"describe", BROWSER_FIELDS(NULL),
                                               sizeof(struct browser_request), describe_start};
