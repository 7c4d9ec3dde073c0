/* node_founding.c - see node_founding.h. */
#include "node_founding.h"

#include <internal/bond_hosts.h>
#include <internal/hosted.h>
#include <mosaik/files.h>
#include <mosaik/loop.h>

void node_founding_note(struct node_founding *f, const struct mk_component_options *o)
{
    struct mk_roster first;

    if (!o->found || o->replica || o->roster == NULL)
        return;
    mk_datum_copy(&first, &mk_roster_type, o->roster, &f->arena);
    mk_buf_put(&f->rosters, &first, sizeof first);
}

/* NULL: it has founded none of them. */
static struct mk_roster *node_founding_find(const struct node_founding *f, struct mk_node *n)
{
    struct mk_roster *v = (void *)f->rosters.p;

    for (size_t i = 0; i < f->rosters.n / sizeof *v; i++) {
        if (mk_hosted_began_log(n, &v[i].deployment))
            return &v[i];
    }
    return NULL;
}

bool node_founding_is_due(const struct node_founding *f, struct mk_node *n)
{
    return node_founding_find(f, n) != NULL;
}

/* The node's own loop has a directory, and so does not know the user's store. */
static void node_founding_forget(const struct mk_roster *first, const char *config,
                                 const struct coa_node_file *file)
{
    struct mk_arena a = {0};
    struct mk_env *loop;

    if (mk_loop_open(&loop, NULL, NULL) != 0)
        return; /* commands then say which folder to delete */
    for (size_t i = 0; i < file->n_components; i++)
        mk_rosters_forget(loop, mk_str_of(mk_files_beside(&a, config, file->components[i].file)),
                          first);
    mk_loop_free(loop);
    mk_arena_done(&a);
}

void node_founding_work(struct node_founding *f, struct mk_node *n, const char *config,
                        const struct coa_node_file *file)
{
    struct mk_roster *first;

    while ((first = node_founding_find(f, n)) != NULL) {
        node_founding_forget(first, config, file);
        f->rosters.n -= sizeof *first;
        *first = ((const struct mk_roster *)(void *)f->rosters.p)[f->rosters.n / sizeof *first];
    }
}

void node_founding_done(struct node_founding *f)
{
    mk_buf_done(&f->rosters);
    mk_arena_done(&f->arena);
    *f = (struct node_founding){0};
}
