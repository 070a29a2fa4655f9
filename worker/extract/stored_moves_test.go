package extract

import (
	"slices"
	"testing"
)

// resentBy returns the first week's answers of student u7, as newer records of another student.
func resentBy(student string) []record {
	own := slices.DeleteFunc(week(1), func(r record) bool { return r.Student != "u7" })
	return edited(resent(own), func(r *record) { r.Student = student })
}

// newMergedSeries returns a pipeline whose last run has moved the answers of u7 to the student "merged".
func newMergedSeries(t *testing.T, idUnique *bool) *revisedSeries {
	t.Helper()
	p := newRevisedSeries(t, "lake", "updated")
	p.settings.Columns.IDUnique = idUnique
	p.send(week(1))
	p.extract()
	p.send(resentBy("merged"))
	p.expectEvents(p.extract(), slices.Concat(withoutStudent(week(1), "u7"), resentBy("merged")))
	return p
}

func TestMoves_ToAnErasedStudentOutliveAnEditOfUpdated(t *testing.T) {
	t.Parallel()
	for _, updated := range []string{"", "time"} {
		p := newMergedSeries(t, new(true))
		p.erase("merged")

		p.settings.Columns.Updated = updated
		p.expectEvents(p.extract(), withoutStudent(week(1), "u7"))
		p.send(week(2))
		p.extract()

		p.expectEvents(p.reread(), slices.Concat(withoutStudent(week(1), "u7"), week(2)))
	}
}

func TestMoves_ToAnErasedStudentOutliveARunBeforeTheRewrite(t *testing.T) {
	t.Parallel()
	p := newMergedSeries(t, new(true))
	unrewritten := *p.stored
	p.erase("merged")
	p.stored = &unrewritten

	p.send(week(2))

	p.expectEvents(p.extract(), slices.Concat(withoutStudent(week(1), "u7"), week(2)))
}

func TestMoves_DoNotBecomeFinalOnAGuess(t *testing.T) {
	t.Parallel()
	p := newMergedSeries(t, nil)
	p.expireLake()
	p.send(week(2))

	p.settings.Columns.Updated = "time"
	_, err := p.tryExtract()
	p.expectError(err, "would make the move of 8 answers to other students final")

	p.settings.Columns.IDUnique = new(false)
	p.expectEvents(p.extract(), slices.Concat(week(1), resentBy("merged"), week(2)))
}

func TestMoves_OutliveAMisspeltColumnOfRevisions(t *testing.T) {
	t.Parallel()
	p := newMergedSeries(t, new(true))

	p.settings.Columns.Updated = "changed"
	_, err := p.tryExtract()

	p.expectError(err, `column "changed" has no value in any row, so earlier corrections would be undone`)
}

func TestMoves_WithoutRevisionsCauseAWarning(t *testing.T) {
	t.Parallel()
	for updated, want := range map[string]bool{"": true, "updated": false} {
		p := newRevisedSeries(t, "lake", updated)
		p.settings.Columns.IDUnique = new(true)
		p.send(week(1))
		p.expectResult(p.extract(), "data.columns.id_unique has no effect", want)
	}
}
