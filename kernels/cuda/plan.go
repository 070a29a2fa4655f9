package cuda

import (
	"slices"

	"cohort/kernels"
)

// wave holds the sequences that are on the device together, and the int32 index lists through which kernels find their
// data. The host uploads some lists in a single transfer, and a kernel derives the others. Step t of sequence k is row
// first[k]+t.
type wave struct {
	seqs     []kernels.Sequence
	first    []int
	rows     int
	clusters int     // number of clusters that have sequences
	cell     []int32 // for each sequence, the cell of its first step; see assignSlots
	ints     []int32 // lists that the host writes
	base     Pointer // device address of ints
	lists
	dealer kernels.Partitioner
}

// lists holds the offset of each list in ints. Lists that the device derives lie beyond the end of ints.
type lists struct {
	sequences, in, ask, right        list // uploaded sequence data; right holds the labels, and its offset is 0 when not training
	places, asks, rights, ids, steps list // derived on the device, with one entry per row
	// runs and below describe the outer products, with one run per sequence. runs pairs each step with the previous
	// step's h (for dU), and below pairs it with the output of the layer below (for dWx).
	runs, below list
	groups      list // where each group starts in runs and below; see groupRuns
	// cells maps each cell (a slot at one tick) of the clusters to its row. ticks holds the bounds of each cluster's
	// ticks.
	cells, ticks list
	order        list // rows sorted by time step; used only if each time step is a separate launch
}

// list is the offset of a list from wave.base, counted in int32 entries.
type list int

func (w *wave) at(l list) Pointer { return w.base + Pointer(4*l) }

func (w *wave) add(v ...int32) {
	w.ints = append(w.ints, v...)
}

// newList returns the offset of a list that starts at the current end of ints.
func (w *wave) newList() list { return list(len(w.ints)) }

// extend adds n entries and returns them for the caller to fill.
func (w *wave) extend(n int) []int32 {
	at := len(w.ints)
	w.ints = slices.Grow(w.ints, n)[:at+n]
	return w.ints[at:]
}

// byRow appends a list with one entry per row. The callback returns the entries of one sequence.
func (w *wave) byRow(of func(*kernels.Sequence) []int32) list {
	l := w.newList()
	all := w.extend(w.rows)
	for k := range w.seqs {
		copy(all[w.first[k]:], of(&w.seqs[k]))
	}
	return l
}

// plan builds the wave for seqs and uploads its lists. If training is true, the sequences must have labels.
func (w *wave) plan(e *Engine, seqs []kernels.Sequence, training bool) {
	w.seqs = seqs
	w.first = w.first[:0]
	w.rows = 0
	w.ints = w.ints[:0]
	for _, s := range seqs {
		w.first = append(w.first, w.rows)
		w.rows += len(s.In)
	}
	cells := 0
	if e.form.cluster > 0 {
		cells = w.assignSlots(e.form, e.limits.clusters(e.form.cluster))
	} else {
		w.orderBySteps()
	}
	w.addSequences(training)
	if training {
		w.groupRuns(e.groups)
	}
	w.expandOnDevice(e, cells)
}

// addSequences appends the lists that hold the sequences' data.
func (w *wave) addSequences(training bool) {
	w.extend(-len(w.ints) & 3) // align the next list, which kernels read four entries at a time
	w.sequences = w.newList()
	for k, s := range w.seqs {
		w.add(int32(w.first[k]), int32(len(s.In)), int32(s.ID), w.cell[k])
	}
	w.in = w.byRow(func(s *kernels.Sequence) []int32 { return s.In })
	w.ask = w.byRow(func(s *kernels.Sequence) []int32 { return s.Ask })
	w.right = 0
	if training {
		w.right = w.newList()
		all := bytesOf(w.extend((w.rows + 3) / 4))
		for k, s := range w.seqs {
			copy(all[w.first[k]:], s.Right)
		}
	}
}

