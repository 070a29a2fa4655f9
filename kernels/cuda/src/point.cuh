// Everything that is done entry by entry. A kernel of n entries takes any number of
// threads.
#pragma once

#define EACH(i, n) for (i64 i = i64(block()) * threads() + thread(); i < (n); i += i64(blocks()) * threads())

// Ids are those of a call. An id's place is places[id], which may be anything where the
// id is not among them.
struct Ids {
    int* places; // [all]
    const int* ids; // [n]
    int n, all;
};

DEVICE void place(const Ids& p)
{
    EACH(i, p.n)
        p.places[p.ids[i]] = int(i);
}
KERNEL(place_ids, 1, 256, Ids, place)

DEVICE int find(const Ids& p, int id)
{
    const int at = u32(id) < u32(p.all) ? p.places[id] : -1;
    return at >= 0 && at < p.n && p.ids[at] == id ? at : -1;
}

// The answer of a step at which nothing is asked, as kernels.Unasked.
static const int UNASKED = 2;

// What kernels know of each row, and the cells of the clusters' slots, from the sequences.
// A block has one of them at a time.
struct Spread {
    const int4* seqs; // first row, steps, id, first cell
    const int *in, *ask; // by row
    const unsigned char* right; // null: no training
    Ids rows, asks;
    int *places, *asked, *rights, *ids, *steps;
    Cell* cells; // null: no clusters
    u64* worst;
    int n, slots;
};

DEVICE void spread(const Spread& p)
{
    for (int s = block(); s < p.n; s += blocks()) {
        const int4 q = p.seqs[s];
        for (int t = thread(); t < q.y; t += threads()) {
            const int row = q.x + t, place = find(p.rows, p.in[row]), asked = find(p.asks, p.ask[row]);
            if (place < 0 || asked < 0 || (p.right && p.right[row] > UNASKED))
                bad(p.worst, REFUSED, q.z, t);
            p.places[row] = max(place, 0);
            p.asked[row] = max(asked, 0);
            p.ids[row] = q.z;
            p.steps[row] = t;
            if (p.right)
                p.rights[row] = p.right[row];
            if (p.cells)
                p.cells[q.w + t * p.slots] = Cell { 2 * row + (t == 0), max(place, 0) };
        }
    }
}
KERNEL(spread_sequences, 1, 256, Spread, spread)

// to[i] = from[own[i]] + from[more[i]], rows of a table whose rows are sums of parts.
struct Gather {
    float* to;
    const float* from;
    const int *own, *more; // more[i] < 0: the one row
    int n, width;
};

DEVICE void gather(const Gather& p)
{
    EACH(i, i64(p.n) * p.width) {
        const int row = i / p.width, k = i % p.width;
        const float v = p.from[i64(p.own[row]) * p.width + k];
        p.to[i] = p.more[row] < 0 ? v : add(v, p.from[i64(p.more[row]) * p.width + k]);
    }
}
KERNEL(gather_rows, 1, 256, Gather, gather)

// to = keep ? (from·factor)·gain : +0, by rows; without dropout from·factor. A thread
// has the four units of one draw.
struct Scale {
    float* to; // [rows][width]
    const float* from;
    const int* froms; // row of from, by row; null: the same
    const float* factor; // by row; null: 1
    const int *ids, *steps; // sequence and step, by row
    int rows, width;
    Dropout drop;
};

