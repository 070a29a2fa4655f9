// The LSTMs of the three streams. But for gatherReads, thread u of a block has unit u.
#pragma once

// entry is the thread's entry of a row of a table that is H wide.
template <typename T>
DEVICE T& entry(const Wave& w, T* table, i64 row)
{
    return rowAt(w, table, row)[thread()];
}

// multiplyBy continues C chains of a thread over v, which lies in shared memory, times the columns c·H + u of a matrix
// [4H/C][C·H]: all matrices and their transposes have this form, with C = 1 or 4. weight(k, c) gives their entries.
// If UNITS is not 0, it is H, and k and c are constants after unrolling.
template <int UNITS, int C, typename Weight>
DEVICE void multiplyBy(float (&sum)[C], const float* v, Weight weight)
{
    const int depth = 4 * (UNITS ? UNITS : threads()) / C;
#pragma unroll(UNITS ? UNITS / C : 4 / C)
    for (int k = 0; k < depth; k += 4) {
        alignas(16) float four[4];
        load(four, &v[k]);
#pragma unroll
        for (int j = 0; j < 4; j++)
#pragma unroll
            for (int c = 0; c < C; c++)
                sum[c] = fused(four[j], weight(k + j, c), sum[c]);
    }
}

// walk runs the steps of one stream of one sequence, which are the block's, chain by chain; with DIRECTION −1 each
// chain from its end. fetch(row) reads what a step needs, while the step before it runs. step(row, fetched, continues,
// product, out) computes it, and writes 4/C rows to out for the next step. If that one continues the chain, its
// product(sum) continues C chains over these rows times the matrix.
//
// If UNITS is not 0, it is H, and a thread keeps its 4H entries of the matrix in registers.
template <int UNITS, int C, int DIRECTION, typename Fetch, typename Step>
DEVICE void walk(const Wave& w, const float* matrix, Fetch fetch, Step step)
{
    float held[UNITS ? 4 * UNITS : 1] = {};
    if constexpr (UNITS > 0)
#pragma unroll
        for (int k = 0; k < 4 * UNITS; k++)
            held[k] = entry(w, matrix, k);
    auto weight = [&](int k, int c) { return UNITS ? held[k * C + c] : entry(w, matrix, k * C + c); };

    const Sequence s = w.sequences[block() / STREAMS];
    const i64 rows = rowOf(w, block() % STREAMS, 0);
    const int n = s.end - s.first;
    auto answerAt = [&](int k) { return k < n ? w.order[rows + (DIRECTION > 0 ? s.first + k : s.end - 1 - k)] : -1; };

    int next = answerAt(0), later = answerAt(1), turn = 0;
    decltype(fetch(0)) coming = {};
    if (next >= 0)
        coming = fetch(rows + next);
    bool continues = false;
    for (int k = 0; k < n; k++) {
        const int answer = next;
        const auto fetched = coming;
        next = later, later = answerAt(k + 2);
        if (next >= 0)
            coming = fetch(rows + next);
        if (answer >= 0) { // two parts of shared memory take turns, so that one barrier a step is enough
            float *in = (float*)shared() + turn * 4 * w.hidden, *out = (float*)shared() + (1 - turn) * 4 * w.hidden;
            barrier();
            step(rows + answer, fetched, continues, [&](float (&sum)[C]) { multiplyBy<UNITS>(sum, in, weight); }, out);
            turn = 1 - turn;
        }
        continues = answer >= 0;
    }
}

// with32Units runs a kernel's function with H as a constant, which shortens the address arithmetic of each step.
template <void (*function)(const Wave&)>
DEVICE void with32Units(Wave w)
{
    w.hidden = 32;
    function(w);
}

DEVICE Gates gatesOf(const Wave& w, i64 row)
{
    return Gates { entry(w, w.gates, 4 * row), entry(w, w.gates, 4 * row + 1), entry(w, w.gates, 4 * row + 2), entry(w, w.gates, 4 * row + 3) };
}

DEVICE void setGates(const Wave& w, i64 row, const Gates& y)
{
    entry(w, w.gates, 4 * row) = y.i;
    entry(w, w.gates, 4 * row + 1) = y.f;
    entry(w, w.gates, 4 * row + 2) = y.g;
    entry(w, w.gates, 4 * row + 3) = y.o;
}

template <int UNITS>
DEVICE void forward(const Wave& w)
{
    const int H = w.hidden;
    float h = 0, c = 0;
    walk<UNITS, 4, +1>(
        w, &w.p.lstm[lstmOffset(block() % STREAMS, H) + H * 4 * H], [&](i64 row) { return gatesOf(w, row); },
        [&](i64 row, const Gates& start, bool continues, auto product, float* out) {
            float z[4] = { start.i, start.f, start.g, start.o }, tc;
            const float before = continues ? c : 0;
            if (continues) {
                entry(w, w.inputs, 2 * row + 1) = h;
                product(z);
            }
            const Gates y = unit<false>(z, before, c, tc, h);
            entry(w, out, 0) = h;
            setGates(w, row, y);
            entry(w, w.cBefore, row) = before, entry(w, w.tc, row) = tc, entry(w, w.h, row) = h;
        });
}
KERNEL(rekt_forward_32, 1, 32, Wave, with32Units<forward<32>>)
KERNEL(rekt_forward, 1, MOST_UNITS, Wave, forward<0>)

// gatherReads adds up the gradients of each h, in the order of the answers whose heads read it. A thread has a quad.
DEVICE void gatherReads(const Wave& w)
{
    const int quads = w.hidden / 4;
    EACH(i, i64(STREAMS) * w.n * quads) {
        const int row = u32(i) / quads; // a wave has less than 2^32 quads
        if (w.links[row].before < 0)
            continue;
        const int unit = u32(i) % quads * 4;
        const int stream = row / w.n, step = row % w.n;
        Quad sum = {};
        for (int reader = step; reader >= 0;) {
            const Links l = w.links[rowOf(w, stream, reader)];
            if (l.via == step)
                sum = plus(sum, quadAt(rowAt(w, w.dRead, rowOf(w, stream, reader)) + unit));
            reader = l.via > step ? -1 : l.after; // via never falls along a chain
        }
        setQuad(rowAt(w, w.dh, row) + unit, sum);
    }
}
KERNEL(rekt_gather_reads, 1, 256, Wave, gatherReads)

// backward replaces the gates by dG.
template <int UNITS>
DEVICE void backward(const Wave& w)
{
    struct Saved {
        Gates y;
        float tc, cBefore, dh;
    };
    float carry = 0;
    walk<UNITS, 1, -1>(
        w, transposedMatrix(w, 2 * (block() % STREAMS) + 1),
        [&](i64 row) { return Saved { gatesOf(w, row), entry(w, w.tc, row), entry(w, w.cBefore, row), entry(w, w.dh, row) }; },
        [&](i64 row, const Saved& s, bool continues, auto product, float* out) {
            float after[1] = {}, d[4];
            if (continues)
                product(after);
            else
                carry = 0;
            slope(d, s.y, s.tc, s.cBefore, add(s.dh, after[0]), carry);
            for (int g = 0; g < 4; g++)
                entry(w, out, g) = entry(w, w.gates, 4 * row + g) = d[g];
        });
}
KERNEL(rekt_backward_32, 1, 32, Wave, with32Units<backward<32>>)
KERNEL(rekt_backward, 1, MOST_UNITS, Wave, backward<0>)
