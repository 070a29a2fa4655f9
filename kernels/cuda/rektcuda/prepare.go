package rektcuda

import (
	"cohort/kernels"
	"cohort/kernels/rekt"
)

// nextStep holds the host-side preparation of the next step, which overlaps with the device's work on the current step.
type nextStep struct {
	announced, announcedOwn []kernels.Sequence // passed to Prepare and not yet processed

	all  []kernels.Sequence // all members' sequences, for which the rows field was prepared
	rows rekt.StepRows

	own   []kernels.Sequence // this member's sequences, for which the lists field was prepared
	lists lists
}

// Prepare implements dkt.Preparer.
func (e *Engine) Prepare(all, own []kernels.Sequence) {
	e.next.announced = all
	e.next.announcedOwn = own
}

// prepareAnnounced does the host-side work for the step that was passed to Prepare. If a sequence is invalid, it leaves
// the step unprepared, so that Begin or Gradients reports the error.
func (e *Engine) prepareAnnounced() {
	n := &e.next
	all := n.announced
	own := n.announcedOwn
	n.announced = nil
	n.announcedOwn = nil
	n.all = nil
	n.own = nil
	if len(all) == 0 || n.rows.Check(all) != nil {
		return
	}
	n.rows.Assign(all)
	n.all = all
	if n.rows.Check(own) == nil && n.rows.Covers(own) == nil && n.lists.fill(e.shape, own, &n.rows, maxAnswers) == len(own) {
		n.own = own
	}
}

// assignRows assigns the rows for a step's sequences, reusing the prepared rows if they match.
func (e *Engine) assignRows(seqs []kernels.Sequence) error {
	n := &e.next
	isPrepared := isSameSlice(n.all, seqs)
	n.all = nil
	if isPrepared {
		e.rows, n.rows = n.rows, e.rows
		return nil
	}
	n.own = nil
	if err := e.rows.Check(seqs); err != nil {
		return err
	}
	e.rows.Assign(seqs)
	return nil
}

// takePreparedLists moves the prepared lists into the wave if they match seqs and fit on the device, and reports
// whether it did.
func (e *Engine) takePreparedLists(seqs []kernels.Sequence) bool {
	n := &e.next
	isPrepared := n.all == nil && isSameSlice(n.own, seqs) && len(n.lists.answers) <= e.answerCapacity()
	n.own = nil
	if isPrepared {
		e.wave.lists, n.lists = n.lists, e.wave.lists
	}
	return isPrepared
}

func isSameSlice(a, b []kernels.Sequence) bool {
	return len(a) > 0 && len(a) == len(b) && &a[0] == &b[0]
}
