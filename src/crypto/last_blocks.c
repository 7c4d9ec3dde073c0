/* last_blocks.c - BLAKE3's compression function (BLAKE3 paper, 2.2), one input in each lane of a
 * vector. test/unit/test_id.c compares it with the library at every length. */
#include "crypto/last_blocks.h"

#include "base/assert.h"
#include "crypto/blake3_names.h"

#include <blake3_impl.h>
#include <string.h>

#ifdef __x86_64__

#include <immintrin.h>

#define AVX2 __attribute__((target("avx2")))
#define INLINE_AVX2 inline __attribute__((target("avx2"), always_inline))

bool mk_last_blocks_supported(void)
{
    /* Eight lanes mean AVX2. zig's runtime lacks __builtin_cpu_supports(). */
    return blake3_simd_degree() >= MK_LAST_BLOCKS_LANES;
}

static INLINE_AVX2 __m256i last_rotate(__m256i x, int bits)
{
    return _mm256_or_si256(_mm256_srli_epi32(x, bits), _mm256_slli_epi32(x, 32 - bits));
}

/* The quarter-round G. */
static INLINE_AVX2 void last_mix(__m256i v[16], unsigned a, unsigned b, unsigned c, unsigned d,
                                 __m256i x, __m256i y)
{
    v[a] = _mm256_add_epi32(_mm256_add_epi32(v[a], x), v[b]);
    v[d] = last_rotate(_mm256_xor_si256(v[d], v[a]), 16);
    v[c] = _mm256_add_epi32(v[c], v[d]);
    v[b] = last_rotate(_mm256_xor_si256(v[b], v[c]), 12);
    v[a] = _mm256_add_epi32(_mm256_add_epi32(v[a], y), v[b]);
    v[d] = last_rotate(_mm256_xor_si256(v[d], v[a]), 8);
    v[c] = _mm256_add_epi32(v[c], v[d]);
    v[b] = last_rotate(_mm256_xor_si256(v[b], v[c]), 7);
}

static INLINE_AVX2 void last_round(__m256i v[16], const __m256i m[16], const uint8_t order[16])
{
    last_mix(v, 0, 4, 8, 12, m[order[0]], m[order[1]]);
    last_mix(v, 1, 5, 9, 13, m[order[2]], m[order[3]]);
    last_mix(v, 2, 6, 10, 14, m[order[4]], m[order[5]]);
    last_mix(v, 3, 7, 11, 15, m[order[6]], m[order[7]]);
    last_mix(v, 0, 5, 10, 15, m[order[8]], m[order[9]]);
    last_mix(v, 1, 6, 11, 12, m[order[10]], m[order[11]]);
    last_mix(v, 2, 7, 8, 13, m[order[12]], m[order[13]]);
    last_mix(v, 3, 4, 9, 14, m[order[14]], m[order[15]]);
}

/* Word k of v[i] becomes word i of v[k]. */
static INLINE_AVX2 void last_transpose(__m256i v[8])
{
    __m256i pairs[8], fours[8];

    for (unsigned i = 0; i < 8; i += 2) {
        pairs[i] = _mm256_unpacklo_epi32(v[i], v[i + 1]);
        pairs[i + 1] = _mm256_unpackhi_epi32(v[i], v[i + 1]);
    }
    for (unsigned i = 0; i < 8; i += 4) {
        fours[i] = _mm256_unpacklo_epi64(pairs[i], pairs[i + 2]);
        fours[i + 1] = _mm256_unpackhi_epi64(pairs[i], pairs[i + 2]);
        fours[i + 2] = _mm256_unpacklo_epi64(pairs[i + 1], pairs[i + 3]);
        fours[i + 3] = _mm256_unpackhi_epi64(pairs[i + 1], pairs[i + 3]);
    }
    for (unsigned i = 0; i < 4; i++) {
        v[i] = _mm256_permute2x128_si256(fours[i], fours[i + 4], 0x20);
        v[i + 4] = _mm256_permute2x128_si256(fours[i], fours[i + 4], 0x31);
    }
}

/* The word at that offset of each input. One that the end cuts short is read from further ahead
 * and shifted, which pads it with zeros. */
static INLINE_AVX2 __m256i last_word(const uint8_t *const lanes[8], size_t at, size_t len)
{
    size_t missing = at + 4 > len ? at + 4 - len : 0;
    int w[8];

    for (unsigned i = 0; i < 8; i++)
        memcpy(&w[i], lanes[i] + at - missing, sizeof w[i]);
    return _mm256_srli_epi32(_mm256_setr_epi32(w[0], w[1], w[2], w[3], w[4], w[5], w[6], w[7]),
                             (int)(8 * missing));
}

AVX2 void mk_last_blocks(struct mk_id *hashes, const uint8_t *const *inputs, size_t n, size_t len)
{
    size_t rest = len % BLAKE3_BLOCK_LEN;
    const uint8_t *lanes[8];
    __m256i v[16], m[16];

    MK_ASSERT(n > 0 && n <= MK_LAST_BLOCKS_LANES);
    MK_ASSERT(len >= sizeof(uint32_t) && len < BLAKE3_CHUNK_LEN && rest > 0);
    for (size_t i = 0; i < 8; i++) { /* spare lanes repeat the first */
        lanes[i] = inputs[i < n ? i : 0];
        v[i] = _mm256_loadu_si256((const void *)hashes[i < n ? i : 0].b);
    }
    last_transpose(v);
    for (size_t i = 0; i < 16; i++)
        m[i] = 4 * i < rest ? last_word(lanes, len - rest + 4 * i, len) : _mm256_setzero_si256();
    for (unsigned i = 0; i < 4; i++)
        v[8 + i] = _mm256_set1_epi32((int)IV[i]);
    v[12] = v[13] = _mm256_setzero_si256(); /* the chunk's counter */
    v[14] = _mm256_set1_epi32((int)rest);
    v[15] = _mm256_set1_epi32((len == rest ? CHUNK_START : 0) | CHUNK_END | ROOT);
    for (unsigned round = 0; round < 7; round++)
        last_round(v, m, MSG_SCHEDULE[round]);
    for (unsigned i = 0; i < 8; i++)
        v[i] = _mm256_xor_si256(v[i], v[i + 8]);
    last_transpose(v);
    for (size_t i = 0; i < n; i++)
        _mm256_storeu_si256((void *)hashes[i].b, v[i]);
}

#else

bool mk_last_blocks_supported(void)
{
    return false;
}

void mk_last_blocks(struct mk_id *hashes, const uint8_t *const *inputs, size_t n, size_t len)
{
    (void)hashes, (void)inputs, (void)n, (void)len;
    MK_ASSERT(mk_last_blocks_supported());
}

#endif
