//go:build accuracy

package accuracy

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/bench/chaos"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/tiertest"
	"cohort/dataplane/table/logtest"
)

// clusterLog writes a copy of the MoFaCTS log whose skills come from its "KC (Cluster)" column. Each skill has four
// items.
func clusterLog(t *testing.T) (path string) {
	t.Helper()
	rows := readRealLog(t, "mofacts_stats")
	text := []byte("user_id,problem_id,skill_id,correct,time\n")
	for _, row := range rows[1:] {
		cell := func(column string) string {
			first, _, _ := strings.Cut(row[slices.Index(rows[0], column)], " ")
			return first
		}
		if outcome := cell("Outcome"); outcome != "STUDY" {
			text = fmt.Appendf(text, "%s,q%s,s%s,%t,%s\n", cell("Anon.Student.Id"), cell("KC..Default."), cell("KC..Cluster."), outcome == "CORRECT",
				row[slices.Index(rows[0], "CF..Response.Time.")])
		}
	}
	path = filepath.Join(t.TempDir(), "log.csv.gz")
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := w.Write(text)
	noError(t, errors.Join(err, w.Close(), os.WriteFile(path, packed.Bytes(), 0o600)))
	return path
}

// pooledChecks sums the mastery checks of several folds. The folds share no students, so their variances add up.
type pooledChecks struct{ answers, correct, variance float64 }

func (p *pooledChecks) add(c wire.MasteryCheck) {
	p.answers += float64(c.Answers)
	p.correct += float64(c.Correct)
	p.variance += math.Pow(c.StandardError*float64(c.Answers), 2)
}

func (p *pooledChecks) String() string {
	return fmt.Sprintf("%.3f ± %.3f", p.correct/p.answers, 1.96*math.Sqrt(p.variance)/p.answers)
}

// With -short, the test runs only the cases that split the log by time, and only their first fold. For a
// commit, it omits MoFaCTS.
func TestMastery_MeetsTargetAccuracyAndIsReachableLate(t *testing.T) {
	cluster, mofacts, algebra := startCluster(t), clusterLog(t), logtest.RealLog(t, "algebra2005_events.csv.gz")
	for _, c := range []struct {
		name, path, columns string
		byTime              bool
	}{
		{"mofacts", mofacts, "time: time", false},
		{"mofacts-time", mofacts, "time: time", true},
		{"algebra", algebra, "time: time, order: row", false},
		{"algebra-time", algebra, "time: time, order: row", true},
		{"assist2009", logtest.RealLog(t, "assist2009_events.csv.gz"), "time: order_id", false},
	} {
		if c.path == mofacts && !tiertest.Repeats() {
			continue
		}
		var early, late pooledChecks
		var practised, earned, unchecked float64
		for fold, period := range []string{"0.2", "14d", "7d"} {
			if testing.Short() && (fold > 0 || !c.byTime) {
				break
			}
			split := fmt.Sprintf("split: {seed: %d}", fold+1)
			if c.byTime {
				split = fmt.Sprintf("split: {by: time, test: %s, valid: 0.05, seed: %d}", period, fold+1)
			}
			model := fmt.Sprint(c.name, "-", fold)
			m := deploy(t, cluster, model, fmt.Sprintf("data: {events: %q, columns: {%s}}\n%s", c.path, c.columns, split))
			early.add(m.Early)
			late.add(m.Late)
			practised, earned, unchecked = practised+float64(m.Practised), earned+float64(m.Earned), unchecked+float64(m.Unchecked)
			if fold == 0 {
				probeStudents(t, cluster, model, c.path)
			}
		}
		if early.answers+late.answers == 0 && testing.Short() && !c.byTime {
			continue
		}
		t.Logf("%s: %v correct after an early yes, %v after a late yes; %.2f of the verdicts are unchecked; %.3f of the skills earn a yes",
			c.name, &early, &late, unchecked/(unchecked+(early.answers+late.answers)/3), earned/practised)
		if !(early.correct >= 0.78*early.answers && late.correct >= 0.78*late.answers && late.answers > 0) {
			t.Errorf("%s: want at least 0.78 correct", c.name)
		}
	}
}

// probeStudents checks the mastery status of three kinds of simulated students. Students who improve after a bad start
// should master a skill. Students who repeat one item, or answer at random, should not. It uses the skills that have at
// least four items.
func probeStudents(t *testing.T, cluster *chaos.Cluster, model, path string) {
	t.Helper()
	var skills [][]wire.Question
	for _, all := range readQuestions(t, path, "problem_id", "skill_id") {
		slices.SortFunc(all, func(a, b wire.Question) int { return strings.Compare(a.Item, b.Item) })
		if all = slices.Compact(all); len(all) >= 4 {
			skills = append(skills, all)
		}
	}
	isLearned := func(student string, questions []wire.Question, answers int, correct func(k int) bool) float64 {
		all := make([]wire.Attempt, answers)
		for k := range all {
			q, at := questions[k%len(questions)], time.Now().Add(time.Duration(k-answers)*25*time.Second)
			all[k] = wire.Attempt{ID: fmt.Sprint(model, student, "-", k), Skill: q.Skill, Item: q.Item, Correct: correct(k), Time: at.UnixMicro()}
		}
		r, err := cluster.API.SendAttempts(t.Context(), model, model+student, all)
		noError(t, err)
		if status := r.Mastery[questions[0].Skill].Status; status == wire.StatusLearned || status == wire.StatusDue {
			return 1
		}
		return 0
	}
	const flippers = 600
	slow, lucky, drilled, random := 0.0, 0.0, 0.0, rand.New(rand.NewPCG(1, 1))
	for k, questions := range skills {
		slow += isLearned(fmt.Sprint("slow", k), questions, 21, func(k int) bool { return k >= 6 }) / float64(len(skills))
		drilled += isLearned(fmt.Sprint("drilled", k), questions[:1], 30, func(int) bool { return true }) / float64(len(skills))
	}
	for k := range flippers {
		lucky += isLearned(fmt.Sprint("coin", k), skills[k%len(skills)], 12, func(int) bool { return random.IntN(2) == 1 }) / flippers
	}
	t.Logf("%s: of %d skills, slow starters learn %.2f and students who repeat one item %.2f; coin flippers learn %.3f", model, len(skills), slow, drilled, lucky)
	if slow < 0.9 || drilled > 0.1 || lucky > 0.05 {
		t.Error("want at least 0.9, at most 0.1 and at most 0.05")
	}
}
