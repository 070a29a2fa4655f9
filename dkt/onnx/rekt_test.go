package onnx_test

import (
	"bytes"
	"errors"
	"io"
	"math"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/support/tiertest"
	"cohort/dkt/checkpoint"
	"cohort/dkt/onnx"
)

// inputs converts a call to the runtime's inputs.
func (r runtime) inputs(c call) map[string]array {
	in := map[string]array{}
	for name, a := range map[string]array{
		"skill": r.texts(c.Skill), "item": r.texts(c.Item), "correct": list(c.Correct), "time_us": list(c.Time),
		"elapsed_ms": list(c.Elapsed), "together": list(c.Together), "ask_skill": r.texts(c.AskSkill), "ask_item": r.texts(c.AskItem),
	} {
		if len(a.data) > 0 {
			in[name] = a
		}
	}
	if c.AskTime != 0 {
		in["ask_time_us"], in["planned"] = scalar(float64(c.AskTime)), scalar(truth(c.Planned))
	}
	return in
}

// runCalls runs the calls, passing the state from each to the next. It returns p_before of all calls, with -1 for NaN,
// and p of the last call.
func (r runtime) runCalls(calls []call) [][]float64 {
	var before []float64
	var out []array
	for _, c := range calls {
		in := r.inputs(c)
		if out != nil {
			in["state_names"], in["state_marks"], in["state_cells"] = out[2], out[3], out[4]
		}
		out = r.run(in)
		for _, p := range out[0].data {
			if math.IsNaN(p) {
				p = -1
			}
			before = append(before, p)
		}
	}
	return [][]float64{before, out[1].data}
}

func TestExport_MatchesNativeReKT(t *testing.T) {
	t.Parallel()
	for name, m := range rektModels() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			file := m.export(t)
			for name, c := range students() {
				t.Run(name, func(t *testing.T) { agree(t, load(t, file).runCalls([]call{c}), m.native(t, c)) })
			}
		})
	}
}

func TestReKTExport_StatefulStepsMatchWholeHistory(t *testing.T) {
	t.Parallel()
	tiertest.SkipSlow(t)
	for _, model := range []string{"two clocks", "corrected with floor", lasting} {
		m := rektModels()[model]
		file := m.export(t)
		for name, c := range students() {
			t.Run(model+"/"+name, func(t *testing.T) { agree(t, load(t, file).runCalls(c.steps()), m.native(t, c)) })
		}
	}
}

func TestReKTExport_MatchesNativeAfterSeveralTrims(t *testing.T) {
	t.Parallel()
	m := rektModels()[lasting]
	c := student(2*memory + 50)
	agree(t, load(t, m.export(t)).runCalls([]call{c}), m.native(t, c))
}

func TestReKTExport_StateHasRowPerRecentSkillAndItem(t *testing.T) {
	t.Parallel()
	r := load(t, rektModels()["one clock"].export(t))
	c := student(memory + 3)
	copy(c.Skill[memory:], []string{"a", "b", "a"})
	copy(c.Item[memory:], []string{"x", "x", "y"})
	var names []string
	for _, code := range r.run(r.inputs(c))[2].data {
		names = append(names, r.names[code])
	}
	if d := cmp.Diff([]string{"", "a", "b", "x", "y"}, names); d != "" {
		t.Error(d)
	}
}

func TestReKTExport_IncludesSkillAndItemNames(t *testing.T) {
	t.Parallel()
	m := rektModels()["no clock"]
	m.Items, m.Skills = append([]string{"p1"}, m.Items[1:]...), []string{"a", "b", "c", "d", "e", "f"}
	var file bytes.Buffer
	if err := onnx.WriteModel(&file, m.Params, m.Model, 300, map[string]string{"version": "3"}); err != nil {
		t.Fatal(err)
	}
	got := metadata(t, file.Bytes())
	if got["skills"] != `["a","b","c","d","e","f"]` || !strings.HasPrefix(got["items"], `["p1","é1",`) || got["memory"] != "900" || got["version"] != "3" {
		t.Errorf("metadata %v", got)
	}
	if got := metadata(t, rektModels()["wide without items"].export(t))["items"]; got != "[]" {
		t.Errorf("no items are %s", got)
	}
	if !bytes.Equal(m.export(t), m.export(t)) {
		t.Error("the same model gives other bytes")
	}
}

func TestWriteModel_RejectsUnsupportedModels(t *testing.T) {
	t.Parallel()
	m, plain := rektModels()["no clock"], models()["plain"]
	if err := onnx.Write(io.Discard, m.Params, m.Skills, nil); !errors.Is(err, onnx.ErrKind) {
		t.Errorf("rekt by its skills alone: %v", err)
	}
	for want, err := range map[string]error{
		"its cell is gru":      onnx.WriteModel(io.Discard, plain, checkpoint.Model{Skills: skills(7), Cell: "gru"}, 200, nil),
		"0 names for 20 items": onnx.WriteModel(io.Discard, m.Params, checkpoint.Model{Skills: m.Skills}, 200, nil),
		"window is 0 answers":  onnx.WriteModel(io.Discard, m.Params, m.Model, 0, nil),
		`key "memory"`:         onnx.WriteModel(io.Discard, m.Params, m.Model, 200, map[string]string{"memory": ""}),
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v", want, err)
		}
	}
}
