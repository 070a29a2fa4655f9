package gateway

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"cohort/coordinator/student/progress"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
)

func newServingCluster(t *testing.T) *fakeCluster {
	t.Helper()
	o := newFakeCluster(t, "")
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t)}))
	return o
}

func (o *fakeCluster) wantOutcomes(version int, want learningOutcomes) {
	o.t.Helper()
	number := fmt.Sprint(version)
	got := learningOutcomes{
		answers:  int(testutil.ToFloat64(o.metrics.answers.WithLabelValues("m", number))),
		finished: int(testutil.ToFloat64(o.metrics.finished.WithLabelValues("m", number))),
		stuck:    int(testutil.ToFloat64(o.metrics.stuck.WithLabelValues("m", number))),
	}
	if got != want {
		o.t.Fatalf("version %d: got %+v, want %+v", version, got, want)
	}
}

// batchOnSkill returns a request with outcomes such as "110". The attempts' IDs and times are numbered from first.
func batchOnSkill(skill string, first int, outcomes string) string {
	var all []string
	for k, outcome := range outcomes {
		all = append(all, timed(fmt.Sprint(first+k), skill, outcome == '1', morning+int64(first+k)*pause))
	}
	return `{"attempts":[` + strings.Join(all, ",") + `]}`
}

func TestLearningOutcomes_DependOnlyOnTheAnswers(t *testing.T) {
	o := newServingCluster(t)
	draw := rand.New(rand.NewPCG(seedtest.Seed(t), 1))
	var record progress.Record
	var want learningOutcomes
	var sent []string
	for range 100 {
		number := draw.IntN(6)
		skill := fmt.Sprint("s", number)
		first := want.answers
		outcomes := make([]byte, 1+draw.IntN(6))
		for k := range outcomes {
			a := progress.Answer{Question: wire.Question{Skill: skill}, Correct: draw.IntN(7) < number}
			a.Time = morning + int64(first+k)*pause
			outcomes[k] = '0'
			if a.Correct {
				outcomes[k] = '1'
			}
			wasDone := record.IsDone(skill)
			wasStuck := record.Find(skill) != nil && record.Find(skill).HasBeenStuck()
			record.Add(&a, nil)
			want.answers++
			if !wasDone && record.IsDone(skill) {
				want.finished++
			}
			if !wasStuck && record.Find(skill).HasBeenStuck() {
				want.stuck++
			}
		}
		sent = append(sent, batchOnSkill(skill, first, string(outcomes)))
		switch draw.IntN(5) {
		case 0:
			o.answer("ann", batchOnSkill(skill, first, string(outcomes[:1]))) // the batch is then partly resent
		case 1:
			o.answer("ann", sent[draw.IntN(len(sent))])
		case 2:
			readAs[wire.StudentView](t, o, "/v1/students/ann")
		case 3:
			o.traced = newTracedCache(0)
		}
		query := []string{"", "?fields=p", "?skill=s1"}[draw.IntN(3)]
		o.send("/v1/students/ann/attempts"+query, sent[len(sent)-1])
		o.wantOutcomes(1, want)
	}
}

func TestLearningOutcomes_CountConcurrentDuplicatesOnce(t *testing.T) {
	o := newServingCluster(t)
	const students, answers = 8, 12
	for n := range students {
		student := fmt.Sprint("student", n)
		var requests sync.WaitGroup
		for k := range 3 * answers {
			requests.Go(func() { o.attempt(student, fmt.Sprint(k/3), "s1", n%2 == 0) })
			requests.Go(func() { o.sendAs(http.MethodGet, "/v1/students/"+student, "") })
		}
		requests.Wait()
	}
	o.wantOutcomes(1, learningOutcomes{answers: students * answers, finished: students / 2, stuck: students / 2})
}

func TestLearningOutcomes_CountOnlyWhatLateAttemptsAdd(t *testing.T) {
	o := newServingCluster(t)
	o.answer("ann", batchOnSkill("s1", 20, "000000000"))
	o.answer("ann", batchOnSkill("s1", 19, "0")) // makes an older attempt the tenth error
	o.wantOutcomes(1, learningOutcomes{answers: 10, stuck: 1})

	o.answer("ann", batchOnSkill("s2", 50, "1111"))
	o.answer("ann", batchOnSkill("s2", 40, "1111")) // finishes the skill earlier
	want := learningOutcomes{answers: 18, finished: 1, stuck: 1}
	o.wantOutcomes(1, want)

	for _, correct := range []bool{true, false} {
		if status, text, _ := o.sendAs(http.MethodPut, "/v1/students/ann/attempts/28", attemptText("28", "s1", correct)); status != http.StatusOK {
			t.Fatalf("got %d %s, want a correction", status, text)
		}
	}
	o.wantOutcomes(1, want)
}

func TestLearningOutcomes_CountSkillsButNotTheirCombination(t *testing.T) {
	o := newServingCluster(t)
	for k := range 5 {
		o.answer("ann", fmt.Sprintf(`{"id":"%d","skills":["12","45","12.0"],"correct":true}`, k))
	}
	o.wantOutcomes(1, learningOutcomes{answers: 5, finished: 2})
}

func TestLearningOutcomes_IgnoreExportedAnswers(t *testing.T) {
	o := newServingCluster(t)
	events := past(rand.New(rand.NewPCG(1, 1)), "ann", 14)
	for k := range events { // s1 is done, and s2 has nine errors
		events[k].Skill = fmt.Sprint("s", min(1+k/5, 2))
		events[k].Correct = k < 5
	}
	versions := map[int]*wire.ModelVersion{}
	o.learnFrom(versions, 1, events)
	o.know(versions, maskKey)
	o.answer("ann", batchOnSkill("s2", 100, "0"))
	o.wantOutcomes(1, learningOutcomes{answers: 1, stuck: 1})
}

func TestLearningOutcomes_BelongToTheRespondingVersion(t *testing.T) {
	o := newServingCluster(t)
	const students = 20
	for n := range students {
		o.answer(fmt.Sprint("student", n), batchOnSkill("s1", 0, "1111"))
	}
	dead := newFake(t)
	dead.kill()
	o.deploy(deployed(trafficRoutes(50, 50), []*fake{dead, newFake(t)}, []*fake{dead, newFake(t)}))
	served := map[int]int{}
	for n := range students {
		served[o.answer(fmt.Sprint("student", n), batchOnSkill("s2", 10, "1111")).Model.Version]++
	}
	o.wantOutcomes(1, learningOutcomes{answers: 4 * (students + served[1]), finished: students + served[1]})
	o.wantOutcomes(2, learningOutcomes{answers: 4 * served[2], finished: served[2]})
}

func TestLearningOutcomes_ContinueWithoutReplicas(t *testing.T) {
	t.Parallel()
	o := newFakeCluster(t, "")
	o.deploy(deployed(trafficRoutes(100), []*fake{}))
	if status, text, _ := o.send("/v1/students/ann/attempts", batchOnSkill("s1", 0, "1111")); status != http.StatusAccepted {
		t.Fatalf("got %d %s, want 202", status, text)
	}
	o.wantOutcomes(1, learningOutcomes{answers: 4, finished: 1})
}
