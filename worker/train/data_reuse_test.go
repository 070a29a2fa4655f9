package train

import (
	"sync/atomic"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dkt/sequence"
	"cohort/worker/train/traintest"
)

func TestLoadCorpus_ReusesOnlyACorpusWithTheSameSettings(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		change    func(s *wire.TrainSettings)
		wantReuse bool
	}{
		"the same settings":       {change: func(*wire.TrainSettings) {}, wantReuse: true},
		"another size of model":   {change: func(s *wire.TrainSettings) { s.Model.Hidden++ }, wantReuse: true},
		"another window":          {change: func(s *wire.TrainSettings) { s.Window++ }},
		"another split":           {change: func(s *wire.TrainSettings) { s.Split.Seed++ }},
		"another training window": {change: func(s *wire.TrainSettings) { s.Split.TrainWindow++ }},
		"another kind of model":   {change: func(s *wire.TrainSettings) { s.Model = traintest.Settings().Model }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRound(t, 1, traintest.NewStudents(40))
			r.students.WithItems(t, r.blobs)
			var place atomic.Value
			env := r.env(0)
			env.Derived = func(string) *atomic.Value { return &place }
			s := traintest.ReKT()
			load := func() *Corpus {
				t.Helper()
				c, err := LoadCorpus(t.Context(), env, r.assignment(0, s).Stage.Inputs, s.Split, s.Window, s.Model)
				if err != nil {
					t.Fatal(err)
				}
				return c
			}
			first := load()
			train := first.Parts[sequence.Train]
			first.Parts[sequence.Train] = train.WithFirstAnswers() // must not reach the next task
			tc.change(&s)
			if got := load().Parts[sequence.Train] == train; got != tc.wantReuse {
				t.Errorf("reused = %t, want %t", got, tc.wantReuse)
			}
		})
	}
}

func TestCorpusClone_HasItsOwnLaterAnswers(t *testing.T) {
	t.Parallel()
	kept := &Corpus{}
	kept.timed = &timeSplit{past: kept}
	own := kept.clone()
	own.timed.untilCut = map[string]int{} // as in Corpus.After
	if kept.timed.untilCut != nil {
		t.Error("a task has changed the kept corpus")
	}
	if own.timed.past != own {
		t.Error("the copy's time split refers to another corpus")
	}
}
