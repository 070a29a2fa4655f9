//go:build interop

package onnx_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cohort/kernels"
)

// Onnxruntime matches the native model on a batch of histories of 1 to 1000 answers, whatever the padding value.
func TestInteropONNXRuntime_MatchesNativeDKT(t *testing.T) {
	script := startPeer(t, "runtime_peer.py")
	for name, p := range models() {
		t.Run(name, func(t *testing.T) {
			in := histories(p.Shape, 1000)
			want := native(t, p, in)
			for _, fill := range []int{0, 2*p.Shape.Skills - 1} {
				agree(t, session(t, script, p, in, fill), want)
			}
		})
	}
}

// Onnxruntime matches the rekt kernels, both on a whole history and step by step.
func TestInteropONNXRuntime_MatchesNativeReKT(t *testing.T) {
	script := startPeer(t, "rekt_peer.py")
	for name, m := range rektModels() {
		t.Run(name, func(t *testing.T) {
			var histories [][]call
			var want, got [][]float64
			for _, c := range students() {
				histories = append(histories, []call{c}, c.steps())
				want = append(want, slices.Repeat(m.native(t, c), 2)...)
			}
			script.run(t, m.export(t), map[string]any{"histories": histories}, &got)
			agree(t, got, want)
		})
	}
}

// A missing list, or one of the wrong length, causes an error that names the input.
func TestInteropONNXRuntime_RejectsInputsOfWrongLength(t *testing.T) {
	two := []string{"a", "b"}
	wrong := []any{
		call{Skill: two},
		call{Skill: two, Correct: []int64{1}},
		call{Skill: two, Correct: []int64{1, 0}, Time: []int64{1}},
		call{Item: two},
		call{AskItem: two},
		map[string]any{"state_names": two},
		map[string]any{"state_cells": [][]float64{slices.Repeat([]float64{0.5}, 64)}},
	}
	var got []string
	startPeer(t, "rekt_peer.py").run(t, rektModels()["no clock"].export(t), map[string]any{"wrong": wrong}, &got)
	for k, name := range []string{"correct", "correct", "time_us", "item", "ask_item", "state_", "state_cells"} {
		if !regexp.MustCompile(`Name:'` + name + `\w*_must_be_as_long_as_`).MatchString(got[k]) {
			t.Errorf("%+v: %s", wrong[k], got[k])
		}
	}
}

// peer is a running script from testdata. A test reuses it for all models, because its imports take seconds.
type peer struct {
	jobs    *json.Encoder
	replies *json.Decoder
}

// startPeer starts a Python script, which is killed when the test ends.
func startPeer(t *testing.T, script string) peer {
	t.Helper()
	install := exec.CommandContext(t.Context(), "../../.ci/interop/python/install")
	install.Stderr = os.Stderr
	python, err := install.Output()
	if err != nil {
		t.Fatalf("install Python: %v", err)
	}
	cmd := exec.CommandContext(t.Context(), strings.TrimSpace(string(python)), "testdata/"+script)
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // cancelling the test's context has already killed the script
	return peer{json.NewEncoder(in), json.NewDecoder(out)}
}

// run sends a model's file and a job to the script, and reads the JSON that it prints.
func (p peer) run(t *testing.T, file []byte, job map[string]any, reply any) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "model.onnx")
	if err := os.WriteFile(path, file, 0o600); err != nil {
		t.Fatal(err)
	}
	job["file"] = path
	if err := p.jobs.Encode(job); err != nil {
		t.Fatalf("send the job: %v", err)
	}
	if err := p.replies.Decode(reply); err != nil {
		t.Fatalf("read the script's reply: %v", err)
	}
}

// session runs the exported model on histories that are padded with fill to the same length.
func session(t *testing.T, script peer, p *kernels.Params, in [][]int32, fill int) [][]float64 {
	t.Helper()
	rows, lengths, longest := make([][]int, len(in)), make([]int, len(in)), 0
	for _, h := range in {
		longest = max(longest, len(h))
	}
	for n, h := range in {
		lengths[n] = len(h)
		for t := range longest {
			x := fill
			if t < len(h) {
				x = int(h[t])
			}
			rows[n] = append(rows[n], x)
		}
	}
	var reply struct {
		P    [][]float64
		Meta map[string]string
	}
	script.run(t, export(t, p), map[string]any{"interactions": rows, "lengths": lengths}, &reply)
	if reply.Meta["model"] != "dkt" || !strings.Contains(reply.Meta["skills"], "skill") {
		t.Errorf("metadata %v", reply.Meta)
	}
	return reply.P
}
