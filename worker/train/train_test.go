package train

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dkt"
	"cohort/dkt/metric"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/worker/collective"
	"cohort/worker/model"
	"cohort/worker/train/traintest"
)

func decode(t *testing.T, r wire.TaskResult) (out trainResult) {
	t.Helper()
	if err := json.Unmarshal(r.Result, &out); err != nil {
		t.Fatalf("result %s: %v", r.Result, err)
	}
	return out
}

// trainAlone trains with the settings s in a round of one member, and returns the round and the result.
func trainAlone(t *testing.T, s wire.TrainSettings) (*round, wire.TaskResult) {
	t.Helper()
	r := newRound(t, 1, traintest.NewStudents(80))
	results, errs := r.run(t.Context(), s)
	if errs[0] != nil {
		t.Fatal(errs[0])
	}
	return r, results[0]
}

func TestTrain_WeightsDoNotDependOnMemberCount(t *testing.T) {
	t.Parallel()
	_, result := trainAlone(t, traintest.Settings())
	want := decode(t, result)
	if want.Weights == "" || want.Epochs != 3 || want.BestEpoch < 1 || want.Rate <= 0 || want.Valid.AUC <= 0.5 || want.Skills != 5 || want.TrainAnswers <= want.ValidAnswers {
		t.Errorf("result %+v", want)
	}
	for _, members := range []int{2, 3, 5} {
		r := newRound(t, members, traintest.NewStudents(80))
		results, errs := r.run(t.Context(), traintest.Settings())
		for rank, err := range errs {
			if err != nil {
				t.Fatalf("member %d of %d: %v", rank, members, err)
			}
			if got := decode(t, results[rank]); got.Weights != want.Weights || got.Valid != want.Valid || results[rank].Outputs["weights"] != result.Outputs["weights"] {
				t.Errorf("member %d of %d: %+v, want %+v", rank, members, got, want)
			}
		}
	}
}

// A small job, with or without extra inputs, produces fixed hashes with any kernels and any number of members.
func TestTrain_SmallJobsMatchGoldenHashes(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		students      func() *traintest.Students
		weights, file string
	}{
		"plain": {
			func() *traintest.Students { return traintest.NewStudents(80) },
			"bbd24dde9e485d496cd181cf634dfa980d1d62ac2db0606c9054fb4a3d7e46d1", "e9cb83ee9e8d8099f348da7088323c217f030e5af28bbc2099195b0e9ac5ad41",
		},
		"inputs": {
			func() *traintest.Students { return traintest.NewStudents(80).WithInputs() },
			"1ec7ade68cabb736344c05f819019f6e92601fb9800c93ff66f753cf3540cbae", "0665e01a3dfab3d0432665ffa68b0f30ac1015ffa9cc8464b2599b67ece7ff9e",
		},
	} {
		for members := range 3 {
			r := newRound(t, members+1, c.students())
			s := traintest.Settings()
			if members == 0 {
				s = withPortableKernels(s)
			}
			results, errs := r.run(t.Context(), s)
			if err := errors.Join(errs...); err != nil {
				t.Fatal(err)
			}
			for rank, result := range results {
				if got, file := decode(t, result).Weights, result.Outputs["weights"]; got != c.weights || file != c.file {
					t.Errorf("%s, member %d of %d: weights %s in %s, want %s in %s", name, rank, members+1, got, file, c.weights, c.file)
				}
			}
		}
	}
}

func TestTrain_ResumesFromCheckpoint(t *testing.T) {
	t.Parallel()
	_, result := trainAlone(t, traintest.Settings())
	want := decode(t, result)

	first := newRound(t, 2, traintest.NewStudents(80))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	first.onSave = func(c wire.Checkpoint) { cancel() } // both members die in the middle of training
	if _, errs := first.run(ctx, withPortableKernels(traintest.Settings())); errors.Join(errs...) == nil {
		t.Log("the round ended before it could be broken")
	}
	if len(first.checkpoints) == 0 {
		t.Fatal("no checkpoint")
	}
	c := first.checkpoints[0]
	if c.Epoch < 1 || c.Epoch > 3 {
		t.Errorf("checkpoint %+v", c)
	}
	next := newRound(t, 3, traintest.NewStudents(80))
	next.blobs, next.Round.From = first.blobs, c.Hash
	results, errs := next.run(t.Context(), traintest.Settings())
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	if got := decode(t, results[1]); got.Weights != want.Weights || got.Epochs != want.Epochs {
		t.Errorf("after a restart %+v, want %+v", got, want)
	}
}

