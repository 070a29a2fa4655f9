package train

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dkt"
	"cohort/dkt/checkpoint"
	"cohort/dkt/metric"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/kernels/rekt"
	"cohort/kernels/vector"
	"cohort/worker/model"
)

// countingEngine counts the sequences that it predicts.
type countingEngine struct {
	model.Engine
	predicted int
}

func (e *countingEngine) Logits(seqs []kernels.Sequence, z [][]float32) error {
	e.predicted += len(seqs)
	return e.Engine.Logits(seqs, z)
}

// questionsJob returns a job with random weights, and training and validation students who give at most longest answers
// each.
func questionsJob(t testing.TB, students, longest int) (*Job, *dkt.State) {
	t.Helper()
	c := &Corpus{ItemNames: []string{"", "a", "b", "c"}, itemNumbers: []int32{0, 1, 2, 5}}
	for part, n := range []int{students, students / 3} {
		histories := make([]dataplane.History, n)
		for k := range histories {
			h := &histories[k]
			h.Student = fmt.Sprint(part, "-", k)
			for row := range 2 + k%(longest-1) {
				h.Skill, h.Item, h.Correct = append(h.Skill, int32(row%2)), append(h.Item, int32((k+row)%4)), append(h.Correct, uint8((k/3+row)%2))
			}
		}
		var err error
		cut := sequence.Options{Window: 20, Windows: 10, Vocabulary: kernels.Vocabulary{Skills: 2}, Items: c.itemNumbers}
		if c.Parts[part], err = sequence.Cut(histories, cut); err != nil {
			t.Fatal(err)
		}
	}
	shape := rekt.NewShape(2, 2, 32)
	e, err := rekt.New(shape, rekt.Options{Threads: 2})
	if err != nil {
		t.Fatal(err)
	}
	j := &Job{config: dkt.Config{Shape: shape}, data: c, engine: e, path: vector.Best()}
	t.Cleanup(j.Close)
	return j, &dkt.State{Best: kernels.InitParams(shape, 1), BestHash: "best"}
}

// sumOneByOne returns the expected result of sumItemErrors, and the validation logits.
func sumOneByOne(t *testing.T, j *Job, p *kernels.Params) (_ []checkpoint.Question, z []float32) {
	t.Helper()
	sums := []checkpoint.Question{1: {Item: "a"}, 2: {Item: "b"}, 5: {Item: "c"}}
	for _, set := range j.data.Parts[:sequence.Test] {
		var err error
		if z, err = dkt.Predict(j.engine, p, set); err != nil {
			t.Fatal(err)
		}
		k := 0
		for _, q := range set.All() {
			for step, right := range q.Right {
				if right != kernels.Unasked {
					sums[q.Items[step+1]].Add(z[k], right == 1)
					k++
				}
			}
		}
	}
	return []checkpoint.Question{sums[1], sums[2], sums[5]}, z
}

func TestSumItemErrors_ReusesValidationLogitsOnlyForBestWeights(t *testing.T) {
	t.Parallel()
	j, st := questionsJob(t, 60, 45)
	want, z := sumOneByOne(t, j, st.Best)
	engine := j.engine
	for name, c := range map[string]struct {
		validation dkt.Validation
		predicted  int
	}{
		"best":    {dkt.Validation{Weights: st.BestHash, Logits: z}, 60},
		"earlier": {dkt.Validation{Weights: "earlier", Logits: make([]float32, len(z))}, 80},
		"none":    {dkt.Validation{}, 80},
	} {
		counted := &countingEngine{Engine: engine}
		j.engine, j.validation = counted, c.validation
		got, err := j.sumItemErrors(t.Context(), st, dkt.Member{Size: 1}, dkt.Alone{})
		if d := cmp.Diff(want, got); err != nil || d != "" || counted.predicted != c.predicted {
			t.Errorf("%s: predicted %d sequences, want %d; error %v; %s", name, counted.predicted, c.predicted, err, d)
		}
	}
}

// Some members have the validation logits of the best epoch, and others have joined later.
func TestSumItemErrors_DividesWorkAmongMembers(t *testing.T) {
	t.Parallel()
	j, st := questionsJob(t, 60, 45)
	want, z := sumOneByOne(t, j, st.Best)
	counted := &countingEngine{Engine: j.engine}
	j.engine = counted
	var got []checkpoint.Question
	var total []int64
	for rank, validation := range []dkt.Validation{{Weights: st.BestHash, Logits: z}, {}, {Weights: st.BestHash, Logits: z}, {}} {
		j.validation = validation
		var err error
		got, err = j.sumItemErrors(t.Context(), st, dkt.Member{Rank: rank, Size: 4}, reducer(func(v []int64) {
			for k := range total {
				v[k] += total[k]
			}
			total = v
		}))
		if err != nil {
			t.Fatal(err)
		}
	}
	if d := cmp.Diff(want, got); d != "" || counted.predicted != 70 {
		t.Errorf("predicted %d sequences, want 70; %s", counted.predicted, d)
	}
}

func TestSumItemErrors_ValidatesWithCorrectionsFromTrainingAnswersOnly(t *testing.T) {
	t.Parallel()
	j, st := questionsJob(t, 60, 45)
	wantSums, z := sumOneByOne(t, j, st.Best)
	valid := j.data.Parts[sequence.Valid]
	j.data.Parts[sequence.Valid] = valid.Slice(0, 0)
	trained, _ := sumOneByOne(t, j, st.Best)
	j.data.Parts[sequence.Valid] = valid
	corrected := slices.Clone(z)
	j.data.Corrections(checkpoint.Model{Questions: trained}).Apply(valid, corrected)
	want, err := metric.Compute(corrected, valid.Right())
	if err != nil {
		t.Fatal(err)
	}

	j.correctsValidation = true
	for name, validation := range map[string]dkt.Validation{"reused logits": {Weights: st.BestHash, Logits: z}, "new logits": {}} {
		j.validation = validation
		sums, err := j.sumItemErrors(t.Context(), st, dkt.Member{Size: 1}, dkt.Alone{})
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(want, j.finalValidation(st)); d != "" {
			t.Errorf("%s: validation metrics (-want +got):\n%s", name, d)
		}
		if d := cmp.Diff(wantSums, sums); d != "" {
			t.Errorf("%s: the model's sums (-want +got):\n%s", name, d)
		}
	}
}

func TestSumItemErrors_SumsAllChunks(t *testing.T) {
	t.Parallel()
	j, st := questionsJob(t, 4500, 120)
	if chunks := slices.Collect(j.data.Parts[sequence.Train].Chunks()); len(chunks) < 2 {
		t.Fatalf("got %d chunks, want several", len(chunks))
	}
	want, _ := sumOneByOne(t, j, st.Best)
	got, err := j.sumItemErrors(t.Context(), st, dkt.Member{Size: 1}, dkt.Alone{})
	if d := cmp.Diff(want, got); err != nil || d != "" {
		t.Errorf("error %v; %s", err, d)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := j.sumItemErrors(ctx, st, dkt.Member{Size: 1}, dkt.Alone{}); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v after the task ended, want %v", err, context.Canceled)
	}
}

func BenchmarkSumQuestions(b *testing.B) {
	j, st := questionsJob(b, 3000, 120)
	for b.Loop() {
		if _, err := j.sumItemErrors(b.Context(), st, dkt.Member{Size: 1}, dkt.Alone{}); err != nil {
			b.Fatal(err)
		}
	}
}
