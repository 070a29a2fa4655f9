package loss_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/worker/loss"
)

// Times of the log, in microseconds.
const (
	logDay   = int64(24 * time.Hour / time.Microsecond)
	logStart = 19_700 * logDay
	logEnd   = logStart + 20*logDay
)

// newLog returns 40 answers of each of three students, two per day.
func newLog() (events []dataplane.Event) {
	r := rand.New(rand.NewPCG(7, 1))
	for s := range 3 {
		for k := range int64(40) {
			item := r.IntN(20)
			events = append(events, dataplane.Event{
				Student: fmt.Sprintf("%032x", s), Time: logStart + (k+1)*logDay/2,
				Item: fmt.Sprint("item", item), Skill: fmt.Sprint("skill", item/5), Correct: r.IntN(2) == 0,
			})
		}
	}
	return events
}

func storeLog(t *testing.T, b lake.Blobs, events []dataplane.Event) string {
	t.Helper()
	all := lake.NewEvents()
	for _, e := range events {
		if err := all.Add(e); err != nil {
			t.Fatal(err)
		}
	}
	_, id, err := lake.WriteDataset(t.Context(), b, all, "mask")
	if err != nil {
		t.Fatal(err)
	}
	return id
}

func openLogs(t *testing.T, b lake.Blobs, old, updated []dataplane.Event) loss.Datasets {
	t.Helper()
	d, err := loss.Open(t.Context(), b, storeLog(t, b, old), storeLog(t, b, updated))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// countAll counts the parts that have a cost.
func countAll(t *testing.T, c loss.Counter, d loss.Datasets) loss.Count {
	t.Helper()
	var counts []loss.Count
	for k, cost := range d.Costs() {
		if cost == 0 {
			continue
		}
		count, err := c.CountPart(t.Context(), d, k)
		if err != nil {
			t.Fatal(err)
		}
		counts = append(counts, count)
	}
	return loss.Sum(counts)
}

// erasedID is the masked ID of the only erased student.
type erasedID string

func (erasedID) Has(string) bool { return false }

func (id erasedID) FindMasked(_, masked string) string {
	if masked == string(id) {
		return "record"
	}
	return ""
}

func TestCounter_CountsOnlyMissingAnswers(t *testing.T) {
	t.Parallel()
	type events = []dataplane.Event
	for name, c := range map[string]struct {
		change func(events) events // of three students with 40 answers each; the first student is erased
		want   wire.LostHistory
	}{
		"an erasure":        {func(all events) events { return all[40:] }, wire.LostHistory{}},
		"a missing student": {func(all events) events { return all[:80] }, wire.LostHistory{Students: 1, Answers: 40}},
		"an earlier end":    {func(all events) events { return all[:115] }, wire.LostHistory{Students: 1, Answers: 5}},
		"a moving range": {func(all events) events {
			all[40].Time = logEnd + logDay
			return all
		}, wire.LostHistory{Students: 1, Answers: 1}},
		"a correction": {func(all events) events {
			all[50].Correct = !all[50].Correct
			return all
		}, wire.LostHistory{}},
		"other times": {func(all events) events {
			for k := range all {
				all[k].Time += logDay
			}
			return all
		}, wire.LostHistory{}},
	} {
		blobs := lake.NewMemory()
		erased := func(context.Context) (dataplane.Forgotten, error) { return erasedID(fmt.Sprintf("%032x", 0)), nil }
		counter := loss.Counter{Blobs: blobs, Erased: erased}
		got := countAll(t, counter, openLogs(t, blobs, newLog(), c.change(newLog())))
		if want := (loss.Count{Lost: c.want}); got != want {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

func TestCounter_SkipsIgnoredEvents(t *testing.T) {
	t.Parallel()
	blobs := lake.NewMemory()
	counter := loss.Counter{Blobs: blobs, Ignores: func(e *dataplane.Event) bool { return e.Time > logEnd-logDay }}
	got := countAll(t, counter, openLogs(t, blobs, newLog(), newLog()[:115]))
	if want := (loss.Count{Lost: wire.LostHistory{Students: 1, Answers: 3}}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestCounter_ReportsAMissingPart(t *testing.T) {
	t.Parallel()
	datasets := openLogs(t, lake.NewMemory(), newLog(), newLog()[:115])
	if got := countAll(t, loss.Counter{Blobs: lake.NewMemory()}, datasets); !got.IsGone {
		t.Errorf("got %+v, want IsGone", got)
	}
}

func TestAccumulator_IgnoresMovedAnswers(t *testing.T) {
	moves := func() (lake.Moves, error) { return lake.Moves{From: map[string][]string{"a": {"moved"}}}, nil }
	a := loss.Counter{Corrected: moves}.NewAccumulator("mask")
	before := []dataplane.Event{{Student: "a", ID: "moved", Time: 1}, {Student: "a", ID: "lost", Time: 2}}
	if err := a.AddStudent(t.Context(), before, nil); err != nil {
		t.Fatal(err)
	}
	if got := a.Lost.Answers; got != 1 {
		t.Errorf("lost answers = %d, want 1", got)
	}
}
