//go:build quarter

package systemtest

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/jobfile/templates"
	"cohort/dataplane/table/logtest"
)

func readAlgebraForMeasurement(t *testing.T) datedLog {
	if os.Getenv("COHORT_WHOLE_YEAR") == "" {
		t.Skip("a measurement: set COHORT_TEST_DATA and COHORT_WHOLE_YEAR to run it")
	}
	return readDatedLog(t, logtest.RealLog(t, "algebra2005_events.csv.gz"))
}

// Every other replay checks that sound answers raise no alert.
func TestLiveQuality_AlertsOnInvertedOutcomes(t *testing.T) {
	log := readAlgebraForMeasurement(t)
	book := answerBook{}
	for _, day := range slices.SortedFunc(maps.Keys(log), time.Time.Compare) {
		for student, answers := range log[day] {
			book[student] = append(book[student], answers...)
		}
	}
	for k, class := range drawClasses(book, 30, 30, 30) {
		soundLessons := []int{10, 50, 135}[k] // the last class has a trained model by then
		t.Run(fmt.Sprint("after-", soundLessons), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { replayInversion(t, class, soundLessons) })
		})
	}
}

func replayInversion(t *testing.T, class datedLog, soundLessons int) {
	const lessonsPerWeek = 5
	days := slices.SortedFunc(maps.Keys(class), time.Time.Compare)
	sleep(time.Until(days[0].Add(4 * time.Hour)))
	r := startNightlyReplay(t, templates.Course)
	defer r.close()
	for _, day := range days[:soundLessons] {
		r.passDay(day, class[day])
	}
	r.isBroken = true
	for n, day := range days[soundLessons:][:lessonsPerWeek] {
		for _, answers := range class[day] {
			for k := range answers {
				answers[k].Correct = !answers[k].Correct
			}
		}
		r.passDay(day, class[day])
		if text := r.liveAlert(); text != "" {
			t.Logf("after %d inverted lessons: %s", n+1, text)
			return
		}
	}
	t.Error("a week of inverted outcomes has raised no alert")
}
