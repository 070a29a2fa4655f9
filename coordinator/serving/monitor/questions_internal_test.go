package monitor

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/ops/erasure"
	"cohort/coordinator/ops/retention"
	"cohort/coordinator/service"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dkt/checkpoint"
	"cohort/kernels"
	"cohort/kernels/rekt"
)

// cluster is a test cluster that applies commands immediately. It has one model version with traffic.
type cluster struct {
	*Service
	t     *testing.T
	log   *attempts.Log
	index uint64
}

func newCluster(t *testing.T) *cluster {
	t.Helper()
	return newClusterAt(t, wire.FeatureLevel)
}

func newClusterAt(t *testing.T, level int) *cluster {
	t.Helper()
	c := &cluster{t: t, index: 10}
	blobs := lake.NewMemory()
	f, err := checkpoint.WeightsOf(kernels.InitParams(rekt.NewShape(2, 1, 32), 1), checkpoint.Model{
		Skills: []string{"s", "t"}, Items: []string{"q0"}, Questions: []checkpoint.Question{{Item: "q0", Excess: 20 * kernels.FixedOne, Variance: 36 * kernels.FixedOne}},
	})
	c.check(err)
	weights, _, err := blobs.Put(t.Context(), f)
	c.check(err)
	manifest, err := lake.Write(t.Context(), blobs, []byte("{}"))
	c.check(err)
	var applying sync.Mutex
	core := service.Core{
		State: state.New(), Blobs: blobs, Log: slog.New(slog.DiscardHandler), Now: time.Now,
		Propose: func(_ context.Context, env wire.Envelope) (wire.Outcome, error) {
			applying.Lock()
			defer applying.Unlock()
			c.index++
			return c.State.Apply(c.index, env), nil
		},
	}
	c.Service = New(Config{Core: core, PredictedBefore: predict, TimelineOf: timelineOf})
	c.PredictedForNewcomer = func(_ context.Context, _ string, _ int, questions []wire.Question) ([]float64, error) {
		return slices.Repeat([]float64{0.625}, len(questions)), nil
	}
	c.apply(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: level})
	c.restoreWith(map[string]any{
		"versions":    wire.ModelVersion{Model: "m", Version: 1, Weights: weights, Manifest: manifest},
		"deployments": wire.Deployment{Model: "m", Routes: []wire.Route{{Version: 1, Percent: 100}}},
	})
	c.log, err = attempts.Open(attempts.Config{State: c.State, Blobs: blobs, Propose: core.Propose, Logger: core.Log})
	c.check(err)
	c.ScopeOf, c.HistoryThrough = c.log.ScopeOf, c.log.HistoryThrough
	c.learnNow()
	return c
}

func (c *cluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) apply(n wire.Number, body any) {
	c.t.Helper()
	_, err := c.Commit(c.t.Context(), n, body)
	c.check(err)
}

// restoreWith adds records to the state, by table.
func (c *cluster) restoreWith(records map[string]any) {
	c.t.Helper()
	var snapshot bytes.Buffer
	_, err := c.State.Read().WriteTo(&snapshot)
	c.check(err)
	lines := strings.Split(strings.TrimSpace(snapshot.String()), "\n")
	count := len(lines) - 2
	lines = lines[:len(lines)-1]
	for table, record := range records {
		text, err := json.Marshal(map[string]any{"table": table, "record": record})
		c.check(err)
		lines, count = append(lines, string(text)), count+1
	}
	lines = append(lines, fmt.Sprintf(`{"end":true,"count":%d}`, count))
	c.check(c.State.Restore(strings.NewReader(strings.Join(lines, "\n") + "\n")))
}

// timelineOf returns the timeline of a student who has only attempts.
func timelineOf(_ context.Context, _ string, _ int, history *attempts.Recorded, seqs []uint64) (*attempts.Timeline, error) {
	positions := map[uint64]uint64{}
	for _, seq := range seqs {
		place, err := history.PlaceOf(seq)
		if err != nil {
			return nil, err
		}
		positions[seq] = place
	}
	key := fmt.Sprintln(history.Scope().Key(), history.Student, history.Disorder, history.Lost)
	return &attempts.Timeline{Key: key, End: history.End, Positions: positions, Answers: history.Answers}, nil
}

// predict is a fake model that predicts from the number of the student's earlier correct answers.
func predict(_ context.Context, _ string, _ int, history *attempts.Recorded, seqs []uint64) (all []attempts.Prediction, err error) {
	for _, seq := range seqs {
		place, err := history.PlaceOf(seq)
		if err != nil {
			return nil, err
		}
		through, err := history.Answers(0, place+1)
		if err != nil {
			return nil, err
		}
		one, right := []attempts.Prediction{{P: -1, Mastered: place%2 == 1}}, 0
		for _, a := range through[:place] {
			if a.Correct {
				right++
			}
		}
		if place > 0 {
			one[0].P = float32(right+1) / float32(place+2)
		}
		all = append(all, one...)
	}
	return all, nil
}

