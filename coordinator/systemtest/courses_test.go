package systemtest

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// serveSubject trains and deploys a version of a model. The training data has three skills, named subject+"0" to
// subject+"2". keys is YAML that is appended to the job file.
func (w *simCluster) serveSubject(api *client.Client, model string, version int, subject, keys string) {
	w.t.Helper()
	events := bytes.NewBufferString("order_id,user_id,problem_id,skill_id,correct\n")
	for k := range 480 {
		fmt.Fprintf(events, "%d,%d,%sq%d,%s%d,%d\n", k, k/12, subject, k%6, subject, k%3, min(1, k*k%7%3))
	}
	hash, err := lake.Write(w.t.Context(), w.blobs, events.Bytes())
	if err != nil {
		w.t.Fatal(err)
	}
	job, err := api.Submit(w.t.Context(), fmt.Sprintf(`name: %[1]s
kind: pipeline
data: {events: "sha256:%s", events_name: events.csv}
split: {test: 0.3, valid: 0.3, seed: 1}
model: {kind: rekt}
train: {workers: 1, epochs: 1}
register: {model: %[1]s}
gates: {auc: 0.01, accuracy: 0, improvement: 0}
%[3]s`, model, hash, keys))
	if err != nil {
		w.t.Fatal(err)
	}
	w.await("the model", time.Hour, func() bool { return w.status(api, job.ID).Status == wire.Done })
	w.deployVersion(api, model, version)
}

// deployVersion deploys a version and waits until it has all traffic.
func (w *simCluster) deployVersion(api *client.Client, model string, version int) {
	w.t.Helper()
	deploy := wire.DeployRequest{Version: version, Spec: jobfile.DeploySpec{Replicas: 1, Strategy: "blue-green"}, Auto: true}
	if _, err := api.StartDeployment(w.t.Context(), model, deploy); err != nil {
		w.t.Fatal(err)
	}
	w.await("traffic and live metrics", time.Minute, func() bool {
		d, _, err := api.Deployment(w.t.Context(), model, 0, 0)
		_, begun := w.coordinators[w.leader()].State().Read().ItemSums(model, version)
		return err == nil && d.Share(version) == 100 && begun
	})
}

// answerSubject sends six attempts by ann to a model, with the IDs prefix+"0" to prefix+"5".
func (w *simCluster) answerSubject(api *client.Client, model, subject, prefix string) {
	w.t.Helper()
	for k := range 6 {
		a := wire.Attempt{ID: fmt.Sprint(prefix, k), Skill: fmt.Sprint(subject, k%3), Item: fmt.Sprint(subject, "q", k), Correct: k%2 == 0}
		if r, err := api.SendAttempts(w.t.Context(), model, "ann", []wire.Attempt{a}); err != nil || r.Model == nil || r.Unknown != nil {
			w.t.Fatalf("attempt for %s: got %+v, %v", model, r, err)
		}
	}
}

func (w *simCluster) viewAnn(api *client.Client, model string) wire.StudentView {
	w.t.Helper()
	view, err := api.Student(w.t.Context(), model, "ann")
	if err != nil || view.Model == nil {
		w.t.Fatalf("view of %s: got %+v, %v", model, view, err)
	}
	return view
}

