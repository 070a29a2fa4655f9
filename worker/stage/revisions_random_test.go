package stage

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/dataplane/support/seedtest"
	"cohort/dataplane/support/tiertest"
)

// expectedRecords is the reference implementation. It returns one record for each event of the dataset.
func expectedRecords(log []record) []record {
	newest := map[[4]string]record{}
	for _, r := range log { // of equal revisions, the last record wins
		isNewest := true
		for _, other := range log {
			if other.Student == r.Student && other.ID == r.ID && other.Item == r.Item {
				r.Time = min(r.Time, other.Time)
				isNewest = isNewest && other.Updated <= r.Updated
			}
		}
		if isNewest {
			newest[[4]string{r.Student, r.ID, r.Item, r.Skill}] = r
		}
	}
	return withoutMoved(slices.Collect(maps.Values(newest)))
}

func withoutMoved(all []record) (kept []record) {
	soleOwners := map[string]bool{}
	for _, r := range all {
		rivals := slices.DeleteFunc(slices.Clone(all), func(o record) bool { return o.ID != r.ID || o.Student == r.Student })
		if slices.ContainsFunc(rivals, func(o record) bool { return o.Item != r.Item || o.Time != r.Time }) {
			return all
		}
		if len(rivals) == 0 {
			soleOwners[r.Student] = true
		}
		if !slices.ContainsFunc(rivals, func(o record) bool { return o.Updated > r.Updated }) {
			kept = append(kept, r)
		}
	}
	if len(soleOwners) < 2 {
		return all
	}
	return kept
}

// drawRevisedLog returns answers with revisions, resends and several skills, in random order.
func drawRevisedLog(chance *rand.Rand) (log []record) {
	name := func(prefix string, n int) string { return fmt.Sprint(prefix, chance.IntN(n)) }
	countsAttempts := chance.IntN(4) == 0
	changesTimes := chance.IntN(3) == 0
	attempts := map[string]int{}
	for k := range 25 {
		r := record{Student: name("u", 5), ID: fmt.Sprint("a", k), Item: name("p", 2), Time: termStart + chance.Int64N(4)}
		attempts[r.Student]++
		if countsAttempts {
			r.ID = fmt.Sprint(attempts[r.Student])
		}
		for range 1 + chance.IntN(3) {
			r.Updated = chance.Int64N(5)
			r.Correct = chance.IntN(2) == 0
			for range 1 + chance.IntN(2) {
				r.Skill = name("s", 12)
				log = append(log, slices.Repeat([]record{r}, 1+chance.IntN(4)/3)...)
			}
			if changesTimes {
				r.Time += chance.Int64N(2)
			}
			if chance.IntN(6) == 0 {
				r.Student = name("u", 7)
			}
		}
	}
	chance.Shuffle(len(log), func(a, b int) { log[a], log[b] = log[b], log[a] })
	return log
}

func TestRevisions_EqualReferenceForAnySourceAndIncrements(t *testing.T) {
	t.Parallel()
	seed := seedtest.Seed(t)
	for n := range tiertest.Pick[uint64](6, 200) {
		t.Run(fmt.Sprint("log ", n), func(t *testing.T) {
			chance := rand.New(rand.NewPCG(seed, n))
			log := drawRevisedLog(chance)
			plain := newRevisedSeries(t, "lake", "")
			want, err := plain.readFile(stagekind.Import, expectedRecords(log))
			plain.mustSucceed(err)

			got := map[string]string{
				"lake":  newRevisedSeries(t, "lake", "updated").sendInIncrements(chance, log),
				"topic": newRevisedSeries(t, "kafka", "$timestamp").sendInIncrements(chance, log),
			}
			for _, kind := range []stagekind.Kind{stagekind.Import, stagekind.Extract} {
				r, err := newRevisedSeries(t, "lake", "updated").readFile(kind, log)
				plain.mustSucceed(err)
				got[string(kind)] = r.Outputs["dataset"]
			}
			for source, id := range got {
				if id != want.Outputs["dataset"] {
					t.Errorf("%s: dataset = %s, want %s as for a file of only the newest records", source, id, want.Outputs["dataset"])
				}
			}
		})
	}
}

// sendInIncrements compares each increment's dataset with the reference, and returns the last dataset. A topic's records expire once
// they have been read.
func (p *revisedSeries) sendInIncrements(chance *rand.Rand, log []record) (dataset string) {
	p.t.Helper()
	for p.sent < len(log) {
		end := min(p.sent+1+chance.IntN(len(log)/2), len(log))
		p.send(log[p.sent:end])
		r := p.extract()
		p.expectEvents(r, expectedRecords(log[:end]))
		dataset = r.Outputs["dataset"]
		if p.broker != nil {
			p.broker.Retain(p.t, "a", 0, int64(end))
		}
	}
	return dataset
}
