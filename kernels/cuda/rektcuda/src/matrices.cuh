// The gradients of the matrices. A block has a patch of SLAB × SLAB entries of one matrix, and a group of sequences. Each
// of its warps computes the chains of one sequence at a time. The block then converts them and adds them as integers.
#pragma once

// The warps and the shared memory of a block. launch.go has the same numbers.
static const int PATCH_WARPS = 8, PATCH_BYTES = 34 << 10;

// A warp stages the operands of so many answers at a time.
static const int CHUNK = 16;

// A Patch is a part of the gradient of a matrix: for each sequence, the sum of a[answer]ᵀ·b[answer].
struct Patch {
    const float *a, *b; // the patch's columns of answer 0
    int aWidth, bWidth;
    int stream; // of the LSTM; STREAMS for Wo
    i64* sums; // the patch's first entry, in rows that are as wide as b
    bool hasBias; // the patch also computes its columns of B, which lie 2H rows below its first row
};

// patchOf numbers the patches of Wx and U of each stream, and then those of Wo.
DEVICE Patch patchOf(const Wave& w, int number)
{
    const int H = w.hidden;
    const int slabs = H / SLAB;
    const int stream = number / (8 * slabs * slabs);
    const int inMatrix = number % (8 * slabs * slabs);
    const bool isLSTM = stream < STREAMS;
    const int aWidth = isLSTM ? 2 * H : 4 * H;
    const int bWidth = isLSTM ? 4 * H : H;
    const int row = inMatrix / (bWidth / SLAB) * SLAB;
    const int column = inMatrix % (bWidth / SLAB) * SLAB;
    const i64 first = isLSTM ? rowOf(w, stream, 0) : 0;
    const float* a = (isLSTM ? w.inputs : w.joined) + first * aWidth + row;
    const float* b = (isLSTM ? w.gates : w.da) + first * bWidth + column;
    i64* sums = &w.sums.lstm[lstmOffset(stream, H) + row * bWidth + column]; // Wo follows the last LSTM
    return { a, b, aWidth, bWidth, stream, sums, isLSTM && row == 0 };
}

// WarpMemory is a warp's part of the shared memory.
struct alignas(16) WarpMemory {
    union {
        struct {
            float a[CHUNK][SLAB], b[CHUNK][SLAB];
        } operands;
        float chains[SLAB + 1][SLAB]; // the last row is that of B
    };
    int terms; // the number of answers in the chains
};
static_assert(PATCH_WARPS * sizeof(WarpMemory) <= PATCH_BYTES);

DEVICE WarpMemory& warpMemory(int warp) { return ((WarpMemory*)shared())[warp]; }

// contributes reports whether an answer has a step in the patch's stream or, for Wo, whether it is asked.
DEVICE bool contributes(const Wave& w, const Patch& p, int answer)
{
    return p.stream < STREAMS ? w.links[rowOf(w, p.stream, answer)].before >= 0 : w.answers[answer].label != UNASKED;
}

// stageChunk stages the answers that contribute, from last downwards but not below first, and returns their number.
DEVICE int stageChunk(const Wave& w, const Patch& p, WarpMemory& memory, int first, int last)
{
    const int candidate = last - thread() % WARP;
    const bool isInChunk = candidate >= max(first, last - CHUNK + 1);
    const u32 present = lanesWhere(isInChunk && contributes(w, p, candidate));
    warpBarrier();
    OWN(i) {
        const int k = ownAnswer(i);
        if (!(present >> k & 1))
            continue;
        const int place = countBits(present & ((1u << k) - 1));
        setQuad(&memory.operands.a[place][ownUnit()], quadAt(&p.a[i64(last - k) * p.aWidth + ownUnit()]));
        setQuad(&memory.operands.b[place][ownUnit()], quadAt(&p.b[i64(last - k) * p.bWidth + ownUnit()]));
    }
    warpBarrier();
    return countBits(present);
}

// setChains computes the chains of a sequence, from its last answer to its first. A thread has 8 rows of a quad.
DEVICE void setChains(const Wave& w, const Patch& p, WarpMemory& memory, const Sequence& s)
{
    const int row = 8 * lane().of4;
    float sum[8][4] = {};
    float bias = 0;
    int terms = 0;
    for (int last = s.end - 1; last >= s.first; last -= CHUNK) {
        const int n = stageChunk(w, p, memory, s.first, last);
        terms += n;
#pragma unroll 4
        for (int k = 0; k < n; k++) {
            alignas(16) float a[8], b[4];
            move<4>(a, &memory.operands.a[k][row]);
            move<4>(a + 4, &memory.operands.a[k][row + 4]);
            load(b, &memory.operands.b[k][ownUnit()]);
            chain(sum, a, b);
        }
        if (!p.hasBias)
            continue;
#pragma unroll 4
        for (int k = 0; k < n; k++)
            bias = add(bias, memory.operands.b[k][thread() % WARP]);
    }
    warpBarrier();
#pragma unroll
    for (int r = 0; r < 8; r++)
        setQuad(&memory.chains[row + r][ownUnit()], { sum[r][0], sum[r][1], sum[r][2], sum[r][3] });
    memory.chains[SLAB][thread() % WARP] = bias;
    if (thread() % WARP == 0)
        memory.terms = terms;
}

// addChain converts a chain of the given sequence, and adds it to total.
DEVICE void addChain(const Wave& w, const Patch& p, i64& total, float chain, int sequence)
{
    if (!passes(chain))
        bad(w.worst, p.stream < STREAMS ? BAD_LSTM : BAD_WO, w.sequences[sequence].id, -1);
    total += fixed(chain);
}

// addMatrices adds the gradients of the three LSTMs and of Wo. When the block converts chains, a warp takes every eighth
// row, and its lanes take the columns. The last warp also takes the row of B.
DEVICE void addMatrices(const Wave& w)
{
    const Patch p = patchOf(w, block() / w.groups);
    const int warp = thread() / WARP;
    const int column = thread() % WARP;
    const bool hasBias = p.hasBias && warp == PATCH_WARPS - 1;
    i64 totals[SLAB / PATCH_WARPS] = {};
    i64 biasTotal = 0;
    for (int first = block() % w.groups * PATCH_WARPS; first < w.sequenceCount; first += w.groups * PATCH_WARPS) {
        const int count = min(PATCH_WARPS, w.sequenceCount - first);
        barrier();
        if (warp < count)
            setChains(w, p, warpMemory(warp), w.sequences[first + warp]);
        barrier();
#pragma unroll 1
        for (int k = 0; k < count; k++) {
            const WarpMemory& memory = warpMemory(k);
            if (memory.terms == 0)
                continue;
#pragma unroll
            for (int r = 0; r < SLAB / PATCH_WARPS; r++)
                addChain(w, p, totals[r], memory.chains[warp + r * PATCH_WARPS][column], first + k);
            if (hasBias)
                addChain(w, p, biasTotal, memory.chains[SLAB][column], first + k);
        }
    }
#pragma unroll
    for (int r = 0; r < SLAB / PATCH_WARPS; r++)
        if (totals[r] != 0)
            atomicSum(&p.sums[(warp + r * PATCH_WARPS) * p.bWidth + column], totals[r]);
    if (biasTotal != 0)
        atomicSum(&p.sums[2 * w.hidden * p.bWidth + column], biasTotal);
}
KERNEL(rekt_add_matrices, 1, WARP * PATCH_WARPS, Wave, addMatrices)
