// What the kernels know of a wave: the sequences that are on the device together. Their answers are numbered one
// after another.
#pragma once

enum Stream { STUDENT, SKILL, ITEM, STREAMS };

// Places of dropout; those of inputs and states are one for each stream.
enum Place { INPUT = 0, QUESTION = 3, STATE = 4, OUTPUT = 7 };

// What left its range, in the order in which a step meets it. engine.go has the names.
enum Fault { BAD_LOGIT, BAD_HEAD, BAD_WO, BAD_QUESTION, BAD_LSTM, BAD_EMBEDDING, BAD_MEAN };

// Rows of the tables of a stream's clock: Tr, then F.
static const int PAUSE_ROWS = 9, FORGET_ROWS = 7, CLOCK_ROWS = PAUSE_ROWS + FORGET_ROWS;

// A block that has a thread for each unit has at most so many.
static const int MOST_UNITS = 1024;

struct Sequence {
    int first, end; // its answers
    u32 id;
};

struct Answer {
    int sequence;
    int skill, item;
    int skillSum, itemSum; // rows of the sums of Es and Ei
    int known; // the first answer that its question does not know
    short right; // the row of A
    short label; // what its head is to predict, or UNASKED
};

struct Times {
    i64 asked, answered;
};

// Links name the answers of the same student, skill or item as an answer; −1 is none.
struct alignas(16) Links {
    int before, after;
    int source; // the last one that its question knows
    int via; // the one after source, whose step has the state that its head reads
};

// Tensors are those of Params.Data, or their sums.
template <typename T>
struct Tensors {
    T *es, *ei, *a;
    T* lstm; // [STREAMS][2H + 1][4H]: Wx, U and B
    T *wo, *bo, *ts, *ti, *w, *b;
    T* clocks; // [STREAMS][CLOCK_ROWS][H]
};

// A Wave is the argument of all kernels that compute with its answers.
struct Wave {
    Tensors<const float> p;
    Tensors<i64> sums;
    i64 *count, *loss; // counters
    u64* worst;
    float* transposed; // Wx and U of each stream, then Wo: 4H² entries each

    const Sequence* sequences;
    const Answer* answers;
    const Times* times; // by answer; null without clocks

    // By stream and answer, see rowOf. The step of an answer is the one on the answer before it.
    Links* links;
    int* order; // of each sequence: its answers chain by chain, but −1 for those without a step
    float* inputs; // [inputWidth]: x after dropout, h⁻, and the 1 that B is multiplied by; zeros without a step
    float* gates; // [4H]: B + x·Wx, then the gates, then dG; zeros without a step
    float *cBefore, *tc, *h; // [H], like the next two
    float* dRead; // the gradient of the h that the answer's head reads
    float* dh; // that of the step's h, from all heads

    // By answer.
    float* joined; // [4H]: what is multiplied by Wo; zeros if nothing is asked
    float* da; // [H]
    float* logits;
    float* retained; // the derivative of the logit by z

    Dropout drop;
    int training, hideItems; // the latter, from all heads
    int n, sequenceCount;
    int groups; // that the sequences are divided into for the gradients of weights
    int hidden, items, clocks, floor;
};

DEVICE i64 rowOf(const Wave& w, int stream, int answer) { return i64(stream) * w.n + answer; }
DEVICE int inputWidth(int H) { return 2 * H + 4; }
DEVICE i64 lstmOffset(int stream, int H) { return i64(stream) * (2 * H + 1) * 4 * H; }
DEVICE float* transposedMatrix(const Wave& w, int matrix) { return &w.transposed[i64(matrix) * 4 * w.hidden * w.hidden]; }
DEVICE int itemRow(const Wave& w, const Answer& a) { return a.item > w.items ? 0 : a.item; }

// The rest is for blocks in which thread u has unit u.

// entry is the thread's entry of a row of a table that is H wide.
template <typename T>
DEVICE T& entry(T* table, i64 row)
{
    return table[row * threads() + thread()];
}

// addTo adds to the thread's entry of a row of sums.
DEVICE void addTo(i64* sums, int row, i64 q)
{
    if (q != 0)
        atomicSum(&entry(sums, row), q);
}

// keeps reports whether dropout keeps the thread's unit of a place at an answer.
DEVICE bool keeps(const Wave& w, const Sequence& s, int answer, int place)
{
    if (!w.drop.on)
        return true;
    const uint4 four = words(w.drop, s.id, answer - s.first, (place * threads() + thread()) / 4);
    const int k = thread() % 4;
    return (k == 0 ? four.x : k == 1 ? four.y : k == 2 ? four.z : four.w) >= w.drop.least;
}

DEVICE float dropped(const Wave& w, bool kept, float x) { return !w.drop.on ? x : kept ? mul(x, w.drop.gain) : 0; }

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

template <int C>
DEVICE void multiply(float (&sum)[C], const float* v, const float* matrix)
{
    multiplyBy<0>(sum, v, [&](int k, int c) { return entry(matrix, k * C + c); });
}

// share gives all threads of the block C rows, of which each has its own entries. The rows of the call before are gone.
template <int C>
DEVICE const float* share(const float (&own)[C])
{
    float* rows = (float*)shared();
    barrier();
    for (int c = 0; c < C; c++)
        entry(rows, c) = own[c];
    barrier();
    return rows;
}
