//go:build quarter

package systemtest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/jobfile/templates"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/poll"
)

// lakeDays is the number of days for which the lake keeps an export.
const lakeDays = 7

// pipelineFor fills in the pipeline template: the names, the source, and the time of the runs.
func pipelineFor(c *yearCourse, source string) string {
	text := strings.NewReplacer(
		"name: retrain", "name: "+c.name, "algebra", c.name, "# course:", "course:", "# schedule:", "schedule:",
		"0 3 * * 1", "0 3 * * *", "Europe/Berlin", "UTC",
	).Replace(templates.Pipeline)
	return regexp.MustCompile(`(?m)^source:.*\n( .*\n)*`).ReplaceAllLiteralString(text, "source: "+source+"\n")
}

// lakePipeline promotes only better models, so that most of its answers must reach the pupils without a new version.
func (y *unattendedYear) lakePipeline(pattern string) string {
	text := pipelineFor(y.fromLake, fmt.Sprintf("{kind: lake, lake: {url: %q, pattern: %q}}", y.lakeDir, pattern))
	return strings.Replace(text, "accept_newer: true", "accept_newer: false", 1)
}

// openCourses runs the three job files. The courses without a starter have had a week of lessons.
func (y *unattendedYear) openCourses() {
	y.suspendUntil(nightAfter(-1).Add(time.Hour))
	exported := answerBook{}
	for day := -6; day < -1; day++ {
		y.writeExport(day, y.fromLake.teach(y.fromLake.pupils, lessonStart(day)))
		for student, answers := range y.fromExport.teach(y.fromExport.pupils, lessonStart(day)) {
			exported[student] = append(exported[student], answers...)
		}
	}
	hash, err := lake.Write(y.t.Context(), y.api.Blobs(lake.ErrNotFound), exportOf(exported, false))
	y.must(err)
	data := fmt.Sprintf("\ndata:\n  events: sha256:%s\n  events_name: export.csv\n", hash)

	y.fromStarter.unit = -1 // its first lesson begins unit 0
	y.runFile(y.fromStarter, templates.Course)
	y.runFile(y.fromExport, strings.Replace(pipelineFor(y.fromExport, "{kind: attempts}"), "\ndata:\n", data, 1))
	y.runFile(y.fromLake, y.lakePipeline("day*.csv"))
}

// runFile stores a job file's schedule, and runs the job once.
func (y *unattendedYear) runFile(c *yearCourse, text string) {
	spec, err := jobfile.ParseSpec(c.name+".yaml", []byte(text))
	y.must(err)
	c.replicas = spec.Deploy.Replicas
	_, err = y.api.PutSchedule(y.t.Context(), wire.ScheduleRequest{Spec: text})
	y.must(err)
	_, err = y.api.TriggerSchedule(y.t.Context(), c.name)
	y.must(err)
	sleep(time.Second)
	y.within(5*time.Minute, y.unfinishedWork)
	y.checkJobs()
}

// suspendUntil stops all nodes, and restarts them at the given time.
func (y *unattendedYear) suspendUntil(at time.Time) {
	nodes := yearSimulation{simCluster: y.simCluster}
	nodes.stopAll()
	nodes.sleepUntil(at)
	nodes.startAll(false)
	y.startWorkers()
	y.within(time.Minute, y.wrongReplicas)
}

// holdLessons delivers a day's answers. See schoolCalendar.days for the kinds of days.
func (y *unattendedYear) holdLessons(kind byte) {
	y.must(os.RemoveAll(y.exportPath(y.day - lakeDays)))
	if kind == '.' {
		return
	}
	for _, c := range y.allCourses() {
		pupils := c.pupils
		switch kind {
		case 'U':
			c.unit++
		case 'h':
			pupils = pupils[1:3]
		}
		y.deliver(c, c.teach(pupils, lessonStart(y.day)))
	}
}

func (y *unattendedYear) deliver(c *yearCourse, book answerBook) {
	if c == y.fromLake {
		y.writeExport(y.day, book)
		return
	}
	for _, student := range book.students() {
		_, err := y.direct[y.leader()].SendAttempts(y.t.Context(), c.name, student, book[student])
		y.must(err)
	}
}

func (y *unattendedYear) exportPath(day int) string {
	return filepath.Join(y.lakeDir, "day-"+lessonStart(day).Format(time.DateOnly)+".csv")
}

func (y *unattendedYear) writeExport(day int, book answerBook) {
	y.exports[day] = book
	y.must(os.WriteFile(y.exportPath(day), exportOf(book, false), 0o600))
}

