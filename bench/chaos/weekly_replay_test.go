//go:build interop

package chaos

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
	"cohort/dataplane/source/servers"
	"cohort/dkt/metric"
)

// The columns of the real log.
const (
	studentColumn = 0
	outcomeColumn = 3
	timeColumn    = 4
)

const (
	erasureWeek  = 12
	rollbackWeek = 20
)

// BenchmarkWeeklyReplay loads Algebra 2005 into PostgreSQL week by week, and runs the README's job after each week. One
// student is erased, and one version is rolled back. It fails unless:
//
//   - the students' progress equals the bulk scores of each run's dataset;
//   - the AUC on the following week is within 0.002 of always promoting; and
//   - a model that was trained on shuffled outcomes is refused.
//
// Two copies of the job measure the AUC, because that needs an extra run which serves a week's answers with the old version.
//
//	go test -tags interop -v -run '^$' -bench WeeklyReplay -benchtime 1x -timeout 1h ./bench/chaos
func BenchmarkWeeklyReplay(b *testing.B) {
	rows := readRealLog(b, "algebra2005_events.csv.gz")
	for b.Loop() {
		r := startWeeklyReplay(b, rows)
		weeks := r.divideIntoWeeks(rows[1:])
		for k, start := range slices.SortedFunc(maps.Keys(weeks), time.Time.Compare) {
			r.passWeek(k, start, weeks[start])
		}
		r.reportAUC()
		r.checkShuffledOutcomes()
		r.Close()
	}
}

// weeklyReplay has the README's model algebra, and its copies gated and always.
type weeklyReplay struct {
	*algebraCourse
	db       *pgconn.PgConn
	job      string
	loaded   [][]string
	erased   string
	p        map[string][]float32 // by model, for the answers of the following week
	outcomes map[string][]uint8
}

func startWeeklyReplay(b *testing.B, rows [][]string) *weeklyReplay {
	url := servers.StartPostgres(b).Database(b, "school")
	b.Setenv("ATTEMPTS_URL", url)
	r := &weeklyReplay{
		algebraCourse: startAlgebraCourse(b, binary(b), rows),
		db:            servers.ConnectPostgres(b, url),
		p:             map[string][]float32{},
		outcomes:      map[string][]uint8{},
	}
	servers.Execute(b, r.db, "create table attempts (user_id text, problem_id text, skill_id text, correct int, answered_at timestamp, id bigint primary key)")
	readme, err := os.ReadFile("../../README.md")
	r.check(err)
	r.job = regexp.MustCompile("name: retrain\n[^`]*").FindString(string(readme))
	return r
}

// divideIntoWeeks returns the rows by the Monday of their week.
func (r *weeklyReplay) divideIntoWeeks(rows [][]string) map[time.Time][][]string {
	weeks := map[time.Time][][]string{}
	for _, row := range rows {
		at, err := time.Parse(time.DateTime, row[timeColumn])
		r.check(err)
		monday := at.Truncate(7 * 24 * time.Hour)
		weeks[monday] = append(weeks[monday], row)
	}
	return weeks
}

func (r *weeklyReplay) passWeek(k int, start time.Time, rows [][]string) {
	r.load(rows)
	if r.servedWeights("gated") != "" {
		r.predictWeek("gated", start)
		r.predictWeek("always", start)
	}
	job := r.run("algebra", r.job)
	r.run("gated", r.job)
	r.run("always", withKey(r.job, "gates", "{auc: 0, accuracy: 0, improvement: 0}"))
	if k == erasureWeek {
		r.erase(r.loaded[0][studentColumn])
	}
	if k == rollbackWeek {
		for _, model := range []string{"algebra", "gated", "always"} {
			r.do("deploy", "rollback", model, "-q")
		}
		r.awaitQuiet()
	}

	if r.servedWeights("algebra") != r.servedWeights("gated") {
		r.b.Errorf("week %d: the copy of the job serves other weights", k)
	}
	compared := 0
	if r.servedWeights("algebra") != "" {
		compared = r.compareProgress(job.ID, time.Now().Add(time.Hour))
	}
	r.b.Logf("week %d: %d answers; %d skills equal their scores; %s %s; promoted: %s", k, len(r.loaded), compared, job.Status, job.Reason, job.Result["promoted"])
}

