// The heads: logits, and in training the loss and all that follows from its slope, up to the gradients of h. But for
// addLosses, a block has one answer at a time, and thread u has unit u.
#pragma once

// The row of Ti for an item that is not known.
static const int UNKNOWN_ITEM = 16;

// hidesItem reports whether training hides the item of answer t from the head, as it does with one in ten.
DEVICE bool hidesItem(Dropout chance, u32 sequence, int t)
{
    chance.purpose = 32;
    return words(chance, sequence, t, 0).x < 429496729;
}

// A Question is what the head of an answer reads.
struct Question {
    bool hidden; // its item is not known
    int step[STREAMS]; // the answer that has the step, or −1
    int pause[STREAMS]; // its length
    int skillGap, itemGap; // rows of Ts and Ti
};

DEVICE Question questionOf(const Wave& w, const Sequence& s, const Answer& a, int answer)
{
    Question q = {};
    q.hidden = a.item == 0 || w.hideItems || (w.training && hidesItem(w.drop, s.id, answer - s.first));
    q.itemGap = q.hidden ? UNKNOWN_ITEM : 0;
#pragma unroll
    for (int k = 0; k < STREAMS; k++) {
        const Links l = w.links[rowOf(w, k, answer)];
        q.step[k] = -1;
        if (l.source < 0 || (k == ITEM && q.hidden))
            continue;
        q.step[k] = l.via;
        if (k != STUDENT)
            (k == SKILL ? q.skillGap : q.itemGap) = gapRow(a.known - l.source);
        if (w.clocks)
            q.pause[k] = pauseLength(w.clocks, w.times[l.source].answered, w.times[answer].asked);
    }
    return q;
}

// pauseRow is the row of Tr in Tensors.clocks.
DEVICE int pauseRow(const Question& q, int stream) { return stream * CLOCK_ROWS + min(q.pause[stream], LONG_PAUSE); }

// forgetRow is the row of F in Tensors.clocks for a pause that is longer than LONG_PAUSE.
DEVICE int forgetRow(int stream, int length) { return stream * CLOCK_ROWS + PAUSE_ROWS + length - LONG_PAUSE - 1; }

// startOf is where the chain of a begins.
DEVICE float startOf(const Wave& w, const Question& q)
{
    const float start = add(add(entry(w.p.bo, 0), entry(w.p.ts, q.skillGap)), entry(w.p.ti, q.itemGap));
    if (!w.clocks)
        return start;
    auto rhythm = [&](int stream) { return entry(w.p.clocks, pauseRow(q, stream)); };
    return add(start, add(add(rhythm(STUDENT), rhythm(SKILL)), rhythm(ITEM)));
}

// lessForgotten is left − D, where D is what the pauses make the student forget.
DEVICE float lessForgotten(const Wave& w, const Question& q, float left)
{
#pragma unroll
    for (int k = 0; k < STREAMS; k++) {
        float lost = 0;
#pragma unroll 1
        for (int length = LONG_PAUSE + 1; length <= q.pause[k]; length++) {
            const float f = entry(w.p.clocks, forgetRow(k, length));
            lost = fused(f, f, lost);
        }
        left = sub(left, lost);
    }
    return left;
}

// dot is r·weight over all units, in the order of logits. Each half of a warp computes it.
DEVICE float dot(float r, float weight)
{
    const float* rows = share({ r, weight });
    float z = 0;
#pragma unroll 2
    for (int k = thread() % 16; k < threads(); k += 16)
        z = fused(rows[k], rows[threads() + k], z);
    for (int n = 8; n > 0; n /= 2)
        z = add(z, exchange(z, n));
    return z;
}

