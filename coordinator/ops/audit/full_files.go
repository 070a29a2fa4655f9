package audit

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
)

// errNoValidLine is the error of a rotated file that is empty or entirely corrupt.
var errNoValidLine = errors.New("the file has no valid line")

// rotatedFile is a file that has been rotated and no longer changes.
type rotatedFile struct {
	file
	last *lastLine // nil if the file has no valid line, or if its end cannot be read
	err  error     // why the file is unreadable; such a file is neither archived nor removed, so that Verify reports it
}

// rotatedFiles lists the rotated files, oldest first. known is the result of the previous call. An unchanged file in it is
// read again only after an I/O error.
func (l *Log) rotatedFiles(known []rotatedFile) ([]rotatedFile, error) {
	files, err := l.files()
	if err != nil {
		return nil, err
	}
	var all []rotatedFile
	for _, f := range files[:max(0, len(files)-1)] {
		k := slices.IndexFunc(known, func(o rotatedFile) bool { return o.file == f })
		if k < 0 || isIOError(known[k].err) {
			all = append(all, readRotatedFile(f))
			continue
		}
		all = append(all, known[k])
		known = known[k+1:]
	}
	return all, nil
}

func readRotatedFile(f file) rotatedFile {
	last, _, err := findLastLine(f.path)
	if err == nil && last == nil {
		err = errNoValidLine
	}
	return rotatedFile{f, last, err}
}

func isIOError(err error) bool {
	_, ok := errors.AsType[*fs.PathError](err)
	return ok
}

// UnreadableFiles returns the names of the rotated files that cannot be read, oldest first. The service updates the
// list once a minute.
func (l *Log) UnreadableFiles() []string {
	if names := l.unreadable.Load(); names != nil {
		return slices.Clone(*names)
	}
	return nil
}

// reportUnreadable updates the result of UnreadableFiles, and logs the files that are new in it.
func (l *Log) reportUnreadable(files []rotatedFile) {
	reported := l.UnreadableFiles()
	var names []string
	for _, f := range files {
		if f.err == nil {
			continue
		}
		name := filepath.Base(f.path)
		names = append(names, name)
		if !slices.Contains(reported, name) {
			l.Logger.Error("an audit trail file is unreadable, so it is neither archived nor removed", "file", f.path, "error", f.err)
		}
	}
	l.unreadable.Store(&names)
}

// isRotated reports whether a newer file has begun since the line with the given number was written.
func (l *Log) isRotated(seq uint64) bool {
	return l.hasFile(func(f file) bool { return f.first > seq })
}

// hasFile reports whether a file of the trail satisfies the predicate. It returns false if the files cannot be listed.
func (l *Log) hasFile(matches func(file) bool) bool {
	files, err := l.files()
	return err == nil && slices.ContainsFunc(files, matches)
}
