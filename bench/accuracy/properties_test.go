//go:build accuracy

package accuracy

import (
	"compress/gzip"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"cohort/bench/chaos"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
	"cohort/dataplane/table/logtest"
)

// servedLogs lists one real log for each case: no timestamps, timestamps only, and timestamps with response times.
var servedLogs = []struct{ name, item, skill, columns string }{
	{"assist2009", "problem_id", "skill_id", "student: user_id, correct: correct, time: order_id"},
	{"algebra2005", "problem_id", "skill_id", "student: user_id, correct: correct, time: time, order: row"},
	{"mofacts_stats", "Problem.Name", "KC..Default.", "student: Anon.Student.Id, time: CF..Response.Time., elapsed: CF..End.Latency., " +
		"correct: {column: Outcome, right: CORRECT, wrong: INCORRECT, drop: [STUDY]}"},
}

const (
	promised = 0.8
	day      = 24 * time.Hour
	// rounding is the tolerance for float32 rounding errors when results of different formulas are compared.
	rounding = 1e-6
)

// pauses lists times since a student's last answer, from ten minutes up. A model puts each of them in a different
// bucket.
var pauses = []time.Duration{10 * time.Minute, 2 * time.Hour, day, 2 * day, 7 * day, 14 * day, 42 * day, 365 * day}

// The test sends random student histories to models that were trained on the real logs. Set COHORT_SEED to repeat a
// run.
func TestPredictions_SatisfyInvariantsOnRandomHistories(t *testing.T) {
	seed := seedtest.Seed(t)
	cluster := startCluster(t)
	for k, log := range servedLogs {
		t.Run(log.name, func(t *testing.T) {
			path, model := logtest.RealLog(t, log.name+"_events.csv.gz"), fmt.Sprint("properties-", k)
			deploy(t, cluster, model, fmt.Sprintf("data: {events: %q, columns: {item: %s, skill: %s, %s}}", path, log.item, log.skill, log.columns))
			pool, seen := readQuestions(t, path, log.item, log.skill), map[string]int{}
			for n := range 12 {
				s := &student{t: t, cluster: cluster, model: model, id: fmt.Sprint(model, "-", n), random: rand.New(rand.NewPCG(seed, uint64(n))), seen: seen}
				s.chooseQuestions(pool)
				earlier := 0
				if n == 0 {
					earlier = 980 // long enough that the history exceeds the model's length limit while it is being checked
				}
				s.practise(earlier, 10+s.random.IntN(30)+earlier/40)
				s.checkDates()
			}
			if t.Log(seen); seen["kept"] == 0 || seen["forgotten"] == 0 && log.name != "assist2009" {
				t.Errorf("the histories cover too few cases: %v", seen)
			}
		})
	}
}

// deploy trains and deploys a model. It checks that, on skills reported as mastered, held-out students answer correctly
// at least as often as the job's mastered.right requires.
func deploy(t *testing.T, c *chaos.Cluster, model, data string) wire.MasteryResult {
	t.Helper()
	file := filepath.Join(t.TempDir(), "job.yaml")
	noError(t, os.WriteFile(file, fmt.Appendf(nil, `name: %s
kind: pipeline
%s
model: {kind: rekt}
train: {epochs: 6, workers: 2}
mastered: {right: %v}
validate: {nulls: 0.3, completeness: 0.7}
gates: {auc: 0, accuracy: 0, improvement: 0}
keep_history: true
register: {model: %[1]s, promote: true}
deploy: {replicas: 1}
`, model, data, promised), 0o600))
	id, err := c.Submit(t.Context(), file)
	noError(t, err)
	_, err = c.Command(t.Context(), "job", "wait", id)
	noError(t, err)
	job, _, err := c.API.Job(t.Context(), id, 0, 0)
	noError(t, err)
	var m wire.MasteryResult
	noError(t, json.Unmarshal(job.Result["mastered"], &m))
	right := float64(m.Correct) / float64(m.Answers)
	if t.Logf("%s: %.3f correct after a yes, with the thresholds %v", model, right, m.From); !(right >= promised) {
		t.Errorf("got %.3f correct, want at least %v", right, promised)
	}
	return m
}

