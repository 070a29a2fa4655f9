package jobfile

import "slices"

// Order sorts stages topologically. Stages are identified by index, and waits[k] lists the dependencies of stage k.
// Stages without dependencies come first. If there is a cycle, order omits the stages that are in the cycle or depend
// on it, and circular is the lowest index in one cycle. Otherwise circular is −1.
func Order(waits [][]int) (order []int, circular int) {
	open := make([]int, len(waits))
	next := make([][]int, len(waits))
	for k, before := range waits {
		open[k] = len(before)
		for _, b := range before {
			next[b] = append(next[b], k)
		}
	}
	for k, n := range open {
		if n == 0 {
			order = append(order, k)
		}
	}
	for at := 0; at < len(order); at++ {
		for _, n := range next[order[at]] {
			open[n]--
			if open[n] == 0 {
				order = append(order, n)
			}
		}
	}
	left := slices.IndexFunc(open, func(n int) bool { return n > 0 })
	if left < 0 {
		return order, -1
	}
	return order, firstOfCycle(waits, open, left)
}

// firstOfCycle starts at the given stage and follows unresolved dependencies until it has gone round a cycle. It
// returns the lowest stage index in that cycle. open[k] is the number of unresolved dependencies of stage k.
func firstOfCycle(waits [][]int, open []int, at int) int {
	back := func(k int) int {
		return waits[k][slices.IndexFunc(waits[k], func(b int) bool { return open[b] > 0 })]
	}
	for range waits { // walk back len(waits) steps, which is enough to enter the cycle
		at = back(at)
	}
	first := at
	for k := back(at); k != at; k = back(k) {
		first = min(first, k)
	}
	return first
}
