package serve_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"cohort/coordinator/wire"
	"cohort/dkt/infer"
	"cohort/worker/serve"
)

// sendStep sends a /v1/step request, and returns both the raw response and the decoded reply.
func sendStep(r *serve.Replica, q wire.StepRequest) (a response, v wire.StepReply, err error) {
	text, err := json.Marshal(q)
	if err != nil {
		return a, v, err
	}
	if a, err = sendRequest(http.MethodPost, "http://"+r.Addr()+"/v1/step", "application/json", string(text)); err == nil {
		err = json.Unmarshal([]byte(a.body), &v)
	}
	return a, v, err
}

// sendSteps sends the attempts of a log, starting at position from. If the replica needs earlier attempts, it sends
// those too. The response's Before and After cover only the new attempts.
func sendSteps(r *serve.Replica, student string, log []wire.StepAttempt, from int) (v wire.StepReply, err error) {
	q := wire.StepRequest{Student: student, From: uint64(from), Attempts: log[from:]}
	a, v, err := sendStep(r, q)
	if err == nil && a.status == http.StatusConflict {
		q.From, q.Attempts = v.Need, log[v.Need:]
		a, v, err = sendStep(r, q)
	}
	if err != nil || a.status != http.StatusOK || len(v.Before) != len(q.Attempts) {
		return v, fmt.Errorf("%+v, %w", a, err)
	}
	v.Before = v.Before[len(v.Before)-(len(log)-from):]
	v.After = v.After[max(0, len(v.After)-(len(log)-from)):]
	v.Unknown = 0 // cleared, because the count depends on how many attempts were sent
	return v, nil
}

// drawLogs draws the logs of some students. The models do not know two of the skills and one item.
func drawLogs() *rapid.Generator[[][]wire.StepAttempt] {
	one := rapid.Custom(func(t *rapid.T) wire.StepAttempt {
		return wire.StepAttempt{
			Skill: rapid.SampledFrom(append(vocabulary(), "new", "newer")).Draw(t, "skill"), Correct: rapid.Bool().Draw(t, "correct"),
			Item: rapid.SampledFrom([]string{"", "1", "2", "3", "x"}).Draw(t, "item"), Elapsed: rapid.Int64Range(0, 30_000).Draw(t, "elapsed"),
			Simultaneous: rapid.Bool().Draw(t, "simultaneous"),
		}
	})
	log := rapid.Map(rapid.SliceOfN(one, 1, 3*window), func(all []wire.StepAttempt) []wire.StepAttempt {
		all[0].Simultaneous = false
		return all
	})
	return rapid.SliceOfN(log, 1, 4)
}

// Replicas that evict states and restart must give the same responses as a full replay, for any order of students.
func TestStep_MatchesFullReplayAfterEvictionAndRestart(t *testing.T) {
	for name, of := range kindsOfModels() {
		if testing.Short() && name == "dkt" {
			continue // "dkt with inputs" covers the same code
		}
		t.Run(name, func(t *testing.T) { testReplay(t, storeModel(t, of)) })
	}
}

func testReplay(t *testing.T, k *storedModel) {
	small := k.config(t)
	small.States = 1 // the cache keeps only one student
	replicas := []*serve.Replica{startReplica(t, small), startReplica(t, k.config(t)), startReplica(t, k.config(t))}
	run := 0
	rapid.Check(t, func(rt *rapid.T) {
		run++
		all := drawLogs().Draw(rt, "logs")
		at := make([]int, len(all))
		for range rapid.IntRange(1, 15).Draw(rt, "steps") {
			n := rapid.IntRange(0, len(all)-1).Draw(rt, "student")
			end := rapid.IntRange(at[n], len(all[n])).Draw(rt, "end")
			which := rapid.IntRange(0, 2).Draw(rt, "replica")
			if rapid.IntRange(0, 19).Draw(rt, "restart") == 0 {
				replicas[which] = startReplica(t, k.config(t))
			}
			got, err := sendSteps(replicas[which], fmt.Sprintf("%d-%d", run, n), all[n][:end], at[n])
			if err != nil {
				rt.Fatal(err)
			}
			want, err := sendSteps(replicas[0], "nobody yet", all[n][:end], 0)
			if err != nil {
				rt.Fatal(err)
			}
			want.Before = want.Before[at[n]:]
			want.After = want.After[min(at[n], len(want.After)):]
			if d := cmp.Diff(want, got, cmpopts.EquateEmpty()); d != "" {
				rt.Fatalf("student %d from %d to %d: %s", n, at[n], end, d)
			}
			at[n] = rapid.IntRange(0, end).Draw(rt, "goes on at") // move back at random, so that some attempts are sent again
		}
	})
}

