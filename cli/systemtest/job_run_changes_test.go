package systemtest

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

var dailySchedule = "schedule: " + dailyAt(0) + "\n"

// choirFile returns the job file of a course without a schedule.
func choirFile(model string, replicas int) string {
	return fmt.Sprintf(`name: choir
kind: pipeline
course: %[1]s
source: {kind: attempts}
model: {kind: rekt}
register: {model: %[1]s, promote: true, starter: true}
deploy: {replicas: %[2]d}
`, model, replicas)
}

// wantedReplicas returns the number of replicas that the model "voice" is meant to have.
func wantedReplicas(t *testing.T, env []string) (count int) {
	t.Helper()
	var d wire.DeploymentView
	if err := json.Unmarshal([]byte(cohort(t, "", env, "deploy", "status", "voice", "-o", "json").out), &d); err != nil {
		t.Fatal(err)
	}
	for _, v := range d.Versions {
		count += v.Wanted
	}
	return count
}

func TestCourse_FollowsTheLatestDecision(t *testing.T) {
	t.Parallel()
	env := []string{"COHORT_ADDR=" + startCluster(t, 1).URL()}
	scheduled := func(replicas int) string { return choirFile("voice", replicas) + dailySchedule }
	edited := writeDir(t, map[string]string{"job.yaml": scheduled(4)})
	declared := writeDir(t, map[string]string{
		"job.yaml": scheduled(5), "serving.yaml": "deployment: {model: voice, version: production}\ndeploy: {replicas: 2}\n",
	})
	for _, step := range []struct {
		command, file string
		replicas      int
		output        string
	}{
		{"job run -", scheduled(1), 1, ""},
		{"job run -", scheduled(2), 2, "deploy.replicas"},
		{"deploy start voice --replicas 3", "", 3, ""},
		{"schedule trigger choir", "", 3, ""},
		{"job run - --set deploy.replicas=6", scheduled(2), 3, "schedule choir owns the model"},
		{"job run - --release --set train.seed=5", scheduled(2), 3, "warning: deployment voice"},
		{"job run - --release --set deploy.replicas=6", scheduled(2), 3, "warning: deployment voice"},
		{"deploy stop voice", "", 0, ""},
		{"schedule trigger choir", "", 0, "stays stopped"},
		{"job run - --set train.seed=5", scheduled(2), 0, "register-only"},
		{"job run - --release --set train.seed=5", scheduled(2), 0, "stays stopped"},
		{"job run -", scheduled(2), 2, "deployment voice"},
		{"apply " + edited, "", 4, "deployment voice"},
		{"job run -", choirFile("voice", 1), 4, "register-only"},
		{"job run - --release", choirFile("voice", 1), 1, "cohort schedule delete choir"},
		{"apply " + edited, "", 1, "unchanged"},
		{"apply " + declared, "", 2, ""},
		{"apply --dry-run " + declared, "", 2, ""},
		{"job run -", choirFile("piano", 1) + dailySchedule, 2, "no longer retrains model voice"},
	} {
		o := cohort(t, step.file, env, strings.Fields(step.command)...)
		if text := o.out + o.err; o.code != 0 || !strings.Contains(text, step.output) {
			t.Fatalf("%s: got exit code %d and %q, want 0 and %q", step.command, o.code, text, step.output)
		}
		if got := wantedReplicas(t, env); got != step.replicas {
			t.Fatalf("%s: got %d replicas, want %d", step.command, got, step.replicas)
		}
	}
}

func TestCourse_CanBeRetiredAndStartedAgain(t *testing.T) {
	t.Parallel()
	env := []string{"COHORT_ADDR=" + startCluster(t, 1).URL()}
	run := func(command string) outcome {
		return cohort(t, choirFile("voice", 1)+dailySchedule, env, strings.Fields(command)...)
	}
	for range 2 {
		run("job run -").expect(t, 0, "")
		run("model delete voice --all").expect(t, 5, "schedule delete choir")
		run("schedule delete choir").expect(t, 0, "")
		run("model delete voice --all").expect(t, 5, "deploy stop voice")
		run("deploy stop voice").expect(t, 0, "")
		run("model delete voice@1 --all").expect(t, 2, "without a version")
		run("model delete voice --all").expect(t, 0, "")
	}
	for id := range strings.FieldsSeq(run("job list -q").out) {
		run("job delete "+id).expect(t, 0, "")
	}
}

func TestJobInitCourse_TakesAName(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"geometry-7b", "2027", "1.10", "null", "true"} {
		spec, err := jobfile.ParseSpec(name, []byte(cohort(t, "", nil, "job", "init", "course", name).out))
		if err != nil || spec.Name != name || spec.Course != name || spec.Register.Model != name {
			t.Errorf("%s: got job %q, course %q, model %q, error %v", name, spec.Name, spec.Course, spec.Register.Model, err)
		}
	}
	cohort(t, "", nil, "job", "init", "course", "two words").expect(t, 2, "not a valid course name")
	cohort(t, "", nil, "job", "init", "worker", "w2").expect(t, 2, "unexpected argument")
}
