package decode

import (
	"bytes"
	"testing"
)

func TestJSONCommentBytes_SkipsOnlyCommentsAboveJSON(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int{
		"# a\r\n\n// b\n{\"k\":1}": 11, "/* a */ [ {\"k\" : 1}]": 8, "{\"k\":1}": 0, "# title\nuser,skill\n": 0, "#,user\n{6F96},a\n": 0, "/* open\n{\"k\":1}": 0,
	} {
		if got := jsonCommentBytes([]byte(text)); got != want {
			t.Errorf("%q: got %d, want %d", text, got, want)
		}
	}
}

func FuzzJSONCommentBytes(f *testing.F) {
	for _, seed := range []string{"# a\n{\"k\":1}", "/**/[{\"k\":1}]", "/*/", "//", "--\r"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		n := jsonCommentBytes(text)
		if n > 0 && !bytes.ContainsAny(text[n:n+1], "[{") {
			t.Errorf("%q: got the offset %d, want the start of JSON", text, n)
		}
	})
}
