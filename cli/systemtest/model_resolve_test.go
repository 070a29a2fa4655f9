package systemtest

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/cli/node"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
	"cohort/dataplane/support/poll"
)

// The key of brokenItem is wrong until keyCorrected.
const (
	brokenItem   = "q3"
	keyCorrected = "2025-06-01"
)

// drawAnswers returns a student's answers to every item, one per hour.
func drawAnswers(random *rand.Rand, student string, start time.Time) (all []wire.Attempt) {
	ability := random.NormFloat64()
	for k, item := range random.Perm(24) {
		at := start.Add(time.Duration(k) * time.Hour)
		a := wire.Attempt{ID: fmt.Sprint(student, "-", at.Unix()), Item: fmt.Sprint("q", item), Skill: fmt.Sprint("s", item%3), Time: at.UnixMicro()}
		a.Correct = random.Float64() < 1/(1+math.Exp(-1-1.5*ability))
		if isMisgraded(a) {
			a.Correct = !a.Correct
		}
		all = append(all, a)
	}
	return all
}

func isMisgraded(a wire.Attempt) bool {
	return a.Item == brokenItem && time.UnixMicro(a.Time).UTC().Format(time.DateOnly) < keyCorrected
}

func withoutMisgraded(all []wire.Attempt) []wire.Attempt {
	return slices.DeleteFunc(slices.Clone(all), isMisgraded)
}

// brokenCourse is a cluster whose model was trained on an export with a wrong key.
type brokenCourse struct {
	*scoringCluster
	config   node.Config
	api      *client.Client
	exported [][]wire.Attempt // by student number
	hasDates bool
}

func newBrokenCourse(t *testing.T, hasDates bool) *brokenCourse {
	t.Helper()
	future := time.Now().Add(72 * time.Hour).UTC().Format(time.DateOnly)
	c := &brokenCourse{scoringCluster: &scoringCluster{t: t, at: future}, hasDates: hasDates}
	random := rand.New(rand.NewPCG(1, 2))
	for k := range 200 {
		c.exported = append(c.exported, drawAnswers(random, fmt.Sprint("e", k), time.Date(2025, time.March, 1+k%20, 0, 0, 0, 0, time.UTC)))
	}
	c.start(t.TempDir())
	return c
}

// start starts a cluster, after closing the previous cluster.
func (c *brokenCourse) start(dir string) {
	c.t.Helper()
	c.stop()
	c.config = node.Config{
		Workers: 1, DataDir: dir, MaskKey: []byte(mask.DefaultKey), Retention: wire.Retention{Grace: time.Second},
		Version: "test", Logger: slog.New(slog.DiscardHandler),
	}
	cluster, err := node.Start(c.t.Context(), c.config)
	if err != nil {
		c.t.Fatal(err)
	}
	c.cluster = cluster
	c.api = cluster.Client("test")
	c.t.Cleanup(c.stop)
	if err := cluster.Ready(c.t.Context()); err != nil {
		c.t.Fatal(err)
	}
}

func (c *brokenCourse) stop() {
	if c.cluster == nil {
		return
	}
	c.api.Close()
	if err := c.cluster.Close(); err != nil {
		c.t.Error(err)
	}
	c.cluster = nil
}

// writeExport writes the answers of the exported students from the given student on.
func (c *brokenCourse) writeExport(first int, filter func([]wire.Attempt) []wire.Attempt) string {
	var text strings.Builder
	text.WriteString("student,item,skill,correct,time\n")
	for k := first; k < len(c.exported); k++ {
		for _, a := range filter(c.exported[k]) {
			at := time.UnixMicro(a.Time).UTC().Format(time.RFC3339)
			if !c.hasDates {
				at = fmt.Sprint(a.Time / 3600e6)
			}
			fmt.Fprintf(&text, "e%d,%s,%s,%t,%s\n", k, a.Item, a.Skill, a.Correct, at)
		}
	}
	return write(c.t, "export.csv", text.String())
}

// train runs a pipeline of a course, whose model has the course's name.
func (c *brokenCourse) train(course, export string, more ...string) wire.JobView {
	c.t.Helper()
	file := write(c.t, "job.yaml", fmt.Sprintf(`name: %[1]s
kind: pipeline
course: %[1]s
data: {events: %[2]q, columns: {student: student, item: item, skill: skill, correct: correct, time: time}}
validate: {drift: false}
model: {kind: rekt}
train: {epochs: 1}
gates: {auc: 0, accuracy: 0, improvement: 0, quality: false}
register: {model: %[1]s, promote: true}
deploy: {replicas: 1}
`, course, export))
	return final(c.t, c.run(append([]string{"job", "run", file, "-o", "json"}, more...)...))
}

