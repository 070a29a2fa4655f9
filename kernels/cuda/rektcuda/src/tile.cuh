// Tiles. A block is one warp and computes TILE consecutive answers, so it loads each weight once for all of them. It
// takes their units in slabs. Of each slab, a thread has a quad of four adjacent units for each of its four answers.
#pragma once

static const int TILE = 16, SLAB = 32;

// The shared memory of such a block. launch.go has the same number.
static const int TILE_BYTES = 8192;

// A Quad holds four adjacent units, which one instruction loads or stores.
struct alignas(16) Quad {
    float at[4];
};

DEVICE Quad quadAt(const float* from) { return *(const Quad*)from; }
DEVICE void setQuad(float* to, const Quad& from) { *(Quad*)to = from; }

DEVICE Quad plus(Quad x, const Quad& y)
{
    for (int u = 0; u < 4; u++)
        x.at[u] = add(x.at[u], y.at[u]);
    return x;
}

DEVICE Quad times(float factor, Quad x)
{
    for (int u = 0; u < 4; u++)
        x.at[u] = mul(factor, x.at[u]);
    return x;
}

DEVICE bool allPass(const Quad& x) { return passes(x.at[0]) & passes(x.at[1]) & passes(x.at[2]) & passes(x.at[3]); }

// ownUnit is the first unit of the thread's quad in a slab.
DEVICE int ownUnit() { return 4 * lane().of8; }

// ownAnswer is the place in the tile of the thread's answer i.
DEVICE int ownAnswer(int i) { return lane().of4 + 4 * i; }

// OWN loops over the thread's four answers. It is unrolled, so that arrays indexed by i stay in registers.
#define OWN(i) _Pragma("unroll") for (int i = 0; i < 4; i++)

// keptUnits has a bit for each unit of a quad that dropout keeps at a place. position is the answer's in its sequence.
DEVICE u32 keptUnits(const Wave& w, u32 sequence, int position, int place, int unit)
{
    if (!w.drop.on)
        return 15;
    const uint4 four = words(w.drop, sequence, position, u32(place * w.hidden + unit) / 4);
    const u32 least = w.drop.least;
    return (four.x >= least) | (four.y >= least) << 1 | (four.z >= least) << 2 | (four.w >= least) << 3;
}

// dropped scales the units whose bits are set in kept, and replaces the others by 0.
DEVICE Quad dropped(const Wave& w, u32 kept, const Quad& x)
{
    Quad scaled = times(w.drop.gain, x);
    for (int u = 0; u < 4; u++)
        scaled.at[u] = ofBits(bits(scaled.at[u]) & -int(kept >> u & 1)); // a mask, because a condition becomes a branch
    return scaled;
}

// TileMemory is the start of a block's shared memory.
union TileMemory {
    struct {
        float left[TILE][SLAB + 4]; // the padding puts the rows that a warp reads together into different banks
        float right[SLAB][SLAB];
    } operands;
    i64 terms[TILE][SLAB];
};

DEVICE TileMemory& tileMemory() { return *(TileMemory*)shared(); }

// hasAnyRow reports whether any thread of the block has a row other than −1.
DEVICE bool hasAnyRow(const int (&rows)[4]) { return lanesWhere(max(max(rows[0], rows[1]), max(rows[2], rows[3])) >= 0); }

// multiplyTile continues the chains of a slab. The thread's answers have the given rows of vectors, which are depth wide.
// For row −1 the results are undefined: it loads row 0, because a branch would make each load wait for the one before.
// A thread reads only its own quads of the vectors, so it needs no barrier after it has written those.
// matrix points to the slab's first column, and has depth rows of the given width.
DEVICE void multiplyTile(Quad (&sum)[4], const float* vectors, const int (&rows)[4], const float* matrix, int depth, int width)
{
    auto& staged = tileMemory().operands;
    const int unit = ownUnit();
    const float* weights = &matrix[lane().of4 * width + unit];
#pragma unroll 1
    for (int first = 0; first < depth; first += SLAB) {
        barrier();
        OWN(i) {
            setQuad(&staged.left[ownAnswer(i)][unit], quadAt(&vectors[i64(max(rows[i], 0)) * depth + first + unit]));
        }
#pragma unroll
        for (int k = 0; k < SLAB; k += 4) {
            setQuad(&staged.right[lane().of4 + k][unit], quadAt(weights));
            weights += 4 * width;
        }
        barrier();
#pragma unroll
        for (int k = 0; k < SLAB; k += 4) {
            Quad left[4];
            OWN(i) {
                left[i] = quadAt(&staged.left[ownAnswer(i)][k]);
            }
#pragma unroll
            for (int j = 0; j < 4; j++) {
                const Quad right = quadAt(&staged.right[k + j][unit]);
                OWN(i) {
                    for (int u = 0; u < 4; u++)
                        sum[i].at[u] = fused(left[i].at[j], right.at[u], sum[i].at[u]);
                }
            }
        }
    }
}

// setTerms converts a slab of gradients to fixed point, for addTerms. It calls report(i) for each of the thread's
// answers that has a value out of range.
template <typename Report>
DEVICE void setTerms(const Quad (&gradients)[4], Report report)
{
    barrier();
    OWN(i) {
        if (!allPass(gradients[i]))
            report(i);
        for (int u = 0; u < 4; u++)
            tileMemory().terms[ownAnswer(i)][ownUnit() + u] = fixed(gradients[i].at[u]);
    }
    barrier();
}

// addTerms adds the terms of each answer to a row of sums, which points to the slab's first column. Thread t passes the
// row of answer t, or −1. The terms of one row are added up first, so a tile needs one atomic for each entry.
DEVICE void addTerms(const Wave& w, i64* sums, int row)
{
    for (u32 waiting = lanesWhere(row >= 0); waiting;) {
        const int chosen = broadcast(row, highestBit(waiting));
        u32 answers = lanesWhere(row == chosen);
        waiting ^= answers;
        i64 total = 0;
#pragma unroll 1
        do {
            const int t = highestBit(answers);
            total += tileMemory().terms[t][thread()];
            answers ^= 1u << t;
        } while (answers);
        if (total != 0)
            atomicSum(&sums[i64(chosen) * w.hidden + thread()], total);
    }
}
