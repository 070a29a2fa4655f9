package gateway

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/serving/history"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/support/seedtest"
)

const maskKey = "the key of these tests"

// morning is the time at which students begin to answer, in Unix microseconds.
const morning = 1_777_600_000_000_000

// pause is a time between two answers, in microseconds, after which they cannot be taken for the same answer.
const pause = 600_000_000

// learnFrom adds version n to versions, with the events as its training data. It masks the student IDs.
func (o *fakeCluster) learnFrom(versions map[int]*wire.ModelVersion, n int, events []dataplane.Event) {
	o.t.Helper()
	all, m := lake.NewEvents(), mask.New([]byte(maskKey))
	for _, e := range events {
		e.Student = m.Mask(e.Student)
		if err := all.Add(e); err != nil {
			o.t.Fatal(err)
		}
	}
	_, id, err := lake.WriteDataset(o.t.Context(), o.Attempts.Blobs, all, m.Fingerprint())
	if err != nil {
		o.t.Fatal(err)
	}
	text, err := json.Marshal(wire.ModelManifest{Dataset: id, MultiSkill: lake.Combine})
	if err != nil {
		o.t.Fatal(err)
	}
	hash, err := lake.Write(o.t.Context(), o.Attempts.Blobs, text)
	if err != nil {
		o.t.Fatal(err)
	}
	versions[n] = &wire.ModelVersion{Model: "m", Version: n, Manifest: hash}
}

// know makes the gateway look up the versions' training data with the given mask key.
func (o *fakeCluster) know(versions map[int]*wire.ModelVersion, key string) {
	o.TrainingData = history.New(history.Config{
		MaskKey: []byte(key), Blobs: o.Attempts.Blobs, Logger: o.Logger,
		Version: func(_ string, n int) (*wire.ModelVersion, bool) { return versions[n], versions[n] != nil },
	})
}

// past returns n random answers of a student from a previous system. No attempt uses their IDs.
func past(draw *rand.Rand, student string, n int) (events []dataplane.Event) {
	for k := range n {
		events = append(events, dataplane.Event{
			Student: student, Time: morning + int64(k)*pause, ID: fmt.Sprint("old ", k), Skill: fmt.Sprint("s", 1+draw.IntN(2)), Correct: draw.IntN(2) == 0,
		})
	}
	return events
}

// timed returns the JSON of an attempt with the given time, in Unix microseconds.
func timed(id, skill string, right bool, at int64) string {
	return fmt.Sprintf(`{"id":%q,"skill":%q,"correct":%t,"time_us":%d}`, id, skill, right, at)
}

// answer sends an attempt and returns the decoded response.
func (o *fakeCluster) answer(student, attempt string) (r wire.AttemptsReply) {
	o.t.Helper()
	status, text, _ := o.send("/v1/students/"+student+"/attempts", attempt)
	if err := json.Unmarshal([]byte(text), &r); err != nil || status != http.StatusOK {
		o.t.Fatalf("%d %s", status, text)
	}
	return r
}

// A student from the training data gets the same responses as a new student who has sent the same history as attempts.
func TestTimeline_IncludesAnswersFromTrainingData(t *testing.T) {
	o, versions := newFakeCluster(t, ""), map[int]*wire.ModelVersion{}
	seed := seedtest.Seed(t)
	events := past(rand.New(rand.NewPCG(seed, 1)), "ann", 2*fakeWindow+3)
	replica := newFake(t)
	o.deploy(deployed(trafficRoutes(100), []*fake{replica}))
	for _, e := range events {
		o.answer("new", timed(e.ID, e.Skill, e.Correct, e.Time))
	}
	o.learnFrom(versions, 1, events)
	o.know(versions, maskKey)
	view := func(student string) wire.StudentView {
		return readAs[wire.StudentView](t, o, "/v1/students/"+student+"?at="+future)
	}
	compare := func(when string) {
		t.Helper()
		replica.forget()
		known, fresh := view("ann"), view("new")
		if known.FromData != uint64(len(events)) || fresh.FromData != 0 || len(known.History) != int(known.Answers) {
			t.Fatalf("%s: %d of %d answers are from the data, %d of the new student", when, known.FromData, known.Answers, fresh.FromData)
		}
		for k := range known.History {
			if a := &known.History[k]; (a.Source == wire.SourceData) != (a.At < known.FromData) {
				t.Errorf("%s: the source of answer %d is %q", when, a.At, a.Source)
			} else {
				a.Source = ""
			}
			if fresh.History[k].At < known.FromData {
				fresh.History[k].ID = "" // only attempts have an ID
			}
		}
		known.FromData, known.Student, known.Masked = 0, fresh.Student, fresh.Masked
		if d := cmp.Diff(fresh, known); d != "" {
			t.Errorf("%s: %s", when, d)
		}
	}
	compare("before the first attempt")
	for k := range fakeWindow + 1 {
		attempt := timed(fmt.Sprint(k), "s1", k%3 == 0, morning+int64(5000+k)*pause)
		want, got := o.answer("new", attempt), o.answer("ann", attempt)
		if got.Student = want.Student; !cmp.Equal(want, got) {
			t.Errorf("attempt %d: %s", k, cmp.Diff(want, got))
		}
	}
	compare("after some")
	page := readAs[wire.StudentView](t, o, fmt.Sprintf("/v1/students/ann?limit=4&before=%d", len(events)+2))
	if len(page.History) != 4 || page.Older != uint64(len(events)-2) || page.History[1].Source != "" || page.History[2].Source != wire.SourceData {
		t.Errorf("a page over the end of the data: %+v", page)
	}
	replica.kill()
	if v := view("ann"); v.Model != nil || v.FromData != uint64(len(events)) {
		t.Errorf("without a replica: %+v", v)
	}
}

