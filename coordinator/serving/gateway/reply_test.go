package gateway

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

func TestDecodeStep_GivesSameResultForAnyLineLayout(t *testing.T) {
	t.Parallel()
	want := stepReply{
		StepReply: wire.StepReply{Position: 2}, Before: numbers{[]byte("-1"), []byte("1e-05")},
		P: []byte(`{"a:\n":0.5}`), Mastery: []byte(`{"b":{"p":1}}`),
	}
	const before, p, mastery = `,"before":[-1,1e-05]`, `,"p":{"a:\n":0.5}`, `,"mastery":{"b":{"p":1}}`
	for _, text := range []string{
		`{"position":2` + before + p + mastery + "}\n",
		"{\"position\":2\n" + before + "\n" + p + "\n" + mastery + "\n}\n",
		`{"later":1` + "\n" + before + "\n" + p + "\n" + `,"position":2` + mastery + "\n}\n",
	} {
		if got, err := decodeStep([]byte(text)); err != nil || !cmp.Equal(want, got) {
			t.Errorf("%s: %v, %s", text, err, cmp.Diff(want, got))
		}
	}
	for _, text := range []string{"{\"position\":2\n,\"p\":{\"a\":NaN}\n}\n", "{\"position\":2\n,\"p\":{\"a\":0.", "\n}\n"} {
		if _, err := decodeStep([]byte(text)); err == nil {
			t.Errorf("%q is taken", text)
		}
	}
}

func FuzzDecodeStep(f *testing.F) {
	f.Add([]byte("{\"position\":2\n,\"before\":[-1,0.5]\n,\"after\":[]\n,\"p\":{}\n,\"mastery\":{}\n}\n"))
	f.Add([]byte(`{"before":[null,"a"]}`))
	f.Add([]byte("{\"position\":2\n,\"before\":[+0.5,-0.5, -0.5]\n}\n"))
	f.Add([]byte("{\"p\":1,\"before\":[7]\n,\"before\":[0.5]\n,\"p\":{}\n}\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		had := string(text)
		s, _ := decodeStep(text)
		for k := range uint64(len(s.Before)) + 1 {
			if p := s.Before.value(k); p < 0 && p != -1 {
				t.Errorf("number %d is %g", k, p)
			}
		}
		if string(text) != had {
			t.Errorf("%q has become %q", had, text)
		}
	})
}

func FuzzDecodeStep_ReadsAnySkillNames(f *testing.F) {
	for _, name := range []string{"a", "", ",", "]", "x]y", `"`, `\`, `","`, "français", "<", `,"beyond_skills":[`} {
		f.Add(name, "b")
		f.Add("b", name)
	}
	f.Fuzz(func(t *testing.T, first, second string) {
		encoded, err := json.Marshal(wire.StepReply{BeyondSkills: []string{first, second}, Next: second, Timeless: true})
		if err != nil {
			t.Fatal(err)
		}
		text := []byte(string(encoded[:len(encoded)-1]) + "\n,\"p\":{}\n}\n")
		var want stepReply
		if err := json.Unmarshal(text, &want); err != nil {
			t.Fatal(err)
		}
		if got, err := decodeStep(text); err != nil || !cmp.Equal(want, got) {
			t.Errorf("%s: got error %v and difference %s, want neither", text, err, cmp.Diff(want, got))
		}
	})
}

func TestIsBeyond_IsTrueOnlyForListedSkills(t *testing.T) {
	t.Parallel()
	s, err := decodeStep([]byte("{\"position\":3,\"beyond_skills\":[\"7\"]\n}\n"))
	if err != nil {
		t.Fatal(err)
	}
	for skill, want := range map[string]bool{"7": true, "8": false} {
		if got := s.isBeyond(&wire.AskedQuestion{Question: wire.Question{Skill: skill}}); got != want {
			t.Errorf("skill %s: got %t, want %t", skill, got, want)
		}
	}
}