func (c *brokenCourse) send(student string, all []wire.Attempt) {
	c.t.Helper()
	for part := range slices.Chunk(all, 5) {
		if r, err := c.api.SendAttempts(c.t.Context(), "tutor", student, part); err != nil || r.Model == nil {
			c.t.Fatalf("student %s: got %+v and error %v, want a prediction", student, r, err)
		}
	}
}

// states returns the students' knowledge states, once the item adjustments include the whole attempt log.
func (c *brokenCourse) states(students ...string) (all []wire.StudentView) {
	c.t.Helper()
	sealed, err := c.api.SealAttempts(c.t.Context(), 0)
	if err != nil {
		c.t.Fatal(err)
	}
	for _, student := range students {
		var view wire.StudentView
		poll.Until(c.t, "the item adjustments", func() bool {
			view = wire.StudentView{}
			status, body := c.get("/v1/students/" + student + "?model=tutor&limit=100&at=" + c.at)
			return status == http.StatusOK && json.Unmarshal(body, &view) == nil && view.Model != nil &&
				view.Model.Learned == sealed[len(sealed)-1].Last
		})
		view.Model.Learned = 0 // a position in the log
		view.Masked = ""
		view.Excluded = 0 // the states are compared with those of students who never gave the answers
		all = append(all, view)
	}
	return all
}

// item returns an item of a model's report.
func (c *brokenCourse) item(model, name string) wire.LiveItem {
	c.t.Helper()
	report, err := c.api.Items(c.t.Context(), model, 0)
	k := slices.IndexFunc(report.Items, func(i wire.LiveItem) bool { return i.Item == name })
	if err != nil || k < 0 {
		c.t.Fatalf("got %+v and error %v, want a report with item %s", report, err, name)
	}
	return report.Items[k]
}

func (c *brokenCourse) adjustments() map[string]float64 {
	all := map[string]float64{}
	for k := range 24 {
		name := fmt.Sprint("q", k)
		all[name] = c.item("tutor", name).Correction
	}
	return all
}

func TestModelResolve_RemovesExcludedAnswersFromStates(t *testing.T) {
	long(t)
	t.Parallel()
	c := newBrokenCourse(t, true)
	c.train("tutor", c.writeExport(0, slices.Clone))
	trained := t.TempDir()
	c.run("operator", "snapshot", "save", trained, "-q")

	// The twin repeats the sound answers of the exported student e0. The student "unlucky" has no other answer.
	random := rand.New(rand.NewPCG(3, 4))
	live := map[string][]wire.Attempt{
		"twin":    withoutMisgraded(c.exported[0]),
		"unlucky": {{ID: "1", Item: brokenItem, Skill: "s0", Time: c.exported[0][0].Time}},
	}
	students := []string{"twin", "unlucky"}
	for k := range 10 {
		name := fmt.Sprint("live", k)
		students = append(students, name)
		live[name] = slices.Concat(drawAnswers(random, name, time.Date(2025, time.May, 1, 0, 0, 0, 0, time.UTC)),
			drawAnswers(random, name, time.Date(2025, time.July, 1, 0, 0, 0, 0, time.UTC)))
	}
	late := drawAnswers(random, "late", time.Date(2025, time.April, 1, 0, 0, 0, 0, time.UTC))

	for _, name := range students {
		c.send(name, withoutMisgraded(live[name]))
	}
	c.send("late", withoutMisgraded(late))
	everyone := append(slices.Clone(students), "late")
	want := c.states(everyone...)
	wantAdjustments := c.adjustments()

	c.start(t.TempDir())
	c.run("operator", "snapshot", "restore", trained)
	poll.Until(t, "a replica", func() bool {
		view, err := c.api.Student(t.Context(), "tutor", "e0")
		return err == nil && view.Model != nil
	})
	for _, name := range students {
		c.send(name, live[name])
	}
	unresolved := c.states(students...)
	if cmp.Equal(want[0], unresolved[0]) {
		t.Fatal("the wrong key has not changed the item adjustments, so the test shows nothing")
	}

	c.run("model", "resolve", "tutor", brokenItem, "--wrong-key", "--until", keyCorrected)
	if view, err := c.api.Student(t.Context(), "tutor", "live0"); err != nil || view.Answers != 47 {
		t.Errorf("right after the resolution: got %d answers and error %v, want 47 of the 48", view.Answers, err)
	}
	c.run("model", "resolve", "tutor", brokenItem, "--undo")
	if diff := cmp.Diff(unresolved, c.states(students...)); diff != "" {
		t.Errorf("after the undo (-want +got):\n%s", diff)
	}
	c.run("model", "resolve", "tutor", brokenItem, "--wrong-key", "--until", keyCorrected)
	c.send("late", late)

	check := func(when string) {
		t.Helper()
		if diff := cmp.Diff(want, c.states(everyone...)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", when, diff)
		}
		if diff := cmp.Diff(wantAdjustments, c.adjustments()); diff != "" {
			t.Errorf("%s: item adjustments (-want +got):\n%s", when, diff)
		}
		exported := c.states("e0")[0]
		if !cmp.Equal(exported.P, want[0].P) || !cmp.Equal(exported.Mastery, want[0].Mastery) || exported.FromData != 23 {
			t.Errorf("%s: got the exported student %+v, want the state of the twin %+v", when, exported, want[0])
		}
	}
	check("after the resolution")
	resolved := t.TempDir()
	c.run("operator", "snapshot", "save", resolved, "-q")
	c.start(c.config.DataDir)
	check("after a restart")
	c.start(t.TempDir())
	c.run("operator", "snapshot", "restore", resolved)
	check("after a restore")
}

