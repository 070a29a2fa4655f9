package gateway

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/seedtest"
)

// replay returns the fake model's predictions after a student's attempts.
func replay(all []wire.StepAttempt) map[string]float64 {
	if n := len(all); n > 0 {
		return fakeP(all[(n-1)/fakeWindow*fakeWindow:])
	}
	return nil
}

// The test mixes new attempts with retried requests, replica cache losses, seals and leader changes. Each attempt must
// be in the log exactly once, and each response must match a replay of the log up to that attempt.
func TestRecordAttempts_ResponsesMatchLogReplayDespiteFailures(t *testing.T) {
	for _, disk := range []bool{false, true} {
		t.Run(fmt.Sprintf("disk=%t", disk), func(t *testing.T) {
			dir := ""
			if disk {
				dir = t.TempDir()
			}
			o := newFakeCluster(t, dir)
			a, b := newFake(t), newFake(t)
			o.deploy(deployed(trafficRoutes(100), []*fake{a, b}))
			seed := seedtest.Seed(t)
			draw := rand.New(rand.NewPCG(seed, 1))
			type sent struct {
				student, id, skill string
				right              bool
				reply              wire.AttemptsReply
			}
			var all []sent
			logs := map[string][]wire.StepAttempt{}
			for n := range 250 {
				switch k := draw.IntN(12); {
				case k == 0:
					a.forget()
				case k == 1:
					if err := o.Attempts.Seal(t.Context()); err != nil {
						t.Fatal(err)
					}
				case k == 2 && !disk: // a new leader starts with only the state and the blobs
					var snapshot bytes.Buffer
					if _, err := o.State.Read().WriteTo(&snapshot); err != nil {
						t.Fatal(err)
					}
					restored := state.New()
					if err := restored.Restore(&snapshot); err != nil {
						t.Fatal(err)
					}
					o.open(restored, o.Attempts.Blobs, "")
				case k < 6 && len(all) > 0:
					old := all[draw.IntN(len(all))]
					if _, again := o.attempt(old.student, old.id, old.skill, old.right); !cmp.Equal(again, old.reply) {
						t.Fatalf("%s sent again: %s", old.id, cmp.Diff(old.reply, again))
					}
				default:
					s := sent{student: fmt.Sprint("student", draw.IntN(4)), id: fmt.Sprint(n), skill: fmt.Sprint("s", 1+draw.IntN(2)), right: draw.IntN(2) == 0}
					var status int
					status, s.reply = o.attempt(s.student, s.id, s.skill, s.right)
					logs[s.student] = append(logs[s.student], wire.StepAttempt{Skill: s.skill, Correct: s.right})
					if d := cmp.Diff(replay(logs[s.student]), s.reply.P); d != "" || status != http.StatusOK || s.reply.Next.P != s.reply.P[s.reply.Next.Skill] {
						t.Fatalf("attempt %d of %s: %d %s", n, s.student, status, d)
					}
					all = append(all, s)
				}
			}
			if got := o.State.Read().AttemptLog().Last; got != uint64(len(all)) {
				t.Errorf("%d attempts in the log, %d were sent", got, len(all))
			}
		})
	}
}

// Concurrent requests store each attempt once, and need fewer Raft commands than there are requests.
func TestRecordAttempts_BatchesConcurrentRequestsIntoFewerRaftCommands(t *testing.T) {
	o := newFakeCluster(t, "")
	o.mu.Lock() // blocks the commits, so that the requests queue up
	const clients, each = 30, 4
	var wait sync.WaitGroup
	for c := range clients {
		wait.Go(func() {
			for k := range each {
				for range 2 {
					o.attempt(fmt.Sprint("student", c/2), fmt.Sprint(c/2, "-", k), "s1", true) // two clients send the same attempt
				}
			}
		})
	}
	o.mu.Unlock()
	wait.Wait()
	log := o.State.Read().AttemptLog()
	if log.Last != clients/2*each {
		t.Errorf("%d attempts in the log, want %d", log.Last, clients/2*each)
	}
	if n := o.changed.Load(); n >= clients*each*2 {
		t.Errorf("%d commands", n)
	}
}

func TestSealAttempts_SealsLogAndReturnsSegments(t *testing.T) {
	o := newFakeCluster(t, "")
	o.attempt("bob", "1", "s1", true)
	status, text, _ := o.send("/v1/attempts/seal?after=0", "")
	if l := o.State.Read().AttemptLog(); status != http.StatusOK || !strings.Contains(text, `"last":1`) || l.Sealed != 1 {
		t.Errorf("%d %s, %+v", status, text, l)
	}
	if status, _, _ := o.send("/v1/attempts/seal?after=x", ""); status != http.StatusBadRequest {
		t.Errorf("a wrong position: %d", status)
	}
}

