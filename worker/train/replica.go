package train

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/packed"
	"cohort/dataplane/table/value"
	"cohort/dkt/checkpoint"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/kernels/vector"
	"cohort/worker/model"
	"cohort/worker/model/kinds"
)

// rowReader converts the rows of histories to the answers that a replica reads.
type rowReader struct {
	skills, items []int64 // map the histories' skill and item indexes to the numbers in model.Row
	shape         kernels.Shape
}

// newRowReader returns a reader of histories whose skills and items have the given names. Skills and items that the
// model does not know get distinct negative numbers.
func newRowReader(shape kernels.Shape, m checkpoint.Model, skills, items []string) *rowReader {
	r := &rowReader{skills: make([]int64, len(skills)), items: make([]int64, len(items)), shape: shape}
	modelSkills := value.NewVocabulary(m.Skills)
	for k, name := range skills {
		if number, ok := modelSkills.Find(name); ok {
			r.skills[k] = int64(number)
		} else {
			r.skills[k] = int64(-1 - k)
		}
	}
	// A model that was trained without item names reads every item as 0, the unnamed item.
	if m.SkillsOnly {
		return r
	}

	for k, number := range sequence.NumberItems(items, m.Items) {
		if int(number) <= len(m.Items) {
			r.items[k] = int64(number)
		} else {
			r.items[k] = -int64(number)
		}
	}
	return r
}

// answer returns a row of a history as the model reads it. The answer's time also serves as the question's time, unless
// both the history and the model have question times.
func (r *rowReader) answer(h *dataplane.History, row int) model.Row {
	a := model.Row{Skill: r.skills[h.Skill[row]], Item: r.items[h.Item[row]], Right: h.Correct[row] == 1}
	if h.Answered != nil {
		a.Asked = h.Answered[row]
		a.Answered = h.Answered[row]
	}
	if h.Asked != nil && r.shape.Clocks == kernels.TwoClocks {
		a.Asked = h.Asked[row]
	}
	return a
}

// ReplicaLogits are a model's logits for the predicted answers of a test part, in order.
type ReplicaLogits struct {
	ByItem  []float32 // logits with the item and its correction from training
	BySkill []float32 // logits as if the item were unknown
}

// PredictAsReplica predicts the test part the way a serving replica would. c must have items (see WithItems), and
// CanReplay must be true for the model's kind. Unlike a model.Engine, it applies the student's correction, and reads and
// predicts answers on skills that the model does not know. The last argument is passed to Corpus.Asked.
func (c *Corpus) PredictAsReplica(
	p *kernels.Params, m checkpoint.Model, path vector.Path, threads int, simultaneous bool,
) (logits ReplicaLogits, err error) {
	items := c.ItemNames
	if c.rowsBeforeTest != nil {
		items = c.timed.answers.Items
	}
	rows := newRowReader(p.Shape, m, c.Skills, items)
	corrections := correctionsByIndex(m, items)
	if test := c.Parts[sequence.Test]; test != nil {
		logits.ByItem = make([]float32, 0, test.Answers())
		logits.BySkill = make([]float32, 0, test.Answers())
	}

	for students := range c.Tested.Chunks(replayChunkSize) {
		byStudent := make([]ReplicaLogits, students.Len())
		ends := batchEnds(students)
		err := replayAll(p, m, path, threads, c.Window, len(ends)-1, func(r replayer, k int) {
			batch := replicaBatch{rows: rows, player: r, corrections: corrections}
			for student := ends[k]; student < ends[k+1]; student++ {
				h := students.At(student)
				batch.add(&h, c.Asked(h, c.Window, simultaneous), &byStudent[student])
			}
			batch.finish()
		})
		if err != nil {
			return logits, err
		}
		for _, student := range byStudent {
			logits.ByItem = append(logits.ByItem, student.ByItem...)
			logits.BySkill = append(logits.BySkill, student.BySkill...)
		}
	}
	return logits, nil
}

// replayChunkSize is the number of answers whose histories and predictions are unpacked at a time.
const replayChunkSize = 1 << 20

