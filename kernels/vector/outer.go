package vector

import (
	"slices"
	"unsafe"
)

// Factor is an operand of a sum of outer products: the addresses of its rows, and the number of floats per row.
type Factor struct {
	Rows  []unsafe.Pointer
	Width int
}

// OuterSum accumulates sums of outer products in fixed point, as needed for the gradient of a weight matrix. It copies
// the factors into its own buffers, in the order in which the kernels read them. A chain is one float32 sum, computed
// by FMAs. A link is one of its terms, and corresponds to one row of the factors. An OuterSum is not safe for
// concurrent use.
type OuterSum struct {
	// Exact keeps the sums in fixed point even if FloatSums is set.
	Exact bool
	// BF16, if not nil, computes the products in bf16 precision.
	BF16 *BF16

	ops           Ops
	height, width int       // tile size
	left          []float32 // [tiles][links][height]
	right         []float32 // [links][width]: one panel
	tiles         packTilesArgs
	panel         packPanelArgs
	args          outerArgs
	_             [2 * cacheLine]byte // prevents false sharing with another thread's OuterSum
}

// NewOuterSum returns an OuterSum that computes with o.
func NewOuterSum(o Ops) *OuterSum {
	s := &OuterSum{ops: o}
	s.height, s.width = o.Tile()
	return s
}

// groupLinks is the approximate number of factor rows that are packed at a time. A panel of this many rows stays in the
// L1 cache while the left factor's tiles are streamed, and short runs share one pass over the sums.
const groupLinks = 128

// Add splits the rows of the factors into consecutive runs of the given lengths, each at least 1. For each run, it sums
// left[k][r]·right[k][n] in float32 and adds the result to sums[r][n] in fixed point. The sum uses FMAs, starts from
// +0, and takes k from the run's last row to its first.
//
// The left factors are concatenated horizontally, so sums has one row per column of the left factors. The width of
// right must be a whole number of panels, and sums is laid out as [panels][rows][tile columns].
//
// Add returns -1 on success. If a run's sum is out of range, it returns the index of the first such run and leaves sums
// undefined.
func (s *OuterSum) Add(sums []int64, lengths []int, right Factor, left ...Factor) int {
	if s.BF16 != nil {
		lengths, right, left = s.BF16.evenRuns(lengths, right, left)
	}
	return eachGroup(lengths, func(lengths []int, first, links int) bool {
		return s.addGroup(sums, lengths, first, links, right, left)
	})
}

// Strided is a left factor whose rows have Width floats and are Stride floats apart.
type Strided struct {
	Data          []float32
	Stride, Width int
}

// AddStrided is like Add for a single left factor, which the kernels read in place. It does not use BF16.
func (s *OuterSum) AddStrided(sums []int64, lengths []int, right Factor, left Strided) int {
	return eachGroup(lengths, func(lengths []int, first, links int) bool {
		last := left.Data[(first+links-1)*left.Stride:][:left.Width]
		good := true
		for column := 0; column < right.Width; column += s.width {
			p := s.packRight(right, first, links, column, lengths)
			p.a = &last[0]
			p.linkBytes = -4 * left.Stride
			p.tileBytes = 4 * s.height
			p.c = &sums[column*left.Width:][:s.width*left.Width][0]
			p.rows = left.Width
			good = s.ops.outer(p) && good
		}
		return good
	})
}

// eachGroup splits the runs into groups of about groupLinks rows. It calls add with each group's run lengths, first row
// and number of rows. The callback returns false if a sum is out of range. eachGroup returns the index of the first run
// with such a sum, or -1 if there is none.
func eachGroup(lengths []int, add func(lengths []int, first, links int) bool) int {
	for first, row := 0, 0; first < len(lengths); {
		end := first + 1
		links := lengths[first]
		for ; end < len(lengths) && links+lengths[end] <= groupLinks; end++ {
			links += lengths[end]
		}
		if !add(lengths[first:end], row, links) {
			for ; first < end-1 && add(lengths[first:first+1], row, lengths[first]); first++ {
				row += lengths[first]
			}
			return first
		}
		first = end
		row += links
	}
	return -1
}

// addGroup implements Add for the runs in rows [first, first+links). It returns false if a chain is out of range.
func (s *OuterSum) addGroup(sums []int64, lengths []int, first, links int, right Factor, left []Factor) bool {
	tiles := s.packLeft(first, links, left)
	packed := links // packed is the number of rows, which BF16 may halve
	if s.BF16 != nil {
		packed = s.BF16.narrowLinks(s.left, tiles, links, s.height, packSlack)
		lengths = s.BF16.narrowLengths(lengths)
	}
	good := true
	size := s.height*packed + packSlack
	for column := 0; column < right.Width; column += s.width {
		p := s.packRight(right, first, links, column, lengths)
		if s.BF16 != nil {
			s.BF16.narrowLinks(s.right, 1, links, s.width, 0)
		}
		p.links = packed
		p.linkBytes = 4 * s.height
		p.tileBytes = 4 * size
		tile := 0
		for _, f := range left {
			p.a = &s.left[tile*size]
			p.c = &sums[0]
			p.rows = f.Width
			good = s.addPanel(p) && good
			sums = sums[f.Width*s.width:]
			tile += s.tilesOf(f)
		}
	}
	return good
}

