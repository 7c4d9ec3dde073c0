/* The seam's calls, forwarded to the world behind the env, and the little that is the
 * same in every world. Arguments that only a mistake of ours can produce (a path with
 * "..", a second write in flight) end in assertions in the worlds; a path is checked
 * here, since its parts may come from a configuration.
 *
 * Whole files are encrypted here where the env has a key (cipher.h), so no world knows of it.
 *
 * mk_file_store() is the one recipe for replacing a file: write a new one beside it,
 * make that durable, rename it over the old one, make the rename durable. A crash
 * leaves the old content or the new one, and perhaps the temporary file, which the
 * next store removes. */
#include "env/env_ops.h"
#include "env/flow.h"
#include "env/shared.h"

#include "base/assert.h"
#include "env/cipher.h"
#include "env/proxy.h"
#include <internal/folders.h>
#include <internal/libc.h>
#include <mosaik/files.h>
#include <mosaik/text.h>
#include <stdio.h>
#include <string.h>

void mk_env_base_init(struct mk_env *e, const struct mk_env_ops *ops)
{
    e->ops = ops;
    mk_list_init(&e->tasks);
    mk_list_init(&e->copies);
    mk_list_init(&e->sources);
}

struct mk_list *mk_env_sources(struct mk_env *e)
{
    return &e->sources;
}

unsigned *mk_env_growing(struct mk_env *e)
{
    return &e->growing;
}

const void *mk_env_this_thread(void)
{
    static _Thread_local char mark;

    return &mark;
}

void mk_env_check_thread(const struct mk_env *e)
{
    const void *turner = atomic_load_explicit(&e->turner, memory_order_relaxed);

    if (turner != NULL && turner != mk_env_this_thread())
        mk_assert_failed("two threads use one loop at the same time; give each its own "
                         "(mosaik/loop.h)",
                         __FILE__, __LINE__);
}

bool mk_env_is_overdue(const struct mk_env *e, uint64_t now_ns)
{
    return e->due_ns != 0 && mk_sub_sat(now_ns, e->due_ns) > MK_S;
}

uint64_t mk_env_resumed_ns(struct mk_env *e)
{
    const uint64_t now = mk_clock(e);

    return mk_env_is_overdue(e, now) ? now : e->resumed_ns;
}

bool mk_env_preempts(struct mk_env *e)
{
    return e->preempts != NULL && e->preempts(e);
}

bool mk_env_checks_invariants(const struct mk_env *e)
{
    return e->checks_invariants;
}

unsigned mk_env_forks(const struct mk_env *e)
{
    return e->forks;
}

const char *mk_env_user_state(const struct mk_env *e)
{
    return e->user_state;
}

struct mk_id mk_env_folder_id(const struct mk_env *e, struct mk_str file)
{
    return e->user_state != NULL && file.n > 0 ? e->folder_id(file) : MK_ZERO_ID;
}

struct mk_list *mk_env_copies(struct mk_env *e)
{
    return &e->copies;
}

bool mk_env_is_dead(const struct mk_env *e)
{
    return e->dead;
}

/* --- time ------------------------------------------------------------------ */

uint64_t mk_now(struct mk_env *e)
{
    return e->ops->now(e);
}

uint64_t mk_clock(struct mk_env *e)
{
    return e->ops->clock != NULL ? e->ops->clock(e) : e->ops->now(e);
}

uint64_t mk_wall_ms(struct mk_env *e)
{
    return e->ops->wall_ms(e);
}

void mk_timer_start(struct mk_env *e, struct mk_timer *t, uint64_t at_ns)
{
    MK_ASSERT(t->cb != NULL);
    MK_ASSERT(!t->armed || t->env == e);
    mk_env_check_thread(e);
    t->env = e;
    t->at_ns = at_ns;
    t->armed = true;
    e->ops->timer_start(e, t, at_ns);
}

