package main

import (
	"errors"
	"io"
	"reflect"
	"testing"
	"time"
)

func TestYearLog_GivesEachStudentOrderedAnswers(t *testing.T) {
	now := time.Now()
	l := newYearLog(3, 2, now)
	counts := map[string]int{}
	latest := map[string]int64{}
	ids := map[string]bool{}
	for segment := range l.segments() {
		if segment[0].Seq%segmentLength != 1 || len(segment) > segmentLength {
			t.Fatalf("got a segment of %d attempts at %d, want aligned segments of at most %d", len(segment), segment[0].Seq, segmentLength)
		}
		for _, a := range segment {
			ids[a.ID] = true
			if a.Seq != uint64(len(ids)) || a.Time <= latest[a.Student] || a.Time > now.UnixMicro() {
				t.Fatalf("got %+v, want position %d, a new ID and a past time after %d", a, len(ids), latest[a.Student])
			}
			counts[a.Student]++
			latest[a.Student] = a.Time
		}
	}
	for _, s := range l.newRoster().all {
		if counts[s.id] != s.restored {
			t.Errorf("student %d has %d answers, want %d", s.number, counts[s.id], s.restored)
		}
	}
}

func TestSumTurns_ChargesARareCostToItsRound(t *testing.T) {
	usual := sample{requests: 10, cpu: [2]float64{1, 2}, memory: [2]int64{5, 6}}
	rare := sample{requests: 5, cpu: [2]float64{7, 2}, memory: [2]int64{9, 1}}
	results := yearResults{rowYear: {rare, usual, usual, usual}, rowFirst: {usual, rare}}
	results.sumTurns(2)
	want := []sample{
		{requests: 15, cpu: [2]float64{8, 4}, memory: [2]int64{9, 6}},
		{requests: 20, cpu: [2]float64{2, 4}, memory: [2]int64{5, 6}},
	}
	if !reflect.DeepEqual(results[rowYear], want) || len(results[rowFirst]) != 2 {
		t.Errorf("got %+v, want the loops %+v and two unchanged rounds of first requests", results, want)
	}
}

func TestYearTable_EnforcesLimits(t *testing.T) {
	costing := func(seconds float64) sample { return sample{requests: 1, cpu: [2]float64{seconds / 2, seconds / 2}} }
	burst := func(status int, mebibytes int64) sample {
		return sample{requests: 1, memory: [2]int64{mebibytes << 20}, responses: []burstResponse{{status: status}}}
	}
	for _, c := range []struct {
		row          string
		within, over sample
	}{
		{rowShort, costing(1.04), costing(1.06)},
		{rowYear, costing(1.5), costing(1.6)},
		{rowYear, costing(1), costing(0)},
		{rowLate, costing(1.5), costing(1.6)},
		{rowLong, costing(1.5), costing(1.6)},
		{rowFirst, costing(0.5), costing(0.6)},
		{rowBurst, burst(200, 1024), burst(200, 1025)},
		{rowBurst, burst(429, 1), burst(503, 1)},
		{rowBurst, burst(202, 1), burst(0, 1)},
	} {
		for want, s := range map[error]sample{nil: c.within, errLimit: c.over} {
			table := yearTable{before: yearResults{c.row: {costing(1)}}, after: yearResults{rowShort: {costing(1)}}}
			table.after[c.row] = []sample{s}
			if err := table.report(io.Discard); !errors.Is(err, want) {
				t.Errorf("%s with %+v: got %v, want %v", c.row, s, err, want)
			}
		}
	}
}
