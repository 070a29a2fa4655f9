package vector

import (
	"errors"
	"slices"
	"testing"
)

func TestPool_RunsEachShareOnce(t *testing.T) {
	p := NewPool(4)
	defer p.Close()
	counts, errs := make([]int, p.Threads()), []error{nil, nil, errors.New("third"), errors.New("fourth")}
	for phase := 1; phase <= 2000; phase++ {
		err := p.Run(func(k int) error {
			counts[k]++
			portable{}.Burn(phase % 50)
			return errs[k]
		})
		if want := slices.Repeat([]int{phase}, len(counts)); !errors.Is(err, errs[2]) || !slices.Equal(counts, want) {
			t.Fatalf("got the error %v and %v calls, want %v and %v", err, counts, errs[2], want)
		}
	}
}
