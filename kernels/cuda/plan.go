package cuda

import (
	"slices"

	"cohort/kernels"
)

// wave is the sequences that are on the device together, and the lists of int32 by which kernels
// find their data. The host writes some of the lists, in one transfer; a kernel makes the others
// from them. Step t of sequence k has row first[k]+t.
type wave struct {
	seqs     []kernels.Sequence
	first    []int
	rows     int
	clusters int     // number of clusters that have sequences
	cell     []int32 // cell in which each sequence begins, see assignSlots
	ints     []int32 // lists that the host writes
	base     Pointer // of ints, on the device
	lists
	dealer kernels.Partitioner
}

// lists are offsets in ints, or beyond its end for lists that the device makes.
type lists struct {
	sequences, in, ask, right        list // by sequence, then by step; right is 0 when not training
	places, asks, rights, ids, steps list // by row
	// Runs of outer products: runs with h of the previous step, below with the output of the layer
	// below.
	runs, below list
	groups      list // bounds of the groups of runs
	// cells has, for each cell of the clusters, the row that runs there; ticks has the bounds of
	// each cluster's ticks.
	cells, ticks list
	order        list // rows sorted by step, for models without clusters
}

// list is an offset in int32 entries.
type list int

func (w *wave) at(l list) Pointer { return w.base + Pointer(4*l) }

func (w *wave) add(v ...int32) {
	w.ints = append(w.ints, v...)
}

// newList returns the offset of a list that begins here.
func (w *wave) newList() list { return list(len(w.ints)) }

// extend adds n entries and returns them for the caller to fill.
func (w *wave) extend(n int) []int32 {
	at := len(w.ints)
	w.ints = slices.Grow(w.ints, n)[:at+n]
	return w.ints[at:]
}

// byRow adds a list with an entry for each row, taken from the sequences by of.
func (w *wave) byRow(of func(*kernels.Sequence) []int32) list {
	l := w.newList()
	all := w.extend(w.rows)
	for k := range w.seqs {
		copy(all[w.first[k]:], of(&w.seqs[k]))
	}
	return l
}

// plan makes the wave of seqs and writes its lists to the device. In training the sequences have
// answers.
func (w *wave) plan(e *Engine, seqs []kernels.Sequence, training bool) {
	w.seqs, w.first, w.rows, w.ints = seqs, w.first[:0], 0, w.ints[:0]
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

// addSequences adds the lists that have the sequences' own data.
func (w *wave) addSequences(training bool) {
	w.extend(-len(w.ints) & 3) // kernels read the next list in groups of four
	w.sequences = w.newList()
	for k, s := range w.seqs {
		w.add(int32(w.first[k]), int32(len(s.In)), int32(s.ID), w.cell[k])
	}
	w.in = w.byRow(func(s *kernels.Sequence) []int32 { return s.In })
	w.ask = w.byRow(func(s *kernels.Sequence) []int32 { return s.Ask })
	if w.right = 0; training {
		w.right = w.newList()
		all := bytesOf(w.extend((w.rows + 3) / 4))
		for k, s := range w.seqs {
			copy(all[w.first[k]:], s.Right)
		}
	}
}

// expandOnDevice writes the lists to the device and has it make those by row and, if cells is
// above 0, that of the cells.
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

// groupRuns partitions the runs of the outer products into at most n groups, one for each block of
// threads. A run is the steps of a sequence.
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

// assignSlots queues the sequences at the slots of at most so many clusters. It returns the number
// of cells, which is ticks × slots of a cluster, summed over the clusters.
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

// eachStep calls step once for each step of the sequences, with the part of w.order that has the
// rows of that step.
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
