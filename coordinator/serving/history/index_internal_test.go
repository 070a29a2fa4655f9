package history

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/support/host"
	"cohort/dataplane/support/lru"
)

// fixture is a Store with one deployed version.
type fixture struct {
	*Store
	tb        testing.TB
	blobs     *counted
	version   *wire.ModelVersion
	withdrawn string
}

func check(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

func newFixture(tb testing.TB) *fixture {
	tb.Helper()
	f := &fixture{tb: tb, blobs: &counted{Blobs: lake.NewMemory()}}
	f.Store = New(Config{
		MaskKey: []byte("key"), Blobs: f.blobs, Logger: slog.New(slog.DiscardHandler), Dir: tb.TempDir(),
		Version:     func(string, int) (*wire.ModelVersion, bool) { return f.version, true },
		Deployed:    func() []*wire.ModelVersion { return []*wire.ModelVersion{f.version} },
		IsWithdrawn: func(hash string) bool { return hash == f.withdrawn },
	})
	tb.Cleanup(func() { f.indexes.keepOnly(nil) })
	return f
}

// deploy deploys a version whose training data has 20 answers for each of the students "0", "1" and so on.
func (f *fixture) deploy(students int, more ...dataplane.Event) *lake.Manifest {
	f.tb.Helper()
	m, events := mask.New(f.MaskKey), lake.NewEvents()
	for n := range students {
		masked := m.Mask(fmt.Sprint(n))
		for k := range 20 {
			check(f.tb, events.Add(dataplane.Event{
				Student: masked, Time: 1_777_600_000_000_000 + int64(n+k*k)*1e6, ID: fmt.Sprint(n, "-", k),
				Item: fmt.Sprint("item ", (n*7+k*131)%5000), Skill: fmt.Sprint("skill ", (n+k)%100), Correct: (n+k)%3 > 0, Elapsed: int64(k * 700),
				Options: uint8(k * 51), FirstTry: k%4 == 1,
			}))
		}
	}
	for _, e := range more {
		e.Student = m.Mask(e.Student)
		check(f.tb, events.Add(e))
	}
	data, id, err := lake.WriteDataset(f.tb.Context(), f.blobs, events, m.Fingerprint())
	check(f.tb, err)
	text, err := json.Marshal(wire.ModelManifest{Dataset: id, MultiSkill: lake.Combine})
	check(f.tb, err)
	f.version = &wire.ModelVersion{}
	f.version.Manifest, err = lake.Write(f.tb.Context(), f.blobs, text)
	check(f.tb, err)
	return data
}

// indexAll indexes all missing parts, and returns the number of parts that it tried.
func (f *fixture) indexAll() (parts int) {
	for failed := (failures{}); f.indexNextPart(f.tb.Context(), failed); {
		parts++
	}
	return parts
}

func (f *fixture) partOf(data *lake.Manifest, student string) string {
	return data.Parts[dataplane.StudentShard(mask.New(f.MaskKey).Mask(student), dataplane.Parts)].Hash
}

func (f *fixture) wantAnswers(student string, want int) {
	f.tb.Helper()
	p, err := f.Join(f.tb.Context(), "m", 1, attempts.NoAnswers(student))
	check(f.tb, err)
	if len(p.head) != want {
		f.tb.Errorf("student %s has %d answers, want %d", student, len(p.head), want)
	}
}

func TestIndex_ReturnsSameAnswersAsScan(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	data := f.deploy(1500,
		dataplane.Event{Student: "7", Time: -5, Order: math.MinInt64, Rank: 3, Skill: "é", Together: "quiz"},
		dataplane.Event{Student: "7", Time: -5, Order: 4, Skill: "b", ID: strings.Repeat("x", 200), Elapsed: dataplane.MaxElapsed},
	)
	f.indexAll()
	for k, part := range data.Parts {
		want, x := map[string][]dataplane.Event{}, f.indexes.get(part.Hash)
		check(t, data.ReadPart(t.Context(), f.blobs, k, func(e dataplane.Event) error {
			want[e.Student], want[e.Student+"0"] = append(want[e.Student], e), nil
			return nil
		}))
		if want["0"], want["g"] = nil, nil; len(x.blocks) < 2 {
			t.Fatalf("part %d has %d blocks, want several", k, len(x.blocks))
		}
		for student, events := range want {
			got, err := x.find(student)
			check(t, err)
			if !slices.Equal(got, events) {
				t.Fatalf("student %s (-scan +index):\n%s", student, cmp.Diff(events, got))
			}
		}
	}
}

func TestJoin_DoesNotScanIndexedDataset(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.blobs.hash = f.partOf(f.deploy(50), "7")
		ctx, cancel := context.WithCancel(t.Context())
		go f.MaintainIndexes(ctx)
		synctest.Wait()
		f.wantAnswers("7", 20)
		f.wantAnswers("unknown", 0)
		if n := f.blobs.read.Load(); n != 1 {
			t.Errorf("the part was read %d times, want once for its index", n)
		}
		cancel()
		synctest.Wait()
		if n := f.indexes.len(); n != 0 {
			t.Errorf("%d indexes are still open", n)
		}
	})
}

