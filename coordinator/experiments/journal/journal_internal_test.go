package journal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"pgregory.net/rapid"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/poll"
)

// note is a record that references a blob named after its text.
type note struct{ key, text string }

func (n note) Encode() ([]byte, []string, error) {
	return []byte(n.text), []string{"blob-" + n.text}, nil
}

// notes is a Machine. The entry "KEY TEXT" stores a note, and also appends TEXT to the series if KEY begins with s. The
// entry "KEY" deletes a note. Apply returns the entry as its result.
type notes map[string]string

func (m notes) Apply(entry []byte, c *Changes) (any, error) {
	key, text, put := strings.Cut(string(entry), " ")
	switch {
	case put && key[0] == 's':
		m[key] = text
		c.Put(key, note{key, text}, []byte(text))
	case put:
		m[key] = text
		c.Put(key, note{key, text}, nil)
	case m[key] == "":
		return nil, errors.New("no " + key)
	default:
		delete(m, key)
		c.Delete(key)
	}
	return string(entry), nil
}

func (notes) Decode(key string, data []byte) (Record, error) { return note{key, string(data)}, nil }
func (m notes) Load(r Record)                                { m[r.(note).key] = r.(note).text }

// leader simulates the leader: it has a state, a blob store and a running journal, and can inject faults.
type leader struct {
	lake.Blobs
	*Journal[notes]
	t      rapid.TB
	ctx    context.Context //nolint:containedctx // the test's context
	state  *state.Store
	resign func()

	diskFull   atomic.Bool
	loseAnswer atomic.Uint32 // fault injection: the next command with this wire.Number is committed, but its proposal returns an error
	mu         sync.Mutex    // guards commands
	commands   []wire.Envelope
}

func newLeader(ctx context.Context, t rapid.TB) *leader {
	l := &leader{Blobs: lake.NewMemory(), t: t, ctx: ctx, state: state.New(), resign: func() {}}
	l.elect()
	return l
}

func (l *leader) Put(ctx context.Context, r io.Reader) (string, int64, error) {
	if l.diskFull.Load() {
		return "", 0, errors.New("the disk is full")
	}
	return l.Blobs.Put(ctx, r)
}

func (l *leader) propose(_ context.Context, env wire.Envelope) (wire.Outcome, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.commands = append(l.commands, env)
	out := l.state.Apply(uint64(len(l.commands)), env)
	if l.loseAnswer.CompareAndSwap(uint32(env.Number), 0) {
		return wire.Outcome{}, consensus.ErrUnknown
	}
	return out, nil
}

// elect replaces the leader with a new leader, which must load its index from scratch.
func (l *leader) elect() {
	l.resign()
	core := service.Core{State: l.state, Blobs: l, Log: slog.New(slog.DiscardHandler), Now: time.Now, Propose: l.propose}
	j := New(core, "notes", func() notes { return notes{} })
	ctx, cancel := context.WithCancel(l.ctx)
	var leading sync.WaitGroup
	leading.Go(func() { j.Lead(ctx) })
	l.Journal, l.resign = j, func() { cancel(); leading.Wait() }
}

func (l *leader) append(entry string) (any, error) {
	return l.Append(l.ctx, wire.JournalEntry{Data: []byte(entry)}, "")
}

// seal seals the tail even if sealing is not due.
func (l *leader) seal() error {
	x, err := l.awaitIndex(l.ctx)
	if err != nil {
		return err
	}
	x.sealing.Lock()
	defer x.sealing.Unlock()
	return x.sealTail(l.ctx)
}

func (l *leader) expect(records notes, series map[string]string) {
	l.t.Helper()
	if err := l.Read(l.ctx, func(m notes) error {
		if !maps.Equal(m, records) {
			return fmt.Errorf("it has %v, want %v", m, records)
		}
		return nil
	}); err != nil {
		l.t.Fatal(err)
	}
	for key, want := range series {
		if got, err := l.Series(l.ctx, key); err != nil || string(got) != want {
			l.t.Fatalf("the series of %s is %.100q, want %.100q: %v", key, got, want, err)
		}
	}
}

