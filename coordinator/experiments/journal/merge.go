package journal

import (
	"context"
	"maps"
	"slices"
)

// segmentBytes is the maximum size of a merged segment. It is small because reading one key's series loads the entire
// series blob of every segment that holds a part of that series.
const segmentBytes = 8 << 20

// findMergeable returns the index of the oldest segment that should be merged with the next segment, or -1. The two
// must fit in one segment, and the older must be at most twice as large as the newer. A byte is therefore rewritten
// about once each time its segment doubles in size.
func findMergeable(segments []*segment) int {
	for k := 1; k < len(segments); k++ {
		if older, newer := segments[k-1].Bytes, segments[k].Bytes; older <= 2*newer && older+newer <= segmentBytes {
			return k - 1
		}
	}
	return -1
}

func (x *index) scrub(ctx context.Context) error {
	x.sealing.Lock()
	defer x.sealing.Unlock()
	for range 2 { // twice: after an earlier failure, the first call only retries x.frozen, and the second writes x.tail
		if err := x.sealTail(ctx); err != nil {
			return err
		}
	}
	dirty := make([]bool, len(x.segments))
	newest := map[string]rowKind{}
	for k, s := range slices.Backward(x.segments) {
		for key, at := range s.places {
			kind, superseded := newest[key]
			if !superseded {
				kind = at.kind
				newest[key] = at.kind
			}
			dirty[k] = dirty[k] || kind == isDeletion || (superseded && (at.namesBlobs || at.kind == isDeletion))
		}
	}
	for k := range dirty { // oldest first, so that a deleted key's data is gone before its deletion marker is dropped
		if !dirty[k] {
			continue
		}
		if err := x.rewrite(ctx, k, k+1); err != nil {
			return err
		}
	}
	return nil
}

// rewrite replaces segments[from:to] with one segment, dropping the data that later segments have made obsolete. The
// caller must hold x.sealing.
func (x *index) rewrite(ctx context.Context, from, to int) error {
	merged := map[string]row{}
	for _, s := range x.segments[from:to] {
		rows, err := x.readWhole(ctx, s)
		if err != nil {
			return err
		}
		for _, r := range rows {
			if r.kind != isDeletion {
				r.series = slices.Concat(merged[r.key].series, r.series) // Zstandard frames can be concatenated
			}
			merged[r.key] = r
		}
	}
	var rows []row
	for _, key := range slices.Sorted(maps.Keys(merged)) {
		r := merged[key]
		switch later, superseded := newestKind(x.segments[to:], key); {
		case superseded && later != isDeletion && len(r.series) > 0:
			rows = append(rows, row{key: key, kind: hasSeries, series: r.series})
		case superseded:
		case r.kind != isDeletion:
			rows = append(rows, r)
		default:
			if _, hides := newestKind(x.segments[:from], key); hides {
				rows = append(rows, r)
			}
		}
	}
	s, err := x.commitSegment(ctx, x.segments[from].First, x.segments[to-1].Last, rows)
	if err != nil {
		return err
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.segments = slices.Replace(slices.Clone(x.segments), from, to, s)
	return nil
}

// newestKind returns the kind of the newest row for a key in segments.
func newestKind(segments []*segment, key string) (kind rowKind, found bool) {
	for _, s := range slices.Backward(segments) {
		if at, ok := s.places[key]; ok {
			return at.kind, true
		}
	}
	return 0, false
}