DEVICE void scale(const Scale& p)
{
    const int quads = (p.width + 3) / 4;
    EACH(i, i64(p.rows) * quads) {
        const int row = i / quads, quad = i % quads;
        uint4 word = {};
        if (p.drop.on)
            word = words(p.drop, p.ids[row], p.steps[row], quad);
        const u32 w[4] = { word.x, word.y, word.z, word.w };
        const float* from = &p.from[i64(p.froms ? p.froms[row] : row) * p.width + 4 * quad];
        float* to = &p.to[i64(row) * p.width + 4 * quad];
        const float factor = p.factor ? p.factor[row] : 1.f;
        auto scaled = [&](float x, int k) {
            const float v = p.factor ? mul(x, factor) : x;
            return !p.drop.on ? v : w[k] < p.drop.least ? 0 : mul(v, p.drop.gain);
        };
        if (p.width % 4 == 0) {
            float v[4];
            load(v, from);
            for (int k = 0; k < 4; k++)
                v[k] = scaled(v[k], k);
            store(to, v);
        } else
            for (int k = 0; k < 4 && 4 * quad + k < p.width; k++)
                to[k] = scaled(from[k], k);
    }
}
KERNEL(scale_rows, 1, 256, Scale, scale)

// The head: logits, and in training loss, its slope and the head's gradients.
struct Head {
    const float* h; // [rows][H]: after dropout
    const float *w, *b; // [asked][H], [asked]
    const int *asks, *rights; // by row
    const int *ids, *steps;
    float* logits; // null in training
    float* dz;
    i64 *sums, *biases; // [asked][H], [asked]
    i64 *answers, *loss;
    u64* worst;
    int rows, hidden;
};

// Half a warp has a row: lane l of 16 the chain over units l, l+16, ….
DEVICE void head(const Head& p)
{
    const int lane = thread() % 16, H = p.hidden, halves = threads() / 16 * blocks();
    i64 lost = 0, answers = 0;
    for (int row0 = (block() * threads() + thread()) / 32 * 2; row0 < p.rows; row0 += halves) { // whole warps
        const int row = row0 + thread() / 16 % 2;
        const bool here = row < p.rows;
        const int ask = here ? p.asks[row] : 0;
        const float *h = &p.h[i64(row) * H], *w = &p.w[i64(ask) * H];
        float z = 0;
        for (int k = lane; here && k < H; k += 16)
            z = fused(h[k], w[k], z);
        for (int n = 8; n > 0; n /= 2)
            z = add(z, exchange(z, n));
        if (!here)
            continue;
        z = add(z, p.b[ask]);
        if (p.logits) {
            if (lane == 0)
                p.logits[row] = z;
            continue;
        }
        const int right = p.rights[row];
        if (right == UNASKED) {
            if (lane == 0)
                p.dz[row] = 0;
            continue;
        }
        const float dz = sub(sigmoid(z), float(right));
        if (lane == 0) {
            const float l = loss(z, right);
            if (!passes(l) || !(fabsf(z) <= 3.402823466e38f))
                bad(p.worst, LOGIT, p.ids[row], p.steps[row]);
            lost += fixed(l);
            answers++;
            p.dz[row] = dz;
            atomicSum(&p.biases[ask], fixed(dz));
        }
        bool good = true;
        for (int k = lane; k < H; k += 16) {
            const float v = mul(h[k], dz);
            good = good && passes(v);
            atomicSum(&p.sums[i64(ask) * H + k], fixed(v));
        }
        if (!good)
            bad(p.worst, WOUT, p.ids[row], p.steps[row]);
    }
    if (answers) {
        atomicSum(p.loss, lost);
        atomicSum(p.answers, answers);
    }
}
KERNEL(head_rows, 1, 256, Head, head)

// to[i] = fixed(from[i]).
struct Door {
    i64* to;
    const float* from;
    u64* worst;
    i64 n;
};

DEVICE void door(const Door& p)
{
    EACH(i, p.n) {
        if (!passes(p.from[i]))
            bad(p.worst, SUMMED, 0, -1);
        p.to[i] = fixed(p.from[i]);
    }
}
KERNEL(door_entries, 1, 256, Door, door)

// to[own[i]] += from[i], and to[more[i]] likewise: rows whose parts are parameters.
struct Scatter {
    i64* to;
    const i64* from;
    const int *own, *more; // null: row 0; more[i] < 0: none
    int n, width;
};

