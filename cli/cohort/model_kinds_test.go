package main

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// knowKinds lists the path prefixes of the files that may refer to a specific kind of model.
var knowKinds = []string{
	"kernels/", "worker/model/", "coordinator/jobfile/model_", "dkt/onnx/", // the implementations of the kinds
	// Code that measures, demonstrates or tests a specific kind.
	"bench/", "cli/command/bench/", "cli/command/demo/", "worker/device/check.go", "worker/device/check_cpu.go",
}

func TestModelKinds_AreNeverComparedByName(t *testing.T) {
	t.Parallel()
	const name = `(jobfile\.)?(ReKT|DKT)\b|"(rekt|dkt)"`
	forbidden := regexp.MustCompile(`([!=]=|\bcase) (` + name + `)|(` + name + `|\.Architecture) [!=]=|\brekt(cuda)?\.[A-Z]`)
	root, files := os.DirFS("../.."), 0
	for _, top := range topLevel {
		err := fs.WalkDir(root, top, func(path string, d fs.DirEntry, err error) error {
			if err == nil && d.Name() == "node_modules" {
				return fs.SkipDir
			}
			exempt := slices.ContainsFunc(knowKinds, func(prefix string) bool { return strings.HasPrefix(path, prefix) })
			if err != nil || exempt || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			text, err := fs.ReadFile(root, path)
			files++
			for k, line := range strings.Split(string(text), "\n") {
				code, _, _ := strings.Cut(line, "//")
				mayMatch := strings.Contains(code, "kt") || strings.Contains(code, "KT") || strings.Contains(code, ".Architecture")
				if mayMatch && forbidden.MatchString(code) {
					t.Errorf("%s:%d depends on one kind of model: add a capability to model.Description instead", path, k+1)
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if files < 1000 {
		t.Errorf("only %d files were checked", files)
	}
}
