package cuda

import "time"

// Busy returns the GPU's compute time since the last call, or 0 if the device does not measure it.
func (q *Queue) Busy() time.Duration {
	if d, ok := q.dev.(interface{ Busy() time.Duration }); ok {
		return d.Busy()
	}
	return 0
}

// Peak runs only independent FMAs on the GPU for about d, and returns the floating-point operations per second. It
// returns 0 after an error.
func (q *Queue) Peak(d time.Duration) float64 {
	const threads, chains, maxRounds = 256, 16, 1 << 14
	rounds := 4
	blocks := 8 * q.limits.Processors
	one := []float32{0}
	at := q.Reserve(&q.word, 1, 8)
	run := func() {
		Launch(q, "burn_processors", blocks, threads, 0, burnArgs{at, int32(rounds), 0})
		Read(q, one, at)
	}
	run() // the first launch may include compiling the kernel
	// Longer launches hide the cost of launching, but a slow device must not take much longer than d.
	for ; rounds < maxRounds && q.err == nil; rounds *= 4 {
		start := time.Now()
		run()
		if time.Since(start) > d/2 {
			break
		}
	}
	start := time.Now()
	times := 0
	for ; times == 0 || (q.err == nil && time.Since(start) < d); times++ {
		run()
	}
	took := time.Since(start).Seconds()
	if q.TakeError() != nil {
		return 0
	}
	return float64(2*times*blocks*threads*chains*rounds) / took
}
