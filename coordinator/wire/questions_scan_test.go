package wire_test

import (
	"bytes"
	"encoding/json"
	"slices"
	"testing"

	"cohort/coordinator/wire"
)

const usualQuestions = ` [ {"item": "é 1", "skill": 12},
	{"skill":"a","skill":"b"} ]`

func TestScanQuestions_ParsesTypicalRequest(t *testing.T) {
	got, ok := wire.ScanQuestions([]byte(usualQuestions))
	if !ok || !slices.Equal(got, []wire.Question{{Item: "é 1", Skill: "12"}, {Skill: "b"}}) {
		t.Errorf("%q, %t", got, ok)
	}
}

// Whenever ScanQuestions succeeds, its result must match that of encoding/json.
func FuzzScanQuestions(f *testing.F) {
	for _, text := range []string{
		usualQuestions, ``, `[]`, `[{}]`, `null`, `[{"skill":1.5}]`, `[{"skill":1e3}]`, `[{"skill":-1}]`, `[{"skill":null}]`, `[{"Skill":"a"}]`,
		`[{"skill":"a\"}"}]`, `[{"skill":"\u00e9"}]`, "[{\"skill\":\"\xff\"}]", `[{"skill":"a","other":1}]`, `[{"skill":"a"},1]`,
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		got, ok := wire.ScanQuestions(text)
		if !ok || !json.Valid(text) {
			return
		}
		var want []struct{ Skill, Item wire.SkillName }
		d := json.NewDecoder(bytes.NewReader(text))
		d.DisallowUnknownFields()
		if err := d.Decode(&want); err != nil || len(want) != len(got) {
			t.Fatalf("%q: %q; want %q, %v", text, got, want, err)
		}
		for k, q := range want {
			if got[k] != (wire.Question{Skill: string(q.Skill), Item: string(q.Item)}) {
				t.Errorf("%q: %q, want %q", text, got, want)
			}
		}
	})
}