// breakExport inverts the outcomes in today's export.
func (y *unattendedYear) breakExport() {
	y.broken = y.day
	y.must(os.WriteFile(y.exportPath(y.day), exportOf(y.exports[y.day], true), 0o600))
}

func (y *unattendedYear) replaceExport() {
	y.writeExport(y.broken, y.exports[y.broken])
	y.broken = 0
}

// editJobFile changes the source after its first exports have expired, and shortens the training window so that it no
// longer covers the first unit.
func (y *unattendedYear) editJobFile() {
	window := fmt.Sprintf("train_window: %dd", y.day/2)
	y.runFile(y.fromLake, strings.Replace(y.lakePipeline("*.csv"), "train_window: 365d", window, 1))
}

// scale adds a replica to a deployment, as "cohort deploy scale" does.
func (y *unattendedYear) scale() {
	c := y.fromStarter
	c.replicas++
	d, _ := y.view().Deployment(nil, c.name)
	spec := d.Spec
	spec.Replicas = c.replicas
	_, err := y.api.StartDeployment(y.t.Context(), c.name, wire.DeployRequest{Version: d.Base(), Spec: spec, Auto: true})
	y.must(err)
}

// tryExperiment deploys a version with another seed, and rolls it back.
func (y *unattendedYear) tryExperiment() {
	c := y.fromLake
	schedule, _ := y.view().Schedule(nil, c.name)
	spec, err := jobfile.ParseStored(c.name, schedule.Spec)
	y.must(err)
	spec.Train.Seed++
	spec.Gates = jobfile.GatesSpec{Quality: true}
	y.runOnce(spec, "train.seed", "gates")
	_, err = y.api.RollBackDeployment(y.t.Context(), c.name, wire.TrafficRequest{})
	y.must(err)
	y.checkHistoryLengths(c)
}

// acceptGap reads the lake with source.accept_gap, which is a regular run.
func (y *unattendedYear) acceptGap() {
	schedule, _ := y.view().Schedule(nil, y.fromLake.name)
	spec, err := jobfile.ParseStored(schedule.Name, schedule.Spec)
	y.must(err)
	spec.Source.AcceptGap = true
	y.runOnce(spec, "source.accept_gap")
	y.checkHistoryLengths(y.fromLake)
}

func (y *unattendedYear) runOnce(spec jobfile.Spec, overrides ...string) {
	text, err := spec.Text()
	y.must(err)
	_, err = y.submit(wire.SubmitRequest{Spec: text, Overrides: strings.Join(overrides, ","), Release: true}, false)
	y.must(err)
	y.within(5*time.Minute, y.unfinishedWork)
}

func (y *unattendedYear) enrolClass() {
	for _, c := range y.allCourses() {
		c.enrolClass(20)
	}
}

// erasePupil erases a pupil who is in every course, and in the uploaded export.
func (y *unattendedYear) erasePupil() {
	const position = 10
	id := y.fromStarter.pupils[position].id
	_, err := y.api.ForgetStudents(y.t.Context(), wire.ForgetStudentsRequest{Students: []wire.StudentToForget{{Student: id}}})
	y.must(err)
	y.erased = append(y.erased, erasedStudent{id: id})
	for _, c := range y.allCourses() {
		c.pupils = slices.Delete(c.pupils, position, position+1)
	}
}

// loseLeader stops the leader during a nightly run, and restarts it once another coordinator has taken over.
func (y *unattendedYear) loseLeader() {
	isPipeline := func(j *wire.Job) bool { return j.Kind == "pipeline" }
	hasStarted := func() bool { return slices.ContainsFunc(y.view().OpenJobs(), isPipeline) }
	poll.Every(time.Millisecond).Within(time.Minute).Until(y.t, fmt.Sprint("the run of day ", y.day), hasStarted)
	nodes := yearSimulation{simCluster: y.simCluster}
	lost := y.leader()
	nodes.stopIfRunning(lost)
	y.leader()
	y.startCoordinator(lost)
}

// removeFollowers leaves one coordinator, which takes much less CPU time to simulate than three.
func (y *unattendedYear) removeFollowers() {
	nodes := yearSimulation{simCluster: y.simCluster}
	leader := y.leader()
	y.api = y.direct[leader]
	for _, id := range y.ids {
		if id != leader {
			y.must(y.api.RemoveCoordinator(y.t.Context(), id))
			nodes.stopIfRunning(id)
		}
	}
	y.addrs = []string{y.addrs[slices.Index(y.ids, leader)]}
	y.ids = []string{leader}
}
