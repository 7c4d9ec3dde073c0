/* feed.c - notices as an Atom feed (notice.h). All content is of the type "text", so a feed reader
 * never takes an author's words for markup. */
#include "chronicle/notice.h"

#include <mosaik/display.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

#define FEED_TITLE_MAX 100u /* bytes of a notice's first line */

static void feed_put_text(struct mk_buf *out, struct mk_str text)
{
    struct mk_arena arena = {0};
    struct mk_str safe = mk_display_text(&arena, mk_str_of(chronicle_printable(text, &arena)));

    for (const char *c = safe.p; *c != '\0'; c++) {
        if (strchr("&<>\"", *c) != NULL)
            mk_buf_printf(out, "&#%d;", *c);
        else
            mk_buf_put(out, c, 1);
    }
    mk_arena_done(&arena);
}

/** Appends <id> and <updated>. The id is a UUID of version 8 (RFC 9562), cut from a hash. */
static void feed_put_identity(struct mk_buf *out, struct mk_id hash, uint64_t unix_ms)
{
    char date[MK_DATE_TEXT];

    char hex[MK_ID_HEX];

    hash.b[6] = 0x80 | (hash.b[6] & 0x0f);
    hash.b[8] = 0x80 | (hash.b[8] & 0x3f);
    mk_id_hex(&hash, hex);
    mk_buf_printf(out, "<id>urn:uuid:%.8s-%.4s-%.4s-%.4s-%.12s</id>\n<updated>", hex, hex + 8,
                  hex + 12, hex + 16, hex + 20);
    mk_buf_put_str(out, mk_date_text(unix_ms / 1000, date));
    mk_buf_put_str(out, "</updated>\n");
}

static void feed_put_title(struct mk_buf *out, const struct chronicle_notice *n)
{
    struct mk_str line = {n->text, strcspn(n->text, "\n")};
    bool cut = line.n > FEED_TITLE_MAX;

    if (cut)
        line.n = FEED_TITLE_MAX;
    while (!mk_utf8_valid(line.p, line.n))
        line.n--;
    mk_buf_put_str(out, "<title>");
    feed_put_text(out, mk_str_of(n->component));
    mk_buf_put_str(out, ": ");
    feed_put_text(out, line);
    mk_buf_put_str(out, cut ? "...</title>\n" : "</title>\n");
}

static void feed_put_entry(struct mk_buf *out, const struct chronicle_entry *e,
                           const struct chronicle_notice *n)
{
    char author[MK_ID_HEX];

    mk_buf_put_str(out, "<entry>\n");
    feed_put_identity(out, mk_hash(MK_BYTES(&e->author_signature, sizeof e->author_signature)),
                      e->unix_ms);
    feed_put_title(out, n);
    mk_buf_printf(out, "<author><name>%s</name></author>\n<category term=\"%s\"/>\n<content>",
                  mk_peer_hex(&e->author, author), n->kind);
    feed_put_text(out, mk_str_of(n->text));
    if (n->action != NULL) {
        mk_buf_put_str(out, "\n\nWhat to do: ");
        feed_put_text(out, mk_str_of(n->action));
    }
    mk_buf_printf(out, "\n\nChronicle entry %" PRIu64 "</content>\n</entry>\n", e->seq);
}

void chronicle_feed_add(struct chronicle_feed *f, const struct chronicle_channel *c,
                        const struct chronicle_entry *e)
{
    struct mk_buf *place = &f->entries[f->count % CHRONICLE_FEED_MAX];
    struct chronicle_notice notice;
    struct mk_arena arena = {0};

    if (chronicle_notice_of(c, &notice, e, &arena)) {
        mk_buf_clear(place);
        feed_put_entry(place, e, &notice);
        f->count++;
        f->updated_ms = e->unix_ms;
    }
    mk_arena_done(&arena);
}

/* The feed's id comes from the name, so that it stays the same when the coalition is republished.
 */
void chronicle_feed_print(struct mk_buf *out, const struct chronicle_feed *f,
                          const struct chronicle_channel *c)
{
    mk_buf_put_str(out, "<?xml version=\"1.0\" encoding=\"utf-8\"?>\n"
                        "<feed xmlns=\"http://www.w3.org/2005/Atom\">\n");
    feed_put_identity(out, mk_hash(MK_BYTES(c->name.p, c->name.n)), f->updated_ms);
    mk_buf_put_str(out, "<title>Changes of ");
    feed_put_text(out, c->name);
    mk_buf_put_str(out, "</title>\n");
    if (strncmp(c->url.p, "https://", 8) == 0 || strncmp(c->url.p, "http://", 7) == 0) {
        mk_buf_put_str(out, "<link rel=\"self\" href=\"");
        feed_put_text(out, c->url);
        mk_buf_put_str(out, "\"/>\n");
    }
    for (uint64_t age = 1; age <= f->count && age <= CHRONICLE_FEED_MAX; age++) {
        const struct mk_buf *entry = &f->entries[(f->count - age) % CHRONICLE_FEED_MAX];

        mk_buf_put(out, entry->p, entry->n);
    }
    mk_buf_put_str(out, "</feed>\n");
}

void chronicle_feed_done(struct chronicle_feed *f)
{
    for (size_t i = 0; i < CHRONICLE_FEED_MAX; i++)
        mk_buf_done(&f->entries[i]);
}
