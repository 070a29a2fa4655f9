package chaos

import (
	"context"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
	"cohort/dataplane/support/tiertest"
)

// predictedAnswer is an answer to a hidden item (see isHidden), with the predictions of three models.
type predictedAnswer struct {
	right                   bool
	frozen, live, retrained float64 // P(correct)
	seen                    int     // number of live answers to the item that the model had learned from
}

// newQuestions compares two models. One is trained without a fifth of the items and learns them from live answers. The
// other is trained on all items.
type newQuestions struct {
	*site
	answers  map[string][]*realAnswer
	streamed []string          // the half of the students whose answers are sent live
	folds    map[string]string // the fold of each student
}

// writeEvents writes the event log and the folds file. If hide is set, it omits the training and validation students'
// answers to hidden items (see isHidden).
func (q *newQuestions) writeEvents(path string, hide bool) {
	q.t.Helper()
	events, folds := [][]string{{"order", "student", "item", "skill", "correct"}}, [][]string{{"student", "fold"}}
	for student, answers := range q.answers {
		folds = append(folds, []string{student, q.folds[student]})
		for _, a := range answers {
			if !hide || !a.isHidden() || q.folds[student] == "test" {
				events = append(events, []string{strconv.FormatInt(a.order, 10), student, a.item, strings.Join(a.skills, "+"), strconv.FormatBool(a.right)})
			}
		}
	}
	for file, rows := range map[string][][]string{path: events, filepath.Join(filepath.Dir(path), "folds.csv"): folds} {
		f, err := os.Create(file)
		if err == nil {
			err = errors.Join(csv.NewWriter(f).WriteAll(rows), f.Close())
		}
		if err != nil {
			q.t.Fatal(err)
		}
	}
}

// trainModel trains and registers a model. It returns the model's P(correct) for the answers of q.streamed, keyed by
// masked student ID and item. Each slice is in the order of the answers.
func (q *newQuestions) trainModel(name string, hide bool) map[string][]float64 {
	q.t.Helper()
	dir := q.t.TempDir()
	q.writeEvents(filepath.Join(dir, "events.csv"), hide)
	job := filepath.Join(dir, "job.yaml")
	text := fmt.Sprintf(`name: %s
kind: pipeline
data: {events: events.csv, columns: {student: student, item: item, skill: skill, correct: correct, time: order, id: order}}
split: {file: folds.csv, column: fold, test: test, valid: valid}
model: {kind: rekt}
gates: {auc: 0.5, accuracy: 0.5}
register: {model: %s, promote: true}
`, name, name)
	if err := os.WriteFile(job, []byte(text), 0o600); err != nil {
		q.t.Fatal(err)
	}
	var done wire.JobView
	if err := json.Unmarshal([]byte(q.do("job", "run", job, "-o", "json")), &done); err != nil {
		q.t.Fatal(err)
	}
	rows, err := csv.NewReader(strings.NewReader(q.do("job", "predictions", done.ID, "-o", "csv"))).ReadAll()
	if err != nil {
		q.t.Fatal(err)
	}
	p := map[string][]float64{}
	for _, r := range rows[1:] {
		one, err := strconv.ParseFloat(r[slices.Index(rows[0], "p")], 64)
		if err != nil {
			q.t.Fatal(err)
		}
		key := r[slices.Index(rows[0], "student")] + " " + r[slices.Index(rows[0], "item")]
		p[key] = append(p[key], one)
	}
	return p
}

// eachStudent calls do for every student, with up to eight calls at a time.
func (q *newQuestions) eachStudent(students []string, do func(ctx context.Context, student string) error) {
	q.t.Helper()
	all, ctx := errgroup.WithContext(q.ctx)
	all.SetLimit(8)
	for _, student := range students {
		all.Go(func() error { return do(ctx, student) })
	}
	if err := all.Wait(); err != nil {
		q.t.Fatal(err)
	}
}

// send sends all answers of a student. The timestamps advance by one second per unit of the log's order column.
func (q *newQuestions) send(ctx context.Context, student string) error {
	begin := time.Now().Add(-30 * 24 * time.Hour).UnixMicro()
	for part := range slices.Chunk(q.answers[student], 200) {
		attempts := make([]wire.Attempt, len(part))
		for k, a := range part {
			attempts[k] = wire.Attempt{ID: strconv.FormatInt(a.order, 10), Skill: strings.Join(a.skills, "+"), Item: a.item, Correct: a.right, Time: begin + a.order*1e6}
		}
		if _, err := q.API.SendAttempts(ctx, "", student, attempts); err != nil {
			return err
		}
	}
	return nil
}

// history returns a student's latest answers, newest first, each with the model's prediction before that answer.
func (q *newQuestions) history(ctx context.Context, student string) (v wire.StudentView, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+q.HTTP+"/v1/students/"+student+"?limit=1000", nil)
	if err != nil {
		return v, err
	}
	reply, err := q.client.HTTP.Do(r)
	if err != nil {
		return v, err
	}
	defer reply.Body.Close() //nolint:errcheck // read only
	return v, json.NewDecoder(reply.Body).Decode(&v)
}

