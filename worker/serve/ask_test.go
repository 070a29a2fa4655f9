package serve_test

import (
	"net/http"
	"slices"
	"testing"

	"cohort/coordinator/wire"
)

// The prediction for a question equals the Before value that is reported when the question is later answered. Asking
// does not change the state, whether the replica has cached the student or replays the log.
func TestStep_QuestionPredictionMatchesLaterAnswer(t *testing.T) {
	for name, of := range kindsOfModels() {
		k := storeModel(t, of)
		r := startReplica(t, k.config(t))
		log := randomLog(60, 5)
		for at, a := range log {
			read := wire.StepRequest{Student: "s", From: uint64(at), Ask: []wire.Question{{Skill: a.Skill, Item: a.Item}, {Skill: "new", Item: "x"}}}
			resp, v, err := sendStep(r, read)
			noError(t, err)
			if resp.status == http.StatusConflict {
				read.From, read.Attempts = v.Need, log[v.Need:at]
				_, v, err = sendStep(r, read)
				noError(t, err)
			}
			then, err := sendSteps(r, "s", log[:at+1], at)
			noError(t, err)
			if len(v.Asked) != 2 || then.Before[0] >= 0 && v.Asked[0] != then.Before[0] {
				t.Fatalf("%s, question %d: %v, then %v", name, at, v.Asked, then.Before)
			}
			if !slices.Equal(v.AskedUnknown, []int{1}) {
				t.Fatalf("%s: the questions %v are on unknown skills", name, v.AskedUnknown)
			}
			if known := v.Asked[1] >= 0; known != (name == "rekt") {
				t.Fatalf("%s: a new skill gets %v", name, v.Asked[1])
			}
			if name == "rekt" && then.After[0] != then.Mastery[a.Skill].P {
				t.Fatalf("mastery after answer %d: %v of %v", at, then.After, then.Mastery)
			}
		}
	}
}

// Resending the latest answers returns the same predictions before and after each answer.
func TestStep_ResentAnswersGetSamePredictions(t *testing.T) {
	r := startReplica(t, storeModel(t, ofReKT).config(t))
	log := randomLog(300, 6)
	want, err := sendSteps(r, "s", log, 0)
	noError(t, err)
	a, got, err := sendStep(r, wire.StepRequest{Student: "s", From: 250, Attempts: log[250:]})
	noError(t, err)
	if a.status != http.StatusOK || len(got.Before) != 50 || len(got.After) != 50 {
		t.Fatalf("%+v", a)
	}
	for k := range got.Before {
		if got.Before[k] != want.Before[250+k] || got.After[k] != want.After[250+k] {
			t.Fatalf("answer %d: %v and %v, want %v and %v", 250+k, got.Before[k], got.After[k], want.Before[250+k], want.After[250+k])
		}
	}
}
