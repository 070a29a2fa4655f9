package monitor

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
)

// live returns the model's live report, starting at the given day.
func (c *cluster) live(from string) wire.LiveReport {
	c.t.Helper()
	r, err := c.reportLive(c.t.Context(), c.State.Read(), wire.ServedModel{Name: "m", Version: 1}, from)
	c.check(err)
	return r
}

// Each answer is counted once, on its day and in its groups, regardless of how many segments are processed at a time.
func TestLiveCounts_CountEachAnswerOnceOnItsDay(t *testing.T) {
	t.Parallel()
	begin := time.Date(2026, 5, 1, 22, 0, 0, 0, time.UTC)
	var all []wire.Attempt
	for k, a := range drawAnswers(400, 6) {
		a.Time = begin.Add(time.Duration(k) * 30 * time.Minute).UnixMicro() // the 400 answers fall on May 1 to 10
		all = append(all, a)
	}
	step, once := newCluster(t), newCluster(t)
	for k := 0; k < len(all); k += 80 {
		for _, c := range []*cluster{step, once} {
			c.answer(all[k : k+80]...)
			c.seal()
		}
		step.learnNow()
	}
	once.learnNow()
	r := step.live("2026-05-02") // only 395 answers count, because each of the five students' first answer has no prediction
	if d := cmp.Diff(once.live("2026-05-02"), r); d != "" {
		t.Errorf("in steps: %s", d)
	}
	if len(r.Days) != 9 || r.Days[0].Day != "2026-05-02" || r.Days[0].Answers != 47 || r.Answers != 395 || r.AUC == nil || r.Mastered != nil {
		t.Errorf("%+v", r)
	}
	for _, groups := range [][]wire.GroupMeasures{r.Groups.EarlierAnswers, r.Groups.Pause, r.Groups.Question} {
		answers := int64(0)
		for _, g := range groups {
			answers += g.Answers
		}
		if answers != r.Answers {
			t.Errorf("%d answers in groups, want %d: %+v", answers, r.Answers, groups)
		}
	}
}

// If the item sums are reset and replayed, the live counts are preserved and no answer is counted twice.
func TestLiveCounts_SurviveResetOfItemSums(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.answer(drawAnswers(100, 7)...)
	c.seal()
	c.learnNow()
	want := c.live("")
	before, _ := c.State.Read().ItemSums("m", 1)
	restarted := *before
	restarted.Position, restarted.Blob = 0, ""
	c.restoreWith(map[string]any{"question_sums": restarted})
	c.learnNow()
	after, _ := c.State.Read().ItemSums("m", 1)
	if d := cmp.Diff(want, c.live("")); d != "" || after.Blob != before.Blob || want.Answers == 0 {
		t.Errorf("%+v: %s", after, d)
	}
}

// A correction in the same segment as its answer replaces that answer in the counts. A correction in a later segment is
// ignored.
func TestLiveCounts_CountCorrectedAnswerOnce(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.answer(wire.Attempt{ID: "1", Student: "ada", Skill: "s", Item: "q1", Time: 1_777_600_000_000_000, Correct: true})
	c.answer(wire.Attempt{ID: "2", Student: "ada", Skill: "s", Item: "q2", Time: 1_777_600_001_000_000})
	c.answer(wire.Attempt{ID: "2", Student: "ada", Skill: "s", Item: "q2", Time: 1_777_900_000_000_000, Correct: true, Corrects: 2})
	c.seal()
	c.learnNow()
	c.answer(wire.Attempt{ID: "2", Student: "ada", Skill: "s", Item: "q2", Time: 1_777_600_001_000_000, Corrects: 3})
	c.seal()
	c.learnNow()
	want := []wire.LiveDay{{Day: "2026-05-01", Version: 1, LiveMeasures: wire.LiveMeasures{Answers: 1, Right: 1}}}
	if d := cmp.Diff(want, c.live("").Days); d != "" {
		t.Error(d)
	}
}

// The AUC and calibration error of the binned counts are close to the exact values.
func TestBinCounts_ApproximateExactAUCAndCalibration(t *testing.T) {
	t.Parallel()
	seed := seedtest.Seed(t)
	draw := rand.New(rand.NewPCG(seed, 1))
	var counts binCounts
	const answers = 20_000
	for range answers {
		p := draw.Float64()
		counts = counts.add(int64(wire.BinOf(p)), draw.Float64() < p*p, 1)
	}
	sum := &wire.AnswerCounts{}
	counts.addTo(sum)
	// The true P(correct) is p² and the prediction is p. By integration, the mean of p − p² is 1/6 and the AUC is 7/8.
	if m := sum.Measure(); m.Answers != answers || *m.Calibration < 1./6-.02 || *m.Calibration > 1./6+.02 || *m.AUC < 7./8-.02 || *m.AUC > 7./8+.02 {
		t.Errorf("AUC %v, calibration error %v of %d answers", *m.AUC, *m.Calibration, m.Answers)
	}
}

// Live answers are also counted for models that have no item statistics.
func TestLiveCounts_CoverModelWithoutItemStatistics(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.trained.Put(c.weights(), &trainedQuestions{})
	for _, a := range drawAnswers(50, 8) {
		a.Item = ""
		c.answer(a)
	}
	c.seal()
	c.learnNow()
	q, _ := c.State.Read().ItemSums("m", 1)
	if r := c.live(""); q.Blob != "" || q.Position != 50 || r.Answers != 45 {
		t.Errorf("%+v of %+v", r, q)
	}
}
