package main

import (
	"fmt"
	"go/token"
	"io"
	"os"
	"strings"
	"unicode/utf8"
)

// maxLineLength is in characters. A tab counts as one.
const maxLineLength = 140

// listCandidates prints the forbidden forms and the long lines below a directory, including those in tests.
func listCandidates(out io.Writer, root string) error {
	set := token.NewFileSet()
	files, err := parseSources(set, root, true)
	if err != nil {
		return err
	}
	var report strings.Builder
	for _, file := range files {
		for _, found := range findForms(file) {
			if found.form != parallelAssignment {
				fmt.Fprintf(&report, "%s: %s\n", set.Position(found.at), found.form)
			}
		}
		if err := reportLongLines(&report, set.File(file.Pos()).Name()); err != nil {
			return err
		}
	}
	_, err = io.WriteString(out, report.String())
	return err
}

func reportLongLines(report *strings.Builder, path string) error {
	source, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	for k, line := range strings.Split(string(source), "\n") {
		if length := utf8.RuneCountInString(line); length > maxLineLength {
			fmt.Fprintf(report, "%s:%d: line of %d characters: wrap it at %d\n", path, k+1, length, maxLineLength)
		}
	}
	return nil
}
