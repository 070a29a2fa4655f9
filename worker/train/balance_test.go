package train

import (
	"context"
	"math"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/dkt"
	"cohort/kernels"
)

func TestRebalanceShares_FollowsTimingsButIgnoresNoise(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		shares []int
		times  []int64
		want   []int
	}{
		"noise":   {[]int{500, 500}, []int64{100, 115}, []int{500, 500}},
		"slow":    {[]int{500, 500}, []int64{100, 300}, []int{750, 250}},
		"settled": {[]int{750, 250}, []int64{100, 320}, []int{750, 250}},
		"again":   {[]int{750, 250}, []int64{100, 100}, []int{500, 500}},
		"unknown": {[]int{333, 333, 333}, []int64{100, 0, 900}, []int{333, 333, 333}},
		"frozen":  {[]int{500, 500}, []int64{1, math.MaxInt64}, []int{1000, 1}},
	} {
		if d := cmp.Diff(c.want, rebalanceShares(c.shares, c.times)); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}

// A member that takes three times as long for an answer soon gets a quarter of the sequences.
func TestBalancer_GivesSlowMemberFewerSequences(t *testing.T) {
	t.Parallel()
	seqs := make([]kernels.Sequence, 40)
	for k := range seqs {
		seqs[k].In = make([]int32, 10)
	}
	other := reducer(func(v []int64) { v[1] = 3 * v[0] })
	b := newBalancer(other, dkt.Member{Rank: 0, Size: 2}, time.Now)
	var parts [][]int
	for range balanceEvery + 1 {
		var err error
		if parts, err = b.partition(context.Background(), seqs); err != nil {
			t.Fatal(err)
		}
		own := make([]kernels.Sequence, 0, len(seqs))
		for _, k := range parts[0] {
			own = append(own, seqs[k])
		}
		b.recordTime(own, time.Duration(10*len(own))*time.Microsecond)
	}
	if len(parts[0]) != 30 || len(parts[1]) != 10 {
		t.Errorf("dealt %d and %d", len(parts[0]), len(parts[1]))
	}
}
