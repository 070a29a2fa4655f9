// Command statements reports Go statements that do several things at once. It checks the source files below the current
// directory, except tests and generated files. With -count, it prints how often each form occurs.
//
// With -candidates, it also checks tests and the length of lines, and exits with 0 whatever it finds. These rules apply only to
// new lines, which .ci/newcode selects from the output.
package main

import (
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

func main() {
	count := flag.Bool("count", false, "print the occurrences of each form per 10,000 lines")
	candidates := flag.Bool("candidates", false, "list the violations of the rules for new lines, on all lines")
	flag.Parse()
	var err error
	if *candidates {
		err = listCandidates(os.Stdout, ".")
	} else {
		err = checkTree(os.Stdout, ".", *count)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

// checkTree prints the forbidden forms below a directory, and returns an error if there are any.
func checkTree(out io.Writer, root string, printCounts bool) error {
	set := token.NewFileSet()
	files, err := parseSources(set, root, false)
	if err != nil {
		return err
	}
	var report strings.Builder
	counts := map[form]int{}
	lines := 0
	forbidden := 0
	for _, file := range files {
		lines += set.File(file.Pos()).LineCount()
		for _, found := range findForms(file) {
			counts[found.form]++
			if found.form != parallelAssignment {
				forbidden++
				fmt.Fprintf(&report, "%s: %s\n", set.Position(found.at), found.form)
			}
		}
	}
	if printCounts {
		for _, f := range []form{parallelAssignment, longAssignment, assignmentInHeader, mixedCondition} {
			fmt.Fprintf(&report, "%5.1f  %s\n", 10_000*float64(counts[f])/float64(lines), f)
		}
	}
	if _, err := io.WriteString(out, report.String()); err != nil {
		return err
	}
	if forbidden > 0 {
		return fmt.Errorf("%d statements do more than one thing", forbidden)
	}
	return nil
}

// parseSources parses the Go files below a directory, except generated files.
func parseSources(set *token.FileSet, root string, withTests bool) (files []*ast.File, err error) {
	skipped := []string{".git", "bin", "node_modules", "testdata"}
	err = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains(skipped, entry.Name()):
			return filepath.SkipDir
		case filepath.Ext(path) != ".go", !withTests && strings.HasSuffix(path, "_test.go"):
			return nil
		}
		file, err := parser.ParseFile(set, path, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err == nil && !ast.IsGenerated(file) {
			files = append(files, file)
		}
		return err
	})
	return files, err
}
