package extract

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/settings"
)

const tieWarning = "the same revision"

// export adds a file to the lake. Its revisions are Unix milliseconds, and its column "consent" is "no" for the given student.
func (p *revisedSeries) export(name, withoutConsent string, records ...[]record) {
	p.t.Helper()
	rows := edited(slices.Concat(records...), func(r *record) { r.Updated += 1000 * termStart })
	var text strings.Builder
	for line := range strings.Lines(recordsAsCSV(rows)) {
		switch {
		case text.Len() == 0:
			text.WriteString("consent,")
		case strings.HasPrefix(line, withoutConsent+","):
			text.WriteString("no,")
		default:
			text.WriteString("yes,")
		}
		text.WriteString(line)
	}
	path := filepath.Join(p.settings.Source.Lake.URL, name)
	p.mustSucceed(os.MkdirAll(filepath.Dir(path), 0o700))
	p.mustSucceed(os.WriteFile(path, []byte(text.String()), 0o600))
}

// expectRuns checks the next increment and a reread.
func (p *revisedSeries) expectRuns(want []record, warning string) {
	p.t.Helper()
	increment := p.extract()
	p.expectEvents(increment, want)
	p.expectEvents(p.reread(), want)
	if warning == "" {
		p.expectResult(increment, tieWarning, false)
		return
	}
	p.expectResult(increment, warning, true)
	p.expectResult(increment, "data.columns.updated", true)
}

// newSnapshotSeries returns a pipeline that needs consent, and has read the first week from a name that sorts after October's.
func newSnapshotSeries(t *testing.T, idUnique *bool) *revisedSeries {
	t.Helper()
	p := newRevisedSeries(t, "lake", "updated")
	p.settings.Columns.IDUnique = idUnique
	p.settings.Filter = []settings.Filter{{Column: "consent", Keep: []string{"yes"}}}
	p.export("9-30.csv", "", week(1))
	p.extract()
	return p
}

// bulkMerged gives the answers of u7 to another student, without new revisions.
func bulkMerged(records []record) []record {
	return edited(records, func(r *record) {
		if r.Student == "u7" {
			r.Student = "merged"
		}
	})
}

func TestTies_LaterFileWithdrawsAndRestoresConsent(t *testing.T) {
	t.Parallel()
	p := newSnapshotSeries(t, nil)

	p.export("10-01.csv", "u7", week(1), week(2))
	p.expectRuns(withoutStudent(slices.Concat(week(1), week(2)), "u7"), "")

	p.export("10-02.csv", "", week(1), week(2), week(3))
	p.expectRuns(slices.Concat(week(1), week(2), week(3)), "")
}

func TestTies_EquallyLateFileWithdrawsNothing(t *testing.T) {
	t.Parallel()
	p := newSnapshotSeries(t, nil)

	p.export("10-01.csv", "u7", week(1))

	p.expectRuns(week(1), "8 answers have a record with the same revision that the job excludes")
}

func TestTies_SkillFilterWithdrawsNothing(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "updated")
	p.settings.Filter = []settings.Filter{{Column: "skill", Drop: []string{"s0x"}}}
	p.export("9-30.csv", "", week(1))
	p.extract()

	p.export("10-01.csv", "", mistagged(week(1)[:20]), week(2))

	p.expectRuns(slices.Concat(week(1), week(2)), "")
}

func TestTies_LaterFileMovesAnswersOnlyWithUniqueIDs(t *testing.T) {
	t.Parallel()
	merged := bulkMerged(slices.Concat(week(1), week(2)))
	both := slices.Concat(week(1), bulkMerged(week(2)), onlyStudent(bulkMerged(week(1)), "merged"))
	for name, c := range map[string]struct {
		idUnique *bool
		want     []record
		warning  string
	}{
		"unique":     {idUnique: new(true), want: merged},
		"undeclared": {want: both, warning: "8 answers have another record with the same ID, time and revision"},
		"shared":     {idUnique: new(false), want: both},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newSnapshotSeries(t, c.idUnique)
			p.export("10-01.csv", "", merged)
			p.expectRuns(c.want, c.warning)
		})
	}
}

func onlyStudent(records []record, student string) []record {
	return slices.DeleteFunc(slices.Clone(records), func(r record) bool { return r.Student != student })
}

func TestTies_MoveToAnErasedStudentOutlivesAReread(t *testing.T) {
	t.Parallel()
	p := newSnapshotSeries(t, new(true))
	p.export("10-01.csv", "", bulkMerged(week(1)), bulkMerged(week(2)))
	p.extract()

	p.erase("merged")
	p.export("10-02.csv", "", week(3))

	p.expectRuns(slices.Concat(withoutStudent(week(1), "u7"), withoutStudent(week(2), "u7"), week(3)), "")
}

func TestTies_KeepAllSkillsUntilTheExportsDateDecides(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "updated")
	retagged := slices.Concat(mistagged(week(1)[:20]), week(1)[20:], week(2))
	p.export("exported=2026-01-09/answers.csv", "", week(1))
	p.extract()
	p.export("exported=2026-01-16/answers.csv", "", retagged)
	p.expectRuns(slices.Concat(week(1)[:20], retagged), "20 answers have records with the same revision, but other skills")

	p.settings.Columns.Updated = "exported"

	p.expectRuns(retagged, "")
}

func TestTies_AreReproducedByTheRulesOfEachRun(t *testing.T) {
	// The pipeline filters by consent. It has read an export of week 1, and then one of weeks 1 and 2 without the consent of u7.
	p, earlier := openStoredSeries(t, "withdrawn-consent-level-27")
	p.expectEvents(wire.TaskResult{Outputs: earlier}, slices.Concat(week(1), withoutStudent(week(2), "u7")))
	p.export("3.csv", "u7", week(1), week(2), week(3))
	later := p.extract()
	p.expectEvents(later, withoutStudent(slices.Concat(week(1), week(2), week(3)), "u7"))

	for _, original := range []map[string]string{earlier, later.Outputs} {
		a := p.assignment(stagekind.Extract, p.settings, map[string]string{"recorded": original["extraction"]})
		r, err := Tasks().Run(t.Context(), p.env, a)
		p.mustSucceed(err)
		if got := r.Outputs["dataset"]; got != original["dataset"] {
			t.Errorf("reproduced dataset = %s, want %s", got, original["dataset"])
		}
	}
}