// floorOf is the logit of a question for a student without answers. embedded is q without dropout.
DEVICE float floorOf(const Wave& w, const Question& q, float embedded)
{
    Question fresh = {};
    fresh.itemGap = q.hidden ? UNKNOWN_ITEM : 0;
    float a = startOf(w, fresh);
    const float* v = share({ embedded });
#pragma unroll 4
    for (int k = 0; k < threads(); k++)
        a = fused(v[k], entry(w.p.wo, STREAMS * threads() + k), a);
    return add(dot(a <= 0 ? 0 : a, entry(w.p.w, 0)), *w.p.b);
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

// addHead adds the gradients of w, of the forgetting tables and of a to the sums of the rows that a question has read.
DEVICE void addHead(const Wave& w, const Question& q, i64 dw, i64 dForgetting, i64 da)
{
    addTo(w.sums.w, 0, dw);
    addTo(w.sums.bo, 0, da);
    addTo(w.sums.ts, q.skillGap, da);
    addTo(w.sums.ti, q.itemGap, da);
#pragma unroll
    for (int k = 0; k < STREAMS; k++) {
        if (w.clocks)
            addTo(w.sums.clocks, pauseRow(q, k), da);
        if (q.pause[k] > LONG_PAUSE)
            addTo(w.sums.clocks, forgetRow(k, q.pause[k]), dForgetting);
    }
}

// Slopes are what the other kernels need of a head; zeros if nothing is asked.
struct Slopes {
    float joined[4], da, dRead[STREAMS];
};

// runHead sets the logit of an answer. In training it adds the gradients of what the head has read to the sums.
DEVICE Slopes runHead(const Wave& w, const Answer& a, int answer)
{
    const Sequence s = w.sequences[a.sequence];
    const Question q = questionOf(w, s, a, answer);
    const float embedded = add(entry(w.p.es, a.skill), entry(w.p.ei, q.hidden ? 0 : itemRow(w, a)));
    const float floor = w.floor ? floorOf(w, q, embedded) : 0;
    Slopes out = {};
    bool kept[4];
#pragma unroll
    for (int k = 0; k < STREAMS; k++) {
        kept[k] = q.step[k] >= 0 && keeps(w, s, answer, STATE + k);
        out.joined[k] = kept[k] ? dropped(w, true, entry(w.h, rowOf(w, k, q.step[k]))) : 0;
    }
    kept[STREAMS] = keeps(w, s, answer, QUESTION);
    out.joined[STREAMS] = dropped(w, kept[STREAMS], embedded);

    float sum[1] = { startOf(w, q) };
    multiply(sum, share(out.joined), w.p.wo);
    const bool active = !(sum[0] <= 0) && keeps(w, s, answer, OUTPUT); // NaN passes
    const float r = active ? dropped(w, true, sum[0]) : 0;
    const float change = lessForgotten(w, q, w.floor ? 0 : entry(w.p.w, 0)), weight = w.floor ? entry(w.p.w, 0) : change;
    Faded z = { add(dot(r, weight), *w.p.b), 1, 0 };
    if (w.floor)
        z = fade(z.logit, floor, -dot(r, change));
    if (thread() == 0)
        w.logits[answer] = z.logit, w.retained[answer] = z.retained;
    if (!w.training)
        return out;

    auto toFixed = [&](float x, Fault fault) {
        if (!passes(x))
            bad(w.worst, fault, s.id, max(answer - s.first - 1, 0));
        return fixed(x);
    };
    const float slope = sub(sigmoid(z.logit), float(a.label)), dz = mul(slope, z.retained), lost = w.floor ? mul(slope, z.lost) : dz;
    out.da = active ? dropped(w, true, mul(dz, weight)) : 0;
    if (active && w.floor)
        out.da = add(out.da, dropped(w, true, mul(lost, change)));
    addHead(w, q, toFixed(mul(dz, r), BAD_HEAD), toFixed(mul(lost, r), BAD_HEAD), toFixed(out.da, BAD_HEAD));

    float dJoined[4] = {};
    multiply(dJoined, share({ out.da }), transposedMatrix(w, 2 * STREAMS));
#pragma unroll
    for (int k = 0; k < STREAMS; k++)
        out.dRead[k] = kept[k] ? dropped(w, true, dJoined[k]) : 0;
    const i64 dq = toFixed(dropped(w, kept[STREAMS], dJoined[STREAMS]), BAD_QUESTION);
    addTo(w.sums.es, a.skillSum, dq);
    addTo(w.sums.ei, q.hidden ? 0 : a.itemSum, dq); // row 0 of Ei is the first in every step
    return out;
}

DEVICE void heads(const Wave& w)
{
    for (int answer = block(); answer < w.n; answer += blocks()) {
        const Answer a = w.answers[answer];
        const Slopes out = a.label == UNASKED ? Slopes {} : runHead(w, a, answer);
        if (!w.training)
            continue;
        for (int k = 0; k < 4; k++)
            entry(w.joined, 4 * i64(answer) + k) = out.joined[k];
        entry(w.da, answer) = out.da;
        for (int k = 0; k < STREAMS; k++)
            entry(w.dRead, rowOf(w, k, answer)) = out.dRead[k];
    }
}
KERNEL(rekt_heads, 1, MOST_UNITS, Wave, heads)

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
    if (count) {
        atomicSum(w.count, count);
        atomicSum(w.loss, lost);
        atomicSum(w.sums.b, slopes);
    }
}
KERNEL(rekt_add_losses, 1, 256, Wave, addLosses)