// expectScrubbed checks that the segments contain exactly the keys and blob references of the given records.
func (l *leader) expectScrubbed(records notes) {
	l.t.Helper()
	named := map[string]bool{}
	for _, s := range l.state.Read().Journal("notes").Segments {
		rows, err := readRows(l.ctx, l.Blobs, s)
		if err != nil {
			l.t.Fatal(err)
		}
		list, _ := lake.Read(l.ctx, l.Blobs, s.Named)
		for _, r := range rows {
			want := "blob-" + records[r.key]
			if records[r.key] == "" || len(r.blobs) > 0 && (r.blobs[0] != want || !strings.Contains(string(list), want)) {
				l.t.Fatalf("segment %d has %+v and names %s; the records are %v", s.First, r, list, records)
			}
			named[r.key] = named[r.key] || len(r.blobs) > 0
		}
	}
	if len(named) != len(records) || slices.Contains(slices.Collect(maps.Values(named)), false) {
		l.t.Fatalf("the blobs of %v are named; the records are %v", named, records)
	}
}

func TestJournal_KeepsRecordsAcrossSealsMergesAndFailures(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	rapid.Check(t, func(t *rapid.T) {
		l, records, series, deleted, count := newLeader(ctx, t), notes{}, map[string]string{}, map[string]int{}, 0
		defer func() { l.resign() }()
		drawKey := func(t *rapid.T) (name, key string) {
			if name = rapid.SampledFrom([]string{"a", "b", "s", "ss"}).Draw(t, "key"); name[0] == 's' {
				return name, fmt.Sprint(name, deleted[name]) // a key with a series must not be reused
			}
			return name, name
		}
		put := func(t *rapid.T) {
			_, key := drawKey(t)
			count++
			text := fmt.Sprint(count, strings.Repeat("x", rapid.SampledFrom([]int{1, 10, 300}).Draw(t, "length")))
			lost := rapid.IntRange(0, 9).Draw(t, "lost") == 0
			if lost {
				l.loseAnswer.Store(uint32(wire.CmdAppendJournal))
			}
			if got, err := l.append(key + " " + text); (err != nil) != lost || !lost && got != key+" "+text {
				t.Fatalf("%v, %v", got, err)
			}
			if records[key] = text; key[0] == 's' {
				series[key] += text
			}
		}
		t.Repeat(map[string]func(*rapid.T){
			"put":       put,
			"put, seal": func(t *rapid.T) { put(t); _ = l.seal() },
			"delete": func(t *rapid.T) {
				name, key := drawKey(t)
				if _, err := l.append(key); (err == nil) != (records[key] != "") {
					t.Fatalf("deleting %s: %v", key, err)
				}
				deleted[name]++
				delete(records, key)
				delete(series, key)
			},
			"elect": func(*rapid.T) { l.elect() },
			"seal on a full disk": func(*rapid.T) {
				x, _ := l.awaitIndex(ctx)
				x.sealing.Lock()
				defer x.sealing.Unlock()
				l.diskFull.Store(true)
				_ = x.sealTail(ctx)
				l.diskFull.Store(false)
			},
			"seal, and lose the answer": func(*rapid.T) {
				x, _ := l.awaitIndex(ctx)
				x.sealing.Lock()
				defer x.sealing.Unlock()
				l.loseAnswer.Store(uint32(wire.CmdSealJournal))
				_ = x.sealTail(ctx)
				l.loseAnswer.Store(0)
			},
			"scrub": func(t *rapid.T) {
				if err := l.Scrub(ctx); err != nil {
					t.Fatal(err)
				}
				l.expectScrubbed(records)
			},
			"": func(*rapid.T) { l.expect(records, series) },
		})
	})
}

