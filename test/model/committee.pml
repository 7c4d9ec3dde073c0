/* What all models share: settings, members and quorums.
 *
 * A signature, once made, exists for ever, and the adversary shows it to anybody at any time or never.
 * So there are no messages: each honest member has sets of what it signed, and they only grow. The
 * liars have signed everything, and are a number that is added to each count.
 *
 * Settings come from the environment, so that one compiled verifier serves all runs of a model. */
c_code {
    static struct { const char *name; unsigned char *value; } settings[64];
    static int n_settings;

    static void settings_read(void)
    {
        for (int i = 0; i < n_settings; i++)
            *settings[i].value = getenv(settings[i].name) ? atoi(getenv(settings[i].name)) : 0;
    }
}
#define SETTING(x)                                               \
    hidden byte x;                                               \
    c_code {                                                     \
        __attribute__((constructor)) static void list_##x(void)  \
        {                                                        \
            settings[n_settings].name = #x;                      \
            settings[n_settings++].value = &x;                   \
        }                                                        \
    }
#define READ_SETTINGS c_code { settings_read(); }

SETTING(members)
SETTING(quorum)
SETTING(liars)
SETTING(by_name) /* for a trail that people read: members keep their numbers */

#define HONEST (members - liars)
#define HONEST_MAX 6
#define TO_FORGE ((members - 1) / 2 + 1)

#define BIT(x) (1 << (x))
#define HAS(set, x) (((set) >> (x)) & 1)

/* How many honest members k satisfy F(k, x). The unused ones are all zero. */
#define COUNT(F, x) (F(0, x) + F(1, x) + F(2, x) + F(3, x) + F(4, x) + F(5, x))
#define QUORUM(F, x) (liars - mute + COUNT(F, x) >= quorum)
hidden byte mute; /* liars that withhold their signatures */

/* Both are settings. A run that asks for a goal expects this assertion to fail. */
#define ALWAYS(property, holds) assert(!property || (holds))
#define REACH(goal, reached) assert(!goal || !(reached))

/* No state refers to a member by its number, so states that differ only in the order of m[] are one. */
c_code {
    static size_t member_size;

    static int member_compare(const void *a, const void *b)
    {
        return memcmp(a, b, member_size);
    }

    static void members_sort(void *all, size_t count, size_t size)
    {
        member_size = size;
        qsort(all, count, size, member_compare);
    }
}
#define SORT(count) c_code { if (!by_name) members_sort(now.m, count, sizeof now.m[0]); }
#define STEP(guard, effect) d_step { (guard) -> effect; SORT(HONEST) }