// WithItems returns a corpus whose test histories have items. It reads them from the dataset if c was loaded for a model
// that ignores items.
func (c *Corpus) WithItems(ctx context.Context, b lake.Blobs) (*Corpus, error) {
	// A corpus from After always has items.
	if c.ItemNames != nil || c.rowsBeforeTest != nil {
		return c, nil
	}
	answers, err := c.ReadAnswers(ctx, b)
	if err != nil {
		return nil, fmt.Errorf("cannot read the answers' items: %w", err)
	}

	var builder packed.Builder
	var source dataplane.Answered
	for _, h := range c.Tested.All() {
		found := answers.Students.ReadStudent(h.Student, &source)
		if !found || len(source.Item) != len(h.Skill) {
			return nil, fmt.Errorf("the dataset's answers do not match its shards for student %s", h.Student)
		}
		withItems := dataplane.Answered{History: *h}
		withItems.Item = source.Item
		if err := builder.Add(&withItems); err != nil {
			return nil, err
		}
	}

	result := *c
	result.ItemNames = answers.Items
	result.Tested = builder.Finish()
	return &result, nil
}

// predict returns the logits of the rows of h whose label is not kernels.Unasked. The replay starts at the last reset
// before the first predicted row, because earlier rows cannot affect a prediction. corrections is the result of
// correctionsByIndex.
func (r *rowReader) predict(player replayer, h *dataplane.History, labels []uint8, corrections []float32) (out ReplicaLogits) {
	first := slices.IndexFunc(labels, func(right uint8) bool { return right != kernels.Unasked })
	if first < 0 {
		return out
	}

	student := player.begin(h)
	student.labels = labels
	student.answer = func(row int) model.Row { return r.answer(h, row) }
	student.itemCorrection = func(row int) float32 { return corrections[h.Item[row]] }
	student.predict = func(row int, logit float32) {
		withoutItem := r.answer(h, row)
		withoutItem.Item = 0
		out.ByItem = append(out.ByItem, logit)
		out.BySkill = append(out.BySkill, player.reader.Ask(withoutItem))
	}

	for row := player.lastReset(first); row < len(labels); row++ {
		student.add(row)
	}
	return out
}

// correctionsByIndex returns the model's correction from training for each of the named items.
func correctionsByIndex(m checkpoint.Model, items []string) []float32 {
	// Number the items from 1, because CorrectionsOf ignores the number 0.
	numbers := make([]int32, len(items))
	for k := range numbers {
		numbers[k] = int32(k + 1)
	}
	corrections := make([]float32, len(items))
	for number, correction := range CorrectionsOf(m, items, numbers) {
		corrections[number-1] = correction
	}
	return corrections
}

// CanReplay reports whether the named model kind implements model.Replayer.
func CanReplay(name string) bool {
	kind, _ := kinds.Find(name)
	_, ok := kind.(model.Replayer)
	return ok
}

// replayAll calls work for the numbers 0 to n-1, on several threads that each have their own reader. It
// returns a *model.InputError if the model does not implement model.Replayer.
func replayAll(p *kernels.Params, m checkpoint.Model, path vector.Path, threads, window, n int, work func(r replayer, k int)) error {
	kind, _ := kinds.Find(p.Shape.Architecture)
	replaying, ok := kind.(model.Replayer)
	if !ok {
		return inputf("a model of kind %q does not support replaying a history one answer at a time", p.Shape.Architecture)
	}
	newReader, err := replaying.Readers(m.ServedWeights(p), path)
	if err != nil {
		return fmt.Errorf("kernels: %w", err)
	}

	capacity := windowsOf(kind, window) * window
	var claimed atomic.Int64
	var running sync.WaitGroup
	for range min(max(threads, 1), n) {
		running.Go(func() {
			r := newReplayer(newReader(), m, capacity)
			for k := int(claimed.Add(1)) - 1; k < n; k = int(claimed.Add(1)) - 1 {
				work(r, k)
			}
		})
	}
	running.Wait()
	return nil
}
