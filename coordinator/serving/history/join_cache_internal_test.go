package history

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/support/seedtest"
)

// numberedAnswer returns an attempt of "ann" and its exported copy. Consecutive numbers are four minutes apart.
func numberedAnswer(k int) (wire.Attempt, dataplane.Event) {
	at := 1_780_000_000_000_000 + int64(k)*240e6
	id := fmt.Sprint(k)
	return wire.Attempt{Student: "ann", ID: id, Skill: "s", Time: at}, dataplane.Event{Student: "ann", ID: id, Skill: "s", Time: at}
}

func numberedEvents(count int) []dataplane.Event {
	events := make([]dataplane.Event, count)
	for k := range events {
		_, events[k] = numberedAnswer(k)
	}
	return events
}

// joinThrough returns the key and the answers of the history of "ann" up to a Seq.
func (l *testLog) joinThrough(s *Store, seq int) (string, []attempts.Answer) {
	l.t.Helper()
	recorded, err := l.HistoryThrough(l.t.Context(), nil, "ann", uint64(seq))
	l.check(err)
	joined, err := s.Join(l.t.Context(), "m", 1, recorded)
	l.check(err)
	answers, err := joined.Answers(recorded, 0, joined.PositionOf(recorded.End))
	l.check(err)
	return joined.Key, answers
}

func TestJoin_DoesNotDependOnCache(t *testing.T) {
	t.Parallel()
	draw := rand.New(rand.NewPCG(seedtest.Seed(t), 1))
	f := newFixture(t)
	f.deploy(0, numberedEvents(30)...)
	log := openTestLog(t, wire.FeatureLevel)
	for k := range 80 {
		a, _ := numberedAnswer(20 + k)
		switch {
		case k%20 == 19:
			a.ID = fmt.Sprint(k / 20) // moves an exported answer to the end
		case draw.IntN(15) == 0:
			a.Time -= draw.Int64N(50) * 240e6
		case draw.IntN(3) == 0:
			a.ID += " matches by time"
		}
		log.add(a)
		for _, seq := range []int{k + 1, max(1, k-draw.IntN(8))} {
			key, got := log.joinThrough(f.Store, seq)
			wantKey, want := log.joinThrough(New(f.Config), seq)
			if key != wantKey || !slices.Equal(got, want) {
				t.Fatalf("through %d of %d: got %q %+v, want %q %+v", seq, k+1, key, got, wantKey, want)
			}
		}
	}
}

func TestJoin_DoesNotKeepOrRereadExportedCopies(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.deploy(0, numberedEvents(300)...)
	log := openTestLog(t, wire.FeatureLevel)
	for k := range 320 {
		a, _ := numberedAnswer(k)
		log.add(a)
	}
	log.joinThrough(f.Store, 310)
	f.students = New(f.Config).students
	log.joinThrough(f.Store, 320)
	log.joinThrough(f.Store, 305)
	reads, _ := f.students.Size()
	if _, bytes := f.joins.Size(); reads > 0 || bytes > 300*8 {
		t.Errorf("got %d reads of the export and a join of %d bytes, want none and at most 8 bytes per answer", reads, bytes)
	}
}

func TestJoin_KeepsKeyIfNewDataOnlyRepeatsAttempts(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	log := openTestLog(t, wire.FeatureLevel)
	for k := range 10 {
		a, _ := numberedAnswer(20 + k)
		log.add(a)
	}
	edited := numberedEvents(30)
	edited[3].Correct = true
	var keys []string
	for _, events := range [][]dataplane.Event{numberedEvents(25), numberedEvents(30), edited} {
		f.deploy(0, events...)
		key, _ := log.joinThrough(f.Store, 10)
		keys = append(keys, key)
	}
	if keys[0] != keys[1] || keys[1] == keys[2] {
		t.Errorf("got the keys %q, want a change only after the edit", keys)
	}
}
