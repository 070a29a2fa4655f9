package expand_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func expandCommand(t *testing.T, keys string) wire.Stage {
	t.Helper()
	file := "name: own\nkind: graph\nstages: [{name: fit, kind: exec, exec: {command: [fit], " + keys + "}}]"
	spec, err := jobfile.ParseSpec("job.yaml", []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	stages, err := expand.Stages(spec, expand.Run{Level: featurelevel.ExecResources})
	if err != nil {
		t.Fatal(err)
	}
	return stages[0]
}

func TestExpand_PassesOnTheResourcesOfCommands(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		keys, settings string
		gpu            int
	}{
		{keys: "cores: 6", settings: `"cores":6`},
		{keys: "gpu: 0.55", settings: `"gpu":true`, gpu: 55},
		{keys: "gpu: 0.001", settings: `"gpu":true`, gpu: 1},
		{keys: "inputs: [{name: lib, from: 'sha256:ab', directory: true}]", settings: `"directories":["lib"]`},
	} {
		t.Run(c.keys, func(t *testing.T) {
			t.Parallel()
			s := expandCommand(t, c.keys)
			if want := `{"command":["fit"],"outputs":null,` + c.settings + "}"; string(s.Settings) != want {
				t.Errorf("settings = %s, want %s", s.Settings, want)
			}
			if s.GPU != c.gpu {
				t.Errorf("the stage asks for %d %% of a GPU, want %d %%", s.GPU, c.gpu)
			}
			if s.Resources.Cores != 1 {
				t.Errorf("the stage waits for %d cores, want 1", s.Resources.Cores)
			}
		})
	}
}

// The version is part of the cache key, and a worker of the previous release runs only version 1.
func TestExpand_RaisesTheVersionOfCommandsOnlyForNewFeatures(t *testing.T) {
	t.Parallel()
	const input = "inputs: [{name: lib, from: 'sha256:ab'}], "
	for keys, want := range map[string]int{
		input + "env: ['TOKEN=file:/etc/token']":                    1,
		input + "env: ['STORE=file:///srv/runs']":                   2,
		input + "cores: 1":                                          2,
		input + "gpu: 1":                                            2,
		"inputs: [{name: lib, from: 'sha256:ab', directory: true}]": 2,
	} {
		if got := expandCommand(t, "outputs: [out], "+keys).Version; got != want {
			t.Errorf("%s: version = %d, want %d", keys, got, want)
		}
	}
}