func TestModelResolve_RunsRecordTheirExclusions(t *testing.T) {
	long(t)
	t.Parallel()
	c := newBrokenCourse(t, true)
	export := c.writeExport(0, slices.Clone)
	broken := c.train("tutor", export)
	c.train("other", export)
	if got := c.item("tutor", brokenItem).Report.Finding; got != wire.ItemWrongKey {
		t.Fatalf("got the finding %q, want %q", got, wire.ItemWrongKey)
	}

	c.run("model", "resolve", "tutor", brokenItem, "--wrong-key", "--reason", "options swapped")
	if got := c.item("tutor", brokenItem); got.Report.Finding != "" || got.Resolution == nil || got.Resolution.Reason != "options swapped" {
		t.Errorf("got %+v, want a resolution and no finding", got)
	}
	if got := c.item("other", brokenItem); got.Report.Finding != wire.ItemWrongKey || got.Resolution != nil {
		t.Errorf("another course: got %+v, want the finding", got)
	}
	if view, err := c.api.Student(t.Context(), "other", "e0"); err != nil || view.Answers != 24 {
		t.Errorf("another course: got %d answers and error %v, want 24", view.Answers, err)
	}
	var names []string
	for k := range c.exported {
		names = append(names, fmt.Sprint("e", k))
	}
	scores, _ := c.score(export, "scores.csv")
	c.checkEqualsAPI(scores, names...)

	clean := hashOf(t, c.train("clean", c.writeExport(0, withoutMisgraded)))
	if got := hashOf(t, c.train("tutor", export)); got != clean {
		t.Errorf("got the weights %s, want those of an export without the answers: %s", got, clean)
	}
	c.run("model", "resolve", "tutor", brokenItem, "--undo")
	reproduce(t, c.cluster.URL(), "tutor@2", 0, "")
	reproduce(t, c.cluster.URL(), "tutor@1", 0, "")

	for _, model := range []string{"tutor", "other", "clean"} {
		c.run("deploy", "stop", model) // a certificate waits for the replicas of old versions
	}
	c.run("student", "forget", "e0")
	var certificate outcome
	poll.Until(t, "a certificate", func() bool {
		certificate = c.try("student", "certificate", "e0", "-o", "json")
		return certificate.code == 0
	})
	var signed wire.SignedErasure
	var content wire.ErasureCertificate
	if json.Unmarshal([]byte(certificate.out), &signed) != nil || json.Unmarshal(signed.Certificate, &content) != nil {
		t.Fatalf("got %s, want a certificate", certificate.out)
	}
	file, keys := certificateOf(t, content.Models[slices.IndexFunc(content.Models, func(m wire.CleanedModel) bool { return m.Model == "tutor" })])
	cohort(t, "", nil, "student", "certificate", "verify", file, "--key", keys, "--data", c.writeExport(1, slices.Clone)).expect(t, 0, "")

	if hashOf(t, broken) == clean {
		t.Error("the wrong key has not changed the weights, so the test shows nothing")
	}
	poll.Until(t, "the audit records", func() bool {
		trail := c.run("audit", "tail", "--since", "1h", "-o", "json").out
		return strings.Contains(trail, "resolve_item") && strings.Contains(trail, "undo_resolution")
	})
}

