// A kernel that uses a Channel with a mistake of choice, by which tests show that the emulator notices each.
#pragma once

enum Mistake { NO_MISTAKE, ONE_BUFFER, NO_RELEASE, NO_WAIT, ONE_WARP_WAITS, WRONG_PHASE, TOO_FEW_BYTES, TOO_MANY_BYTES, NO_LAST_WAIT, NO_MEETING };

struct Relay {
    float* sums; // of each thread: of all that it has received
    int steps, mistake;
};

// In each step the first warp of two blocks sends the step's number, plus 1, and all threads add up what comes.
DEVICE void relay(const Relay& p)
{
    typedef Channel<2> Pair;
    float* buffers = (float*)shared() + Pair::FLOATS; // [2][blocks][32]
    auto bufferOf = [&](int step) { return buffers + (p.mistake == ONE_BUFFER ? 0 : step % 2 * 64); };
    const int bytes = 256 + (p.mistake == TOO_MANY_BYTES ? 4 : p.mistake == TOO_FEW_BYTES ? -4 : 0);
    if (p.mistake == NO_MEETING && thread() == 0)
        initBarrier(Pair::barrierOf(0));
    const Pair channel = p.mistake == NO_MEETING ? Pair { bytes } : Pair::open(bytes);
    float sum = 0;
    for (int step = 0; step < p.steps; step++) {
        if (p.mistake != NO_RELEASE)
            channel.release();
        const float v[1] = { float(step + 1) };
        for (int b = 0; b < 2 && thread() < 32; b++)
            channel.send(step, b, bufferOf(step) + rank<2>() * 32 + thread(), v);
        channel.flush(step);
        if (p.mistake == NO_LAST_WAIT && step + 1 == p.steps)
            break;
        if (p.mistake != NO_WAIT && (p.mistake != ONE_WARP_WAITS || thread() < 32))
            channel.receive(p.mistake == WRONG_PHASE ? step % 2 : step);
        for (int i = 0; i < 64; i++)
            sum += bufferOf(step)[i];
    }
    channel.close();
    p.sums[block() * threads() + thread()] = sum;
}

KERNEL(relay_steps, 2, 64, Relay, relay)
