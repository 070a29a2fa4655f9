package onnx_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dkt/checkpoint"
	"cohort/dkt/onnx"
	"cohort/kernels"
)

func TestExport_MatchesNativeDKT(t *testing.T) {
	t.Parallel()
	for name, p := range models() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			in := histories(p.Shape, 90)
			agree(t, ask(t, export(t, p), in), native(t, p, in))
		})
	}
}

func TestExport_IsDeterministicAndIncludesMetadata(t *testing.T) {
	t.Parallel()
	p := models()["plain"]
	file := export(t, p)
	if !bytes.Equal(file, export(t, p)) {
		t.Error("the same model gives other bytes")
	}
	m := read(t, file)
	if m.numbers[1][0] != 8 || read(t, m.parts[8][0]).numbers[2][0] != 17 || m.texts(2)[0] != "cohort" {
		t.Errorf("versions %v, sets %q, made by %q", m.numbers, m.parts[8], m.texts(2))
	}
	got := metadata(t, file)
	var names []string
	if err := json.Unmarshal([]byte(got["skills"]), &names); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(skills(7), names); d != "" {
		t.Error(d)
	}
	if got["version"] != "3" || got["model"] != "dkt" || len(got) != 3 {
		t.Errorf("metadata %v", got)
	}
}

func TestWrite_RejectsUnsupportedModels(t *testing.T) {
	t.Parallel()
	plain := kernels.Shape{Skills: 2, Embed: 3, Hidden: 4, Layers: 1}
	kinds, levels := plain, plain
	kinds.Kinds, levels.Levels = 4, 3
	for _, s := range []kernels.Shape{kinds, levels} {
		if err := onnx.Write(io.Discard, kernels.NewParams(s), skills(2), nil); !errors.Is(err, onnx.ErrInputs) {
			t.Errorf("%+v: %v", s, err)
		}
	}
	short := kernels.NewParams(plain)
	short.Data = short.Data[1:]
	for want, write := range map[string]func() error{
		"1 names for 2 skills": func() error { return onnx.Write(io.Discard, kernels.NewParams(plain), skills(1), nil) },
		`key "skills"`: func() error {
			return onnx.Write(io.Discard, kernels.NewParams(plain), skills(2), map[string]string{"skills": ""})
		},
		"weights, but its shape requires":                 func() error { return onnx.Write(io.Discard, short, skills(2), nil) },
		"needs at least one skill, hidden unit and layer": func() error { return onnx.Write(io.Discard, &kernels.Params{}, nil, nil) },
		"io: read/write on closed pipe": func() error {
			r, w := io.Pipe()
			r.Close() //nolint:errcheck // closing a pipe cannot fail
			return onnx.Write(w, kernels.NewParams(plain), skills(2), nil)
		},
	} {
		if err := write(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v", want, err)
		}
	}
}

func TestExport_AppliesTheServingRulesOfDKT(t *testing.T) {
	t.Parallel()
	p := kernels.InitParams(kernels.Shape{Skills: 3, Embed: 4, Hidden: 5, Layers: 1}, 3)
	m := checkpoint.Model{
		Skills: skills(3), CarriesStates: true, InputAnswers: []int64{2, 0, 7, 5, 0, 1}, OutputAnswers: []int64{7, 0, 8},
	}
	var file bytes.Buffer
	if err := onnx.WriteModel(&file, p, m, 10, nil); err != nil {
		t.Fatal(err)
	}
	in := histories(p.Shape, 50)
	agree(t, ask(t, file.Bytes(), in), native(t, m.ServedWeights(p), in))
	if got := metadata(t, file.Bytes())["carries_states"]; got != "true" {
		t.Errorf("carries_states = %q, want true", got)
	}
	if got, ok := metadata(t, export(t, p))["carries_states"]; ok {
		t.Errorf("without the rule, carries_states = %q, want no such key", got)
	}
}
