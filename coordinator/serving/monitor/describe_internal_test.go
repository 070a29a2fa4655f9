package monitor

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/student/itemreport"
	"cohort/dataplane/support/seedtest"
	"cohort/dkt/metric"
)

// circumstancesOf describes the last answer by reading all answers.
func circumstancesOf(answers []attempts.Answer) circumstances {
	last := answers[len(answers)-1]
	earlier := slices.IndexFunc(answers, func(a attempts.Answer) bool { return a.Time == last.Time })
	c := circumstances{earlierGroup: metric.EarlierGroup(earlier), pauseGroup: metric.FirstOnSkill, isOpening: earlier == 0}
	for _, a := range answers[:earlier] {
		c.isRepeat = c.isRepeat || a.Item == last.Item
		if a.Skill == last.Skill {
			c.pauseGroup = metric.PauseGroup(a.Time/1000, last.Time/1000-last.Elapsed)
		}
	}
	return c
}

// abilitiesOf returns the ability at each first answer to an item, by position, as training estimates it. Training sums
// the skills in another order.
func abilitiesOf(answers []attempts.Answer, trained *itemreport.Counts) map[uint64]float32 {
	var firsts []uint64
	for k, a := range answers {
		if !slices.ContainsFunc(answers[:k], func(b attempts.Answer) bool { return a.Item == b.Item }) {
			firsts = append(firsts, uint64(k))
		}
	}
	slices.SortStableFunc(firsts, func(a, b uint64) int { return cmp.Compare(answers[a].Skill, answers[b].Skill) })
	responses := make([]itemreport.Response, len(firsts))
	for k, position := range firsts {
		a := answers[position]
		responses[k] = itemreport.Response{Skill: int32(a.Skill[0]), Easiness: trained.Items[a.Item].Easiness, Correct: a.Correct}
	}
	new(itemreport.AbilityEstimator).Estimate(responses)
	abilities := map[uint64]float32{}
	for k, position := range firsts {
		abilities[position] = responses[k].Ability
	}
	return abilities
}

func TestDescribeEntries_ReadsOnlyNewAnswersForSameResult(t *testing.T) {
	t.Parallel()
	draw := rand.New(rand.NewPCG(seedtest.Seed(t), 1))
	trained := &itemreport.Counts{Items: map[string]*itemreport.Item{}}
	answers := make([]attempts.Answer, 300)
	now := int64(1_780_000_000_000_000)
	for k := range answers {
		now += []int64{0, 0, 60e6, 86_400e6}[draw.IntN(4)]
		a := &answers[k]
		a.Time = now
		a.Skill = fmt.Sprint(draw.IntN(9))
		a.Item = fmt.Sprint(k/2 + draw.IntN(4))
		a.Correct = draw.IntN(3) > 0
		a.Elapsed = draw.Int64N(50_000)
		trained.Items[a.Item] = &itemreport.Item{Easiness: float32(draw.NormFloat64())}
	}

	s := New(Config{})
	describe := func(begin, end uint64) (read uint64) {
		timeline := &attempts.Timeline{End: end, Positions: map[uint64]uint64{}}
		timeline.Answers = func(from, to uint64) ([]attempts.Answer, error) {
			read += to - from
			return answers[from:to], nil
		}
		var entries []entry
		for position := begin; position < end; position++ {
			timeline.Positions[position] = position
			entries = append(entries, entry{first: position, item: answers[position].Item})
		}
		reloaded := trainedCounts{Counts: new(*trained), hash: "counts"}
		if err := s.describeEntries(1, reloaded, timeline, entries); err != nil {
			t.Fatal(err)
		}
		abilities := abilitiesOf(answers[:end], trained)
		for _, e := range entries {
			want := circumstancesOf(answers[:e.first+1])
			ability, isFirst := abilities[e.first]
			if e.circumstances != want || e.rated.first != isFirst || math.Abs(float64(e.rated.ability-ability)) > 1e-6 {
				t.Fatalf("answer %d: got %+v and %+v, want %+v and the ability %v", e.first, e.circumstances, e.rated, want, ability)
			}
		}
		return read
	}
	for begin := uint64(0); begin < 300; begin += 5 {
		if read := describe(begin, begin+5); read > 6 {
			t.Fatalf("read %d answers to describe five, want at most six", read)
		}
	}
	describe(40, 50) // as for a correction or an erasure
	describe(200, 300)
}

func TestExperienceCache_HoldsYearOf3000StudentsIn2GiB(t *testing.T) {
	t.Parallel()
	answers := make([]attempts.Answer, 1800)
	for k := range answers {
		answers[k].Time = int64(k)
		answers[k].Skill = fmt.Sprint("skill-", k/9)
		answers[k].Item = fmt.Sprint(k)
	}
	s := New(Config{Memory: 2 << 30})
	timeline := &attempts.Timeline{End: 1800, Answers: func(from, to uint64) ([]attempts.Answer, error) { return answers[from:to], nil }}
	err := s.describeEntries(1, trainedCounts{Counts: &itemreport.Counts{}}, timeline, nil)
	if _, bytes := s.students.Size(); err != nil || 3500*bytes > s.Memory.Experience() {
		t.Errorf("got %d bytes for one student and the error %v, want room for 500 more than 3,000", bytes, err)
	}
}
