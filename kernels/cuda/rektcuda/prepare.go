package rektcuda

import (
	"cohort/kernels"
	"cohort/kernels/rekt"
)

// nextStep is the host's work for the next step, which the engine does while the device computes the current step.
type nextStep struct {
	announced, announcedOwn []kernels.Sequence // by Prepare, and not yet worked on

	all  []kernels.Sequence // for which rows is ready
	rows rekt.StepRows

	own   []kernels.Sequence // for which lists is ready
	lists lists
}

// Prepare implements dkt.Preparer.
func (e *Engine) Prepare(all, own []kernels.Sequence) {
	e.next.announced, e.next.announcedOwn = all, own
}

// prepareAnnounced does the work for the announced step. It leaves invalid sequences to Begin and Gradients, which report the error.
func (e *Engine) prepareAnnounced() {
	n := &e.next
	all, own := n.announced, n.announcedOwn
	n.announced, n.announcedOwn, n.all, n.own = nil, nil, nil, nil
	if len(all) == 0 || n.rows.Check(all) != nil {
		return
	}
	n.rows.Assign(all)
	n.all = all
	if n.rows.Check(own) == nil && n.rows.Covers(own) == nil && n.lists.fill(e.shape, own, &n.rows, mostAnswers) == len(own) {
		n.own = own
	}
}

// assignRows gives rows to the sequences of a step, or takes the rows that were prepared for them.
func (e *Engine) assignRows(seqs []kernels.Sequence) error {
	n := &e.next
	isPrepared := isSameSlice(n.all, seqs)
	if n.all = nil; isPrepared {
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

// takePreparedLists makes the prepared lists those of the wave, if they are for these sequences and fit on the device.
func (e *Engine) takePreparedLists(seqs []kernels.Sequence) bool {
	n := &e.next
	isPrepared := n.all == nil && isSameSlice(n.own, seqs) && len(n.lists.answers) <= e.answerRoom()
	if n.own = nil; isPrepared {
		e.wave.lists, n.lists = n.lists, e.wave.lists
	}
	return isPrepared
}

func isSameSlice(a, b []kernels.Sequence) bool {
	return len(a) > 0 && len(a) == len(b) && &a[0] == &b[0]
}