func TestCourses_KeepAttemptsSeparate(t *testing.T) {
	t.Parallel()
	skipInLightRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newStoringCluster(t)
		defer w.close()
		api := w.client("laptop")
		w.serveSubject(api, "algebra", 1, "a", "")
		w.serveSubject(api, "french", 1, "f", "")
		w.serveSubject(api, "school", 1, "a", "course: school\n") // uses the same skills as algebra
		w.answerSubject(api, "algebra", "a", "")
		want := w.viewAnn(api, "algebra")
		check := func(when string) {
			t.Helper()
			got := w.viewAnn(api, "algebra")
			if d := gocmp.Diff([]any{want.P, want.History}, []any{got.P, got.History}); d != "" || got.Answers != 6 {
				t.Errorf("%s, algebra has %d answers, want 6 (-want +got):\n%s", when, got.Answers, d)
			}
		}
		w.answerSubject(api, "french", "f", "f")
		w.answerSubject(api, "school", "a", "") // reuses algebra's attempt IDs
		if _, err := api.CorrectAttempt(t.Context(), "school", "ann", wire.Attempt{ID: "0", Skill: "a0", Item: "aq0"}); err != nil {
			t.Fatal(err)
		}
		check("after answers to other models")

		if _, err := api.SealAttempts(t.Context(), 0); err != nil {
			t.Fatal(err)
		}
		for _, model := range []string{"algebra", "french", "school"} {
			w.await("live metrics", time.Minute, func() bool {
				q, _ := w.coordinators[w.leader()].State().Read().ItemSums(model, 1)
				return q.Position == 19
			})
			live, err := api.Live(t.Context(), model, 0, 3660)
			items, itemsErr := api.Items(t.Context(), model, 0)
			answered := slices.DeleteFunc(items.Items, func(i wire.LiveItem) bool { return i.Answers == 0 })
			// A student's first answer may have no prediction, but counts for its item.
			if err != nil || itemsErr != nil || live.Answers < 5 || live.Answers > 6 || len(answered) != 6 {
				t.Errorf("%s: got %d live answers on %d items, %v, %v; want its own", model, live.Answers, len(answered), err, itemsErr)
			}
		}

		w.serveSubject(api, "algebra", 2, "a", "course: algebra\nkeep_history: true\n")
		check("with a course and its history")
		r, err := api.SendAttempts(t.Context(), "algebra", "ann", []wire.Attempt{{ID: "x", Skill: "typo"}, {ID: "y", Skill: "a1"}, {ID: "z", Skill: "typo"}})
		if err != nil || r.Accepted != 3 || !slices.Equal(r.Unknown, []string{"typo"}) {
			t.Errorf("got %d accepted and unknown %q, %v; want 3 and typo", r.Accepted, r.Unknown, err)
		}
		w.awaitEqualStates()

		ann := wire.ForgetStudentsRequest{Students: []wire.StudentToForget{{Student: "ann"}}}
		if found, err := api.FindStudents(t.Context(), ann); err != nil || found.Students[0].Attempts != 21 {
			t.Errorf("got %+v, %v; want 21 attempts to erase", found, err)
		}
		if _, err := api.ForgetStudents(t.Context(), ann); err != nil {
			t.Fatal(err)
		}
		for _, model := range []string{"algebra", "french", "school"} {
			w.await("the erasure in "+model, time.Hour, func() bool {
				view, err := api.Student(t.Context(), model, "ann")
				return err == nil && view.Answers == 0
			})
		}
	})
}

func TestCourses_KeepAttemptsWhileNoModelIsDeployed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newStoringCluster(t)
		defer w.close()
		api := w.client("laptop")
		sendWhileStopped := func(id string, models ...string) error {
			for _, model := range models {
				if _, err := api.StopDeployment(t.Context(), model, wire.UndeployRequest{}); err != nil {
					t.Fatal(err)
				}
			}
			_, err := api.SendAttempts(t.Context(), "", "ann", []wire.Attempt{{ID: id, Skill: "a0", Correct: true}})
			return err
		}
		w.serveSubject(api, "algebra", 1, "a", "course: algebra\n")
		if err := sendWhileStopped("1", "algebra"); err != nil {
			t.Fatal(err)
		}
		w.deployVersion(api, "algebra", 1)
		if got := w.viewAnn(api, "algebra").Answers; got != 1 {
			t.Errorf("the only course has %d answers, want the 1 that was acknowledged", got)
		}

		w.serveSubject(api, "french", 1, "f", "course: french\n")
		for k, model := range []string{"algebra", "french"} {
			if err := sendWhileStopped(fmt.Sprint(k+2), model); err != nil {
				t.Fatal(err)
			}
		}
		for k, model := range []string{"french", "algebra"} {
			w.deployVersion(api, model, 1)
			if err := sendWhileStopped(fmt.Sprint(k + 4)); err != nil {
				t.Fatal(err)
			}
		}
		if got := w.viewAnn(api, "algebra").Answers; got != 5 {
			t.Errorf("the default model's course has %d answers, want all 5", got)
		}
	})
}
