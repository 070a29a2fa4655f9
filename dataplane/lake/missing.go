package lake

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"

	"cohort/dataplane/storage/badblock"
)

// parts holds the fields in which the manifests of datasets, shard sets and feature sets refer to other blobs.
type parts struct {
	Parts  []struct{ Hash string } `json:"parts"`
	Shards []struct{ Hash string } `json:"shards"`
	Tables []parts                 `json:"tables"`
}

// hashes returns the hashes of all blobs that the manifest names.
func (p parts) hashes() (all []string) {
	for _, part := range append(p.Parts, p.Shards...) {
		if part.Hash != "" {
			all = append(all, part.Hash)
		}
	}
	for _, t := range p.Tables {
		all = append(all, t.hashes()...)
	}
	return all
}

// CountMissing checks a blob and, if it is a manifest, the blobs that it refers to. It returns the number of blobs that
// are missing or corrupt. The referenced blobs are checked only for existence.
func CountMissing(ctx context.Context, b Blobs, hash string) (n int, err error) {
	text, err := readManifest(ctx, b, hash)
	if errors.Is(err, ErrNotFound) || errors.Is(err, ErrCorrupt) {
		return 1, nil
	}
	if err != nil {
		return 0, err
	}
	var p parts
	_ = json.Unmarshal(text, &p) // a blob that is not a manifest has no parts
	for _, part := range p.hashes() {
		has, err := b.Has(ctx, part)
		if err != nil && !badblock.Is(err) {
			return n, err
		}
		if !has {
			n++
		}
	}
	return n, nil
}

// readManifest returns a blob's content if it starts with "{". For any other blob, it verifies the hash and returns
// only the first byte.
func readManifest(ctx context.Context, b Blobs, hash string) ([]byte, error) {
	r, err := b.Get(ctx, hash)
	if err != nil {
		return nil, err
	}
	defer r.Close() //nolint:errcheck // read only
	var text bytes.Buffer
	if _, err := io.CopyN(&text, r, 1); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	to := io.Writer(&text)
	if text.String() != "{" {
		to = io.Discard
	}
	_, err = io.Copy(to, r)
	return text.Bytes(), err
}
