package journal

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service"
	"cohort/dataplane/support/lru"
	"cohort/dataplane/support/panics"
	"cohort/dataplane/support/zstdframe"
)

// Changes collects the changes that consecutive journal entries make to records, until they are written to a segment.
type Changes struct {
	first, last uint64 // sequence numbers of the entries
	began       time.Time
	byKey       map[string]*change
}

type change struct {
	record Record // nil if the record was deleted
	series []byte
}

func newChanges(after uint64) *Changes {
	return &Changes{first: after + 1, last: after, byKey: map[string]*change{}}
}

// Put sets a key's record, and appends to the key's series, which is an append-only byte string. A key that had a
// series must not be reused after it is deleted.
func (c *Changes) Put(key string, r Record, series []byte) {
	if c.byKey[key] == nil {
		c.byKey[key] = &change{}
	}
	c.byKey[key].record = r
	c.byKey[key].series = append(c.byKey[key].series, series...)
}

// Delete deletes a key's record and series.
func (c *Changes) Delete(key string) { c.byKey[key] = &change{} }

// cacheBytes is the size of the in-memory cache of series blobs.
const cacheBytes = 64 << 20

// index is the leader's in-memory view of a journal. While the index is valid, nothing else changes the journal.
type index struct {
	service.Core
	name     string
	ended    <-chan struct{} // closed when leadership is lost or the index may differ from the state
	end      context.CancelFunc
	replaced <-chan struct{} // closed when the state is restored from a snapshot
	queue    chan *submission
	appended chan struct{} // signals that entries were appended since the tail was last checked
	cache    *lru.Cache[string, []byte]

	sealing  sync.Mutex // held while segments are written; guards revision
	revision uint64

	mu       sync.RWMutex // guards the fields below; writers of x.segments and x.frozen must also hold x.sealing
	machine  Machine
	segments []*segment // never changed in place
	frozen   *Changes   // changes that are being written to a segment, or nil
	tail     *Changes   // changes made since x.frozen or the last segment
}

// loadIndex builds an index from the segments and the tail.
func loadIndex(ctx context.Context, core service.Core, name string, m Machine) (*index, error) {
	v := core.State.Read()
	j := v.Journal(name)
	x := &index{
		Core: core, name: name, replaced: v.Replaced(), queue: make(chan *submission), revision: j.Revision, machine: m,
		segments: make([]*segment, len(j.Segments)), tail: newChanges(j.Sealed), appended: make(chan struct{}, 1),
		cache: lru.New(core.ScaleCache(cacheBytes), func(_ string, blob []byte) int64 { return int64(len(blob)) }),
	}
	decoders, failed := errgroup.WithContext(ctx)
	decoders.SetLimit(runtime.GOMAXPROCS(0))
	seen := map[string]bool{}
	for k, stored := range slices.Backward(j.Segments) {
		rows, err := readRows(failed, core.Blobs, stored)
		if err != nil {
			decoders.Go(func() error { return err })
			break
		}
		x.segments[k] = newSegment(stored, rows)
		rows = slices.DeleteFunc(rows, func(r row) bool {
			superseded := seen[r.key]
			seen[r.key] = true
			return superseded || r.kind != hasRecord
		})
		decoders.Go(func() error { return panics.Catch(ctx, func() error { return x.loadRecords(rows) }) })
	}
	if err := decoders.Wait(); err != nil {
		return nil, err
	}
	if _, err := x.catchUp(v); err != nil {
		return nil, err
	}
	life, end := context.WithCancel(ctx)
	x.ended = life.Done()
	x.end = end
	return x, nil
}

func (x *index) loadRecords(rows []row) (err error) {
	records := make([]Record, len(rows))
	for k, r := range rows {
		if records[k], err = x.machine.Decode(r.key, r.record); err != nil {
			return fmt.Errorf("decode a record: %w", err)
		}
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, r := range records {
		x.machine.Load(r)
	}
	return nil
}

func (x *index) isValid() bool {
	select {
	case <-x.ended:
	case <-x.replaced:
	default:
		return true
	}
	return false
}

// run commits entries, and writes and merges segments, until the index becomes invalid.
func (x *index) run(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	var workers sync.WaitGroup
	for _, work := range []func(context.Context){x.commitQueued, x.sealRegularly} {
		workers.Go(func() {
			// A panic may leave the index half updated, so it is discarded and loaded again.
			if panics.Catch(ctx, func() error { work(ctx); return nil }) != nil {
				x.end()
			}
		})
	}
	select {
	case <-x.ended:
	case <-x.replaced:
	}
	x.end()
	cancel()
	workers.Wait()
}

// result is the outcome of applying an entry to the machine.
type result struct {
	value any
	err   error
}

// catchUp applies the entries in v that the machine has not applied yet. It returns their results by sequence number.
func (x *index) catchUp(v *state.View) (map[uint64]result, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	results := map[uint64]result{}
	for last := v.Journal(x.name).Last; x.tail.last < last; {
		e, ok := v.JournalEntry(x.name, x.tail.last+1)
		if !ok {
			return nil, fmt.Errorf("journal entry %d was already compacted into a blob by another leader", x.tail.last+1)
		}
		x.tail.last++
		if x.tail.last == x.tail.first {
			x.tail.began = x.Now()
		}
		value, err := x.machine.Apply(e.Data, x.tail)
		results[x.tail.last] = result{value, err}
	}
	return results, nil
}

// readSeries returns a key's series, concatenated from the segments and the tail.
func (x *index) readSeries(ctx context.Context, key string) (series []byte, err error) {
	var unsealed []byte
	x.mu.RLock()
	segments := x.segments
	for _, c := range []*Changes{x.frozen, x.tail} {
		if c != nil && c.byKey[key] != nil {
			unsealed = append(unsealed, c.byKey[key].series...)
		}
	}
	x.mu.RUnlock()
	for _, s := range segments {
		at := s.places[key]
		if at.length == 0 {
			continue
		}
		blob := x.cache.Get(s.Series)
		if blob == nil {
			if blob, err = x.readSeriesBlob(ctx, s.JournalSegment); err != nil {
				return nil, wrapSegmentError(s.JournalSegment, err)
			}
			if blob == nil {
				continue
			}
			x.cache.Put(s.Series, blob)
		}
		frames, err := at.cut(blob)
		if err == nil {
			series, err = zstdframe.Decompress(series, frames)
		}
		if err != nil {
			return nil, wrapSegmentError(s.JournalSegment, err)
		}
	}
	return append(series, unsealed...), nil
}
