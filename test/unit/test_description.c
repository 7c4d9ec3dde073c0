/* Which changes to an organism's layouts are refused, and in which words. */
#include <internal/description.h>

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static const char in_force[] =
    "revision\t1\n"
    "map\taccounts\t0\t\tKey{id:u64}>Account{owner:{name:str},kind:(A=0,B=1{n:u8}),memo@1:?str}\t\n"
    "stream\tpaid\t1\t\tu64\t\n"
    "command\tPay\t0\t\tPay{to:str,amount:u32}\tu64\n"
    "command\tClose\t1\t\tClose{a:u32,b:u32}\t\n"
    "command\tOpen\t1\t\tEmpty{}\t\n"
    "query\tTotal\t0\t\tTotal{of:str}\tu64\n"
    "source\tprices\t0\t0\tstr>u64\t\n";

struct change {
    const char *from, *to, *says;
};

/* The program has revision 2, and differs by that one replacement. */
static void expect(const struct change *v, size_t n, int status)
{
    for (const struct change *c = v; c < v + n; c++) {
        const char *body = strchr(in_force, '\n'), *at = strstr(body, c->from);
        struct mk_buf program = {0}, warnings = {0};
        struct mk_fault why = {{0}};
        const char *said;
        int rv;

        assert_non_null(at);
        mk_buf_printf(&program, "revision\t2%.*s%s%s", (int)(at - body), body, c->to,
                      at + strlen(c->from));
        rv = mk_description_compare(mk_str_of(in_force), mk_buf_str(&program), &warnings, &why);
        said = rv != 0 ? why.text : mk_buf_text(&warnings);
        if (rv != status || (c->says == NULL ? said[0] != '\0' : strstr(said, c->says) == NULL))
            fail_msg("%s -> %s: status %d: %s", c->from, c->to, rv, said);
        mk_buf_done(&program);
        mk_buf_done(&warnings);
    }
}

static void additions_of_a_new_revision_pass(void **state)
{
    static const struct change changes[] = {
        {"?str}", "?str,more@2:?u8}"},
        {"{name:str}", "{name:str,mail@2:?str}"},
        {"{n:u8})", "{n:u8},C@2=2)"},
        {"A=0", "A=0{first@2:?u8}"},
        {"Empty{}", "Open{fee@2:?u64}"},
        {"command\tPay", "map\tnew\t2\t\tstr>str\t\ncommand\tPay"},
        {"str>u64\t\n", "str>u64\t\nsource\tnews\t2\t1\tstr\t\nquery\tNew\t0\t\tEmpty{}\tu8\n"},
    };

    (void)state;
    expect(changes, MK_COUNT(changes), 0);
}

static void changes_that_affect_only_clients_warn(void **state)
{
    static const struct change changes[] = {
        {"{of:str}", "{of:peer}", "in the query Total, the input's field of was str, and is now"},
        {"query\tTotal\t0\t\tTotal{of:str}\tu64\n", "", "the query Total is gone"},
        {"\tClose\t", "\tShut\t", "the command Close is now named Shut"},
        {"b:u32", "c:u32", "field b (u32) is now named c"},
        {"b:u32", "b:u64", "field b was u32, and is now u64"},
        {"memo@1", "note@1", "field memo (?str) is now named note"},
    };

    (void)state;
    expect(changes, MK_COUNT(changes), 0);
}

static void other_changes_are_refused_with_names_and_advice(void **state)
{
    static const struct change changes[] = {
        {"name:str", "name:bytes",
         "in the map accounts, the value's field owner.name was str, and is now bytes; change it "
         "back, and add a new map or stream in revision 2"},
        {"name:str", "name:str,age:u8",
         "field owner.age (u8) is new; make it optional, mark it AddedIn(2)"},
        {"{owner", "{age:?u8,owner", "field age (?u8) is new; move it to the end, mark it"},
        {"?str}", "?str,more@1:?u8}", "field more (?u8) is new; mark it AddedIn(2)"},
        {"id:u64", "id:u64,part:?u8", "the key's field part (?u8) is new; change it back"},
        {"memo@1", "memo@2", "memo (?str) came with revision 1, and now has 2"},
        {",memo@1:?str", "", "field memo (?str) is gone"},
        {"owner:", "holder:", "is now named holder; keep its name"},
        {"Account{", "Balance{", "type Account is now named Balance"},
        {"{n:u8})", "{n:u8},C=2)", "the variant kind.C is new; mark it AddedIn(2) or @added"},
        {"B=1", "B=2", "the variant kind.B had the number 1, and now has 2"},
        {"n:u8", "n:i8", "field kind.B.n was u8, and is now i8"},
        {"paid\t1\t\tu64", "paid\t1\t\tu128", "in the stream paid, the value was u64"},
        {"stream\tpaid\t1\t\tu64", "map\tpaid\t1\t\tstr>u64", "was u64, and is now str>u64"},
        {"stream\tpaid\t1\t\tu64\t\n", "", "the stream paid is gone"},
        {"command\tPay", "map\tnew\t1\t\tstr>str\t\ncommand\tPay", "the map new is new"},
        {"amount:u32", "amount:u64", "in the command Pay, the input's field amount was u32"},
        {"a:u32,b:u32", "b:u32,a:u32", "field a (u32) has moved"},
        {"b:u32", "b:u16", "field b was u32, and is now u16"},
        {"u32}\tu64", "u32}\t", "in the command Pay, the answer was u64, and is now nothing"},
        {"command\tClose", "command\tOpen\t1\t\tEmpty{}\t\ncommand\tClose", "Close has moved"},
        {"0\tstr>u64", "0\tstr>i64", "in the source prices, the value was u64"},
        {"0\t0\tstr", "0\t1\tstr", "the source prices had the role number 0"},
    };

    (void)state;
    expect(changes, MK_COUNT(changes), MK_ENOTSUP);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(additions_of_a_new_revision_pass),
        cmocka_unit_test(changes_that_affect_only_clients_warn),
        cmocka_unit_test(other_changes_are_refused_with_names_and_advice),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