func TestAppend_ReturnsEachWritersResultDuringSealAndMerge(t *testing.T) {
	t.Parallel()
	l := newLeader(t.Context(), t)
	defer func() { l.resign() }()
	const writers, each = 16, 5 * tailLength / 16
	records, series := notes{}, map[string]string{}
	var writing sync.WaitGroup
	for w := range writers {
		key := fmt.Sprint("s", w)
		for k := range each {
			records[key], series[key] = fmt.Sprint(k), series[key]+fmt.Sprint(k)
		}
		writing.Go(func() {
			for k := range each {
				entry, what := fmt.Sprint(key, " ", k), map[int]string{7: key}[k]
				if got, err := l.Append(access.With(t.Context(), access.Identity{Name: key}), wire.JournalEntry{Data: []byte(entry)}, what); got != entry || err != nil {
					t.Errorf("%s gives %v, %v", entry, got, err)
				}
			}
		})
	}
	writing.Wait()
	poll.Until(t, "the tail is short and the segments few", func() bool {
		j := l.state.Read().Journal("notes")
		return j.Last-j.Sealed < tailLength && len(j.Segments) <= 3
	})
	l.expect(records, series)
	l.elect()
	l.expect(records, series)
	l.resign()
	recorded := slices.DeleteFunc(l.commands, func(c wire.Envelope) bool {
		return c.Number != wire.CmdEditJournal || !strings.HasSuffix(string(c.Body), `"what":"`+c.Actor+`"}`)
	})
	if len(recorded) != writers {
		t.Errorf("%d commands are recorded under their senders' names", len(recorded))
	}
}

func TestAppend_FailsIfFullTailCannotBeSealed(t *testing.T) {
	t.Parallel()
	l := newLeader(t.Context(), t)
	defer func() { l.resign() }()
	l.diskFull.Store(true)
	env, _ := state.Envelope(wire.CmdAppendJournal, wire.AppendJournal{Journal: "notes", Entries: []wire.JournalEntry{{Data: make([]byte, maxTailBytes)}}}, "", "")
	_, _ = l.propose(t.Context(), env)
	if _, err := l.append("a b"); service.APIError(err).Code != wire.CodeTooMany {
		t.Errorf("with a full tail: %v", err)
	}
	l.diskFull.Store(false)
	if err := l.Scrub(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := l.append("a b"); err != nil {
		t.Error(err)
	}
}

func TestJournal_ReloadsAfterRestoreAndFailsOnLostSegment(t *testing.T) {
	t.Parallel()
	l := newLeader(t.Context(), t)
	defer func() { l.resign() }()
	var snapshot strings.Builder
	_, err := l.append("s 1")
	err = errors.Join(err, l.seal())
	_, failed := l.state.Read().WriteTo(&snapshot)
	_, refused := l.append("s 2")
	if err := errors.Join(err, failed, refused, l.state.Restore(strings.NewReader(snapshot.String()))); err != nil {
		t.Fatal(err)
	}
	l.expect(notes{"s": "1"}, map[string]string{"s": "1"})
	l.resign()
	l.Blobs = lake.NewMemory()
	l.elect()
	if _, err := l.append("s 3"); err == nil || service.APIError(err).Code != wire.CodeInternal || !strings.Contains(err.Error(), "segment from 1 to 1") {
		t.Errorf("without its blobs: %v", err)
	}
}

// The encoding of rows is a stored format, so it must not change.
func TestRowEncoding_IsStable(t *testing.T) {
	t.Parallel()
	rows := []row{{key: "a", kind: hasRecord, record: []byte("{}"), blobs: []string{"x", "y"}, length: 300}, {key: "b", kind: isDeletion}}
	if got := string(encodeRows(rows)); got != "cohort journal 1\nr\xac\x02\x01a\x02{}\x03x yd\x00\x01b\x00\x00" {
		t.Errorf("%q", got)
	}
}

func FuzzDecodeRows(f *testing.F) {
	f.Add(encodeRows([]row{{key: "a", kind: hasRecord, record: []byte("{}"), blobs: []string{"x", "y"}, length: 300}, {key: "b", kind: isDeletion}}))
	f.Add([]byte(recordsHeader + "s\x01\x7fa"))
	f.Fuzz(func(t *testing.T, data []byte) {
		rows, err := decodeRows(data)
		if err != nil {
			return
		}
		if again, err := decodeRows(encodeRows(rows)); err != nil || fmt.Sprint(again) != fmt.Sprint(rows) {
			t.Errorf("%v is read again as %v, %v", rows, again, err)
		}
	})
}
