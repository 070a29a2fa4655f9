// Package traintest provides fixtures for training and evaluation tests: simulated students, the
// settings of a small job, and in-process members of a training round.
package traintest

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dataplane/packed"
	"cohort/worker/collective"
)

// Blobs is a blob store in memory.
type Blobs struct {
	mu      sync.Mutex
	Content map[string][]byte // blobs by hash; a test may corrupt them while the store is idle
}

// Put implements lake.Blobs.
func (m *Blobs) Put(_ context.Context, r io.Reader) (string, int64, error) {
	b, err := io.ReadAll(r)
	if err != nil {
		return "", 0, err
	}
	sum := sha256.Sum256(b)
	hash := hex.EncodeToString(sum[:])
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.Content == nil {
		m.Content = map[string][]byte{}
	}
	m.Content[hash] = b
	return hash, int64(len(b)), nil
}

// Get implements lake.Blobs.
func (m *Blobs) Get(_ context.Context, hash string) (io.ReadCloser, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	b, ok := m.Content[hash]
	if !ok {
		return nil, lake.ErrNotFound
	}
	return io.NopCloser(bytes.NewReader(b)), nil
}

// Has implements lake.Blobs.
func (m *Blobs) Has(_ context.Context, hash string) (bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, ok := m.Content[hash]
	return ok, nil
}

// Students are the histories of simulated students. Each student has an ability; skills with odd
// numbers are easier.
type Students struct {
	Skills    int
	List      []dataplane.History
	Inputs    *dataplane.Inputs
	Backwards bool // the skills are named in reverse order
	Strange   bool // the skills have names that no model knows
	Items     []string
}

// itemCount is the number of distinct items that WithItems uses. Item 0 has no name.
const itemCount = 40

// WithItems gives each answer an item, so that some items are frequent and others are rare. It also stores the item
// names in b.
func (s *Students) WithItems(t testing.TB, b *Blobs) *Students {
	t.Helper()
	s.Items = make([]string, itemCount)
	for k := 1; k < itemCount; k++ {
		s.Items[k] = fmt.Sprint("item", k)
	}
	text, err := json.Marshal(s.Items)
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := b.Put(t.Context(), bytes.NewReader(text)); err != nil {
		t.Fatal(err)
	}
	for k := range s.List {
		h := &s.List[k]
		for row, skill := range h.Skill {
			variant := int32(k * row % 7) // 0 is the most frequent
			h.Item = append(h.Item, (8*skill+variant)%itemCount)
		}
	}
	return s
}

// WithUnnamedItems gives each answer the empty item, as in the shards of a log that names only skills.
func (s *Students) WithUnnamedItems(t testing.TB, b *Blobs) *Students {
	t.Helper()
	s.Items = []string{""}
	if _, _, err := b.Put(t.Context(), bytes.NewReader([]byte(`[""]`))); err != nil {
		t.Fatal(err)
	}
	for k := range s.List {
		s.List[k].Item = make([]int32, len(s.List[k].Skill))
	}
	return s
}

// WithInputs gives the answers difficulty levels and response-time bins. The levels are weakly related to the outcomes.
func (s *Students) WithInputs() *Students {
	s.Inputs = &dataplane.Inputs{Names: []string{"difficulty", "elapsed"}, Levels: []float64{0, 1}, Paces: []int32{1000}}
	for k := range s.List {
		h := &s.List[k]
		for t, right := range h.Correct {
			h.Level = append(h.Level, uint8((k+t+int(right))%3))
			h.Pace = append(h.Pace, uint8((7*k+t)%3))
		}
	}
	return s
}

// NewStudents returns the given number of simulated students. The result is deterministic.
func NewStudents(students int) *Students {
	const skills = 5
	r := rand.New(rand.NewPCG(1, 2))
	s := &Students{Skills: skills}
	for k := range students {
		h := dataplane.History{Student: fmt.Sprintf("%032x", k)}
		ability := r.Float64()
		answers := 3 + r.IntN(30)
		for range answers {
			skill := r.IntN(skills)
			right := uint8(0)
			// P(correct) is 0.2 to 0.7 depending on the ability, plus 0.2 for an odd-numbered skill.
			if r.Float64() < 0.2+0.5*ability+0.2*float64(skill%2) {
				right = 1
			}
			h.Skill = append(h.Skill, int32(skill))
			h.Correct = append(h.Correct, right)
		}
		s.List = append(s.List, h)
	}
	return s
}

