package extract

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
)

// expireLake deletes all files of the lake.
func (p *revisedSeries) expireLake() {
	p.t.Helper()
	files, err := filepath.Glob(filepath.Join(p.settings.Source.Lake.URL, "*.csv"))
	p.mustSucceed(err)
	for _, name := range files {
		p.mustSucceed(os.Remove(name))
	}
}

func (p *revisedSeries) expectResult(r wire.TaskResult, part string, want bool) {
	p.t.Helper()
	if got := strings.Contains(string(r.Result), part); got != want {
		p.t.Errorf("result %s contains %q: got %t, want %t", r.Result, part, got, want)
	}
}

// dropIDs returns a filter on a column that a stored answer does not have. It drops the given answers of the first week.
func dropIDs(numbers ...int) []settings.Filter {
	f := settings.Filter{Column: "id"}
	for _, k := range numbers {
		f.Drop = append(f.Drop, week(1)[k].ID)
	}
	return []settings.Filter{f}
}

func TestFilter_HidesStoredAnswersUntilItIsUndone(t *testing.T) {
	t.Parallel()
	for _, updated := range []string{"", "updated"} {
		p := newRevisedSeries(t, "lake", updated)
		p.send(week(1))
		p.extract()
		p.settings.Filter = dropIDs(0)
		p.expectEvents(p.extract(), week(1)[1:])
		p.settings.Filter = dropIDs(0, 1)
		p.extract()

		p.expireLake()
		p.send(week(2))
		increment := p.extract()
		p.expectEvents(increment, slices.Concat(week(1)[2:], week(2)))
		p.expectResult(increment, `{"count":2,"what":"answer","reason":"`+hiddenReason, true)
		p.expectEvents(p.reread(), slices.Concat(week(1)[2:], week(2)))

		p.settings.Filter = dropIDs(0)
		p.expectEvents(p.extract(), slices.Concat(week(1)[1:], week(2)))
		p.settings.Filter = nil
		p.expectEvents(p.extract(), slices.Concat(week(1), week(2)))
	}
}

func TestFilter_NeverStoresRowsThatItExcludesAtFirst(t *testing.T) {
	t.Parallel()
	for _, updated := range []string{"", "updated"} {
		p := newRevisedSeries(t, "lake", updated)
		p.settings.Filter = dropIDs(0)
		p.send(week(1))
		p.extract()
		p.expireLake()
		p.send(week(2))
		p.settings.Filter = nil
		p.expectEvents(p.extract(), slices.Concat(week(1)[1:], week(2)))
	}
}

func TestFilter_OnAnotherColumnNeedsConsentForExpiredAnswers(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "")
	p.send(week(1))
	p.extract()
	p.expireLake()
	p.send(week(2))
	p.settings.Filter = dropIDs(0)
	_, err := p.tryExtract()
	p.expectError(err, acceptGapAdvice)
	p.settings.Source.AcceptGap = true
	p.expectEvents(p.extract(), slices.Concat(week(1), week(2)))
}

func TestEdit_CountsHiddenAnswersAsLostOnlyIfTheyHaveExpired(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "")
	p.send(week(1))
	p.extract()
	p.settings.Filter = []settings.Filter{{Column: "id", Keep: []string{week(2)[0].ID}}}
	p.send(week(2)[:1])
	p.extract()
	stored := p.stored

	p.settings.Columns.Skill = "problem"
	p.extract()
	p.stored = stored
	p.mustSucceed(os.Remove(filepath.Join(p.settings.Source.Lake.URL, fmt.Sprintf("part%d.csv", 100_000+weekAnswers))))
	_, err := p.tryExtract()
	p.expectError(err, "would lose 160 earlier answers")
}

