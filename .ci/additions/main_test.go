package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
)

const publicPattern = "lib(/[a-z/]+)?"

// newTree returns a released package, plus a file with the given text unless its name is empty.
func newTree(name, text string) fstest.MapFS {
	tree := fstest.MapFS{"lib/old.go": {Data: []byte("package lib; type Old struct{ inner }; type inner struct{ *inner }")}}
	if name != "" {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return tree
}

// checkWithList checks a tree against the released package and a list.
func checkWithList(t *testing.T, current fstest.MapFS, list string) error {
	t.Helper()
	path := filepath.Join(t.TempDir(), "added")
	if err := os.WriteFile(path, []byte(list), 0o600); err != nil {
		t.Fatal(err)
	}
	return checkTrees(newTree("", ""), current, publicPattern, path)
}

// namesIn returns the names that an error lists, separated by spaces.
func namesIn(err error) string {
	if err == nil {
		return ""
	}
	var names []string
	for line := range strings.Lines(err.Error()) {
		if strings.HasPrefix(line, "\t") {
			names = append(names, strings.TrimSpace(line))
		}
	}
	return strings.Join(names, " ")
}

func TestCheckTrees_ReportsUnlistedNames(t *testing.T) {
	for name, c := range map[string]struct{ source, want string }{
		"function":        {source: "func New() { type Local int }", want: "lib.New"},
		"values":          {source: "const (A = iota; b; C); var D, E int", want: "lib.A lib.C lib.D lib.E"},
		"method":          {source: "func (*Old) Run() {}", want: "lib.Old.Run"},
		"promoted method": {source: "func (inner) Run() {}", want: "lib.Old.Run"},
		"generic type":    {source: "type M[K, V any] struct{}; func (*M[K, V]) Get() {}", want: "lib.M lib.M.Get"},
		"interface":       {source: "type I interface{ Run(); stop() }", want: "lib.I lib.I.Run"},
		"alias":           {source: "type A = other; type other struct{ X int }", want: "lib.A lib.A.X"},
		"fields":          {source: "type T struct{ A, b int; *io.Reader }", want: "lib.T lib.T.A lib.T.Reader"},
		"JSON field":      {source: "type T struct{ A int `json:\"a\" yaml:\"-\"` }", want: "lib.T"},
		"YAML key":        {source: "type T struct{ A int `yaml:\"a\"` }", want: "lib.T"},
		"omitted field":   {source: "type T struct{ A int `json:\"-\"` }", want: "lib.T lib.T.A"},
	} {
		t.Run(name, func(t *testing.T) {
			err := checkWithList(t, newTree("lib/new.go", "package lib; "+c.source), "")
			if diff := cmp.Diff(c.want, namesIn(err)); diff != "" {
				t.Errorf("reported names (-want +got):\n%s\nerror: %v", diff, err)
			}
		})
	}
}

func TestCheckTrees_CoversNewPackagesAndAllBuildTags(t *testing.T) {
	err := checkWithList(t, newTree("lib/cuda/gpu.go", "//go:build gpu\n\npackage cuda; func Open() {}"), "")
	const want = "lib/cuda lib/cuda.Open"
	if got := namesIn(err); got != want {
		t.Errorf("reported names = %q, want %q", got, want)
	}
}

func TestCheckTrees_IgnoresNamesThatAreNotPublic(t *testing.T) {
	for path, source := range map[string]string{
		"library/other.go":          "package library; func New() {}",
		"lib/internal/deep/deep.go": "package deep; func New() {}",
		"lib/testdata/data.go":      "package data; func New() {}",
		"lib/gen/main.go":           "package main; func New() {}",
		"lib/export_test.go":        "package lib; func New() {}",
		"lib/unexported.go":         "package lib; type other struct{ X int }; func (other) Run() {}",
	} {
		if err := checkWithList(t, newTree(path, source), ""); err != nil {
			t.Errorf("%s: got %v, want no error", path, err)
		}
	}
}

func TestCheckTrees_AcceptsListedNames(t *testing.T) {
	current := newTree("lib/new.go", "package lib; const A, B, C = 1, 2, 3")
	if err := checkWithList(t, current, "# Title\n\n# Reason\nlib.A\nlib.B\n\n# Reason\nlib.C\n"); err != nil {
		t.Errorf("got %v, want no error", err)
	}
}

func TestCheckTrees_ReportsStaleEntries(t *testing.T) {
	current := newTree("lib/new.go", "package lib; type T struct{ A int `json:\"a\"` }")
	err := checkWithList(t, current, "# Reason\nlib.Old\nlib.Removed\nlib.T\nlib.T.A\n")
	const want = "lib.Old lib.Removed lib.T.A"
	if got := namesIn(err); got != want {
		t.Errorf("reported entries = %q, want %q", got, want)
	}
}

func TestCheckTrees_RejectsAnEntryWithoutAReason(t *testing.T) {
	current := newTree("lib/new.go", "package lib; const A = 1")
	for _, list := range []string{"lib.A\n", "#\nlib.A\n", "# Title\n\nlib.A\n"} {
		if err := checkWithList(t, current, list); err == nil {
			t.Errorf("list %q: got no error, want an error", list)
		}
	}
}

func TestCheckTrees_RejectsATreeWithoutPublicPackages(t *testing.T) {
	if err := checkWithList(t, fstest.MapFS{}, ""); err == nil {
		t.Error("got no error, want an error")
	}
}
