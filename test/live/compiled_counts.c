/* compiled_counts.c - the organism of live_programs_compiled.py. The last byte of the executable is
 * its revision, so a test makes further builds by appending to it. */
#include <coalition/main.h>
#include <coalition/organism.h>
#include <internal/os.h>

#include <stdio.h>

#define COUNTS_INPUT(F, S) F(S, mk_u32, key)
COA_STRUCT(counts_input, "Put", COUNTS_INPUT)

static const struct mk_surface_spec counts_maps[] = {
    {MK_SURFACE_MAP, "counts", &mk_u32_type, &mk_u8_type}};

static int counts_put(struct coa_context *c, const void *input)
{
    const struct counts_input *put = input;
    const uint8_t revision = (uint8_t)c->revision;

    coa_set(c, 0, &put->key, &revision);
    return coa_answer(c, &revision);
}

static uint16_t counts_revision(void)
{
    char path[PATH_MAX];
    FILE *file = mk_os_program(path) != NULL ? fopen(path, "rb") : NULL;
    const int last = file != NULL && fseek(file, -1, SEEK_END) == 0 ? fgetc(file) : 0;

    if (file != NULL)
        (void)fclose(file);
    return last > '0' && last <= '9' ? (uint16_t)(last - '0') : 0;
}

int main(int argc, char **argv)
{
    static const struct coa_handler commands[] = {
        {"Put", &counts_input_type, &mk_u8_type, counts_put}};
    static struct coa_organism counts = {
        .type = "counts", COA_SURFACES(counts_maps), COA_COMMANDS(commands)};
    static const struct coa_service *services[2];

    counts.revision = counts_revision();
    if (coa_organism_define(&services[0], &counts, NULL) != 0)
        return 2;
    return coa_main(argc, argv, services, NULL);
}
