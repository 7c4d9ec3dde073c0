/* command_new.c - `coalition ledger new`: gives a ledger's file a committee and signers. It adds
 * lines to the text, so that all else of the file stays as its author wrote it. */
#include "credentials/credentials.h"
#include "disk.h"
#include "ledger/internal.h"
#include "toml_out.h"

#include <internal/choices.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#include <string.h>

#define MEMBERS 3u
#define PORT_FIRST 20000u /* below the ports that Linux hands out to clients */
#define PORTS 10000u

#define WRITTEN_TABLE(F, S) F(S, mk_text, file)
MK_STRUCT_DECLARE(ledger_written, WRITTEN_TABLE)
MK_STRUCT_DEFINE(ledger_written, "LedgerWritten", WRITTEN_TABLE)

struct new_plan {
    struct mk_key keys[MEMBERS];
    struct mk_peer peers[MEMBERS];
    struct lattice_seat seats[MEMBERS];
    struct mk_str signers[MEMBERS];
    uint16_t port;
    struct mk_trust trust; /* to add; none if the file states its own */
    struct mk_str text;
};

static void new_draw(struct coa_tool *t, struct new_plan *p)
{
    for (unsigned i = 0; i < MEMBERS; i++) {
        struct evm_address address;

        credentials_key_draw(t->loop, &p->keys[i]);
        p->peers[i] = p->keys[i].peer;
        p->seats[i].number = i + 1;
        do {
            mk_entropy(t->loop, p->seats[i].secret, sizeof p->seats[i].secret);
        } while (mk_evm_address(address.b, p->seats[i].secret) != 0);
        p->signers[i] = mk_str_of(mk_arena_hex(&t->arena, address.b, sizeof address.b));
    }
    mk_entropy(t->loop, &p->port, sizeof p->port);
    p->port = (uint16_t)(PORT_FIRST + p->port % PORTS);
}

static int new_check(struct coa_tool *t, struct new_plan *p, const char *path, struct mk_bytes text)
{
    struct coa_organism_file f;
    struct mk_fault fault;
    bool fits;

    if (coa_disk_parse(&f, path, text, &fault) != 0)
        return coa_tool_fail(t, MK_EMALFORMED, &fault);
    fits = f.service == &ledger_service && f.content != NULL && f.notes.committee.n == 0 &&
           ((const struct ledger_content *)f.content)->signers.n == 0;
    if (f.notes.trust.rule == MK_TRUST_ALL)
        p->trust = coa_choices_new_trust(&f.notes, MEMBERS);
    coa_organism_file_done(&f);
    return fits ? 0
                : coa_tool_error(t, MK_EINVALID,
                                 "%s: expected a ledger's file without committee and signers, such "
                                 "as `coalition services ledger --example` prints",
                                 path);
}

static int new_extend(struct coa_tool *t, struct new_plan *p, const char *path,
                      struct mk_bytes text)
{
    const char *old = mk_arena_str(&t->arena, mk_bytes_str(text)).p;
    const char *head = strstr(old, "\n[content]"),
               *body = head != NULL ? strchr(head + 1, '\n') : NULL;
    struct coa_organism_file f;
    struct mk_fault fault;
    struct mk_buf b = {0};

    if (body == NULL)
        return coa_tool_error(t, MK_EINVALID, "%s: a line must begin with [content]", path);
    coa_toml_loopback(&b, "committee", p->peers, MEMBERS, p->port);
    mk_trust_put_toml(&b, &p->trust);
    mk_buf_printf(&b, "%.*s\nthreshold = %u\n", (int)(body - old), old, MEMBERS / 2 + 1);
    coa_toml_list(&b, "signers", p->signers, MEMBERS);
    mk_buf_put_str(&b, body + 1);
    p->text = mk_arena_keep(&t->arena, &b);
    if (coa_disk_parse(&f, path, mk_str_bytes(p->text), &fault) != 0)
        return coa_tool_error_from(t, MK_EINVALID, &fault, "with three members: %s", fault.text);
    coa_organism_file_done(&f);
    return 0;
}

static void new_save(struct coa_tool *t, struct coa_disk_writer *w, const struct new_plan *p)
{
    coa_disk_expect_new(w, "ledger.toml");
    for (unsigned i = 0; i < MEMBERS; i++) {
        coa_disk_save_key(w, &p->keys[i], mk_arena_printf(&t->arena, "seats/member-%u.key", i + 1));
        lattice_seat_format(&w->text, &p->seats[i], "ledger");
        coa_disk_save(w, MK_FILES_SECRET,
                      mk_arena_printf(&t->arena, "seats/member-%u.ledger.seat", i + 1));
        coa_toml_put(&w->text, "seat = \"member-%u.ledger.seat\"\n", i + 1);
        coa_disk_save(w, 0,
                      mk_arena_printf(&t->arena, "seats/member-%u.ledger.settings.toml", i + 1));
    }
    mk_buf_put(&w->text, p->text.p, p->text.n);
    coa_disk_save(w, 0, "ledger.toml");
}

int ledger_command_new(struct coa_tool *t)
{
    const char *path = coa_tool_word(t, "FILE", 0), *dir = coa_tool_word(t, "-o", 0);
    struct mk_fault fault;
    struct coa_disk_writer w = {t->loop, dir, &fault, .dry_run = true};
    struct new_plan p = {0};
    struct mk_bytes text = {0};
    int status = coa_tool_read(t, path, /* secret= */ false, &text);

    new_draw(t, &p);
    if (status == 0)
        status = coa_tool_value(t, "--port", 0, &mk_u16_type, &p.port);
    if (status == 0 && (p.port == 0 || p.port > UINT16_MAX - MEMBERS))
        status = coa_tool_misuse(t, "--port: it and the next two must be ports");
    if (status == 0)
        status = new_check(t, &p, path, text);
    if (status == 0)
        status = new_extend(t, &p, path, text);
    if (status == 0) {
        new_save(t, &w, &p);
        w.dry_run = false;
        new_save(t, &w, &p);
        status = coa_tool_fail(t, w.error, &fault);
    }
    if (status == 0)
        coa_tool_say(
            t, &ledger_written_type,
            &(struct ledger_written){mk_str_of(mk_arena_printf(&t->arena, "%s/ledger.toml", dir))});
    mk_wipe(&p, sizeof p);
    return status;
}
