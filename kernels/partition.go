package kernels

import "slices"

// Partitioner partitions sequences among members or threads, balancing the number of steps. It reuses
// its memory from call to call and is not safe for concurrent use.
type Partitioner struct {
	order, load []int // sequence indices, longest first; number of steps assigned to each member
	equal       []int // all ones: the shares that Deal passes to DealBy
	parts       [][]int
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
	d.order = d.order[:0]
	d.load = append(d.load[:0], make([]int, members)...)
	for k := range seqs {
		d.order = append(d.order, k)
	}
	slices.SortStableFunc(d.order, func(a, b int) int { return len(seqs[b].In) - len(seqs[a].In) })
	for len(d.parts) < members {
		d.parts = append(d.parts, nil)
	}
	parts := d.parts[:members]
	for m := range parts {
		parts[m] = parts[m][:0]
	}
	equal := slices.Min(shares) == slices.Max(shares)
	for n, k := range d.order {
		best := 0
		if equal && n < members {
			best = n // every member gets one sequence before any gets a second
		} else {
			for m, load := range d.load {
				if long := len(seqs[k].In); (load+long)*shares[best] < (d.load[best]+long)*shares[m] {
					best = m
				}
			}
		}
		parts[best] = append(parts[best], k)
		d.load[best] += len(seqs[k].In)
	}
	return parts
}
