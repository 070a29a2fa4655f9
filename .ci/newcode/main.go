// Command newcode tells the checks of .ci/lint-new which code is new. It runs in the root of the repository.
//
// A line is new if it was added after a fixed commit, whether it is committed, uncommitted or in an untracked file. A line
// is not new if it was moved, or if only its white space changed. A file is new if it was added and is not a renamed file.
//
//	newcode base      prints the commit that it compares with, and fails if that is not the fixed commit
//	newcode added     lists the new files
//	newcode changed   lists the files that have new lines
//	newcode filter    reads findings of the form "FILE:LINE:...", prints those on new lines, and fails if there are any
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
)

// fixedBase is the last commit of the old code. It does not move with releases.
const fixedBase = "96bf0e9f4ca3ae9faa76d56bffa42bf4f9e9cef3"

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: newcode base|added|changed|filter")
		os.Exit(2)
	}
	if err := run(context.Background(), os.Args[1], fixedBase, os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, command, wantedBase string, in io.Reader, out io.Writer) error {
	base, err := findBase(ctx, wantedBase)
	if err != nil {
		return err
	}
	if command == "base" {
		return describeBase(out, base, wantedBase)
	}
	diff, err := diffWorkingTree(ctx, base)
	if err != nil {
		return err
	}
	code := parseDiff(diff)
	switch command {
	case "added":
		return printLines(out, code.files)
	case "changed":
		return printLines(out, slices.Sorted(maps.Keys(code.lines)))
	case "filter":
		return filterFindings(in, out, code)
	}
	return fmt.Errorf("unknown command %q; use base, added, changed or filter", command)
}

func describeBase(out io.Writer, base, wanted string) error {
	if base == "" {
		return errors.New("new code: this directory has no Git history to compare with, so all code counts as old")
	}
	if base != wanted {
		return fmt.Errorf("new code: comparing with the oldest commit of this clone, %.8s, because %.8s is missing", base, wanted)
	}
	_, err := fmt.Fprintf(out, "new code: comparing with commit %.8s\n", base)
	return err
}

// filterFindings prints the findings that are not about old lines, and returns an error if there are any.
func filterFindings(in io.Reader, out io.Writer, code newCode) error {
	input, err := io.ReadAll(in)
	if err != nil {
		return fmt.Errorf("read findings: %w", err)
	}
	var kept []string
	for finding := range strings.Lines(string(input)) {
		finding = strings.TrimSpace(finding)
		if finding != "" && !isAboutOldLine(finding, code) {
			kept = append(kept, finding)
		}
	}
	if err := printLines(out, kept); err != nil {
		return err
	}
	if len(kept) > 0 {
		return errors.New("error: new code has the findings above")
	}
	return nil
}

// isAboutOldLine is false for a finding without a position, and for a compile error, which stops the other linters.
func isAboutOldLine(finding string, code newCode) bool {
	file, rest, _ := strings.Cut(finding, ":")
	var line int
	if _, err := fmt.Sscanf(rest, "%d:", &line); err != nil {
		return false
	}
	return !code.lines[file][line] && !strings.HasSuffix(finding, "(typecheck)")
}

func printLines(out io.Writer, lines []string) error {
	for _, line := range lines {
		if _, err := fmt.Fprintln(out, line); err != nil {
			return err
		}
	}
	return nil
}
