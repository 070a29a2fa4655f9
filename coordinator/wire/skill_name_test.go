package wire_test

import (
	"encoding/json"
	"testing"

	"cohort/coordinator/wire"
)

// A SkillName that is a JSON string must decode exactly as encoding/json decodes a string.
func FuzzSkillName(f *testing.F) {
	for _, text := range []string{`"a b"`, `""`, `"`, `"a"b"`, `"\u00e9\n"`, `"é"`, "\"\xff\"", "\"\t\"", `12.0`} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if len(text) == 0 || text[0] != '"' {
			return
		}
		var got wire.SkillName
		var want string
		if err, fault := json.Unmarshal(text, &got), json.Unmarshal(text, &want); (err == nil) != (fault == nil) || string(got) != want {
			t.Errorf("%q: %q, %v; want %q, %v", text, got, err, want, fault)
		}
	})
}
