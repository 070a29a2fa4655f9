package systemtest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/student/advice"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/tiertest"
)

// tutorLog returns a CSV log of 300 simulated students, who each answer 30 items on three skills. Item q0 has a wrong
// answer key. If reversed is true, every outcome is negated.
func tutorLog(reversed bool) []byte {
	random, log := rand.New(rand.NewPCG(1, 2)), bytes.NewBufferString("user_id,problem_id,skill_id,topic,correct,order_id,answer\n")
	for student := range 300 {
		ability := 1 + 1.3*random.NormFloat64()
		for k, item := range random.Perm(30) {
			correct := random.Float64() < 1/(1+math.Exp(-ability-0.1*float64(k)+1))
			fmt.Fprintf(log, "u%d,q%d,%d,Topic %[3]d,%t,%d,a%[1]d-%[5]d\n", student, item, item%3, correct != (item == 0) != reversed, k+1)
		}
	}
	return log.Bytes()
}

// runTutor runs a pipeline that trains and deploys the model "tutor". keys is YAML that is appended to the job file.
func (w *simCluster) runTutor(api *client.Client, log []byte, keys string) wire.JobView {
	w.t.Helper()
	hash, err := lake.Write(w.t.Context(), w.blobs, log)
	if err != nil {
		w.t.Fatal(err)
	}
	job, err := api.Submit(w.t.Context(), fmt.Sprintf(`name: tutor
kind: pipeline
data: {events: "sha256:%s", events_name: log.csv, columns: {skill_name: topic, id: answer}}
validate: {drift: false}
model: {kind: rekt}
train: {workers: 1, epochs: 2, lr: 0.01}
register: {model: tutor, promote: true}
deploy: {replicas: 1, p99_ms: 0}
%s
`, hash, keys))
	if err != nil {
		w.t.Fatal(err)
	}
	w.await("the pipeline", time.Hour, func() bool { return w.status(api, job.ID).Status.Final() })
	done := w.status(api, job.ID)
	if done.Status != wire.Done {
		w.t.Fatalf("the job is %s: %s", done.Status, done.Reason)
	}
	return done
}

const noGates = "gates: {auc: 0, accuracy: 0, improvement: 0}"

// inTutorCluster runs a test on a simulated cluster in which version 1 of the model "tutor" is serving.
func inTutorCluster(t *testing.T, test func(t *testing.T, w *simCluster, api *client.Client)) {
	t.Helper()
	skipInLightRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newStoringCluster(t, func(c *coordinator.Config) { c.Rules = jobfile.DefaultAlertRules() })
		defer w.close()
		api := w.client("laptop")
		w.runTutor(api, tutorLog(false), noGates)
		test(t, w, api)
	})
}

// sendAnswers sends a student's answers to items q1 to qN, one request each, and returns the last response.
func (w *simCluster) sendAnswers(api *client.Client, student string, n int, correct bool) (r wire.AttemptsReply) {
	w.t.Helper()
	for k := 1; k <= n; k++ {
		var err error
		a := wire.Attempt{ID: fmt.Sprint(student, "-", k), Skill: fmt.Sprint(k % 3), Item: fmt.Sprint("q", k), Correct: correct}
		if r, err = api.SendAttempts(w.t.Context(), "tutor", student, []wire.Attempt{a}); err != nil {
			w.t.Fatal(err)
		}
	}
	return r
}

func (w *simCluster) awaitTutor(api *client.Client, version int) (d wire.DeploymentView) {
	w.t.Helper()
	w.await(fmt.Sprint("all traffic on version ", version), 5*time.Minute, func() bool {
		d, _, _ = api.Deployment(w.t.Context(), "tutor", 0, 0)
		return d.Share(version) == 100
	})
	return d
}

// openAlerts returns the texts of the open alerts of a rule.
func (w *simCluster) openAlerts(rule string) (texts []string) {
	for _, a := range w.coordinators[w.leader()].State().Read().OpenAlerts(nil) {
		if a.Rule == rule {
			texts = append(texts, a.Text)
		}
	}
	return texts
}

func TestAttempts_ResolveModelAliasesAndRecommendNextSkill(t *testing.T) {
	t.Parallel()
	inTutorCluster(t, func(t *testing.T, w *simCluster, api *client.Client) {
		for model, stored := range map[string]bool{"tutor@production": true, "tutor@1": true, "tutr": false, "tutor@nightly": false} {
			r, err := api.SendAttempts(t.Context(), model, model, []wire.Attempt{{ID: model, Skill: "1"}})
			if stored != (err == nil && r.Model != nil) || !stored && !strings.Contains(fmt.Sprint(err), "known: tutor") {
				t.Errorf("%s: got %+v, %v; want stored = %t", model, r, err, stored)
			}
		}
		for k := range 2 * advice.MaxConsecutive {
			for _, skill := range []string{"0", "1", "2"} {
				r, err := api.SendAttempts(t.Context(), "", "weak "+skill, []wire.Attempt{{ID: fmt.Sprint(skill, k), Skill: skill}})
				if err != nil || k+1 >= advice.MaxConsecutive && r.Next.Skill == skill || r.Mastery[skill].Status != wire.StatusLearning {
					t.Fatalf("after %d wrong answers on skill %s: got %+v, %v; want another skill", k+1, skill, r, err)
				}
			}
		}
		if m := w.sendAnswers(api, "strong", 18, true).Mastery["1"]; m.Status != wire.StatusLearned || m.Correct != 6 || m.Mastered != "" {
			t.Errorf("got %+v, want a learned skill with 6 correct answers, and no verdict without a target", m)
		}
	})
}

