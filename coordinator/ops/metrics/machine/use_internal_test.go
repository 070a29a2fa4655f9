package machine

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/procfs"
)

func TestMeter_AveragesUsageBetweenReadings(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m, total, free, readings := NewMeter(time.Second), uint64(1000), uint64(600), 0
		stat, failure := procfs.Stat{CPU: map[int64]procfs.CPUStat{0: {}, 1: {}, 2: {}, 3: {}}}, error(nil)
		m.read = func() (procfs.Stat, procfs.Meminfo, error) {
			readings++
			return stat, procfs.Meminfo{MemTotalBytes: &total, MemAvailableBytes: &free}, failure
		}
		check := func(step string, want Usage, wantKnown bool) {
			t.Helper()
			got, known := m.Use()
			if diff := cmp.Diff(want, got); diff != "" || known != wantKnown {
				t.Errorf("%s: known %t\n%s", step, known, diff)
			}
		}
		stat.CPUTotal = procfs.CPUStat{User: 1000, Idle: 1000, Guest: 500}
		check("first reading", Usage{}, false)
		<-time.After(time.Second)
		stat.CPUTotal = procfs.CPUStat{User: 1002, System: 1, Idle: 1003, Iowait: 1, Steal: 1, Guest: 502}
		want := Usage{Cores: 1.5, MemoryBytes: 400, AllCores: 4, AllMemory: 1000} // 4 cores, busy for 3 of 8 seconds
		check("second reading", want, true)
		stat.CPUTotal.User += 100
		check("too soon for another", want, true)
		if readings != 2 {
			t.Errorf("read %d times, want 2", readings)
		}
		<-time.After(time.Second)
		failure = errors.New("no /proc")
		check("not readable", Usage{}, false)
	})
}
