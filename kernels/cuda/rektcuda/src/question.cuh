// What the head of an answer reads.
#pragma once

// The row of Ti for an item that is not known.
static const int UNKNOWN_ITEM = 16;

// hidesItem reports whether training hides the item of answer t from the head, as it does with one in ten.
DEVICE bool hidesItem(Dropout chance, u32 sequence, int t)
{
    chance.purpose = 32;
    return words(chance, sequence, t, 0).x < 429496729;
}

// A Question is what the head of an answer reads. It is all zeros if nothing is asked.
struct Question {
    int isAsked, label;
    u32 sequence; // its id
    int position; // in the sequence
    int skill, item; // rows of Es and Ei
    int skillSum, itemSum; // rows of their sums
    int skillGap, itemGap; // rows of Ts and Ti
    int step[STREAMS]; // the answer that has the step, or −1
    int pause[STREAMS]; // its length
};

DEVICE Question questionOf(const Wave& w, int answer)
{
    const Answer a = w.answers[answer];
    if (a.label == UNASKED)
        return {};
    const Sequence s = w.sequences[a.sequence];
    Question q = { .isAsked = 1, .label = a.label, .sequence = s.id, .position = answer - s.first, .skill = a.skill, .skillSum = a.skillSum };
    const bool isHidden = a.item == 0 || w.hideItems || (w.training && hidesItem(w.drop, s.id, q.position));
    if (isHidden)
        q.itemGap = UNKNOWN_ITEM; // item and itemSum stay 0: row 0 of Ei is the first in every step
    else {
        q.item = itemRow(w, a);
        q.itemSum = a.itemSum;
    }
#pragma unroll
    for (int k = 0; k < STREAMS; k++) {
        const Links l = w.links[rowOf(w, k, answer)];
        q.step[k] = -1;
        if (l.source < 0 || (k == ITEM && isHidden))
            continue;
        q.step[k] = l.via;
        if (k != STUDENT)
            (k == SKILL ? q.skillGap : q.itemGap) = gapRow(a.known - l.source);
        if (w.clocks)
            q.pause[k] = pauseLength(w.clocks, w.times[l.source].answered, w.times[answer].asked);
    }
    return q;
}

// withoutHistory is the same question for a student without answers.
DEVICE Question withoutHistory(const Question& q) { return { .itemGap = q.itemGap == UNKNOWN_ITEM ? UNKNOWN_ITEM : 0 }; }

// pauseRow is the row of Tr in Tensors.clocks.
DEVICE int pauseRow(const Question& q, int stream) { return stream * CLOCK_ROWS + min(q.pause[stream], LONG_PAUSE); }

// forgetRow is the row of F in Tensors.clocks for a pause that is longer than LONG_PAUSE.
DEVICE int forgetRow(int stream, int length) { return stream * CLOCK_ROWS + PAUSE_ROWS + length - LONG_PAUSE - 1; }

// clockQuad reads single entries, because the tables of clocks follow the one entry of b and are not aligned.
DEVICE Quad clockQuad(const Wave& w, int row, int unit)
{
    const float* from = &w.p.clocks[row * w.hidden + unit];
    return { from[0], from[1], from[2], from[3] };
}

// startOf is where the chains of a begin.
DEVICE Quad startOf(const Wave& w, const Question& q, int unit)
{
    const Quad skillPart = plus(quadAt(&w.p.bo[unit]), quadAt(&w.p.ts[q.skillGap * w.hidden + unit]));
    const Quad start = plus(skillPart, quadAt(&w.p.ti[q.itemGap * w.hidden + unit]));
    if (!w.clocks)
        return start;
    auto rhythm = [&](int stream) { return clockQuad(w, pauseRow(q, stream), unit); };
    return plus(start, plus(plus(rhythm(STUDENT), rhythm(SKILL)), rhythm(ITEM)));
}

// lessForgotten is left − D, where D is what the pauses make the student forget.
DEVICE Quad lessForgotten(const Wave& w, const Question& q, int unit, Quad left)
{
#pragma unroll
    for (int k = 0; k < STREAMS; k++) {
        Quad lost = {};
#pragma unroll 1
        for (int length = LONG_PAUSE + 1; length <= q.pause[k]; length++) {
            const Quad f = clockQuad(w, forgetRow(k, length), unit);
            for (int u = 0; u < 4; u++)
                lost.at[u] = fused(f.at[u], f.at[u], lost.at[u]);
        }
        for (int u = 0; u < 4; u++)
            left.at[u] = sub(left.at[u], lost.at[u]);
    }
    return left;
}
