package scale

import (
	"testing"
	"time"
)

// waits returns the time that a train stage with this cost waits for a network. It assumes that communication never
// overlaps with computation. An allreduce takes two hops.
func (c Cost) waits(n Network) time.Duration {
	if c.Bytes == 0 {
		return 0
	}
	return time.Duration(2*c.Steps)*n.Latency + n.transfer(c.Bytes)
}

// transfer returns the time to send the given number of bytes.
func (n Network) transfer(bytes int64) time.Duration {
	return time.Duration(float64(bytes) / float64(n.Rate) * float64(time.Second))
}

// relativeCPU returns the CPU time of each worker as a fraction of a single worker's.
func (c Cost) relativeCPU() float64 { return c.CPU.Seconds() / c.Alone.Seconds() }

// Series holds the costs of one job for one release.
type Series struct {
	TwoCores Cost         // with a single two-core worker
	OneCore  map[int]Cost // by the number of one-core workers, which share this machine
}

// cpuOf returns the CPU time of each of several workers, at the speed that the machine had for s.OneCore[1].
func (s Series) cpuOf(workers int) time.Duration {
	return time.Duration(s.OneCore[workers].relativeCPU() * float64(s.OneCore[1].CPU))
}

// Throttled returns the modelled time of the train stage on workers that a Throttle limits.
func (s Series) Throttled(workers int, n Network) time.Duration {
	return throttleSlots*s.cpuOf(workers) + s.OneCore[workers].waits(n)
}

// TwoCoreWorkers returns the modelled time of the train stage on two-core workers. They divide the measured time of a
// single worker among themselves, and the coordinator sends the shards to one worker after another.
//
// The overhead is the CPU time that a worker needs beyond its fraction of a single worker's. It includes serial work,
// such as sending, and parallel work, such as Adam and receiving. The measurements cannot separate the two, so there are
// two bounds. The slow bound assumes that the overhead uses one core. The fast bound assumes that it gains as much from
// the second core as the whole stage does.
func (s Series) TwoCoreWorkers(workers int, n Network) (slow, fast time.Duration) {
	w, c := time.Duration(workers), s.OneCore[workers]
	rest := s.TwoCores.Wall/w + c.waits(n) + w*n.transfer(c.Shards)
	overhead := max(s.cpuOf(workers)-s.OneCore[1].CPU/w, 0)
	gain := min(max(s.OneCore[1].CPU.Seconds()/s.TwoCores.Wall.Seconds(), 1), 2)
	return rest + overhead, rest + time.Duration(float64(overhead)/gain)
}

func TestSeries_AddsSharedWorkOverheadAndNetwork(t *testing.T) {
	const ms = time.Millisecond
	s := Series{TwoCores: Cost{Wall: 40_000 * ms}, OneCore: map[int]Cost{
		1: {CPU: 80_000 * ms, Alone: 80_000 * ms, Steps: 1000, Shards: 1e7},
		8: {CPU: 24_000 * ms, Alone: 160_000 * ms, Steps: 1000, Shards: 1e7, Bytes: 5e8},
	}}
	n := Network{Latency: 100 * time.Microsecond, Rate: 1e9}
	slowOne, _ := s.TwoCoreWorkers(1, n)
	slow, fast := s.TwoCoreWorkers(8, n)
	for name, c := range map[string]struct{ got, want time.Duration }{
		"one worker": {slowOne, (40_000 + 10) * ms},
		"slow bound": {slow, (5000 + 2000 + 200 + 500 + 80) * ms},
		"fast bound": {fast, (5000 + 1000 + 200 + 500 + 80) * ms},
		"throttled":  {s.Throttled(8, n), (96_000 + 200 + 500) * ms},
	} {
		if c.got.Round(ms) != c.want {
			t.Errorf("%s: got %v, want %v", name, c.got, c.want)
		}
	}
}
