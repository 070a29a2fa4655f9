package coordinator_test

import (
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

func TestLiveMetrics_CountTheAnswersOfAVersionThatLostItsTraffic(t *testing.T) {
	t.Parallel()
	inTutorCluster(t, func(t *testing.T, w *simCluster, api *client.Client) {
		w.questions(0)
		w.sendAnswers(api, "u1", 5, true)
		w.runTutor(api, tutorLog(false), "mastered: {right: 0.7}\ngates: {auc: 0, accuracy: 0}")
		w.awaitTutor(api, 2)
		w.awaitLiveAnswers(api, 1, 4) // a student's first answer is not predicted

		w.sendAnswers(api, "ann", 8, true)
		if _, err := api.RollBackDeployment(t.Context(), "tutor", wire.TrafficRequest{Reason: "complaints"}); err != nil {
			t.Fatal(err)
		}
		w.sendAnswers(api, "bob", 3, true) // version 1 serves these
		w.awaitLiveAnswers(api, 2, 7)
	})
}