void mk_timer_stop(struct mk_timer *t)
{
    if (!t->armed)
        return;
    t->armed = false;
    t->env->ops->timer_stop(t->env, t);
}

/* --- tasks ------------------------------------------------------------------ */

void mk_later(struct mk_env *e, struct mk_task *t)
{
    bool first = mk_list_empty(&e->tasks);

    mk_env_check_thread(e);
    if (t->queued)
        return;
    MK_ASSERT(t->cb != NULL);
    t->env = e;
    t->queued = true;
    mk_list_add_tail(&e->tasks, &t->node);
    if (first && e->ops->tasks_wait != NULL)
        e->ops->tasks_wait(e);
}

void mk_later_cancel(struct mk_task *t)
{
    if (!t->queued)
        return;
    t->queued = false;
    mk_list_del(&t->node);
}

void mk_env_run_tasks(struct mk_env *e)
{
    struct mk_list *n;

    while ((n = mk_list_pop(&e->tasks)) != NULL) {
        struct mk_task *t = mk_container_of(n, struct mk_task, node);

        t->queued = false;
        t->cb(t);
    }
}

void mk_env_drop_tasks(struct mk_env *e)
{
    struct mk_list *n;

    while ((n = mk_list_pop(&e->tasks)) != NULL)
        mk_container_of(n, struct mk_task, node)->queued = false;
}

void mk_entropy(struct mk_env *e, void *out, size_t n)
{
    e->ops->entropy(e, out, n);
}

void mk_work_start(struct mk_env *e, struct mk_work *w)
{
    MK_ASSERT(w->run != NULL && w->done != NULL);
    w->env = e;
    e->ops->work_start(e, w);
}

void mk_work_cancel(struct mk_work *w)
{
    if (w->impl != NULL)
        w->env->ops->work_cancel(w->env, w);
}

void mk_work_ahead(struct mk_env *e, mk_ahead_fn *run, const void *input, size_t n)
{
    MK_ASSERT(n <= MK_AHEAD_INPUT_MAX);
    if (e->ops->work_ahead != NULL)
        e->ops->work_ahead(e, run, input, n);
}

int mk_tsm_quote(struct mk_env *e, const char *dir, const char *entry, const uint8_t data[64],
                 size_t max, struct mk_buf *out, struct mk_fault *reterr)
{
    return e->ops->tsm_quote(e, dir, entry, data, max, out, reterr);
}

/* --- whole files ------------------------------------------------------------ */

bool mk_files_is_private(unsigned mode, unsigned owner)
{
    return (mode & 077) == 0 || (owner == 0 && (mode & 0777) == 0440);
}

const char *mk_files_join(struct mk_arena *a, const char *folder, struct mk_str path)
{
    struct mk_buf b = {0};

    if (folder != NULL && !mk_str_starts(path, "/"))
        mk_buf_printf(&b, "%s/", folder);
    mk_buf_put(&b, path.p, path.n);
    return mk_arena_keep(a, &b).p;
}

const char *mk_files_beside(struct mk_arena *a, const char *file, struct mk_str path)
{
    const char *slash = strrchr(file, '/');
    struct mk_buf b = {0};

    if (path.n > 0 && path.p[0] != '/' && slash != NULL)
        mk_buf_put(&b, file, (size_t)(slash - file) + 1);
    mk_buf_put(&b, path.p, path.n);
    return mk_arena_keep(a, &b).p;
}

bool mk_files_exists(struct mk_env *e, const char *path, unsigned flags)
{
    struct mk_buf nothing = {0};
    const int rv = mk_files_read(e, &nothing, path, flags, 0, NULL);

    mk_buf_done(&nothing);
    return rv != MK_ENOTFOUND;
}

static bool env_file_is_encrypted(const struct mk_env *e, const char *path, unsigned flags)
{
    return e->cipher.on && (flags & MK_FILES_OWN) != 0 && path[0] != '/';
}

