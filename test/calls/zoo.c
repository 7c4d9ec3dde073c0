/* zoo.c - an organism that stores and returns a value with every kind of type. It also builds as
 * a WebAssembly module. */
#include <coalition/main.h>
#include <coalition/organism.h>

#define POINT_TABLE(F, S) F(S, mk_i32, x) F(S, mk_u64, y)
COA_STRUCT(zoo_point, "Point", POINT_TABLE)
#define COLOUR_TABLE(F, S) F(S, Red, 0, mk_unit, red) F(S, Green, 1, mk_unit, green)
MK_ENUM_DECLARE(zoo_colour, COLOUR_TABLE)
MK_ENUM_DEFINE(zoo_colour, "Colour", COLOUR_TABLE)
#define SHAPE_TABLE(F, S) \
    F(S, Dot, 0, zoo_point, dot) F(S, Box, 1, zoo_point, box) F(S, Empty, 2, mk_unit, empty)
MK_ENUM_DECLARE(zoo_shape, SHAPE_TABLE)
MK_ENUM_DEFINE(zoo_shape, "Shape", SHAPE_TABLE)

#define ZOO_OPTION(T, INNER) MK_OPTION_DECLARE(T, INNER) MK_OPTION_DEFINE(T, INNER)
ZOO_OPTION(zoo_opt_u64, mk_u64)
ZOO_OPTION(zoo_opt_point, zoo_point)
ZOO_OPTION(zoo_opt_colour, zoo_colour)
ZOO_OPTION(zoo_opt_shape, zoo_shape)
MK_SEQ_DECLARE(zoo_shapes, zoo_opt_shape)
MK_SEQ_DEFINE(zoo_shapes, zoo_opt_shape, 8, 0)

#define ALL_TABLE(F, S)      \
    F(S, mk_u8, u8)          \
    F(S, mk_u16, u16)        \
    F(S, mk_u32, u32)        \
    F(S, mk_u64, u64)        \
    F(S, mk_u128, u128)      \
    F(S, mk_i8, i8)          \
    F(S, mk_i16, i16)        \
    F(S, mk_i32, i32)        \
    F(S, mk_i64, i64)        \
    F(S, mk_i128, i128)      \
    F(S, mk_bool, flag)      \
    F(S, mk_f32, f32)        \
    F(S, mk_f64, f64)        \
    F(S, mk_text, type)      \
    F(S, mk_blob, bytes)     \
    F(S, mk_id, id)          \
    F(S, mk_peer, peer)      \
    F(S, mk_b16, array)      \
    F(S, zoo_point, point)   \
    F(S, zoo_colour, colour) \
    F(S, zoo_shape, shape)   \
    F(S, zoo_shapes, shapes) \
    F(S, zoo_opt_u64, maybe_u64) F(S, zoo_opt_point, maybe_point) F(S, zoo_opt_colour, maybe_colour)
COA_STRUCT(zoo_all, "All", ALL_TABLE)

enum { ZOO_BY_TYPE, ZOO_BY_POINT, ZOO_LOG };

static int zoo_put(struct coa_context *c, const void *input)
{
    const struct zoo_all *all = input;

    coa_set(c, ZOO_BY_TYPE, &all->type, all);
    coa_set(c, ZOO_BY_POINT, &all->point, &all->shape);
    coa_append(c, ZOO_LOG, all);
    return coa_answer(c, all);
}

static int zoo_ping(struct coa_context *c, const void *input)
{
    (void)c;
    (void)input;
    return 0;
}

int main(int argc, char **argv)
{
    /* The first two names give the same identifier, and the last one needs quoting. */
    static const struct mk_surface_spec surfaces[] = {
        {MK_SURFACE_MAP, "by-key", &mk_text_type, &zoo_all_type},
        {MK_SURFACE_ORDERED, "by_key", &zoo_point_type, &zoo_shape_type},
        {MK_SURFACE_STREAM, "-log's $(touch hacked) \"*/{x}\\", NULL, &zoo_all_type}};
    static const struct coa_handler commands[] = {{"Put", &zoo_all_type, &zoo_all_type, zoo_put},
                                                  {"Ping", .rule = zoo_ping}};
    static const struct coa_handler queries[] = {
        {"Echo", &zoo_point_type, &zoo_point_type, coa_answer}};
    static const struct coa_description descriptions[] = {
        {"command", "Put", "Stores a value,\n    and returns it."},
        {"query", "Echo", "Returns its point."},
        {"surface", "by-key", "The last value of each type."},
        {0}};
    static const struct coa_organism zoo = {.type = "zoo",
                                            .about = "Has every kind of type.",
                                            COA_SURFACES(surfaces),
                                            COA_COMMANDS(commands),
                                            COA_QUERIES(queries),
                                            .descriptions = descriptions};
    static const struct coa_service *services[2];

    return coa_organism_define(services, &zoo, NULL) != 0 ? 1
                                                          : coa_main(argc, argv, services, NULL);
}
