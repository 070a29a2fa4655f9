package audit_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"testing"

	"cohort/coordinator/ops/audit"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

func BenchmarkRequest(b *testing.B) {
	l := open(b, b.TempDir(), 0)
	students := []string{"ann"}
	for b.Loop() {
		if err := l.Request(b.Context(), "GET", "/v1/students/{student}", students, 200); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkAttempts records one hour of 20 attempts per second, each in its own request. There are 1,500 students, of
// whom 500 are active at a time and answer every 25 seconds. The benchmark reports the trail's growth per day in two
// cases. In "summed", the commands name their senders, so attempts are aggregated. In "each", they do not, as at lower
// feature levels.
func BenchmarkAttempts(b *testing.B) {
	for name, summed := range map[string]bool{"each": false, "summed": true} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				r, log, dir := rand.New(rand.NewPCG(1, 0)), newRaftLog(1), b.TempDir()
				l := open(b, dir, 0)
				for k := range hour / 50 {
					student := fmt.Sprint(k*3/(hour/50)*500 + r.Int64N(500))
					c := attemptsFrom("app", student)
					if !summed {
						c.Senders = nil
						if err := l.Request(b.Context(), "POST", "/v1/students/{student}/attempts", []string{student}, 200); err != nil {
							b.Fatal(err)
						}
					}
					log.addAt(b, k*50, wire.CmdAppendAttempts, c)
				}
				log.addAt(b, hour, wire.CmdStopJob, wire.StopJob{Job: "last"})
				stop := follow(b, l, log)
				poll.Until(b, "all is recorded", func() bool {
					lines := readAll(b, l, audit.Query{From: l.Head().Seq})
					return len(lines) > 0 && lines[len(lines)-1].On == "last"
				})
				stop()
				bytes := int64(0)
				for _, path := range filesOf(b, dir) {
					info, err := os.Stat(path)
					if err != nil {
						b.Fatal(err)
					}
					bytes += info.Size()
				}
				b.ReportMetric(float64(24*bytes)/1e6, "MB/day")
			}
		})
	}
}
