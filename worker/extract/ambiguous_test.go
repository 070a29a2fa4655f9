package extract

import (
	"archive/zip"
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
)

// uploadCase is an upload with edited settings, and either a part of its error or its number of events.
type uploadCase struct {
	rows       string
	edit       func(*wire.ImportSettings)
	level      int // of the stage's version; 0 selects the newest level
	wantError  string
	wantEvents int64
}

// check reads the upload as an import and as an extraction.
func (c uploadCase) check(t *testing.T) {
	t.Helper()
	for _, kind := range []stagekind.Kind{stagekind.Import, stagekind.Extract} {
		b := newStageRunner(t)
		s := wire.ImportSettings{Name: "school", File: "log.csv", Columns: importSettings().Columns}
		if c.edit != nil {
			c.edit(&s)
		}
		inputs := map[string]string{"events": b.put("user,problem,skill,correct,time,extra\n" + c.rows)}
		r, err := b.runAs(stagekind.VersionAt(kind, cmp.Or(c.level, wire.FeatureLevel)), kind, s, inputs)
		switch {
		case c.wantError != "" && (err == nil || !strings.Contains(err.Error(), c.wantError)):
			t.Errorf("%s: error = %v, want %q", kind, err, c.wantError)
		case c.wantError != "":
		case err != nil:
			t.Errorf("%s: error = %v, want none", kind, err)
		case c.wantEvents != 0 && r.Dataset.Events != c.wantEvents:
			t.Errorf("%s: events = %d, want %d", kind, r.Dataset.Events, c.wantEvents)
		}
	}
}

// retriedRows returns 100 wrong answers, of which some are followed by a right answer at the same time. format gets the minute.
func retriedRows(retries int, format string) string {
	var rows strings.Builder
	for k := range 100 {
		row := fmt.Sprintf("u%d,p%d,s,%%d,"+format+",\n", k%10, k/10, 10+k/10)
		fmt.Fprintf(&rows, row, 0)
		if k < retries {
			fmt.Fprintf(&rows, row, 1)
		}
	}
	return rows.String()
}

func TestUpload_IsRefusedIfCoarseTimesMergeManyTries(t *testing.T) {
	t.Parallel()
	const minutes, advice = "2026-03-02 10:%d", `set "data.columns.id: time + $row"`
	for name, c := range map[string]uploadCase{
		"minutes":         {rows: retriedRows(21, minutes), wantError: advice},
		"dates":           {rows: retriedRows(21, "2026-03-%d"), wantError: advice},
		"numbers":         {rows: retriedRows(21, "%d"), wantError: advice},
		"few rows":        {rows: retriedRows(20, minutes)},
		"seconds":         {rows: retriedRows(21, minutes+":17")},
		"earlier version": {rows: retriedRows(21, minutes), level: featurelevel.StrictReading - 1},
		"tries":           {rows: retriedRows(21, minutes), edit: func(s *wire.ImportSettings) { s.Columns.ID = "time + $row" }, wantEvents: 121},
		"corrections":     {rows: retriedRows(21, minutes), edit: func(s *wire.ImportSettings) { s.Columns.Updated = "$row" }},
	} {
		t.Run(name, c.check)
	}
}

func TestUpload_AdviceOnCorrectionsFitsItsFiles(t *testing.T) {
	t.Parallel()
	const header = "user,problem,skill,correct,time,extra\n"
	rows := header + retriedRows(40, "2026-03-%d")
	b := newStageRunner(t)
	for want, content := range map[string]string{
		`"data.columns.updated: $row" and "validate.duplicates: 0.3"`: rows,
		`"data.columns.updated: time"`:                                zipOf(t, rows, header+"u1,p1,s,1,2026-03-11,\n"),
	} {
		s := wire.ImportSettings{Name: "school", File: "log", Columns: importSettings().Columns}
		_, err := b.run(stagekind.Extract, s, map[string]string{"events": b.put(content)})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error = %v, want %q", err, want)
		}
	}
}

