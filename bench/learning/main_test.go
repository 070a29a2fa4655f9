package main

import (
	"flag"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func parseArgs(args ...string) (options, error) {
	flags := flag.NewFlagSet("learning", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	return parseOptions(flags, args)
}

func TestRun_PrintsTableAndWritesTraces(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("trains a model on 500 students")
	}
	dir := t.TempDir()
	o, err := parseArgs("-models", "forgetting", "-arms", "oracle", "-students", "3", "-answers", "20,10", "-trace", dir)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := run(t.Context(), o, &out); err != nil {
		t.Fatal(err)
	}
	if got := strings.Count(out.String(), "oracle"); got != 2 {
		t.Errorf("got %d rows for the oracle, want one for each of 2 horizons:\n%s", got, &out)
	}
	trace, err := os.ReadFile(filepath.Join(dir, "forgetting-oracle.csv"))
	if got := strings.Count(string(trace), "\n"); err != nil || got != 61 {
		t.Errorf("got a trace of %d lines, %v; want a header and 60 answers", got, err)
	}
}

func TestParseOptions_RejectsInvalidValues(t *testing.T) {
	t.Parallel()
	for _, arg := range []string{"-models=bkt,none", "-arms=none", "-answers=0", "-answers=many", "-students=1"} {
		if _, err := parseArgs(arg); err == nil {
			t.Errorf("%s: got no error, want one", arg)
		}
	}
}
