/* about.c - see internal/about.h. */
#include <internal/about.h>

#include <coalition/service.h>
#include <mosaik/display.h>
#include <mosaik/text.h>

#include <string.h>

#define ABOUT_SPACES " \t\n\v\f\r"
#define ABOUT_ELLIPSIS "..."
#define ABOUT_PARTS_MAX 4096u /* more than an organism has */

void coa_about_put(struct mk_buf *out, const char *kind, const char *name, const char *text)
{
    if (text != NULL)
        mk_buf_printf(out, "%c%s\t%s\t%s", COA_ABOUT_MARK, kind, name, text);
}

static struct mk_str about_all(const struct coa_service *s)
{
    return mk_str_of(s != NULL && s->about != NULL ? s->about : "");
}

struct mk_str coa_about_own(const struct coa_service *s)
{
    struct mk_str all = about_all(s);

    return mk_str_cut(&all, COA_ABOUT_MARK);
}

const char *coa_about_line(struct mk_str text, struct mk_arena *a)
{
    struct mk_buf line = {0};

    for (size_t from = 0, i = 0; i <= text.n && line.n <= COA_ABOUT_MAX; i++) {
        if (i < text.n && strchr(ABOUT_SPACES, text.p[i]) == NULL)
            continue;
        if (i > from && line.n > 0)
            mk_buf_put_u8(&line, ' ');
        if (i > from)
            mk_display_put(
                &line, (struct mk_str){text.p + from, mk_min(i - from, (size_t)2 * COA_ABOUT_MAX)},
                MK_DISPLAY_BRACES);
        from = i + 1;
    }
    if (line.n > COA_ABOUT_MAX) {
        line.n = COA_ABOUT_MAX - strlen(ABOUT_ELLIPSIS);
        while ((line.p[line.n] & 0xc0) == 0x80) /* inside a character */
            line.n--;
        mk_buf_put_str(&line, ABOUT_ELLIPSIS);
    }
    return line.n > 0 ? mk_arena_keep(a, &line).p : NULL;
}

struct mk_str coa_about_text(const struct coa_service *s, const char *kind, struct mk_str name)
{
    struct mk_str rest = about_all(s);

    (void)mk_str_cut(&rest, COA_ABOUT_MARK);
    for (unsigned i = 0; rest.n > 0 && i < ABOUT_PARTS_MAX; i++) {
        struct mk_str part = mk_str_cut(&rest, COA_ABOUT_MARK);

        if (mk_str_is(mk_str_cut(&part, '\t'), kind) && mk_str_eq(mk_str_cut(&part, '\t'), name))
            return part;
    }
    return (struct mk_str){0};
}

const char *coa_about_part(const struct coa_service *s, const char *kind, struct mk_str name,
                           struct mk_arena *a)
{
    return coa_about_line(coa_about_text(s, kind, name), a);
}
