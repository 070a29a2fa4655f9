// Products on tensor cores, of `precision: bf16`: factors in bf16, sums in float32 in the
// order of the hardware. So it is faster, and a class of its own. Layouts are those of
// mma: of a tile of 16 × 16 lane 4g + t has the entries of rows g and g + 8, columns 2t,
// 2t + 1, 2t + 8 and 2t + 9.
#pragma once

// A column of 8 that lane group g reads of N·4 slots, of the jth of N/2: each lane then has
// the results of N slots that lie together. In every other two rows of 16 slots the halves
// of each four are swapped, or lanes of two rows would want the same banks: see turn.
template <int N>
DEVICE int column(int j)
{
    const int g = thread() % 32 / 4;
    return (g / 2 * N + j * 2 + g % 2) ^ (N == 4 ? thread() & 2 : 0);
}

// turn makes N slots of a row lie as column reads them.
template <int N>
DEVICE void turn(float (&v)[N], int row)
{
    if constexpr (N == 4)
        for (int k = 0; k < 2; k++) {
            const float kept = v[k];
            v[k] = row & 2 ? v[k + 2] : kept;
            v[k + 2] = row & 2 ? kept : v[k + 2];
        }
}

// gateTiles packs the recurrent weights of a block's units for their products with h:
// [warps][depth][2][lanes]; rows are gates i and f, then g and o, of 8 units.
DEVICE void gateTiles(uint4* to, const Layer& l, int first)
{
    const int H = l.hidden, depth = (H + 15) / 16, lane = thread() % 32, warp = thread() / 32, n = first + warp * 8 + lane / 4;
    const bool live = n < H && warp * 8 + lane / 4 < l.units;
    for (int s = 0; s < depth; s++)
        for (int half = 0; half < 2; half++) {
            auto pair = [&](int gate, int k) {
                auto of = [&](int k) { return live && k < H ? l.u[i64(k) * 4 * H + gate * H + n] : 0.f; };
                return pack(of(k), of(k + 1));
            };
            const int k = 16 * s + lane % 4 * 2, g = 2 * half;
            to[((warp * depth + s) * 2 + half) * 32 + lane] = uint4 { pair(g, k), pair(g + 1, k), pair(g, k + 8), pair(g + 1, k + 8) };
        }
}

// gateProducts adds them to z. h is [pairs of units][slots].
template <int N>
DEVICE void gateProducts(float (&z)[N][4], const uint4* tiles, const u32* h, int depth)
{
    const int lane = thread() % 32, warp = thread() / 32;
    float sum[N / 2][2][4] = {};
#pragma unroll 4
    for (int s = 0; s < depth; s++) {
        const uint4 first = tiles[((warp * depth + s) * 2) * 32 + lane], second = tiles[((warp * depth + s) * 2 + 1) * 32 + lane];
#pragma unroll
        for (int j = 0; j < N / 2; j++) {
            const u32* b = &h[(s * 8 + lane % 4) * 4 * N + column<N>(j)];
            const u32 b0 = b[0], b1 = b[16 * N];
            mma(sum[j][0], first, b0, b1);
            mma(sum[j][1], second, b0, b1);
        }
    }
#pragma unroll
    for (int r = 0; r < N; r++)
#pragma unroll
        for (int g = 0; g < 4; g++)
            z[r][g] = add(z[r][g], sum[r / 2][g / 2][g % 2 * 2 + r % 2]);
}

// unitTiles packs them for their products with dG: [tiles of 16 units of the layer][depth][lanes];
// columns are the four gates of 4 of the block's units.
DEVICE void unitTiles(uint4* to, const Layer& l, int first, int depth)
{
    const int H = l.hidden, lane = thread() % 32;
    for (int i = thread() / 32; i < (H + 15) / 16 * depth; i += threads() / 32) {
        const int m = i / depth * 16 + lane / 4, k = i % depth * 16 + lane % 4 * 2;
        auto pair = [&](int m, int k) {
            auto of = [&](int k) { return m < H && k / 4 < l.units && first + k / 4 < H ? l.u[i64(m) * 4 * H + k % 4 * H + first + k / 4] : 0.f; };
            return pack(of(k), of(k + 1));
        };
        to[i * 32 + lane] = uint4 { pair(m, k), pair(m + 8, k), pair(m, k + 8), pair(m + 8, k + 8) };
    }
}

// unitProducts sends, for each unit m of the layer and each 32 units of the block, the
// products of N slots: 32, or their sums would depend on how many blocks a cluster has. d is
// [pairs of gates][slots].
template <int N, typename Send>
DEVICE void unitProducts(const uint4* tiles, const u32* d, int H, int depth, int part, int tile, Send send)
{
    const int lane = thread() % 32, down = (H + 15) / 16;
    while (part < (depth + 7) / 8) {
        float sum[N / 2][4] = {};
#pragma unroll 4
        for (int s = part * 8; s < min(depth, part * 8 + 8); s++) {
            const uint4 a = tiles[(tile * depth + s) * 32 + lane];
#pragma unroll
            for (int j = 0; j < N / 2; j++) {
                const u32* b = &d[(s * 8 + lane % 4) * 4 * N + column<N>(j)];
                mma(sum[j], a, b[0], b[16 * N]);
            }
        }
        for (int half = 0; half < 2; half++) {
            const int m = tile * 16 + lane / 4 + 8 * half;
            float v[N];
            for (int r = 0; r < N; r++)
                v[r] = sum[r / 2][half * 2 + r % 2];
            send(m, part, v);
        }
        for (tile += threads() / 32; tile >= down; tile -= down)
            part++;
    }
}
