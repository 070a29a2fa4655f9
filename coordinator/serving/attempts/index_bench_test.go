//go:build unix

package attempts

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/dataplane/atrest"
	"cohort/dataplane/atrest/atresttest"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/host"
)

// cpuTime returns the CPU time that the process spends during f.
func cpuTime(f func()) time.Duration {
	before := host.CPUTime()
	f()
	return host.CPUTime() - before
}

// BenchmarkIndex produces the figures in DESIGN.md. Run it with -benchtime 1x.
func BenchmarkIndex(b *testing.B) {
	for _, size := range []int{200_000, 1_000_000, 2_000_000, 10_000_000} {
		b.Run(fmt.Sprint(size, "/chunks"), func(b *testing.B) { measureIndex(b, size, nil) })
		b.Run(fmt.Sprint(size, "/encrypted"), func(b *testing.B) { measureIndex(b, size, atresttest.NewKeyring(b)) })
	}
}

// measureIndex builds an index with 20 attempts per student. It adds the last segments one by one, as a running cluster does.
func measureIndex(b *testing.B, size int, keys *atrest.Keyring) {
	b.Helper()
	const live, samples = 10 * segmentLength, 2000
	dir, r, students := b.TempDir(), rand.New(rand.NewPCG(1, 2)), size/20
	x, added := openFormat(b, dir, keys, testKey), 0
	report := func(spent time.Duration, count int, unit string) {
		b.ReportMetric(float64(spent.Microseconds())/float64(count), unit)
	}
	addUpTo := func(end, step int, unit string) {
		spent, count := time.Duration(0), end-added
		for added < end {
			batch := randomAttempts(r, uint64(added+1), min(step, end-added), students)
			spent += cpuTime(func() { check(b, x.add(batch)) })
			added += len(batch)
		}
		report(spent, count, unit)
	}
	repeat := func(count int, unit string, f func(student string) error) {
		report(cpuTime(func() {
			for range count {
				check(b, f(fmt.Sprint("student-", r.IntN(students))))
			}
		}), count, unit)
	}
	addUpTo(size-live, batchLength, "µs/built")
	addUpTo(size, segmentLength, "µs/sealed")
	info, err := os.Stat(filepath.Join(dir, indexName(keys != nil)))
	check(b, err)
	b.ReportMetric(float64(info.Size())/float64(size), "B/attempt")
	blobs := lake.NewMemory()
	segment, err := WriteSegment(b.Context(), blobs, randomAttempts(r, uint64(size), segmentLength, students))
	check(b, err)
	b.ReportMetric(float64(segment.Bytes)/segmentLength, "segment-B/attempt")
	repeat(samples, "µs/read", func(student string) error {
		end, _, err := x.last(student)
		check(b, err)
		return x.window(student, 0, end.count, func(*entry) {})
	})
	repeat(samples, "µs/page", func(student string) error {
		_, _, err := x.students(access.MaskStudent(testKey, student), 100)
		return err
	})
	repeat(1, "µs/erasure", func(student string) error { return x.forget(testKey, [][]byte{access.MaskStudent(testKey, student)}) })
}
