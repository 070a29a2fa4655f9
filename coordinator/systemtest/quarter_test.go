package systemtest

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/coordinator"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/support/tiertest"
	"cohort/dkt"
	"cohort/dkt/checkpoint"
	"cohort/dkt/metric"
	"cohort/dkt/sequence"
	"cohort/dkt/simulate"
	"cohort/kernels"
	"cohort/kernels/cpu"
)

// A quarter has thirteen weekly training runs. After each run, the production model is tested on the answers of the
// next week's new students.
const (
	quarterWeeks = 13
	historyWeeks = 4 // weeks of data before the first run
	week         = 7 * 24 * time.Hour
)

// students returns the simulated students of a quarter: 200 new students a week, with 40 answers each.
//
// Skill difficulties have a standard deviation of 0.8 logits and drift by 0.25 a week, as in a curriculum that changes
// constantly. After ten weeks, their correlation with the initial difficulties is about 0.6.
//
// The first model is trained on four weeks of data, and later models on up to eight weeks (the job's window). Most of
// the gain from retraining comes from this additional data. The gain is about as large without drift, because the
// network infers changed difficulties from a student's answers.
func students(seed uint32) (simulate.Config, simulate.Drift) {
	return simulate.Config{Students: 200, Skills: 20, Answers: 40, Seed: seed}, simulate.Drift{Skill: 0.25, Item: 0.05, Gain: 0.1}
}

// retrainingJob returns the job file of the weekly training run, which reads events from a directory.
func retrainingJob(dir string) string {
	return fmt.Sprintf(`name: weekly
kind: pipeline
schedule: {cron: '30 2 * * 1', zone: Europe/Berlin, finish_by: 6h}
source: {kind: lake, from: run-1344h, to: run, lake: {url: %q}}
validate: {freshness: 48h}
data:
  columns: {student: user_id, item: problem_id, skill: skill_id, correct: {column: correct}, time: time_ms, time_unit: ms, id: order_id}
model: {embed: 16, hidden: 16}
train: {batch: 32, epochs: 12, lr: 0.01, patience: 3}
register: {model: tutor, promote: true}
`, dir)
}

// scores holds the AUCs of three models on one week's answers: the first production model, the current production model
// and the newest model. live is the AUC that the cluster measured for the production model while the students answered.
type scores struct{ first, production, newest, live float64 }

// quarterSimulation is a cluster of one coordinator and one worker, with new students every week. The nodes run only
// around the scheduled runs.
type quarterSimulation struct {
	*yearSimulation
	config simulate.Config
	drift  simulate.Drift
	dir    string
	monday time.Time // when week 0 begins
	first  int       // the first version that reached production
	last   int       // the version that was in production the previous week
	served int       // version that was deployed last
	lines  []string
	scores []scores
}

func newQuarter(t *testing.T, seed uint32) *quarterSimulation {
	t.Helper()
	return startQuarter(t, seed, nil, retrainingJob, (*quarterSimulation).writeWeek)
}

// startQuarter starts a cluster, calls write for each of the first historyWeeks weeks, and schedules the job that reads
// those files. configure may be nil.
func startQuarter(
	t *testing.T, seed uint32, configure func(*coordinator.Config), job func(dir string) string, write func(q *quarterSimulation, n int),
) *quarterSimulation {
	t.Helper()
	w := startSimCluster(&simCluster{
		t: t, ids: []string{"c1"}, cut: consensus.Snapshots{Every: 5 * time.Second, After: 200, Keep: 50}, configure: configure,
	}, uint64(seed))
	q := &quarterSimulation{yearSimulation: &yearSimulation{simCluster: w}, monday: time.Date(2000, 1, 3, 0, 0, 0, 0, time.UTC)}
	q.dir = filepath.Join(w.dir, "events")
	q.config, q.drift = students(seed)
	if err := os.Mkdir(q.dir, 0o755); err != nil {
		t.Fatal(err)
	}
	q.api = w.client("laptop")
	for n := range historyWeeks {
		write(q, n)
	}
	q.stopAll()
	q.sleepUntil(q.weekStart(historyWeeks))
	q.startAll(false)
	if _, err := q.api.PutSchedule(t.Context(), wire.ScheduleRequest{Spec: job(q.dir)}); err != nil {
		t.Fatal(err)
	}
	q.stopAll()
	return q
}

// weekStart returns when a week begins; weeks count from 0.
func (q *quarterSimulation) weekStart(n int) time.Time { return q.monday.Add(time.Duration(n) * week) }

// writeWeek writes the file with the answers of a week's students.
func (q *quarterSimulation) writeWeek(n int) {
	q.t.Helper()
	var log bytes.Buffer
	if _, err := simulate.WriteWeek(&log, q.config, q.drift, n, q.weekStart(n).UnixMilli()); err != nil {
		q.t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(q.dir, fmt.Sprintf("week-%02d.csv", n)), log.Bytes(), 0o600); err != nil {
		q.t.Fatal(err)
	}
}