func (c *cluster) answer(all ...wire.Attempt) {
	c.t.Helper()
	c.apply(wire.CmdAppendAttempts, wire.AppendAttempts{Attempts: all})
}

func (c *cluster) seal() {
	c.t.Helper()
	c.check(c.log.Seal(c.t.Context()))
}

// learnNow runs one round of the leader's learning loop.
func (c *cluster) learnNow() {
	c.t.Helper()
	c.begin(c.t.Context(), c.State.Read(), "m", 1)
	c.check(c.update(c.State.Read(), 1))
}

// update adds the sealed attempts of v to the statistics of a version, and commits them.
func (c *cluster) update(v *state.View, version int) error {
	r := newRound()
	defer c.commitUpdates(c.t.Context(), r)
	return c.catchUp(c.t.Context(), v, r, "m", version)
}

// learned returns the item sums that the model has learned from live answers.
func (c *cluster) learned() *checkpoint.Learned {
	c.t.Helper()
	q, ok := c.State.Read().ItemSums("m", 1)
	if !ok || q.Blob == "" {
		c.t.Fatalf("the model has learnt nothing: %+v", q)
	}
	l, err := checkpoint.ReadLearned(c.t.Context(), c.Blobs, q.Blob)
	c.check(err)
	return l
}

// drawAnswers returns n random answers of five students to four items.
func drawAnswers(n int, seed uint64) (all []wire.Attempt) {
	draw := rand.New(rand.NewPCG(seed, 1))
	for k := range n {
		all = append(all, wire.Attempt{
			ID: fmt.Sprint(k), Student: fmt.Sprint("student ", draw.IntN(5)), Skill: "s", Item: fmt.Sprint("q", draw.IntN(4)), Correct: draw.IntN(3) > 0,
			Time: 1_777_600_000_000_000 + int64(k),
		})
	}
	return all
}

func TestItemSums_DoNotDependOnBatching(t *testing.T) {
	t.Parallel()
	step, once := newCluster(t), newCluster(t)
	all := drawAnswers(200, 1)
	for len(all) > 0 {
		n := min(len(all), 30)
		for _, c := range []*cluster{step, once} {
			c.answer(all[:n]...)
			c.seal()
		}
		step.learnNow()
		all = all[n:]
	}
	once.learnNow()
	a, _ := step.State.Read().ItemSums("m", 1)
	b, _ := once.State.Read().ItemSums("m", 1)
	if a.Blob != b.Blob || a.Position != 200 {
		t.Errorf("in steps: %+v; in one pass: %+v: %s", a, b, cmp.Diff(step.learned(), once.learned()))
	}
	answers := int64(0)
	for _, q := range step.learned().Questions {
		answers += q.Answers
	}
	if answers != 200 {
		t.Errorf("%d answers count", answers)
	}
}

func TestItemSums_ExcludeAnswersBeforeDeployment(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	all := drawAnswers(60, 2)
	c.answer(all[:50]...)
	c.restoreWith(map[string]any{"versions": wire.ModelVersion{Model: "m", Version: 2, Weights: c.weights()}})
	c.begin(t.Context(), c.State.Read(), "m", 2)
	c.answer(all[50:]...)
	c.seal()
	c.check(c.update(c.State.Read(), 2))
	q, _ := c.State.Read().ItemSums("m", 2)
	l, err := checkpoint.ReadLearned(t.Context(), c.Blobs, q.Blob)
	c.check(err)
	answers := int64(0)
	for _, one := range l.Questions {
		answers += one.Answers
	}
	if q.Began != 50 || q.Position != 60 || answers != 10 {
		t.Errorf("%d answers count of %+v", answers, q)
	}
}

func (c *cluster) weights() string {
	v, _ := c.State.Read().Version(nil, "m", 1)
	return v.Weights
}

func TestItemSums_RetainOnlyNewestBlob(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	var blobs []string
	for _, a := range drawAnswers(30, 5) {
		c.answer(a)
		if a.ID == "14" || a.ID == "29" {
			c.seal()
			c.learnNow()
			q, _ := c.State.Read().ItemSums("m", 1)
			blobs = append(blobs, q.Blob)
		}
	}
	needed, err := retention.Needed(t.Context(), c.State.Read(), c.Blobs, func(string) bool { return true })
	c.check(err)
	if needed[blobs[0]] || !needed[blobs[1]] {
		t.Errorf("of %v the state needs %v", blobs, needed)
	}
}