func TestTrain_SavesCheckpointAndReportsPeerWhenMemberIsLost(t *testing.T) {
	t.Parallel()
	r := newRound(t, 2, traintest.NewStudents(80))
	s := traintest.Settings()
	s.Train.Epochs = 100_000
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	r.onSave = func(wire.Checkpoint) { cancel() }
	done := make(chan error, 1)
	go func() {
		_, err := Train(ctx, r.env(1), r.assignment(1, s)) // member 1 leaves when the first checkpoint is made
		done <- err
	}()
	_, err := Train(t.Context(), r.env(0), r.assignment(0, s))
	if lost, ok := errors.AsType[*collective.PeerLostError](err); !ok || lost.Rank != 1 || CauseOf(err) != wire.CausePeer {
		t.Errorf("member 0: %v", err)
	}
	if err := <-done; !errors.Is(err, context.Canceled) {
		t.Errorf("member 1: %v", err)
	}
}

func TestTrain_DoesNotWaitForCheckpoints(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, traintest.NewStudents(80))
	s := traintest.Settings()
	s.Train.Epochs = 6
	release := make(chan struct{})
	env := r.env(0)
	env.Checkpoint = func(ctx context.Context, _ wire.Checkpoint) error {
		select {
		case <-release:
		case <-ctx.Done():
		}
		return ctx.Err()
	}
	result, err := Train(t.Context(), env, r.assignment(0, s))
	close(release)
	if err != nil || decode(t, result).Epochs != 6 {
		t.Errorf("%v", err)
	}
}

func TestTrain_ContinuesIfCheckpointsAreRejected(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, traintest.NewStudents(80))
	r.refuse = errors.New("old token")
	if _, errs := r.run(t.Context(), traintest.Settings()); errs[0] != nil {
		t.Error(errs[0])
	}
}

func TestTrain_ReportsProgress(t *testing.T) {
	t.Parallel()
	r, _ := trainAlone(t, traintest.Settings())
	seen := map[string]bool{}
	var last wire.Progress
	for _, p := range r.progress {
		seen[p.Message] = true
		if p.Message == "training" {
			if p.Done < last.Done || p.Epochs != 3 || p.Total <= 0 || p.Done > p.Total {
				t.Errorf("after %+v came %+v", last, p)
			}
			last = p
		}
	}
	for _, m := range []string{"loading shards", "training", "validating", "saving the weights"} {
		if !seen[m] {
			t.Errorf("nothing said about %q", m)
		}
	}
	if last.Done != last.Total || last.ValidAUC <= 0 || last.Loss <= 0 || last.Rate <= 0 {
		t.Errorf("the last report is %+v", last)
	}
}

func TestMonitor_ThroughputExcludesValidationTime(t *testing.T) {
	t.Parallel()
	now := time.Unix(1000, 0)
	r := newRound(t, 1, nil)
	w := newMonitor(r.env(0), nil, nil, dkt.Config{Epochs: 2})
	w.now = func() time.Time { return now }
	w.rateSince = now
	for epoch := 1; epoch <= 2; epoch++ {
		for step := 1; step <= 2; step++ {
			now = now.Add(time.Second)
			w.StepDone(dkt.StepReport{Epoch: epoch, Epochs: 2, Step: step, Steps: 2, Answers: 100}, nil)
		}
		now = now.Add(time.Minute) // validation takes a minute
		if err := w.EpochDone(dkt.EpochReport{Epoch: epoch}, &dkt.State{}); err != nil {
			t.Fatal(err)
		}
	}
	if got := w.rate(now); got != 100 {
		t.Errorf("%v answers a second, want 100", got)
	}
}

