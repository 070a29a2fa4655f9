// Matrix products, each entry one chain: input weights and the folded table.
#pragma once

// Vec is N adjacent floats that one instruction loads.
template <int N>
struct Vec;
template <>
struct Vec<1> {
    typedef float type;
};
template <>
struct Vec<2> {
    typedef float2 type;
};
template <>
struct Vec<4> {
    typedef float4 type;
};

// move copies N floats that lie where as many are aligned: of five the first four, of six pairs.
template <int N>
DEVICE void move(float* to, const float* from)
{
    if constexpr (N == 5) {
        move<4>(to, from);
        to[4] = from[4];
    } else if constexpr (N == 6)
        for (int k = 0; k < 6; k += 2)
            move<2>(to + k, from + k);
    else
        *(typename Vec<N>::type*)to = *(const typename Vec<N>::type*)from;
}

template <int N>
DEVICE void load(float (&to)[N], const float* from)
{
    move<N>(to, from);
}

template <int N>
DEVICE void store(float* to, const float (&from)[N])
{
    move<N>(to, from);
}

template <int R, int C>
DEVICE void clear(float (&v)[R][C])
{
#pragma unroll
    for (int r = 0; r < R; r++)
#pragma unroll
        for (int c = 0; c < C; c++)
            v[r][c] = 0;
}

// chain adds a·b to every entry: one link of each chain.
template <int R, int C>
DEVICE void chain(float (&sum)[R][C], const float (&a)[R], const float (&b)[C])
{
#pragma unroll
    for (int r = 0; r < R; r++)
#pragma unroll
        for (int c = 0; c < C; c++)
            sum[r][c] = fused(a[r], b[c], sum[r][c]);
}

// links reads up to so many operands that do not exist, where nobody may write meanwhile.
static const int SPARE = 12;

// links adds n links to chains. load reads the operands of one from shared memory, while
// AHEAD others are added.
template <int AHEAD, int R, int C, typename Load>
DEVICE void links(float (&sum)[R][C], int n, Load load)
{
    float a[2][AHEAD][R], b[2][AHEAD][C];
    auto some = [&](int k, int now, bool all) {
#pragma unroll
        for (int j = 0; j < AHEAD; j++)
            load(k + AHEAD + j, a[1 - now][j], b[1 - now][j]);
#pragma unroll
        for (int j = 0; j < AHEAD; j++)
            if (all || k + j < n)
                chain(sum, a[now][j], b[now][j]);
    };
#pragma unroll
    for (int j = 0; j < AHEAD; j++)
        load(j, a[0][j], b[0][j]);
    int k = 0;
    for (; k + 2 * AHEAD <= n; k += 2 * AHEAD) {
        some(k, 0, true);
        some(k + AHEAD, 1, true);
    }
    if (k < n) {
        some(k, 0, false);
        some(k + AHEAD, 1, false);
    }
}

// A warp as 8 × 4 lanes. Two that differ in their lowest bit share a row, two that differ
// in the next a column: of what such pairs share, four words come from shared memory in
// two cycles instead of four.
struct Lane {
    int of8, of4;
};

DEVICE Lane lane()
{
    const int l = thread() % 32;
    return Lane { l % 2 + l / 4 % 4 * 2, l / 2 % 2 + l / 16 * 2 };
}

// ROWS × COLUMNS entries a block, 8 × 4 a thread; DEPTH links are staged at once, where
// STAGE have room.
static const int ROWS = 64, COLUMNS = 128, DEPTH = 8, STAGE = DEPTH + 4, PRODUCT_THREADS = 256;

// C[r][n] = start[n] + chain over k of A[r][k]·B[k][n].
//
// Gated: C[r][m] = (P0 + P1) + …, Pj a chain from +0 over the gates of
// units 32j … 32j+31 of A[r]·B[m]: B is read by rows.
struct Product {
    const float *a, *b;
    const float* start; // as wide as c; null: +0
    float* c;
    int n; // rows
    int depth; // links of a chain; gated: 4 × units
    int width; // of c
};

