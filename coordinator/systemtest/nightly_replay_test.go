//go:build quarter

package systemtest

import (
	"compress/gzip"
	"encoding/csv"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/jobfile/templates"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/host"
)

// datedLog has the answers of a real course by UTC day.
type datedLog map[time.Time]answerBook

func (l datedLog) add(student string, answer wire.Attempt) {
	day := time.UnixMicro(answer.Time).UTC().Truncate(24 * time.Hour)
	if l[day] == nil {
		l[day] = answerBook{}
	}
	l[day][student] = append(l[day][student], answer)
}

// readLogRows returns the rows of a gzipped CSV file, without the header.
func readLogRows(t *testing.T, path string) [][]string {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close() //nolint:errcheck // the file is only read
	text, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(text).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	return rows[1:]
}

// readDatedLog reads a log with the columns student, item, skill, correct, time and ID.
func readDatedLog(t *testing.T, path string) datedLog {
	t.Helper()
	log := datedLog{}
	for _, row := range readLogRows(t, path) {
		at, err := time.Parse(time.DateTime, row[4])
		if err != nil {
			t.Fatal(err)
		}
		log.add(row[0], wire.Attempt{ID: row[5], Item: row[1], Skill: row[2], Correct: row[3] == "1", Time: at.UnixMicro()})
	}
	return log
}

// nightlyReplay sends a log to the course algebra day by day, on one coordinator and one worker. The nodes run only
// around the nightly run.
type nightlyReplay struct {
	*school
	nodes yearSimulation

	isBroken    bool // the application sends wrong outcomes, so runs may fail and alerts may fire
	trainings   int
	maxVersions int
	answers     int64         // that count for the live AUC
	weightedAUC float64       // sum over the days of the serving version's live AUC times its answers
	runsCPU     time.Duration // from the start of each run to its end
	totalCPU    time.Duration // includes serving the answers, and restarting the nodes every day
}

func (r *nightlyReplay) liveAUC() float64 { return r.weightedAUC / float64(r.answers) }

// replayNights runs a job file for the nights that follow the log's first day.
func replayNights(t *testing.T, log datedLog, job string, nights int) *nightlyReplay {
	first := slices.MinFunc(slices.Collect(maps.Keys(log)), time.Time.Compare)
	sleep(time.Until(first.Add(4 * time.Hour)))
	before := host.CPUTime()
	r := startNightlyReplay(t, job)
	defer r.close()
	for k := range nights {
		day := first.AddDate(0, 0, k)
		r.passDay(day, log[day])
		if k == 182 || k == 364 {
			r.logDiskUse(k + 1)
		}
	}
	r.totalCPU = host.CPUTime() - before
	t.Logf("%d training runs, at most %d versions; live AUC %.4f on %d answers; CPU: %.0f s in runs, %.0f s in all",
		r.trainings, r.maxVersions, r.liveAUC(), r.answers, r.runsCPU.Seconds(), r.totalCPU.Seconds())
	return r
}

func startNightlyReplay(t *testing.T, job string) *nightlyReplay {
	r := &nightlyReplay{school: &school{logf: t.Logf}}
	r.hold.stages = map[string]string{}
	r.simCluster = &simCluster{
		t: t, ids: []string{"c1"}, cores: 1, configure: r.setUpCoordinator, configureWorker: r.setUpWorker,
		cut:   consensus.Snapshots{Every: 5 * time.Second, After: 200, Keep: 50},
		rules: []jobfile.AlertRule{{Name: jobfile.WhenDrift, When: jobfile.WhenDrift, Group: []string{"model"}}},
	}
	r.nodes.simCluster = startSimCluster(r.simCluster, 1)
	r.api = r.adminClient(r.addrs...)
	r.nodes.startAll(true)
	_, err := r.api.PutSchedule(t.Context(), wire.ScheduleRequest{Spec: job})
	r.must(err)
	_, err = r.api.TriggerSchedule(t.Context(), "algebra")
	r.must(err)
	r.awaitRun(time.Time{})
	return r
}

// passDay records a day's answers, and waits for the run of the following night.
func (r *nightlyReplay) passDay(day time.Time, answers answerBook) {
	night := day.Add(27 * time.Hour)
	r.nodes.stopAll()
	sleep(time.Until(night.Add(-40 * time.Second)))
	r.nodes.startAll(true)
	r.must(r.workers["w1"].Ready(r.t.Context()))
	if len(answers) > 0 {
		r.teach(answers)
	}
	if time.Now().After(night) {
		r.t.Fatalf("%s: the answers were not counted before the run", day.Format(time.DateOnly))
	}

	sleep(time.Until(night) - time.Millisecond)
	if text := r.liveAlert(); text != "" && !r.isBroken {
		r.t.Errorf("%s: got the alert %q", day.Format(time.DateOnly), text)
	}
	before := host.CPUTime()
	job := r.awaitRun(night)
	cost := host.CPUTime() - before
	r.runsCPU += cost
	r.logf("%s: %d ms of CPU; promoted: %s; why: %s; skipped: %s",
		job.ID, cost.Milliseconds(), job.Result["promoted"], job.Result["why"], job.Result["skipped"])
	if job.Result["skipped"] == nil {
		r.trainings++
	}
	r.maxVersions = max(r.maxVersions, len(r.view().Versions(nil, "algebra")))
	_, err := r.api.Clean(r.t.Context(), wire.CleanRequest{}) // the nodes are stopped during most hourly passes
	r.must(err)
}

