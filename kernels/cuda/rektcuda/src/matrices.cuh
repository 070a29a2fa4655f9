// The gradients of the matrices. A block has a patch of SLAB × SLAB entries of one matrix, and a group of sequences. Each
// of its warps computes the chains of one sequence at a time. The block then converts them and adds them as integers.
//
// In relocatable code, which workers compile, a warp's vote or barrier is a function call, and only some registers survive
// a call. The kernel therefore keeps few values in registers while it stages operands.
#pragma once

// The warps and the shared memory of a block. launch.go has the same numbers.
static const int PATCH_WARPS = 8, PATCH_BYTES = 42 << 10;

// A warp stages the operands of so many answers at a time.
static const int CHUNK = 16;

// A Patch is a part of the gradient of a matrix: for each sequence, the sum of a[answer]ᵀ·b[answer].
// It has offsets, because the compiler would not know that a pointer from shared memory points to global memory.
struct Patch {
    i64 a, b; // the patch's columns of answer 0
    int aWidth, bWidth;
    int stream; // of the LSTM; STREAMS for Wo
    i64 sums; // the patch's first entry, in rows that are as wide as b
    int hasBias; // the patch also computes its columns of B, which lie 2H rows below its first row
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
    const i64 a = first * aWidth + row;
    const i64 b = first * bWidth + column;
    const i64 sums = lstmOffset(stream, H) + row * bWidth + column; // Wo follows the last LSTM
    return { a, b, aWidth, bWidth, stream, sums, isLSTM && row == 0 };
}

// WarpMemory is a warp's part of the shared memory.
struct alignas(16) WarpMemory {
    union {
        struct {
            float a[CHUNK][SLAB], b[CHUNK][SLAB];
        } operands;
        float chains[SLAB + 1][SLAB + 8]; // the last row is that of B; the padding avoids bank conflicts
    };
    int terms; // the number of answers in the chains
};
static_assert(PATCH_WARPS * sizeof(WarpMemory) + sizeof(Patch) <= PATCH_BYTES);

DEVICE WarpMemory& warpMemory(int warp) { return ((WarpMemory*)shared())[warp]; }

// sharePatch stores the block's patch in shared memory, after the warps' parts.
DEVICE const Patch& sharePatch(const Wave& w)
{
    Patch& p = *(Patch*)&warpMemory(PATCH_WARPS);
    if (thread() == 0)
        p = patchOf(w, block() / w.groups);
    barrier();
    return p;
}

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
    if (!present)
        return 0;
    warpBarrier(); // before the loads, whose registers would otherwise spill
    const float* aRows = (p.stream < STREAMS ? w.inputs : w.joined) + p.a;
    const float* bRows = (p.stream < STREAMS ? w.gates : w.da) + p.b;
    Quad a[4], b[4];
    OWN(i) { // without a branch, so that the loads overlap
        const i64 answer = max(last - ownAnswer(i), first);
        a[i] = quadAt(&aRows[answer * p.aWidth + ownUnit()]);
        b[i] = quadAt(&bRows[answer * p.bWidth + ownUnit()]);
    }
    OWN(i) {
        const int k = ownAnswer(i);
        if (!(present >> k & 1))
            continue;
        const int place = countBits(present & ((1u << k) - 1));
        setQuad(&memory.operands.a[place][ownUnit()], a[i]);
        setQuad(&memory.operands.b[place][ownUnit()], b[i]);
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

// totalColumn is the column of a thread's total u of N. The atomics of adjacent threads have adjacent addresses.
template <int N>
DEVICE int totalColumn(int u)
{
    return thread() % (SLAB / N) + u * (SLAB / N);
}

// addChains converts the chains of a row that the first count warps have computed, and adds them to the thread's totals.
template <int N>
DEVICE void addChains(const Wave& w, const Patch& p, i64 (&totals)[N], int row, int firstSequence, int count)
{
#pragma unroll 2
    for (int k = 0; k < count; k++) {
        const WarpMemory& memory = warpMemory(k);
        if (memory.terms == 0)
            continue;
        bool isInRange = true;
        for (int u = 0; u < N; u++) {
            const float chain = memory.chains[row][totalColumn<N>(u)];
            isInRange &= passes(chain);
            totals[u] += fixed(chain);
        }
        if (!isInRange)
            bad(w.worst, p.stream < STREAMS ? BAD_LSTM : BAD_WO, w.sequences[firstSequence + k].id, -1);
    }
}

// addTotals adds the thread's totals to a row of the patch's sums.
template <int N>
DEVICE void addTotals(const Wave& w, const Patch& p, const i64 (&totals)[N], int row)
{
    for (int u = 0; u < N; u++)
        if (totals[u] != 0)
            atomicSum(&w.sums.lstm[p.sums + row * p.bWidth + totalColumn<N>(u)], totals[u]);
}

// addMatrices adds the gradients of the three LSTMs and of Wo. When the block converts chains, eight threads share a row
// of the patch, and the first warp also takes the row of B.
DEVICE void addMatrices(const Wave& w)
{
    const Patch& p = sharePatch(w);
    const int warp = broadcast(thread() / WARP, 0); // tells the compiler that all lanes have the same value
    const int row = thread() / 8;
    const bool hasBias = p.hasBias && warp == 0;
    i64 totals[4] = {}, biasTotal[1] = {};
    for (int first = block() % w.groups * PATCH_WARPS; first < w.sequenceCount; first += w.groups * PATCH_WARPS) {
        const int count = min(PATCH_WARPS, w.sequenceCount - first);
        barrier();
        if (warp < count)
            setChains(w, p, warpMemory(warp), w.sequences[first + warp]);
        barrier();
        addChains(w, p, totals, row, first, count);
        if (hasBias)
            addChains(w, p, biasTotal, SLAB, first, count);
    }
    addTotals(w, p, totals, row);
    if (hasBias)
        addTotals(w, p, biasTotal, 2 * w.hidden);
}
// The limit of twice the threads leaves registers for a second block on each multiprocessor.
KERNEL(rekt_add_matrices, 1, 2 * WARP * PATCH_WARPS, Wave, addMatrices)
