// The transposed matrices, the mean gradient, and the update.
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