// liveAlert returns the text of the open alert on live quality, or "".
func (r *nightlyReplay) liveAlert() string {
	for _, a := range r.view().OpenAlerts(nil) {
		if a.Labels["model"] != "" {
			return a.Text
		}
	}
	return ""
}

// teach records answers, and adds the live AUC of the version that serves them.
func (r *nightlyReplay) teach(answers answerBook) {
	m, _ := r.view().Model(nil, "algebra")
	r.await("a replica", time.Minute, func() bool {
		_, isCounting := r.view().ItemSums(m.Name, m.Production)
		return isCounting && len(r.view().Replicas(m.Name)[m.Production]) > 0
	})
	for _, student := range answers.students() {
		for batch := range slices.Chunk(answers[student], 200) {
			_, err := r.api.SendAttemptsWith(r.t.Context(), m.Name, student, batch, wire.Selection{Fields: []string{}})
			r.must(err)
		}
	}
	_, err := r.client("w1").SealAttempts(r.t.Context(), 0)
	r.must(err)
	r.await("the live counts", time.Minute, func() bool {
		sums, _ := r.view().ItemSums(m.Name, m.Production)
		return sums.Counted == r.view().AttemptLog().Last
	})

	report, err := r.api.Live(r.t.Context(), m.Name, m.Production, 2)
	r.must(err)
	var newest wire.LiveDay
	for _, day := range report.Days {
		if day.Version == m.Production {
			newest = day
		}
	}
	if newest.AUC != nil {
		r.logf("%s: version %d predicted %d answers of %d students (%d correct) with AUC %.3f and calibration error %.3f",
			newest.Day, newest.Version, newest.Answers, len(answers), newest.Right, *newest.AUC, *newest.Calibration)
		r.answers += newest.Answers
		r.weightedAUC += *newest.AUC * float64(newest.Answers)
	}
}

// awaitRun waits for a run that is due at the given time or later. The run must succeed.
func (r *nightlyReplay) awaitRun(at time.Time) wire.JobView {
	var job *wire.Job
	r.await("the run", time.Hour, func() bool {
		s, _ := r.view().Schedule(nil, "algebra")
		job, _ = r.view().Job(nil, s.Run)
		return job != nil && job.At >= at.UnixMilli() && job.Status.Final()
	})
	if job.Status != wire.Done && !r.isBroken {
		r.t.Errorf("%s is %s (%s), want done", job.ID, job.Status, job.Reason)
	}
	return r.status(r.api, job.ID)
}

func (r *nightlyReplay) logDiskUse(days int) {
	for _, dir := range []string{"c1", "c1/blobs"} {
		var files, size int64
		r.must(filepath.Walk(filepath.Join(r.dir, dir), func(_ string, info fs.FileInfo, err error) error {
			if err == nil && !info.IsDir() { // the nodes may remove files meanwhile
				files++
				size += info.Size()
			}
			return nil
		}))
		r.logf("after %d days and %d answers, %s has %.1f MB in %d files", days, r.view().AttemptLog().Last, dir, float64(size)/1e6, files)
	}
}

// The course template is compared with a copy that trains after every day with answers.
func TestNightlyReplay_WaitingKeepsTheLiveAUC(t *testing.T) {
	data := os.Getenv("COHORT_TEST_DATA")
	if data == "" || os.Getenv("COHORT_WHOLE_YEAR") == "" {
		t.Skip("a measurement: set COHORT_TEST_DATA and COHORT_WHOLE_YEAR to run it")
	}
	log := readDatedLog(t, filepath.Join(data, "algebra2005_events.csv.gz"))
	replay := func(name, job string) (r *nightlyReplay) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { r = replayNights(t, log, job, 365) })
		})
		return r
	}
	waiting := replay("template", templates.Course)
	eager := replay("every-night", strings.Replace(templates.Course, "min_new: 0.05", "min_new: 0", 1))
	if waiting == nil || eager == nil {
		return // a subtest has failed, or was not selected
	}

	t.Logf("the template needs %.2f of the CPU time in runs, and %.2f in all",
		waiting.runsCPU.Seconds()/eager.runsCPU.Seconds(), waiting.totalCPU.Seconds()/eager.totalCPU.Seconds())
	if loss := eager.liveAUC() - waiting.liveAUC(); loss > 0.005 || waiting.answers == 0 {
		t.Errorf("waiting loses %.4f of live AUC, want at most 0.005", loss)
	}
	if 2*waiting.trainings > eager.trainings {
		t.Errorf("got %d training runs, want at most half of %d", waiting.trainings, eager.trainings)
	}
	// Besides the five newest versions: the night's new version, production, the target of a rollback, and the starter.
	if waiting.maxVersions > 5+4 {
		t.Errorf("got up to %d versions, want at most 9", waiting.maxVersions)
	}
}
