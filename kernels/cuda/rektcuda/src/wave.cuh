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

    // By stream and answer, see rowOf. The step of an answer is the one on the answer before it. The vectors of an
    // answer without a step are undefined, except for dRead.
    Links* links;
    int* order; // of each sequence: its answers chain by chain, but −1 for those without a step
    float* inputs; // [2H]: x after dropout, and h⁻
    float* gates; // [4H]: B + x·Wx, then the gates, then dG
    float *cBefore, *tc, *h; // [H], like the next two
    float* dRead; // the gradient of the h that the answer's head reads
    float* dh; // that of the step's h, from all heads

    // By answer; undefined if nothing is asked.
    float* joined; // [4H]: what is multiplied by Wo
    float* embedded; // [H], like the next four: q without dropout
    float *outputs, *floorOutputs; // r, and that of a student without answers
    float* change; // C with a floor, or else w − D
    float* da;
    u32* kept; // [H/4]: for each quad, four bits for each part of joined, which are set where it has read and kept a unit
    float* logits;
    float* retained; // the derivative of the logit by z

    Dropout drop; // its gain is 1 if it is off
    int training, hideItems; // the latter, from all heads
    int n, sequenceCount;
    int groups; // that the sequences are divided into for the gradients of weights
    int hidden, items, clocks, floor;
};

DEVICE i64 rowOf(const Wave& w, int stream, int answer) { return i64(stream) * w.n + answer; }
DEVICE i64 lstmOffset(int stream, int H) { return i64(stream) * (2 * H + 1) * 4 * H; }
DEVICE float* transposedMatrix(const Wave& w, int matrix) { return &w.transposed[i64(matrix) * 4 * w.hidden * w.hidden]; }
DEVICE int itemRow(const Wave& w, const Answer& a) { return a.item > w.items ? 0 : a.item; }

// rowAt is a row of a table that is H wide.
template <typename T>
DEVICE T* rowAt(const Wave& w, T* table, i64 row)
{
    return &table[row * w.hidden];
}