func TestTrain_RejectsInvalidJobWithFatalOneLineError(t *testing.T) {
	t.Parallel()
	allRight := func() *traintest.Students {
		s := traintest.NewStudents(80)
		for k := range s.List {
			for i := range s.List[k].Correct {
				s.List[k].Correct[i] = 1
			}
		}
		return s
	}
	for name, c := range map[string]struct {
		change   func(*wire.TrainSettings)
		students *traintest.Students
		want     string
	}{
		"cell":          {func(s *wire.TrainSettings) { s.Model.Cell = "gru" }, traintest.NewStudents(80), `model.cell "gru"`},
		"precision":     {func(s *wire.TrainSettings) { s.Train.Precision = "bf16" }, traintest.NewStudents(80), "train.precision bf16"},
		"batch":         {func(s *wire.TrainSettings) { s.Train.Batch = -1 }, traintest.NewStudents(80), "batch is -1"},
		"huge_step":     {func(s *wire.TrainSettings) { s.Train.Batch = 100_000 }, traintest.NewStudents(80), "use a smaller batch"},
		"no_valid":      {func(s *wire.TrainSettings) { s.Split.Valid = 0 }, traintest.NewStudents(80), "the valid part (valid: a fraction of 0"},
		"no_test":       {func(s *wire.TrainSettings) { s.Split.Test = 0 }, traintest.NewStudents(80), "the test part (test: a fraction of 0"},
		"no_train":      {func(s *wire.TrainSettings) { s.Split.Test = 0.8 }, traintest.NewStudents(80), "the train part (the remainder after test 0.8 and valid 0.2)"},
		"no_students":   {func(*wire.TrainSettings) {}, &traintest.Students{Skills: 1}, "0 of 0 students"},
		"short":         {func(*wire.TrainSettings) {}, &traintest.Students{Skills: 1, List: []dataplane.History{{Student: "a", Skill: []int32{0}, Correct: []uint8{1}}}}, "two or more answers"},
		"all_right":     {func(*wire.TrainSettings) {}, allRight(), "AUC is undefined"},
		"optimizer_bad": {func(s *wire.TrainSettings) { s.Train.LR = -1 }, traintest.NewStudents(80), "learning rate is -1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := traintest.Settings()
			c.change(&s)
			r := newRound(t, 1, c.students)
			_, errs := r.run(t.Context(), s)
			if errs[0] == nil || !strings.Contains(errs[0].Error(), c.want) || CauseOf(errs[0]) != wire.CauseFatal || strings.Contains(errs[0].Error(), "\n") {
				t.Errorf("%v (cause %q), want %q", errs[0], CauseOf(errs[0]), c.want)
			}
		})
	}
}

func TestTrain_EnvironmentErrorsAreRetryable(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(r *round, a *wire.Assignment){
		"no_round":      func(_ *round, a *wire.Assignment) { a.Round = nil },
		"no_shards":     func(r *round, _ *wire.Assignment) { r.students = nil },
		"no_member":     func(_ *round, a *wire.Assignment) { a.Task.ID = "job/train/9" },
		"no_checkpoint": func(_ *round, a *wire.Assignment) { a.Round.From = "feed" },
		"torn": func(r *round, a *wire.Assignment) {
			a.Round.From = "feed"
			r.blobs.Content = map[string][]byte{"feed": []byte("no checkpoint")}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRound(t, 1, traintest.NewStudents(80))
			a := r.assignment(0, traintest.Settings())
			change(r, &a)
			if _, err := Train(t.Context(), r.env(0), a); err == nil || CauseOf(err) != wire.CauseTask {
				t.Errorf("%v: cause %q", err, CauseOf(err))
			}
		})
	}
}

func TestTrain_RejectsCheckpointOfAnotherModel(t *testing.T) {
	t.Parallel()
	s := traintest.Settings()
	r := newRound(t, 1, traintest.NewStudents(80))
	c, err := configFrom(s, emptyCorpus(r.students.Skills))
	if err != nil {
		t.Fatal(err)
	}
	if r.Round.From, err = putState(t.Context(), r.env(0), dkt.NewState(c), ""); err != nil {
		t.Fatal(err)
	}
	s.Model.Hidden = 4
	if _, errs := r.run(t.Context(), s); CauseOf(errs[0]) != wire.CauseFatal {
		t.Error(errs[0])
	}
}

// emptyCorpus returns a corpus with the given number of skills and no sequences.
func emptyCorpus(skills int) *Corpus {
	return &Corpus{Skills: make([]string, skills), Parts: [3]*sequence.Set{{}, {}, {}}}
}