func (r *weeklyReplay) isErased(row []string) bool { return row[studentColumn] == r.erased }

func (r *weeklyReplay) load(rows [][]string) {
	rows = slices.DeleteFunc(rows, r.isErased)
	var text bytes.Buffer
	r.check(csv.NewWriter(&text).WriteAll(rows))
	_, err := r.db.CopyFrom(r.b.Context(), &text, "copy attempts from stdin csv")
	r.check(err)
	r.loaded = append(r.loaded, rows...)
}

func (r *weeklyReplay) erase(student string) {
	r.do("student", "forget", student, "--yes", "-q")
	servers.Execute(r.b, r.db, "delete from attempts where user_id = '"+student+"'")
	r.erased = student
	r.loaded = slices.DeleteFunc(r.loaded, r.isErased)
	r.check(r.PollUntil(r.b.Context(), "three retrainings", func() (bool, error) {
		jobs, err := r.API.Jobs(r.b.Context())
		started := 0
		for _, j := range jobs {
			if strings.HasPrefix(j.Name, wire.RetrainingName("")) {
				started++
			}
		}
		return started == 3, err
	}))
	r.awaitQuiet()
}

// withKey replaces a top-level key of a job file that has one line per key. An empty value removes the key.
func withKey(job, key, value string) string {
	job = regexp.MustCompile("(?m)^"+key+":.*\n").ReplaceAllString(job, "")
	if value == "" {
		return job
	}
	return job + key + ": " + value + "\n"
}

// run runs a job file for a model. The job may fail a gate.
func (r *weeklyReplay) run(model, job string) wire.JobView {
	path := filepath.Join(r.Dir, model+"-job.yaml")
	text := strings.NewReplacer("retrain", model, "algebra", model).Replace(job)
	r.check(os.WriteFile(path, []byte(text), 0o600))
	id, err := r.Submit(r.b.Context(), path)
	r.check(err)
	r.awaitQuiet()
	var j wire.JobView
	r.get("/v1/jobs/"+id, &j)
	if j.Status != wire.Done && !strings.Contains(j.Reason, "gates") {
		r.b.Fatalf("job %s is %s: %s", id, j.Status, j.Reason)
	}
	return j
}

func (r *weeklyReplay) get(path string, reply any) {
	r.check(r.API.CallMLflow(r.b.Context(), http.MethodGet, path, nil, reply))
}

// awaitQuiet waits until only replicas are running, and no rollout is in progress.
func (r *weeklyReplay) awaitQuiet() {
	r.check(r.PollUntil(r.b.Context(), "the end of all jobs", func() (bool, error) {
		var jobs []wire.Job
		r.get("/v1/jobs?omit_replicas=true&limit=10", &jobs)
		var deployments []wire.Deployment
		r.get("/v1/deployments", &deployments)
		isRunning := slices.ContainsFunc(jobs, func(j wire.Job) bool { return !j.Status.Final() })
		isRollingOut := slices.ContainsFunc(deployments, func(d wire.Deployment) bool { return d.Next != 0 })
		return !isRunning && !isRollingOut, nil
	}))
}

// servedWeights returns "" until a model has a production version.
func (r *weeklyReplay) servedWeights(model string) string {
	v, _ := r.API.Version(r.b.Context(), model, "production")
	return v.WeightsHash
}

// predictWeek collects the serving version's predictions for the answers of a week that it was not trained on.
func (r *weeklyReplay) predictWeek(model string, start time.Time) {
	job := withKey(r.job, "register", "{model: algebra}")
	for _, key := range []string{"schedule", "deploy"} {
		job = withKey(job, key, "")
	}
	r.run(model, job)
	for student, n := range r.countAnswers(start) {
		var view wire.StudentView
		r.get(fmt.Sprintf("/v1/students/%s?model=%s&limit=%d", student, model, n), &view)
		for _, a := range view.History {
			if a.Time < start.UnixMicro() {
				r.b.Fatalf("student %s lacks answers of the week of %s", student, start)
			}
			if a.P != nil {
				r.p[model] = append(r.p[model], float32(*a.P))
				r.outcomes[model] = append(r.outcomes[model], map[bool]uint8{true: 1}[a.Correct])
			}
		}
	}
}

