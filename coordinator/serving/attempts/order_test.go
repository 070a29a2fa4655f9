package attempts

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
)

func (c *cluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (x *countingIndex) seqOf(student, key string) (uint64, bool, error) {
	x.searches++
	return x.index.seqOf(student, key)
}

// sendAt records attempts of the student "ann" at the given offsets from may2026.
func (c *cluster) sendAt(offsets ...int64) *Recorded {
	c.t.Helper()
	var all []wire.Attempt
	for _, offset := range offsets {
		all = append(all, wire.Attempt{Student: "ann", ID: fmt.Sprint(offset), Skill: "s", Time: may2026 + offset})
	}
	r, err := c.send(false, all...)
	c.check(err)
	return r
}

// newLongHistory returns a cluster in which "ann" has 1,000 sealed answers, of which one was late.
func newLongHistory(t *testing.T) (*cluster, *countingIndex) {
	t.Helper()
	c := newChunkedCluster(t, 0)
	offsets := make([]int64, 1000)
	for k := range offsets {
		offsets[k] = int64(k)
	}
	offsets[len(offsets)-1] = -1
	c.sendAt(offsets...)
	c.check(c.Seal(t.Context()))
	counter := &countingIndex{index: c.index}
	c.index = counter
	return c, counter
}

func TestRecord_DoesNotSearchOrSortAgainAfterLateAnswer(t *testing.T) {
	c, counter := newLongHistory(t)
	r := c.sendAt(2000)
	_, err := r.Answers(r.End-3, r.End)
	c.check(err)
	if r.From != 1000 || counter.read > 0 || counter.searches > 0 {
		t.Errorf("got place %d after reading %d entries and %d searches, want 1000 after none", r.From, counter.read, counter.searches)
	}
	if retry := c.sendAt(5); len(retry.Fresh) > 0 {
		t.Error("the retry of a sealed attempt was recorded again")
	}
}

func TestHistoryOf_DecodesColdHistoryOnce(t *testing.T) {
	c, counter := newLongHistory(t)
	c.selections = newSelectionCache(0)
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a collection may free the decoded entries
	r, err := c.HistoryOf(t.Context(), nil, "ann")
	c.check(err)
	_, err = r.Joinable(0)
	c.check(err)
	_, err = r.Answers(0, r.End)
	c.check(err)
	if counter.read > r.End {
		t.Errorf("decoded %d entries, want at most %d", counter.read, r.End)
	}
}

func TestHistory_SharesSelectionOfNewerRequest(t *testing.T) {
	c, counter := newLongHistory(t)
	older := c.State.Read()
	c.sendAt(-2)
	counter.read = 0
	h, err := c.historyOf(t.Context(), older, nil, "ann")
	c.check(err)
	if counter.read > 0 {
		t.Errorf("read %d entries, want none", counter.read)
	}
	r, err := h.whole()
	c.check(err)
	if r.End != 1000 || r.Disorder != 1000 {
		t.Errorf("got %d answers and disorder %d, want 1000 for both", r.End, r.Disorder)
	}
}

// Two courses alternate at random. Corrections may move an answer to another time.
func TestAnswers_EqualSortedLogForAnyRangeAndCache(t *testing.T) {
	draw := rand.New(rand.NewPCG(seedtest.Seed(t), 1))
	c := newChunkedCluster(t, 0)
	own := scopeWith("algebra", "algebra", false, "s")
	other := scopeWith("french", "french", false, "s")
	var arrived []Answer
	var wantThrough [][]Answer // by Seq-1
	for k := range 400 {
		a := wire.Attempt{Student: "ann", ID: fmt.Sprint(k), Skill: "s", Time: may2026 + int64(k/2)}
		if draw.IntN(30) == 0 {
			a.Time -= draw.Int64N(200)
		}
		scope := own
		switch choice := draw.IntN(30); {
		case choice < 6:
			scope = other
		case choice == 6 && len(arrived) > 0:
			corrected := &arrived[draw.IntN(len(arrived))]
			a.ID = corrected.ID
			a.Correct = !corrected.Correct
			*corrected = answerOf(&a)
		default:
			arrived = append(arrived, answerOf(&a))
		}
		_, err := c.Correct(t.Context(), scope, "ann", a)
		c.check(err)
		byTime := func(a, b Answer) int { return cmp.Compare(a.Time, b.Time) }
		wantThrough = append(wantThrough, slices.SortedStableFunc(slices.Values(arrived), byTime))
		switch draw.IntN(40) {
		case 0:
			c.check(c.Seal(t.Context()))
		case 1:
			c.selections = newSelectionCache(0)
		}
		for _, seq := range []int{k + 1, 1 + draw.IntN(k+1)} {
			r, err := c.HistoryThrough(t.Context(), own, "ann", uint64(seq))
			c.check(err)
			from := draw.Uint64N(r.End + 1)
			got, err := r.Answers(from, r.End)
			c.check(err)
			if want := wantThrough[seq-1][from:]; !slices.Equal(got, want) {
				t.Fatalf("through %d of %d, from place %d: got %+v, want %+v", seq, k+1, from, got, want)
			}
		}
	}
}

func TestSearchFromEnd_FindsEveryIndexAndRecentOnesQuickly(t *testing.T) {
	t.Parallel()
	for n := range 70 {
		for want := range n + 1 {
			probes := 0
			got := searchFromEnd(n, func(k int) bool {
				probes++
				if k < 0 || k >= n {
					t.Fatalf("probed %d of %d", k, n)
				}
				return k >= want
			})
			if got != want || probes > 1+2*(n-want) {
				t.Errorf("n = %d: got %d after %d probes, want %d", n, got, probes, want)
			}
		}
	}
}
