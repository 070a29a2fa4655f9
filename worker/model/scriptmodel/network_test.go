package scriptmodel_test

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"cohort/dkt/checkpoint"
	"cohort/worker/model"
	"cohort/worker/model/batch"
	"cohort/worker/model/scriptmodel"
)

// fakePredictor predicts a hundredth of the number of answers that it sees. It hangs on the item "hang".
type fakePredictor struct {
	lines     []string
	reply     string        // replaces the predictions
	mayStart  chan struct{} // must be closed before a restart succeeds
	isStopped bool
}

func (p *fakePredictor) Call(ctx context.Context, line []byte) ([]byte, error) {
	if p.isStopped {
		<-p.mayStart
		p.isStopped = false
	}
	p.lines = append(p.lines, string(line))
	if strings.Contains(string(line), `"hang"`) {
		<-ctx.Done()
		p.isStopped = true
		return nil, context.Cause(ctx)
	}
	if p.reply != "" {
		return []byte(p.reply), nil
	}
	var requests []struct{ Answers, Questions struct{ Skill []string } }
	if err := json.Unmarshal(line, &requests); err != nil {
		return nil, err
	}
	var all [][]float64
	for _, r := range requests {
		all = append(all, slices.Repeat([]float64{float64(len(r.Answers.Skill)) / 100}, len(r.Questions.Skill)))
	}
	return json.Marshal(map[string]any{"p": all})
}

func (p *fakePredictor) IsRunning() bool { return !p.isStopped }
func (*fakePredictor) Close()            {}

func open(t *testing.T, p *fakePredictor) model.Network {
	t.Helper()
	n, err := scriptmodel.Kind{}.OpenNetwork(model.Stored{Info: checkpoint.Model{Skills: []string{"a", "b"}}, Window: 4, Predictor: p})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.Close)
	return n
}

func TestBefore_HidesTheOutcomeAndTheResponseTime(t *testing.T) {
	history := []model.Answer{
		{Name: "too old"},
		{Name: "a"},
		{Name: "b", Item: "q", Right: true, Answered: 1000, Elapsed: 7},
		{Name: "together", Right: true},
		{Name: "c", Right: true, Simultaneous: true, Elapsed: 9, Asked: 1_200_999},
	}
	p := &fakePredictor{}
	requests := []scriptmodel.Request{scriptmodel.Before(history, 4, 2)}
	if _, err := scriptmodel.Predict(t.Context(), p, requests, scriptmodel.TestTimeout); err != nil {
		t.Fatal(err)
	}
	want := `[{"answers":{"skill":["a","b"],"item":[null,"q"],"correct":[0,1],"time_ms":[null,1000],"elapsed_ms":[null,7]},` +
		`"questions":{"skill":["c"],"item":[null]},"pause_ms":600000}]` + "\n"
	if diff := cmp.Diff([]string{want}, p.lines); diff != "" {
		t.Errorf("lines (-want +got):\n%s", diff)
	}
}

func TestStep_PredictsTheNewestAnswersInShortLines(t *testing.T) {
	p := &fakePredictor{}
	n := open(t, p)
	o, err := n.Step(t.Context(), nil, 0, make([]model.Answer, 60), model.Questions{AllSkills: true})
	if err != nil {
		t.Fatal(err)
	}
	want := slices.Concat(slices.Repeat([]float64{-1}, 10), slices.Repeat([]float64{float64(float32(0.04))}, 50))
	if diff := cmp.Diff(want, o.Before); diff != "" || len(o.P) != 2 || len(p.lines) != 7 {
		t.Errorf("%d skills in %d lines, want 2 in 7; predictions (-want +got):\n%s", len(o.P), len(p.lines), diff)
	}
	if o, _ := n.Step(t.Context(), nil, 60, make([]model.Answer, 1), model.Questions{}); o.State != nil || o.Need != 52 {
		t.Errorf("outcome without the history = %+v, want a request for two windows", o)
	}
}

func TestStep_InvalidReplyFailsOnlyItsCall(t *testing.T) {
	for _, reply := range []string{`{"p": null}`, `{"p": [[NaN]]}`, `{"p": [[1.5]]}`, `{"p": [[null]]}`, `{"p": [[]]}`, `{"p": "secret"}`} {
		p := &fakePredictor{reply: reply}
		n := open(t, p)
		one := make([]model.Answer, 1)
		if _, err := n.Step(t.Context(), nil, 0, one, model.Questions{}); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: error = %v, want one that quotes nothing", reply, err)
		}
		if o, err := n.Step(t.Context(), nil, 0, one, model.Questions{Uncorrected: true}); err != nil || !slices.Equal(o.Before, []float64{-1}) {
			t.Errorf("%s: the statistics get %v and the error %v, want a skipped answer", reply, o.Before, err)
		}
		p.reply = ""
		if _, err := n.Step(t.Context(), nil, 0, one, model.Questions{}); err != nil {
			t.Errorf("%s: the next call has failed: %v", reply, err)
		}
	}
}

func TestStep_IsBusyWhileASilentPredictorRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &fakePredictor{mayStart: make(chan struct{})}
		n := open(t, p)
		step := func(item string) error {
			_, err := n.Step(t.Context(), nil, 0, []model.Answer{{Item: item}}, model.Questions{})
			return err
		}
		if err := step("hang"); err == nil || !strings.Contains(err.Error(), "within 5s") {
			t.Errorf("error = %v, want a timeout", err)
		}
		if err := step("q"); !errors.Is(err, batch.ErrBusy) {
			t.Errorf("error during the restart = %v, want %v", err, batch.ErrBusy)
		}
		close(p.mayStart)
		synctest.Wait()
		if err := step("q"); err != nil || len(p.lines) != 5 {
			t.Errorf("error = %v after %d lines, want none after three probes", err, len(p.lines))
		}
	})
}

func TestStep_IsBusyIfThePredictorHasEndedWhileIdle(t *testing.T) {
	p := &fakePredictor{isStopped: true, mayStart: make(chan struct{})}
	defer close(p.mayStart)
	if _, err := open(t, p).Step(t.Context(), nil, 0, make([]model.Answer, 1), model.Questions{}); !errors.Is(err, batch.ErrBusy) {
		t.Errorf("error = %v, want %v, so that another replica gets the call", err, batch.ErrBusy)
	}
}