// expandOnDevice uploads the lists and launches the kernel that derives the per-row lists. If cells is positive, the
// kernel also derives the list of cells.
func (w *wave) expandOnDevice(e *Engine, cells int) {
	end := w.newList()
	for _, l := range []*list{&w.places, &w.asks, &w.rights, &w.ids, &w.steps, &w.cells} {
		*l = end
		end += list(w.rows)
	}
	w.base = e.Reserve(&e.ints, int(w.cells)+2*cells, 4)
	Write(e.Queue, w.base, w.ints)
	args := spreadArgs{
		seqs: w.at(w.sequences), in: w.at(w.in), ask: w.at(w.ask), rows: e.rows, asks: e.asks,
		places: w.at(w.places), asked: w.at(w.asks), rights: w.at(w.rights), ids: w.at(w.ids), steps: w.at(w.steps),
		worst: e.errorMark(), n: int32(len(w.seqs)), slots: int32(e.form.slots),
	}
	if w.right > 0 {
		args.right = w.at(w.right)
	}
	if cells > 0 {
		args.cells = w.at(w.cells)
		e.Fill(args.cells, 0xff, 8*cells)
	}
	Launch(e.Queue, "spread_sequences", min(len(w.seqs), 16*e.limits.Processors), 64, 0, args)
}

// groupRuns builds w.runs, w.below and w.groups. It divides the sequences into at most n groups, whose outer products
// are computed in parallel.
func (w *wave) groupRuns(n int) {
	parts := w.dealer.Deal(w.seqs, min(n, len(w.seqs)))
	of := func(run func(end, steps, id int32) []int32) list {
		l := w.newList()
		for _, part := range parts {
			for _, k := range part {
				steps := len(w.seqs[k].In)
				w.add(run(int32(w.first[k]+steps-1), int32(steps), int32(w.seqs[k].ID))...)
			}
		}
		return l
	}
	w.runs = of(func(end, steps, id int32) []int32 { return []int32{end - 1, end, steps - 1, id} })
	w.below = of(func(end, steps, id int32) []int32 { return []int32{end, end, steps, id} })
	w.groups = w.newList()
	at := 0
	w.add(0)
	for _, part := range parts {
		at += len(part)
		w.add(int32(at))
	}
}

// assignSlots assigns the sequences to slots, using at most the given number of clusters. It returns the number of
// cells, which is ticks × slots summed over the clusters.
func (w *wave) assignSlots(f form, clusters int) int {
	w.clusters = min(clusters, (len(w.seqs)+f.slots-1)/f.slots)
	parts := w.dealer.Deal(w.seqs, w.clusters*f.slots)
	w.cell = slices.Grow(w.cell[:0], len(w.seqs))[:len(w.seqs)]
	w.ticks = w.newList()
	w.add(0)
	begin := 0
	for c := range w.clusters {
		longest := 0
		for slot, queue := range parts[c*f.slots:][:f.slots] {
			tick := 0
			for _, k := range queue {
				w.cell[k] = int32((begin+tick)*f.slots + slot)
				tick += len(w.seqs[k].In)
			}
			longest = max(longest, tick)
		}
		begin += longest
		w.add(int32(begin))
	}
	return begin * f.slots
}

// orderBySteps lists the rows of all first steps, then those of all second steps, and so on.
func (w *wave) orderBySteps() {
	w.cell = append(w.cell[:0], make([]int32, len(w.seqs))...)
	order := make([]int, len(w.seqs))
	for k := range order {
		order[k] = k
	}
	slices.SortStableFunc(order, func(a, b int) int { return len(w.seqs[b].In) - len(w.seqs[a].In) })
	w.order = w.newList()
	for t := range len(w.seqs[order[0]].In) {
		for _, k := range order {
			if t >= len(w.seqs[k].In) {
				break
			}
			w.add(int32(w.first[k] + t))
		}
	}
}

// eachStep calls step once per time step, with the part of w.order that lists that step's rows.
func (w *wave) eachStep(backwards bool, step func(rows Pointer, n int)) {
	longest := 0
	for _, s := range w.seqs {
		longest = max(longest, len(s.In))
	}
	n := make([]int, longest)
	for _, s := range w.seqs {
		for t := range s.In {
			n[t]++
		}
	}
	at := 0
	if !backwards {
		for _, rows := range n {
			step(w.at(w.order+list(at)), rows)
			at += rows
		}
		return
	}
	at = w.rows
	for _, rows := range slices.Backward(n) {
		at -= rows
		step(w.at(w.order+list(at)), rows)
	}
}
