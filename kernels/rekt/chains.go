package rekt

// chains holds the LSTM steps of one stream (student, skill or item) in a wave. Each answer is predicted from the state
// after the previous answer in the stream; the answer is said to read the step that computes this state. Within a
// window, the steps of one student, skill or item form a chain.
//
// Rows are ordered by depth in the chain, and within a depth from the longest chain to the shortest. The steps of one
// depth are therefore consecutive rows, and a step's predecessor has the same position at the previous depth.
//
// The CPU cannot predict whether an answer repeats a skill or an item, so the loops over answers use bit masks instead
// of branches.
type chains struct {
	before []int32 // for each answer, the previous answer in this stream, or -1
	read   []int32 // for each answer, the row of the step that it reads, or -1
	of     []int32 // for each row, the answer that is the step's input
	first  []int   // first row of each depth, followed by the number of steps

	// These slices list the steps in the order of the answers that read them, which is the summation order of the
	// weight gradients.
	readers []int32 // the answer that reads the step
	rows    []int32 // the row of the step
	on      []int32 // the answer that is the step's input
	earlier []int32 // the row of the step before it in its chain, or -1

	// Scratch space for layOut.
	nodes  []node  // one per answer
	length []int32 // length of each chain
	longer []int32 // longer[n] is the number of chains with more than n steps
	place  []int32 // rank of each chain, longest first
}

// node locates the step that an answer reads: its chain, and its 1-based position in the chain. It is zero if the
// answer reads no step.
type node struct{ chain, steps int32 }

// layOut assigns a row to each step, based on c.before.
func (c *chains) layOut() {
	c.findReaders()
	c.sortChains(c.findChains())
	n := len(c.readers)
	c.of = resize(c.of, n)
	c.rows = resize(c.rows, n)
	c.on = resize(c.on, n)
	c.earlier = resize(c.earlier, n)
	of := c.of
	rows := c.rows[:n]
	on := c.on[:n]
	earlier := c.earlier[:n]
	for k, a := range c.readers {
		at := c.nodes[a]
		before := c.before[a]
		row := int32(c.first[at.steps-1]) + c.place[at.chain]
		c.read[a] = row
		of[row] = before
		earlier[k] = c.read[before]
		rows[k] = row
		on[k] = before
	}
}

// findReaders lists the answers that have a previous answer in the stream, and resets every entry of c.read to -1.
func (c *chains) findReaders() {
	readers := resize(c.readers, len(c.before))
	read := resize(c.read, len(c.before))
	n := 0
	for a, before := range c.before {
		readers[n] = int32(a)
		read[a] = -1
		n += int(1 + before>>31)
	}
	c.readers = readers[:n]
	c.read = read
}

// findChains fills c.nodes and c.length, and returns the length of the longest chain.
func (c *chains) findChains() (depths int) {
	nodes := resize(c.nodes, len(c.before))
	length := resize(c.length, len(c.readers))
	count := int32(0)
	longest := int32(0)
	clear(nodes)
	for _, a := range c.readers {
		at := &nodes[c.before[a]]
		fresh := (at.steps - 1) >> 31 // -1 if the step begins a chain
		chain := at.chain | count&fresh
		steps := at.steps + 1
		nodes[a] = node{chain, steps}
		length[chain] = steps
		count -= fresh
		longest = max(longest, steps)
	}
	c.nodes = nodes
	c.length = length[:count]
	return int(longest)
}

// sortChains sorts the chains by length with a counting sort, and fills c.first and c.place.
func (c *chains) sortChains(depths int) {
	longer := resize(c.longer, depths+1)
	clear(longer)
	for _, n := range c.length {
		longer[n-1]++
	}
	for d := depths - 1; d > 0; d-- {
		longer[d-1] += longer[d]
	}
	first := resize(c.first, depths+1)
	first[0] = 0
	for d, n := range longer[:depths] {
		first[d+1] = first[d] + int(n)
	}
	place := resize(c.place, len(c.length))
	for k, n := range c.length { // place the chain after all longer chains and after earlier chains of equal length
		place[k] = longer[n]
		longer[n]++
	}
	c.longer = longer
	c.first = first
	c.place = place
}

// steps returns the number of steps.
func (c *chains) steps() int { return len(c.of) }

// depth returns the rows [from, end) of depth d. The range is empty beyond the maximum depth.
func (c *chains) depth(d int) (from, end int) {
	if d+1 >= len(c.first) {
		return c.steps(), c.steps()
	}
	return c.first[d], c.first[d+1]
}

// readerBefore walks back along the chain of answer a until the previous answer's index is below known, and returns the
// answer at which it stops. Answers from known onwards are not visible to a, so a is predicted from the step that the
// returned answer reads.
func (c *chains) readerBefore(a, known int32) int32 {
	for c.before[a] >= known {
		a = c.before[a]
	}
	return a
}