func TestEdit_DoesNotTakeCorrectionsForLosses(t *testing.T) {
	t.Parallel()
	for name, oldRecordsExpire := range map[string]bool{"source has both records": false, "source has the newer record": true} {
		t.Run(name, func(t *testing.T) {
			p := newRevisedSeries(t, "lake", "updated")
			p.send(week(1))
			p.extract()
			if oldRecordsExpire {
				p.expireLake()
			}
			p.send(edited(resent(week(1)), func(r *record) { r.Student = strings.Replace(r.Student, "u7", "registered", 1) }))
			p.settings.Columns.Skill = "problem"
			p.expectResult(p.extract(), "were dropped", false)
		})
	}
}

func TestEdit_KeepsTheValuesOfAColumnUnderAConstant(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "")
	column := settings.FirstTry{Column: "correct"}
	p.settings.Columns.FirstTry = column
	p.send(slices.Concat(week(1), week(2), week(3)))
	want := p.extract().Outputs["dataset"]
	p.settings.Columns.FirstTry = settings.FirstTry{Value: true}
	p.stored = nil
	wantConstant := p.extract().Outputs["dataset"]

	p = newRevisedSeries(t, "lake", "")
	p.settings.Columns.FirstTry = column
	p.send(week(1))
	p.extract()
	p.expireLake()
	p.settings.Columns.FirstTry = settings.FirstTry{Value: true}
	p.send(week(2))
	p.extract()
	p.send(week(3))
	if got := p.extract().Outputs["dataset"]; got != wantConstant {
		t.Errorf("with the constant: dataset = %s, want %s", got, wantConstant)
	}
	p.settings.Columns.FirstTry = column
	if got := p.extract().Outputs["dataset"]; got != want {
		t.Errorf("after the return to the column: dataset = %s, want %s", got, want)
	}
}

func TestNewPipeline_InheritsOnlyAnswersThatFit(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		edit       func(*revisedSeries)
		difference string
	}{
		"only the name": {edit: func(*revisedSeries) {}},
		"wider pattern": {edit: func(p *revisedSeries) { p.settings.Source.Lake.Pattern = "*.csv*" }},
		"item filter": {edit: func(p *revisedSeries) {
			p.settings.Filter = []settings.Filter{{Column: "problem", Drop: []string{"x"}}}
		}},
		"other filter": {edit: func(p *revisedSeries) { p.settings.Filter = dropIDs(0) }, difference: "data.filter"},
		"other column": {edit: func(p *revisedSeries) { p.settings.Columns.Order = "time" }, difference: "data.columns.order"},
		"other source": {edit: func(p *revisedSeries) { p.settings.Source.Lake.URL = p.t.TempDir() }, difference: "source"},
		"other mask key": {difference: "mask.key", edit: func(p *revisedSeries) {
			key := filepath.Join(p.t.TempDir(), "key")
			p.mustSucceed(os.WriteFile(key, []byte("the key of another school"), 0o600))
			p.settings.MaskKey = "file:" + key
		}},
	} {
		t.Run(name, func(t *testing.T) {
			p := newRevisedSeries(t, "lake", "")
			p.send(week(1))
			p.extract()
			p.expireLake()
			p.stored.Pipeline = "feeder"
			p.settings.Name = "renamed"
			p.settings.Source.AcceptGap = true
			c.edit(p)
			p.send(edited(week(2), func(r *record) { r.Student += "b" })) // no student loses a history
			r := p.extract()

			inherits := c.difference == ""
			if r.Inherited != inherits {
				t.Errorf("Inherited = %t, want %t", r.Inherited, inherits)
			}
			if got := r.Dataset.Events > weekAnswers; got != inherits {
				t.Errorf("the dataset has %d events; want the feeding pipeline's answers: %t", r.Dataset.Events, inherits)
			}
			p.expectResult(r, "pipeline feeder, which feeds its model, because they differ in "+c.difference, !inherits)
		})
	}
}

// teamWeek returns a week in which two students have handed in one answer together.
func teamWeek() []record {
	records := week(1)
	records[1].ID = records[0].ID
	records[1].Updated++
	return records
}

