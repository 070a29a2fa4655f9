// The matrices and their gradients, the mean gradient, and the update.
#pragma once

// transpose sets Wave.transposed, so that the threads of the way back read adjacent entries, too.
DEVICE void transpose(const Wave& w)
{
    const int H = w.hidden, size = 4 * H * H;
    EACH(i, (2 * STREAMS + 1) * size) {
        const int matrix = int(i) / size, at = int(i) % size;
        const bool lstm = matrix < 2 * STREAMS;
        const float* from = lstm ? &w.p.lstm[lstmOffset(matrix / 2, H) + matrix % 2 * size] : w.p.wo;
        const int height = lstm ? H : 4 * H;
        w.transposed[i] = from[at % height * (size / height) + at / height];
    }
}
KERNEL(rekt_transpose, 1, 256, Wave, transpose)

// An Outer is the gradient of a matrix: for each sequence the sum of a[answer]ᵀ·b[answer].
struct Outer {
    const float *a, *b; // [answers][stride], [answers][width]
    i64* sums; // [height][width]
    int stride, height, width;
    Fault fault;
};

// addOuter adds 4 × 4 entries for the sequences of a group. Each is one chain a sequence, from its last answer.
DEVICE void addOuter(const Wave& w, const Outer& o, int tile, int group)
{
    const int row = tile / (o.width / 4) * 4, column = tile % (o.width / 4) * 4;
    i64 total[4][4] = {};
    for (int k = group; k < w.sequenceCount; k += w.groups) {
        const Sequence s = w.sequences[k];
        float sum[4][4];
        clear(sum);
#pragma unroll 8
        for (int answer = s.end - 1; answer >= s.first; answer--) {
            alignas(16) float a[4], b[4];
            load(a, &o.a[i64(answer) * o.stride + row]);
            load(b, &o.b[i64(answer) * o.width + column]);
            chain(sum, a, b);
        }
        bool good = true;
        for (int i = 0; i < 4; i++)
            for (int j = 0; j < 4; j++) {
                good = good && passes(sum[i][j]);
                total[i][j] += fixed(sum[i][j]);
            }
        if (!good)
            bad(w.worst, o.fault, s.id, -1);
    }
    for (int i = 0; i < 4; i++)
        for (int j = 0; j < 4; j++)
            if (row + i < o.height && total[i][j] != 0)
                atomicSum(&o.sums[i64(row + i) * o.width + column + j], total[i][j]);
}

// addMatrices adds the gradients of the three LSTMs and of Wo. A thread has a tile of one of them.
DEVICE void addMatrices(const Wave& w)
{
    const int H = w.hidden, ofStream = inputWidth(H) / 4 * H, tiles = STREAMS * ofStream + H * H / 4;
    EACH(i, i64(tiles) * w.groups) {
        const int tile = i % tiles, stream = tile / ofStream;
        Outer o = { w.joined, w.da, w.sums.wo, 4 * H, 4 * H, H, BAD_WO };
        if (stream < STREAMS) {
            const i64 first = rowOf(w, stream, 0);
            o = Outer { &w.inputs[first * inputWidth(H)], &w.gates[first * 4 * H], &w.sums.lstm[lstmOffset(stream, H)],
                inputWidth(H), 2 * H + 1, 4 * H, BAD_LSTM };
        }
        addOuter(w, o, tile % ofStream, i / tiles);
    }
}
KERNEL(rekt_add_matrices, 1, 256, Wave, addMatrices)

// The mean gradient of the sums, with a row for every skill and item.
struct MeanGradient {
    float* to; // in the order of Params.Data; zeros at first
    const float* params;
    const i64* sums;
    const int* ids; // of the rows that the sums have: those of Es, then those of Ei
    u64* worst;
    double scale;
    i64 n; // of the sums
    i64 clocks; // where the tables of clocks begin in the sums; n without clocks
    int skillRows, itemRows; // of the sums
    int skills, items, hidden; // of the shape
};

DEVICE void meanGradient(const MeanGradient& p)
{
    const int H = p.hidden, listed = p.skillRows + p.itemRows;
    auto meanOf = [&](i64 i) { return float(mul(double(p.sums[i]), p.scale)); };
    EACH(i, p.n) {
        if (p.sums[i] >= i64(1) << 52 || p.sums[i] <= -(i64(1) << 52))
            bad(p.worst, BAD_MEAN, 0, -1);
        const i64 row = i / H;
        const i64 whole = row < p.skillRows ? p.ids[row] : p.skills + (row < listed ? p.ids[row] : p.items + 1 + row - listed);
        const i64 at = whole * H + i % H;
        const int clockRow = i < p.clocks ? 0 : (i - p.clocks) / H % CLOCK_ROWS;
        if (clockRow < PAUSE_ROWS) {
            p.to[at] = meanOf(i);
            continue;
        }
        float sum = 0; // a longer pause forgets all that a shorter one does
        for (int longer = CLOCK_ROWS - 1 - clockRow; longer >= 0; longer--)
            sum = add(sum, meanOf(i + longer * H));
        p.to[at] = mul(mul(-2.f, p.params[at]), sum);
    }
}
KERNEL(rekt_mean_gradient, 1, 256, MeanGradient, meanGradient)

KERNEL(rekt_norm, 1, 256, Norm, norm)

// Adam of all of Es, of the step's rows of Ei, and of the rest.
struct Update {
    Adam skills, items, rest;
};

// The factor of an item's embedding in its own gradient.
static constexpr float PULL = 1e-5f;

DEVICE void update(const Update& p)
{
    Adam items = p.items;
    EACH(k, items.n) { // adam gives each thread the same entries
        const i64 i = i64(items.rows[k / items.width]) * items.width + k % items.width;
        const float g = items.clip ? mul(items.grad[i], items.shrink) : items.grad[i];
        const_cast<float*>(items.grad)[i] = fused(PULL, items.theta[i], g);
    }
    items.clip = 0;
    adam(items);
    adam(p.skills);
    adam(p.rest);
}
KERNEL(rekt_update, 1, 256, Update, update)