func TestRollback_RequiresBetterVersionAndCanBeRepeated(t *testing.T) {
	t.Parallel()
	tiertest.SkipSlow(t)
	inTutorCluster(t, func(t *testing.T, w *simCluster, api *client.Client) {
		w.runTutor(api, tutorLog(false), "mastered: {right: 0.7}\ngates: {auc: 0, accuracy: 0}") // trains the same weights as version 1
		w.awaitTutor(api, 2)
		for student := range 25 {
			w.sendAnswers(api, fmt.Sprint("strong ", student), 9, true)
		}
		if _, err := api.SealAttempts(t.Context(), 0); err != nil {
			t.Fatal(err)
		}
		w.await("a drift alert", time.Minute, func() bool { return len(w.openAlerts(jobfile.WhenDrift)) == 1 })
		waited := time.Now().Add(2 * time.Minute)
		w.await("two minutes", time.Hour, func() bool { return time.Now().After(waited) })
		if c := w.awaitTutor(api, 2).Versions[0].Live.Comparison; c == nil || c.Students != 25 || c.Candidate != c.Baseline {
			t.Errorf("got the comparison %+v, want equal results on 25 students", c)
		}

		w.runTutor(api, tutorLog(true), noGates)
		w.awaitTutor(api, 3)
		w.sendAnswers(api, "early", 6, true)
		if _, err := api.SealAttempts(t.Context(), 0); err != nil {
			t.Fatal(err)
		}
		w.await("live item statistics, which the comparison must ignore", time.Minute, func() bool {
			q, ok := w.coordinators[w.leader()].State().Read().ItemSums("tutor", 3)
			return ok && q.Blob != ""
		})
		for student := range 25 {
			w.sendAnswers(api, fmt.Sprint("later ", student), 6, true)
		}
		if d := w.awaitTutor(api, 2); !d.Undone || !strings.Contains(d.Reason, "log loss") {
			t.Errorf("got %q, want an automatic rollback for the log loss", d.Reason)
		}

		w.await("the end of version 1's replicas", time.Hour, func() bool { return len(w.awaitTutor(api, 2).Jobs) == 1 })
		if _, err := api.RollBackDeployment(t.Context(), "tutor", wire.TrafficRequest{Reason: "complaints"}); err != nil {
			t.Fatal(err)
		}
		d := w.awaitTutor(api, 1)
		m, _, err := api.Model(t.Context(), "tutor", 0, 0)
		if err != nil || m.Production != 1 || d.Undone || d.Previous != 0 || d.Reason != "complaints" || len(m.Rollbacks) != 2 {
			t.Errorf("got %+v and %+v, %v; want version 1 in production, and both later versions blocked", d.Deployment, m.Model, err)
		}
		if _, err := api.RollBackDeployment(t.Context(), "tutor", wire.TrafficRequest{}); !strings.Contains(fmt.Sprint(err), "1 is the oldest") {
			t.Errorf("got %v, want a refusal to roll back from the first version", err)
		}
	})
}

func TestHistory_MergesLiveAttemptsWithoutDuplicates(t *testing.T) {
	t.Parallel()
	inTutorCluster(t, func(t *testing.T, w *simCluster, api *client.Client) {
		w.sendAnswers(api, "u1", 4, true)
		w.sendAnswers(api, "newcomer", 3, true)
		repeated := strings.Split(strings.Split(string(tutorLog(false)), "\n")[1], ",")
		again := wire.Attempt{ID: repeated[6], Item: repeated[1], Skill: repeated[2], Correct: repeated[4] == "true"}
		if _, err := api.SendAttempts(t.Context(), "", "u0", []wire.Attempt{again}); err != nil {
			t.Fatal(err)
		}
		var dataset struct{ Events, Students int }
		err := json.Unmarshal(w.runTutor(api, tutorLog(false), noGates+"\nsource: {kind: attempts}").Result["dataset"], &dataset)
		if err != nil || dataset.Events != 9007 || dataset.Students != 301 {
			t.Errorf("got %+v, %v; want 9,007 events of 301 students", dataset, err)
		}
	})
}

func TestItems_ReportWrongAnswerKeyOnceAndCountLiveAnswers(t *testing.T) {
	t.Parallel()
	inTutorCluster(t, func(t *testing.T, w *simCluster, api *client.Client) {
		w.await("an alert", time.Minute, func() bool { return len(w.openAlerts(jobfile.WhenWrongKey)) > 0 })
		w.questions(0)
		w.sendAnswers(api, "ann", 2, true)
		if _, err := api.SendAttempts(t.Context(), "", "ann", []wire.Attempt{{ID: "again", Skill: "1", Item: "q1"}}); err != nil {
			t.Fatal(err)
		}
		if _, err := api.SealAttempts(t.Context(), 0); err != nil {
			t.Fatal(err)
		}
		w.questions(3)
		r, err := api.Items(t.Context(), "tutor@1", 0)
		if err != nil || r.Total != 30 || r.Items[0].Item != "q0" || r.Items[0].Report.Finding != wire.ItemWrongKey {
			t.Fatalf("got %+v, %v; want 30 items, and first the wrong key of q0", r, err)
		}
		q1 := r.Items[slices.IndexFunc(r.Items, func(i wire.LiveItem) bool { return i.Item == "q1" })].Report
		if alerts := w.openAlerts(jobfile.WhenWrongKey); q1.Students != 301 || q1.Answers != 302 || len(alerts) != 1 {
			t.Errorf("got %+v and the alerts %q; want 302 answers of 301 students, and one alert", q1, alerts)
		}
	})
}