func TestConfigFrom_ConvertsJobSettings(t *testing.T) {
	t.Parallel()
	s := traintest.Settings()
	s.Train.Optimizer, s.Train.WeightDecay, s.Train.Accumulate = "adamw", 0.1, 0
	s.Train.Schedule, s.Train.MinLR, s.Train.CycleMult = "cosine", 0.001, 2
	data := emptyCorpus(9)
	c, err := configFrom(s, data)
	if err != nil || c.Decay != 0.1 || c.Accumulate != 1 || !c.Rate.Cosine || c.Rate.Cycle != 3 || c.Rate.Mult != 2 || c.Rate.Min != 0.001 || c.Shape.Skills != 9 {
		t.Errorf("%+v, %v", c, err)
	}
	s.Train.Optimizer = "adam"
	if c, err = configFrom(s, data); err != nil || c.Decay != 0 {
		t.Errorf("adam with decay %v, %v", c.Decay, err)
	}
}

func TestCauseOf_ClassifiesErrors(t *testing.T) {
	t.Parallel()
	for want, errs := range map[wire.Cause][]error{
		wire.CauseNone:  {nil},
		wire.CausePeer:  {&collective.PeerLostError{}},
		wire.CauseFatal: {&dataplane.InputError{}, &model.InputError{}, &kernels.NonFiniteError{}, dkt.ErrNoTrain, metric.ErrOneClass, collective.ErrDiverged},
		wire.CauseTask:  {errors.New("out of luck")},
	} {
		for _, err := range errs {
			wrapped := err
			if err != nil {
				wrapped = fmt.Errorf("wrapped: %w", err)
			}
			if got := CauseOf(wrapped); got != want {
				t.Errorf("%T: cause %q, want %q", err, got, want)
			}
		}
	}
}

// At the end of training, the members compare their weights.
func TestAgreeOnHash_DetectsDivergedWeights(t *testing.T) {
	t.Parallel()
	if err := agreeOnHash(t.Context(), dkt.Alone{}, dkt.Member{Size: 1}, "00ff"); err != nil {
		t.Error(err)
	}
	other := reducer(func(v []int64) { v[2], v[3] = 0, 0xfe }) // simulate a member 1 whose hash is 00fe
	if err := agreeOnHash(t.Context(), other, dkt.Member{Size: 2}, "00ff"); !errors.Is(err, collective.ErrDiverged) {
		t.Errorf("agreed with another's weights: %v", err)
	}
	if err := agreeOnHash(t.Context(), dkt.Alone{}, dkt.Member{Size: 1}, "xyz"); err == nil {
		t.Error("no hash at all was accepted")
	}
}

type reducer func(v []int64)

func (r reducer) Reduce(_ context.Context, _, _ uint32, v []int64) error { r(v); return nil }

func TestLoadCorpus_SplitsStudentsByFoldTable(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, traintest.NewStudents(60))
	folds := lake.NewFolds("mask")
	for k, h := range r.students.List[:59] {
		if err := folds.Set(h.Student, k%4); err != nil {
			t.Fatal(err)
		}
	}
	hash, err := lake.WriteFolds(t.Context(), r.blobs, folds)
	if err != nil {
		t.Fatal(err)
	}
	in := map[string]string{"shards": "x", "folds": hash}
	split := wire.Split{File: "folds", Column: "fold", Test: 1, Valid: 2}
	if _, err := LoadCorpus(t.Context(), r.env(0), in, split, 20, traintest.Settings().Model); err == nil || CauseOf(err) != wire.CauseFatal ||
		!strings.Contains(err.Error(), "1 of 60 students") || !strings.Contains(err.Error(), r.students.List[59].Student) {
		t.Errorf("a student without a fold: %v", err)
	}
	r.students.List = r.students.List[:59]
	c, err := LoadCorpus(t.Context(), r.env(0), in, split, 100, traintest.Settings().Model)
	if err != nil {
		t.Fatal(err)
	}
	for part, want := range map[sequence.Part]int{sequence.Train: 29, sequence.Valid: 15, sequence.Test: 15} {
		if got := c.Parts[part].Len(); got != want {
			t.Errorf("%d students in %s, want %d", got, part, want)
		}
	}
	split.Valid = 9
	if _, err := LoadCorpus(t.Context(), r.env(0), in, split, 20, traintest.Settings().Model); err == nil || !strings.Contains(err.Error(), "valid part (valid: fold 9 of column fold)") {
		t.Errorf("no student in a fold: %v", err)
	}
	in["folds"] = "feed"
	if _, err := LoadCorpus(t.Context(), r.env(0), in, split, 20, traintest.Settings().Model); !errors.Is(err, lake.ErrNotFound) {
		t.Errorf("no fold table: %v", err)
	}
}
