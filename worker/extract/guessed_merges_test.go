package extract

import (
	"fmt"
	"slices"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/dataplane"
	"cohort/dataplane/decision"
	"cohort/dataplane/lake"
)

const guessedMergesError = "would lose all their answers"

// partnerRows returns newer copies of the first week's answers for new partners of the students u<from> to u<to-1>.
func partnerRows(from, to int) (rows []record) {
	for k := from; k < to; k++ {
		own := onlyStudent(week(1), fmt.Sprint("u", k))
		rows = append(rows, edited(resent(own), func(r *record) { r.Student += "partner" })...)
	}
	return rows
}

func TestRefuseGuessedMerges_NeedsMoreThanThreeStudentsAndATenth(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		removed, students int
		want              bool
	}{
		{removed: 3, students: 6},
		{removed: 4, students: 39, want: true},
		{removed: 4, students: 40},
	} {
		f := revisionFindings{rule: decision.MoveAccounts}
		f.moves.Students = int64(c.students)
		f.moves.Keys = map[string][]dataplane.AnswerKey{}
		for k := range c.removed {
			f.moves.Keys[fmt.Sprint(k)] = nil
		}
		got := refuseGuessedMerges(f, lake.Moves{}) != nil
		if got != c.want {
			t.Errorf("%d of %d students: refused = %t, want %t", c.removed, c.students, got, c.want)
		}
	}
}

func TestGuessedMerges_StopEvenTheFirstRun(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "updated")
	all := slices.Concat(week(1), partnerRows(0, 10))
	p.send(all)
	_, err := p.tryExtract()
	p.expectError(err, "10 of 30 students "+guessedMergesError)
	_, err = p.readFile(stagekind.Import, all)
	p.expectError(err, guessedMergesError)

	p.settings.Columns.IDUnique = new(false)

	p.expectEvents(p.extract(), all)
}

func TestGuessedMerges_DoNotCountEarlierMerges(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "updated")
	p.send(week(1))
	p.send(partnerRows(0, 3))
	p.extract()

	p.send(partnerRows(3, 6))
	p.extract()

	p.send(partnerRows(6, 10))
	_, err := p.tryExtract()
	p.expectError(err, "4 of 24 students "+guessedMergesError)
}
