// Package dirzip packs the input and output directories of commands into zip archives, and reads them back.
//
// An archive has regular files, their executable bits, and empty directories. A link is replaced by its target, and a broken link
// keeps only its name. An archive has no times, so that equal directories produce equal bytes.
package dirzip

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"syscall"
)

// ErrLoop means that a link leads to itself, or to a directory that contains the link.
var ErrLoop = errors.New("symbolic links form a loop")

// ErrBrokenLink means that a link has no target.
var ErrBrokenLink = errors.New("the target of the symbolic link does not exist")

// Entry is a regular file, an empty directory or a broken link.
type Entry struct {
	Name string // relative path, with slashes
	Mode fs.FileMode

	IsBrokenLink bool
}

// IsExecutable reports whether the entry is a file that its owner may execute.
func (e Entry) IsExecutable() bool { return e.Mode.IsRegular() && e.Mode&0o100 != 0 }

// Filter decides whether List includes a file or enters a directory. If problem is not nil, the name cannot be followed, and
// can be included only if it is a broken link. An error ends the listing.
type Filter func(name string, problem error) (include bool, err error)

// List returns the entries below a directory in lexical order. It follows links, and omits sockets, pipes and devices.
func List(dir string, filter Filter) ([]Entry, error) {
	info, err := os.Stat(dir)
	if err != nil {
		return nil, err
	}
	l := lister{dir: dir, filter: filter}
	err = l.addChildren(".", []fs.FileInfo{info})
	return l.entries, err
}

type lister struct {
	dir     string
	filter  Filter
	entries []Entry
}

// addChildren adds the entries below a directory. ancestors has that directory and those above it.
func (l *lister) addChildren(name string, ancestors []fs.FileInfo) error {
	children, err := os.ReadDir(filepath.Join(l.dir, name))
	if err != nil {
		return err
	}
	for _, child := range children {
		if err := l.add(path.Join(name, child.Name()), ancestors); err != nil {
			return err
		}
	}
	return nil
}

func (l *lister) add(name string, ancestors []fs.FileInfo) error {
	info, problem := followLink(filepath.Join(l.dir, name), ancestors)
	include, err := l.filter(name, problem)
	if include && errors.Is(problem, ErrBrokenLink) {
		l.entries = append(l.entries, Entry{Name: name, Mode: fs.ModeSymlink, IsBrokenLink: true})
	}
	if err != nil || problem != nil || !include {
		return err
	}
	countBefore := len(l.entries)
	if info.IsDir() {
		if err := l.addChildren(name, append(ancestors, info)); err != nil {
			return err
		}
	}
	isEmptyDirectory := info.IsDir() && len(l.entries) == countBefore
	if isEmptyDirectory || info.Mode().IsRegular() {
		l.entries = append(l.entries, Entry{Name: name, Mode: info.Mode()})
	}
	return nil
}

// followLink describes the file that a path leads to. Its errors do not repeat the path.
func followLink(file string, ancestors []fs.FileInfo) (fs.FileInfo, error) {
	info, err := os.Stat(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, ErrBrokenLink
	case errors.Is(err, syscall.ELOOP):
		return nil, ErrLoop
	case err != nil:
		return nil, errors.Unwrap(err)
	case slices.ContainsFunc(ancestors, func(ancestor fs.FileInfo) bool { return os.SameFile(ancestor, info) }):
		return nil, ErrLoop
	}
	return info, nil
}
