package train

import (
	"fmt"
	"slices"
	"sync"

	"cohort/dataplane"
	"cohort/dataplane/table/value"
	"cohort/dkt/checkpoint"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/kernels/rekt"
	"cohort/kernels/vector"
)

// rektReader converts the rows of histories to the answers that a replica of a rekt model reads.
type rektReader struct {
	skills, items []int64 // the numbers of rekt.Answer, by those of the histories
	clocks        int
}

// newReKTReader returns a reader of histories whose skills and items have the given names.
func newReKTReader(shape kernels.Shape, m checkpoint.Model, skills, items []string) *rektReader {
	r := &rektReader{skills: make([]int64, len(skills)), items: make([]int64, len(items)), clocks: shape.Clocks}
	known := value.NewVocabulary(m.Skills)
	for k, name := range skills {
		r.skills[k] = int64(-1 - k)
		if at, ok := known.Find(name); ok {
			r.skills[k] = int64(at)
		}
	}
	if m.SkillsOnly {
		return r
	}
	for k, n := range sequence.NumberItems(items, m.Items) {
		if r.items[k] = int64(n); int(n) > len(m.Items) {
			r.items[k] = -int64(n)
		}
	}
	return r
}

// answer returns a row of a history as the model reads it.
func (r *rektReader) answer(h *dataplane.History, row int) rekt.Answer {
	a := rekt.Answer{Skill: r.skills[h.Skill[row]], Item: r.items[h.Item[row]], Right: h.Correct[row] == 1}
	if h.Answered != nil {
		a.Asked, a.Answered = h.Answered[row], h.Answered[row]
	}
	if h.Asked != nil && r.clocks == rekt.TwoClocks {
		a.Asked = h.Asked[row]
	}
	return a
}

// ReplicaLogits are a rekt model's logits for the predicted answers of a test part, in order.
type ReplicaLogits struct {
	ByItem  []float32 // with the corrections of items from training
	BySkill []float32 // if the question's item is not known
}

// PredictAsReplica predicts the test part of a corpus from After with a rekt model, as a replica does. Unlike an Engine, it
// also reads and predicts answers on skills that the model does not know. simultaneous is as in Corpus.Asked.
func (c *Corpus) PredictAsReplica(p *kernels.Params, m checkpoint.Model, path vector.Path, threads int, simultaneous bool) (all ReplicaLogits, err error) {
	predictor, err := rekt.NewPredictor(p, path)
	if err != nil {
		return all, fmt.Errorf("kernels: %w", err)
	}
	items, numbers := c.timed.answers.Items, make([]int32, len(c.timed.answers.Items))
	for k := range numbers {
		numbers[k] = int32(k + 1)
	}
	reader, corrections := newReKTReader(p.Shape, m, c.Skills, items), CorrectionsOf(m, items, numbers)
	found, threads := make([]ReplicaLogits, len(c.Tested)), max(threads, 1)
	var running sync.WaitGroup
	for first := range threads {
		running.Go(func() {
			lane := rekt.NewLane(predictor)
			for k := first; k < len(found); k += threads {
				h, out := &c.Tested[k], &found[k]
				reader.replay(lane, h, c.Asked(*h, c.Window, simultaneous), rekt.Windows(c.Window)*c.Window, func(row int, memory *rekt.Memory) {
					q := reader.answer(h, row)
					out.ByItem = append(out.ByItem, lane.Ask(memory, q)+corrections[numbers[h.Item[row]]])
					q.Item = 0
					out.BySkill = append(out.BySkill, lane.Ask(memory, q))
				})
			}
		})
	}
	running.Wait()
	for _, one := range found {
		all.ByItem, all.BySkill = append(all.ByItem, one.ByItem...), append(all.BySkill, one.BySkill...)
	}
	return all, nil
}

// replay calls ask for each row that asked does not mark as kernels.Unasked, with the memory from before the row's moment. A new
// memory begins every capacity rows, so the memories before the first such row are skipped.
func (r *rektReader) replay(lane *rekt.Lane, h *dataplane.History, asked []uint8, capacity int, ask func(row int, memory *rekt.Memory)) {
	first := slices.IndexFunc(asked, func(right uint8) bool { return right != kernels.Unasked })
	if first < 0 {
		return
	}
	moments := sequence.MomentsOf(*h)
	var memory *rekt.Memory
	added := 0
	for row := first / capacity * capacity; row < len(asked); row++ {
		if row%capacity == 0 {
			memory, added = &rekt.Memory{}, row
			memory.KeepItems()
		}
		for ; added < int(moments[row]); added++ {
			lane.Add(memory, r.answer(h, added))
		}
		if asked[row] != kernels.Unasked {
			ask(row, memory)
		}
	}
}