// retrain waits for the scheduled run after week n to start and finish.
func (q *quarterSimulation) retrain(n int) wire.JobView {
	q.t.Helper()
	at := q.weekStart(n + 1).Add(90 * time.Minute) // 02:30 in Berlin, in winter
	q.sleepUntil(at.Add(-12 * time.Second))
	q.startAll(true)
	q.sleepUntil(at.Add(time.Second))
	var job wire.JobView
	q.await("the run of week "+fmt.Sprint(n), time.Hour, func() bool {
		s, err := q.api.Schedule(q.t.Context(), "weekly")
		if err != nil || len(s.History) == 0 || !atRest(s) {
			return false
		}
		job, _, err = q.api.Job(q.t.Context(), s.History[len(s.History)-1].Job, 0, 0)
		return err == nil && job.Status.Final()
	})
	return job
}

// aucOf returns a model's AUC on the answers of week n. weights is the hash of the model's blob.
func (q *quarterSimulation) aucOf(weights string, n int) float64 {
	q.t.Helper()
	rc, err := q.blobs.Get(q.t.Context(), weights)
	if err != nil {
		q.t.Fatal(err)
	}
	p, m, err := checkpoint.ReadWeights(rc)
	if err != nil {
		q.t.Fatal(err)
	}
	set := q.encodeWeek(m.Skills, n)
	e, err := cpu.New(p.Shape, cpu.Options{Path: cpu.Best(), Threads: 1})
	if err != nil {
		q.t.Fatal(err)
	}
	defer e.Close() //nolint:errcheck // test cleanup
	z, err := dkt.Predict(e, p, set)
	if err != nil {
		q.t.Fatal(err)
	}
	found, err := metric.Compute(z, set.Right())
	if err != nil {
		q.t.Fatal(err)
	}
	return found.AUC
}

// encodeWeek returns the answers of a week as input for a model with the given skills.
func (q *quarterSimulation) encodeWeek(skills []string, n int) *sequence.Set {
	q.t.Helper()
	code := map[string]int32{}
	for k, name := range skills {
		code[name] = int32(k)
	}
	var all []dataplane.History
	_, err := simulate.Week(q.config, q.drift, n, func(a simulate.Answer) error {
		id := fmt.Sprintf("%032x", a.Student)
		if len(all) == 0 || all[len(all)-1].Student != id {
			all = append(all, dataplane.History{Student: id})
		}
		h := &all[len(all)-1]
		skill, ok := code[fmt.Sprint(a.Skill+1)]
		if !ok {
			return fmt.Errorf("the model does not know skill %d", a.Skill+1)
		}
		right := uint8(0)
		if a.Correct {
			right = 1
		}
		h.Skill, h.Correct = append(h.Skill, skill), append(h.Correct, right)
		return nil
	})
	if err != nil {
		q.t.Fatal(err)
	}
	set, err := sequence.BuildOf(all, 200, kernels.Vocabulary{Skills: len(skills)})
	if err != nil {
		q.t.Fatal(err)
	}
	return set
}

// runWeeks simulates the given number of weeks, from the start of the quarter.
func (q *quarterSimulation) runWeeks(weeks int) {
	q.t.Helper()
	for k := range weeks {
		n := historyWeeks + k // the model is retrained first, and then week n's students answer
		q.recordRun(q.retrain(n - 1))
		q.writeWeek(n)
		q.scoreWeek(n)
		q.stopAll()
	}
}

// scoreWeek tests the models on the answers of week n. If no model is in production yet, it only records that fact.
func (q *quarterSimulation) scoreWeek(n int) {
	q.t.Helper()
	m, _, err := q.api.Model(q.t.Context(), "tutor", 0, 0)
	if err != nil || m.Production == 0 {
		q.lines = append(q.lines, "  nothing is in production")
		return
	}
	q.first = cmp.Or(q.first, m.Production)
	q.last = m.Production
	weights := map[int]string{}
	for _, v := range m.List {
		weights[v.Version] = v.Weights
	}
	x := scores{q.aucOf(weights[q.first], n), q.aucOf(weights[m.Production], n), q.aucOf(weights[m.Versions], n), q.teachWeek(m.Production, n)}
	q.scores = append(q.scores, x)
	q.lines = append(q.lines, fmt.Sprintf("  version %d in production: AUC of the next week's students %.4f, counted live %.4f, of version %d %.4f", m.Production, x.production, x.live, q.first, x.first))
}

// teachWeek serves a version and sends the answers of week n through the API. It returns the live AUC that the cluster
// measures.
func (q *quarterSimulation) teachWeek(version, n int) float64 {
	q.t.Helper()
	q.serve(version)
	students, begin := map[int][]wire.Attempt{}, time.Now().Add(-time.Hour)
	_, err := simulate.Week(q.config, q.drift, n, func(a simulate.Answer) error {
		k := len(students[a.Student])
		students[a.Student] = append(students[a.Student], wire.Attempt{
			ID: fmt.Sprint(n, "-", k), Skill: fmt.Sprint(a.Skill + 1), Correct: a.Correct, Time: begin.Add(time.Duration(k) * time.Second).UnixMicro(),
		})
		return nil
	})
	if err != nil {
		q.t.Fatal(err)
	}
	for _, student := range slices.Sorted(maps.Keys(students)) {
		if _, err := q.api.SendAttempts(q.t.Context(), "", fmt.Sprintf("%032x", student), students[student]); err != nil {
			q.t.Fatal(err)
		}
	}
	return q.liveAUC(version, 2)
}

