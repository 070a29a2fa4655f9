// The inputs x of the LSTMs, and their gradients. A block has a tile.
#pragma once

// inputOf is a quad of the x that a stream's LSTM reads of an answer, after dropout.
DEVICE Quad inputOf(const Wave& w, int stream, int answer, int unit)
{
    const Answer a = w.answers[answer];
    const Sequence s = w.sequences[a.sequence];
    const Quad question = plus(quadAt(rowAt(w, w.p.es, a.skill) + unit), quadAt(rowAt(w, w.p.ei, itemRow(w, a)) + unit));
    const Quad x = plus(question, quadAt(rowAt(w, w.p.a, a.right) + unit));
    return dropped(w, keptUnits(w, s.id, answer - s.first, INPUT + stream, unit), x);
}

// startSteps sets x and B + x·Wx of the steps that a tile's answers have in one stream.
DEVICE void startSteps(const Wave& w)
{
    const int H = w.hidden;
    const int stream = block() % STREAMS;
    const int first = block() / STREAMS * TILE;
    int inputs[4] = { -1, -1, -1, -1 };
    OWN(i) {
        const int answer = first + ownAnswer(i);
        const i64 row = rowOf(w, stream, answer);
        const int before = answer < w.n ? w.links[row].before : -1;
        if (before < 0)
            continue;
        inputs[i] = 2 * row;
        float* input = rowAt(w, w.inputs, inputs[i]);
#pragma unroll 1
        for (int unit = ownUnit(); unit < H; unit += SLAB) {
            setQuad(&input[unit], inputOf(w, stream, before, unit));
            setQuad(&input[H + unit], {});
        }
    }
    if (!hasAnyRow(inputs))
        return;

    const float* wx = &w.p.lstm[lstmOffset(stream, H)];
    float* gates = rowAt(w, w.gates, 4 * rowOf(w, stream, first));
    for (int slab = 0; slab < 4 * H; slab += SLAB) {
        const Quad bias = quadAt(&wx[2 * H * 4 * H + slab + ownUnit()]);
        Quad z[4] = { bias, bias, bias, bias };
        multiplyTile(z, w.inputs, inputs, &wx[slab], H, 4 * H);
        OWN(i) {
            if (inputs[i] >= 0)
                setQuad(&gates[ownAnswer(i) * 4 * H + slab + ownUnit()], z[i]);
        }
    }
}
KERNEL(rekt_start_steps, 1, WARP, Wave, startSteps)

// addInputGradients adds to dx the gradients of a slab of x from the steps that read the tile's answers in a stream.
DEVICE void addInputGradients(const Wave& w, Quad (&dx)[4], int stream, int first, int slab)
{
    int steps[4];
    OWN(i) {
        const int answer = first + ownAnswer(i);
        const int reader = answer < w.n ? w.links[rowOf(w, stream, answer)].after : -1;
        steps[i] = reader < 0 ? -1 : rowOf(w, stream, reader);
    }
    if (!hasAnyRow(steps))
        return;

    Quad part[4] = {};
    multiplyTile(part, w.gates, steps, transposedMatrix(w, 2 * stream) + slab, 4 * w.hidden, w.hidden);
    OWN(i) {
        if (steps[i] < 0)
            continue;
        const int answer = first + ownAnswer(i);
        const Sequence s = w.sequences[w.answers[answer].sequence];
        const u32 kept = keptUnits(w, s.id, answer - s.first, INPUT + stream, slab + ownUnit());
        dx[i] = plus(dx[i], dropped(w, kept, part[i]));
    }
}

// embedBack adds the gradient of each answer's x to the sums of the embeddings.
DEVICE void embedBack(const Wave& w)
{
    const int first = block() * TILE;
    Answer a = { .skillSum = -1, .itemSum = -1, .right = -1 };
    if (thread() < TILE && first + thread() < w.n)
        a = w.answers[first + thread()];
    for (int slab = 0; slab < w.hidden; slab += SLAB) {
        Quad dx[4] = {};
#pragma unroll 1
        for (int stream = 0; stream < STREAMS; stream++)
            addInputGradients(w, dx, stream, first, slab);
        setTerms(dx, [&](int i) {
            const int answer = first + ownAnswer(i);
            const Sequence s = w.sequences[w.answers[answer].sequence];
            bad(w.worst, BAD_EMBEDDING, s.id, answer - s.first);
        });
        addTerms(w, w.sums.es + slab, a.skillSum);
        addTerms(w, w.sums.ei + slab, a.itemSum);
        addTerms(w, w.sums.a + slab, a.right);
    }
}
KERNEL(rekt_embed_back, 1, WARP, Wave, embedBack)
