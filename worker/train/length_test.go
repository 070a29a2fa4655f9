package train

import (
	"errors"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dkt"
	"cohort/dkt/metric"
	"cohort/worker/train/traintest"
)

// autoLengthRound returns a round and the settings of a job with train.length: auto. If slow is true, the skill determines
// the answer and the learning rate is low, so that six epochs are too few.
func autoLengthRound(t *testing.T, members int, slow bool) (*round, wire.TrainSettings) {
	t.Helper()
	r, s := newRound(t, members, traintest.NewStudents(40)), traintest.ReKT()
	r.students.WithItems(t, r.blobs)
	s.Train.Schedule, s.Train.Epochs, s.Train.Length = jobfile.Falling, 6, jobfile.LengthAuto
	s.Train.LR = 0.02
	if slow {
		s.Train.LR = 0.005
		for _, h := range r.students.List {
			for k, skill := range h.Skill {
				h.Correct[k] = uint8(skill % 2)
			}
		}
	}
	return r, s
}

func mustRun(t *testing.T, r *round, s wire.TrainSettings) []wire.TaskResult {
	t.Helper()
	results, errs := r.run(t.Context(), s)
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	return results
}

type silentObserver struct{}

func (silentObserver) StepDone(dkt.StepReport, func() (*dkt.State, error)) {}
func (silentObserver) EpochDone(dkt.EpochReport, *dkt.State) error         { return nil }

// checkpointInEpoch trains for the given number of epochs plus one step, and returns the hash of a checkpoint.
func checkpointInEpoch(t *testing.T, r *round, s wire.TrainSettings, epochs int) string {
	t.Helper()
	j, err := Open(t.Context(), r.env(0), r.assignment(0, s))
	if err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	st, data := dkt.NewState(j.config), dkt.Data{Train: j.data.Parts[0], Valid: j.data.Parts[1]}
	member := dkt.Member{Size: 1, Turn: func() bool { return st.Epoch == epochs }}
	if err := dkt.TrainNetwork(t.Context(), j.config, data, j.engine, member, dkt.Alone{}, st, silentObserver{}); !errors.Is(err, dkt.ErrTurn) {
		t.Fatalf("got %v, want %v", err, dkt.ErrTurn)
	}
	hash, err := putState(t.Context(), j.env, st, "")
	if err != nil {
		t.Fatal(err)
	}
	return hash
}

func TestAutoLength_IsDeterministicAcrossMemberCountsAndRestarts(t *testing.T) {
	t.Parallel()
	alone, s := autoLengthRound(t, 1, true)
	result := mustRun(t, alone, s)[0]
	want := decode(t, result)
	if want.Epochs <= 9 {
		t.Fatalf("trained %d epochs, want more than 9", want.Epochs)
	}
	var planned []int
	for _, p := range alone.progress {
		if p.LengthNote != "" {
			planned = append(planned, p.Epochs)
		}
	}
	if planned = slices.Compact(planned); len(planned) < 2 || planned[0] != 9 || planned[len(planned)-1] != want.Epochs {
		t.Errorf("progress announced %v epochs, want 9 first and %d last", planned, want.Epochs)
	}
	resumed, _ := autoLengthRound(t, 3, true)
	resumed.Round.From = checkpointInEpoch(t, resumed, s, 8) // resume just before training first decides whether to add epochs
	for rank, r := range mustRun(t, resumed, s) {
		got := decode(t, r)
		if got.Epochs != want.Epochs || got.Weights != want.Weights || r.Outputs[lengthFile] != result.Outputs[lengthFile] {
			t.Errorf("member %d after resuming: got %+v, want %+v", rank, got, want)
		}
	}
}

func TestAutoLength_FoldsTrainForChosenNumberOfEpochs(t *testing.T) {
	t.Parallel()
	r, s := autoLengthRound(t, 1, false)
	result := mustRun(t, r, s)[0]
	if got := decode(t, result).Epochs; got != 9 {
		t.Fatalf("trained %d epochs on a log that is learned quickly, want 9", got)
	}
	fold, s := autoLengthRound(t, 1, true) // on its own, this fold would choose more epochs
	fold.blobs = r.blobs
	a := fold.assignment(0, s)
	a.Stage.Inputs[lengthFile] = result.Outputs[lengthFile]
	result, err := Train(t.Context(), fold.env(0), a)
	if err != nil {
		t.Fatal(err)
	}
	if got := decode(t, result).Epochs; got != 6 {
		t.Errorf("the fold trained %d epochs, want 6", got)
	}
}

func TestEpochMetrics_PreserveBestEpochChosenByTraining(t *testing.T) {
	t.Parallel()
	history := []dkt.EpochReport{
		{Epoch: 1, Valid: metric.Binary{AUC: 0.70}, Best: true},
		{Epoch: 2, Valid: metric.Binary{AUC: 0.73}},
		{Epoch: 3, Valid: metric.Binary{AUC: 0.71}, Best: true},
		{Epoch: 4, Valid: metric.Binary{AUC: 0.72}},
	}
	if got := wire.BestEpoch(epochMetrics(history, nil)).Epoch; got != 3 {
		t.Errorf("best epoch = %d, want 3", got)
	}
}

func TestOpen_KeepsTheLengthRuleOfStoredSettingsInTheNewestStage(t *testing.T) {
	t.Parallel()
	gains := map[string]float64{jobfile.LengthAuto: 0, jobfile.LengthAdaptive: minCycleGain, jobfile.LengthScaled: minCycleGain}
	for length, want := range gains {
		r, s := autoLengthRound(t, 1, false)
		s.Train.Length = length
		j, err := Open(t.Context(), r.env(0), r.assignment(0, s))
		if err != nil {
			t.Fatal(err)
		}
		j.Close()
		if j.config.KeepGain != want || !j.config.ChoosesLength() || !j.hasLength {
			t.Errorf("%s: got %+v, want a chosen length and the gain %v", length, j.config, want)
		}
	}
}

func TestAdaptLengthRule_TrustsALargeValidationSet(t *testing.T) {
	t.Parallel()
	for answers, want := range map[int64]dkt.Config{
		19_000:  {MinGain: 0.003, KeepGain: 0.003},
		50_000:  {MinGain: 0.003, KeepGain: 0.003, MinTransfer: 1.0 / 3},
		490_000: {MinGain: 0.003, KeepGain: 0.001, MinTransfer: 1.0 / 3},
	} {
		got := dkt.Config{MinGain: minCycleGain}
		adaptLengthRule(&got, answers)
		if diff := cmp.Diff(want, got, cmpopts.EquateApprox(0, 1e-9)); diff != "" {
			t.Errorf("%d answers (-want +got):\n%s", answers, diff)
		}
	}
}
