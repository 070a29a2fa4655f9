package kernels

import "slices"

// Partitioner partitions sequences among members or threads, balancing the number of steps. It reuses
// its memory from call to call and is not safe for concurrent use.
type Partitioner struct {
	order []int64 // the sequences, longest first; the low 32 bits are a sequence's index
	load  []int   // number of steps assigned to each member
	equal []int   // all ones: the shares that Deal passes to DealBy
	parts [][]int
}

// Deal partitions seqs among members of equal speed. It takes the sequences from longest to shortest and assigns each
// to the member with the fewest steps so far. Ties go to the lower index, so all callers get the same partition. The
// result lists each member's indices into seqs and is valid until the next call.
func (d *Partitioner) Deal(seqs []Sequence, members int) [][]int {
	for len(d.equal) < members {
		d.equal = append(d.equal, 1)
	}
	return d.DealBy(seqs, d.equal[:members])
}

// DealBy is like Deal for members of different speeds. shares[m] is the relative speed of member m and must be
// positive. Each sequence goes to the member that would finish it first.
func (d *Partitioner) DealBy(seqs []Sequence, shares []int) [][]int {
	members := len(shares)
	d.sortByLength(seqs)
	d.load = append(d.load[:0], make([]int, members)...)
	for len(d.parts) < members {
		d.parts = append(d.parts, nil)
	}
	parts := d.parts[:members]
	for m := range parts {
		parts[m] = parts[m][:0]
	}
	isEqual := slices.Min(shares) == slices.Max(shares)
	for n, key := range d.order {
		k := int(uint32(key))
		steps := len(seqs[k].In)
		var best int
		switch {
		case !isEqual:
			best = d.firstToFinish(steps, shares)
		case n < members:
			best = n // every member gets one sequence before any gets a second
		default:
			best = slices.Index(d.load, slices.Min(d.load))
		}
		parts[best] = append(parts[best], k)
		d.load[best] += steps
	}
	return parts
}

// sortByLength sets d.order. Sorting plain integers is several times as fast as a stable sort with a comparison function.
func (d *Partitioner) sortByLength(seqs []Sequence) {
	d.order = d.order[:0]
	for k := range seqs {
		d.order = append(d.order, -int64(len(seqs[k].In))<<32|int64(k))
	}
	slices.Sort(d.order)
}

// firstToFinish returns the member that would finish first if it got a sequence with the given number of steps.
func (d *Partitioner) firstToFinish(steps int, shares []int) (best int) {
	for m, load := range d.load {
		if (load+steps)*shares[best] < (d.load[best]+steps)*shares[m] {
			best = m
		}
	}
	return best
}
