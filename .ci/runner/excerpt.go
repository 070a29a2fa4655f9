package main

import (
	"regexp"
	"slices"
	"strings"
)

const (
	excerptLines = 25
	excerptWidth = 240 // in characters
)

var (
	// failureStart matches the line that begins the report of a failed test in gotestsum, go test, Vitest or pytest.
	failureStart = regexp.MustCompile(`^(=== FAIL|--- FAIL|panic: | FAIL |=+ FAILURES )`)
	colorCode    = regexp.MustCompile(`\x1b\[[0-9;]*m`)
)

// excerptFailure returns the report of the first failed test in a suite's output, or else the last lines. The runner
// repeats it at the end of a run, because CI systems cut long logs.
func excerptFailure(output string) string {
	lines := strings.Split(colorCode.ReplaceAllString(output, ""), "\n")
	lines = slices.DeleteFunc(lines, func(line string) bool { return strings.TrimSpace(line) == "" })
	start := slices.IndexFunc(lines, failureStart.MatchString)
	if start < 0 {
		start = max(0, len(lines)-excerptLines)
	}
	lines = lines[start:min(len(lines), start+excerptLines)]
	for k, line := range lines {
		if characters := []rune(line); len(characters) > excerptWidth {
			lines[k] = string(characters[:excerptWidth]) + "…"
		}
	}
	return strings.Join(lines, "\n")
}
