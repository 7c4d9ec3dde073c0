/* rows.c - an organism for live_csv.py. Each row has a number, and must come directly after the
 * last. So a row that is lost, repeated or out of order is refused. */
#include <coalition/main.h>
#include <coalition/organism.h>

MK_OPTION_DECLARE(opt_text, mk_text)
MK_OPTION_DEFINE(opt_text, mk_text)
MK_SEQ_DECLARE(texts, mk_text)
MK_SEQ_DEFINE(texts, mk_text, 8, 0)

#define SIZE(F, S) F(S, mk_u64, high) F(S, mk_i64, low)
COA_STRUCT(size, "Size", SIZE)
#define ITEM(F, S)       \
    F(S, mk_text, name)  \
    F(S, opt_text, memo) \
    F(S, mk_bool, sold)  \
    F(S, size, size)     \
    F(S, texts, tags)
COA_STRUCT(item, "Item", ITEM)
#define ADD(F, S) F(S, mk_u64, key) F(S, item, value)
COA_STRUCT(add, "Add", ADD)
#define NOTE(F, S) F(S, mk_u64, key) F(S, mk_text, value)
COA_STRUCT(note, "Note", NOTE)

enum { ITEMS, NOTES, NEXT };
static const struct mk_surface_spec surfaces[] = {
    {MK_SURFACE_ORDERED, "items", &mk_u64_type, &item_type},
    {MK_SURFACE_MAP, "notes", &mk_u64_type, &mk_text_type},
    {MK_SURFACE_MAP, "next", &mk_u8_type, &mk_u64_type}};

static int rows_set(struct coa_context *c, uint8_t map, uint64_t key, const void *value)
{
    uint64_t next = 0;

    (void)coa_get(c, NEXT, &map, &next);
    if (key != next)
        return coa_refuse(c, "out of turn");
    coa_set(c, map, &key, value);
    coa_set(c, NEXT, &map, &(uint64_t){next + 1});
    return 0;
}

static int rows_add(struct coa_context *c, const void *input)
{
    const struct add *in = input;

    return rows_set(c, ITEMS, in->key, &in->value);
}

static int rows_note(struct coa_context *c, const void *input)
{
    const struct note *in = input;

    return rows_set(c, NOTES, in->key, &in->value);
}

static const struct coa_handler commands[] = {{"Add", &add_type, NULL, rows_add},
                                              {"Note", &note_type, NULL, rows_note}};
static const struct coa_organism rows = {
    .type = "rows", COA_SURFACES(surfaces), COA_COMMANDS(commands)};

int main(int argc, char **argv)
{
    static const struct coa_service *services[2];

    return coa_organism_define(&services[0], &rows, NULL) != 0
               ? 2
               : coa_main(argc, argv, services, NULL);
}
