// Package listing decides which files of a directory, a bucket or an archive may hold an event log. Imports and lake
// sources share these rules, so the same directory gives the same dataset in both.
//
// The rules use file names and the commit records that writers leave next to their output. Package decode then checks
// the content of the selected files.
package listing

import (
	"io"
	"slices"
	"strings"

	"cohort/dataplane/table/schema"
)

// Entry is a file in a listing. An entry whose name ends in a slash is a directory.
type Entry struct {
	Name string // relative to the root, with slashes
	Size int64
}

// Cause says why a file is not read. The text is shown to users and stored in plans.
type Cause string

// Causes for skipping a file. Ending means that the file extension is excluded; its text is empty, because the message
// names the extension instead.
const (
	Ending      Cause = ""
	Hidden      Cause = "the name of the file or its directory begins with _ or ."
	Unfinished  Cause = "temporary output of an unfinished write"
	Uncommitted Cause = "not committed according to _started_*, _committed_* or _spark_metadata"
	Removed     Cause = "removed by a later write according to _committed_*"

	// Package decode finds these causes by examining the content.
	NoColumns Cause = "the header does not have the columns of an event log"
	NoHeader  Cause = "no header row, and the header of the neighboring files does not fit"
	NoFormat  Cause = "the content is not in a supported format"
)

// IsByName reports whether c is one of the causes that Select can return.
func (c Cause) IsByName() bool {
	return slices.Contains([]Cause{Ending, Hidden, Unfinished, Uncommitted, Removed}, c)
}

// Skip is a file that is not read.
type Skip struct {
	Name  string
	Cause Cause
}

// Listing has the files below a root.
type Listing struct {
	Root    string // name of the root, for error messages
	Entries []Entry
	Rules   schema.Rules // determines which table formats are rejected
	// Match reports whether the user's pattern selects a name. If it is nil, all names except those of documents,
	// images, programs and backups are selected.
	Match func(name string) bool
	// Open opens the entry with the given name. It is called only for commit records.
	Open func(name string) (io.ReadCloser, error)
}

// Selection is the result of Select. It omits markers, checksums and empty files, which hold no answers.
type Selection struct {
	Data    []string // names of the files to read, sorted
	Skipped []Skip
	Removed []string // all files that commit records have removed, even if they no longer exist; sorted
}

// Select returns the files to read. It returns an *InputError if any of them belongs to a table format such as Delta
// Lake.
func (l Listing) Select() (s Selection, err error) {
	for _, e := range l.Entries {
		if e.Size == 0 || IsAuxiliary(e.Name) {
			continue
		}
		if l.Match != nil && !l.Match(e.Name) {
			continue
		}
		switch {
		case isUnfinished(e.Name):
			s.Skipped = append(s.Skipped, Skip{Name: e.Name, Cause: Unfinished})
		case IsHidden(e.Name):
			s.Skipped = append(s.Skipped, Skip{Name: e.Name, Cause: Hidden})
		case l.Match == nil && isDocument(e.Name):
			s.Skipped = append(s.Skipped, Skip{Name: e.Name, Cause: Ending})
		default:
			s.Data = append(s.Data, e.Name)
		}
	}
	slices.Sort(s.Data)
	if err := l.RejectTables(s.Data); err != nil {
		return s, err
	}

	records, err := l.readCommits()
	if err != nil {
		return s, err
	}
	s.Data = slices.DeleteFunc(s.Data, func(name string) bool {
		cause, excluded := records.excludes(name)
		if excluded {
			s.Skipped = append(s.Skipped, Skip{Name: name, Cause: cause})
		}
		return excluded
	})
	s.Removed = records.removedFiles()
	return s, nil
}

// ArchiveRoot returns the top-level directory that contains all files of an archive, with a trailing slash, or "". The
// person who packed the archive chose this directory, so the rules for hidden names do not apply to it. A staging or
// metadata directory is never the root, because its name must still affect the selection.
func ArchiveRoot(names []string) (root string) {
	for _, name := range names {
		first, _, nested := strings.Cut(name, "/")
		if first == macResources {
			continue
		}
		dir := first + "/"
		isSecondRoot := root != "" && root != dir
		if !nested || isSecondRoot || isUnfinished(dir) || isMetadataDirectory(first) {
			return ""
		}
		root = dir
	}
	return root
}