// countAnswers returns each student's number of loaded answers since a time.
func (r *weeklyReplay) countAnswers(since time.Time) map[string]int {
	counts := map[string]int{}
	first := since.Format(time.DateTime)
	for _, row := range r.loaded {
		if row[timeColumn] >= first {
			counts[row[studentColumn]]++
		}
	}
	return counts
}

// compareProgress compares each student's progress with the table, and with the scores of a job's dataset. It returns the
// number of compared skills.
func (r *weeklyReplay) compareProgress(job string, at time.Time) (compared int) {
	scores := r.readScores(job, at)
	masker := mask.New([]byte(algebraMaskKey))
	counts := r.countAnswers(time.Time{})
	for student := range r.practised {
		var view wire.StudentView
		r.get(fmt.Sprintf("/v1/students/%s?model=algebra&progress=true&limit=1&at=%s", student, at.UTC().Format(time.RFC3339)), &view)
		if int(view.Answers) != counts[student] {
			r.b.Fatalf("student %s has %d answers, want %d", student, view.Answers, counts[student])
		}
		for skill, got := range view.Progress.Skills {
			want := scores[studentSkill{masker.Mask(student), skill}]
			if got.Done != want.Done || got.Answers != want.Answers || math.Abs(got.Known-want.Known) > 1e-6 {
				r.b.Fatalf("student %s, skill %s: got %+v, want the scores %+v", student, skill, got, want)
			}
			compared++
		}
	}
	if compared != len(scores) {
		r.b.Fatalf("the students have %d skills, and the scores %d", compared, len(scores))
	}
	return compared
}

func (r *weeklyReplay) readScores(job string, at time.Time) map[studentSkill]wire.SkillProgress {
	var j wire.JobView
	r.get("/v1/jobs/"+job+"?stages=all", &j)
	path := filepath.Join(r.b.TempDir(), "scores.csv")
	for _, s := range j.Stages {
		if s.Name == "validate" {
			_, err := r.Command(r.b.Context(), "model", "score", "algebra", "--events", "dataset:"+s.Outputs["dataset"], "--at", at.Format(time.RFC3339), "--to", path)
			r.check(err)
		}
	}
	text, err := os.ReadFile(path)
	r.check(err)
	rows, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	r.check(err)

	scores := map[studentSkill]wire.SkillProgress{}
	for _, row := range rows[1:] {
		cell := func(name string) string { return row[slices.Index(rows[0], name)] }
		var p wire.SkillProgress
		p.Done, err = strconv.ParseBool(cell("done"))
		r.check(err)
		p.Known, err = strconv.ParseFloat(cell("known"), 64)
		r.check(err)
		p.Answers, err = strconv.Atoi(cell("answers"))
		r.check(err)
		scores[studentSkill{cell("student"), cell("skill")}] = p
	}
	return scores
}

func (r *weeklyReplay) reportAUC() {
	aucOf := func(model string) float64 {
		auc, err := metric.AUC(r.p[model], r.outcomes[model])
		r.check(err)
		r.b.Logf("%s: AUC %.4f on %d answers of the following weeks", model, auc, len(r.p[model]))
		return auc
	}
	if loss := aucOf("always") - aucOf("gated"); loss > 0.002 {
		r.b.Errorf("the gates cost %.4f of AUC, want at most 0.002", loss)
	}
}

// checkShuffledOutcomes shuffles the outcomes in the table, and runs the job without the drift check and the absolute gates.
func (r *weeklyReplay) checkShuffledOutcomes() {
	rows := r.loaded
	rand.New(rand.NewPCG(1, 1)).Shuffle(len(rows), func(a, b int) {
		rows[a][outcomeColumn], rows[b][outcomeColumn] = rows[b][outcomeColumn], rows[a][outcomeColumn]
	})
	servers.Execute(r.b, r.db, "delete from attempts")
	r.load(rows)
	before := r.servedWeights("algebra")
	job := strings.Replace(withKey(r.job, "validate", "{drift: false}"), "gates: {", "gates: {auc: 0, accuracy: 0, ", 1)
	j := r.run("algebra", job)
	r.b.Logf("shuffled outcomes: %s %s", j.Result["why"], j.Reason)
	if j.Result["version"] == nil || r.servedWeights("algebra") != before {
		r.b.Errorf("shuffled outcomes: got the version %s, want a version that is not promoted", j.Result["version"])
	}
}