// readQuestions returns the questions of a log's first rows, by skill.
func readQuestions(t *testing.T, path, item, skill string) (bySkill [][]wire.Question) {
	t.Helper()
	f, err := os.Open(path)
	noError(t, err)
	defer f.Close() //nolint:errcheck // read only
	unzipped, err := gzip.NewReader(f)
	noError(t, err)
	rows := csv.NewReader(unzipped)
	header, err := rows.Read()
	noError(t, err)
	index := map[string]int{}
	for range 5000 {
		row, err := rows.Read()
		noError(t, err)
		q := wire.Question{Item: row[slices.Index(header, item)], Skill: row[slices.Index(header, skill)]}
		if q.Skill == "" {
			continue
		}
		if _, ok := index[q.Skill]; !ok {
			index[q.Skill], bySkill = len(bySkill), append(bySkill, nil)
		}
		bySkill[index[q.Skill]] = append(bySkill[index[q.Skill]], q)
	}
	return bySkill
}

// student is a simulated student who sends random answers to a deployed model.
type student struct {
	t         *testing.T
	cluster   *chaos.Cluster
	model, id string
	random    *rand.Rand
	seen      map[string]int // counts the cases that the histories have covered, such as "forgotten"
	questions []wire.Question
	last      time.Time // time of the last answer
}

func (s *student) chooseQuestions(pool [][]wire.Question) {
	for range 2 + s.random.IntN(4) {
		skill := pool[s.random.IntN(len(pool))]
		for range 4 {
			s.questions = append(s.questions, skill[s.random.IntN(len(skill))])
		}
		s.questions = append(s.questions, wire.Question{Skill: skill[0].Skill})
	}
}

// drawHistory returns n random answers that end now, with gaps from two seconds to two months. Some answers share a
// timestamp.
func (s *student) drawHistory(n int) []wire.Attempt {
	all, ability := make([]wire.Attempt, n), 0.3+0.7*math.Sqrt(s.random.Float64())
	s.last = time.Now().Truncate(time.Second)
	at := s.last
	for k := range slices.Backward(all) {
		q := s.questions[s.random.IntN(len(s.questions))]
		all[k] = wire.Attempt{
			ID: fmt.Sprint(s.id, "-", k), Student: s.id, Skill: q.Skill, Item: q.Item, Correct: s.random.Float64() < ability,
			Time: at.UnixMicro(), Elapsed: s.random.Int64N(2000),
		}
		switch s.random.IntN(8) {
		case 0: // same timestamp as the adjacent answer
		case 1:
			at = at.Add(-time.Duration(math.Pow(10, 3+3.7*s.random.Float64())) * time.Second)
		default:
			at = at.Add(-time.Duration(2+s.random.IntN(90)) * time.Second)
		}
	}
	return all
}

// practise sends a random history. The first `earlier` answers go in one request. The n answers after them are sent one
// at a time, and each response is checked.
func (s *student) practise(earlier, n int) {
	history := s.drawHistory(earlier + n)
	var before map[string]wire.Mastery
	if earlier > 0 {
		before = s.send(history[:earlier]...)
	}
	for k := earlier; k < len(history); k++ {
		a := history[k]
		after := s.send(a)
		for skill, was := range before {
			// A correct answer must not revoke mastery. Other skills may be forgotten over time, so they are checked
			// only if this answer has the same timestamp as the previous answer.
			if a.Correct && (skill == a.Skill || a.Time == history[k-1].Time) {
				s.checkKept(fmt.Sprintf("answer %d, skill %s", k, skill), was, after[skill])
			}
		}
		before = after
	}
}

