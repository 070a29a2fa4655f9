package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCheckTree_RejectsOnlyTheForbiddenForms(t *testing.T) {
	for statement, want := range map[string]form{
		"a, b, c := 1, 2, 3":               longAssignment,
		"if d.x = 0; ok {}":                assignmentInHeader,
		"if n++; ok {}":                    assignmentInHeader,
		"if ok {} else if n = 1; ok {}":    assignmentInHeader,
		"_ = a || b && c":                  mixedCondition,
		"_ = a && b || c":                  mixedCondition,
		"a, b = b, a":                      "",
		"a, b, c := f()":                   "",
		"if v, err = f(); err != nil {}":   "",
		"if v := f(); v || (a && b) {}":    "",
		"if r.err = f(); r.err != nil {} ": "",
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "a.go"), []byte("package p\nfunc _() {\n"+statement+"\n}"), 0o600); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		err := checkTree(&out, dir, false)
		if (err != nil) != (want != "") || !strings.Contains(out.String(), string(want)) {
			t.Errorf("%s: got %q and the error %v, want %q", statement, &out, err, want)
		}
	}
}
