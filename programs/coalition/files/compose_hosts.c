/* compose_hosts.c - see compose.h. */
#include "compose.h"
#include "host/later_hosts.h"
#include "routes.h"
#include "toml_out.h"

#include <coalition/changes.h>
#include <coalition/service.h>
#include <internal/access.h>
#include <internal/choices.h>
#include <internal/contacts.h>
#include <internal/unverified.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

static int compose_add_host(struct compose_hosts *h, const char *origin, struct mk_str text)
{
    struct coa_contact contact;
    struct mk_fault fault;

    /* The line is not quoted, since a mistaken path may name a secret. */
    if (coa_contact_parse(&contact, mk_arena_str(h->arena, text), &fault) != 0)
        return complain(STATUS_USAGE,
                        "--hosts %s: expected the line that `coalition host init` prints, "
                        "NAME=PEER@HOST:PORT; members' files go before --hosts",
                        origin);
    for (size_t i = 0; i < h->n; i++) {
        if (mk_peer_eq(&h->v[i].peer, &contact.peer))
            return complain(STATUS_USAGE, "--hosts %s: this host is named twice", origin);
        if (!coa_contact_is_relayed(&contact) &&
            strcmp(coa_contact_place(&h->v[i]), coa_contact_place(&contact)) == 0)
            return complain(STATUS_USAGE,
                            "--hosts %s: another host has the address %s; on one machine, repeat "
                            "`coalition host init` with another port",
                            origin, strchr(contact.address.p, '@') + 1);
    }
    if (h->n == MK_ROSTER_MAX)
        return complain(STATUS_USAGE, "--hosts: a committee has at most %u members", MK_ROSTER_MAX);
    h->v[h->n++] = contact;
    return 0;
}