// packRight copies one panel of rows [first, first+links) of the right factor into s.right. It returns the arguments
// for outer, in which the caller must still set the left factor and the sums.
func (s *OuterSum) packRight(right Factor, first, links, column int, lengths []int) *outerArgs {
	s.right = Resize(s.right, links*s.width)
	rows := right.Rows[first : first+links]
	p := &s.args
	s.panel.rows = &rows[0]
	s.panel.n = links
	s.panel.at = 4 * column
	s.panel.dst = &s.right[0]
	s.ops.packPanel(&s.panel)
	p.b = &s.right[0]
	p.links = links
	p.lengths = &lengths[0]
	p.chains = len(lengths)
	p.exact = s.Exact
	p.fetches = 0
	p.worst = [16]uint32{}
	if column+s.width < right.Width {
		p.ahead = &rows[0]
		p.aheadAt = 4 * (column + s.width)
		p.fetches = links
	}
	return p
}

// addPanel multiplies the packed factors and adds the result to one panel of sums. It returns false if a chain is out
// of range.
func (s *OuterSum) addPanel(p *outerArgs) bool {
	if s.BF16 != nil {
		return s.BF16.outer(p)
	}
	return s.ops.outer(p)
}

// tilesOf returns the number of tiles, stacked vertically, that a left factor needs.
func (s *OuterSum) tilesOf(f Factor) int { return (f.Width + s.height - 1) / s.height }

// packLeft copies rows [first, first+links) of the left factors into s.left and returns the number of tiles.
func (s *OuterSum) packLeft(first, links int, left []Factor) (tiles int) {
	size := s.height * links
	for _, f := range left {
		tiles += s.tilesOf(f)
	}
	s.left = Resize(s.left, tiles*(size+packSlack))
	at := 0
	for _, f := range left {
		n := s.tilesOf(f)
		s.tiles = packTilesArgs{
			rows: &f.Rows[first], n: links, dst: &s.left[at], tile: 4 * (size + packSlack), whole: n - 1,
			mask: firstLanes(s.height), restMask: firstLanes(f.Width - (n-1)*s.height),
		}
		s.ops.packTiles(&s.tiles)
		at += n * (size + packSlack)
	}
	return tiles
}

// outerArgs are the arguments of outer, which adds outer products to one panel of sums, c. The left factor, a, is
// indexed by tile, link and row within the tile. The right factor, b, is [links][tile columns]. The links are divided
// into runs of the given lengths, and chains is the number of runs. The links are in reverse order, so the kernels read
// lengths from its end. See OuterSum for the term link.
type outerArgs struct {
	a, b    *float32
	c       *int64
	lengths *int
	chains  int
	tiles   int // number of tiles that one kernel call computes

	linkBytes, tileBytes int // strides in a between links and between tiles

	// ahead points to a list of addresses to prefetch, and fetches is their number. For each address, outer prefetches
	// two cache lines at offset aheadAt and decrements fetches.
	ahead            *unsafe.Pointer
	aheadAt, fetches int

	worst       [16]uint32 // bits of the largest magnitudes
	rows, links int
	exact       bool
}

func (o portable) outer(p *outerArgs) bool { return outerRowByRow(o, o.Product, p) }

// outerRowByRow implements outer one row at a time. It is used by paths that have no kernel for it, and if FloatSums is
// set.
func outerRowByRow(o Ops, multiply func(*ProductArgs), p *outerArgs) bool {
	height, width := o.Tile()
	column := make([]float32, p.links)
	chains := make([]float32, width)
	good := true
	var product ProductArgs
	for r := range p.rows {
		for k := range column {
			column[k] = *OffsetPointer(p.a, r/height*p.tileBytes+k*p.linkBytes+4*(r%height))
		}
		sums := unsafe.Slice(OffsetPointer(p.c, 8*r*width), width)
		k := 0
		for _, links := range slices.Backward(unsafe.Slice(p.lengths, p.chains)) {
			product = ProductArgs{A: &column[k], B: OffsetPointer(p.b, 4*k*width), C: &chains[0], K: links, Rows: 1, Columns: width}
			multiply(&product)
			k += links
			if p.exact {
				good = o.Fixed(sums, chains) && good
			} else {
				good = AddGradients(o, sums, chains) && good
			}
		}
	}
	return good
}

// outerKernels holds a path's kernels, indexed by tile height minus one.
type outerKernels []func(p *outerArgs)

// run implements outer for the path o.
func (k outerKernels) run(o Ops, p *outerArgs) bool {
	if FloatSums {
		return outerRowByRow(o, o.Product, p)
	}
	height, width := o.Tile()
	whole := p.rows / height
	rest := p.rows % height
	p.tiles = whole
	if whole > 0 {
		k[height-1](p)
	}
	if rest > 0 {
		p.a = OffsetPointer(p.a, whole*p.tileBytes)
		p.c = OffsetPointer(p.c, 8*whole*height*width)
		p.tiles = 1
		k[rest-1](p)
	}
	return allFit(&p.worst)
}
