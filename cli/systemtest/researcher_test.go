package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestResearcher_VersionIsReleasedOnlyByName(t *testing.T) {
	t.Parallel()
	env := []string{"COHORT_ADDR=" + startCluster(t, 1).URL()}
	token := cohort(t, "", env, "token", "create", "ben", "--role", "researcher", "-q").out
	asBen := slices.Concat(env, []string{"COHORT_TOKEN=" + strings.TrimSpace(token)})
	file := choirFile("voice", 1) + dailySchedule
	latest := writeDir(t, map[string]string{"serving.yaml": "deployment: {model: voice, version: latest}\n"})
	const unnamed = "name the version, as in voice@1"
	for _, step := range []struct {
		env             []string
		command, output string
		isRefused       bool
	}{
		{asBen, "job run -", "--set name=NEW --set schedule=null", true},
		{asBen, "job run - --set name=try --set schedule=null", "register-only", false},
		{asBen, "model show voice", "voice@1", false},
		{asBen, "model promote voice@1", "requires the role", true},
		{env, "model promote voice", unnamed, true},
		{env, "deploy start voice", unnamed, true},
		{env, "deploy start voice@latest", unnamed, true},
		{env, "apply " + latest, unnamed, false},
		{env, "model promote voice@1", "voice@1 is in production", false},
	} {
		o := cohort(t, file, step.env, strings.Fields(step.command)...)
		if text := o.out + o.err; (o.code != 0) != step.isRefused || !strings.Contains(text, step.output) {
			t.Fatalf("%s: got exit code %d and %q, want %q and a refusal: %t", step.command, o.code, text, step.output, step.isRefused)
		}
	}
}

func TestJobRun_WarnsOfALossOnlyIfAFreshRunStores(t *testing.T) {
	t.Parallel()
	env := []string{"COHORT_ADDR=" + startCluster(t, 1).URL()}
	lake := t.TempDir()
	cohort(t, "", env, "data", "simulate", lake+"/log.csv", "--students", "20").expect(t, 0, "")
	file := fmt.Sprintf("name: daily\nkind: features\nsource: {kind: lake, lake: {url: %q}}\n", lake) + dailySchedule
	cohort(t, file, env, "job", "run", "-").expect(t, 0, "")
	for flags, wantsLoss := range map[string]bool{
		"":                             true,
		"--set priority=1 --release":   true,
		"--set priority=1":             false,
		"--set schedule=null --detach": false,
	} {
		o := cohort(t, file, env, strings.Fields("job run - --set fresh=true "+flags)...)
		o.expect(t, 0, "")
		if got := strings.Contains(o.err, "the run discards"); got != wantsLoss {
			t.Errorf("%q: got %q, want a warning of a loss: %t", flags, o.err, wantsLoss)
		}
		if got := strings.Contains(o.err, "stores nothing"); got == wantsLoss {
			t.Errorf("%q: got %q, want a note that the run stores nothing: %t", flags, o.err, !wantsLoss)
		}
	}
}
