package chaos

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/crontest"
)

// binaryBefore returns the binary of the previous release.
func binaryBefore(t testing.TB) string {
	t.Helper()
	path, err := BuildRelease(t.Context(), PreviousRelease)
	if errors.Is(err, ErrNoHistory) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// The new release opens a data directory of the previous release without loss, and the previous release can reopen it
// until the upgrade is finished. After that, the previous release refuses to start and leaves the directory intact.
func TestUpgrade_AllowsDowngradeUntilFinished(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	before := binaryBefore(t)
	current := binary(t)
	s := newSiteOf(t, before, Layout{Coordinators: 1, Workers: 3})
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute) // allows for two builds and five starts
	defer cancel()
	s.ctx = ctx
	s.fill()
	had := s.contents()

	s.runBinary(current, "the new release")
	s.holds(had)
	s.atLevel(wire.FeatureLevel-1, true)
	s.simulate(6)
	s.add("new", 2)
	had = s.contents()

	s.runBinary(before, "the release before, again")
	s.holds(had)
	s.add("returned", 3)
	had = s.contents()

	s.runBinary(current, "the new release, again")
	s.holds(had)
	s.do("operator", "upgrade", "finish")
	s.atLevel(wire.FeatureLevel, false)
	s.add("finished", 4)
	s.track()
	had = s.contents()

	s.endAll()
	s.Binary = before
	s.refusesTheDir()
	s.runBinary(current, "the new release, after the one before was refused")
	s.holds(had)
}

// fill creates a dataset, a deployed model, a schedule and attempts.
func (s *site) fill() {
	s.t.Helper()
	s.do("data", "import", s.events, "--name", "imported", "-q")
	s.train(1, gatesOpen, "correct")
	s.do("deploy", "start", served+"@1", "-q", "--p99", "0s", "--calibration", "0")
	path := filepath.Join(s.t.TempDir(), "nightly.yaml")
	text := "name: nightly\nkind: graph\nschedule: " + crontest.Daily() + "\nstages: [{name: one, kind: noop}]\n"
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
	s.do("job", "run", path, "-q")
	s.answer("old")
}

// add trains another model version and sends more attempts. If the event log is unchanged, training reuses the dataset
// that was prepared before the upgrade or downgrade.
func (s *site) add(name string, seed int) {
	s.t.Helper()
	s.train(seed, gatesOpen, "correct")
	s.answer(name)
}

// answer sends five attempts of one student. name is the prefix of their IDs.
func (s *site) answer(name string) {
	s.t.Helper()
	for k := range 5 {
		body := fmt.Sprintf(`{"id": "%s-%d", "skill": "%d", "correct": true}`, name, k, 1+k)
		if _, err := s.client.Post(s.ctx, "/v1/students/ada/attempts", body, nil); err != nil {
			s.t.Fatal(err)
		}
	}
}

// contents returns the cluster's user-visible state as text, keyed by a label such as "attempts" or "data list -q".
func (s *site) contents() map[string]string {
	s.t.Helper()
	found := map[string]string{}
	for _, line := range []string{"data list -q", "schedule list -q", "feature list -q", "model verify " + served + "@1"} {
		found[line] = s.do(strings.Fields(line)...)
	}
	jobs, err := s.API.Jobs(s.ctx)
	if err != nil {
		s.t.Fatal(err)
	}
	for _, j := range jobs {
		found["job "+j.ID] = string(j.Status)
	}
	models, err := s.API.Models(s.ctx)
	if err != nil {
		s.t.Fatal(err)
	}
	for _, m := range models {
		found["model "+m.Name] = fmt.Sprintf("%d versions, %d is in production", m.Versions, m.Production)
	}
	var prediction json.RawMessage
	if _, err := s.client.Post(s.ctx, "/invocations", invocation(1), &prediction); err != nil {
		s.t.Fatal(err)
	}
	found["prediction"] = string(prediction)
	for _, a := range s.log(s.API) {
		found["attempts"] += a.ID + " "
	}
	s.addTracked(found)
	return found
}

// holds checks that the cluster's contents are unchanged. had is an earlier result of contents.
func (s *site) holds(had map[string]string) {
	s.t.Helper()
	if d := cmp.Diff(withoutWording(had), withoutWording(s.contents())); d != "" {
		s.t.Errorf("the contents have changed: %s", d)
	}
}

// withoutWording returns a copy of contents without the explanations in the output of "model verify", which differ
// between releases. Each row keeps the check's name, its result, and any key or size that it mentions.
func withoutWording(contents map[string]string) map[string]string {
	values, key := regexp.MustCompile(`(?m)^\w+ +\w+|key [0-9a-f]+|[0-9.]+ \w?i?B`), "model verify "+served+"@1"
	out := maps.Clone(contents)
	out[key] = strings.Join(values.FindAllString(contents[key], -1), "; ")
	return out
}

func (s *site) endAll() {
	s.t.Helper()
	ids := s.IDs()
	slices.Reverse(ids) // stop the workers first, so that they can hand back their tasks
	for _, id := range ids {
		if s.Runs(id) {
			if err := s.Terminate(id); err != nil {
				s.t.Fatal(err)
			}
		}
	}
}

// runBinary restarts all nodes with the binary at path, and waits until the model serves.
func (s *site) runBinary(path, what string) {
	s.t.Helper()
	s.endAll()
	s.Binary = path
	start := time.Now()
	if err := s.Start(s.IDs()...); err != nil {
		s.t.Fatal(err)
	}
	s.await(func(d wire.DeploymentView) bool { return live(1)(d) && d.Versions[0].Ready == 2 })
	s.poll("a prediction", func() bool {
		_, err := s.client.Post(s.ctx, "/invocations", invocation(1), nil)
		return err == nil
	})
	s.t.Logf("%s serves after %v", what, time.Since(start).Round(10*time.Millisecond))
}

// atLevel checks the cluster's feature level, and whether an upgrade is pending.
func (s *site) atLevel(level int, pending bool) {
	s.t.Helper()
	var u wire.Upgrade
	if err := json.Unmarshal([]byte(s.do("operator", "upgrade", "status", "-o", "json")), &u); err != nil {
		s.t.Fatal(err)
	}
	if u.Level != level || u.Pending() != pending || u.Check() != nil {
		s.t.Errorf("the upgrade is at %+v, want level %d, pending: %t", u, level, pending)
	}
}

// refusesTheDir starts the coordinator, which must exit and log that its binary is too old.
func (s *site) refusesTheDir() {
	s.t.Helper()
	old, err := os.ReadFile(s.LogFile("c1"))
	if err == nil {
		err = s.Start("c1")
	}
	if err != nil {
		s.t.Fatal(err)
	}
	s.poll("the release before ends", func() bool { return !s.Runs("c1") })
	text, err := os.ReadFile(s.LogFile("c1"))
	if err != nil || !strings.Contains(string(text[len(old):]), fmt.Sprintf("this binary knows %d: upgrade it", wire.FeatureLevel-1)) {
		s.t.Errorf("the release before does not say why it ends: %v\n%s", err, text[len(old):])
	}
}