func TestModelResolve_ExcludesAllAnswersOfItemIfLogHasNoDates(t *testing.T) {
	long(t)
	t.Parallel()
	c := newBrokenCourse(t, false)
	export := c.writeExport(0, slices.Clone)
	c.train("tutor", export)
	random := rand.New(rand.NewPCG(5, 6))
	c.send("e0", drawAnswers(random, "e0", time.Date(2025, time.May, 1, 0, 0, 0, 0, time.UTC)))
	c.send("e0", drawAnswers(random, "e0", time.Date(2025, time.July, 1, 0, 0, 0, 0, time.UTC)))
	c.run("model", "resolve", "tutor", brokenItem, "--wrong-key", "--until", keyCorrected)
	checkHistory := func() {
		t.Helper()
		if view, err := c.api.Student(t.Context(), "tutor", "e0"); err != nil || view.Answers != 3*24-2 {
			t.Errorf("got %d answers and error %v, want all but the exported answer and the first attempt", view.Answers, err)
		}
	}
	checkHistory()
	c.train("tutor", export, "--set", "source.kind=attempts")
	checkHistory()
	if got := c.item("tutor", brokenItem).Report; got == nil || got.Answers != 1 {
		t.Errorf("got the report %+v, want only the attempt after the correction", got)
	}
}

func TestModelResolve_DismissesAFindingAndRejectsBadInput(t *testing.T) {
	long(t)
	t.Parallel()
	c := newBrokenCourse(t, true)
	c.train("tutor", c.writeExport(0, slices.Clone))
	c.run("model", "resolve", "tutor", brokenItem, "--sound")
	if got := c.item("tutor", brokenItem); got.Report.Finding != "" || got.Resolution == nil {
		t.Errorf("got %+v, want a resolution and no finding", got)
	}
	if view, err := c.api.Student(t.Context(), "tutor", "e0"); err != nil || view.Answers != 24 {
		t.Errorf("got %d answers and error %v, want all 24", view.Answers, err)
	}
	c.run("model", "resolve", "tutor", brokenItem, "--undo")
	if got := c.item("tutor", brokenItem); got.Report.Finding != wire.ItemWrongKey {
		t.Errorf("after the undo: got %+v, want the finding", got.Report)
	}

	c.run("model", "resolve", "tutor", "q4", "--wrong-key", "--until", keyCorrected)
	c.run("model", "resolve", "tutor", "q4", "--wrong-key", "--until", keyCorrected)
	for args, part := range map[string]string{
		"tutor q3":                                "exactly one of",
		"tutor q3 --sound --undo":                 "exactly one of",
		"tutor q3 --sound --until 2025-01-01":     "--until requires",
		"tutor q3 --undo":                         "no resolution",
		"tutor q1 --sound":                        "no finding",
		"tutor q99 --wrong-key":                   `no question "q99"`,
		"nobody q3 --wrong-key":                   `"nobody"`,
		"tutor q3 --wrong-key --until yesterday":  "until",
		"tutor q3 --wrong-key --until 2099-01-01": "future",
		"tutor q4 --wrong-key --until 2025-01-01": "already excluded",
	} {
		o := c.try(append([]string{"model", "resolve"}, strings.Fields(args)...)...)
		if o.code == 0 || !strings.Contains(o.err, part) {
			t.Errorf("%s: got exit code %d and %q, want an error with %q", args, o.code, o.err, part)
		}
	}
}

func TestModelResolve_FollowsARenamedCourse(t *testing.T) {
	long(t)
	t.Parallel()
	c := newBrokenCourse(t, true)
	export := c.writeExport(0, slices.Clone)
	c.train("tutor", export)
	c.send("ada", c.exported[0])
	c.run("model", "resolve", "tutor", brokenItem, "--wrong-key")
	c.train("tutor", export, "--set", "course=renamed", "--set", "keep_history=true", "--set", "train.epochs=4")
	expectAnswers := func(student string, want uint64) {
		t.Helper()
		var view wire.StudentView
		poll.Until(t, "the second version", func() bool {
			_, body := c.get("/v1/students/" + student + "?model=tutor")
			return json.Unmarshal(body, &view) == nil && view.Model != nil && view.Model.Version == 2
		})
		if view.Answers != want {
			t.Errorf("student %s: got %d answers, want %d", student, view.Answers, want)
		}
	}
	expectAnswers("ada", 23)
	c.run("model", "resolve", "tutor", brokenItem, "--undo")
	expectAnswers("ada", 24)
	expectAnswers("e0", 23) // the training data lacks the excluded answer
}
