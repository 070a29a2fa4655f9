package extract

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
)

// wantDetails checks "FirstTry Options" of each event in a result's dataset.
func (b *stageRunner) wantDetails(r wire.TaskResult, want ...string) {
	b.t.Helper()
	var got []string
	b.mustSucceed(lake.ReadEvents(b.t.Context(), b.env.Blobs, r.Outputs["dataset"], func(e dataplane.Event) error {
		got = append(got, fmt.Sprint(e.FirstTry, e.Options))
		return nil
	}))
	if d := cmp.Diff(want, got); d != "" {
		b.t.Errorf("first tries and options (-want +got):\n%s", d)
	}
}

func TestExtract_KeepsExpiredRecordsWhenDetailsAreMapped(t *testing.T) {
	t.Parallel()
	p := newTopicSeries(t)
	var stored *wire.StoredExtraction
	run := func(firstTry settings.FirstTry, options settings.Options, want ...string) {
		t.Helper()
		var s wire.ExtractSettings
		p.mustSucceed(json.Unmarshal(p.settings, &s))
		s.Columns.FirstTry = firstTry
		s.Columns.Options = options
		encoded, err := json.Marshal(s)
		p.mustSucceed(err)
		stage := wire.Stage{Kind: stagekind.Extract, Settings: encoded, Code: currentVersion(stagekind.Extract)}
		r, err := allTasks().Run(t.Context(), p.env, wire.Assignment{Level: wire.FeatureLevel, Stored: stored, Stage: stage})
		p.mustSucceed(err)
		stored = &wire.StoredExtraction{Hash: r.Outputs["extraction"], Settings: encoded}
		p.wantDetails(r, want...)
	}
	for k := range 3 {
		p.broker.Send(t, "a", 0, fmt.Sprintf(`{"user":"u","problem":"p","skill":"s","correct":1,"time":%d,"new":true,"n":3}`, k+1))
	}
	run(settings.FirstTry{}, settings.Options{}, "false 0", "false 0", "false 0")
	p.broker.Retain(t, "a", 0, 1)
	run(settings.FirstTry{Value: true}, settings.Options{Value: 4}, "true 4", "true 4", "true 4")
	run(settings.FirstTry{}, settings.Options{}, "false 0", "false 0", "false 0")
	run(settings.FirstTry{Column: "new"}, settings.Options{Column: "n"}, "false 0", "true 3", "true 3")
	p.broker.Retain(t, "a", 0, 3)
	run(settings.FirstTry{Value: true}, settings.Options{Value: 4}, "true 4", "true 4", "true 4")
	run(settings.FirstTry{Column: "new"}, settings.Options{Column: "n"}, "false 0", "true 3", "true 3")

	// This record arrives and expires while the job has constants.
	p.broker.Send(t, "a", 0, `{"user":"u","problem":"p","skill":"s","correct":1,"time":4,"new":true,"n":3}`)
	run(settings.FirstTry{Value: true}, settings.Options{Value: 4}, "true 4", "true 4", "true 4", "true 4")
	p.broker.Retain(t, "a", 0, 4)
	run(settings.FirstTry{Column: "new"}, settings.Options{Column: "n"}, "false 0", "true 3", "true 3", "false 0")
	run(settings.FirstTry{Value: true}, settings.Options{Value: 4}, "true 4", "true 4", "true 4", "true 4")
}

func TestExtract_ReadsLakeFilesThatPredateDetails(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	s := lakeSettings(t, importSettings().Columns)
	s.Columns.FirstTry.Column = "new"
	s.Columns.Options.Column = "misspelled"
	writeLakeFile(t, s, 0, "user,problem,skill,correct,time\nann,p,s,1,1\n")
	writeLakeFile(t, s, 1, "user,problem,skill,correct,time,new,n\nann,p,s,1,2,1,4\n")
	r, _, err := b.extractDir(s, "", "", "")
	if got := joinedWarnings(t, r, err); !strings.Contains(got, "data.columns.options") || strings.Contains(got, "first_try") {
		t.Errorf("got warnings %q, want only a warning about the options", got)
	}
	b.wantDetails(r, "false 0", "true 0")
}

func TestExtract_AppliesConstantsToAttempts(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	l := &attemptLog{t: t, blobs: b.env.Blobs}
	b.env.Attempts = l.seal
	s := wire.ExtractSettings{ImportSettings: importSettings(), Source: jobfile.SourceSpec{Kind: settings.Attempts}}
	s.Columns.FirstTry.Value = true
	s.Columns.Options.Value = 4
	logOnly := s
	logOnly.Columns = settings.AttemptColumns().WithConstantsOf(s.Columns)

	l.addAll(quizAttempts()[1]) // has its own number of options
	first, plan, err := b.extractDir(logOnly, "", "", "")
	b.mustSucceed(err)
	l.addAll(quizAttempts()[4])
	r, _, err := b.extractDir(logOnly, first.Outputs["extraction"], plan, "")
	b.mustSucceed(err)
	b.wantDetails(r, "true 85", "true 4")

	b.env.Commit = func(_ context.Context, plan string) (string, bool, error) { return plan, false, nil }
	export := b.put("user,problem,skill,correct,time\nann,q0,z,1,2025-01-02T00:00:00Z\n")
	r, err = b.run(stagekind.Extract, s, map[string]string{"events": export})
	b.mustSucceed(err)
	b.wantDetails(r, "true 4", "true 85", "true 4")
}

func TestImport_AppliesConstantsToLongLog(t *testing.T) {
	t.Parallel()
	const rows = 3000 // enough for the fast path
	b := newStageRunner(t)
	s := importSettings()
	s.Columns.Options.Value = 2
	log := b.put(longLog(strings.Repeat("ann,p,s ", rows)))
	r, err := b.run(stagekind.Import, s, map[string]string{"events": log})
	b.mustSucceed(err)
	b.wantDetails(r, slices.Repeat([]string{"false 2"}, rows)...)
}
