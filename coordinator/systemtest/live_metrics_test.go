package systemtest

import (
	"fmt"
	"testing"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

func (w *simCluster) awaitLiveAnswers(api *client.Client, version int, want int64) {
	w.t.Helper()
	var got int64
	w.await("live metrics", 30*time.Second, func() bool {
		live, err := api.Live(w.t.Context(), "tutor", version, 3660)
		got = live.Answers
		return err == nil && got > 0
	})
	if got != want {
		w.t.Errorf("version %d: got %d live answers, want %d", version, got, want)
	}
}

func TestItemStatistics_IncludeFirstAnswersOfNewStudents(t *testing.T) {
	t.Parallel()
	inTutorCluster(t, func(t *testing.T, w *simCluster, api *client.Client) {
		w.questions(0)
		const students = 20
		quiz := []wire.Attempt{{ID: "1", Skill: "1", Item: "easy", Correct: true}, {ID: "2", Skill: "1", Item: "hard"}}
		for student := range students {
			if _, err := api.SendAttempts(t.Context(), "", fmt.Sprint("new ", student), quiz); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := api.SealAttempts(t.Context(), 0); err != nil {
			t.Fatal(err)
		}
		w.questions(2 * students)
		r, err := api.Items(t.Context(), "tutor", 1000)
		if err != nil {
			t.Fatal(err)
		}
		corrections := map[string]float64{}
		for _, item := range r.Items {
			corrections[item.Item] = item.Correction
		}
		if corrections["easy"] < 0.3 || corrections["hard"] > -0.3 {
			t.Errorf("got the corrections %.2f and %.2f for the easy and the hard item", corrections["easy"], corrections["hard"])
		}
	})
}

func TestLiveMetrics_CountTheAnswersOfAVersionThatLostItsTraffic(t *testing.T) {
	t.Parallel()
	inTutorCluster(t, func(t *testing.T, w *simCluster, api *client.Client) {
		w.questions(0)
		w.sendAnswers(api, "u1", 5, true)
		w.runTutor(api, tutorLog(false), "mastered: {right: 0.7}\ngates: {auc: 0, accuracy: 0}")
		w.awaitTutor(api, 2)
		w.awaitLiveAnswers(api, 1, 5) // u1 has exported answers, so even the first attempt is predicted

		w.sendAnswers(api, "ann", 8, true)
		if _, err := api.RollBackDeployment(t.Context(), "tutor", wire.TrafficRequest{Reason: "complaints"}); err != nil {
			t.Fatal(err)
		}
		w.sendAnswers(api, "bob", 3, true) // version 1 serves these
		w.awaitLiveAnswers(api, 2, 7)      // a new student's first answer is not predicted
	})
}
