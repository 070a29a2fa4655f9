package jobfile_test

import (
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
)

func parseCommand(keys string) (jobfile.Spec, error) {
	return jobfile.ParseSpec("job.yaml", []byte("name: own\nkind: graph\nstages: [{name: fit, kind: exec, exec: {"+keys+"}}]"))
}

func TestParseSpec_RejectsInvalidResourcesOfCommands(t *testing.T) {
	t.Parallel()
	for keys, want := range map[string]string{
		"cores: -1":                             "exec.cores",
		"gpu: 2":                                "exec.gpu",
		"gpu: -0.5":                             "exec.gpu",
		"gpu: 1, env: [CUDA_VISIBLE_DEVICES=0]": "exec.env[0]",
	} {
		_, err := parseCommand("command: [fit], " + keys)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error = %v, want an error about %s", keys, err, want)
		}
	}
}

func TestCheckCommands_RejectsRelativePrograms(t *testing.T) {
	t.Parallel()
	for program, wantRejected := range map[string]bool{"./fit.sh": true, "bin/fit": true, "fit": false, "/opt/fit": false} {
		spec, err := parseCommand("command: [" + program + ", ./argument]")
		if err != nil {
			t.Fatalf("%s: got %v, want a stored file to parse", program, err)
		}
		err = spec.CheckCommands()
		if isRejected := err != nil; isRejected != wantRejected {
			t.Errorf("%s: error = %v, want rejected = %v", program, err, wantRejected)
		}
	}
}

func TestCheckCommands_RejectsPatternsAsOutputs(t *testing.T) {
	t.Parallel()
	for output, wantRejected := range map[string]bool{"ckpt/*.bin": true, "epoch-?.pt": true, "ckpt": false, "fold[1].csv": false} {
		spec, err := parseCommand("command: [fit], outputs: ['" + output + "']")
		if err != nil {
			t.Fatalf("%s: got %v, want a stored file to parse", output, err)
		}
		err = spec.CheckCommands()
		if isRejected := err != nil; isRejected != wantRejected {
			t.Errorf("%s: error = %v, want rejected = %v", output, err, wantRejected)
		}
	}
}

func TestParseSpec_ExplainsATrailingSlash(t *testing.T) {
	t.Parallel()
	_, err := parseCommand("command: [fit], outputs: [ckpt/]")
	if want := "write ckpt,"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("error = %v, want an error with %q", err, want)
	}
}