func zipOf(t *testing.T, files ...string) string {
	t.Helper()
	var packed strings.Builder
	archive := zip.NewWriter(&packed)
	for k, content := range files {
		w, err := archive.Create(fmt.Sprintf("day%d.csv", k))
		if err == nil {
			_, err = io.WriteString(w, content)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	return packed.String()
}

func TestHistoryFile_IsRefusedIfCoarseTimesMergeManyTries(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	b.env.Commit = func(_ context.Context, plan string) (string, bool, error) { return plan, false, nil }
	b.env.Attempts = (&attemptLog{t: t, blobs: b.env.Blobs}).seal
	s := wire.ExtractSettings{Source: settings.Source{Kind: settings.Attempts}}
	s.ImportSettings = wire.ImportSettings{Name: "school", File: "log.csv", Columns: importSettings().Columns}
	events := b.put("user,problem,skill,correct,time,extra\n" + retriedRows(21, "2026-03-%d"))
	_, err := b.run(stagekind.Extract, s, map[string]string{"events": events})
	if want := "21 rows have the same student, item and time"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("error = %v, want %q", err, want)
	}
}

// scoredRows returns rows of which the first have a score of 2, and the others of 0.5.
func scoredRows(high, all int) string {
	var rows strings.Builder
	for k := range all {
		score := "0.5"
		if k < high {
			score = "2"
		}
		fmt.Fprintf(&rows, "u%d,p%d,s,%s,%d,10\n", k%10, k/10, score, k)
	}
	return rows.String()
}

func TestUpload_IsRefusedIfPointsMeetAThresholdForFractions(t *testing.T) {
	t.Parallel()
	correct := func(column string, threshold float64) func(*wire.ImportSettings) {
		return func(s *wire.ImportSettings) {
			s.Columns.Correct = settings.Correct{Column: column, Threshold: threshold}
		}
	}
	half := correct("correct", 0.5)
	for name, c := range map[string]uploadCase{
		"points":          {rows: scoredRows(21, 2099), edit: half, wantError: "21 of 2099 scores are 2 or more"},
		"few scores":      {rows: scoredRows(20, 100), edit: half},
		"one percent":     {rows: scoredRows(21, 2100), edit: half},
		"a tenth":         {rows: scoredRows(50, 100), edit: correct("correct", 0.1), wantError: `"data.columns.correct.threshold: 0.01"`},
		"any points":      {rows: scoredRows(50, 100), edit: correct("correct", 0.01)},
		"one point":       {rows: scoredRows(50, 100), edit: correct("correct", 1)},
		"divided":         {rows: scoredRows(50, 100), edit: correct("correct + extra", 0.5)},
		"earlier version": {rows: scoredRows(50, 100), edit: half, level: featurelevel.StrictReading - 1},
	} {
		t.Run(name, c.check)
	}
}

func TestFilter_IgnoresLetterCaseOrRefusesAnotherCase(t *testing.T) {
	t.Parallel()
	const rows = "ann,Quiz,s,1,1,no\nbob,Quiz,s,0,2,No\ncy,test,s,1,3,ΌΧΙΣ\ndee,test,s,0,4,Class7\neve,Test,s,1,5,yes\n"
	drop := func(column string, values ...string) func(*wire.ImportSettings) {
		return func(s *wire.ImportSettings) { s.Filter = []settings.Filter{{Column: column, Drop: values}} }
	}
	for name, c := range map[string]uploadCase{
		"unmapped column":        {edit: drop("extra", "NO"), wantEvents: 3},
		"final sigma":            {edit: drop("extra", "όχις"), wantEvents: 4},
		"earlier version":        {edit: drop("extra", "no"), level: featurelevel.StrictReading - 1, wantEvents: 4},
		"digits":                 {edit: drop("extra", "class7"), wantError: `"class7" for column "extra", but the rows have only "Class7"`},
		"item":                   {edit: drop("problem", "quiz"), wantError: `the rows have only "Quiz"`},
		"student":                {edit: drop("user", "Ann"), wantError: `lists a student for column "user" whose ID`},
		"the value occurs too":   {edit: drop("problem", "test"), wantEvents: 3},
		"both cases are listed":  {edit: drop("problem", "quiz", "Quiz"), wantEvents: 3},
		"the value never occurs": {edit: drop("problem", "exam"), wantEvents: 5},
	} {
		c.rows = rows
		t.Run(name, c.check)
	}
}

func TestFilter_OnlyWarnsOfAnotherCaseInAnIncrement(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "")
	p.settings.Filter = []settings.Filter{{Column: "problem", Drop: []string{"p1"}}}
	p.send(week(1))
	p.extract()
	p.send(edited(week(2), func(r *record) { r.Item = strings.ToUpper(r.Item) }))
	p.expectResult(p.extract(), "but the rows have only", true)

	p.settings.Filter[0].Drop = []string{"p1", "P1"}
	p.settings.Filter = append(p.settings.Filter, settings.Filter{Column: "skill", Drop: []string{"S2"}})
	_, err := p.tryExtract()
	p.expectError(err, `the rows have only "s2"`)
}

func TestFilter_KeepsItsCaseInAPipelineOfAnEarlierRelease(t *testing.T) {
	// The pipeline drops the rows whose unmapped column id is "no". It has read week(1) and refusing(week(2)).
	p, _ := openStoredSeries(t, "filter-case-level-29")
	refusing := func(records []record) []record { return edited(records, func(r *record) { r.ID = "No" }) }
	p.send(refusing(week(3)))
	r := p.extract()
	p.expectResult(r, "still reads its source by the rules of an earlier release", true)
	m, err := lake.ReadManifest(t.Context(), p.env.Blobs, r.Outputs["dataset"])
	p.mustSucceed(err)
	if want := int64(3 * weekAnswers); m.Events != want {
		t.Errorf("events = %d, want %d", m.Events, want)
	}
}

func TestKeysForMergedRows_FitTheTimeColumn(t *testing.T) {
	for _, c := range []struct{ time, wantID, wantUpdated string }{
		{"at", "at + $row", "at"},
		{"date + clock", "date + clock + $row", "date"},
		{"ended || began", "ended + $row || began + $row", "ended || began"},
		{"$row", "$file + $row", "$row"},
	} {
		if id, updated := keysForMergedRows(c.time, true); id != c.wantID || updated != c.wantUpdated {
			t.Errorf("time %q: id = %q and updated = %q, want %q and %q", c.time, id, updated, c.wantID, c.wantUpdated)
		}
	}
}