// A model learns unseen questions from live answers, and approaches the log loss of a model that was trained on them.
func TestOnlineUpdates_LearnUnseenQuestions(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	tiertest.SkipRepetition(t, "the tests of online updates in worker/serve and coordinator, on a real log")
	q := &newQuestions{answers: readAssist2009(t), folds: map[string]string{}}
	q.site = newSite(t)
	ctx, cancel := context.WithTimeout(t.Context(), 12*time.Minute) // on a busy machine, streaming can exceed the default timeout
	defer cancel()
	q.ctx = ctx
	q.drawFolds(rand.New(rand.NewPCG(1, 1)))
	retrained, frozen := q.trainModel("retrained", false), q.trainModel("frozen", true)
	q.do("deploy", "start", "frozen", "--replicas", "1")
	masker, seen := mask.New([]byte(mask.DefaultKey)), map[string]int{}
	var found []predictedAnswer
	for part := range slices.Chunk(q.streamed, 60) {
		q.eachStudent(part, q.send)
		for _, student := range part {
			for _, one := range q.singleHidden(student) {
				key := masker.Mask(student) + " " + one.Item
				if one.P != nil && len(frozen[key]) == 1 && len(retrained[key]) == 1 {
					found = append(found, predictedAnswer{one.Correct, frozen[key][0], *one.P, retrained[key][0], seen[one.Item]})
				}
			}
		}
		for _, student := range part {
			for _, a := range q.answers[student] {
				seen[a.item]++
			}
		}
		q.learnAll()
	}
	t.Log("Log loss of answers to questions that the model never saw in training")
	t.Log("live answers before  answers  as trained  as learnt  retrained  won back")
	for k, minSeen := range []int{0, 1, 5, 10, 21} {
		maxSeen := []int{0, 4, 9, 20, 100}[k]
		answers, frozen, live, retrained := 0, 0.0, 0.0, 0.0
		for _, one := range found {
			if one.seen >= minSeen && one.seen <= maxSeen {
				answers++
				frozen += logLoss(one.frozen, one.right)
				live += logLoss(one.live, one.right)
				retrained += logLoss(one.retrained, one.right)
			}
		}
		n := float64(answers)
		won := (frozen - live) / (frozen - retrained)
		t.Logf("%8d to %-8d  %7d  %10.4f  %9.4f  %9.4f  %6.0f %%", minSeen, maxSeen, answers, frozen/n, live/n, retrained/n, 100*won)
		if minSeen == 0 && math.Abs(won) > 1e-4 || minSeen == 21 && won < 0.6 {
			t.Errorf("after %d answers %.0f %% of what a training would gain are won back", minSeen, 100*won)
		}
	}
}

// logLoss returns the log loss of one answer. p is the predicted probability of a correct answer.
func logLoss(p float64, right bool) float64 {
	if !right {
		p = 1 - p
	}
	return -math.Log(max(p, 1e-9))
}

// drawFolds assigns students to folds at random. Half of them form the test fold, whose answers are streamed live.
func (q *newQuestions) drawFolds(draw *rand.Rand) {
	students := slices.Sorted(maps.Keys(q.answers))
	draw.Shuffle(len(students), func(i, j int) { students[i], students[j] = students[j], students[i] })
	for k, student := range students {
		switch {
		case k%2 == 0:
			q.folds[student], q.streamed = "test", append(q.streamed, student)
		case k%10 == 1:
			q.folds[student] = "valid"
		default:
			q.folds[student] = "train"
		}
	}
}

// singleHidden returns a student's answers to the hidden items that the student answered exactly once.
func (q *newQuestions) singleHidden(student string) (single []wire.StudentAnswer) {
	q.t.Helper()
	times, hidden := map[string]int{}, map[string]bool{}
	for _, a := range q.answers[student] {
		times[a.item]++
		hidden[a.item] = a.isHidden()
	}
	v, err := q.history(q.ctx, student)
	if err != nil || v.Model == nil {
		q.t.Fatalf("%+v, %v", v, err)
	}
	for _, one := range v.History {
		if hidden[one.Item] && times[one.Item] == 1 {
			single = append(single, one)
		}
	}
	return single
}

// learnAll seals the attempt log and waits until the model has learned from all of it.
func (q *newQuestions) learnAll() {
	q.t.Helper()
	segments, err := q.API.SealAttempts(q.ctx, 0)
	if err != nil {
		q.t.Fatal(err)
	}
	q.poll("learnt answers", func() bool {
		v, err := q.API.Student(q.ctx, "", "nobody")
		return err == nil && v.Model != nil && v.Model.Learned == segments[len(segments)-1].Last
	})
}
