package admission

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// simulation is a server with one CPU and a Controller, in simulated time.
type simulation struct {
	t          *testing.T
	controller *Controller
	cpu        chan struct{}
	cost       time.Duration // CPU time of a request
	delay      time.Duration // time that a request waits without using the CPU
	forwarded  bool
	requests   sync.WaitGroup

	mu        sync.Mutex
	latencies []time.Duration
	shed      int
}

func newSimulation(t *testing.T, cost time.Duration) *simulation {
	return &simulation{t: t, controller: newController(1), cpu: make(chan struct{}, 1), cost: cost}
}

func elapse(d time.Duration) { <-time.After(d) }

func (s *simulation) request() {
	start := time.Now()
	_, done, err := s.controller.Admit(s.t.Context(), Students, s.forwarded)
	if err == nil {
		s.compute(s.cost)
		elapse(s.delay)
		done()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		s.shed++
		return
	}
	s.latencies = append(s.latencies, time.Since(start))
}

func (s *simulation) compute(d time.Duration) {
	s.cpu <- struct{}{}
	elapse(d)
	<-s.cpu
}

// offer sends rate requests per second for the duration d, without waiting for responses.
func (s *simulation) offer(rate int, d time.Duration) {
	for range int(float64(rate) * d.Seconds()) {
		s.requests.Go(s.request)
		elapse(time.Second / time.Duration(rate))
	}
}

func TestAdmit_KeepsGoodputAndLatencyUnderOverload(t *testing.T) {
	t.Parallel()
	const length = 6 * time.Second
	for _, c := range []struct{ capacity, load int }{{400, 2}, {400, 5}, {2000, 2}} {
		synctest.Test(t, func(t *testing.T) {
			s := newSimulation(t, time.Second/time.Duration(c.capacity))
			s.offer(c.load*c.capacity, length)
			s.requests.Wait()
			if got, want := len(s.latencies), c.capacity*int(length.Seconds()); got < want {
				t.Errorf("%+v: served %d requests, want at least %d", c, got, want)
			}
			if got := slices.Max(s.latencies); got > time.Second {
				t.Errorf("%+v: maximum latency %v, want at most 1s", c, got)
			}
			if s.controller.LastShed() == 0 {
				t.Errorf("%+v: LastShed is 0", c)
			}
			s.offer(c.capacity/2, calmTime+2*window)
			shed := s.shed
			for range 1000 {
				s.requests.Go(s.request)
			}
			if s.requests.Wait(); s.shed != shed {
				t.Errorf("%+v: shed %d requests of a burst after the overload, want 0", c, s.shed-shed)
			}
		})
	}
}

func TestAdmit_ShedsFloodBeforeBacklogGrowsLarge(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSimulation(t, 2*time.Millisecond)
		s.offer(2500, 250*time.Millisecond)
		if s.requests.Wait(); s.shed == 0 {
			t.Error("shed no request during 250 ms at five times the capacity")
		}
	})
}

func TestAdmit_DoesNotShedLoadBelowOverload(t *testing.T) {
	t.Parallel()
	for name, run := range map[string]func(s *simulation){
		"burst": func(s *simulation) {
			for range 2000 {
				s.requests.Go(s.request)
			}
			s.offer(200, 3*time.Second)
		},
		"class on a slow machine": func(s *simulation) {
			s.cost = 20 * time.Millisecond
			s.offer(150, 2*time.Second)
		},
		"stall of three seconds": func(s *simulation) {
			s.offer(300, time.Second)
			s.requests.Go(func() { s.compute(3 * time.Second) })
			s.offer(300, 8*time.Second)
		},
		"closed loop": func(s *simulation) {
			for range 500 {
				s.requests.Go(func() {
					for range 5 {
						s.request()
					}
				})
			}
		},
		"slow disk on a fast machine": func(s *simulation) {
			s.cost, s.delay = 100*time.Microsecond, 40*time.Millisecond
			s.offer(2000, 4*time.Second) // this load needs more concurrent requests than the minimum limit allows
		},
		"forwarded requests": func(s *simulation) {
			s.forwarded = true
			s.offer(1000, 2*time.Second)
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newSimulation(t, 2*time.Millisecond)
			run(s)
			if s.requests.Wait(); s.shed > 0 {
				t.Errorf("%s: shed %d requests, want 0", name, s.shed)
			}
		})
	}
}

