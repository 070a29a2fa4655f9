package train

import (
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/packed"
	"cohort/dkt/sequence"
	"cohort/kernels"
)

// replicaBatchSize is the approximate number of answers in a replicaBatch. It fills about ten waves of the kernels, and still
// gives a small test set enough batches for many threads.
const replicaBatchSize = 4096

// batchEnds divides students into batches. Batch k has the students [ends[k], ends[k+1]).
func batchEnds(students *packed.Histories) (ends []int) {
	ends = []int{0}
	rows := 0
	for k := range students.Len() {
		rows += students.Rows(k)
		if rows >= replicaBatchSize || k+1 == students.Len() {
			ends = append(ends, k+1)
			rows = 0
		}
	}
	return ends
}

// replicaBatch predicts histories as a replica would. It collects those that a model.BatchReader can predict, and replays the
// others one answer at a time.
type replicaBatch struct {
	rows        *rowReader
	player      replayer
	corrections []float32 // see correctionsByIndex

	// One entry per collected history.
	histories []kernels.History
	labels    [][]uint8
	results   []*ReplicaLogits
}

// add adds a history. When finish returns, result holds the logits of the rows whose label is not kernels.Unasked.
func (b *replicaBatch) add(h *dataplane.History, labels []uint8, result *ReplicaLogits) {
	isPredicted := func(label uint8) bool { return label != kernels.Unasked }
	if !slices.ContainsFunc(labels, isPredicted) {
		return
	}
	if !b.canCollect(h) {
		*result = b.rows.predict(b.player, h, labels, b.corrections)
		return
	}
	steps := len(h.Skill) - 1
	collected := kernels.History{
		Sequence:        b.rows.sequence(h),
		ItemCorrections: make([]float32, steps),
		ByItem:          make([]float32, steps),
		BySkill:         make([]float32, steps),
	}
	for step, item := range h.Item[1:] {
		collected.ItemCorrections[step] = b.corrections[item]
	}
	b.histories = append(b.histories, collected)
	b.labels = append(b.labels, labels)
	b.results = append(b.results, result)
}

// canCollect reports whether a batch gives a replica's logits for a history. The kernels have no row for an unknown skill, and
// do not trim or reset a full memory. A memory with an odd capacity is trimmed one answer early.
func (b *replicaBatch) canCollect(h *dataplane.History) bool {
	isUnknown := func(skill int32) bool { return b.rows.skills[skill] < 0 }
	return b.player.batcher != nil && len(h.Skill) < b.player.capacity && !slices.ContainsFunc(h.Skill, isUnknown)
}

// finish predicts the collected histories.
func (b *replicaBatch) finish() {
	if len(b.histories) == 0 {
		return
	}
	b.player.batcher.PredictHistories(b.histories, b.player.corrector != nil)
	for k := range b.histories {
		h := &b.histories[k]
		out := ReplicaLogits{ByItem: h.ByItem[:0], BySkill: h.BySkill[:0]} // filtered in place
		for step, label := range b.labels[k][1:] {
			if label != kernels.Unasked {
				out.ByItem = append(out.ByItem, h.ByItem[step])
				out.BySkill = append(out.BySkill, h.BySkill[step])
			}
		}
		*b.results[k] = out
	}
}

// sequence returns a history as one sequence. The history must have at least two rows, and the model must know its skills.
func (r *rowReader) sequence(h *dataplane.History) kernels.Sequence {
	rows := len(h.Skill)
	q := kernels.Sequence{In: make([]int32, rows-1), Ask: make([]int32, rows-1), Items: make([]int32, rows)}
	for step := range q.In {
		q.In[step] = int32(r.skills[h.Skill[step]]) + int32(h.Correct[step])*int32(r.shape.Skills)
		q.Ask[step] = int32(r.skills[h.Skill[step+1]])
	}
	for row, item := range h.Item {
		q.Items[row] = int32(max(r.items[item], -r.items[item])) // a sequence has positive numbers for unknown items too
	}
	q.Known = sequence.MomentsOf(*h)[1:]
	q.Answered, q.Asked = sequence.TimesOf(*h, 0, rows)
	if r.shape.Clocks != kernels.TwoClocks {
		q.Asked = q.Answered
	}
	return q
}
