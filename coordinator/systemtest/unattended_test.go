//go:build quarter

package systemtest

import (
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/jobfile"
)

// A schoolCalendar says what happens on each day. Days count from 0.
type schoolCalendar struct {
	// days has a letter for each day: U for the first lesson of a unit, L for another lesson, h for the homework of two
	// pupils, and a dot for a day without answers.
	days string
	// events happen after a day's lesson, and before that night's runs.
	events map[int]func(*unattendedYear)
	// leaderLoss is the day during whose nightly runs the leader stops. The later days have one coordinator.
	leaderLoss int
}

// shortCalendar has every kind of event, and a holiday that is longer than every period in the templates but the training window.
func shortCalendar() schoolCalendar {
	return schoolCalendar{
		days: "ULUh" + "......h" + "ULU.",
		events: map[int]func(*unattendedYear){
			1:  (*unattendedYear).scale,
			2:  (*unattendedYear).erasePupil,
			3:  (*unattendedYear).acceptGap,
			4:  (*unattendedYear).editJobFile,
			7:  (*unattendedYear).erasePupil,
			10: (*unattendedYear).tryExperiment,
			11: (*unattendedYear).breakExport,
			12: (*unattendedYear).replaceExport,
			13: (*unattendedYear).enrolClass,
		},
		leaderLoss: 0,
	}
}

// wholeCalendar has 38 weeks in four terms. The last holiday is longer than the edited training window.
func wholeCalendar() schoolCalendar {
	term := func(weeks int) string { return strings.Repeat("ULhL...", weeks) }
	holiday := func(weeks int) string { return strings.Repeat(".", 7*weeks-1) + "h" }
	return schoolCalendar{
		days: term(7) + holiday(2) + term(7) + holiday(2) + term(9) + holiday(4) + term(7),
		events: map[int]func(*unattendedYear){
			16:  (*unattendedYear).scale,
			29:  (*unattendedYear).erasePupil,
			42:  (*unattendedYear).editJobFile,
			63:  (*unattendedYear).enrolClass,
			71:  (*unattendedYear).acceptGap,
			78:  (*unattendedYear).tryExperiment,
			92:  (*unattendedYear).breakExport,
			96:  (*unattendedYear).replaceExport,
			116: (*unattendedYear).erasePupil,
			217: (*unattendedYear).enrolClass,
			240: (*unattendedYear).erasePupil,
		},
		leaderLoss: 3,
	}
}

// unattendedYear is a school with three courses that retrain every night. Its nodes run only around the nightly runs,
// because a year of heartbeats would take hours to simulate.
type unattendedYear struct {
	*school
	fromStarter *yearCourse
	fromExport  *yearCourse // reads an uploaded export, and the attempts
	fromLake    *yearCourse // reads daily exports, which expire

	day     int
	lakeDir string
	exports map[int]answerBook // the correct content of the lake's files, by day
	broken  int                // the day whose export is broken, or 0
	seen    map[string]bool    // the jobs and alerts that have been checked
}

func (y *unattendedYear) allCourses() []*yearCourse {
	return []*yearCourse{y.fromStarter, y.fromExport, y.fromLake}
}

// lessonStart returns the time of a day's lesson. The simulated clock starts on the day before day 0.
func lessonStart(day int) time.Time { return time.Date(2000, 1, 2+day, 9, 0, 0, 0, time.UTC) }

// nightAfter returns the time of the runs that follow a day's lesson.
func nightAfter(day int) time.Time { return lessonStart(day).Add(18 * time.Hour) }

func openUnattendedYear(t *testing.T, seed uint64) *unattendedYear {
	y := &unattendedYear{
		school:      &school{logf: t.Logf},
		fromStarter: newYearCourse("algebra", rand.New(rand.NewPCG(seed, 1))),
		fromExport:  newYearCourse("biology", rand.New(rand.NewPCG(seed, 2))),
		fromLake:    newYearCourse("chemistry", rand.New(rand.NewPCG(seed, 3))),
		lakeDir:     t.TempDir(),
		exports:     map[int]answerBook{},
		seen:        map[string]bool{},
	}
	y.hold.stages = map[string]string{}
	y.startCluster(t)
	// These settings apply from the first restart on, which precedes all jobs.
	y.cut = consensus.Snapshots{Every: 10 * time.Second, After: 200, Keep: 50} // keeps restarts cheap
	y.rules = jobfile.DefaultAlertRules()
	y.cores = 1
	return y
}

// passDay simulates a day and its nightly runs.
func (y *unattendedYear) passDay(calendar schoolCalendar) {
	night := nightAfter(y.day)
	y.suspendUntil(night.Add(-20 * time.Second))
	y.holdLessons(calendar.days[y.day])
	if event := calendar.events[y.day]; event != nil {
		event(y)
	}
	if time.Now().After(night) {
		y.t.Fatalf("day %d: the simulation was not ready for the nightly runs", y.day)
	}
	sleep(time.Until(night))
	if y.day == calendar.leaderLoss {
		y.loseLeader()
	}
	y.awaitRuns(night)
	y.checkNight()
	if y.day == calendar.leaderLoss {
		y.removeFollowers()
	}
}

// The job files are the templates. Only the runs on a broken export may fail or alert, and every history is complete.
// COHORT_WHOLE_YEAR=1 selects the long calendar.
func TestSchoolYear_TemplatesRetrainUnattended(t *testing.T) {
	calendar := shortCalendar()
	if os.Getenv("COHORT_WHOLE_YEAR") != "" {
		calendar = wholeCalendar()
	}
	synctest.Test(t, func(t *testing.T) {
		y := openUnattendedYear(t, uint64(firstQuarter(t)))
		defer y.close()
		y.openCourses()
		for y.day = range len(calendar.days) {
			y.passDay(calendar)
		}
		y.checkEndOfYear()
	})
}
