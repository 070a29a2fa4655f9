package progress

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

func after(name string, names ...string) wire.StageView {
	return wire.StageView{Stage: wire.Stage{Name: name, After: names, Status: wire.Pending}}
}

func TestGraph_DrawsStagesLeftToRight(t *testing.T) {
	t.Parallel()
	for want, stages := range map[string][]wire.StageView{
		"a":         {after("a")},
		"a ─ b ─ c": {after("a"), after("b", "a"), after("c", "b")},
		`extract ─ validate ─┬ features
                    └ shard ─ train ─ evaluate`: {
			after("extract"), after("validate", "extract"), after("features", "validate"), after("shard", "validate"), after("train", "shard"), after("evaluate", "train"),
		},
	} {
		if d := cmp.Diff(strings.Split(want, "\n"), drawGraph(stages, 0)); d != "" {
			t.Error(d)
		}
	}
	got := strings.Join(drawGraph([]wire.StageView{
		after("a"), after("b", "a"), after("x", "b"), after("y", "b"), after("c", "a"), after("d", "b", "c"), after("e", "d"), after("f"),
	}, 0), "\n")
	want := `a ─┬ b ─┬ x
   │    ├ y
   │    └ d (b, c) ─ e
   └ c
f`
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}

func TestGraph_DrawsStageAfterLongestChain(t *testing.T) {
	t.Parallel()
	stages := []wire.StageView{
		after("read"), after("summary", "read"), after("split", "read"), after("fit", "split"), after("mean", "split"),
		after("test", "mean", "fit"), after("publish", "test", "summary"),
	}
	want := []string{
		"read ─┬ summary",
		"      └ split ─┬ fit ─ test (mean, fit) ─ publish (test, summary)",
		"               └ mean",
	}
	if d := cmp.Diff(want, drawGraph(stages, 0)); d != "" {
		t.Errorf("graph (-want +got):\n%s", d)
	}
}

func TestGraph_ContinuesOnNewLineAtTerminalWidth(t *testing.T) {
	t.Parallel()
	stages := []wire.StageView{
		after("extract"), after("validate", "extract"), after("features", "validate"), after("shard", "validate"),
		after("train", "shard"), after("evaluate", "train"), after("register", "evaluate"),
		after("report", "extract", "validate", "features", "evaluate", "register"), after("send", "report"),
	}
	want := []string{
		"extract ─ validate ─┬ features",
		"                    └ shard ─ train",
		"evaluate (train) ─ register",
		"report (extract, validate, features,",
		"  evaluate, register) ─ send",
	}
	if d := cmp.Diff(want, drawGraph(stages, 40)); d != "" {
		t.Error(d)
	}
	for width := 20; width <= 130; width++ {
		for _, line := range drawGraph(stages, width) {
			if got := utf8.RuneCountInString(line); got > width {
				t.Errorf("line has %d characters, want at most %d: %s", got, width, line)
			}
		}
	}
}

func TestDisplays_FitGraphToWidth(t *testing.T) {
	t.Parallel()
	var withBars, withLines screen
	bars := NewBars(&withBars, false)
	defer bars.End()
	bars.Width = 14
	plain := NewPlain(&withLines)
	plain.Width = 14
	j := view(stageOf("validate", wire.Running), after("fit", "validate"))
	bars.Show(j)
	plain.Show(j)
	const want = "validate\nfit (validate)"
	for _, s := range []*screen{&withBars, &withLines} {
		poll.UntilNoError(t, "the graph", func() error {
			if text := s.String(); !strings.Contains(text, want) {
				return fmt.Errorf("the screen shows %q, want %q", text, want)
			}
			return nil
		})
	}
}

func TestPlain_SummarizesLargeGraphAsStageCounts(t *testing.T) {
	t.Parallel()
	var b strings.Builder
	p := NewPlain(&b)
	j := view()
	j.LeftOut, j.Counts = 9990, map[wire.Status]int{wire.Done: 4000, wire.Pending: 5998, wire.Running: 2}
	p.Show(j)
	p.Show(j)
	if want := "stages: 2 running, 5,998 pending, 4,000 done\n"; b.String() != want {
		t.Errorf("%q, want %q", b.String(), want)
	}
}
