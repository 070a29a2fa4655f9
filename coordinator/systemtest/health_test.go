package systemtest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/coordinator"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert"
	"cohort/coordinator/ops/alert/notify"
	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
)

// expectProblems checks the number of problems of a condition.
func (c fedCourse) expectProblems(when string, want int) {
	c.t.Helper()
	c.must(pollFor(time.Minute, func() error {
		all, err := c.api.AlertConditions(c.t.Context())
		if !slices.ContainsFunc(all, func(a wire.AlertCondition) bool { return a.Name == when && a.Count == want }) {
			return errors.Join(err, fmt.Errorf("got %+v, want %d problems of %s", all, want, when))
		}
		return nil
	}))
}

// The steps are those of "Change the mask key" in the manual.
func TestMaskKey_ChangesWithoutLosingProgress(t *testing.T) {
	testFedCourse(t, func(t *testing.T, c fedCourse) {
		const secret = "the second mask key of the school"
		path := filepath.Join(t.TempDir(), "key")
		c.must(os.WriteFile(path, []byte(secret), 0o600))
		dir := t.TempDir()
		c.run(fedPipeline("p", monthly, alwaysPromoted, c.lakeWith(dir, classWith(20))))
		c.expectProblems(jobfile.WhenMaskKey, 0)

		c.run(fedPipeline("p", monthly, failingGate, c.lakeWith(dir, classWith(22)), "mask: {key: 'file:"+path+"'}"))
		view := c.expect(1, 20, "mask key")
		next, err := c.api.NextQuestion(t.Context(), "latin", watchedStudent, wire.NextRequest{Skills: []string{"topic0"}})
		c.must(err)
		class, err := c.api.Standings(t.Context(), "latin", watchedStudent)
		c.must(err)
		sent, err := c.api.SendAttempts(t.Context(), "latin", watchedStudent, []wire.Attempt{{ID: "live", Skill: "topic0"}})
		c.must(err)
		if warnings := []string{view.Warning, next.Warning, class.Students[0].Warning, sent.Warning}; slices.Contains(warnings, "") {
			t.Errorf("got the warnings %q, want one in each response", warnings)
		}

		c.configure = func(config *coordinator.Config) {
			c.setUpCoordinator(config)
			config.MaskKey = []byte(secret)
		}
		for k, id := range c.ids {
			c.expectProblems(jobfile.WhenMaskKey, len(c.ids)-k)
			c.stopCoordinator(id, false)
			c.startCoordinator(id)
			c.awaitRecovery()
		}
		c.expectProblems(jobfile.WhenMaskKey, 0)
		if view := c.expect(1, 23, ""); view.Warning != "" {
			t.Errorf("got the warning %q, want none", view.Warning)
		}

		c.done(c.api.ForgetStudents(t.Context(), wire.ForgetStudentsRequest{Students: []wire.StudentToForget{{Student: "learner002"}}}))
		for _, d := range c.view().Datasets(nil) {
			if d.Students != firstClassSize-1 {
				t.Errorf("a dataset with the key %s has %d students; the new key is %s", d.Mask, d.Students, mask.New([]byte(secret)).Fingerprint())
			}
		}
	})
}

func TestMaskKey_PublicKeyIsAlwaysKnown(t *testing.T) {
	for name, key := range map[string]string{"no key": "", "secret key": "the mask key of the coordinators"} {
		t.Run(name, func(t *testing.T) {
			testFedCourse(t, func(t *testing.T, c fedCourse) {
				c.configure = func(config *coordinator.Config) {
					c.setUpCoordinator(config)
					config.MaskKey = []byte(key)
				}
				c.shutDownFor(time.Second)
				c.run(fedPipeline("p", alwaysPromoted, c.upload(20)))
				view := c.expect(1, 20, "")
				if view.Warning != "" {
					t.Errorf("got the warning %q, want none", view.Warning)
				}
				c.expectProblems(jobfile.WhenMaskKey, 0)

				_, err := c.api.ForgetStudents(t.Context(), wire.ForgetStudentsRequest{Students: []wire.StudentToForget{{Student: watchedStudent}}})
				c.must(err)
				view, err = c.readStudent(c.api, "latin", watchedStudent)
				c.must(err)
				if view.Answers != 0 {
					t.Errorf("the erased student has %d answers, want 0", view.Answers)
				}
				c.done(nil, nil)
				dataset, ok := c.view().Dataset(nil, c.histories().Dataset)
				if !ok {
					t.Fatal("got no current dataset after the erasure, want its successor")
				}
				if dataset.Students != firstClassSize-1 {
					t.Errorf("the current dataset has %d students, want %d", dataset.Students, firstClassSize-1)
				}
			})
		})
	}
}

func TestEvents_NotifyOnceWithoutIncident(t *testing.T) {
	testFedCourse(t, func(t *testing.T, c fedCourse) {
		box := &recordingReceiver{}
		c.rules = []jobfile.AlertRule{{Name: "ran", When: jobfile.WhenRunFinished}, {Name: "promoted", When: jobfile.WhenPromoted}}
		c.receivers = []notify.Named{{Receiver: box, Name: "box"}}
		c.shutDownFor(time.Second)
		c.run(fedPipeline("p", monthly, alwaysPromoted, c.upload(20)))
		sleep(30 * time.Second)
		c.shutDownFor(time.Second)
		sleep(30 * time.Second)
		if diff := gocmp.Diff([]string{"promoted event 1", "ran event 1"}, slices.Sorted(slices.Values(box.all()))); diff != "" {
			t.Errorf("notices (-want +got):\n%s", diff)
		}
		version, _ := c.view().Version(nil, "latin", 1)
		for _, e := range alert.Events(c.view(), c.rules, time.Now().UnixMilli()) {
			if want := fmt.Sprintf("AUC is %.4f", version.AUC); !strings.Contains(e.Text, want) {
				t.Errorf("got %q, want %q", e.Text, want)
			}
		}
		if incidents, err := c.api.Alerts(t.Context(), 10); err != nil || len(incidents) > 0 {
			t.Errorf("got the incidents %+v, %v; want none", incidents, err)
		}
	})
}
