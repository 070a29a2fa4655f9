package train

import (
	"context"
	"fmt"
	"slices"
	"sync"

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
	clocks        int
}

// newRowReader returns a reader of histories whose skills and items have the given names.
func newRowReader(shape kernels.Shape, m checkpoint.Model, skills, items []string) *rowReader {
	r := &rowReader{skills: make([]int64, len(skills)), items: make([]int64, len(items)), clocks: shape.Clocks}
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
		r.items[k] = int64(n)
		if int(n) > len(m.Items) {
			r.items[k] = -int64(n)
		}
	}
	return r
}

// answer returns a row of a history as the model reads it.
func (r *rowReader) answer(h *dataplane.History, row int) model.Row {
	a := model.Row{Skill: r.skills[h.Skill[row]], Item: r.items[h.Item[row]], Right: h.Correct[row] == 1}
	if h.Answered != nil {
		a.Asked = h.Answered[row]
		a.Answered = h.Answered[row]
	}
	if h.Asked != nil && r.clocks == kernels.TwoClocks {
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
func (c *Corpus) PredictAsReplica(p *kernels.Params, m checkpoint.Model, path vector.Path, threads int, simultaneous bool) (all ReplicaLogits, err error) {
	items := c.ItemNames
	if c.rowsBeforeTest != nil {
		items = c.timed.answers.Items
	}
	rows := newRowReader(p.Shape, m, c.Skills, items)
	corrections := correctionsByIndex(m, items)
	if test := c.Parts[sequence.Test]; test != nil {
		all.ByItem = make([]float32, 0, test.Answers())
		all.BySkill = make([]float32, 0, test.Answers())
	}
	for students := range c.Tested.Chunks(replayChunkSize) {
		found := make([]ReplicaLogits, students.Len())
		err := replayAll(p, m, path, threads, c.Window, len(found), func(r replayer, k int) {
			h := students.At(k)
			found[k] = rows.predict(r, &h, c.Asked(h, c.Window, simultaneous), corrections)
		})
		if err != nil {
			return all, err
		}
		for _, one := range found {
			all.ByItem = append(all.ByItem, one.ByItem...)
			all.BySkill = append(all.BySkill, one.BySkill...)
		}
	}
	return all, nil
}

// replayChunkSize is the number of answers whose histories and predictions are unpacked at a time.
const replayChunkSize = 1 << 20

// WithItems returns a corpus whose test histories have items. It reads them from the dataset if c was loaded for a model
// that ignores items.
func (c *Corpus) WithItems(ctx context.Context, b lake.Blobs) (*Corpus, error) {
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
		if !answers.Students.ReadStudent(h.Student, &source) || len(source.Item) != len(h.Skill) {
			return nil, fmt.Errorf("the dataset's answers do not match its shards: student %s", h.Student)
		}
		withItems := dataplane.Answered{History: *h}
		withItems.Item = source.Item
		if err := builder.Add(&withItems); err != nil {
			return nil, err
		}
	}
	player := *c
	player.ItemNames = answers.Items
	player.Tested = builder.Finish()
	return &player, nil
}

// predict returns the logits of the rows of h whose label is not kernels.Unasked. It skips the rows before the last reset
// that precedes the first prediction. corrections is the result of correctionsByIndex.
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
		q := r.answer(h, row)
		q.Item = 0
		out.ByItem = append(out.ByItem, logit)
		out.BySkill = append(out.BySkill, player.reader.Ask(q))
	}
	for row := first / player.capacity * player.capacity; row < len(labels); row++ {
		student.add(row)
	}
	return out
}

// correctionsByIndex returns the model's correction from training for each of the named items.
func correctionsByIndex(m checkpoint.Model, items []string) []float32 {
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

// replayAll calls f for each of n students, on several threads that each have their own reader.
func replayAll(p *kernels.Params, m checkpoint.Model, path vector.Path, threads, window, n int, f func(r replayer, student int)) error {
	kind, _ := kinds.Find(p.Shape.Architecture)
	replaying, ok := kind.(model.Replayer)
	if !ok {
		return inputf("a model of kind %q cannot read one answer at a time", p.Shape.Architecture)
	}
	newReader, err := replaying.Readers(m.ServedWeights(p), path)
	if err != nil {
		return fmt.Errorf("kernels: %w", err)
	}
	capacity := windowsOf(kind, window) * window
	threads = max(threads, 1)
	var running sync.WaitGroup
	for first := range threads {
		running.Go(func() {
			r := replayer{reader: newReader(), capacity: capacity}
			if m.CorrectsStudents {
				r.corrector, _ = r.reader.(model.CorrectingReader)
			}
			for k := first; k < n; k += threads {
				f(r, k)
			}
		})
	}
	running.Wait()
	return nil
}