// serve deploys a version, and waits until it has all traffic and the cluster has begun to count its live answers.
func (q *quarterSimulation) serve(version int) {
	q.t.Helper()
	if version != q.served {
		q.served = version
		_, err := q.api.StartDeployment(q.t.Context(), "tutor", wire.DeployRequest{Version: version, Spec: jobfile.DeploySpec{Replicas: 1, Strategy: "blue-green"}, Auto: true})
		if err != nil {
			q.t.Fatal(err)
		}
	}
	counting := func() (had *wire.QuestionSums, ok bool) {
		return q.coordinators["c1"].State().Read().ItemSums("tutor", version)
	}
	q.await("the version in production", time.Hour, func() bool {
		d, _, err := q.api.Deployment(q.t.Context(), "tutor", 0, 0)
		_, begun := counting()
		return err == nil && d.Share(version) == 100 && begun
	})
}

// liveAUC seals the attempts and returns a version's live AUC over the given number of days.
func (q *quarterSimulation) liveAUC(version, days int) float64 {
	q.t.Helper()
	if _, err := q.api.SealAttempts(q.t.Context(), 0); err != nil {
		q.t.Fatal(err)
	}
	q.await("the live counts", time.Hour, func() bool {
		v := q.coordinators["c1"].State().Read()
		had, _ := v.ItemSums("tutor", version)
		return had.Counted == v.AttemptLog().Last
	})
	r, err := q.api.Live(q.t.Context(), "tutor", version, days)
	if err != nil || r.AUC == nil {
		q.t.Fatalf("%+v, %v", r, err)
	}
	return *r.AUC
}

// recordRun appends the outcome of a run to q.lines.
func (q *quarterSimulation) recordRun(j wire.JobView) {
	q.t.Helper()
	line := fmt.Sprintf("%s  %s", j.ID, j.Status)
	if j.Reason != "" {
		line += "  " + j.Reason
	}
	q.lines = append(q.lines, line)
	if e, err := q.api.Evaluation(q.t.Context(), j.ID, "evaluate"); err == nil {
		q.lines = append(q.lines, fmt.Sprintf("  AUC %.4f, accuracy %.4f, against AUC %.4f of version %d: gain %.4f in %.4f to %.4f",
			e.Of.AUC, e.Of.Accuracy, e.Against.AUC, e.Baseline, e.Gain, e.GainLow, e.GainHigh))
	}
	if s, _, err := q.api.Model(q.t.Context(), "tutor", 0, 0); err == nil && s.Production != q.last {
		q.lines = append(q.lines, fmt.Sprintf("  version %d is promoted", s.Production))
	}
}

// summarize returns the mean scores, and the production model's smallest weekly gain in AUC over the first model.
func (q *quarterSimulation) summarize() (mean scores, worst float64) {
	worst = 1
	for _, x := range q.scores {
		mean.first += x.first / float64(len(q.scores))
		mean.production += x.production / float64(len(q.scores))
		mean.newest += x.newest / float64(len(q.scores))
		mean.live += x.live / float64(len(q.scores))
		worst = min(worst, x.production-x.first)
	}
	return mean, worst
}

// promotions counts the lines that report a promotion.
func promotions(lines []string) (n int) {
	for _, l := range lines {
		if strings.HasSuffix(l, "is promoted") {
			n++
		}
	}
	return n
}

// The log of a simulated quarter must equal the golden file. Only "make soak" and COHORT_UPDATE=1 simulate all weeks.
// In the first three weeks, a first version is promoted, a better version replaces it, and a version without a clear
// gain is rejected.
func TestSimulatedQuarter_RetrainingMatchesGoldenLog(t *testing.T) {
	t.Parallel()
	tiertest.SkipSlow(t)
	skipInLightRace(t)
	weeks := 3
	if testing.Short() {
		weeks = 1
	} else if isSoak() || os.Getenv("COHORT_UPDATE") != "" {
		weeks = quarterWeeks
	}
	synctest.Test(t, func(t *testing.T) {
		q := newQuarter(t, 1)
		defer q.close()
		q.runWeeks(weeks)
		path := filepath.Join("testdata", "quarter.txt")
		if os.Getenv("COHORT_UPDATE") != "" && weeks == quarterWeeks {
			if err := os.WriteFile(path, []byte(strings.Join(q.lines, "\n")+"\n"), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		want := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
		if weeks < quarterWeeks {
			want = want[:min(len(want), len(q.lines))]
		}
		if d := gocmp.Diff(want, q.lines); d != "" {
			t.Errorf("%s (COHORT_UPDATE=1 rewrites it): %s", path, d)
		}
	})
}
