package files

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/listing"
	"cohort/dataplane/table/schema"
)

// Read implements source.Source. It reads the plan's new objects in order.
func (l *Source) Read(ctx context.Context, plan json.RawMessage, r *table.Reader) error {
	p, err := parseLakePlan(plan)
	if err != nil {
		return err
	}
	r.Stats.Skipped = slices.Clone(p.Skipped) // every plan lists all skipped files, not only newly skipped files
	if p.New, err = l.resolveNames(ctx, p.New, r.Again); err != nil {
		return err
	}
	if r.Again {
		if err := l.refreshVersions(ctx, p.New); err != nil {
			return err
		}
	}
	all := l.files(p.New, r.Mapper)
	if !r.Rules.Before(schema.ExportRules) {
		d := decode.Directory{Files: all, Earlier: func(ctx context.Context) ([]decode.File, error) { return l.earlierFiles(ctx, p.Earlier, r.Mapper) }}
		all = []decode.File{d.File(l.store.String())}
	}
	last, err := table.ScanFiles(ctx, all, r)
	if _, isFault := errors.AsType[*dataplane.InputError](err); isFault {
		return l.explainError(ctx, p.New, last, err)
	}
	return err
}

// explainError looks for the cause of fault, an input error from reading the named object. If the object has changed
// since it was planned, it returns an error that says so. Otherwise it returns fault.
func (l *Source) explainError(ctx context.Context, all []object, name string, fault error) error {
	k := slices.IndexFunc(all, func(o object) bool { return o.Name == name })
	if k < 0 {
		return fault
	}
	c, err := l.store.open(ctx, all[k])
	if err == nil {
		err = c.check()
		_ = c.Close() // read only
	}
	if _, changed := errors.AsType[*dataplane.InputError](err); changed {
		return err
	}
	return fault
}

// refreshVersions updates each object to its current size and version. Objects that no longer exist are left unchanged.
func (l *Source) refreshVersions(ctx context.Context, all []object) error {
	at := make(map[string]int, len(all))
	for k, o := range all {
		at[o.Name] = k
	}
	return l.store.list(ctx, l.pattern.prefix(), func(o object) error {
		if k, ok := at[o.Name]; ok {
			all[k] = o
		}
		return nil
	})
}

// earlierFiles returns the files that earlier plans have read, and that are still unchanged.
func (l *Source) earlierFiles(ctx context.Context, earlier dirs, m *table.Mapper) ([]decode.File, error) {
	var all []object
	err := l.store.list(ctx, l.pattern.prefix(), func(o object) error {
		if digest, _ := earlier.get(o.Name); digest == o.digest() {
			all = append(all, o)
		}
		return nil
	})
	return l.files(all, m), err
}

// files converts objects to decode.Files. A file whose name ends in .parquet, or has no known table extension, also
// gets random access, so that only the needed columns of a Parquet file are fetched.
func (l *Source) files(objects []object, m *table.Mapper) []decode.File {
	all := make([]decode.File, len(objects))
	for k, o := range objects {
		all[k] = decode.File{Name: o.Name, Rules: m.Rules, Encoding: m.Encoding, TrustsEncoding: m.TrustsEncoding}
		all[k].Open = func(ctx context.Context) (io.ReadCloser, error) { return openStream(ctx, l.store, o) }
		if !listing.HasTableExtension(o.Name) || listing.ExtensionOf(o.Name) == ".parquet" {
			all[k].OpenParts = func(ctx context.Context) (decode.Parts, error) {
				c, err := l.store.open(ctx, o)
				return objectParts{c, o.Size}, err
			}
		}
	}
	return all
}

// openStream opens an object for reading from its start.
func openStream(ctx context.Context, in store, o object) (io.ReadCloser, error) {
	c, err := in.open(ctx, o)
	if err != nil {
		return nil, err
	}
	text, err := c.stream()
	if err != nil {
		_ = c.Close() // the error from stream is more informative
		return nil, err
	}
	return &objectReader{text, c}, nil
}

// objectParts provides random access to an object.
type objectParts struct {
	content
	size int64
}

// Size implements decode.Parts.
func (o objectParts) Size() int64 { return o.size }

// Explain implements the hook that package decode calls after reading. See explainReadError.
func (o objectParts) Explain(ctx context.Context, err error) error {
	return explainReadError(ctx, o.content, err)
}

// objectReader reads an object from its start.
type objectReader struct {
	io.ReadCloser
	content content
}

func (o *objectReader) Close() error { return errors.Join(o.ReadCloser.Close(), o.content.Close()) }

// Explain implements the hook that package decode calls after reading. See explainReadError.
func (o *objectReader) Explain(ctx context.Context, err error) error {
	return explainReadError(ctx, o.content, err)
}

// explainReadError returns the error from c.check if the object changed while it was read, even if err is nil.
// Otherwise it returns err. Cancellations and outages are never replaced.
func explainReadError(ctx context.Context, c content, err error) error {
	var known *dataplane.Outage
	if ctx.Err() != nil || errors.As(err, &known) {
		return err
	}
	if changed := c.check(); changed != nil {
		return changed
	}
	return err
}
