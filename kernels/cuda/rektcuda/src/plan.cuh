// Which answer reads which.
#pragma once

DEVICE int keyOf(const Answer& a, int stream) { return stream == STUDENT ? 0 : stream == SKILL ? a.skill : a.item; }

// plan sets links and order. A thread has an answer in a stream and looks at all answers of its sequence: that needs
// no table by item and no barrier, and a window is short.
DEVICE void plan(const Wave& w)
{
    EACH(row, i64(STREAMS) * w.n) {
        const int stream = row / w.n, answer = row % w.n;
        const Answer a = w.answers[answer];
        const Sequence s = w.sequences[a.sequence];
        const int key = keyOf(a, stream);
        Links l = { -1, -1, -1, answer };
        int place = s.first; // sorted by key, then by answer
#pragma unroll 8
        for (int other = s.first; other < s.end; other++) {
            const int its = keyOf(w.answers[other], stream);
            place += its < key || (its == key && other < answer);
            if (its != key || (stream == ITEM && key == 0))
                continue;
            if (other < answer)
                l.before = other;
            if (other > answer && l.after < 0)
                l.after = other;
            if (other < a.known)
                l.source = other;
            else
                l.via = min(l.via, other);
        }
        w.links[row] = l;
        w.order[rowOf(w, stream, place)] = l.before < 0 ? -1 : answer;
    }
}
KERNEL(rekt_plan, 1, 256, Wave, plan)

// gapRow is the row of Ts or Ti for a question that knows an answer on its skill or item so many answers ago.
DEVICE int gapRow(int gap)
{
    int row = min(gap, 5);
    for (int end = 7, width = 2; row < 15 && gap >= end; end += width)
        if (++row % 2)
            width *= 2;
    return row;
}

// The length of a pause from which on more may be forgotten.
static const int LONG_PAUSE = 8;

// pauseLength is the length of the pause between an answer and a question, whose times are in milliseconds.
DEVICE int pauseLength(int clocks, i64 answered, i64 asked)
{
    if (answered == 0 || asked == 0)
        return 1;
    const i64 hour = 3600, day = 24 * hour;
    const i64 seconds[] = { 1, 3, 10, 30, 120, 600, hour, 6 * hour, 36 * hour, 4 * day, 10 * day, 25 * day, 60 * day };
    int length = 2;
#pragma unroll
    for (int k = 0; k < 13; k++)
        length += asked - answered >= 1000 * seconds[k];
    return clocks == 1 && length < LONG_PAUSE ? 2 : length;
}
