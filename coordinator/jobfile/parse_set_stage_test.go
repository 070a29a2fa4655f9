package jobfile

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestParseSpec_OverrideChangesOnlyTheNamedStage(t *testing.T) {
	t.Parallel()
	const (
		original = "{command: [run], env: [A=1, B=2]}"
		changed  = "{command: [run], env: [LR=0.1]}"
	)
	stages := func(first, second string) string {
		return "stages:\n- {name: prepare, kind: exec, exec: " + first + "}\n- {name: fit, kind: exec, exec: " + second + "}\n"
	}
	plain := stages(original, original)
	shared := stages("&e "+original, "*e")
	for kind, start := range map[string]string{
		"graph":    "name: n\nkind: graph\n",
		"pipeline": "name: n\nkind: pipeline\nsource: {kind: lake, lake: {url: /logs}}\n",
	} {
		for name, c := range map[string]struct{ file, set, want string }{
			"list":    {file: plain, set: "stages.fit.exec.env=[LR=0.1]", want: stages(original, changed)},
			"new key": {file: plain, set: "stages.fit.timeout=2h", want: stages(original, original+", timeout: 2h")},
			"null":    {file: plain, set: "stages.fit.exec.env=null", want: stages(original, "{command: [run]}")},
			"alias":   {file: shared, set: "stages.fit.exec.env=[LR=0.1]", want: stages(original, changed)},
			"anchor":  {file: shared, set: "stages.prepare.exec.env=[LR=0.1]", want: stages(changed, original)},
		} {
			t.Run(kind+"/"+name, func(t *testing.T) {
				got, err := ParseSpec("job.yaml", []byte(start+c.file), c.set)
				if err != nil {
					t.Fatal(err)
				}
				want, err := ParseSpec("job.yaml", []byte(start+c.want))
				if err != nil {
					t.Fatal(err)
				}
				if diff := cmp.Diff(want, got); diff != "" {
					t.Errorf("(-want +got):\n%s", diff)
				}
			})
		}
	}
}

func TestParseSpec_RejectsInvalidOverrideOfStage(t *testing.T) {
	t.Parallel()
	const graph = "name: n\nkind: graph\nstages: [{name: fit, kind: exec, exec: {command: [run]}}]\n"
	for name, c := range map[string]struct{ file, set, want string }{
		"unknown stage": {file: graph, set: "stages.fti.timeout=1h", want: `unknown stage "fti"; the job file lists: fit`},
		"unknown key":   {file: graph, set: "stages.fit.exec.evn=[]", want: `unknown key "evn" in stages.fit.exec`},
		"no key":        {file: graph, set: "stages.fit=null", want: "stages.fit names no key"},
		"inside a list": {file: graph, set: "stages.fit.exec.env.LR=1", want: `unknown key "LR" in stages.fit.exec.env`},
		"bad value":     {file: graph, set: "stages.fit.timeout=soon", want: "stages[0].timeout"},
		"no stages":     {file: "name: n\nkind: import\ndata: {events: a.csv}\n", set: "stages.fit.timeout=1h", want: `unknown stage "fit"`},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := ParseSpec("job.yaml", []byte(c.file), c.set)
			if want := "--set " + c.set + ": " + c.want; err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("error = %v, want %q", err, want)
			}
		})
	}
}

func TestParseSpec_OverridesStageWithDotInName(t *testing.T) {
	t.Parallel()
	const file = "name: n\nkind: graph\nstages: [{name: fit, kind: noop}, {name: fit.v2, kind: noop}]\n"
	spec, err := ParseSpec("job.yaml", []byte(file), "stages.fit.v2.retries=5")
	if err != nil {
		t.Fatal(err)
	}
	if got := spec.Stages[1].Retries; got != 5 {
		t.Errorf("retries = %d, want 5", got)
	}
	if err := CheckKeys([]string{"stages.fit.v2.retries"}, spec.Stages); err != nil {
		t.Errorf("CheckKeys = %v, want nil", err)
	}
}
