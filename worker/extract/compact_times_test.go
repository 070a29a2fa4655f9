package extract

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
)

// compactTopic runs extractions of a topic whose times are numbers, in the zone Asia/Tokyo.
type compactTopic struct{ *topicSeries }

func newCompactTopic(t *testing.T) compactTopic { return compactTopic{newTopicSeries(t)} }

func (p compactTopic) send(times ...int) {
	for _, at := range times {
		p.sent++
		p.broker.Send(p.t, "a", 0, fmt.Sprintf(`{"user":"u","problem":"p%d","skill":"s","correct":1,"time":%d}`, p.sent, at))
	}
}

// run returns the UTC times of the dataset, and the result. input is "base" to continue the last extraction,
// "recorded" to reproduce it, or empty to start with stored.
func (p compactTopic) run(code int, input string, stored *wire.StoredExtraction) (times []string, result extractResult) {
	p.t.Helper()
	a := p.assignment(code)
	switch input {
	case "base":
		a.Stored = storedWith(p.last, p.settings)
	case "recorded":
		a.Stage.Inputs = map[string]string{input: p.last}
	default:
		a.Stored = stored
	}
	r, err := allTasks().Run(p.t.Context(), p.env, a)
	if err != nil {
		p.t.Fatal(err)
	}
	p.last = r.Outputs["extraction"]
	var results map[string]extractResult
	if err := json.Unmarshal(r.Result, &results); err != nil {
		p.t.Fatal(err)
	}
	err = lake.ReadEvents(p.t.Context(), p.env.Blobs, r.Outputs["dataset"], func(e dataplane.Event) error {
		times = append(times, time.UnixMicro(e.Time).UTC().Format("2006-01-02 15"))
		return nil
	})
	if err != nil {
		p.t.Fatal(err)
	}
	return times, results["dataset"]
}

func TestExtract_KeepsTimeFormatOfFirstExtraction(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		first []int
		want  []string
	}{
		"dates":            {[]int{0, 20250701, 20250231, 20250702090000}, []string{"2025-06-30 15", "2025-07-02 00", "2025-07-13 15"}},
		"sequence numbers": {[]int{20250698, 20250699}, []string{"1970-08-23 09", "1970-08-23 09", "1970-08-23 09"}},
	} {
		p := newCompactTopic(t)
		p.send(c.first...)
		p.run(currentVersion(stagekind.Extract), "", nil)
		p.send(20250714)
		for _, input := range []string{"base", "recorded"} {
			got, _ := p.run(currentVersion(stagekind.Extract), input, nil)
			if d := cmp.Diff(c.want, got); d != "" {
				t.Errorf("%s, with the input %s: %s", name, input, d)
			}
		}
	}
}

func TestExtract_CorrectsCompactTimesOnlyInFreshRun(t *testing.T) {
	t.Parallel()
	p := newCompactTopic(t)
	expect := func(input string, stored *wire.StoredExtraction, wantTimes, wantWarnings []string) {
		t.Helper()
		times, result := p.run(currentVersion(stagekind.Extract), input, stored)
		if d := cmp.Diff([][]string{wantTimes, wantWarnings}, [][]string{times, result.Warnings}); d != "" || result.Lost != 0 {
			t.Errorf("input %q: %d answers are lost, want 0. %s", input, result.Lost, d)
		}
	}
	p.send(20250701)
	p.run(identityRules, "", nil)
	p.send(20250714)
	uncorrected := []string{"1970-08-23 09", "1970-08-23 09"}
	expect("base", nil, uncorrected, []string{outdatedRulesWarning})
	continued := p.last
	expect("recorded", nil, uncorrected, nil)
	stored := &wire.StoredExtraction{Hash: continued, Settings: p.settings, Discard: true}
	expect("", stored, []string{"2025-06-30 15", "2025-07-13 15"}, []string{changedRulesWarning})
}
