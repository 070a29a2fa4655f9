// Command additions fails if a public package has a new exported name that a list does not justify, or if the list has an
// entry that is not a new name. A field with a json or yaml key needs no entry, because the encoders require its export.
//
//	go run ./.ci/additions -public REGEXP -list FILE OLD_DIRECTORY NEW_DIRECTORY
//
// It reads only source files. Unlike apidiff, it therefore compiles nothing, and sees struct tags and the files of every build tag.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

func main() {
	public := flag.String("public", "", "a regular expression that matches the directories of the public packages")
	list := flag.String("list", "", "the file that lists the permitted new names")
	flag.Parse()
	if *public == "" || *list == "" || flag.NArg() != 2 {
		fmt.Fprintln(os.Stderr, "usage: additions -public REGEXP -list FILE OLD_DIRECTORY NEW_DIRECTORY")
		os.Exit(2)
	}
	if err := checkTrees(os.DirFS(flag.Arg(0)), os.DirFS(flag.Arg(1)), *public, *list); err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

// checkTrees compares the names that the current tree adds to the released tree with the list in the file listPath.
func checkTrees(releasedTree, currentTree fs.FS, publicPattern, listPath string) error {
	public, err := regexp.Compile("^(" + publicPattern + ")$")
	if err != nil {
		return fmt.Errorf("parse -public: %w", err)
	}
	listed, err := readList(listPath)
	if err != nil {
		return err
	}
	released, err := readNames(releasedTree, public)
	if err != nil {
		return fmt.Errorf("read the latest release: %w", err)
	}
	current, err := readNames(currentTree, public)
	if err != nil {
		return fmt.Errorf("read the current source: %w", err)
	}
	var added []string
	for _, name := range slices.Sorted(maps.Keys(current)) {
		_, isReleased := released[name]
		if !isReleased && !current[name].hasKey {
			added = append(added, name)
		}
	}
	return compareWithList(added, listed, listPath)
}

// readList returns the entries of a list. Blank lines separate its groups, and each group starts with a comment that has the reason.
func readList(path string) (entries []string, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	hasReason := false
	for k, line := range strings.Split(string(text), "\n") {
		line = strings.TrimSpace(line)
		switch {
		case line == "":
			hasReason = false
		case strings.HasPrefix(line, "#"):
			hasReason = hasReason || line != "#"
		case !hasReason:
			return nil, fmt.Errorf(`%s:%d: %s has no reason; start its group with a line "# REASON"`, path, k+1, line)
		default:
			entries = append(entries, line)
		}
	}
	return entries, nil
}

const (
	unlistedAdvice = "public packages have new exported names, which could never be removed after a release:\n\t%s\n" +
		"Unexport each name, or move it to a package that is not public. If users' programs need a name, add it to %s with the reason"
	staleAdvice = "these entries are released, no longer exist, or are fields with a json or yaml key:\n\t%s\nRemove them from %s"
)

// compareWithList returns an error unless the added names are exactly the listed names.
func compareWithList(added, listed []string, listPath string) error {
	var errs []error
	if unlisted := subtractNames(added, listed); len(unlisted) > 0 {
		errs = append(errs, fmt.Errorf(unlistedAdvice, strings.Join(unlisted, "\n\t"), listPath))
	}
	if stale := subtractNames(listed, added); len(stale) > 0 {
		errs = append(errs, fmt.Errorf(staleAdvice, strings.Join(stale, "\n\t"), listPath))
	}
	return errors.Join(errs...)
}

func subtractNames(all, removed []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(name string) bool { return slices.Contains(removed, name) })
}
