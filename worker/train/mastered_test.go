package train

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/big"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dkt/checkpoint"
	"cohort/dkt/simulate"
	"cohort/worker/train/traintest"
)

// simulateLearners returns students with the true chances of their answers, by student.
func simulateLearners(t *testing.T, c simulate.Config) (s *traintest.Students, chances map[string][]float64) {
	t.Helper()
	s, chances = &traintest.Students{Skills: c.Skills, Items: []string{""}}, map[string][]float64{}
	items := map[int]int32{}
	_, err := simulate.Week(c, simulate.Drift{}, 0, func(a simulate.Answer) error {
		if a.Student == len(s.List) {
			s.List = append(s.List, dataplane.History{Student: fmt.Sprintf("%032x", a.Student)})
		}
		if _, known := items[a.Problem]; !known {
			items[a.Problem] = int32(len(s.Items))
			s.Items = append(s.Items, fmt.Sprint("problem ", a.Problem))
		}
		h, right := &s.List[a.Student], uint8(0)
		if a.Correct {
			right = 1
		}
		h.Skill, h.Correct, h.Item = append(h.Skill, int32(a.Skill)), append(h.Correct, right), append(h.Item, items[a.Problem])
		h.Answered = append(h.Answered, 1_700_000_000_000+a.At)
		chances[h.Student] = append(chances[h.Student], a.P)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return s, chances
}

// Held-out learners who are said to have mastered a skill keep the promise, by their true chances.
func TestAPromiseOfMasteryIsKept(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("trains on 1,500 students: make test-all runs it")
	}
	students, chances := simulateLearners(t, simulate.Config{Students: 1500, Skills: 8, Answers: 50, Seed: 3})
	r := newRound(t, 1, students)
	names, err := json.Marshal(students.Items)
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := r.blobs.Put(t.Context(), bytes.NewReader(names)); err != nil {
		t.Fatal(err)
	}
	s := traintest.ReKT()
	s.Window, s.Split, s.Mastered.Right = 200, wire.Split{Test: 0.4, Valid: 0.3, Seed: 1}, 0.85
	s.Train.Schedule, s.Train.Epochs, s.Train.Batch, s.Train.LR, s.Train.Kernels = "falling", 6, 0, 0, "auto"
	env, a := r.env(0), r.assignment(0, s)
	result, err := Train(t.Context(), env, a)
	if err != nil {
		t.Fatal(err)
	}
	p, m, err := checkpoint.LoadWeights(t.Context(), r.blobs, result.Outputs["weights"])
	if err != nil {
		t.Fatal(err)
	}
	c, err := LoadCorpus(t.Context(), env, a.Stage.Inputs, s.Split, s.Window, s.Model)
	if err != nil {
		t.Fatal(err)
	}
	slices.Reverse(c.validated)
	again, err := promiseMastery(p, "", 3, c, c, 0.85)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(*m.Mastered, again.MasteryPromise); d != "" {
		t.Errorf("the promise depends on threads or the order of students: %s", d)
	}

	var reported trained
	if err := json.Unmarshal(result.Result, &reported); err != nil || !cmp.Equal(reported.Mastered, again) || again.Students < 200 {
		t.Errorf("got the result %s, %v; want %+v", result.Result, err, again)
	}

	tracks, err := predictTracks(p, "", 1, c, c.Tested)
	if err != nil {
		t.Fatal(err)
	}
	portable, err := predictTracks(p, "portable", 3, c, c.Tested[:20])
	if err != nil {
		t.Fatal(err)
	}
	for k := range portable {
		if !slices.Equal(portable[k].p, tracks[k].p) {
			t.Errorf("the predictions for student %d depend on the kernels", k)
		}
	}
	rows, all := sumMastered(tracks, m.Mastered, 3)
	if wantRows, wantAll := sumTracks(tracks, m.Mastered); !slices.Equal(rows, wantRows) || all != wantAll {
		t.Errorf("three threads sum %v and %v, want %v and %v", rows, all, wantRows, wantAll)
	}
	chance := make([]float64, len(rows))
	for _, h := range tracks {
		h.masteredMoments(m.Mastered, func(row, answers int) {
			for k, left := row, nextAnswers; left > 0; k++ {
				if h.Skill[k] == h.Skill[row] {
					chance[wire.MasteryRow(answers)] += chances[h.Student][k] / nextAnswers
					left--
				}
			}
		})
	}
	for k, row := range rows {
		right := chance[k] / float64(row.moments)
		t.Logf("from %d answers on: %.3f right, of %d students", wire.MasteryRows()[k], right, row.students)
		if row.students >= 200 && right < m.Mastered.Right {
			t.Errorf("the promise of %g is broken from %d answers on: %.3f", m.Mastered.Right, wire.MasteryRows()[k], right)
		}
	}
}

func TestStudentsMustBearOutAPromise(t *testing.T) {
	t.Parallel()
	type students struct{ count, moments, right int64 } // moments and right next answers of each
	for name, c := range map[string]struct {
		all  []students
		want bool
	}{
		"enough":                {[]students{{100, 2, 6}}, true},
		"none":                  {nil, false},
		"too few":               {[]students{{19, 50, 150}}, false},
		"below the share":       {[]students{{5000, 1, 2}}, false},
		"above it by chance":    {[]students{{12, 1, 3}, {8, 1, 2}}, false},
		"above it beyond doubt": {[]students{{1200, 1, 3}, {800, 1, 2}}, true},
		// 3000 answers that were independent would do
		"each student is the same in all answers": {[]students{{20, 25, 75}, {20, 25, 55}}, false},
	} {
		var all clusters
		for _, s := range c.all {
			for range s.count {
				all.add(s.moments, s.right)
			}
		}
		all.add(0, 0)
		if got := all.bearOut(big.NewRat(85, 100)); got != c.want {
			t.Errorf("%s: %t: %+v", name, got, all)
		}
	}
}

// repeatedTracks returns 100 students with the same answers on one skill. p is P(correct) after each answer.
func repeatedTracks(answers string, p ...float32) []track {
	h := dataplane.History{Skill: make([]int32, len(answers))}
	for _, a := range []byte(answers) {
		h.Correct = append(h.Correct, a-'0')
	}
	return slices.Repeat([]track{{History: h, pauses: 1, p: p, next: countNextCorrect(h)}}, 100)
}

func TestFitPromise_FindsTheLowestThresholdThatHolds(t *testing.T) {
	t.Parallel()
	// Only the verdict after the third answer has three answers after it and can be a yes.
	third := func(p float32, next string) []track { return repeatedTracks("001"+next, 0, 0, p, 0, 0, 0) }
	for name, c := range map[string]struct {
		tracks []track
		want   []float64
	}{
		"a weak band ends the descent": {
			slices.Concat(third(.4, "111"), third(.55, "111"), third(.72, "110"), third(.78, "111"), third(.96, "111")), []float64{0, .75, 0, 0},
		},
		"no band keeps the promise": {third(.99, "101"), []float64{0, 0, 0, 0}},
		// P is high only after the first answer. The yes is kept through the correct answers, and wrong answers follow it.
		"a kept yes counts":               {repeatedTracks("1111000", .99, 0, 0, 0, 0, 0, 0), []float64{0, 0, 0, 0}},
		"a kept yes counts in later rows": {repeatedTracks("11111000", .99, 0, 0, 0, 0, 0, 0, 0), []float64{0, 0, 0, 0}},
		"a kept yes holds":                {repeatedTracks("11111111", .99, 0, 0, 0, 0, 0, 0, 0), []float64{.95, 0, 0, 0}},
	} {
		if d := cmp.Diff(c.want, fitPromise(c.tracks, 0.85, 2).From); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}