/* The limit of a file whose content has that limit. */
static size_t env_encrypted_max(size_t max)
{
    return mk_min(max, SIZE_MAX - MK_CIPHER_FILE_MORE) + MK_CIPHER_FILE_MORE;
}

int mk_files_read(struct mk_env *e, struct mk_buf *out, const char *path, unsigned flags,
                  size_t max, struct mk_fault *reterr)
{
    struct mk_buf file = {0};
    int rv;

    if (!env_file_is_encrypted(e, path, flags))
        return e->ops->files->read(e, out, path, flags, max, reterr);
    rv = e->ops->files->read(e, &file, path, flags, env_encrypted_max(max), reterr);
    if (rv == 0)
        rv = mk_cipher_open_file(e, out, path, mk_buf_bytes(&file), reterr);
    mk_buf_done(&file);
    return rv;
}

int mk_files_write(struct mk_env *e, const char *path, unsigned flags, struct mk_bytes content,
                   struct mk_fault *reterr)
{
    struct mk_buf file = {0};
    int rv;

    if (env_file_is_encrypted(e, path, flags)) {
        mk_cipher_put_file(e, &file, path, content);
        content = mk_buf_bytes(&file);
    }
    rv = e->ops->files->write(e, path, flags, content, reterr);
    mk_buf_done(&file);
    return rv;
}

void mk_files_remove(struct mk_env *e, const char *path, unsigned flags)
{
    e->ops->files->remove(e, path, flags);
}

bool mk_files_has(struct mk_env *e, const char *path)
{
    return e->ops->files->has(e, path);
}

static int env_compare_entries(const void *x, const void *y)
{
    const struct mk_files_entry *a = x, *b = y;

    return strcmp(a->name, b->name);
}

struct mk_files_entries mk_files_list(struct mk_env *e, const char *folder, struct mk_arena *a)
{
    struct mk_files_entries all = {0};
    struct mk_buf found = {0};

    e->ops->files->list(e, &found, folder, a);
    all.n = found.n / sizeof *all.v;
    if (all.n > 0) {
        mk_sort(found.p, all.n, sizeof *all.v, env_compare_entries);
        all.v = mk_arena_copy(a, found.p, found.n);
    }
    mk_buf_done(&found);
    return all;
}

/* --- disk ------------------------------------------------------------------- */

static bool env_part_ok(const char *p, size_t n)
{
    return n > 0 && !(n == 1 && p[0] == '.') && !(n == 2 && p[0] == '.' && p[1] == '.');
}

bool mk_path_ok(const char *path)
{
    const char *p = path;

    if (*p == 0)
        return true;
    if (strlen(path) >= MK_PATH_MAX)
        return false;
    for (;;) {
        size_t n = strcspn(p, "/");

        if (!env_part_ok(p, n))
            return false;
        if (p[n] == 0)
            return true;
        p += n + 1;
    }
}

void mk_path_parent(char out[MK_PATH_MAX], const char *path)
{
    const char *slash = strrchr(path, '/');
    size_t n = slash == NULL ? 0 : (size_t)(slash - path);

    MK_ASSERT(n < MK_PATH_MAX);
    memcpy(out, path, n);
    out[n] = 0;
}

static bool env_entry_ok(const char *path)
{
    return *path != 0 && mk_path_ok(path);
}

int mk_file_open(struct mk_env *e, struct mk_file **ret, const char *path, enum mk_open_mode mode)
{
    return env_entry_ok(path) ? e->ops->file_open(e, ret, path, mode) : MK_EINVALID;
}

void mk_file_close(struct mk_file *f)
{
    if (f != NULL)
        f->env->ops->file_close(f);
}

int mk_file_size(struct mk_file *f, uint64_t *ret)
{
    return f->env->ops->file_size(f, ret);
}

int mk_file_read(struct mk_file *f, void *out, size_t n, uint64_t off, size_t *ret_n)
{
    return f->env->ops->file_read(f, out, n, off, ret_n);
}

