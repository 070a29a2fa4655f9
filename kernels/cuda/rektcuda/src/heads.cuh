// The heads: logits, and in training the loss and all that follows from its slope, up to the gradients of h. But for
// addLosses, a block has a tile. Its phases pass vectors to each other through Wave's arrays, so that its shared memory
// does not grow with H.
#pragma once

// Slopes are the derivatives of an answer's loss by z, and the negative of that by Y.
struct Slopes {
    float dz, lost;
};

// Heads is the shared memory of a block.
struct Heads {
    TileMemory tile;
    Question questions[TILE];
    Slopes slopes[TILE];
};
static_assert(sizeof(Heads) <= TILE_BYTES);

DEVICE Heads& headMemory() { return *(Heads*)shared(); }

// ownQuestion is the question of the thread's answer i, and ownRow is that answer's number in the wave.
DEVICE const Question& ownQuestion(int i) { return headMemory().questions[ownAnswer(i)]; }
DEVICE int ownRow(int i) { return block() * TILE + ownAnswer(i); }

// ownVector is the vector of the thread's answer i in an array of Wave that has so many parts of H units for each answer.
DEVICE float* ownVector(const Wave& w, float* array, int i, int parts = 1) { return rowAt(w, array, i64(parts) * ownRow(i)); }

// multiplyAsked continues the chains of a slab over the vectors in an array. The results are undefined where nothing is asked.
DEVICE void multiplyAsked(const Wave& w, Quad (&sum)[4], const float* array, int parts, const float* matrix, int width)
{
    int rows[4];
    OWN(i) {
        rows[i] = ownQuestion(i).isAsked ? ownRow(i) : -1;
    }
    multiplyTile(sum, array, rows, matrix, parts * w.hidden, width);
}

// join sets a quad of joined, embedded and kept for the thread's answer i.
DEVICE void join(const Wave& w, int i, int unit)
{
    const Question& q = ownQuestion(i);
    float* joined = ownVector(w, w.joined, i, 4) + unit;
    u32 allKept = 0;
#pragma unroll
    for (int k = 0; k < STREAMS; k++) {
        Quad state = {};
        if (q.step[k] >= 0) {
            const u32 kept = keptUnits(w, q.sequence, q.position, STATE + k, unit);
            state = dropped(w, kept, quadAt(rowAt(w, w.h, rowOf(w, k, q.step[k])) + unit));
            allKept |= kept << 4 * k;
        }
        setQuad(&joined[k * w.hidden], state);
    }
    const Quad embedded = plus(quadAt(rowAt(w, w.p.es, q.skill) + unit), quadAt(rowAt(w, w.p.ei, q.item) + unit));
    const u32 kept = keptUnits(w, q.sequence, q.position, QUESTION, unit);
    setQuad(&joined[STREAMS * w.hidden], dropped(w, kept, embedded));
    setQuad(ownVector(w, w.embedded, i) + unit, embedded);
    w.kept[(i64(ownRow(i)) * w.hidden + unit) / 4] = allKept | kept << 4 * STREAMS;
}

// positiveUnits has a bit for each unit that the rectifier passes, which includes NaN.
DEVICE u32 positiveUnits(const Quad& x) { return !(x.at[0] <= 0) | !(x.at[1] <= 0) << 1 | !(x.at[2] <= 0) << 2 | !(x.at[3] <= 0) << 3; }

// setOutputs sets a slab of r and of change.
DEVICE void setOutputs(const Wave& w, int slab)
{
    const int unit = slab + ownUnit();
    Quad a[4];
    OWN(i) {
        a[i] = startOf(w, ownQuestion(i), unit);
    }
    multiplyAsked(w, a, w.joined, 4, &w.p.wo[slab], w.hidden);
    const Quad unchanged = w.floor ? Quad {} : quadAt(&w.p.w[unit]);
    OWN(i) {
        const Question& q = ownQuestion(i);
        if (!q.isAsked)
            continue;
        const u32 active = positiveUnits(a[i]) & keptUnits(w, q.sequence, q.position, OUTPUT, unit);
        setQuad(ownVector(w, w.outputs, i) + unit, dropped(w, active, a[i]));
        setQuad(ownVector(w, w.change, i) + unit, lessForgotten(w, q, unit, unchanged));
    }
}

// setFloorOutputs sets a slab of the r that the same questions have for a student without answers.
DEVICE void setFloorOutputs(const Wave& w, int slab)
{
    const int H = w.hidden;
    const int unit = slab + ownUnit();
    Quad a[4];
    OWN(i) {
        a[i] = startOf(w, withoutHistory(ownQuestion(i)), unit);
    }
    multiplyAsked(w, a, w.embedded, 1, &w.p.wo[STREAMS * H * H + slab], H);
    OWN(i) {
        for (int u = 0; u < 4; u++)
            a[i].at[u] = a[i].at[u] <= 0 ? 0 : a[i].at[u];
        if (ownQuestion(i).isAsked)
            setQuad(ownVector(w, w.floorOutputs, i) + unit, a[i]);
    }
}

