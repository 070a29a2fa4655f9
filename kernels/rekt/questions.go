package rekt

import "cohort/kernels"

// questionMode says which answers of a sequence get a logit, and whether the head sees their items.
type questionMode int

const (
	toLearn questionMode = iota // training: every answer with a label; items are hidden at random (see hiddenBelow)
	byItem                      // every answer but the first, with its item visible
	bySkill                     // like byItem, with all items hidden
)

// hiddenBelow is floor(0.1·2^32). Training hides an item from the head if its random word is below this threshold.
const hiddenBelow = 429496729

// questions lists the answers to predict in a wave, one per head, and the table rows and states that each head reads.
type questions struct {
	first []int // first head of each sequence, followed by the number of heads

	// One entry per head.
	answer            []int32
	known             []int32          // the head sees only answers before this index: its own answer, or the first one submitted with it
	via               [streams][]int32 // per stream, the answer whose entry in chains.read the head uses; see readerBefore
	label             []float32        // only in training: 1 if the answer is correct, else 0
	hidden            []int32          // -1 if the item is hidden from the head, else 0
	skill, item       []int32          // rows of Es and Ei
	read              [streams][]int32 // row of the LSTM step that the head reads, or -1
	skillGap, itemGap []int32
	start             []int32          // row of weights.starts
	rhythm, end       []int32          // rows of weights.rhythm and weights.ends
	pause, forget     [streams][]int32 // rows of Tr and F for the head's pause; the row of F is -1 for pauses under an hour

	// Few heads read the item stream, so its terms are computed only for those heads.
	repeats     []int32 // indices of the heads that read the item stream
	repeatReads []int32 // for each such head, the row of the step that it reads
}

// count returns the number of heads.
func (d *questions) count() int { return len(d.answer) }

// list finds the wave's questions and sizes the per-head slices.
func (d *questions) list(s kernels.Shape, w *wave, ask questionMode) {
	d.first = append(d.first[:0], 0)
	answer := resize(d.answer, len(w.skill))
	label := resize(d.label, len(w.skill))
	n := 0
	for k := range w.seqs {
		q := &w.seqs[k]
		begin := int32(w.first[k])
		if q.First && ask == toLearn {
			label[n] = float32(q.In[0] / int32(s.Skills))
			answer[n] = begin
			n++
		}
		for step := range q.In {
			answer[n] = begin + int32(step) + 1
			if ask != toLearn {
				n++
			} else if right := q.Right[step]; right != kernels.Unasked {
				label[n] = float32(right)
				n++
			}
		}
		d.first = append(d.first, n)
	}
	d.answer = answer[:n]
	d.label = label[:n]
	for _, v := range []*[]int32{&d.known, &d.hidden, &d.skill, &d.item, &d.skillGap, &d.itemGap, &d.start, &d.rhythm, &d.end} {
		*v = resize(*v, n)
	}
	for k := range streams {
		d.via[k] = resize(d.via[k], n)
		d.read[k] = resize(d.read[k], n)
		d.pause[k] = resize(d.pause[k], n)
		d.forget[k] = resize(d.forget[k], n)
	}
}

// findVias sets d.known and d.via, so that a head cannot see answers that were submitted together with its own.
func (d *questions) findVias(w *wave) {
	for _, v := range [][]int32{d.known, d.via[student], d.via[skill], d.via[item]} {
		copy(v, d.answer)
	}
	for k := range w.seqs {
		visible := w.seqs[k].Known
		begin := int32(w.first[k])
		for n := d.first[k]; n < d.first[k+1] && visible != nil; n++ {
			if a := d.answer[n]; a > begin {
				known := begin + visible[a-begin-1]
				d.known[n] = known
				d.via[student][n] = known
				d.via[skill][n] = w.streams[skill].readerBefore(a, known)
				d.via[item][n] = w.streams[item].readerBefore(a, known)
			}
		}
	}
}

// hideItems fills d.hidden, d.skill and d.item. In training, the item of head n is hidden if bit 0 of kept[n] is clear.
func (d *questions) hideItems(w *wave, ask questionMode, kept []uint32) {
	hidden := d.hidden
	skills := d.skill
	items := d.item
	for n, a := range d.answer {
		hide := (w.item[a] - 1) >> 31
		switch ask {
		case toLearn:
			hide |= int32(kept[n]&1) - 1
		case bySkill:
			hide = -1
		case byItem:
		}
		hidden[n] = hide
		skills[n] = w.skill[a]
		items[n] = w.row[a] &^ hide
	}
}

// findReads finds the LSTM steps that each head reads, and its rows in the gap tables.
func (d *questions) findReads(w *wave) {
	for k := range streams {
		gather(d.read[k], w.streams[k].read, d.via[k])
	}
	findGaps(d.skillGap, w.streams[skill].before, d.via[skill], d.known)
	findGaps(d.itemGap, w.streams[item].before, d.via[item], d.known)
	repeats := resize(d.repeats, d.count())
	reads := resize(d.repeatReads, d.count())
	count := 0
	read := d.read[item]
	itemGap := d.itemGap
	for n, hide := range d.hidden {
		row := read[n] | hide
		gap := itemGap[n]&^hide | unknownItem&hide
		d.start[n] = d.skillGap[n]*itemGaps + gap
		read[n] = row
		itemGap[n] = gap
		repeats[count] = int32(n)
		reads[count] = row
		count += int(1 + row>>31)
	}
	d.repeats = repeats[:count]
	d.repeatReads = reads[:count]
}

// findGaps sets rows[n] to head n's row in a gap table. The other arguments are one stream's chains.before and
// questions.via, and questions.known.
func findGaps(rows, before, via, known []int32) {
	table := gaps
	for n, a := range via {
		gap := (known[n] - before[a]) &^ (before[a] >> 31)
		rows[n] = table[min(int(gap), len(table)-1)]
	}
}

// findPauses finds each head's rows in the tables that are indexed by pause.
func (d *questions) findPauses(clocks int, w *wave) {
	if clocks == NoClock {
		clear(d.end) // weights.ends has a single row
		return
	}
	for k := range w.seqs {
		q := &w.seqs[k]
		begin := int32(w.first[k])
		for n := d.first[k]; n < d.first[k+1]; n++ {
			var lengths pauseBuckets
			for stream := range lengths {
				if d.read[stream][n] >= 0 {
					before := w.streams[stream].before[d.via[stream][n]]
					lengths[stream] = pauseLength(clocks, q.Answered[before-begin], q.Asked[d.answer[n]-begin])
				}
				d.pause[stream][n] = int32(min(lengths[stream], longPause))
				d.forget[stream][n] = int32(max(-1, lengths[stream]-longPause-1))
			}
			d.rhythm[n] = int32(lengths.rhythm())
			d.end[n] = int32(lengths.forgotten())
		}
	}
}

// gather sets to[k] to from[index[k]].
func gather[T any](to, from []T, index []int32) {
	to = to[:len(index)]
	for k, at := range index {
		to[k] = from[at]
	}
}
