package serve

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestWorkMeter_AttributesTimeInProportionToWork(t *testing.T) {
	for _, c := range []struct {
		name   string
		lanes  int64
		others int // requests of the same size that finish in the meantime
		want   time.Duration
	}{
		{name: "alone", lanes: 2},
		{name: "a lane for each request", lanes: 2, others: 1},
		{name: "four requests in one lane", lanes: 1, others: 3, want: 750 * time.Millisecond},
		{name: "four requests in two lanes", lanes: 2, others: 3, want: 500 * time.Millisecond},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := workMeter{lanes: c.lanes}
				m.finish(m.start(), 1000) // earlier work does not count
				start := m.start()
				<-time.After(time.Second)
				for range c.others {
					m.finish(start, 9)
				}
				if got := m.finish(start, 9); got != c.want {
					t.Errorf("wait = %v, want %v", got, c.want)
				}
			})
		})
	}
}
