package systemtest

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"cohort/cli/node"
	"cohort/dkt/simulate"
)

// resultBlock matches a printed result: the metrics, the baselines, the interval, and any warnings and gates.
var resultBlock = regexp.MustCompile(`held-out .*\nMODEL .*LOG LOSS.*\n(.+\n)+logistic .*\n(.+\n)+` +
	`AUC 0\.\d{4}, 95 % confidence interval 0\.\d{4} to 0\.\d{4} over \d+ students\n(.+\n)*(\nGATE (.+\n)+)?`)

func expectSameResult(t *testing.T, first outcome, others ...outcome) {
	t.Helper()
	want := resultBlock.FindString(first.out)
	if want == "" {
		t.Fatalf("got no result in %+v", first)
	}
	for _, o := range others {
		if got := resultBlock.FindString(o.out); got != want {
			t.Errorf("got %+v, want the result\n%s", o, want)
		}
	}
}

func expectRows(t *testing.T, o outcome, starts ...string) {
	t.Helper()
	for _, start := range starts {
		if !strings.Contains(spaced(o.out), "\n"+start) {
			t.Errorf("got %+v, want a line that starts with %q", o, start)
		}
	}
}

func TestResult_IsTheSameInEveryCommand(t *testing.T) {
	t.Parallel()
	url := startClusterOf(t, node.Config{Workers: 1}).URL()
	run := func(args ...string) outcome { return cohort(t, "", nil, append(args, "--addr", url)...) }
	events := simulated(t, simulate.Config{Students: 120, Skills: 4, Answers: 20, Seed: 5})
	common := fmt.Sprintf("data: {events: %q}\ntrain: {epochs: 1}\n", events)

	plain := write(t, "plain.yaml", common+"name: plain\nmodel: {hidden: 8, embed: 8}\n")
	expectSameResult(t, run("job", "run", plain), run("job", "report", "plain"))
	if o := run("job", "predictions", "plain"); o.err != "" {
		t.Errorf("got the message %q, want none without folds", o.err)
	}

	gated := write(t, "gated.yaml", common+"name: gated\nkind: pipeline\nmodel: {kind: rekt}\nregister: {model: m}\n"+
		"gates: {auc: 0, accuracy: 0.98, improvement: 0}\n")
	const warning = "m@1 fails 1 gate (accuracy)"
	first := run("job", "run", gated)
	first.expect(t, 0, warning)
	expectRows(t, first, "accuracy NO", "fold_spread - did not run", "quality yes")
	expectSameResult(t, first, run("job", "report", "gated"), run("job", "status", "gated"), run("model", "show", "m@1"))

	compared := run("job", "compare", "plain", "gated")
	expectRows(t, compared, "model.kind rekt dkt", "model.embed n/a 8", "model.hidden 32 8")
	if strings.Contains(compared.out, "train.") {
		t.Errorf("got %s, want no training settings, because they follow from the model kind", compared.out)
	}
	inJSON := run("job", "compare", "plain", "gated", "-o", "json").out
	for _, want := range []string{`"train.lr","values":[0.02,0.001]`, `"train.batch","values":[16,64]`} {
		if !strings.Contains(inJSON, want) {
			t.Errorf("got %s, want it to contain %s", inJSON, want)
		}
	}

	// The second run reuses the first run's evaluation.
	run("job", "run", gated, "-o", "json").expect(t, 0, warning)
	expectSameResult(t, first, run("job", "report", "gated"))

	run("job", "run", gated, "--set", "gates.accuracy=0", "--set", "train.seed=2", "--set", "register.promote=true").expect(t, 0, "")
	rejected := run("job", "run", gated, "--set", "train.seed=3", "--set", "register.promote=true")
	rejected.expect(t, 3, "does not pass its gates: accuracy 0.")
	expectRows(t, rejected, "version 2 0.", "accuracy NO")
	expectSameResult(t, rejected, run("job", "report", "gated"), run("model", "show", "m@3"))
}

func TestModelShow_PrintsResultWithoutTheJob(t *testing.T) {
	t.Parallel()
	_, url := newShelf(t).start(t)
	expectRows(t, cohort(t, "", nil, "model", "show", "rasch", "--addr", url), "DKT 0.", "the AUC has no confidence interval", "accuracy NO")
}

func TestResult_ShowsTheDerivedLearningRateAndNoConstantColumn(t *testing.T) {
	t.Parallel()
	url := startClusterOf(t, node.Config{Workers: 1}).URL()
	events := simulated(t, simulate.Config{Students: 80, Skills: 2, Answers: 30, Seed: 5})
	job := fmt.Sprintf("name: searched\nkind: pipeline\ndata: {events: %q}\nmodel: {kind: rekt}\nregister: {model: m}\n", events) +
		"train: {epochs: 1, batch: 8}\ntune: {trials: 1, space: {train.lr: {low: 0.005, high: 0.05}}}\n"
	ran := cohort(t, job, nil, "job", "run", "-", "--addr", url)
	if want := ": train.lr=0.02\n"; !strings.Contains(ran.out, want) {
		t.Errorf("got %+v, want the output to contain %q", ran, want)
	}
	shown := cohort(t, "", nil, "model", "show", "m@1", "--addr", url)
	expectRows(t, shown, "training adam, rate 0.02, batch 8", "SKILL ANSWERS AUC\n")
	if got := strings.Count(shown.out, "\nweights"); got != 1 {
		t.Errorf("hashes of the weights = %d, want 1", got)
	}
}
