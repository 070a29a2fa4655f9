package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
)

// slowestCount is the length of each list that is printed after a run: the slowest packages and the slowest tests.
const slowestCount = 20

// An event is a line of a timings file. .ci/gotest appends the events of "go test -json", and .ci/timed appends an event
// with the CPU time of each test binary.
type event struct {
	Package, Test string
	Elapsed       float64 // wall time in seconds
	User, System  float64 // CPU time in seconds
}

// A timing is the cost of a package or a top-level test in one suite, in seconds.
type timing struct {
	suite, name string
	wall, cpu   float64
}

// printSlowest prints the slowest packages and tests of the timings files in dir.
func printSlowest(w io.Writer, dir string) error {
	files, err := filepath.Glob(filepath.Join(dir, "*.timings"))
	if err != nil || len(files) == 0 {
		return err
	}
	var packages, tests []timing
	for _, file := range files {
		p, t, err := readTimings(file)
		if err != nil {
			return err
		}
		packages = append(packages, p...)
		tests = append(tests, t...)
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "SLOWEST PACKAGES\tSUITE\tWALL SECONDS\tCPU SECONDS")
	for _, p := range selectSlowest(packages) {
		fmt.Fprintf(table, "%s\t%s\t%.0f\t%.0f\n", p.name, p.suite, p.wall, p.cpu)
	}
	fmt.Fprintln(table, "\nSLOWEST TESTS\tSUITE\tWALL SECONDS")
	for _, t := range selectSlowest(tests) {
		fmt.Fprintf(table, "%s\t%s\t%.0f\n", t.name, t.suite, t.wall)
	}
	fmt.Fprintln(table)
	return table.Flush()
}

func selectSlowest(timings []timing) []timing {
	slices.SortFunc(timings, func(a, b timing) int {
		return cmp.Or(cmp.Compare(b.wall, a.wall), cmp.Compare(a.suite, b.suite), cmp.Compare(a.name, b.name))
	})
	return timings[:min(len(timings), slowestCount)]
}

// readTimings sums the events of a suite by package and by top-level test.
func readTimings(file string) (packages, tests []timing, err error) {
	content, err := os.ReadFile(file)
	if err != nil {
		return nil, nil, err
	}
	byPackage := map[string]timing{}
	byTest := map[string]timing{}
	for line := range bytes.Lines(content) {
		var e event
		if json.Unmarshal(line, &e) != nil { // a suite that was killed may leave half a line
			continue
		}
		sums := byPackage
		name := strings.TrimPrefix(e.Package, "cohort/")
		if e.Test != "" {
			sums = byTest
			name = name + " " + e.Test
		}
		if !strings.Contains(e.Test, "/") {
			sums[name] = timing{
				suite: strings.TrimSuffix(filepath.Base(file), ".timings"), name: name,
				wall: sums[name].wall + e.Elapsed, cpu: sums[name].cpu + e.User + e.System,
			}
		}
	}
	return slices.Collect(maps.Values(byPackage)), slices.Collect(maps.Values(byTest)), nil
}
