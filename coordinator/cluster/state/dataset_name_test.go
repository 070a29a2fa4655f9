package state_test

import (
	"strings"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func (l *log) expectDatasetName(id, want string) {
	l.t.Helper()
	d, ok := l.s.Read().Dataset(nil, id)
	if !ok {
		l.t.Fatalf("dataset %s does not exist", id)
	}
	if d.Name != want {
		l.t.Errorf("name = %q, want %q", d.Name, want)
	}
}

func TestDataset_KeepsItsFirstName(t *testing.T) {
	t.Parallel()
	for level, want := range map[int]string{featurelevel.FirstDatasetNames - 1: "scratch", featurelevel.FirstDatasetNames: "archive"} {
		l := registryAt(t, level)
		l.imports("archive", "import", "data")
		l.imports("scratch", "pipeline", "data")
		l.expectDatasetName("data", want)
	}
}

func TestDataset_ReplacesABenchmarksName(t *testing.T) {
	t.Parallel()
	l := registryAt(t, featurelevel.FirstDatasetNames)
	l.imports("algebra"+wire.BenchmarkSuffix, "pipeline", "data")
	l.imports("algebra", "pipeline", "data")
	l.expectDatasetName("data", "algebra")
}

func TestDataset_KeepsItsNameIfAnErasureRecreatesIt(t *testing.T) {
	t.Parallel()
	whole := strings.Repeat("a", 64)
	cleaned := strings.Repeat("b", 64)
	l := registryAt(t, featurelevel.FirstDatasetNames)
	l.imports("scratch", "import", whole)
	l.imports("archive", "import", cleaned)
	l.must(wire.CmdErase, wire.Erase{Replaced: map[string]string{whole: cleaned}, Datasets: []wire.Dataset{{ID: cleaned}}})
	l.expectDatasetName(cleaned, "archive")
}
