package erasure

import (
	"context"
	"errors"
	"slices"

	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/phrase"
	"cohort/dataplane/quality"
	"cohort/dataplane/source/files"
)

// blobRedactor stores copies of blobs in which erased students' IDs are redacted from file names.
type blobRedactor struct {
	blobs      lake.Blobs
	names      *mask.Redactor
	isErased   func(hash string) bool
	successors map[string]string   // maps each blob that was read to its replacement; the same hash if unchanged
	holding    map[string]bool     // blobs that directly contain a student's ID
	links      map[string][]string // the plans, rejects and earlier extractions that a manifest refers to
}

// rewrite stores the redacted copy of a blob and returns its hash, or returns hash if nothing changes.
type rewrite func(ctx context.Context, hash string) (successor string, err error)

// successor calls f to redact a blob, and returns the hash of the result, which it caches. It returns hash unchanged if
// the blob no longer exists.
func (b *blobRedactor) successor(ctx context.Context, hash string, f rewrite) (string, error) {
	if successor, ok := b.successors[hash]; ok {
		return successor, nil
	}
	if !lake.ValidHash(hash) || b.isErased(hash) {
		return hash, nil
	}
	successor, err := f(ctx, hash)
	if isGone(err) {
		successor = hash
		err = nil
	}
	b.successors[hash] = successor
	return successor, err
}

// editExtraction redacts a manifest, and makes it refer to redacted blobs. It reports whether the manifest has changed.
func (b *blobRedactor) editExtraction(ctx context.Context, hash string, e *lake.Extraction) (changed bool, err error) {
	old := *e
	b.links[hash] = append([]string{e.Plan, e.Base}, e.Rejects...)
	b.holding[hash] = lake.RedactExtraction(b.names, e)
	if e.Base, err = b.successor(ctx, e.Base, b.rewriteBase); err != nil {
		return false, err
	}
	if e.Plan, err = b.successor(ctx, e.Plan, b.rewritePlan); err != nil {
		return false, err
	}
	e.Rejects = slices.Clone(e.Rejects)
	for k, rejects := range e.Rejects {
		if e.Rejects[k], err = b.successor(ctx, rejects, b.rewriteRejects); err != nil {
			return false, err
		}
	}
	return b.holding[hash] || e.Base != old.Base || e.Plan != old.Plan || !slices.Equal(e.Rejects, old.Rejects), nil
}

// rewriteBase redacts an extraction on which a later, incremental extraction is based. It leaves the extraction's
// dataset unchanged, because that dataset is no longer needed.
func (b *blobRedactor) rewriteBase(ctx context.Context, hash string) (string, error) {
	e, err := lake.ReadExtraction(ctx, b.blobs, hash)
	if err != nil {
		return "", err
	}
	if changed, err := b.editExtraction(ctx, hash, e); err != nil || !changed {
		return hash, err
	}
	return lake.WriteExtraction(ctx, b.blobs, e)
}

func (b *blobRedactor) rewritePlan(ctx context.Context, hash string) (string, error) {
	p, err := lake.ReadPlan(ctx, b.blobs, hash)
	if err != nil {
		return "", err
	}
	base := p.Base
	b.links[hash] = []string{base}
	if p.Base, err = b.successor(ctx, base, b.rewriteBase); err != nil {
		return "", err
	}
	if p.Source, b.holding[hash], err = files.RedactPlan(b.names, p.Source); err != nil || (!b.holding[hash] && p.Base == base) {
		return hash, err
	}
	return lake.WritePlan(ctx, b.blobs, p)
}

func (b *blobRedactor) rewriteRejects(ctx context.Context, hash string) (string, error) {
	var all []lake.Reject
	err := lake.ReadRejects(ctx, b.blobs, hash, func(r lake.Reject) error {
		// Do not redact the locations of quarantined events. The validate stage writes them unredacted, so a rerun
		// could recreate the very blob that was erased.
		if at := b.names.Place(r.At); at != r.At && !phrase.IsEventLocation(r.At) {
			r.At = at
			b.holding[hash] = true
		}
		all = append(all, r)
		return nil
	})
	if err != nil || !b.holding[hash] {
		return hash, err
	}
	return lake.WriteRejects(ctx, b.blobs, all)
}

func (b *blobRedactor) rewriteReport(ctx context.Context, hash string) (string, error) {
	text, err := lake.Read(ctx, b.blobs, hash)
	if err != nil {
		return "", err
	}
	report, err := quality.DecodeReport(text)
	if err != nil { // the report may have another release's format, so redact it as plain text
		return b.rewriteText(ctx, hash)
	}
	skipped := lake.RedactSkipped(b.names, report.Rows.Skipped)
	if slices.Equal(skipped, report.Rows.Skipped) {
		return hash, nil
	}
	report.Rows.Skipped = skipped
	b.holding[hash] = true
	if text, err = report.Encode(); err != nil {
		return "", err
	}
	return lake.Write(ctx, b.blobs, text)
}

func (b *blobRedactor) rewriteText(ctx context.Context, hash string) (string, error) {
	text, err := lake.Read(ctx, b.blobs, hash)
	if err != nil {
		return "", err
	}
	redacted := b.names.Text(string(text))
	if redacted == string(text) {
		return hash, nil
	}
	b.holding[hash] = true
	return lake.Write(ctx, b.blobs, []byte(redacted))
}

// noteExtraction records whether an extraction contains a student's ID, without writing a successor.
func (b *blobRedactor) noteExtraction(ctx context.Context, hash string) error {
	if !lake.ValidHash(hash) || b.isErased(hash) {
		return nil
	}
	e, err := lake.ReadExtraction(ctx, b.blobs, hash)
	if isGone(err) {
		return nil
	}
	if err == nil {
		b.holding[hash] = lake.RedactExtraction(b.names, e)
	}
	return err
}

// addReachable adds a blob to set, along with all blobs that it references directly or indirectly.
func (b *blobRedactor) addReachable(hash string, set map[string]bool) {
	if !set[hash] {
		set[hash] = true
		for _, linked := range b.links[hash] {
			b.addReachable(linked, set)
		}
	}
}

// isGone reports whether an error means that a blob no longer exists, so that it has nothing to redact.
func isGone(err error) bool {
	return errors.Is(err, lake.ErrNotFound) || errors.Is(err, lake.ErrWrittenOff)
}