func TestUpgrade_ReturnsTeamAnswersWithoutNewRecords(t *testing.T) {
	p, earlier := openStoredSeries(t, "team-level-26") // it has read resent(teamWeek())
	p.expectEvents(wire.TaskResult{Outputs: earlier}, teamWeek()[1:])
	p.expireLake()

	upgraded := p.extract()
	p.expectEvents(upgraded, teamWeek())
	p.expectResult(upgraded, "1 answer has a newer record with the same ID and time", true)
	p.send(mistagged(week(1)[2:])) // outdated records
	p.expectEvents(p.extract(), teamWeek())
}

func TestReproduction_ReadsEachPlanByTheRulesOfItsRun(t *testing.T) {
	// The pipeline has read resent(week(1)), and in a second run a newer record with half credit for the first answer.
	p, _ := openStoredSeries(t, "half-credit-level-26")
	p.extract()
	p.send(mistagged(week(1)[2:])) // outdated records
	p.sendHalfCredit(resent(resent(week(1)))[1:2])
	original := p.extract()
	p.expectEvents(original, slices.Delete(week(1), 1, 2))

	a := p.assignment(stagekind.Extract, p.settings, map[string]string{"recorded": original.Outputs["extraction"]})
	r, err := Tasks().Run(t.Context(), p.env, a)
	p.mustSucceed(err)
	p.expectResult(r, `"stored":true`, false)
	if got := r.Outputs["dataset"]; got != original.Outputs["dataset"] {
		t.Errorf("reproduced dataset = %s, want %s", got, original.Outputs["dataset"])
	}
}

// sendHalfCredit adds a file to the lake, in which the records have partial credit.
func (p *revisedSeries) sendHalfCredit(records []record) {
	p.t.Helper()
	p.sent += len(records)
	text := strings.NewReplacer("true", halfCredit, "false", halfCredit).Replace(recordsAsCSV(records))
	writeLakeFile(p.t, p.settings, 100_000+p.sent, text)
}

func TestWithdrawals_AreCountedAndStopARunOnlyIfMany(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "updated")
	p.send(week(1))
	p.mustSucceed(p.runPipeline())
	p.sendHalfCredit(resent(week(1))[:25])
	p.send(week(2))
	p.sendHalfCredit(resent(week(2))[:100]) // these answers were never accepted
	p.expectResult(p.extract(), `{"count":125,"what":"answer","reason":"`+withdrawnReason, true)
	p.mustSucceed(p.runPipeline())

	p.sendHalfCredit(resent(week(1))[25:100])
	p.expectError(p.runPipeline(), "now have a newer record that the job excludes")
}

func TestWithdrawals_ApplyToImports(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "updated")
	p.settings.Filter = []settings.Filter{{Column: "skill", Drop: []string{"s0x"}}}
	for _, kind := range []stagekind.Kind{stagekind.Import, stagekind.Extract} {
		r, err := p.readFile(kind, slices.Concat(mistagged(resent(week(1)[:1])), week(1)))
		p.mustSucceed(err)
		p.expectEvents(r, week(1)[1:])
		p.expectResult(r, withdrawnReason, true)
	}
}

func TestSecondTries_AreKeptWithTheAdvisedID(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "updated")
	tryAgain := func(r *record) {
		r.Time += 86400
		r.Correct = !r.Correct
	}
	p.send(slices.Concat(week(1), edited(resent(week(1)), tryAgain)))
	p.expectResult(p.extract(), "set data.columns.id to 'id + time'", true)
	p.settings.Columns.ID = "id + time"
	r := p.extract()
	p.expectResult(r, "second try", false)
	m, err := lake.ReadManifest(t.Context(), p.env.Blobs, r.Outputs["dataset"])
	p.mustSucceed(err)
	if m.Events != 2*weekAnswers {
		t.Errorf("events = %d, want %d", m.Events, 2*weekAnswers)
	}
}
