package checkpoint_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/bits"
	"math/rand/v2"
	"testing"

	"cohort/dataplane/lake"
	"cohort/dkt/checkpoint"
)

// meteredBlobs counts the bytes that are written.
type meteredBlobs struct {
	lake.Blobs
	written int64
}

func (m *meteredBlobs) Put(ctx context.Context, r io.Reader) (string, int64, error) {
	hash, size, err := m.Blobs.Put(ctx, r)
	m.written += size
	return hash, size, err
}

func writeStack(tb testing.TB, b lake.Blobs, s *checkpoint.LearnedStack) (hash string, bases []string) {
	tb.Helper()
	hash, bases, err := s.Write(tb.Context(), b)
	if err != nil {
		tb.Fatal(err)
	}
	return hash, bases
}

// answerItems generates random answers to items from a catalogue of the given size, and adds each answer to all the
// given sums.
func answerItems(draw *rand.Rand, answers, catalogue int, to ...checkpoint.LearnedSums) {
	for range answers {
		item, p, right := fmt.Sprint("item ", draw.IntN(catalogue)), draw.Float32(), draw.IntN(2) == 0
		for _, sums := range to {
			sums.Add(item, p, right)
		}
	}
}

func TestLearnedStack_LayersAddUpToTotalAfterEveryWrite(t *testing.T) {
	t.Parallel()
	const catalogue = 500
	b, draw, whole := lake.NewMemory(), rand.New(rand.NewPCG(1, 2)), checkpoint.LearnedSums{}
	reread, kept, deepest := checkpoint.NewLearnedStack(3), checkpoint.NewLearnedStack(3), 0
	for position := uint64(4); position < 80; position++ {
		added := checkpoint.LearnedSums{}
		answerItems(draw, draw.IntN(1<<draw.IntN(8)), catalogue, added, whole)
		reread.Add(position, added)
		kept.Add(position, added)
		hash, bases := writeStack(t, b, reread)
		deepest = max(deepest, len(bases)+1)
		got, err := checkpoint.ReadLearned(t.Context(), b, hash)
		if err != nil {
			t.Fatal(err)
		}
		text, _ := json.Marshal(got)
		if want, err := checkpoint.WriteLearned(t.Context(), b, 3, position, whole); err != nil || lake.Hash(text) != want {
			t.Fatalf("position %d: the layers differ from the whole sums (%v): %s", position, err, text)
		}
		if position%9 == 0 {
			if other, _ := writeStack(t, b, kept); other != hash {
				t.Fatalf("position %d: got hash %s if written rarely, want %s", position, other, hash)
			}
		}
		if reread, err = checkpoint.ReadLearnedStack(t.Context(), b, hash); err != nil {
			t.Fatal(err)
		}
	}
	if limit := bits.Len(catalogue) + 1; deepest < 3 || deepest > limit {
		t.Errorf("the stack had up to %d layers, want 3 to %d", deepest, limit)
	}
}

func TestLearnedStack_PreviousReleaseReadsAllSumsOrNone(t *testing.T) {
	t.Parallel()
	b, s := lake.NewMemory(), stackOf(10)
	s.Add(2, nil)
	for _, want := range []struct{ position, questions int }{{0, 0}, {2, 10}} {
		hash, _ := writeStack(t, b, s)
		text, err := lake.Read(t.Context(), b, hash)
		if err != nil {
			t.Fatal(err)
		}
		var got checkpoint.Learned
		if err := json.Unmarshal(text, &got); err != nil || got.Position != uint64(want.position) || len(got.Questions) != want.questions {
			t.Errorf("got %+v, %v; want %+v", got, err, want)
		}
		s.Flatten()
	}
}

// stackOf returns a stack with one answer to each item of a catalogue.
func stackOf(catalogue int) *checkpoint.LearnedStack {
	s, all := checkpoint.NewLearnedStack(0), checkpoint.LearnedSums{}
	for k := range catalogue {
		all.Add(fmt.Sprint("item ", k), 0.5, true)
	}
	s.Add(1, all)
	return s
}

// BenchmarkLearnedStack measures adding 100 answers to a stack and writing it. Use -benchtime=2000x to include a merge
// of all layers.
func BenchmarkLearnedStack(b *testing.B) {
	for _, catalogue := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint("items=", catalogue), func(b *testing.B) {
			blobs, s, draw := &meteredBlobs{Blobs: lake.NewMemory()}, stackOf(catalogue), rand.New(rand.NewPCG(1, 2))
			writeStack(b, blobs, s)
			whole, n := blobs.written, uint64(0)
			for ; b.Loop(); n++ {
				added := checkpoint.LearnedSums{}
				answerItems(draw, 100, catalogue, added)
				s.Add(n+2, added)
				writeStack(b, blobs, s)
			}
			b.ReportMetric(float64(blobs.written-whole)/float64(n), "written-B/op")
			b.ReportMetric(float64(whole), "whole-B")
		})
	}
}
