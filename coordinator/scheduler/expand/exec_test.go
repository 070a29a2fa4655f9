package expand_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

const commands = `name: etl
kind: graph
stages:
- {name: join, kind: exec, timeout: 90s, retries: -1, after: [low], exec: {command: [sh, -c, x], memory_mb: 70,
   inputs: [{name: a, from: up/out/x.txt}, {name: b, from: low/y}, {name: c, from: 'sha256:HASH'}], outputs: [z], env: [K=env:V]}}
- {name: up, kind: exec, retries: 5, exec: {command: [make], outputs: [out/x.txt]}}
- {name: low, kind: exec, exec: {command: [tell], inputs: [{name: w, from: 'sha256:HASH'}], outputs: [y]}}
- {name: say, kind: exec, timeout: 1us, exec: {command: [say], inputs: [{name: w, from: join/z}]}}
- {name: rest, kind: noop, timeout: 2h, after: [say]}
`

func TestExpand_ExecStagesDependOnProducersOfTheirInputs(t *testing.T) {
	t.Parallel()
	hash := strings.Repeat("ab", 32)
	spec, err := jobfile.ParseSpec("job.yaml", []byte(strings.ReplaceAll(commands, "HASH", hash)))
	if err != nil {
		t.Fatal(err)
	}
	got, err := expand.Stages(spec, expand.Run{Level: wire.FeatureLevel})
	if err != nil {
		t.Fatal(err)
	}
	one := func(s wire.Stage, settings string) wire.Stage {
		s.Run, s.Tasks, s.Settings, s.Resources.Cores = jobfile.Batch, 1, []byte(settings), 1
		return s
	}
	want := []wire.Stage{
		one(wire.Stage{Name: "up", Kind: stagekind.Exec, Inputs: map[string]string{}, Retries: 5}, `{"command":["make"],"outputs":["out/x.txt"]}`),
		one(wire.Stage{Name: "low", Kind: stagekind.Exec, Inputs: map[string]string{"w": hash}, Retries: 2, Version: 1}, `{"command":["tell"],"outputs":["y"]}`),
		one(wire.Stage{
			Name: "join", Kind: stagekind.Exec, After: []string{"low", "up"}, Timeout: 90_000, Version: 1,
			Inputs: map[string]string{"a": "up/out/x.txt", "b": "low/y", "c": hash}, Resources: wire.Resources{MemoryMB: 70},
		}, `{"command":["sh","-c","x"],"outputs":["z"],"env":["K=env:V"],"memory_mb":70}`),
		one(wire.Stage{Name: "say", Kind: stagekind.Exec, After: []string{"join"}, Inputs: map[string]string{"w": "join/z"}, Retries: 2, Timeout: 1}, `{"command":["say"],"outputs":null}`),
		one(wire.Stage{Name: "rest", Kind: stagekind.Noop, After: []string{"say"}, Retries: 2, Timeout: 7_200_000}, `{}`),
	}
	want[1].RunsOnce = true // the stages low and say set no retries
	want[3].RunsOnce = true
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
	spec.Stages[1].Timeout = "soon"
	_, err = expand.Stages(spec, expand.Run{Level: wire.FeatureLevel})
	if err == nil || !strings.Contains(err.Error(), `stage up: timeout "soon"`) {
		t.Errorf("error %v", err)
	}
}