// Answers that were given together are predicted from the state before the first of them, even if they arrive in
// separate requests.
func TestStep_PredictsSimultaneousAnswersFromSameState(t *testing.T) {
	r := startReplica(t, storeModel(t, kindsOfModels()["rekt"]).config(t))
	page := []wire.StepAttempt{{Skill: "7", Item: "1", Correct: true}, {Skill: "7", Item: "2", Correct: true}, {Skill: "a b", Correct: true}, {Skill: "7"}}
	before := []float64{}
	for k := 1; k < len(page); k++ { // predict each answer as if it directly followed the first
		v, err := sendSteps(r, fmt.Sprint("alone ", k), []wire.StepAttempt{page[0], page[k]}, 0)
		if err != nil {
			t.Fatal(err)
		}
		before = append(before, v.Before[1])
		page[k].Simultaneous = k > 1
	}
	whole, err := sendSteps(r, "whole", page, 0)
	if d := cmp.Diff(before, whole.Before[1:]); err != nil || d != "" {
		t.Errorf("%v %s", err, d)
	}
	for k := range page {
		v, err := sendSteps(r, "one by one", page[:k+1], k)
		if err != nil || v.Before[0] != whole.Before[k] {
			t.Errorf("answer %d by itself: %v, want %v; %v", k, v.Before, whole.Before[k], err)
		}
	}
}

func TestStep_ReturnsPredictions(t *testing.T) {
	r := startReplica(t, storeModel(t, unchanged).config(t))
	q := wire.StepRequest{Student: "s", Attempts: []wire.StepAttempt{{Skill: "a b", Correct: true}, {Skill: "new"}, {Skill: "7"}}}
	a, v, err := sendStep(r, q)
	if err != nil || a.status != http.StatusOK {
		t.Fatalf("%+v, %v", a, err)
	}
	p := wantProbabilities(t, infer.Code(1, true), infer.Code(0, false))
	for k, name := range vocabulary() {
		if float32(v.P[name]) != p[k] {
			t.Errorf("%s: %v, want %v", name, v.P[name], p[k])
		}
	}
	last := wantProbabilities(t, infer.Code(1, true))[0]
	if v.Position != 3 || v.Unknown != 1 || len(v.P) != 4 {
		t.Errorf("%+v", v)
	}
	if d := cmp.Diff([]float32{-1, -1, last}, []float32{float32(v.Before[0]), float32(v.Before[1]), float32(v.Before[2])}); d != "" {
		t.Error(d)
	}
	for text, want := range map[string]string{
		`{"attempts": []}`:                              "student: expected",
		`{"student": "s", "from": 1, "recall": 2}`:      "recall is 2, but it must not exceed the field from, which is 1",
		`{"student": "s", "ask": [{"skill": true}]}`:    "the step is not valid",
		`{"student": 3}`:                                "the step is not valid",
		`{"student": "s", "from": 9e18}`:                "the step is not",
		`{"student": "s", "from": 2305843009213693952}`: "from: position 2305843009213693952 is too large",

		`{"student": "s", "attempts": [` + strings.Repeat("{},", 1_000_000) + `{}]}`: "attempts has 1000001 entries, but the maximum",
	} {
		checkRefused(t, post(t, r, "/v1/step", "application/json", text), text, want)
	}
	if a := post(t, r, "/v1/step", "text/csv", "x"); a.status != http.StatusUnsupportedMediaType {
		t.Errorf("%+v", a)
	}
	if a, v, err := sendStep(r, wire.StepRequest{Student: "other", From: window + 2}); err != nil || a.status != http.StatusConflict || v.Need != window {
		t.Errorf("%+v, %v", a, err)
	}
}