// dot is r·weights over all units, in the order of logits: 16 interleaved chains, and then a tree.
DEVICE float dot(const Wave& w, const float* r, const float* weights)
{
    float z[16] = {};
#pragma unroll 2
    for (int first = 0; first < w.hidden; first += 16)
#pragma unroll
        for (int k = 0; k < 16; k += 4) {
            const Quad left = quadAt(&r[first + k]);
            const Quad right = quadAt(&weights[first + k]);
            for (int u = 0; u < 4; u++)
                z[k + u] = fused(left.at[u], right.at[u], z[k + u]);
        }
    float quarters[4];
    for (int k = 0; k < 4; k++)
        quarters[k] = add(add(z[k], z[k + 8]), add(z[k + 4], z[k + 12]));
    return add(add(quarters[0], quarters[2]), add(quarters[1], quarters[3]));
}

// Faded is a logit after a pause, its derivative by z, and the negative of its derivative by Y.
struct Faded {
    float logit, retained, lost;
};

// fade moves z towards the floor, the further the larger Y (forgotten) is.
DEVICE Faded fade(float z, float floor, float forgotten)
{
    if (forgotten <= 0 || z <= floor) // false for NaN, which must reach the logit
        return { z, 1, 0 };
    const float divisor = add(1.f, clamp(forgotten, 0x1p60f)), retained = divisor != divisor ? divisor : reciprocal(divisor);
    const float above = sub(z, floor), logit = fused(above, retained, floor);
    return { logit > z ? z : logit, retained, mul(mul(above, retained), retained) };
}

// setLogit sets the logit of an answer, and returns the slopes of its loss. One thread computes it.
DEVICE Slopes setLogit(const Wave& w, int answer, int label)
{
    const float* r = rowAt(w, w.outputs, answer);
    const float changed = dot(w, r, rowAt(w, w.change, answer));
    Faded z = { add(changed, *w.p.b), 1, 0 };
    if (w.floor) {
        const float floor = add(dot(w, rowAt(w, w.floorOutputs, answer), w.p.w), *w.p.b);
        z = fade(add(dot(w, r, w.p.w), *w.p.b), floor, -changed);
    }
    w.logits[answer] = z.logit;
    w.retained[answer] = z.retained;
    const float slope = sub(sigmoid(z.logit), float(label));
    const float dz = mul(slope, z.retained);
    return { dz, w.floor ? mul(slope, z.lost) : dz };
}

// setHeadTerms is setTerms for gradients whose fault is reported with their question.
DEVICE void setHeadTerms(const Wave& w, const Quad (&gradients)[4], Fault fault)
{
    setTerms(gradients, [&](int i) { bad(w.worst, fault, ownQuestion(i).sequence, max(ownQuestion(i).position - 1, 0)); });
}

// addHeadTerms is addTerms for the asked answers. q is the question of answer thread().
DEVICE void addHeadTerms(const Wave& w, i64* sums, const Question& q, int row) { addTerms(w, sums, q.isAsked ? row : -1); }

// slopeOfA is a quad of da for the thread's answer i, whose output is r.
DEVICE Quad slopeOfA(const Wave& w, int i, int unit, const Quad& r)
{
    const Slopes slopes = headMemory().slopes[ownAnswer(i)];
    const u32 active = positiveUnits(r); // dropout's gain is at least 1, so it turns no positive a into 0
    const Quad change = quadAt(ownVector(w, w.change, i) + unit);
    if (!w.floor)
        return dropped(w, active, times(slopes.dz, change));
    return plus(dropped(w, active, times(slopes.dz, quadAt(&w.p.w[unit]))), dropped(w, active, times(slopes.lost, change)));
}