// After a correction, the sums are the same as if the corrected answer had been sent originally. The predictions for
// later answers are not revised.
func TestItemSums_ReplaceAnswerWithItsCorrection(t *testing.T) {
	t.Parallel()
	first := wire.Attempt{ID: "1", Student: "ada", Skill: "s", Item: "q1", Correct: true}
	wrong := wire.Attempt{ID: "2", Student: "ada", Skill: "s", Item: "q2"}
	right, undone := wrong, wrong
	right.Correct = true
	for name, sealed := range map[string]bool{"in one segment": false, "in several segments": true} {
		c, want := newCluster(t), newCluster(t)
		want.answer(first, right)
		want.seal()
		want.learnNow()
		c.answer(first, wrong)
		correction := right
		for n, a := range []wire.Attempt{correction, undone, correction} {
			if sealed {
				c.seal()
				c.learnNow()
			}
			a.Corrects = uint64(2 + n)
			c.answer(a)
		}
		c.seal()
		c.learnNow()
		if d := cmp.Diff(want.learned().Questions, c.learned().Questions); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}

func TestItemSums_ExcludeErasedStudent(t *testing.T) {
	t.Parallel()
	c, without := newCluster(t), newCluster(t)
	all := drawAnswers(100, 3)
	for _, a := range all {
		if c.answer(a); a.Student != "student 3" {
			without.answer(a)
		}
	}
	for _, c := range []*cluster{c, without} {
		c.seal()
		c.learnNow()
	}
	if cmp.Equal(without.learned().Questions, c.learned().Questions) {
		t.Fatal("the student's answers do not count")
	}
	c.apply(wire.CmdForgetStudents, wire.ForgetStudents{Students: []wire.ForgottenStudent{
		erasure.NewRecord([]byte("salt"), "student 3", [][]byte{[]byte(mask.DefaultKey)}, nil, 1),
	}})
	before := c.State.Read()
	found, err := erasure.Find(t.Context(), before, c.Blobs, time.Now())
	c.check(err)
	c.apply(wire.CmdErase, found.Erase)
	if q, _ := c.State.Read().ItemSums("m", 1); q.Blob != "" {
		t.Errorf("her answers still count: %+v", q)
	}
	c.answer(drawAnswers(101, 3)[100])
	c.seal()
	late, _ := before.ItemSums("m", 1) // sums that another leader computed before the erasure
	env, err := state.Envelope(wire.CmdPutQuestions, wire.PutQuestions{Model: "m", Version: 1, Position: 101, Blob: late.Blob, CheckIndex: late.ModifyIndex}, "", "")
	c.check(err)
	if out, _ := c.Propose(t.Context(), env); out.Code != wire.CodeConflict {
		t.Errorf("sums with her answers are taken: %+v", out)
	}
	without.answer(drawAnswers(101, 3)[100])
	without.seal()
	for _, c := range []*cluster{c, without} {
		c.learnNow()
	}
	if d := cmp.Diff(without.learned().Questions, c.learned().Questions); d != "" {
		t.Error(d)
	}
}

// An item with a wrong key is listed before an item whose answers are close to the predictions.
func TestJoinItems_SortsByDeviationFromPredictions(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	draw := rand.New(rand.NewPCG(4, 4))
	for k := range 400 {
		a := wire.Attempt{ID: fmt.Sprint(k), Student: fmt.Sprint(k % 20), Skill: "s", Item: []string{"new", "wrong key"}[k/20%2]}
		a.Correct = a.Item == "new" && draw.IntN(4) > 0
		c.answer(a)
	}
	c.seal()
	c.learnNow()
	r := wire.ItemsReply{Model: wire.ServedModel{Name: "m", Version: 1}}
	live, err := c.liveItems(t.Context(), c.State.Read(), &r.Model)
	c.check(err)
	r.Items = joinItems(nil, append(live, wire.LiveItem{Item: "one slip", Answers: 1, Deviation: -10}))
	if len(r.Items) != 3 || r.Items[0].Item != "wrong key" || r.Items[0].Deviation > -2 || !r.Items[0].New || r.Items[0].Answers != 200 || r.Model.Learned != 400 {
		t.Errorf("%+v", r)
	}
	same := checkpoint.Question{Excess: 20 * kernels.FixedOne, Variance: 36 * kernels.FixedOne}
	if i := compareWithTraining(same, checkpoint.LearnedQuestion{Question: same, Answers: 200, Right: 120}); i.Deviation > 0.5 || i.Expected < 115 || i.Expected > 120 {
		t.Errorf("a question that is answered as in training: %+v", i)
	}
}
