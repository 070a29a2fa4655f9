//go:build accuracy

package accuracy

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"cohort/bench/chaos"
	"cohort/coordinator/student/progress"
	"cohort/coordinator/wire"
	"cohort/dataplane/table/logtest"
	"cohort/dkt/checkpoint"
	"cohort/worker/model"
	"cohort/worker/model/rektmodel"
)

const dueFolds = 5

// dueAnswers sums one student's answers on skills that were due for review.
type dueAnswers struct{ count, correct, predicted float64 }

// Each student is replayed through the network of the fold that holds the student out.
func TestDueSkills_ArePredictedAsTheyAreAnswered(t *testing.T) {
	if testing.Short() {
		t.Skip("trains five models; make soak SUITES=accuracy runs it")
	}
	cluster := startCluster(t)
	histories := readAlgebraHistories(t)
	students := slices.Sorted(maps.Keys(histories))
	var all []dueAnswers
	var total dueAnswers
	for fold := range dueFolds {
		network, skills := trainFold(t, cluster, students, fold)
		for k := fold; k < len(students); k += dueFolds {
			own := replayDue(t, network, skills, histories[students[k]])
			all = append(all, own)
			total = dueAnswers{total.count + own.count, total.correct + own.correct, total.predicted + own.predicted}
		}
		network.Close()
	}

	correct := total.correct / total.count
	predicted := total.predicted / total.count
	squares := 0.0
	for _, own := range all {
		residual := own.correct - own.count*correct
		squares += residual * residual
	}
	t.Logf("%.0f answers on due skills: predicted %.3f, correct %.3f ± %.3f", total.count, predicted, correct, 1.96*math.Sqrt(squares)/total.count)
	if total.count < 100 || math.Abs(predicted-correct) > 0.06 {
		t.Error("want at least 100 answers, and a difference of at most 0.06")
	}
}

func readAlgebraHistories(t *testing.T) map[string][]progress.Answer {
	t.Helper()
	histories := map[string][]progress.Answer{}
	for _, row := range readRealLog(t, "algebra2005")[1:] {
		at, err := time.Parse(time.DateTime, row[4])
		noError(t, err)
		a := progress.Answer{Question: wire.Question{Item: row[1], Skill: row[2]}, Correct: row[3] == "1"}
		a.Time = at.UnixMicro()
		histories[row[0]] = append(histories[row[0]], a)
	}
	for _, history := range histories {
		slices.SortStableFunc(history, func(a, b progress.Answer) int { return cmp.Compare(a.Time, b.Time) })
	}
	return histories
}

// trainFold trains the default model without every fifth student, and returns its network and its skills.
func trainFold(t *testing.T, c *chaos.Cluster, students []string, fold int) (model.Network, []string) {
	t.Helper()
	dir := t.TempDir()
	folds := []byte("user_id,fold\n")
	for k, student := range students {
		folds = fmt.Appendf(folds, "%s,%d\n", student, 1+(k+dueFolds-fold)%dueFolds)
	}
	noError(t, os.WriteFile(filepath.Join(dir, "folds.csv"), folds, 0o600))
	name := fmt.Sprint("due-", fold)
	job := fmt.Appendf(nil, `name: %s
kind: pipeline
data: {events: %q, columns: {time: time, order: row}}
split: {file: folds.csv, column: fold, test: 1, valid: 2}
model: {kind: rekt}
register: {model: %[1]s}
`, name, logtest.RealLog(t, "algebra2005_events.csv.gz"))
	noError(t, os.WriteFile(filepath.Join(dir, "job.yaml"), job, 0o600))
	_, err := c.Command(t.Context(), "job", "run", filepath.Join(dir, "job.yaml"))
	noError(t, err)

	version, err := c.API.Version(t.Context(), name, "1")
	noError(t, err)
	params, info, err := checkpoint.LoadWeights(t.Context(), c.API.Blobs(), version.Weights)
	noError(t, err)
	network, err := rektmodel.Kind{}.OpenNetwork(model.Stored{Params: params, Info: info, Window: 200, Threads: 1, Queue: 1, Observe: func(int) {}})
	noError(t, err)
	return network, info.Skills
}

// replayDue sums the answers on skills whose status was due for review, after a pause of at least an hour on the skill.
func replayDue(t *testing.T, network model.Network, skills []string, history []progress.Answer) (sums dueAnswers) {
	t.Helper()
	var record progress.Record
	var state model.State
	var pending []model.Answer
	for k, a := range history {
		input := model.Answer{Skill: int64(slices.Index(skills, a.Skill)), Item: a.Item, Right: a.Correct, Answered: a.Date()}
		input.Simultaneous = k > 0 && a.Is(history[k-1].Moment)
		followsPause := record.IsDone(a.Skill) && a.Time-record.Find(a.Skill).Summary(0).LastTime >= time.Hour.Microseconds()
		if followsPause && !input.Simultaneous {
			ask := model.Questions{At: a.Date(), Planned: true, All: []model.Answer{{Skill: input.Skill}}}
			o, err := network.Step(t.Context(), state, uint64(k-len(pending)), pending, ask)
			noError(t, err)
			state = o.State
			pending = nil
			sums.addIfDue(&o, input)
		}
		input.Retry = record.Add(&a, nil)
		pending = append(pending, input)
	}
	return sums
}

func (d *dueAnswers) addIfDue(before *model.Outcome, a model.Answer) {
	for k := range before.Mastery {
		if before.Mastery[k].Skill != a.Skill || before.Judged[k].Status != wire.StatusDue {
			continue
		}
		d.count++
		d.predicted += float64(before.Asked[0])
		if a.Right {
			d.correct++
		}
	}
}