// addOutputGradients sets a slab of da, and adds the gradients of w and of the tables' rows that the questions have read.
DEVICE void addOutputGradients(const Wave& w, const Question& q, int slab)
{
    const int unit = slab + ownUnit();
    Quad dw[4] = {}, dForgetting[4] = {}, da[4] = {};
    OWN(i) {
        if (!ownQuestion(i).isAsked)
            continue;
        const Slopes slopes = headMemory().slopes[ownAnswer(i)];
        const Quad r = quadAt(ownVector(w, w.outputs, i) + unit);
        dw[i] = times(slopes.dz, r);
        dForgetting[i] = times(slopes.lost, r);
        da[i] = slopeOfA(w, i, unit, r);
        setQuad(ownVector(w, w.da, i) + unit, da[i]);
    }
    setHeadTerms(w, dw, BAD_HEAD);
    addHeadTerms(w, w.sums.w + slab, q, 0);

    setHeadTerms(w, dForgetting, BAD_HEAD);
#pragma unroll
    for (int k = 0; k < STREAMS; k++)
        addHeadTerms(w, w.sums.clocks + slab, q, q.pause[k] > LONG_PAUSE ? forgetRow(k, q.pause[k]) : -1);

    setHeadTerms(w, da, BAD_HEAD);
    addHeadTerms(w, w.sums.bo + slab, q, 0);
    addHeadTerms(w, w.sums.ts + slab, q, q.skillGap);
    addHeadTerms(w, w.sums.ti + slab, q, q.itemGap);
#pragma unroll
    for (int k = 0; k < STREAMS; k++)
        addHeadTerms(w, w.sums.clocks + slab, q, w.clocks ? pauseRow(q, k) : -1);
}

// addJoinedGradients sets a slab of dRead for each stream, and adds the gradients of q to the sums of the embeddings.
DEVICE void addJoinedGradients(const Wave& w, const Question& q, int slab)
{
    const int H = w.hidden;
    const int unit = slab + ownUnit();
    u32 kept[4];
    OWN(i) {
        kept[i] = ownQuestion(i).isAsked ? w.kept[(i64(ownRow(i)) * H + unit) / 4] : 0;
    }
    Quad dJoined[4];
#pragma unroll 1
    for (int part = 0; part <= STREAMS; part++) {
        OWN(i) {
            dJoined[i] = {};
        }
        multiplyAsked(w, dJoined, w.da, 1, transposedMatrix(w, 2 * STREAMS) + part * H + slab, 4 * H);
        OWN(i) {
            dJoined[i] = dropped(w, kept[i] >> 4 * part, dJoined[i]);
            if (part < STREAMS && ownRow(i) < w.n)
                setQuad(rowAt(w, w.dRead, rowOf(w, part, ownRow(i))) + unit, dJoined[i]);
        }
    }
    setHeadTerms(w, dJoined, BAD_QUESTION);
    addHeadTerms(w, w.sums.es + slab, q, q.skillSum);
    addHeadTerms(w, w.sums.ei + slab, q, q.itemSum);
}

// heads computes a tile. What an answer has only once is the work of one thread: thread t has answer t.
DEVICE void heads(const Wave& w)
{
    const int answer = block() * TILE + thread();
    const Question q = thread() < TILE && answer < w.n ? questionOf(w, answer) : Question {};
    if (thread() < TILE)
        headMemory().questions[thread()] = q;
    barrier();

#pragma unroll 1
    for (int i = 0; i < 4; i++)
#pragma unroll 1
        for (int unit = ownUnit(); unit < w.hidden && ownQuestion(i).isAsked; unit += SLAB)
            join(w, i, unit);
    for (int slab = 0; slab < w.hidden; slab += SLAB) {
        setOutputs(w, slab);
        if (w.floor)
            setFloorOutputs(w, slab);
    }
    barrier();
    if (q.isAsked)
        headMemory().slopes[thread()] = setLogit(w, answer, q.label);
    if (!w.training)
        return;

    barrier();
    for (int slab = 0; slab < w.hidden; slab += SLAB)
        addOutputGradients(w, q, slab);
    for (int slab = 0; slab < w.hidden; slab += SLAB)
        addJoinedGradients(w, q, slab);
}
KERNEL(rekt_heads, 1, WARP, Wave, heads)

// addLosses adds to the counters and to the gradient of b. A thread has an answer at a time, as float64 is slow on most
// GPUs.
DEVICE void addLosses(const Wave& w)
{
    i64 count = 0, lost = 0, slopes = 0;
    EACH(answer, w.n) {
        const Answer a = w.answers[answer];
        if (a.label == UNASKED)
            continue;
        const float z = w.logits[answer], l = loss(z, a.label);
        if (!passes(l) || !(fabsf(z) <= 3.402823466e38f))
            bad(w.worst, BAD_LOGIT, w.sequences[a.sequence].id, max(int(answer) - w.sequences[a.sequence].first - 1, 0));
        count++, lost += fixed(l), slopes += fixed(mul(sub(sigmoid(z), float(a.label)), w.retained[answer]));
    }
    count = warpSum(count);
    lost = warpSum(lost);
    slopes = warpSum(slopes);
    if (count && thread() % WARP == 0) {
        atomicSum(w.count, count);
        atomicSum(w.loss, lost);
        atomicSum(w.sums.b, slopes);
    }
}
KERNEL(rekt_add_losses, 1, 256, Wave, addLosses)