// fill occupies all slots of the Students class until the test ends. It returns the context of one of the admitted
// requests.
func fill(t *testing.T, c *Controller) (ctx context.Context) {
	t.Helper()
	for range slotsPerCPU {
		admitted, done, err := c.Admit(t.Context(), Students, false)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(done)
		ctx = admitted
	}
	return ctx
}

// timeToAdmit returns how long a request waits for its slot.
func timeToAdmit(t *testing.T, c *Controller, class Class) time.Duration {
	t.Helper()
	start := time.Now()
	_, done, err := c.Admit(t.Context(), class, false)
	if err != nil {
		t.Fatal(err)
	}
	done()
	return time.Since(start)
}

func TestAdmit_StalledRequestsDoNotBlockOthers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newController(1)
		fill(t, c)
		for _, class := range []Class{Exempt, Predictions, Management} {
			if got := timeToAdmit(t, c, class); got != 0 {
				t.Errorf("class %v waited %v for another class", class, got)
			}
		}
		if got := timeToAdmit(t, c, Students); got != slotLifetime {
			t.Errorf("waited %v behind stalled requests, want %v", got, slotLifetime)
		}
		if !Park(fill(t, c)) {
			t.Error("Park reported that the request kept its slot")
		}
		if got := timeToAdmit(t, c, Students); got != 0 {
			t.Errorf("waited %v behind a parked request", got)
		}
	})
}

func TestPark_KeepsSlotDuringOverload(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newController(1)
		ctx := fill(t, c)
		c.limiters[Students].beginOverload(time.Now())
		if Park(ctx) {
			t.Error("Park reported a released slot during overload")
		}
		if got := timeToAdmit(t, c, Students); got != slotLifetime {
			t.Errorf("waited %v, want %v", got, slotLifetime)
		}
	})
}

func TestAdmit_DropsCancelledRequest(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newController(1)
		fill(t, c)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, _, err := c.Admit(ctx, Students, false); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want context.Canceled", err)
		}
		if l := c.limiters[Students]; l.queue.Len() != 0 || c.LastShed() != 0 {
			t.Errorf("got %d waiters and LastShed %d, want 0 and 0", l.queue.Len(), c.LastShed())
		}
	})
}

func TestHandshakeGate_PacesEachHostSeparately(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const storm = 100
		g, start := newHandshakeGate(1), time.Now()
		var all sync.WaitGroup
		for range storm {
			all.Go(func() {
				if err := g.awaitTurn(t.Context(), "application"); err != nil {
					t.Error(err)
				}
			})
		}
		synctest.Wait()
		probe := "probe"
		for g.queueOf(probe) == g.queueOf("application") {
			probe += "x"
		}
		if err := g.awaitTurn(t.Context(), probe); err != nil || time.Since(start) > 2*handshakeTurn {
			t.Errorf("the probe waited %v (%v), want at most two turns", time.Since(start), err)
		}
		if all.Wait(); time.Since(start) != storm*handshakeTurn {
			t.Errorf("the handshakes took %v, want %v", time.Since(start), storm*handshakeTurn)
		}
	})
}

func TestAdmit_ForwardedRequestsHaveTheirOwnSlots(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, start := newController(1), time.Now()
		fill(t, c)
		for range forwarders * slotsPerCPU {
			_, done, err := c.Admit(t.Context(), Students, true)
			if err != nil {
				t.Fatal(err)
			}
			defer done()
		}
		if got := time.Since(start); got != 0 {
			t.Errorf("forwarded requests waited for %v of simulated time, want 0", got)
		}
	})
}
