// The recurrent layers when their weights do not fit in a cluster's shared memory: one launch for each time step and
// direction, with the gates fused into the product. A block computes STEP_ROWS sequences × STEP_UNITS units, which is small
// enough for the default model to fill a GPU.
//
// Both factors are packed, so that every load is an aligned float4. The weights are packed once for all time steps. Each
// launch packs its result for the next launch, by position in the step's list of rows. That list is sorted by sequence
// length, so a sequence has the same position in every step.
#pragma once

static const int STEP_ROWS = 16, STEP_UNITS = 8;
static const int FORWARD_THREADS = STEP_ROWS * STEP_UNITS, BACKWARD_WARPS = 8;

// A part of the backward product sums over the gates of PART_UNITS units, as the arithmetic contract requires.
static const int PART_UNITS = 32;

DEVICE int unitTilesOf(int hidden) { return (hidden + STEP_UNITS - 1) / STEP_UNITS; }

struct Packing {
    float4* to;
    const float* u; // [H][4H]
    int hidden;
};

// packForward writes [tiles][links][STEP_UNITS] with the four gates of a unit. Links are padded to whole tiles with -0:
// their other factor is +0, and adding -0 changes no sum.
DEVICE void packForward(const Packing& p)
{
    const int H = p.hidden, links = unitTilesOf(H) * STEP_UNITS;
    EACH(i, i64(links) * links) {
        const int unit = i / (links * STEP_UNITS) * STEP_UNITS + i % STEP_UNITS, link = i / STEP_UNITS % links;
        auto weight = [&](int gate) { return link < H && unit < H ? p.u[(i64(link) * 4 + gate) * H + unit] : -0.f; };
        p.to[i] = float4 { weight(0), weight(1), weight(2), weight(3) };
    }
}
KERNEL(pack_forward, 1, 256, Packing, packForward)

// packBackward writes [tiles][4H links][2] with four of the tile's units. Link 4·unit + gate is that gate of the next step.
DEVICE void packBackward(const Packing& p)
{
    const int H = p.hidden;
    EACH(i, i64(unitTilesOf(H)) * 4 * H * 2) {
        const int first = i / (4 * H * 2) * STEP_UNITS + i % 2 * 4, link = i / 2 % (4 * H);
        auto weight = [&](int k) { return first + k < H ? p.u[(i64(first + k) * 4 + link % 4) * H + link / 4] : 0.f; };
        p.to[i] = float4 { weight(0), weight(1), weight(2), weight(3) };
    }
}
KERNEL(pack_backward, 1, 256, Packing, packBackward)

// addQuads adds 4·quads links to four chains. The chains share the factors in left, and have their own factors in right.
template <int RIGHT_STRIDE>
DEVICE void addQuads(float (&sum)[4], const float4* left, const float4* right, int quads)
{
#pragma unroll 8
    for (int quad = 0; quad < quads; quad++, left += STEP_ROWS, right += 4 * RIGHT_STRIDE) {
        const float4 four = *left;
        const float a[4] = { four.x, four.y, four.z, four.w };
#pragma unroll
        for (int k = 0; k < 4; k++) {
            const float4 b = right[k * RIGHT_STRIDE];
            sum[0] = fused(a[k], b.x, sum[0]);
            sum[1] = fused(a[k], b.y, sum[1]);
            sum[2] = fused(a[k], b.z, sum[2]);
            sum[3] = fused(a[k], b.w, sum[3]);
        }
    }
}

// TimeStep is what both directions read.
struct TimeStep {
    const float4* weights; // packed
    const float4* from; // the previous launch's result: [tiles of rows][quads of links][STEP_ROWS]
    float4* to; // this launch's result
    const int* rows; // of this time step
    float* gates; // [rows][4H]; the backward pass replaces them by their gradients
    float *c, *tc; // [rows][H]; the backward pass leaves dc·f in c
    int n; // rows of this launch
    int previous; // rows of the previous launch; 0 in the first launch
    int hidden;
};

// A Spot is a block's tile, and the entry in it that one of the first FORWARD_THREADS threads has.
struct Spot {
    int rowTile, unitTile, position, unit;
};

DEVICE Spot spotOf(const TimeStep& s)
{
    const int rowTile = block() / unitTilesOf(s.hidden), unitTile = block() % unitTilesOf(s.hidden);
    return Spot { rowTile, unitTile, rowTile * STEP_ROWS + thread() / STEP_UNITS, unitTile * STEP_UNITS + thread() % STEP_UNITS };
}

struct StepForward {
    TimeStep s;
    const float* start; // [...][4H]: where chains start
    const int* starts; // row of start, by row; null: the same row
    float* h;
};