func TestRecordAttempts_StoresAttemptIfNoModelResponds(t *testing.T) {
	o := newFakeCluster(t, "")
	status, r := o.attempt("ann", "1", "s1", true)
	if status != http.StatusAccepted || r.Model != nil || !strings.Contains(r.Why, "no model is deployed") {
		t.Errorf("%d %+v", status, r)
	}
	o.deploy(Deployed{Model: "m", Routes: trafficRoutes(100)})
	if status, r = o.attempt("ann", "2", "s1", true); status != http.StatusAccepted || !strings.Contains(r.Why, "no replica") {
		t.Errorf("%d %+v", status, r)
	}
	f := newFake(t)
	o.deploy(deployed(trafficRoutes(100), []*fake{f}))
	if status, r = o.attempt("ann", "3", "odd", true); status != http.StatusOK || !strings.Contains(r.Why, `skill "odd"`) || r.P["s1"] <= 0.5 {
		t.Errorf("%d %+v", status, r)
	}
	if got := o.State.Read().AttemptsOf("ann"); len(got) != 3 || f.needs.Load() != 1 {
		t.Errorf("%d attempts, %d windows asked for", len(got), f.needs.Load())
	}
}

// If a coordinator loses the leadership after it has committed an attempt, it fails the request, so that the next
// leader can respond with a prediction.
func TestRecordAttempts_FailsIfLeadershipIsLostAfterCommit(t *testing.T) {
	o := newFakeCluster(t, "")
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t)}))
	o.deploy(deployed(trafficRoutes(100), nil)) // removes the replica, so that the request waits
	ctx, lose := context.WithCancelCause(t.Context())
	r := httptest.NewRequestWithContext(ctx, http.MethodPost, "/v1/students/ann/attempts", strings.NewReader(attemptText("1", "s1", true)))
	r.SetPathValue("student", "ann")
	answered := make(chan error, 1)
	go func() { answered <- o.recordAttempts(httptest.NewRecorder(), r) }()
	poll.Until(t, "the attempt is in the log", func() bool { return o.State.Read().AttemptLog().Last == 1 })
	lose(consensus.ErrNotLeader)
	if err := <-answered; !errors.Is(err, consensus.ErrNotLeader) {
		t.Errorf("answered: %v", err)
	}
}

func TestRecordAttempts_DoesNotPredictIfCommitFails(t *testing.T) {
	o := newFakeCluster(t, "")
	f := newFake(t)
	o.deploy(deployed(trafficRoutes(100), []*fake{f}))
	o.mu.Lock()
	o.refuse = consensus.ErrNotLeader
	o.mu.Unlock()
	if status, text, _ := o.send("/v1/students/ann/attempts", attemptText("1", "s1", true)); status != http.StatusServiceUnavailable || f.steps.Load() != 0 {
		t.Errorf("%d %s, %d steps", status, text, f.steps.Load())
	}
}

