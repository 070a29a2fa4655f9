// Package files reads event logs from Parquet and CSV files in a directory or a bucket.
package files

import (
	"context"
	"encoding/json"
	"io"
	"net/url"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
)

// Source is a Source for the Parquet and CSV files in a folder or below a bucket's prefix.
type Source struct {
	store       store
	pattern     *pattern
	LegacyPlans bool // makes plans that releases below feature level 5 can read, without the files that were skipped
	// Redactor keeps the ids of erased students out of plans; may be nil.
	Redactor *mask.Redactor
}

// A store is a folder or a bucket. An *InputError from it means that trying again does not help;
// other errors may go away. Each has one line.
type store interface {
	// list calls visit for each object whose name begins with prefix. Names are relative to the
	// store's root. A folder may leave out hidden files. If these belong to a table format, it must
	// at least visit the name of their folder, with a slash at the end.
	list(ctx context.Context, prefix string, visit func(object) error) error
	// open opens the object. It returns an *InputError if the object is no longer as o describes
	// it.
	open(ctx context.Context, o object) (content, error)
	// parent returns the store of the folder above the root; nil: there is none.
	parent() store
	// String returns the name of the root for messages, without anything that could be secret.
	String() string
	Close() error
}

// content has the bytes of an object, in the version that was opened. It is for one goroutine.
type content interface {
	io.ReaderAt
	// stream returns a reader that begins at the object's start.
	stream() (io.ReadCloser, error)
	// check returns an error if the object has changed since it was opened, so that what was read
	// may be wrong.
	check() error
	Close() error
}

// Open opens a folder, or a bucket with the credentials of the worker's environment. It does
// not list any files yet.
func Open(ctx context.Context, s settings.Lake) (*Source, error) {
	p, err := parsePattern(s.Pattern)
	if err != nil {
		return nil, err
	}
	st, err := openStore(ctx, s.URL)
	if err != nil {
		return nil, err
	}
	return &Source{store: st, pattern: p}, nil
}

// openStore opens the folder or bucket that a path or a URL names.
func openStore(ctx context.Context, location string) (store, error) {
	scheme, _, ok := strings.Cut(location, "://")
	switch {
	case !ok:
		return openFolder(location)
	case scheme != "file":
		return openBucket(ctx, location)
	}
	u, err := url.Parse(location)
	if err != nil || u.Host != "" && u.Host != "localhost" {
		return nil, &dataplane.InputError{File: location, Text: "a file URL must have three slashes before its path"}
	}
	return openFolder(u.Path)
}

// Plan implements Source. It lists the files and compares them with those of the previous plan.
// Files that are gone by now, because a lifecycle rule has removed them for example, are still
// among the earlier ones: their events are in the dataset, and if a file comes back, it must not be
// read a second time.
func (l *Source) Plan(ctx context.Context, last json.RawMessage) (json.RawMessage, bool, error) {
	before, err := parseLakePlan(last)
	if err != nil {
		return nil, false, err
	}
	if err := l.refuseTablesAbove(ctx); err != nil {
		return nil, false, err
	}
	known := before.known()
	next := lakePlan{Version: lakePlanVersion, Earlier: known, Hashed: before.Hashed}
	found, skipped := tables{}, skippedFiles{}
	err = l.store.list(ctx, l.pattern.prefix(), func(o object) error {
		found.add(o.Name)
		if !l.pattern.match(o.Name) {
			if l.pattern.isDefault() {
				skipped.add(o)
			}
			return nil
		}
		digest, old := known.get(o.Name)
		switch {
		case !old:
			next.New = append(next.New, o)
			return o.validate()
		case digest != o.digest():
			return &dataplane.InputError{File: o.Name, Text: "was extracted before and has changed since; extract it in full again"}
		}
		return nil
	})
	if err != nil {
		return nil, false, err
	}
	if err := found.refuse(l.store, next); err != nil {
		return nil, false, err
	}
	if !l.LegacyPlans {
		next.Skipped = skipped.list()
	}
	slices.SortFunc(next.New, func(a, b object) int { return strings.Compare(a.Name, b.Name) })
	next.redact(l.Redactor)
	switch {
	case len(next.New) == 0 && last == nil:
		return nil, false, l.noFilesError(skipped.list())
	case len(next.New) == 0 && slices.Equal(next.Skipped, before.Skipped):
		return last, false, nil
	}
	// A change of the skipped files also makes a new plan, so that the user is told about them.
	plan, err := next.encode()
	return plan, true, err
}

// noFilesError returns the error for a folder without any file to read. It lists the skipped files.
func (l *Source) noFilesError(skipped []lake.SkippedFiles) error {
	text := []string{"contains no file that matches " + l.pattern.String()}
	for _, s := range skipped {
		text = append(text, s.String())
	}
	return &dataplane.InputError{File: l.store.String(), Text: strings.Join(text, "; ")}
}

// Close implements Source.
func (l *Source) Close() error { return l.store.Close() }