template <bool GATED>
DEVICE void product(const Product& p)
{
    float* as = (float*)shared(); // [2][STAGE][ROWS]
    float* bs = as + 2 * STAGE * ROWS; // [2][STAGE][COLUMNS]
    const int across = (p.width + COLUMNS - 1) / COLUMNS;
    const int row0 = block() / across * ROWS, column0 = block() % across * COLUMNS;
    const int warp = thread() / 32, units = p.depth / 4;
    const int r0 = (warp / 4 * 4 + lane().of4) * 8, c0 = (warp % 4 * 8 + lane().of8) * 4;
    const bool live = row0 + r0 < p.n && column0 + c0 < p.width;

    // link is the place in a row of the kth link.
    auto link = [&](int k) { return GATED ? k % 4 * units + k / 4 : k; };
    auto stage = [&](int k0, int buffer) {
        for (int i = thread(); i < DEPTH * ROWS; i += threads()) {
            const int k = k0 + i % DEPTH, r = row0 + i / DEPTH;
            float* to = &as[(buffer * STAGE + i % DEPTH) * ROWS + i / DEPTH];
            if (k < p.depth && r < p.n)
                copyLater(to, &p.a[i64(r) * p.depth + link(k)]);
            else
                *to = 0;
        }
        for (int i = thread(); i < DEPTH * COLUMNS; i += threads()) {
            const int kk = GATED ? i % DEPTH : i / COLUMNS, n = GATED ? i / DEPTH : i % COLUMNS;
            const int k = k0 + kk, column = column0 + n;
            float* to = &bs[(buffer * STAGE + kk) * COLUMNS + n];
            if (k < p.depth && column < p.width)
                copyLater(to, GATED ? &p.b[i64(column) * p.depth + link(k)] : &p.b[i64(k) * p.width + column]);
            else
                *to = 0;
        }
    };

    float sum[8][4], total[8][4];
    clear(sum);
    clear(total);
#pragma unroll
    for (int r = 0; r < 8; r++)
#pragma unroll
        for (int c = 0; c < 4; c++) {
            const int n = column0 + c0 + c;
            if (!GATED && p.start && n < p.width)
                sum[r][c] = p.start[n];
        }

    stage(0, 0);
    for (int k0 = 0, now = 0; k0 < p.depth; k0 += DEPTH, now = 1 - now) {
        copied();
        barrier();
        if (k0 + DEPTH < p.depth)
            stage(k0 + DEPTH, 1 - now);
        if (GATED && k0 % 128 == 0 && k0 > 0) { // a block of 32 units ends
#pragma unroll
            for (int r = 0; r < 8; r++)
#pragma unroll
                for (int c = 0; c < 4; c++)
                    total[r][c] = k0 > 128 ? add(total[r][c], sum[r][c]) : sum[r][c];
            clear(sum);
        }
        links<4>(sum, live ? min(DEPTH, p.depth - k0) : 0, [&](int k, float (&a)[8], float (&b)[4]) {
            load(*(float(*)[4])a, &as[(now * STAGE + k) * ROWS + r0]);
            load(*(float(*)[4])(a + 4), &as[(now * STAGE + k) * ROWS + r0 + 4]);
            load(b, &bs[(now * STAGE + k) * COLUMNS + c0]);
        });
    }
#pragma unroll
    for (int r = 0; r < 8; r++)
#pragma unroll
        for (int c = 0; c < 4; c++) {
            const int i = row0 + r0 + r, n = column0 + c0 + c;
            if (i < p.n && n < p.width)
                p.c[i64(i) * p.width + n] = GATED && p.depth > 128 ? add(total[r][c], sum[r][c]) : sum[r][c];
        }
}

KERNEL(product_plain, 1, PRODUCT_THREADS, Product, product<false>)
KERNEL(product_gated, 1, PRODUCT_THREADS, Product, product<true>)
