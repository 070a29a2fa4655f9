// Sums over runs of rows of outer products: each entry of a run is one chain, which
// goes through the fixed-point door; beyond it there are only integer sums.
#pragma once

// A Run is a sequence, or a block of interactions: so many rows from a and b on, in
// the direction of Outer.step.
struct Run {
    int a, b, n, name;
};

// sums[k][n] += Σ over runs of fixed(chain over rows of A[row][k]·B[row][n]). A block
// has one tile of 8·down × 8·across entries, and the runs of one group.
struct Outer {
    const float *a, *b; // [rows][height], [rows][width]
    const Run* runs;
    const int* groups; // first run of each, then the end of all
    i64* sums; // [height][width]
    u64* worst;
    int step; // +1 or −1
    int height, width;
    int down, across; // threads of a tile: even numbers
    int tiles;
    int tensor;
};

// A tile is at most HIGH × WIDE; TALL rows are staged at once.
static const int HIGH = 128, WIDE = 256, TALL = 16, ROOM = TALL + 1;

// Of a thread's 64 integer sums so many are in shared memory: registers have no room for all beside the chains, and
// 64 KiB, which is all that a Turing GPU has, no room for more.
static const int PARKED = 6;

// copyRows brings rows, step apart, to shared memory: n entries of each, from at on, and
// zeros for those that there are not. A warp has a row.
template <int STRIDE>
DEVICE void copyRows(float* to, const float* from, int width, int step, int rows, int at, int n)
{
    const bool whole = width % 4 == 0;
#pragma unroll 1
    for (int row = thread() / 32; row < rows; row += threads() / 32)
#pragma unroll 1
        for (int i = thread() % 32 * 4; i < n; i += 128) {
            float* there = &to[row * STRIDE + i];
            const float* here = &from[i64(step * row) * width + at + i];
            if (whole && at + i < width)
                copyLater((float4*)there, (const float4*)here);
            else
                for (int j = 0; j < 4; j++)
                    if (at + i + j < width)
                        copyLater(there + j, here + j);
                    else
                        there[j] = 0;
        }
}

DEVICE void outer(const Outer& p)
{
    const int high = 8 * p.down, wide = 8 * p.across, tile = block() % p.tiles, group = block() / p.tiles;
    const int perRow = (p.width + wide - 1) / wide;
    const int k0 = tile / perRow * high, n0 = tile % perRow * wide;
    // Threads lie as the lanes of product.cuh do. Each also has what is 4·down, 4·across further on.
    const int pair = thread() / 4, k = (pair % (p.down / 2) * 2 + thread() % 2) * 4, n = (pair / (p.down / 2) * 2 + thread() / 2 % 2) * 4;
    const bool live = thread() < p.down * p.across; // blocks are of whole warps
    float* as = (float*)shared(); // [2][ROOM][HIGH]
    float* bs = as + 2 * ROOM * HIGH; // [2][ROOM][WIDE]

    auto stage = [&](const Run& run, int row0, int buffer) {
        const int rows = min(TALL, run.n - row0);
        copyRows<HIGH>(&as[buffer * ROOM * HIGH], &p.a[i64(run.a + p.step * row0) * p.height], p.height, p.step, rows, k0, high);
        copyRows<WIDE>(&bs[buffer * ROOM * WIDE], &p.b[i64(run.b + p.step * row0) * p.width], p.width, p.step, rows, n0, wide);
    };

    i64 *parked = (i64*)(bs + 2 * ROOM * WIDE) + thread(), kept[64 - PARKED]; // parked: [PARKED][256 threads]
    auto total = [&](int i, int j) -> i64& { return 8 * i + j < PARKED ? parked[(8 * i + j) * 256] : kept[8 * i + j - PARKED]; };
#pragma unroll
    for (int i = 0; i < 64; i++)
        total(i / 8, i % 8) = 0;
    int now = 0;
    for (int r = p.groups[group]; r < p.groups[group + 1]; r++) {
        const Run run = p.runs[r];
        float sum[8][8];
        clear(sum);
        stage(run, 0, now); // whoever reads the run before reads the other buffer
        for (int row0 = 0; row0 < run.n; row0 += TALL, now = 1 - now) {
            copied();
            barrier();
            if (row0 + TALL < run.n)
                stage(run, row0 + TALL, 1 - now);
            const int rows = min(TALL, run.n - row0);
            const float *a0 = &as[now * ROOM * HIGH + k], *b0 = &bs[now * ROOM * WIDE + n];
            const float *a1 = a0 + 4 * p.down, *b1 = b0 + 4 * p.across;
            links<1>(sum, live ? rows : 0, [&](int i, float (&a)[8], float (&b)[8]) {
                load(*(float(*)[4])a, &a0[i * HIGH]);
                load(*(float(*)[4])(a + 4), &a1[i * HIGH]);
                load(*(float(*)[4])b, &b0[i * WIDE]);
                load(*(float(*)[4])(b + 4), &b1[i * WIDE]);
            });
        }
        bool good = true;
#pragma unroll
        for (int i = 0; i < 8; i++)
#pragma unroll
            for (int j = 0; j < 8; j++) {
                good = good && passes(sum[i][j]);
                total(i, j) += fixed(sum[i][j]);
            }
        if (!good)
            bad(p.worst, p.tensor, run.name, -1);
    }
    if (!live)
        return;
#pragma unroll
    for (int i = 0; i < 8; i++)
#pragma unroll
        for (int j = 0; j < 8; j++) {
            const int at = k0 + k + i % 4 + i / 4 * 4 * p.down, to = n0 + n + j % 4 + j / 4 * 4 * p.across;
            if (at < p.height && to < p.width && total(i, j) != 0)
                atomicSum(&p.sums[i64(at) * p.width + to], total(i, j));
        }
}

KERNEL(outer_sums, 1, 256, Outer, outer)
