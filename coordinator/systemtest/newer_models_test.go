package systemtest

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/tiertest"
)

// wantProduction runs a job file, which must succeed and leave the given version in production.
func (c *newCourse) wantProduction(what, job string, version int) {
	c.t.Helper()
	c.store(job)
	run := c.run()
	if m, _, err := c.api.Model(c.t.Context(), "physics", 0, 0); err != nil || m.Production != version {
		c.t.Fatalf("%s: got version %d in production (%+v, %v), want %d", what, m.Production, run, err, version)
	}
}

func TestNewerModels_NeedNoGain(t *testing.T) {
	tiertest.SkipSlow(t)
	withNewCourse(t, func(_ *testing.T, c *newCourse) {
		// No model can reach this gain, so every later promotion is that of an update.
		strict := fmt.Sprintf(physicsJob, "gates: {improvement: 0.9}")
		accepting := fmt.Sprintf(physicsJob, "gates: {improvement: 0.9, accept_newer: true}")
		c.wantProduction("no answers", strict, 1)
		c.enrol(40)
		c.wantProduction("a clear win with 40 students", fmt.Sprintf(physicsJob, ""), 2)

		c.enrol(5)
		c.wantProduction("new data without the setting", strict, 2)
		c.wantProduction("new data and another setting", accepting+"train: {seed: 7}", 4)
		c.wantProduction("only another setting", accepting, 4)
		c.enrol(5)
		c.wantProduction("new data", accepting, 6)
		c.wantProduction("nothing new", accepting+"fresh: true", 6)

		c.erase(physicsStudent(3))
		c.wantProduction("nothing new after an erasure", accepting, 8)
		c.enrol(5)
		c.wantProduction("new data after an erasure", accepting, 10)

		c.enrol(5)
		c.wantProduction("a mastery target", strict+"mastered: {right: 0.8}", 11)
		c.enrol(5)
		c.wantProduction("the same target", strict+"mastered: {right: 0.8}", 11)
	})
}

// uploadJob uploads the answers of some students, and returns a job file whose only model gate is the comparison with production.
// If shuffles is set, the outcomes of all students outside the test set are shuffled.
func (c *newCourse) uploadJob(students int, shuffles bool) string {
	c.t.Helper()
	events := []string{"user_id,problem_id,skill_id,correct,order_id"}
	folds := []string{"user_id,fold"}
	chance := rand.New(rand.NewPCG(1, 1))
	for n := range students {
		fold := 1 + n%5
		folds = append(folds, fmt.Sprintf("%d,%d", n, fold))
		answers := answersOfStudent(n)
		if shuffles && fold != 1 {
			chance.Shuffle(len(answers), func(i, j int) { answers[i], answers[j] = answers[j], answers[i] })
		}
		for _, a := range answers {
			events = append(events, fmt.Sprintf("%d,%s,%s,%t,%d", n, a.Item, a.Skill, a.Correct, len(events)))
		}
	}
	upload := func(rows []string) string {
		hash, err := lake.Write(c.t.Context(), c.api.Blobs(lake.ErrNotFound), []byte(strings.Join(rows, "\n")+"\n"))
		if err != nil {
			c.t.Fatal(err)
		}
		return hash
	}
	return fmt.Sprintf(`name: physics
kind: pipeline
schedule: "0 3 1 7 *"
data: {events: "sha256:%s"}
split: {file: "sha256:%s", column: fold, test: 1, valid: 2}
validate: {drift: false}
model: {kind: rekt}
gates: {auc: 0, accuracy: 0, accept_newer: true}
register: {model: physics, promote: true}
`, upload(events), upload(folds))
}

func TestNewerModels_RefusesShuffledOutcomes(t *testing.T) {
	withNewCourse(t, func(t *testing.T, c *newCourse) {
		c.wantProduction("the first upload", c.uploadJob(60, false), 1)
		c.wantProduction("a longer upload", c.uploadJob(65, false), 2)
		c.wantProduction("shuffled outcomes", c.uploadJob(70, true), 2)
		if v, err := c.api.Version(t.Context(), "physics", "3"); err != nil || v.Found.Update != wire.UpdateData {
			t.Errorf("got %+v, %v; want an update of the data", v.Found, err)
		}
	})
}

func TestNewerModels_IncludeNewMaskKeysButNotSubsets(t *testing.T) {
	testFedCourse(t, func(t *testing.T, c fedCourse) {
		const gates = "gates: {auc: 0, accuracy: 0, improvement: 0.9, accept_newer: true}"
		filtered := strings.Replace(c.upload(100), "data: {", "data: {filter: [{column: question, drop: [question0]}], ", 1)
		expectUpdate := func(job string, want wire.Update) {
			t.Helper()
			if e, err := c.api.Evaluation(t.Context(), job, "evaluate"); err != nil || e.Update != want {
				t.Errorf("got the update %q, %v (%s); want %q", e.Update, err, c.status(c.api, job).Reason, want)
			}
		}
		first := c.run(fedPipeline("p", alwaysPromoted, c.upload(100)))
		expectUpdate(c.run(fedPipeline("p", gates, c.upload(90)), "data.events"), "")
		expectUpdate(c.run(fedPipeline("p", gates, c.upload(90))), "")
		expectUpdate(c.run(fedPipeline("renamed", gates, filtered)), "")
		expectUpdate(c.run(fedPipeline("p", failingGate, filtered), "data.filter"), "")
		expectUpdate(c.run(fedPipeline("p", failingGate, filtered)), wire.UpdateData)
		// The outcomes alternate, so the answers that the filter has dropped would look inverted.
		expectUpdate(c.run(fedPipeline("p", alwaysPromoted, c.upload(110), "validate: {drift: false}"), "data.events"), wire.UpdateData)

		key := filepath.Join(t.TempDir(), "key")
		c.must(os.WriteFile(key, []byte("the second mask key of the school"), 0o600))
		expectUpdate(c.run(fedPipeline("p", gates, c.upload(110), "mask: {key: 'file:"+key+"'}")), wire.UpdateRules)
		c.force(5)
		retry, err := c.api.Retry(t.Context(), first, wire.RetryRequest{From: "evaluate"})
		c.done(retry, err)
		expectUpdate(retry.ID, "")
	})
}
