package main

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

func TestWorkload_ActivatesStudentsInConsecutiveGroups(t *testing.T) {
	const students, active = 700, 300
	w := newWorkload(students, active, time.Now())
	counts, ids, previous := map[string]int{}, map[string]bool{}, wire.Attempt{}
	for segment := range w.segments() {
		if segment[0].Seq%segmentLength != 1 {
			t.Fatalf("a segment starts at %d, want a multiple of %d plus 1", segment[0].Seq, segmentLength)
		}
		for _, a := range segment {
			if a.Seq != previous.Seq+1 || a.Time < previous.Time || ids[a.ID] || len(a.ID) != 36 {
				t.Fatalf("got %+v after %+v, want the next position, a later time and a new UUID", a, previous)
			}
			first := int(a.Seq-1) / (active * attemptsPerStudent) * active
			if a.Student < studentID(first) || a.Student >= studentID(first+active) {
				t.Fatalf("attempt %d belongs to %s, want one of the %d students from %s", a.Seq, a.Student, active, studentID(first))
			}
			counts[a.Student]++
			ids[a.ID], previous = true, a
		}
	}
	for k := range students {
		if got := counts[studentID(k)]; got != attemptsPerStudent {
			t.Fatalf("%s has %d attempts, want %d", studentID(k), got, attemptsPerStudent)
		}
	}
}

func TestStateText_CanBeRestored(t *testing.T) {
	segments := []wire.AttemptSegment{{First: 1, Last: 4, Hash: "a"}, {First: 5, Last: 6, Hash: "b"}}
	text, err := stateText(wire.FeatureLevel, segments)
	if err != nil {
		t.Fatal(err)
	}
	s := state.New()
	if err := s.Restore(bytes.NewReader(text)); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(segments, s.Read().AttemptSegments(0)); diff != "" || s.Read().AttemptLog().Sealed != 6 {
		t.Errorf("got the log %+v, want it sealed up to 6; segments (-want +got):\n%s", s.Read().AttemptLog(), diff)
	}
}

func TestReport_EnforcesLimits(t *testing.T) {
	small := costs{attempt: 1, coldRead: 1, page: 1, erase: 1, diskUsage: diskUsage{index: 80, segments: 50}}
	for name, c := range map[string]struct {
		change func(large *costs)
		want   error
	}{
		"at the limits":  {func(l *costs) { l.attempt, l.coldRead, l.page, l.erase = 1.5, 1.5, 1.5, 3 }, nil},
		"without limits": {func(l *costs) { l.rewrite, l.retrain, l.rebuild, l.encrypted = 1e3, 1e3, 1e3, 1e3 }, nil},
		"attempt":        {func(l *costs) { l.attempt = 1.6 }, errLimit},
		"cold read":      {func(l *costs) { l.coldRead = 1.6 }, errLimit},
		"page":           {func(l *costs) { l.page = 1.6 }, errLimit},
		"erasure":        {func(l *costs) { l.erase = 3.1 }, errLimit},
		"bytes":          {func(l *costs) { l.index++ }, errLimit},
		"not measured":   {func(l *costs) { l.erase = 0 }, errLimit},
	} {
		large := small
		c.change(&large)
		if err := report(io.Discard, options{}, small, large); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

func TestPhaseSeconds_ReadsOneCounter(t *testing.T) {
	const metrics = "# HELP a_total text\na_total{phase=\"datasets\"} 1.5e+01\na_total{node=\"c1\",phase=\"disk\"} 2\nba_total{phase=\"other\"} 3\n"
	if diff := cmp.Diff(map[string]float64{"datasets": 15, "disk": 2}, phaseSeconds(metrics, "a_total")); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestReportPairs_TakesTheMedianOfTheRatios(t *testing.T) {
	round := func(seconds float64) []float64 { return slices.Repeat([]float64{seconds}, len(comparedRows())) }
	var out strings.Builder
	if err := reportPairs(&out, [][]float64{round(1), round(2), round(4)}, [][]float64{round(.9), round(.4), round(2)}); err != nil {
		t.Fatal(err)
	}
	got := strings.Fields(strings.TrimPrefix(strings.Split(out.String(), "\n")[1], comparedRows()[0]))
	if diff := cmp.Diff([]string{"2000.000", "900.000", "0.50", "0.20", "to", "0.90"}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
