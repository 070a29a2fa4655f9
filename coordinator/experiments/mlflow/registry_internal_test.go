package mlflow

import (
	"strings"
	"testing"
)

func FuzzParseAddress(f *testing.F) {
	for _, seed := range []string{"", "s3://b//m/", "runs:/r/model", `C:\m`, "dbfs:/a%3f/../..", "x://h/%252e%252e", "s3://b/%"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		a := parseAddress(text)
		if percentCode.MatchString(a.path) || strings.Contains(a.path, "//") {
			t.Errorf("%q has the path %q", text, a.path)
		}
		if p := a.path + "/"; a.isPlain() && (strings.Contains(p, "/../") || strings.Contains(p, "/./")) {
			t.Errorf("%q is plain, with the path %q", text, a.path)
		}
	})
}