// A different attempt with an ID that is already in use is rejected and does not change the log, both before and after
// sealing. Sending the same attempt again is not an error.
func TestRecordAttempts_RejectsDifferentAttemptWithSameID(t *testing.T) {
	o := newFakeCluster(t, t.TempDir())
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t)}))
	const path = "/v1/students/ann/attempts"
	right := attemptText("1", "s1", true)
	for _, sealed := range []bool{false, true} {
		if sealed {
			if err := o.Attempts.Seal(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		if status, text, _ := o.send(path, right); status != http.StatusOK {
			t.Fatalf("%d %s", status, text)
		}
		for _, other := range []string{attemptText("1", "s1", false), attemptText("1", "s2", true)} {
			status, text, _ := o.send(path, `{"attempts":[`+right+`,`+other+`]}`)
			if status < http.StatusBadRequest || !strings.Contains(text, `attempts[1].id is already used by another attempt, for skill "s1"`) {
				t.Errorf("sealed %t: %d %s", sealed, status, text)
			}
		}
		if n := o.State.Read().AttemptLog().Last; n != 1 {
			t.Errorf("sealed %t: %d attempts were kept", sealed, n)
		}
	}
}

// Different Unicode encodings of an accent name the same skill, so a retried attempt is still deduplicated.
func TestRecordAttempts_DeduplicatesAcrossUnicodeEncodings(t *testing.T) {
	o := newFakeCluster(t, "")
	for _, skill := range []string{"fra\u00e7ais", "frac\u0327ais", " fra\u00e7ais "} {
		if status, text, _ := o.send("/v1/students/ann/attempts", attemptText("1", skill, true)); status != http.StatusAccepted {
			t.Errorf("%q: %d %s", skill, status, text)
		}
	}
	if all := o.State.Read().AttemptsOf("ann"); len(all) != 1 || all[0].Skill != "fra\u00e7ais" {
		t.Errorf("%+v", all)
	}
}

// An answer with several skills is stored under one combined skill name, regardless of the skills' order and JSON type.
func TestRecordAttempts_CombinesSeveralSkillsIntoOneName(t *testing.T) {
	o := newFakeCluster(t, "")
	for k, skills := range []string{`["45", "12"]`, `[12, 45, 12]`, `["12", 45]`, `["12+45"]`} {
		if status, text, _ := o.send("/v1/students/ann/attempts", fmt.Sprintf(`{"id":"%d","skills":%s,"correct":true}`, k, skills)); status != http.StatusAccepted {
			t.Errorf("%s: %d %s", skills, status, text)
		}
	}
	for _, a := range o.State.Read().AttemptsOf("ann") {
		if a.Skill != "12+45" {
			t.Errorf("skill %q", a.Skill)
		}
	}
}

func TestRecordAttempts_ErrorNamesInvalidField(t *testing.T) {
	o := newFakeCluster(t, "")
	many := `{"attempts":[` + strings.Repeat(attemptText("1", "s", true)+",", maxAttempts) + attemptText("1", "s", true) + `]}`
	for body, want := range map[string]string{
		``:                                      "not a JSON object",
		`[1]`:                                   "not a JSON object",
		`null`:                                  "not a JSON object",
		`{"attempts":[]}`:                       "attempts must be a list of at least one",
		`{"attempts":7}`:                        "attempts must be a list of at least one",
		`{"attempts":[],"id":"1"}`:              `id is not allowed together with the field attempts`,
		`{"attempts":[7]}`:                      "attempts[0] must be an attempt",
		many:                                    "maximum per request is 1000",
		`{"skill":"s","correct":true}`:          "id is missing",
		`{"id":"1","correct":true}`:             "skill is missing",
		`{"id":"1","skills":[],"correct":true}`: "skill is missing",
		`{"id":"1","skills":[""],"correct":true}`:                                                   "skills[0] is empty",
		`{"id":"1","skills":[true],"correct":true}`:                                                 "skills",
		`{"id":"1","skill":"s","skills":["s"],"correct":true}`:                                      "skill and skills are both set",
		`{"id":"1","skill":"s","correct":true,"options":1}`:                                         "options is 1, but must be between 2 and 255",
		`{"id":"1","skill":"s","correct":true,"options":256}`:                                       "options is 256",
		`{"id":"1","skill":"s","correct":true,"first_try":1}`:                                       "first_try is a number, but must be true or false",
		`{"id":"1","skill":"s"}`:                                                                    "correct is missing",
		`{"id":"1","skill":"s","correct":1}`:                                                        "correct is a number, but must be true or false",
		`{"id":"1","skill":["s","t"],"correct":true}`:                                               "skill is a list, but must be a string: put several skills in the field skills",
		`{"id":"1","skill":"s","item":{},"correct":true}`:                                           "item is an object, but must be a string",
		`{"id":1,"skill":"s","correct":true}`:                                                       "id is a number, but must be a string",
		`{"id":" ","skill":"s","correct":true}`:                                                     "id is empty",
		`{"id":"1","skill":"","correct":true}`:                                                      "skill is empty",
		`{"id":"1","skill":"s\u0000","correct":true}`:                                               "skill is not valid text",
		`{"id":"1","skill":"s","correct":true,"time_us":1.5}`:                                       "time_us is a number 1.5, but must be a whole number",
		`{"id":"1","skill":"s","correct":true,"elapsed_ms":-1}`:                                     "elapsed_ms is -1",
		`{"id":"1","skill":"s","correct":true,"student":"bob"}`:                                     "student differs from the student in the path",
		`{"id":"1","skill":"s","correct":true,"seq":3}`:                                             "seq is unknown",
		`{"attempts":[` + attemptText("1", "s", true) + `,{"id":"2","skill":"s","correct":"yes"}]}`: "attempts[1].correct is a string",
		`{"id":"` + strings.Repeat("x", maxID+1) + `","skill":"s","correct":true}`:                  "id is longer than 128 bytes",
	} {
		status, text, _ := o.send("/v1/students/ann/attempts", body)
		if status != http.StatusBadRequest || !strings.Contains(text, want) || strings.Contains(text, "ann") {
			t.Errorf("%.60s: %d %q, want %q", body, status, text, want)
		}
	}
	if status, text, _ := o.send("/v1/students/"+strings.Repeat("x", maxStudent+1)+"/attempts", attemptText("1", "s", true)); status != http.StatusBadRequest || !strings.Contains(text, "student is longer") {
		t.Errorf("%d %s", status, text)
	}
	if n := o.State.Read().AttemptLog().Last; n != 0 {
		t.Errorf("%d attempts were kept", n)
	}
}
