package history

import (
	"math/bits"
	"slices"
	"testing"
	"time"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

func TestWithout_RecordsEveryOmittedAttempt(t *testing.T) {
	t.Parallel()
	answers := make([]attempts.Answer, 6)
	byKey := map[string][]uint64{}
	for _, omitted := range [][]uint64{nil, {1}, {4}, {1, 4}, {1, 2, 4}, {1, 3, 4}} {
		joined := new(Joined).Without(omitted)
		if other, isTaken := byKey[joined.Key]; isTaken {
			t.Errorf("omitting %v and %v gives the same key %q", other, omitted, joined.Key)
		}
		byKey[joined.Key] = omitted
		for place := range uint64(len(answers)) {
			if got, want := joined.IsOmitted(place), slices.Contains(omitted, place); got != want {
				t.Errorf("without %v: got IsOmitted(%d) = %t, want %t", omitted, place, got, want)
			}
		}
	}
}

func TestWithout_ShiftsLaterAnswers(t *testing.T) {
	t.Parallel()
	const exported, total = 3, 6
	log := openTestLog(t, wire.FeatureLevel)
	for k := exported; k < total; k++ {
		a, _ := numberedAnswer(2 * k)
		log.add(a)
	}
	recorded, err := log.HistoryOf(t.Context(), nil, "ann")
	log.check(err)
	whole, err := newPast(numberedEvents(exported), lake.Combine, time.UTC).join(recorded)
	log.check(err)
	all, err := whole.Answers(recorded, 0, total)
	log.check(err)

	for subset := range uint(1 << total) {
		var omitted []uint64
		var want []attempts.Answer
		for k, a := range all {
			if subset&(1<<k) == 0 {
				omitted = append(omitted, uint64(k))
			} else {
				want = append(want, a)
			}
		}
		joined := whole.Without(omitted)
		fromData := uint64(bits.OnesCount(subset % (1 << exported)))
		for from := range uint64(len(want)) {
			got, err := joined.Answers(recorded, from, joined.PositionOf(recorded.End))
			log.check(err)
			place, isAttempt := joined.AttemptAt(from)
			isPlaced := isAttempt == (from >= fromData) && (!isAttempt || all[exported+place] == want[from])
			if !slices.Equal(got, want[from:]) || joined.FromData() != fromData || !isPlaced {
				t.Fatalf("without %v, from %d: got %+v, place %d and %d exported; want %+v", omitted, from, got, place, joined.FromData(), want[from:])
			}
		}
	}
}