func (s *student) checkKept(where string, before, after wire.Mastery) {
	if before.Mastered == wire.Mastered {
		s.seen["kept"]++
	}
	if after.P < before.P || before.Mastered == wire.Mastered && after.Mastered != wire.Mastered {
		s.t.Errorf("%s, %s: a correct answer changes %+v to %+v", s.id, where, before, after)
	}
}

// checkDates checks the predictions for future dates. It also checks that one more correct answer neither lowers P nor
// revokes mastery at any of these dates.
func (s *student) checkDates() {
	newcomer := s.id + "-new"
	views, fresh := s.views(s.id), s.views(newcomer)[0]
	for skill, floor := range fresh.P {
		s.checkCurve("skill "+skill, floor, func(k int) float64 { return views[k].P[skill] })
	}
	for _, q := range s.questions[:4] {
		s.checkCurve("item "+q.Item, s.predict(newcomer, q, 0), func(k int) float64 { return s.predict(s.id, q, k) })
	}
	q := s.questions[s.random.IntN(len(s.questions))]
	s.send(wire.Attempt{ID: s.id + "-last", Student: s.id, Skill: q.Skill, Item: q.Item, Correct: true, Time: s.last.Add(time.Second).UnixMicro()})
	for k, after := range s.views(s.id) {
		for skill, before := range views[k].Mastery {
			s.checkKept(fmt.Sprintf("skill %s after %v", skill, pauses[k]), before, after.Mastery[skill])
		}
	}
}

// checkCurve checks the predicted P(correct) after each pause. newcomer is the prediction for a student without
// answers.
func (s *student) checkCurve(what string, newcomer float64, after func(pause int) float64) {
	first := after(0)
	previous := first
	for k := 1; k < len(pauses); k++ {
		p := after(k)
		if p > previous {
			s.t.Errorf("%s, %s: P rises from %v to %v after %v", s.id, what, previous, p, pauses[k])
		}
		if p < min(first, newcomer)-rounding {
			s.t.Errorf("%s, %s: P is %v after %v, below %v after ten minutes and a new student's %v", s.id, what, p, pauses[k], first, newcomer)
		}
		previous = p
	}
	if previous < first {
		s.seen["forgotten"]++
	}
}

func (s *student) send(attempts ...wire.Attempt) map[string]wire.Mastery {
	r, err := s.cluster.API.SendAttempts(s.t.Context(), s.model, s.id, attempts)
	noError(s.t, err)
	s.checkModel(r.Model, r.Why)
	return r.Mastery
}

// checkModel checks that a model served the request, and that live answers have not changed its item offsets.
func (s *student) checkModel(m *wire.ServedModel, why string) {
	if m == nil || m.Learned != 0 {
		s.t.Fatalf("got the model %+v (%s), want the model as it was trained", m, why)
	}
}

func (s *student) date(pause int) string { return s.last.Add(pauses[pause]).UTC().Format(time.RFC3339) }

// predict returns the student's P(correct) for question q after the time pauses[pause].
func (s *student) predict(id string, q wire.Question, pause int) float64 {
	r, err := s.cluster.API.NextQuestion(s.t.Context(), s.model, id, wire.NextRequest{Items: []wire.Question{q}, At: s.date(pause)})
	noError(s.t, err)
	s.checkModel(&r.Model, "")
	return r.Next.P
}

// views returns a student's knowledge state after each pause.
func (s *student) views(id string) []wire.StudentView {
	views := make([]wire.StudentView, len(pauses))
	for k := range views {
		r, err := http.Get(fmt.Sprintf("http://%s/v1/students/%s?limit=1&model=%s&at=%s", s.cluster.HTTP, id, s.model, s.date(k)))
		noError(s.t, err)
		noError(s.t, json.NewDecoder(r.Body).Decode(&views[k]))
		noError(s.t, r.Body.Close())
		s.checkModel(views[k].Model, r.Status+" "+views[k].Why)
	}
	return views
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