// Each of many concurrent requests must get the same response as it does alone.
func TestReplica_ConcurrencyDoesNotChangeResponses(t *testing.T) {
	r := startReplica(t, storeModel(t, unchanged).config(t))
	var wg sync.WaitGroup
	faults := make(chan string, 64)
	for n := range 64 {
		text := fmt.Sprintf(`{"inputs": [[%d, %d, 3], [%d]]}`, n%8, (n/8)%8, n%8)
		alone := post(t, r, "/invocations", "application/json", text)
		wg.Go(func() {
			for range 20 {
				a, err := sendRequest(http.MethodPost, "http://"+r.Addr()+"/invocations", "application/json", text)
				if err != nil || a != alone {
					faults <- fmt.Sprintf("%s: %+v, %v", text, a, err)
					return
				}
			}
		})
	}
	wg.Wait()
	close(faults)
	for f := range faults {
		t.Error(f)
	}
}

// A response has only the requested masteries. If a skill name has decimals, such as 7.0, it has all masteries, because
// a gateway may treat that name as an alias of 7.
func TestStep_ReturnsOnlyRequestedMasteries(t *testing.T) {
	r := startReplica(t, storeModel(t, ofReKT).config(t))
	for _, c := range []struct{ met, wanted, got []string }{
		{met: []string{"7", "a b", "new"}, wanted: nil, got: []string{"7", "a b", "new"}},
		{met: []string{"7", "a b", "new"}, wanted: []string{}, got: nil},
		{met: []string{"7", "a b", "ne\u0301w"}, wanted: []string{"7", "n\u00e9w", "ünder"}, got: []string{"7", "ne\u0301w"}},
		{met: []string{"7", "a b"}, wanted: []string{"7.0"}, got: []string{"7", "a b"}},
		{met: []string{"7", "8.0"}, wanted: []string{"8"}, got: []string{"7", "8.0"}},
	} {
		q := wire.StepRequest{Student: fmt.Sprint(c), Masteries: c.wanted}
		for _, skill := range c.met {
			q.Attempts = append(q.Attempts, wire.StepAttempt{Skill: skill})
		}
		_, v, err := sendStep(r, q)
		if got := slices.Sorted(maps.Keys(v.Mastery)); err != nil || !slices.Equal(got, c.got) {
			t.Errorf("%q of %q: %q, %v", c.wanted, c.met, got, err)
		}
	}
}

// A gateway can forward the long fields without parsing them only if they have the layout that wire.StepReply
// documents.
func TestStep_WritesLongFieldsOnSeparateLines(t *testing.T) {
	r := startReplica(t, storeModel(t, ofReKT).config(t))
	a, _, err := sendStep(r, wire.StepRequest{Student: "s", Attempts: []wire.StepAttempt{{Skill: "7"}, {Skill: "two\nlines"}}})
	noError(t, err)
	var begins []string
	for line := range strings.Lines(a.body) {
		name, _, _ := strings.Cut(line, ":")
		begins = append(begins, name)
	}
	if d := cmp.Diff([]string{`{"position"`, `,"before"`, `,"after"`, `,"p"`, `,"mastery"`, "}\n"}, begins); d != "" {
		t.Error(d)
	}
}

// A late answer can change which answers were given together, although their skills and outcomes stay the same. The
// cached state must then be recomputed.
func TestStep_RecomputesAStateWhoseAnswersWereGroupedDifferently(t *testing.T) {
	for name, of := range kindsOfModels() {
		r := startReplica(t, storeModel(t, of).config(t))
		log := []wire.StepAttempt{{Skill: "7", Item: "1"}, {Skill: "7", Item: "2", Simultaneous: true}, {Skill: "a b", Item: "3"}}
		if _, err := sendSteps(r, "cached", log[:2], 0); err != nil {
			t.Fatal(err)
		}
		log[1].Simultaneous = false
		got, err := sendSteps(r, "cached", log, 1)
		want, wantErr := sendSteps(r, "new", log, 0)
		if err != nil || wantErr != nil {
			t.Fatal(err, wantErr)
		}
		if d := cmp.Diff(want.Before[1:], got.Before); d != "" {
			t.Errorf("%s: predictions (-replay +cached):\n%s", name, d)
		}
	}
}
