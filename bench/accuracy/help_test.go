//go:build accuracy

package accuracy

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"
	"strconv"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/student/progress"
	"cohort/coordinator/student/work"
	"cohort/dataplane"
)

const (
	classSize     = 31
	minActive     = 10 // students with work in the period, below which a class is skipped
	laterAnswers  = 20
	undatedPeriod = 100 // answers; the default of the Class screen
	tuningWeeks   = 20  // the thresholds were chosen on these first weeks of Algebra 2005, and on nothing else
)

// classView is what a teacher sees of one class at one time, with what happened next.
type classView struct {
	active, flagged     int
	ofFlagged, ofOthers []float64 // each student's fraction of correct answers among the next laterAnswers
}

// addStudent assesses a student after the first answers of a history.
func (v *classView) addStudent(history []progress.Answer, seen int, period work.Period) {
	w := work.Summarise(history[:seen], period, strings.Clone)
	if w.Total.Answers == 0 {
		return
	}
	v.active++
	group := &v.ofOthers
	if len(w.NeedsHelp) > 0 {
		v.flagged++
		group = &v.ofFlagged
	}
	if seen+laterAnswers > len(history) {
		return
	}
	correct := 0.0
	for _, a := range history[seen : seen+laterAnswers] {
		if a.Correct {
			correct++
		}
	}
	*group = append(*group, correct/laterAnswers)
}

func TestNeedsHelp_FlagsFewStudentsWhoThenDoWorse(t *testing.T) {
	class := sortByFirstAnswer(readAlgebraHistories(t))[:classSize]
	weeks := make([]classView, 41)
	for k := range weeks {
		since := time.Date(2005, time.August, 29+7*k, 0, 0, 0, 0, time.UTC)
		end := since.AddDate(0, 0, 7).UnixMicro()
		for _, history := range class {
			seen := sort.Search(len(history), func(n int) bool { return history[n].Time >= end })
			weeks[k].addStudent(history, seen, work.Period{Since: since})
		}
		if 3*weeks[k].flagged > classSize {
			t.Errorf("week %d: %d of %d students are flagged, want at most a third", k+1, weeks[k].flagged, classSize)
		}
	}
	checkViews(t, "algebra2005, tuning weeks", weeks[:tuningWeeks])
	checkViews(t, "algebra2005, later weeks", weeks[tuningWeeks:])
	checkViews(t, "algebra2005, eighth month", weeks[30:35])
}

// The logs have neither dates nor classes, so consecutive students form a class, and each is seen halfway through.
func TestNeedsHelp_PredictsErrorsWithoutDates(t *testing.T) {
	for _, name := range []string{"assist2009", "assist2017"} {
		histories := sortByFirstAnswer(readUndatedHistories(t, name))
		histories = slices.DeleteFunc(histories, func(h []progress.Answer) bool { return len(h) < 2*laterAnswers })
		var views []classView
		for class := range slices.Chunk(histories, classSize) {
			var view classView
			for _, history := range class {
				view.addStudent(history, len(history)/2, work.Period{Latest: undatedPeriod})
			}
			views = append(views, view)
		}
		checkViews(t, name, views)
	}
}

func checkViews(t *testing.T, name string, views []classView) {
	t.Helper()
	var counts, fractions, gaps, flagged, others []float64
	for _, v := range views {
		if v.active < minActive {
			continue
		}
		counts = append(counts, float64(v.flagged))
		fractions = append(fractions, float64(v.flagged)/float64(v.active))
		flagged = append(flagged, v.ofFlagged...)
		others = append(others, v.ofOthers...)
		if len(v.ofFlagged) > 0 && len(v.ofOthers) > 0 {
			gaps = append(gaps, averageOf(v.ofOthers)-averageOf(v.ofFlagged))
		}
	}
	if len(gaps) == 0 {
		t.Fatalf("%s: no class has both flagged and other students", name)
	}
	t.Logf("%s, %d views: flagged %s, of active students %s; next answers %.3f against %.3f, gap %s",
		name, len(counts), describeSpread(counts), describeSpread(fractions), averageOf(flagged), averageOf(others), describeSpread(gaps))
	if gap := averageOf(others) - averageOf(flagged); gap < 0.05 {
		t.Errorf("%s: the next answers of flagged students are %.3f less often correct, want at least 0.05", name, gap)
	}
}

func averageOf(values []float64) (mean float64) {
	for _, v := range values {
		mean += v / float64(len(values))
	}
	return mean
}

// describeSpread formats the median and the range.
func describeSpread(values []float64) string {
	sorted := slices.Sorted(slices.Values(values))
	n := len(sorted)
	return fmt.Sprintf("%.2f (%.2f to %.2f)", (sorted[(n-1)/2]+sorted[n/2])/2, sorted[0], sorted[n-1])
}

func sortByFirstAnswer(byStudent map[string][]progress.Answer) (histories [][]progress.Answer) {
	for _, student := range slices.Sorted(maps.Keys(byStudent)) {
		histories = append(histories, byStudent[student])
	}
	slices.SortStableFunc(histories, func(a, b []progress.Answer) int { return cmp.Compare(a[0].Time, b[0].Time) })
	return histories
}

// readUndatedHistories reads an ASSISTments log, and merges the rows of an answer with several skills.
func readUndatedHistories(t *testing.T, name string) map[string][]progress.Answer {
	t.Helper()
	events := map[string][]dataplane.Event{}
	for _, row := range readRealLog(t, name)[1:] {
		order, err := strconv.ParseInt(row[0], 10, 64)
		noError(t, err)
		events[row[1]] = append(events[row[1]], dataplane.Event{Time: order, Item: row[2], Skill: row[3], Correct: row[5] == "1"})
	}
	histories := map[string][]progress.Answer{}
	for student, own := range events {
		slices.SortFunc(own, func(a, b dataplane.Event) int {
			return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Skill, b.Skill))
		})
		histories[student] = progress.AnswersOf(own)
	}
	return histories
}
