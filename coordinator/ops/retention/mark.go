package retention

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"cohort/coordinator/cluster/state"
	"cohort/dataplane/lake"
)

// hashLength is the length of a SHA-256 in hex.
const hashLength = 64

// hashFinder is a writer that finds every known hash in its input, even inside a longer run of hex digits.
type hashFinder struct {
	known func(hash string) bool
	found []string
	run   []byte // the latest consecutive hex digits, at most hashLength
}

func (f *hashFinder) Write(text []byte) (int, error) {
	for _, c := range text {
		if (c < '0' || c > '9') && (c < 'a' || c > 'f') {
			f.run = f.run[:0]
			continue
		}
		if len(f.run) == hashLength {
			copy(f.run, f.run[1:])
			f.run = f.run[:hashLength-1]
		}
		f.run = append(f.run, c)
		if len(f.run) == hashLength && f.known(string(f.run)) {
			f.found = append(f.found, string(f.run))
		}
	}
	return len(text), nil
}

// marker finds the blobs that a state needs.
type marker struct {
	blobs lake.Blobs
	known func(hash string) bool
	seen  map[string]reach
	queue []visit

	listing  map[string]bool // the blobs that list the files of journals
	outdated map[string]bool // blobs that only a record or a journal can keep; see findOutdated
}

// reach says which of a manifest's references are needed.
type reach int

const (
	// plans marks an extraction on which a later, incremental extraction is based. Only its plan and earlier plans are
	// needed, because they list the input for reproducing a model. The later extraction contains all events.
	plans reach = iota + 1
	all
)

type visit struct {
	hash  string
	reach reach
}

// Needed returns the blobs that the records of a state reference, directly or through manifests. It considers only
// hashes for which known returns true. It omits erased blobs, even though manifests still reference them. It returns an
// error if a blob cannot be read, because that blob's references are then unknown.
func Needed(ctx context.Context, v *state.View, blobs lake.Blobs, known func(hash string) bool) (map[string]bool, error) {
	// Each journal segment has a blob that lists its files, in the field Named. That list may have been stored after
	// the caller listed the store, and may refer to old blobs that otherwise look unused. Always treat the list as
	// known, so that those blobs are kept.
	held := known
	listing := map[string]bool{}
	for _, j := range v.Journals() {
		for _, s := range j.Segments {
			listing[s.Named] = true
		}
	}
	known = func(hash string) bool { return (held(hash) || (hash != "" && listing[hash])) && !v.IsErased(hash) }
	m := &marker{blobs: blobs, known: known, seen: map[string]reach{}, listing: listing}
	var err error
	if m.outdated, err = m.findOutdated(ctx, v); err != nil {
		return nil, err
	}
	for _, s := range v.AttemptSegments(0) {
		if known(s.Hash) {
			m.seen[s.Hash] = all // no need to read it, because a segment references no blobs
		}
	}
	records := &hashFinder{known: known}
	if err := v.WriteBlobReferrers(records); err != nil {
		return nil, err
	}
	m.add(all, records.found...)
	for len(m.queue) > 0 {
		next := m.queue[len(m.queue)-1]
		m.queue = m.queue[:len(m.queue)-1]
		if err := m.follow(ctx, next); err != nil {
			return nil, fmt.Errorf("cannot list the references of blob %s: %w", next.hash, err)
		}
	}
	needed := make(map[string]bool, len(m.seen))
	for hash := range m.seen {
		needed[hash] = true
	}
	return needed, nil
}

func (m *marker) add(r reach, hashes ...string) {
	for _, hash := range hashes {
		if m.known(hash) && m.seen[hash] < r {
			m.seen[hash] = r
			m.queue = append(m.queue, visit{hash, r})
		}
	}
}

// extraction has the fields by which plans and extraction manifests reference earlier extractions.
type extraction struct {
	Base string `json:"base"`
	Plan string `json:"plan"`
	Rows *int64 `json:"rows"` // nil unless the blob is an extraction manifest
}

// follow adds the blobs that a blob references.
func (m *marker) follow(ctx context.Context, v visit) error {
	text, err := readText(ctx, m.blobs, v.hash)
	if errors.Is(err, lake.ErrNotFound) || (err == nil && len(text) == 0) {
		return nil // a lost blob or a non-JSON blob has no references to follow
	}
	if err != nil {
		return err
	}
	var e extraction
	_ = json.Unmarshal(text, &e) // other manifests lack these fields
	m.add(plans, e.Base)
	if v.reach == plans && e.Rows != nil {
		m.add(all, e.Plan)
		return nil
	}
	f := &hashFinder{known: m.known}
	if _, err := f.Write(text); err != nil {
		return err
	}
	for _, hash := range f.found {
		if hash != e.Base && (!m.outdated[hash] || m.listing[v.hash]) {
			m.add(all, hash)
		}
	}
	return nil
}

// readText returns a blob's content if it looks like JSON, and nil otherwise. Only JSON blobs reference other blobs.
func readText(ctx context.Context, blobs lake.Blobs, hash string) ([]byte, error) {
	r, err := blobs.Get(ctx, hash)
	if err != nil {
		return nil, err
	}
	defer r.Close() //nolint:errcheck // read only
	b := bufio.NewReader(r)
	if first, err := b.Peek(1); errors.Is(err, io.EOF) || (err == nil && first[0] != '{' && first[0] != '[') {
		return nil, nil
	}
	return io.ReadAll(b)
}