func TestIndex_LeavesNothingReadableOnDisk(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	part := f.partOf(f.deploy(50), "7")
	f.indexAll()
	content, err := io.ReadAll(io.NewSectionReader(f.indexes.get(part).file, 0, math.MaxInt32))
	check(t, err)
	if len(content) == 0 || bytes.Contains(content, []byte("skill")) || bytes.Contains(content, []byte(mask.New(f.MaskKey).Mask("7"))) {
		t.Errorf("the file is not encrypted: %q", content)
	}
	if files, err := os.ReadDir(f.Dir); len(files) > 0 || err != nil {
		t.Errorf("the directory has %v, %v; want no files", files, err)
	}
}

func TestDropUnusedIndexes_DropsOnlyErasedAndWrittenOffParts(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	part := f.partOf(f.deploy(201), "200")
	f.indexAll()
	old := f.indexes.get(part)
	data := f.deploy(200)
	check(t, f.DropUnusedIndexes(t.Context()))
	if _, err := old.find(mask.New(f.MaskKey).Mask("200")); !errors.Is(err, os.ErrClosed) {
		t.Errorf("the index with the erased student returns %v, want %v", err, os.ErrClosed)
	}
	if n := f.indexAll(); n != 1 {
		t.Errorf("%d parts were indexed again, want 1", n)
	}
	f.wantAnswers("200", 0)
	f.withdrawn = data.Parts[0].Hash
	check(t, f.DropUnusedIndexes(t.Context()))
	if f.indexAll(); f.indexes.get(f.withdrawn) != nil {
		t.Error("a written-off part has an index")
	}
}

func TestJoin_ScansIfIndexIsCorrupt(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	part := f.partOf(f.deploy(50), "7")
	f.indexAll()
	_, err := f.indexes.get(part).file.WriteAt([]byte("corrupt"), 40)
	check(t, err)
	f.wantAnswers("7", 20)
	if n := f.indexAll(); n != 1 {
		t.Errorf("%d parts were indexed again, want 1", n)
	}
}

func TestJoin_ScansIfIndexCannotBeWritten(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.deploy(50)
	f.Dir = filepath.Join(f.Dir, "file")
	check(t, os.WriteFile(f.Dir, nil, 0o600))
	if f.indexAll(); f.indexes.len() != 0 {
		t.Fatal("an index was written without a directory")
	}
	f.wantAnswers("7", 20)
}

// BenchmarkColdRead measures the lookup of an uncached student in datasets of 1 million and 10 million answers.
func BenchmarkColdRead(b *testing.B) {
	for _, students := range []int{50_000, 500_000} {
		b.Run(fmt.Sprint("students=", students), func(b *testing.B) {
			f := newFixture(b)
			f.deploy(students)
			read := func(b *testing.B) {
				f.students = lru.New(0, func(studentKey, *Past) int64 { return 1 })
				f.joins = lru.New(0, func(joinKey, cachedJoin) int64 { return 1 })
				runtime.GC()
				began, n := host.CPUTime(), 0
				for ; b.Loop(); n++ {
					f.wantAnswers(fmt.Sprint(n*7919%students), 20)
				}
				b.ReportMetric(float64((host.CPUTime()-began).Microseconds())/float64(n), "cpu-µs/op")
			}
			b.Run("scan", read)
			began := host.CPUTime()
			f.indexAll()
			building, size := host.CPUTime()-began, int64(0)
			for _, x := range f.indexes.byPart {
				last := x.blocks[len(x.blocks)-1]
				size += last.offset + last.size
			}
			b.Run("index", func(b *testing.B) {
				read(b)
				b.ReportMetric(building.Seconds(), "build-cpu-s")
				b.ReportMetric(float64(size)/float64(20*students), "disk-B/answer")
			})
		})
	}
}