// Histories implements task.Shards.
func (s *Students) Histories(context.Context, string) (*lake.ShardSet, *packed.Histories, error) {
	if s == nil {
		return nil, nil, errors.New("the test provides no shards")
	}
	set := &lake.ShardSet{Inputs: s.Inputs}
	if s.Items != nil {
		text, err := json.Marshal(s.Items)
		if err != nil {
			return nil, nil, err
		}
		set.Items = lake.Hash(text)
	}
	for k := range s.Skills {
		set.Skills = append(set.Skills, fmt.Sprint("skill", k))
		if s.Strange {
			set.Skills[k] = "strange " + set.Skills[k]
		}
	}
	if s.Backwards {
		slices.Reverse(set.Skills)
	}
	return set, Pack(s.List...), nil
}

// Pack packs histories and sorts them by student. It panics if a history's columns differ in length.
func Pack(histories ...dataplane.History) *packed.Histories {
	all, err := packed.Pack(histories)
	if err != nil {
		panic(err)
	}
	return all.Sorted()
}

// Settings returns the settings of a small job.
func Settings() wire.TrainSettings {
	return wire.TrainSettings{
		Window: 20, Split: wire.Split{Test: 0.2, Valid: 0.2, Seed: 1},
		Model: jobfile.ModelSpec{Cell: "lstm", Embed: 8, Hidden: 8, Layers: 1, Dropout: 0.1},
		Train: jobfile.TrainSpec{
			Workers: jobfile.UpTo(1), Batch: 16, Accumulate: 1, Epochs: 3, Optimizer: "adam", LR: 0.01, Schedule: "constant",
			Seed: 42, Precision: "fp32", Kernels: "auto",
		},
	}
}

// ReKT returns the settings of a small job for a model of kind rekt.
func ReKT() wire.TrainSettings {
	s := Settings()
	s.Model = jobfile.ModelSpec{Kind: jobfile.ReKT, Hidden: 32, Dropout: 0.3}
	return s
}

// Members holds the network hubs of a round's members, which all run in this process.
type Members struct {
	Hubs  []*collective.Hub
	Round wire.Round
}

// NewMembers starts n hubs that listen until the test ends.
func NewMembers(t testing.TB, n int) *Members {
	t.Helper()
	m := &Members{Round: wire.Round{Job: "job", Stage: "train", Number: 7}}
	for k := range n {
		l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		m.Hubs = append(m.Hubs, collective.NewHub(l, 0, slog.New(slog.DiscardHandler)))
		m.Round.Members = append(m.Round.Members, wire.Member{Task: fmt.Sprint("job/train/", k), Addr: l.Addr().String()})
	}
	t.Cleanup(func() {
		for _, h := range m.Hubs {
			if err := h.Close(); err != nil {
				t.Error(err)
			}
		}
	})
	return m
}

// Assignment returns the assignment for the member with the given rank, in a train stage with the given settings.
// The cluster and the stage have the newest feature level.
func (m *Members) Assignment(t testing.TB, rank int, settings any) wire.Assignment {
	t.Helper()
	text, err := json.Marshal(settings)
	if err != nil {
		t.Fatal(err)
	}
	a := wire.Assignment{
		Task: wire.Task{ID: m.Round.Members[rank].Task, Granted: wire.Resources{Cores: 1}},
		Stage: wire.Stage{
			Job:      "job",
			Name:     "train",
			Run:      jobfile.Gang,
			Settings: text,
			Inputs:   map[string]string{"shards": "x"},
		},
		Round: &m.Round,
	}
	SetKind(&a, stagekind.Train)
	return a
}

// SetKind changes the kind of an assignment's stage, and selects the newest feature level and stage version.
func SetKind(a *wire.Assignment, kind stagekind.Kind) {
	a.Stage.Kind = kind
	SetLevel(a, featurelevel.Newest)
}

// SetLevel gives an assignment a feature level, and the stage version of that level.
func SetLevel(a *wire.Assignment, level int) {
	a.Level = level
	a.Stage.Code = stagekind.VersionAt(a.Stage.Kind, level)
}

// Dial implements collective.Dial.
func Dial(ctx context.Context, addr string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", addr)
}