int mk_file_write(struct mk_file *f, const void *p, size_t n, uint64_t off)
{
    return f->env->ops->file_write(f, p, n, off);
}

int mk_file_truncate(struct mk_file *f, uint64_t size)
{
    return f->env->ops->file_truncate(f, size);
}

int mk_file_sync(struct mk_file *f)
{
    return f->env->ops->file_sync(f);
}

void mk_file_bulk(struct mk_file *f)
{
    f->bulk = true;
}

int mk_rename(struct mk_env *e, const char *from, const char *to)
{
    return env_entry_ok(from) && env_entry_ok(to) ? e->ops->rename(e, from, to) : MK_EINVALID;
}

int mk_unlink(struct mk_env *e, const char *path)
{
    return env_entry_ok(path) ? e->ops->unlink(e, path) : MK_EINVALID;
}

int mk_mkdir(struct mk_env *e, const char *path)
{
    return env_entry_ok(path) ? e->ops->mkdir(e, path) : MK_EINVALID;
}

int mk_dir_sync(struct mk_env *e, const char *path)
{
    return mk_path_ok(path) ? e->ops->dir_sync(e, path) : MK_EINVALID;
}

int mk_dir_list(struct mk_env *e, const char *path, void (*cb)(void *arg, const char *name),
                void *arg)
{
    return mk_path_ok(path) ? e->ops->dir_list(e, path, cb, arg) : MK_EINVALID;
}

int mk_dir_lock(struct mk_env *e)
{
    return e->ops->dir_lock(e);
}

bool mk_place_is_known(const struct mk_env *e)
{
    return e->ops->place != NULL;
}

int mk_place_look(struct mk_env *e, struct mk_file_stamp *ret, const char *path,
                  struct mk_file *held)
{
    return e->ops->place->look(e, ret, path, held);
}

int mk_place_leave(struct mk_env *e, const char *name, struct mk_bytes content,
                   struct mk_place_sign sign)
{
    return e->ops->place->leave(e, name, content, sign);
}

struct mk_headroom mk_env_headroom(struct mk_env *e)
{
    static const struct mk_headroom unknown = {0, UINT64_MAX, UINT64_MAX, UINT64_MAX};

    return e->ops->room != NULL ? e->ops->room(e) : unknown;
}

void mk_env_return_memory(struct mk_env *e)
{
    if (e->ops->return_memory != NULL)
        e->ops->return_memory(e);
}

bool mk_env_node_begin(struct mk_env *e)
{
    if (e->has_node)
        return false;
    e->has_node = true;
    return true;
}

void mk_env_node_end(struct mk_env *e)
{
    e->has_node = false;
}

bool mk_env_has_node(const struct mk_env *e)
{
    return e->has_node;
}

int mk_file_load_raw(struct mk_env *e, const char *path, size_t max, struct mk_buf *out)
{
    struct mk_file *f;
    uint64_t size;
    size_t n, before = out->n;
    int rv = mk_file_open(e, &f, path, MK_OPEN_READ);

    if (rv != 0)
        return rv;
    rv = mk_file_size(f, &size);
    if (rv == 0 && size > max)
        rv = MK_ELIMIT;
    if (rv == 0) {
        rv = mk_file_read(f, mk_buf_grow(out, (size_t)size), (size_t)size, 0, &n);
        out->n = rv == 0 ? before + n : before;
    }
    mk_file_close(f);
    return rv;
}

/* Writes the temporary file and makes its content durable. */
static int env_store_content(struct mk_env *e, const char *tmp, struct mk_bytes content)
{
    struct mk_file *f;
    int rv = mk_unlink(e, tmp);

    if (rv != 0 && rv != MK_ENOTFOUND)
        return rv;
    rv = mk_file_open(e, &f, tmp, MK_OPEN_CREATE);
    if (rv != 0)
        return rv;
    rv = mk_file_write(f, content.p, content.n, 0);
    if (rv == 0)
        rv = mk_file_sync(f);
    mk_file_close(f);
    return rv;
}

