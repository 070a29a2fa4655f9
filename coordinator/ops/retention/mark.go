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

// hashFinder is a writer that finds each known hash in a text, whatever stands before and after it.
type hashFinder struct {
	known func(hash string) bool
	found []string
	run   []byte // the hex digits before the next byte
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
}

// reach says how much of what a manifest names is needed.
type reach int

const (
	// plans: of an extraction that a later one continues, only the plan and those before it, which
	// say what to read to reproduce a model. The later one has all events.
	plans reach = iota + 1
	all
)

type visit struct {
	hash  string
	reach reach
}

// Needed returns the blobs, of those known, that the records of a state name, and those that these
// name, but for erased ones: manifests go on to name them. It returns an error if one of them can't be read:
// then nobody can tell what it names.
func Needed(ctx context.Context, v *state.View, blobs lake.Blobs, known func(hash string) bool) (map[string]bool, error) {
	// A journal writes new manifests for old blobs without using these. One may be newer than the caller's list.
	held, listing := known, map[string]bool{}
	for _, j := range v.Journals() {
		for _, s := range j.Segments {
			listing[s.Named] = true
		}
	}
	known = func(hash string) bool { return (held(hash) || hash != "" && listing[hash]) && !v.IsErased(hash) }
	m := &marker{blobs: blobs, known: known, seen: map[string]reach{}}
	for _, s := range v.AttemptSegments(0) {
		if known(s.Hash) {
			m.seen[s.Hash] = all // without opening it: a segment names no blobs
		}
	}
	records := &hashFinder{known: known}
	if err := v.WriteNaming(records); err != nil {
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

// extraction has the fields of plans and manifests of extractions that name earlier ones.
type extraction struct {
	Base string `json:"base"`
	Plan string `json:"plan"`
	Rows *int64 `json:"rows"` // nil: it is no extraction
}

// follow adds the blobs that a blob names.
func (m *marker) follow(ctx context.Context, v visit) error {
	text, err := readText(ctx, m.blobs, v.hash)
	if errors.Is(err, lake.ErrNotFound) || err == nil && len(text) == 0 {
		return nil // a blob that a majority has lost names nothing, nor does one that is no JSON
	}
	if err != nil {
		return err
	}
	var e extraction
	_ = json.Unmarshal(text, &e) // any other manifest has no such fields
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
		if hash != e.Base {
			m.add(all, hash)
		}
	}
	return nil
}

// readText returns the content of a blob if it is JSON. All blobs that name others are.
func readText(ctx context.Context, blobs lake.Blobs, hash string) ([]byte, error) {
	r, err := blobs.Get(ctx, hash)
	if err != nil {
		return nil, err
	}
	defer r.Close() //nolint:errcheck // read only
	b := bufio.NewReader(r)
	if first, err := b.Peek(1); errors.Is(err, io.EOF) || err == nil && first[0] != '{' && first[0] != '[' {
		return nil, nil
	}
	return io.ReadAll(b)
}