DEVICE void scatter(const Scatter& p)
{
    EACH(i, i64(p.n) * p.width) {
        const int row = i / p.width, k = i % p.width;
        if (p.from[i] == 0)
            continue;
        atomicSum(&p.to[i64(p.own ? p.own[row] : 0) * p.width + k], p.from[i]);
        if (p.more && p.more[row] >= 0)
            atomicSum(&p.to[i64(p.more[row]) * p.width + k], p.from[i]);
    }
}
KERNEL(scatter_rows, 1, 256, Scatter, scatter)

// to[i] = float(from[i]·scale).
struct Mean {
    float* to;
    const i64* from;
    u64* worst;
    double scale;
    i64 n;
};

DEVICE void mean(const Mean& p)
{
    EACH(i, p.n) {
        const i64 q = p.from[i];
        if (q >= i64(1) << 52 || q <= -(i64(1) << 52))
            bad(p.worst, SUMMED, 0, -1);
        p.to[i] = float(mul(double(q), p.scale));
    }
}
KERNEL(mean_entries, 1, 256, Mean, mean)

// to[b] = the chain of squares of entries 256b … 256b+255.
struct Norm {
    double* to;
    const float* from;
    i64 n;
};

DEVICE void norm(const Norm& p)
{
    EACH(b, (p.n + 255) / 256) {
        double sum = 0;
        for (i64 i = 256 * b; i < min(p.n, 256 * b + 256); i++)
            sum = add(sum, mul(double(p.from[i]), double(p.from[i])));
        p.to[b] = sum;
    }
}
KERNEL(norm_blocks, 1, 256, Norm, norm)

// Adam, of all entries or of some rows.
struct Adam {
    float *theta, *m, *v;
    const float* grad;
    const int* rows; // null: all
    i64 n; // entries
    int width; // of a row
    int clip; // whether the gradient is multiplied by shrink
    float shrink, beta1, rest1, beta2, rest2, minusRate, root, epsilon, minusDecay;
};

DEVICE float flush(float x, float least) { return fabsf(x) < least ? 0 : x; }

DEVICE void adam(const Adam& p)
{
    EACH(k, p.n) {
        const i64 i = p.rows ? i64(p.rows[k / p.width]) * p.width + k % p.width : k;
        const float g = p.clip ? mul(p.grad[i], p.shrink) : p.grad[i];
        const float m = flush(fused(p.beta1, p.m[i], mul(p.rest1, g)), 0x1p-100f);
        const float v = flush(fused(p.beta2, p.v[i], mul(mul(p.rest2, g), g)), 0x1p-120f);
        p.m[i] = m;
        p.v[i] = v;
        const float under = add(mul(root(v), p.root), p.epsilon);
        p.theta[i] = fused(p.minusRate, div(m, under), fused(p.minusDecay, p.theta[i], p.theta[i]));
    }
}
KERNEL(adam_entries, 1, 256, Adam, adam)

// to[i] = the function of from[i]: for tests of the functions alone.
struct Probe {
    float* to;
    const float* from;
    i64 n;
    int function;
};

DEVICE void probe(const Probe& p)
{
    EACH(i, p.n) {
        const float x = p.from[i];
        p.to[i] = p.function == 0 ? sigmoid(x) : p.function == 1 ? tanh32(x) : reciprocal(x);
    }
}
KERNEL(probe_entries, 1, 256, Probe, probe)

// Nothing but independent FMAs: what the kernels' own rate is to be seen against.
struct Burn {
    float* to; // a float that is never written
    int rounds;
};

DEVICE void burn(const Burn& p)
{
    float sum[16];
    for (int k = 0; k < 16; k++)
        sum[k] = thread() + k;
    for (int round = 0; round < p.rounds; round++)
#pragma unroll
        for (int k = 0; k < 16; k++)
            sum[k] = fused(sum[k], 0.5f, 1.f);
    float all = 0;
    for (int k = 0; k < 16; k++)
        all = add(all, sum[k]);
    if (all < 0)
        *p.to = all;
}
KERNEL(burn_processors, 1, 256, Burn, burn)
