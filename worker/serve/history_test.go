package serve_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
)

// replay returns the response to q if the replica has no state, and is sent the whole log.
func (s *stepper) replay(t *testing.T, q wire.StepRequest, log []wire.StepAttempt) string {
	t.Helper()
	q.Student = fmt.Sprint("cold ", len(log))
	q.Skip = q.From
	q.From = 0
	q.Attempts = log
	before, after, found := strings.Cut(string(s.send(t, q)), fmt.Sprint(`,"skipped":`, q.Skip))
	if found != (q.Skip > 0) {
		t.Fatalf("got %.200s, want the field skipped to be %d", before, q.Skip)
	}
	return before + after
}

func TestStep_RespondsAlikeForAnySplitOfAHistory(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	for n := range 24 {
		s := stepper{replica: startReplica(t, storeModel(t, ofRandomRules(r)).config(t))}
		log := irregularLog(r, 1+r.IntN(2200))
		for from, end := 0, 0; from < len(log); from = end {
			end = min(len(log), from+1+r.IntN(pick(r, 1, 1, 4, 60, 700)))
			q := stepOf("warm", log[:end], from)
			warm := string(s.send(t, q))
			if cold := s.replay(t, q, log[:end]); cold != warm {
				t.Fatalf("history %d, answers %d to %d (-cold +warm):\n%s", n, from, end, cmp.Diff(cold, warm))
			}
		}
	}
}

func TestStep_OmitsSkippedAnswers(t *testing.T) {
	for name, of := range kindsOfModels() {
		s := stepper{replica: startReplica(t, storeModel(t, of).config(t))}
		log := randomLog(5, 1)
		for skip := range len(log) + 1 {
			var want wire.StepReply
			q := stepOf("cached", log, 0)
			noError(t, json.Unmarshal(s.send(t, q), &want))
			want.Skipped = uint64(skip)
			want.Before = want.Before[skip:]
			want.BeforeUncorrected = want.BeforeUncorrected[skip:]
			want.After = want.After[min(skip, len(want.After)):]
			q.Skip = want.Skipped
			for _, q.Student = range []string{"cached", fmt.Sprint("new ", skip)} {
				var got wire.StepReply
				noError(t, json.Unmarshal(s.send(t, q), &got))
				if d := cmp.Diff(want, got, cmpopts.EquateEmpty()); d != "" {
					t.Errorf("%s, student %s, skip %d (-want +got):\n%s", name, q.Student, skip, d)
				}
			}
		}
	}
}

func TestStep_RejectsInvalidSkip(t *testing.T) {
	r := startReplica(t, storeModel(t, ofReKT).config(t))
	for _, fields := range []string{`"skip":2`, `"skip":1,"from":1,"recall":1`} {
		got := post(t, r, "/v1/step", "application/json", `{"student":"s","attempts":[{"skill":"7"}],`+fields+`}`)
		if got.status != http.StatusBadRequest {
			t.Errorf("%s: got %+v, want status 400", fields, got)
		}
	}
}
