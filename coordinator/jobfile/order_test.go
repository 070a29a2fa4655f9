package jobfile

import (
	"slices"
	"testing"
)

func TestStageOrder_PutsDependenciesFirstAndDetectsCycles(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		waits    [][]int
		order    []int
		circular int
	}{
		{nil, nil, -1},
		{[][]int{{1}, {}, {0, 1}}, []int{1, 0, 2}, -1},
		{[][]int{{0}}, nil, 0},
		{[][]int{{1}, {2}, {1}, {}}, []int{3}, 1}, // stage 0 depends on a cycle but is not in it
		{[][]int{{3}, {0}, {1}, {2}}, nil, 0},
	} {
		if order, circular := Order(c.waits); !slices.Equal(order, c.order) || circular != c.circular {
			t.Errorf("%v: order %v, circular %d, want %v, %d", c.waits, order, circular, c.order, c.circular)
		}
	}
}
