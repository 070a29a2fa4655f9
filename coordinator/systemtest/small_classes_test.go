//go:build quarter

package systemtest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/jobfile/templates"
	"cohort/coordinator/wire"
	"cohort/dataplane/table/logtest"
)

// readAssistments reads an ASSISTments log, which has no times. It spreads each student's answers over a month, and omits
// students with fewer than two answers per day. An answer with several skills keeps the first.
func readAssistments(t *testing.T, name string) answerBook {
	const days = 30
	book := answerBook{}
	seen := map[string]bool{}
	for _, row := range readLogRows(t, logtest.RealLog(t, name)) {
		if !seen[row[0]] {
			seen[row[0]] = true
			book[row[1]] = append(book[row[1]], wire.Attempt{ID: row[0], Item: row[2], Skill: row[3], Correct: row[5] == "1"})
		}
	}
	maps.DeleteFunc(book, func(_ string, answers []wire.Attempt) bool { return len(answers) < 2*days })
	for _, answers := range book {
		for k := range answers {
			answers[k].Time = time.Date(2009, time.September, 1+k*days/len(answers), 8, 0, 10*k, 0, time.UTC).UnixMicro()
		}
	}
	return book
}

// readAlgebra reads Algebra 2005. It shrinks each week to a day, because the cost of a replay depends on the number of nights.
func readAlgebra(t *testing.T) answerBook {
	log := readDatedLog(t, logtest.RealLog(t, "algebra2005_events.csv.gz"))
	days := slices.SortedFunc(maps.Keys(log), time.Time.Compare)
	start := days[0].UnixMicro()
	book := answerBook{}
	for _, day := range days {
		for student, answers := range log[day] {
			for _, answer := range answers {
				answer.Time = start + (answer.Time-start)/7
				book[student] = append(book[student], answer)
			}
		}
	}
	return book
}

// drawClasses returns the logs of disjoint random classes with the given numbers of students.
func drawClasses(book answerBook, sizes ...int) (classes []datedLog) {
	students := book.students()
	order := rand.New(rand.NewPCG(1, 1)).Perm(len(students))
	for _, size := range sizes {
		class := datedLog{}
		for _, k := range order[:size] {
			for _, answer := range book[students[k]] {
				class.add(students[k], answer)
			}
		}
		order = order[size:]
		classes = append(classes, class)
	}
	return classes
}

// measureLiveAUC replays a whole log with a job file. It returns 0 if the subtest is not selected, or does not finish.
func measureLiveAUC(t *testing.T, name string, log datedLog, job string) (auc float64) {
	days := slices.SortedFunc(maps.Keys(log), time.Time.Compare)
	nights := 1 + int(days[len(days)-1].Sub(days[0]).Hours()/24)
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) { auc = replayNights(t, log, job, nights).liveAUC() })
	})
	return auc
}

func TestSmallClasses_TemplateKeepsUpWithTheStarter(t *testing.T) {
	if os.Getenv("COHORT_WHOLE_YEAR") == "" {
		t.Skip("a measurement: set COHORT_TEST_DATA and COHORT_WHOLE_YEAR to run it")
	}
	logs := map[string]answerBook{
		"algebra2005": readAlgebra(t),
		"assist2009":  readAssistments(t, "assist2009_events.csv.gz"),
		"assist2017":  readAssistments(t, "assist2017_events.csv.gz"),
	}
	// Without test students, every run skips its training.
	starterOnly := strings.Replace(templates.Course, "split: {", "split: {test: 0.0001, ", 1)

	var gains, classes float64
	for _, source := range slices.Sorted(maps.Keys(logs)) {
		for k, class := range drawClasses(logs[source], 30, 32, 35) {
			name := fmt.Sprint(source, "-", k)
			template := measureLiveAUC(t, name+"-template", class, templates.Course)
			starter := measureLiveAUC(t, name+"-starter", class, starterOnly)
			if template != 0 && starter != 0 {
				t.Logf("%s: live AUC %.4f with the template, %.4f with the starter alone", name, template, starter)
				gains += template - starter
				classes++
			}
		}
	}
	t.Logf("mean gain over the starter in %.0f classes: %+.4f", classes, gains/classes)
	if gains < -0.005*classes {
		t.Errorf("the template loses %.4f of live AUC, want at most 0.005", -gains/classes)
	}
}