static int compose_add_relay(struct compose_hosts *h, const char *origin, struct mk_str text)
{
    struct mk_fault fault;

    if (coa_relays_add(&h->relays, text, h->arena, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "--hosts %s: its relay is invalid: %s", origin,
                             fault.text);
    return h->relays.n <= MK_ROSTER_MAX
               ? 0
               : complain(STATUS_USAGE, "--hosts: at most %u relays", MK_ROSTER_MAX);
}

static int compose_read_hosts(struct compose_hosts *h, const char *word)
{
    const size_t before = h->n;
    struct mk_fault fault;
    struct mk_bytes text;
    struct mk_str rest;
    int status = 0;

    if (strchr(word, '@') != NULL && !path_exists(word))
        text = mk_str_bytes(mk_str_of(word));
    else if (load_kept(h->arena, word, &text, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "--hosts: %s", fault.text);
    rest = mk_bytes_str(text);
    if (later_hosts_decode(&rest, word, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "--hosts %s", fault.text);
    while (status == 0 && rest.n > 0) {
        struct mk_str line = mk_str_trim(mk_str_cut(&rest, '\n'));

        if (mk_str_starts(line, COA_VIA_LINE) && memchr(line.p, '@', line.n) != NULL &&
            mk_str_skip(&line, COA_VIA_LINE))
            status = compose_add_relay(h, word, line);
        else if (line.n > 0 && line.p[0] != '#')
            status = compose_add_host(h, word, line);
    }
    if (status == 0 && h->n == before)
        return complain(STATUS_USAGE,
                        "--hosts %s: it is empty; its owner should repeat `coalition host init`",
                        word);
    return status;
}

void compose_hosts_admit(struct compose_hosts *h, const struct mk_peer *writer)
{
    if (!mk_peer_among(writer, (const void *)h->writers.p, h->writers.n / sizeof *writer))
        mk_buf_put(&h->writers, writer, sizeof *writer);
}

/* An organism is closed unless an option or its author's file opens it, and the option decides. The
 * modules exist to be read, and cannot keep a list. */
static void compose_settle_access(struct compose_hosts *h, bool for_modules)
{
    const bool restricts = h->listed || h->readers || h->is_public || h->n_admits > 0;

    if (h->open && (h->listed || h->readers))
        wrong_usage("%s and `--admit all` exclude each other", h->map != NULL ? "--admit-map"
                                                               : h->listed    ? "--listed"
                                                                              : "--readers");
    h->open |= !restricts && h->stated.choices.open == COA_PUBLIC_WRITE;
    h->is_public |= !h->readers && (for_modules || h->stated.choices.open != COA_PUBLIC_UNSTATED);
    h->readers = !h->open && !h->is_public;
    h->listed = !h->open && !for_modules;
}

int compose_hosts_read(struct compose_hosts *h, bool for_modules)
{
    struct mk_fault fault;
    size_t second;
    int status = 0;

    for (unsigned i = 0; status == 0 && i < h->n_words; i++)
        status = compose_read_hosts(h, h->words[i]);
    if (status == 0 && coa_contacts_check((struct coa_contacts){h->v, h->n}, &second, &fault) != 0)
        status = complain_from(STATUS_USAGE, &fault, "--hosts: %s", fault.text);
    for (size_t i = 0; status == 0 && h->relays.n == 0 && i < h->n; i++) {
        if (coa_contact_is_relayed(&h->v[i]))
            status = complain(STATUS_USAGE,
                              "--hosts: a host has no address, and no contact names a relay; give "
                              "all the lines that `coalition host init --via` printed");
    }
    for (unsigned i = 0; status == 0 && i < h->n_admits; i++) {
        const struct mk_str word = mk_str_trim(mk_str_of(h->admits[i]));
        struct mk_peer writer;

        if (mk_str_is(word, "all"))
            h->open = true;
        else if (mk_peer_unhex(&writer, word) == 0)
            compose_hosts_admit(h, &writer);
        else
            wrong_usage(
                "--admit %s: expected `all`, or a peer id as `coalition key show` prints it",
                h->admits[i]);
    }
    compose_settle_access(h, for_modules);
    if (h->quorum != NULL) {
        h->stated.choices.trusts_all = false;
        h->stated.choices.keeps_majority = strcmp(h->quorum, "majority") == 0;
        h->stated.trust.rule =
            h->stated.choices.keeps_majority ? MK_TRUST_MAJORITY : MK_TRUST_TWO_THIRDS;
    }
    return status;
}

const char *compose_hosts_committee(const struct compose_hosts *h)
{
    struct mk_buf out = {0};

    mk_buf_put_str(&out, "[\n");
    for (size_t i = 0; i < h->n; i++)
        coa_toml_put(&out, "    \"%s\",\n", coa_contact_text(&h->v[i], h->arena));
    mk_buf_put_str(&out, "]");
    return mk_arena_keep(h->arena, &out).p;
}

const char *compose_hosts_acl(const struct compose_hosts *h)
{
    const struct mk_peer *writers = (const void *)h->writers.p;
    struct mk_buf out = {0};

    if (h->open)
        return "[]";
    mk_buf_printf(&out, "[{ require = \"%s\", peers = [\n", h->listed ? "listed" : "peers");
    for (size_t i = 0; i < h->writers.n / sizeof *writers; i++)
        mk_buf_printf(&out, "    \"%s\",\n", MK_HEX(&writers[i]));
    mk_buf_put_str(&out, "] }");
    if (h->map != NULL)
        coa_toml_put(&out, ", { require = \"map\", name = \"%s\" }", h->map);
    if (h->readers)
        mk_buf_put_str(&out, ", { require = \"readers\" }");
    mk_buf_put_u8(&out, ']');
    return mk_arena_keep(h->arena, &out).p;
}

static struct mk_trust compose_trust(const struct compose_hosts *h)
{
    return h->n < MK_TRUST_MEMBERS_MIN ? (struct mk_trust){0}
                                       : coa_choices_new_trust(&h->stated, h->n);
}

static enum coa_public compose_public(const struct compose_hosts *h)
{
    return h->open ? COA_PUBLIC_WRITE : h->readers ? COA_PUBLIC_UNSTATED : COA_PUBLIC_READ;
}

void compose_hosts_put_choices(const struct compose_hosts *h, struct mk_buf *out)
{
    const struct mk_trust trust = compose_trust(h);
    struct coa_choices choices = h->stated.choices;

    choices.open = compose_public(h);
    mk_trust_put_toml(out, &trust);
    coa_choices_put_toml(out, &choices, &trust);
}

static struct coa_chooser compose_first_chooser(const struct coa_coalition_file *f)
{
    unsigned kind = 0;

    while (f->alone == NULL && coa_module_body(&f->config, kind) == NULL)
        kind++;
    return coa_chooser_of(f->alone, f, kind, NULL);
}

void compose_hosts_explain(const struct compose_hosts *h, const struct coa_coalition_file *written)
{
    const struct coa_chooser c = compose_first_chooser(written);
    const struct mk_tolerance t = mk_tolerance_of(c.notes->trust.rule, h->n);
    const char *what = written->alone != NULL ? "it" : "its modules";
    struct mk_fault warning;
    struct mk_buf text = {0};

    if (t.rule != MK_TRUST_ALL && coa_unverified_warning(&warning, written->alone))
        complain_from(STATUS_DONE, &warning, "warning: %s", warning.text);
    if (h->n > 0)
        mk_tolerance_describe(&text, MK_TOLERANCE_SENTENCES, &t, NULL);
    mk_buf_printf(&text, "Who may read %s: ", what);
    coa_choices_put_readers(&text, &c);
    mk_buf_printf(&text, ".\nWho may write to %s: ", what);
    coa_choices_put_writers(&text, &c);
    printf("%s.\n", mk_buf_text(&text));
    if (mk_acl_first_writers(c.acl) != NULL)
        puts("The owners change the list with `coalition writers`.");
    mk_buf_done(&text);
}

/* coa_text_set() cannot remove a key. The parser checks the result. */
static void compose_drop_key(struct mk_buf *io_text, const char *key)
{
    struct mk_buf out = {0};
    bool at_top = true;

    for (struct mk_str rest = mk_buf_str(io_text); rest.n > 0;) {
        const struct mk_str line = mk_str_cut(&rest, '\n');
        struct mk_str value = line;

        at_top = at_top && !mk_str_starts(line, "[");
        if (!at_top || !mk_str_is(mk_str_trim(mk_str_cut(&value, '=')), key))
            mk_buf_printf(&out, "%.*s\n", (int)line.n, line.p);
    }
    mk_buf_done(io_text);
    *io_text = out;
}

int compose_hosts_put_routes(const struct compose_hosts *h, struct mk_buf *io_text,
                             struct coa_contacts stated)
{
    struct mk_fault fault;

    if (h->relays.n == 0)
        return 0;
    return complain_of(coa_routes_put(io_text, &(struct coa_routes){stated, h->relays}, &fault),
                       &fault);
}

int compose_hosts_put_access(const struct compose_hosts *h, struct mk_buf *io_text)
{
    struct mk_fault fault;
    int rv = coa_text_set(io_text, "acl", compose_hosts_acl(h), &fault);

    if (h->readers)
        compose_drop_key(io_text, "public");
    else if (rv == 0)
        rv = coa_text_set(io_text, "public", h->open ? "\"write\"" : "\"read\"", &fault);
    return complain_of(rv, &fault);
}

int compose_hosts_apply(const struct compose_hosts *h, struct mk_buf *io_text)
{
    const enum mk_trust_rule rule = compose_trust(h).rule;
    struct mk_fault fault;
    int rv;

    if (h->n == 0)
        return 0;
    /* It is an epoch of the file's former committee. Until then, one new host could forge data. */
    compose_drop_key(io_text, "trust_since");
    if (rule == MK_TRUST_ALL && !h->stated.choices.trusts_all) {
        compose_drop_key(io_text, "trust");
        compose_drop_key(io_text, "quorum");
    }
    rv = coa_text_set(io_text, "committee", compose_hosts_committee(h), &fault);
    if (rv == 0 && rule != MK_TRUST_ALL)
        rv = coa_text_set(io_text, "trust", "\"majority\"", &fault);
    if (rv == 0 && rule == MK_TRUST_TWO_THIRDS)
        rv = coa_text_set(io_text, "quorum", "\"two-thirds\"", &fault);
    else if (rv == 0 && rule == MK_TRUST_MAJORITY && h->stated.choices.keeps_majority)
        rv = coa_text_set(io_text, "quorum", "\"majority\"", &fault);
    return complain_of(rv, &fault);
}