// The second version's training data includes the attempts, which arrived out of order. Both versions must see the same
// answers, without duplicates.
func TestTimeline_DeduplicatesAnswersInTrainingDataAndLog(t *testing.T) {
	o, versions := newFakeCluster(t, ""), map[int]*wire.ModelVersion{}
	seed := seedtest.Seed(t)
	draw := rand.New(rand.NewPCG(seed, 1))
	events := past(draw, "ann", 7)
	o.learnFrom(versions, 1, events)
	o.know(versions, maskKey)
	replicas := [][]*fake{{newFake(t)}, {newFake(t)}}
	o.deploy(deployed(trafficRoutes(100, 0), replicas...))
	var last string // body of the last attempt
	var said wire.AttemptsReply
	for k := range 3 * fakeWindow {
		if draw.IntN(4) == 0 {
			if err := o.Attempts.Seal(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		e := dataplane.Event{
			Student: "ann", ID: fmt.Sprint(k), Order: int64(k), Time: morning + int64(2000+draw.IntN(100))*pause, Skill: fmt.Sprint("s", 1+draw.IntN(2)), Correct: draw.IntN(2) == 0,
		}
		events, last = append(events, e), timed(e.ID, e.Skill, e.Correct, e.Time)
		said = o.answer("ann", last)
	}
	want := readAs[wire.StudentView](t, o, "/v1/students/ann")
	if want.FromData != 7 || want.Answers != uint64(len(events)) {
		t.Fatalf("%d of %d answers are from the data", want.FromData, want.Answers)
	}
	o.learnFrom(versions, 2, events)
	o.deploy(deployed(trafficRoutes(0, 100), replicas...))
	got := readAs[wire.StudentView](t, o, "/v1/students/ann")
	if got.Model.Version != 2 {
		t.Fatalf("%+v answered", got.Model)
	}
	want.Model, want.At = got.Model, got.At
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
	if again := o.answer("ann", last); !cmp.Equal(said.P, again.P) {
		t.Errorf("the last attempt sent again: %s", cmp.Diff(said.P, again.P))
	}
}

// A late or corrected answer is placed in the history by its time, even if that puts it between training answers.
func TestTimeline_OrdersLateAndCorrectedAnswersByTime(t *testing.T) {
	o, versions := newFakeCluster(t, ""), map[int]*wire.ModelVersion{}
	events := past(rand.New(rand.NewPCG(1, 1)), "late", 7)
	events[3].Correct = true // with the outcome of the late answer, it would be the same answer
	o.learnFrom(versions, 1, events)
	o.know(versions, maskKey)
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t)}))
	for _, at := range []int64{50, 3, 70, 60} {
		o.answer("late", timed(fmt.Sprint(at), "s1", at > 50, morning+at*pause))
	}
	if status, text, _ := o.sendAs(http.MethodPut, "/v1/students/late/attempts/50", `{"skill":"s1","correct":true}`); status != http.StatusOK {
		t.Fatalf("%d %s", status, text)
	}
	for _, e := range events {
		o.answer("prompt", timed(e.ID, e.Skill, e.Correct, e.Time))
		if e.Time == morning+3*pause {
			o.answer("prompt", timed("3", "s1", false, e.Time))
		}
	}
	for _, at := range []int64{50, 60, 70} {
		o.answer("prompt", timed(fmt.Sprint(at), "s1", true, morning+at*pause))
	}
	late, prompt := readAs[wire.StudentView](t, o, "/v1/students/late?at="+future), readAs[wire.StudentView](t, o, "/v1/students/prompt?at="+future)
	if late.FromData != 7 || late.History[6].Source != "" {
		t.Errorf("%d answers are from the data, and answer 4 is from %q", late.FromData, late.History[6].Source)
	}
	late.Student, late.Masked, late.FromData = prompt.Student, prompt.Masked, 0
	for k := range late.History {
		if late.History[k].Source == wire.SourceData {
			prompt.History[k].ID = "" // only attempts have an ID
		}
		late.History[k].Source = ""
	}
	if d := cmp.Diff(prompt, late); d != "" {
		t.Error(d)
	}
}