int mk_file_store_raw(struct mk_env *e, const char *path, struct mk_bytes content)
{
    char tmp[MK_PATH_MAX], dir[MK_PATH_MAX];
    int rv;

    if (!env_entry_ok(path) || strlen(path) + sizeof(".tmp") > sizeof(tmp))
        return MK_EINVALID;
    snprintf(tmp, sizeof(tmp), "%s.tmp", path);
    mk_path_parent(dir, path);
    rv = env_store_content(e, tmp, content);
    if (rv == 0)
        rv = mk_rename(e, tmp, path);
    return rv == 0 ? mk_dir_sync(e, dir) : rv;
}

int mk_file_load(struct mk_env *e, const char *path, size_t max, struct mk_buf *out)
{
    struct mk_buf file = {0};
    int rv;

    if (!e->cipher.on)
        return mk_file_load_raw(e, path, max, out);
    rv = mk_file_load_raw(e, path, env_encrypted_max(max), &file);
    if (rv == 0)
        rv = mk_cipher_open_file(e, out, path, mk_buf_bytes(&file), NULL);
    mk_buf_done(&file);
    return rv;
}

int mk_file_store(struct mk_env *e, const char *path, struct mk_bytes content)
{
    struct mk_buf file = {0};
    int rv;

    if (e->cipher.on) {
        mk_cipher_put_file(e, &file, path, content);
        content = mk_buf_bytes(&file);
    }
    rv = mk_file_store_raw(e, path, content);
    mk_buf_done(&file);
    return rv;
}

void mk_write_sync(struct mk_file *f, struct mk_write_sync *w, const void *p, size_t n,
                   uint64_t off)
{
    MK_ASSERT(w->cb != NULL);
    w->file = f;
    w->p = p;
    w->n = n;
    w->dir = NULL;
    w->off = off;
    f->env->ops->write_sync(f, w);
}

void mk_dir_sync_start(struct mk_file *f, struct mk_write_sync *w, const char *dir)
{
    MK_ASSERT(w->cb != NULL && mk_path_ok(dir));
    *w = (struct mk_write_sync){.cb = w->cb, .file = f, .dir = dir};
    f->env->ops->write_sync(f, w);
}

/* --- byte streams ------------------------------------------------------------ */

int mk_sock_write(struct mk_sock *s, const void *p, size_t n)
{
    return s->ops != NULL ? s->ops->write(s, p, n) : s->env->ops->sock_write(s, p, n);
}

size_t mk_sock_queued(const struct mk_sock *s)
{
    return s->ops != NULL ? s->ops->queued(s) : s->env->ops->sock_queued(s);
}

void mk_sock_limit(struct mk_sock *s, size_t bytes)
{
    if (s->ops == NULL && s->env->ops->sock_limit != NULL)
        s->env->ops->sock_limit(s, bytes);
}

uint32_t mk_sock_least_rtt_us(const struct mk_sock *s)
{
    return s->ops == NULL && s->env->ops->sock_least_rtt_us != NULL
               ? s->env->ops->sock_least_rtt_us(s)
               : UINT32_MAX;
}

size_t *mk_env_credit(struct mk_env *e)
{
    return &e->credit;
}

void mk_sock_pause(struct mk_sock *s, bool paused)
{
    if (s->ops != NULL)
        s->ops->pause(s, paused);
    else
        s->env->ops->sock_pause(s, paused);
}

void mk_sock_close(struct mk_sock *s)
{
    if (s != NULL && s->ops != NULL)
        s->ops->close(s);
    else if (s != NULL)
        s->env->ops->sock_close(s);
}

const char *mk_sock_remote(const struct mk_sock *s)
{
    return s->ops != NULL ? s->ops->remote(s) : s->env->ops->sock_remote(s);
}

