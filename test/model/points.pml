/* The logs that Raft may hand out, as a tree. A point is a log; point 0 is the empty one.
 * The k-th digit of the setting `tree` is the parent of point k. */
#define POINTS_MAX 15

hidden byte points, length[POINTS_MAX];
hidden short path[POINTS_MAX];   /* a point and its prefixes */
hidden short rivals[POINTS_MAX]; /* the points that contradict it */
hidden byte a, b;

#define PREFIX(x, y) HAS(path[y], x)
#define RIVALS(x, y) HAS(rivals[x], y)

inline grow_tree()
{
    c_code { points = strlen(getenv("tree")); };
    path[0] = 1;
    for (a : 1 .. points) {
        c_code { b = getenv("tree")[a - 1] - 48; };
        path[a] = path[b] | BIT(a);
        length[a] = length[b] + 1
    }
    for (a : 1 .. points) {
        for (b : 1 .. points) {
            rivals[a] = rivals[a] | (PREFIX(a, b) || PREFIX(b, a) -> 0 : BIT(b))
        }
    }
    skip
}

/* The sets of sealed and of certified points, and of those that contradict one of them. */
hidden short sealed, certified, against_sealed, against_certified;

#define SURVEY                                                          \
    sealed = 0; certified = 0; against_sealed = 0; against_certified = 0; \
    for (a : 1 .. points) {                                             \
        if                                                              \
        :: SEALED(a) -> sealed = sealed | BIT(a); against_sealed = against_sealed | rivals[a] \
        :: else                                                         \
        fi;                                                             \
        if                                                              \
        :: CERTIFIED(a) -> certified = certified | BIT(a);              \
           against_certified = against_certified | rivals[a]            \
        :: else                                                         \
        fi                                                              \
    }