// In stepForward a thread has the four gates of one unit of one sequence.
DEVICE void stepForward(const StepForward& p)
{
    const TimeStep& s = p.s;
    const Spot spot = spotOf(s);
    const int H = s.hidden, quads = unitTilesOf(H) * STEP_UNITS / 4;
    if (spot.position >= s.n)
        return;
    const i64 packed = i64(spot.rowTile) * quads * STEP_ROWS + spot.position % STEP_ROWS;
    float* handedOn = (float*)&s.to[packed + spot.unit / 4 * STEP_ROWS] + spot.unit % 4;
    if (spot.unit >= H) {
        *handedOn = 0;
        return;
    }
    const i64 row = s.rows[spot.position], at = row * H + spot.unit;
    const float* start = &p.start[(p.starts ? p.starts[row] : row) * 4 * H + spot.unit];
    const float before = s.previous ? s.c[at - H] : 0;
    float z[4] = { start[0], start[H], start[2 * H], start[3 * H] }, h;
    const float4* weights = &s.weights[i64(spot.unitTile) * 4 * quads * STEP_UNITS + spot.unit % STEP_UNITS];
    addQuads<STEP_UNITS>(z, &s.from[packed], weights, s.previous ? quads : 0);
    const Gates y = unit<false>(z, before, s.c[at], s.tc[at], h);
    float* gates = &s.gates[row * 4 * H + spot.unit];
    gates[0] = y.i, gates[H] = y.f, gates[2 * H] = y.g, gates[3 * H] = y.o;
    *handedOn = p.h[at] = h;
}
KERNEL(step_forward, 1, FORWARD_THREADS, StepForward, stepForward)

struct StepBackward {
    TimeStep s;
    const float* head; // [rows][H]: the gradient of h that comes from above
    i64* sums; // [...][4H]: of the table, or one row of the bias
    const int* places; // row of sums, by row; null: the bias
    const int *ids, *steps; // sequence and step of each row
    u64* worst;
};

// recurrentSlope returns the gradient of h that comes from the next time step, to the threads that have an entry of the tile.
// Each warp computes one part for the whole tile, and the parts are then added in their order. All threads must call it.
DEVICE float recurrentSlope(const TimeStep& s, const Spot& spot)
{
    float4* partials = shared(); // [BACKWARD_WARPS][STEP_ROWS][2]
    const int H = s.hidden, warp = thread() / 32, lane = thread() % 32;
    const int parts = spot.rowTile * STEP_ROWS < s.previous ? (H + PART_UNITS - 1) / PART_UNITS : 0;
    float total = 0;
    for (int done = 0; done < parts; done += BACKWARD_WARPS) {
        const int first = (done + warp) * PART_UNITS;
        const float4* slopes = &s.from[(i64(spot.rowTile) * H + first) * STEP_ROWS + lane / 2];
        float sum[4] = {};
        addQuads<2>(sum, slopes, &s.weights[(i64(spot.unitTile) * H + first) * 4 * 2 + lane % 2], min(PART_UNITS, H - first));
        if (done)
            barrier(); // the previous partial sums have been read
        partials[thread()] = float4 { sum[0], sum[1], sum[2], sum[3] };
        barrier();
        for (int k = 0; k < min(BACKWARD_WARPS, parts - done) && thread() < FORWARD_THREADS; k++) {
            const float part = ((float*)partials)[k * FORWARD_THREADS + thread()];
            total = done + k ? add(total, part) : part;
        }
    }
    return total;
}

DEVICE void stepBackward(const StepBackward& p)
{
    const TimeStep& s = p.s;
    const Spot spot = spotOf(s);
    const int H = s.hidden;
    const float recurrent = recurrentSlope(s, spot);
    if (thread() >= FORWARD_THREADS || spot.position >= s.n || spot.unit >= H)
        return;
    const bool isLast = spot.position >= s.previous; // step of its sequence
    const i64 row = s.rows[spot.position], at = row * H + spot.unit;
    float* gates = &s.gates[row * 4 * H + spot.unit];
    const Gates y = { gates[0], gates[H], gates[2 * H], gates[3 * H] };
    i64* sums = &p.sums[i64(p.places ? p.places[row] : 0) * 4 * H + spot.unit];
    float d[4], carry = isLast ? 0 : s.c[at + H];
    slope(d, y, s.tc[at], p.steps[row] ? s.c[at - H] : 0, isLast ? p.head[at] : add(p.head[at], recurrent), carry);
    s.c[at] = carry;
    s.to[(i64(spot.rowTile) * H + spot.unit) * STEP_ROWS + spot.position % STEP_ROWS] = float4 { d[0], d[1], d[2], d[3] };
    bool good = true;
    for (int gate = 0; gate < 4; gate++) {
        gates[gate * H] = d[gate];
        good = good && passes(d[gate]);
        atomicSum(&sums[gate * H], fixed(d[gate]));
    }
    if (!good)
        bad(p.worst, p.places ? TABLE : BIAS, p.ids[row], p.steps[row]);
}
KERNEL(step_backward, 1, 32 * BACKWARD_WARPS, StepBackward, stepBackward)
