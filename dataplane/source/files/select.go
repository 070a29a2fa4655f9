package files

import (
	"context"
	"errors"
	"io"
	"path"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/listing"
)

// inventory is a listing of a store, with the versions of its objects.
type inventory struct {
	listing.Listing
	objects map[string]storedObject
}

// storedObject is an object together with the store that holds it. For a commit record, that store may be a parent
// directory of the source's root.
type storedObject struct {
	object
	in store
}

// add adds the objects of a store whose names begin with prefix to the inventory. It prepends the string as to each
// name.
func (v *inventory) add(ctx context.Context, in store, prefix, as string) error {
	return in.list(ctx, prefix, func(o object) error {
		if _, listed := v.objects[as+o.Name]; !listed {
			v.objects[as+o.Name] = storedObject{o, in}
			v.Entries = append(v.Entries, listing.Entry{Name: as + o.Name, Size: o.Size})
		}
		return nil
	})
}

// selectFiles lists the store and selects the files that may be logs.
func (l *Source) selectFiles(ctx context.Context) (v *inventory, s listing.Selection, err error) {
	if err := l.rejectTablesAbove(ctx); err != nil {
		return nil, s, err
	}
	v = &inventory{objects: map[string]storedObject{}}
	v.Root = l.store.String()
	v.Rules = l.rules()
	v.Open = func(name string) (io.ReadCloser, error) {
		r, err := openStream(ctx, v.objects[name].in, v.objects[name].object)
		if isStale(err) {
			return nil, &dataplane.Outage{Text: "read " + name + ": the commit record changed while the files were listed"}
		}
		return r, err
	}
	if !l.pattern.isDefault() {
		v.Match = l.pattern.match
	}
	if err := v.add(ctx, l.store, l.pattern.prefix(), ""); err != nil {
		return nil, s, err
	}
	if l.hasEarlierRules() {
		s = v.selectByEarlierRules()
		return v, s, v.RejectTables(s.Data)
	}
	if slices.ContainsFunc(v.Entries, func(e listing.Entry) bool { return listing.IsPart(e.Name) }) {
		if err := l.addOuterRecords(ctx, v); err != nil {
			return nil, s, err
		}
	}
	s, err = v.Select()
	return v, s, err
}

// selectByEarlierRules selects files as releases below feature level 18 do. They ignore commit records and, without a
// pattern, read only Parquet and CSV files.
func (v *inventory) selectByEarlierRules() (s listing.Selection) {
	for _, e := range v.Entries {
		switch {
		case slices.ContainsFunc(strings.Split(e.Name, "/"), isHidden):
		case v.Match == nil && isParquetOrCSV(e.Name), v.Match != nil && v.Match(e.Name):
			s.Data = append(s.Data, e.Name)
		case v.Match == nil && e.Size > 0 && !slices.Contains([]string{".crc", ".md5", ".sha1", ".sha256"}, listing.ExtensionOf(e.Name)):
			s.Skipped = append(s.Skipped, listing.Skip{Name: e.Name, Cause: listing.Ending})
		}
	}
	slices.Sort(s.Data)
	return s
}

func isHidden(segment string) bool { return segment == "" || segment[0] == '_' || segment[0] == '.' }

func isParquetOrCSV(name string) bool {
	return slices.Contains([]string{".parquet", ".csv", ".csv.gz"}, listing.ExtensionOf(name))
}

// prefixDirectories returns the directory of the pattern's literal prefix, followed by its ancestors. For a/b/*.csv,
// these are "a/b/", "a/" and "".
func (l *Source) prefixDirectories() (all []string) {
	for dir, _ := path.Split(l.pattern.prefix()); dir != ""; dir, _ = path.Split(strings.TrimSuffix(dir, "/")) {
		all = append(all, dir)
	}
	return append(all, "")
}

// addOuterRecords adds the commit records (files in which a writer lists its finished output) that lie outside the
// pattern's prefix. If the root is a partition directory such as day=1, it also adds the streaming sink's log from the
// directory above the partitions.
func (l *Source) addOuterRecords(ctx context.Context, v *inventory) error {
	for _, prefix := range listing.RecordPrefixes() {
		for _, dir := range l.prefixDirectories() {
			if strings.HasPrefix(dir+prefix, l.pattern.prefix()) {
				continue
			}
			if err := unlessDenied(v.add(ctx, l.store, dir+prefix, "")); err != nil {
				return err
			}
		}
	}
	at := l.store
	for at != nil && strings.Contains(path.Base(at.String()), "=") {
		at = at.parent()
	}
	if at == nil || at == l.store {
		return nil
	}
	return unlessDenied(v.add(ctx, at, listing.SinkLogPrefix, listing.Parent))
}

// unlessDenied returns nil if err is an *InputError, such as a permission error, and err otherwise. It is used for
// listings outside the pattern, because credentials are often limited to the lake's prefix.
func unlessDenied(err error) error {
	if _, denied := errors.AsType[*dataplane.InputError](err); denied {
		return nil
	}
	return err
}

// rejectTablesAbove returns an error if the directory of the pattern's prefix, or any of its ancestors, is the root of
// a table in a format such as Delta Lake or Iceberg. This catches a lake URL that names a single partition of a table.
func (l *Source) rejectTablesAbove(ctx context.Context) error {
	for _, dir := range l.prefixDirectories() {
		if err := l.rejectTable(ctx, l.store, dir); err != nil {
			return err
		}
	}
	for at := l.store.parent(); at != nil; at = at.parent() {
		if err := l.rejectTable(ctx, at, ""); err != nil {
			return err
		}
	}
	return nil
}

var errTable = errors.New("the directory belongs to a table format")

// rejectTable returns an error if a directory is the root of a table.
func (l *Source) rejectTable(ctx context.Context, in store, dir string) error {
	for _, f := range listing.TableFormats(l.rules()) {
		err := in.list(ctx, dir+f.Prefix, func(o object) error {
			if root, ok := f.RootOf(o.Name); ok && root == dir {
				return errTable
			}
			return nil
		})
		if errors.Is(err, errTable) {
			return listing.TableError(in.String()+"/"+dir, f.Name)
		}
		if err := unlessDenied(err); err != nil {
			return err
		}
	}
	return nil
}

// SelectLocal selects the files in a local directory by the rules of a lake source without a pattern. Their names are
// relative to the directory. It returns an error if there is no file to read.
func SelectLocal(ctx context.Context, dir string) (*decode.Directory, error) {
	st, err := openDir(dir)
	if err != nil {
		return nil, err
	}
	l := &Source{store: st, pattern: &pattern{}}
	v, selected, err := l.selectFiles(ctx)
	if err != nil {
		return nil, err
	}
	if len(selected.Data) == 0 {
		return nil, decode.NoFilesError(dir, "the directory contains no files to read", selected.Skipped)
	}
	return &decode.Directory{Files: l.files(v.named(selected.Data), &table.Mapper{}), Skipped: selected.Skipped}, nil
}

// named returns the objects with these names.
func (v *inventory) named(names []string) []object {
	all := make([]object, len(names))
	for k, name := range names {
		all[k] = v.objects[name].object
	}
	return all
}