// If the mask key is wrong or the training data is missing, a student's history starts at the first attempt.
func TestTimeline_HasOnlyAttemptsIfMaskKeyIsWrongOrDataIsMissing(t *testing.T) {
	o, versions := newFakeCluster(t, ""), map[int]*wire.ModelVersion{}
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t)}))
	o.learnFrom(versions, 1, past(rand.New(rand.NewPCG(1, 1)), "ann", 5))
	gone, err := lake.Write(t.Context(), o.Attempts.Blobs, fmt.Appendf(nil, `{"dataset":%q}`, lake.Hash(nil)))
	if err != nil {
		t.Fatal(err)
	}
	want := o.answer("new", attemptText("1", "s1", true))
	for name, set := range map[string]func(){
		"another key": func() { o.know(versions, "another") },
		"no data":     func() { o.know(map[int]*wire.ModelVersion{1: {Manifest: gone}}, maskKey) },
		"no version":  func() { o.know(nil, maskKey) },
	} {
		set()
		r := o.answer("ann", attemptText("1", "s1", true))
		if r.Student = want.Student; !cmp.Equal(want, r) {
			t.Errorf("%s: %s", name, cmp.Diff(want, r))
		}
		if v := readAs[wire.StudentView](t, o, "/v1/students/ann"); v.Answers != 1 || v.FromData != 0 {
			t.Errorf("%s: %+v", name, v)
		}
	}
	o.know(versions, maskKey)
	if v := readAs[wire.StudentView](t, o, "/v1/students/ann"); v.Answers != 6 || v.FromData != 5 {
		t.Errorf("with the key: %+v", v)
	}
}

// A step request marks simultaneous answers correctly, regardless of the position at which it starts.
func TestTimelineSteps_MarksSimultaneousAnswers(t *testing.T) {
	o := newFakeCluster(t, "")
	status, text, _ := o.send("/v1/students/ann/attempts", `{"attempts":[`+timed("1", "s1", true, morning)+","+timed("2", "s1", true, morning)+","+timed("3", "s1", true, morning+1)+`]}`)
	if status != http.StatusAccepted { // no model is deployed
		t.Fatalf("%d %s", status, text)
	}
	if status, text, _ := o.send("/v1/students/ann/attempts", `{"id":"4","skill":"s1","correct":true,"together":7}`); status != http.StatusAccepted {
		t.Fatalf("%d %s", status, text)
	}
	if status, text, _ := o.send("/v1/students/ann/attempts", `{"id":"5","skill":"s1","correct":true,"together":"7"}`); status != http.StatusAccepted {
		t.Fatalf("%d %s", status, text)
	}
	history, err := o.Attempts.HistoryOf(t.Context(), nil, "ann")
	if err != nil {
		t.Fatal(err)
	}
	all := &timeline{Recorded: history}
	for from := range all.end() {
		steps, err := all.steps(from, all.end())
		if err != nil || len(steps) != int(all.end()-from) {
			t.Fatalf("%d steps from %d: %v", len(steps), from, err)
		}
		for k, s := range steps {
			if at := from + uint64(k); s.Simultaneous != (at == 1 || at == 4) {
				t.Errorf("from %d: answer %d was given together with the one before: %t", from, at, s.Simultaneous)
			}
		}
	}
}

func TestTimeline_IsEmptyOnceAnErasureIsAcknowledged(t *testing.T) {
	o, versions := newFakeCluster(t, ""), map[int]*wire.ModelVersion{}
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t)}))
	read := func() []any {
		_, class, _ := o.send("/v1/students/standing?progress=true&at="+future, `{"students":["ann"]}`)
		view := readAs[wire.StudentView](t, o, "/v1/students/ann?at="+future)
		withInvisibleCharacter := readAs[wire.StudentView](t, o, "/v1/students/a%E2%80%8Bnn?at="+future)
		return []any{class, view, withInvisibleCharacter}
	}
	want := read()
	o.learnFrom(versions, 1, past(rand.New(rand.NewPCG(1, 1)), "ann", 5))
	o.know(versions, maskKey)
	o.answer("ann", timed("live", "s1", true, morning+100*pause))
	if err := o.Attempts.Seal(t.Context()); err != nil {
		t.Fatal(err)
	}
	if cmp.Equal(want, read()) {
		t.Fatal("the student has no answers before the erasure")
	}
	salt := []byte("salt")
	erase := wire.ForgetStudents{Students: []wire.ForgottenStudent{{Salt: salt, ID: wire.HashStudent(salt, "ann")}}}
	if out := must(o.propose(t.Context(), must(state.Envelope(wire.CmdForgetStudents, erase, "test", "")))); out.Code != wire.OK {
		t.Fatal(out)
	}
	if d := cmp.Diff(want, read()); d != "" {
		t.Errorf("responses (-new student +erased student):\n%s", d)
	}
}