int mk_sock_vouched(const struct mk_sock *s, struct mk_peer *ret)
{
    return s->ops != NULL ? s->ops->vouched(s, ret) : s->env->ops->sock_vouched(s, ret);
}

void mk_env_vouch(struct mk_env *e, const struct mk_peer *self)
{
    e->ops->vouch(e, self);
}

int mk_listen(struct mk_env *e, struct mk_listener *l, const char *address, struct mk_fault *reterr)
{
    MK_ASSERT(l->accept != NULL);
    l->env = e;
    return e->ops->listen(e, l, address, reterr);
}

uint16_t mk_listener_port(const struct mk_listener *l)
{
    return l->env->ops->listener_port(l);
}

void mk_listener_close(struct mk_listener *l)
{
    if (l->env == NULL || l->impl == NULL)
        return;
    l->env->ops->listener_close(l);
    l->impl = NULL;
}

void mk_local_hosts(struct mk_env *e, struct mk_buf *out, bool ipv6)
{
    if (e->ops->local_hosts != NULL)
        e->ops->local_hosts(e, out, ipv6);
}

int mk_connect(struct mk_env *e, struct mk_connect *c, const char *address)
{
    MK_ASSERT(c->cb != NULL);
    c->env = e;
    c->impl = NULL;
    c->why[0] = '\0';
    c->proxied = mk_proxy_applies(e, address);
    return c->proxied ? mk_proxy_connect(c, address) : e->ops->connect(e, c, address);
}

void mk_connect_cancel(struct mk_connect *c)
{
    if (c->env == NULL || c->impl == NULL)
        return;
    if (c->proxied)
        mk_proxy_cancel(c);
    else
        c->env->ops->connect_cancel(c);
    c->impl = NULL;
}

/* --- lines from outside -------------------------------------------------------- */

int mk_input_open(struct mk_env *e, struct mk_input *in, const struct mk_input_spec *spec,
                  struct mk_fault *reterr)
{
    int rv;

    MK_ASSERT(in->line != NULL && in->end != NULL);
    in->env = e;
    in->impl = NULL;
    if (spec->kind == MK_INPUT_COMMAND)
        return mk_input_command_open(e, in, spec, reterr);
    rv = e->ops->input_open(e, in, spec, reterr);
    if (rv != 0)
        in->impl = NULL;
    return rv;
}

void mk_input_pause(struct mk_input *in, bool paused)
{
    ((struct mk_input_impl *)in->impl)->pause(in, paused);
}

struct mk_input_position mk_input_tell(const struct mk_input *in)
{
    const struct mk_input_impl *impl = in->impl;

    return impl->tell != NULL ? impl->tell(in) : (struct mk_input_position){0};
}

void mk_input_close(struct mk_input *in)
{
    if (in->env == NULL || in->impl == NULL)
        return;
    ((struct mk_input_impl *)in->impl)->close(in);
    in->impl = NULL;
}

/* --- datagrams to everybody ------------------------------------------------------- */

int mk_cast_open(struct mk_env *e, struct mk_cast *c, const char *group, const char *interface,
                 struct mk_fault *reterr)
{
    int rv;

    MK_ASSERT(c->got != NULL);
    c->env = e;
    c->impl = NULL;
    if (e->ops->cast_open == NULL)
        return mk_fault(reterr, MK_ENOTSUP, "this loop does not support multicast");
    rv = e->ops->cast_open(e, c, group, interface, reterr);
    if (rv != 0)
        c->impl = NULL;
    return rv;
}

void mk_cast_send(struct mk_cast *c, const struct mk_cast_route *route, struct mk_bytes datagram)
{
    MK_ASSERT(datagram.n <= MK_CAST_MAX);
    if (c->impl != NULL)
        c->env->ops->cast_send(c, route, datagram);
}

void mk_cast_close(struct mk_cast *c)
{
    if (c->impl == NULL)
        return;
    c->env->ops->cast_close(c);
    c->impl = NULL;
}
