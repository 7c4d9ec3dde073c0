/* note.c - see note.h. Only this host reads the file, so it holds a struct as it is in memory. */
#include "organism/note.h"

#include <mosaik/datum.h>
#include <mosaik/text.h>

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define NOTE_FORMAT UINT64_C(0x31656c7572616f63)
#define NOTE_DEATHS ((size_t)2 * MK_DOUBTS_MAX)
#define NOTE_QUERY_BITS 4096u /* two queries may share one, which only makes the other slower */

struct note {
    uint64_t format;
    _Atomic uint32_t running;
    uint32_t n_deaths; /* ever; the oldest is overwritten */
    struct organism_death current, deaths[NOTE_DEATHS];
    uint8_t isolated[NOTE_QUERY_BITS / 8], suspect[NOTE_QUERY_BITS / 8];
};

static struct note *note;
static char *note_path;

static unsigned note_bit(const struct organism_place *query)
{
    return (unsigned)((query->deployment.b[0] * 256u + query->deployment.b[1] + query->run.number) %
                      NOTE_QUERY_BITS);
}

void organism_note_isolate(const struct organism_place *query)
{
    note->isolated[note_bit(query) / 8] |= 1u << note_bit(query) % 8;
}

void organism_note_suspect(const struct organism_place *query)
{
    note->suspect[note_bit(query) / 8] |= 1u << note_bit(query) % 8;
}

bool organism_note_is_isolated(const struct organism_place *query)
{
    return note->isolated[note_bit(query) / 8] >> note_bit(query) % 8 & 1;
}

static struct organism_death *note_find(const struct organism_place *p)
{
    for (size_t i = 0; i < mk_min(note->n_deaths, NOTE_DEATHS); i++) {
        struct organism_death *d = &note->deaths[i];

        if (d->place.run.index == p->run.index && memcmp(&d->place, p, sizeof *p) == 0)
            return d;
    }
    return NULL;
}

const struct organism_death *organism_note_death(const struct organism_place *p)
{
    const struct organism_death *d = note_find(p);

    return d != NULL && (d->cause != MK_GUARD_FINISHED || d->times > 1) ? d : NULL;
}

static struct organism_death note_record_death(void)
{
    struct organism_death last = note->current, *d;

    if (last.cause == MK_GUARD_LEAKED) {
        for (size_t i = 0; i < sizeof note->isolated; i++)
            note->isolated[i] |= note->suspect[i];
        return (struct organism_death){.cause = MK_GUARD_LEAKED, .times = 1};
    }
    if (!note->running)
        return (struct organism_death){0};
    last.rule[sizeof last.rule - 1] = '\0';
    for (size_t n = strlen(last.rule); !mk_utf8_valid(last.rule, n);)
        last.rule[--n] = '\0';
    last.times = 1;
    if (last.place.run.index == 0) {
        organism_note_isolate(&last.place);
        return last;
    }
    d = note_find(&last.place);
    if (d != NULL)
        last.times = 2;
    else
        d = &note->deaths[note->n_deaths++ % NOTE_DEATHS];
    return *d = last;
}

/* It is written before it is mapped, because a hole could not be filled once the disk is full. */
static struct note *note_map(int fd)
{
    struct note content;
    void *mapped;

    if (pread(fd, &content, sizeof content, 0) != sizeof content || content.format != NOTE_FORMAT) {
        memset(&content, 0, sizeof content);
        content.format = NOTE_FORMAT;
        errno = ENOSPC; /* if only a part is written */
        if (pwrite(fd, &content, sizeof content, 0) != sizeof content)
            return NULL;
    }
    mapped = mmap(NULL, sizeof content, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    return mapped != MAP_FAILED ? mapped : NULL;
}

int organism_note_open(struct organism_death *ret_last, const char *dir, struct mk_fault *reterr)
{
    struct mk_buf path = {0};
    int fd, rv = 0;

    mk_buf_printf(&path, "%s/" ORGANISM_NOTE_FILE, dir);
    /* tidy: ok, a crash cannot wait for the loop */
    fd = open(mk_buf_text(&path), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    note = fd >= 0 ? note_map(fd) : NULL;
    if (note == NULL) {
        rv = mk_fault(reterr, MK_EIO, "%s: %s", mk_buf_text(&path), strerror(errno));
    } else {
        note_path = mk_strdup(mk_buf_text(&path));
        *ret_last = note_record_death();
        note->running = false;
        note->current.cause = MK_GUARD_FINISHED;
    }
    if (fd >= 0)
        close(fd);
    mk_buf_done(&path);
    return rv;
}

void organism_note_open_in_memory(void)
{
    static struct note in_memory;

    note = &in_memory;
}

/* The mapping stays, since the watchdog may still use it. */
void organism_note_close(void)
{
    if (note_path != NULL)
        unlink(note_path);
    mk_free(note_path);
    note_path = NULL;
}

void organism_note_enter(const struct organism_place *p, const char *rule)
{
    const size_t n = strnlen(rule, sizeof note->current.rule - 1);

    note->current.place = *p;
    memcpy(note->current.rule, rule, n);
    note->current.rule[n] = '\0';
    atomic_store_explicit(&note->running, true, memory_order_release);
}

void organism_note_leave(void)
{
    atomic_store_explicit(&note->running, false, memory_order_release);
}

void organism_note_pause(void (*wait)(void))
{
    const struct organism_death paused = note->current;

    organism_note_leave();
    wait();
    organism_note_enter(&paused.place, paused.rule);
}

void organism_note_restarting(struct mk_guard_outcome why)
{
    note->current.signo = (uint32_t)why.signo;
    note->current.cause = why.cause;
}
