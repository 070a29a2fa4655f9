package train

import (
	"fmt"
	"strings"
	"testing"

	"cohort/coordinator/wire"
	"cohort/kernels"
	"cohort/worker/model"
	"cohort/worker/train/traintest"
)

func checkDiverged(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil {
		t.Fatal("got no error, want divergence")
	}
	text := err.Error()
	if !strings.Contains(text, "diverged") || !strings.Contains(text, want) || strings.Contains(text, "sequence") || CauseOf(err) != wire.CauseFatal {
		t.Errorf("got %q (cause %q), want a fatal divergence that names %q and no sequence", text, CauseOf(err), want)
	}
}

func TestTrain_DivergenceNamesTheLearningRate(t *testing.T) {
	t.Parallel()
	graph := traintest.Settings()
	graph.Model.Engine = model.EngineGraph
	for name, s := range map[string]wire.TrainSettings{"dkt": traintest.Settings(), "graph": graph, "rekt": traintest.ReKT()} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s.Train.LR = 1e30
			r := newRound(t, 1, traintest.NewStudents(80))
			r.students.WithItems(t, r.blobs)
			_, errs := r.run(t.Context(), s)
			checkDiverged(t, errs[0], "train.lr, which is 1e+30")
			checkDiverged(t, explainOverflow(errs[0]), "train.lr, which is 1e+30")
		})
	}
}

func TestExplainOverflow_NamesTheLearningRateAfterTraining(t *testing.T) {
	t.Parallel()
	checkDiverged(t, explainOverflow(fmt.Errorf("test: %w", &kernels.NonFiniteError{Tensor: "logit", Sequence: 3})), "train.lr")
}
