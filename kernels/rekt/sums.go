package rekt

import (
	"cmp"
	"slices"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// sums are the gradients of one thread. They are laid out like those of the step, with two differences. Only the skills and
// items of the thread's own sequences have rows, and the matrices of the LSTMs and Wo are in panels, see panelsOf.
type sums struct {
	view[int64]
	rows                StepRows
	skillRows, itemRows []int32 // each row's index in the step's sums
	data                []int64
	dense               []int64 // the part of data after Es and Ei
	counters            []int64
}

// reset lays out and zeroes the sums for the thread's sequences. If the sequences do not belong to the step, it returns
// the error from StepRows.Covers.
func (s *sums) reset(of *step, seqs []kernels.Sequence, memory *vector.Arena) error {
	if s.rows.seen == nil {
		s.rows = NewStepRows(of.shape)
	}
	s.rows.Assign(seqs)
	s.skillRows = findRows(s.skillRows, &of.skills, s.rows.skills.IDs)
	s.itemRows = findRows(s.itemRows, &of.items, s.rows.items.IDs)
	unlabelled := func(q kernels.Sequence) bool { return len(q.Right) != len(q.In) }
	if slices.Contains(s.skillRows, -1) || slices.Contains(s.itemRows, -1) || slices.ContainsFunc(seqs, unlabelled) {
		return cmp.Or(of.Covers(seqs), errNotBegun)
	}
	s.data = vector.Take[int64](memory, s.rows.Len())
	clear(s.data)
	s.view = viewRows(of.shape, len(s.skillRows), len(s.itemRows), s.data)
	s.dense = s.data[len(s.es)+len(s.ei):]
	s.counters = s.data[len(s.data)-kernels.CountLen:]
	return nil
}

// findRows returns the index of each id in places, or -1 if it is missing. It reuses the memory of rows.
func findRows(rows []int32, places *kernels.Places, ids []int32) []int32 {
	rows = resize(rows, len(ids))
	for k, id := range ids {
		rows[k] = int32(places.Find(id))
	}
	return rows
}

// panels describes one matrix in a thread's sums, which is stored in the layout that vector.OuterSum needs. Its offsets
// are relative to the end of the Es and Ei rows.
type panels struct {
	at, columns int
	rows        []int32 // offset of each row in the step's sums, in ascending order
}

// panelsOf returns the matrices of a thread's sums that are stored as panels, in memory order. Two matrices are split
// off and placed at the end of their tensors: the item LSTM's U, and the rows of Wo for the item LSTM's output. Their
// input is zero for most answers, so the outer products can skip those answers.
func panelsOf(h int) (all []panels) {
	at := 2 * h // skip the tensor A, [2][H]
	add := func(columns int, matrices ...[][2]int) {
		tensor := at
		for _, ranges := range matrices {
			p := panels{at: at, columns: columns}
			for _, r := range ranges {
				for row := r[0]; row < r[1]; row++ {
					p.rows = append(p.rows, int32(tensor+row*columns))
				}
			}
			all = append(all, p)
			at = at + len(p.rows)*columns
		}
	}
	add(4*h, [][2]int{{0, 2*h + 1}})
	add(4*h, [][2]int{{0, 2*h + 1}})
	add(4*h, [][2]int{{0, h}, {2 * h, 2*h + 1}}, [][2]int{{h, 2 * h}})
	add(h, [][2]int{{0, 2 * h}, {3 * h, 4 * h}}, [][2]int{{2 * h, 3 * h}})
	return all
}

// shareOf divides [0, things) into n equal parts, and returns part k as [from, end).
func shareOf(things, k, n int) (from, end int) { return things * k / n, things * (k + 1) / n }

// shares returns the three ranges of the step's sums that thread k of n handles: one in Es, one in Ei and one in the
// other tensors. A thread gets the same ranges in every phase of a step, so that they stay in its core's cache.
func (s *step) shares(k, n int) (ranges [3][2]int) {
	h := s.shape.Hidden
	at := 0
	for part, size := range [][2]int{{len(s.skills.IDs), h}, {len(s.items.IDs), h}, {s.others - kernels.CountLen, 1}} {
		from, end := shareOf(size[0], k, n)
		ranges[part], at = [2]int{at + from*size[1], at + end*size[1]}, at+size[0]*size[1]
	}
	return ranges
}

// clearShare zeroes the ranges of the step's sums that thread k of n handles.
func (s *step) clearShare(k, n int) {
	for _, r := range s.shares(k, n) {
		clear(s.data[r[0]:r[1]])
	}
}

// total adds every thread's sums to the step's sums, within the ranges that thread k handles.
func (s *step) total(threads []*thread, k int) {
	n := len(threads)
	h := s.shape.Hidden
	own := threads[k]
	dense := s.data[len(s.sums.es)+len(s.sums.ei):]
	last := s.panels[len(s.panels)-1]
	rest := last.at + len(last.rows)*last.columns
	counters := len(dense) - kernels.CountLen
	if k == n-1 {
		clear(dense[counters:])
	}
	for _, t := range threads {
		from := &t.sums
		own.addEmbeddings(s.sums.es, from.es, from.skillRows, k)
		own.addEmbeddings(s.sums.ei, from.ei, from.itemRows, k)
		for _, p := range s.panels {
			own.addPanels(dense[:counters], from.dense, p, k)
		}
		if k == 0 {
			vector.AddThreadSums(own.e.tiles.ops, dense[:2*h], from.dense, false)
		}
		if k == n-1 {
			vector.AddThreadSums(own.e.tiles.ops, dense[rest:counters], from.dense[rest:], false)
			own.e.tiles.ops.AddSums(dense[counters:], from.counters)
		}
	}
}

// rowsWithin returns the range [from, end) of the sorted slice numbers whose values fall within shareOf(things, k, n).
func rowsWithin(numbers []int32, things, k, n int) (from, end int) {
	low, high := shareOf(things, k, n)
	from, _ = slices.BinarySearch(numbers, int32(low))
	end, _ = slices.BinarySearch(numbers, int32(high))
	return from, end
}

// addEmbeddings adds one thread's sums for an embedding to the step's sums. It handles only thread k's share of the
// step's rows. Source row i is added to destination row rows[i].
func (t *thread) addEmbeddings(to, from []int64, rows []int32, k int) {
	h := t.x.width
	if first, end := rowsWithin(rows, len(to)/h, k, len(t.e.threads)); first < end {
		t.addSumRows(end-first, h, sumsOf(to, h, rows[first:]), from[first*h:end*h])
	}
}

// addPanels adds the matrix p from a thread's sums to the step's sums. It handles only the rows that start in thread
// k's share.
func (t *thread) addPanels(to, from []int64, p panels, k int) {
	first, end := rowsWithin(p.rows, len(to), k, len(t.e.threads))
	for at, width := 0, t.e.tiles.columns; at < p.columns && first < end; at += width {
		t.addSumRows(end-first, width, sumsOf(to[at:], 1, p.rows[first:]), from[p.at+at*len(p.rows):][first*width:end*width])
	}
}

// addSumRows adds n consecutive rows of a thread's sums to rows of the step's sums.
func (t *thread) addSumRows(n, width int, to vector.RowSet, from []int64) {
	t.growOrder(n)
	t.rowTotals = vector.AddSumRowsArgs{
		Rows: n, Groups: width / vector.SumUnits, Dst: to, Src: sumsOf(from, width, t.order),
	}
	vector.AddThreadRows(t.e.tiles.ops, &t.rowTotals)
}
