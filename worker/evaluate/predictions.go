package evaluate

import (
	"bytes"
	"context"
	"fmt"
	"iter"

	"cohort/dataplane"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/format/predictions"
	"cohort/dataplane/lake"
	"cohort/dataplane/packed"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/worker/task"
	"cohort/worker/team"
	"cohort/worker/train"
)

// outputPredictions is the name of the output with the predictions of a test or an evaluation.
const outputPredictions = "predictions"

// prediction holds a model's predictions for the test students.
type prediction struct {
	data    *train.Corpus
	test    *sequence.Set
	logits  []float32            // one for each predicted answer of test, in order
	answers *lake.PackedAnswers  // see readAnswers; not needed if the shards have items
	fold    int                  // cross-validation fold, or 0
	ids     map[string]answerIDs // see readIDs
}

// readAnswers reads the answers from the dataset, because the shards may lack their items and times. It returns nil if
// the shards do not name a dataset.
func readAnswers(ctx context.Context, env task.Env, data *train.Corpus) (*lake.PackedAnswers, error) {
	if data.Set.Dataset == "" {
		return nil, nil
	}
	answers, err := data.ReadItems(ctx, env.Blobs)
	if err != nil {
		return nil, fmt.Errorf("cannot read the answers' items and times: %w", err)
	}
	return answers, nil
}

// addPredictions adds a part that stores the predictions, and names them in outputs.
func (c *comparison) addPredictions(ctx context.Context, to *team.Plan, p *prediction, outputs map[string]string) {
	cost := costOfPredictions
	if len(p.ids) > 0 && c.a.Stage.CodeLevel() >= featurelevel.DividedStages {
		cost += costOfIDs
	}
	var hash string
	team.AddPart(to, cost, &hash, func() (string, error) { return p.store(ctx, c.env.Blobs) })
	to.Then(func() error {
		outputs[outputPredictions] = hash
		return nil
	})
}

// store stores the per-answer predictions, and returns the file's hash.
func (p *prediction) store(ctx context.Context, b lake.Blobs) (hash string, err error) {
	known, items, err := p.knownAnswers()
	if err != nil {
		return "", err
	}
	write := predictions.Write
	if len(p.ids) > 0 {
		write = predictions.WriteWithIDs
	}
	var file bytes.Buffer
	if err := write(&file, p.each(known, items)); err != nil {
		return "", err
	}
	if hash, err = lake.Write(ctx, b, file.Bytes()); err != nil {
		return "", fmt.Errorf("store predictions: %w", err)
	}
	return hash, nil
}

// knownAnswers returns histories with the items and times of the test students, and the item names. It returns nil if these
// are unavailable.
func (p *prediction) knownAnswers() (known *packed.Histories, items []string, err error) {
	tested := p.data.Tested
	if p.data.ItemNames != nil {
		return tested, p.data.ItemNames, nil
	}
	if p.answers == nil {
		return nil, nil, nil
	}
	known = p.answers.Students
	for k := range tested.Len() {
		if at, ok := known.Find(tested.Student(k)); !ok || known.Rows(at) != tested.Rows(k) {
			return nil, nil, fmt.Errorf("the dataset's answers do not match its shards for student %s", tested.Student(k))
		}
	}
	return known, p.answers.Items, nil
}

// each returns the predicted answers in the order of the test's sequences.
func (p *prediction) each(known *packed.Histories, items []string) iter.Seq[predictions.Answer] {
	return func(yield func(predictions.Answer) bool) {
		next := 0
		var h dataplane.Answered
		for k, q := range p.test.All() {
			student := p.test.Student(k)
			first := p.test.First(k, p.data.Window)
			id := p.ids[student]
			if h.Student != student {
				known.ReadStudent(student, &h)
			}
			for t, right := range q.Right {
				if right == kernels.Unasked {
					continue
				}
				a := predictions.Answer{
					Student: student, Skill: p.data.Skills[int(q.Ask[t])%len(p.data.Skills)],
					Logit: p.logits[next], Right: right == 1, Fold: int32(p.fold),
				}
				if h.Item != nil {
					a.Item = items[h.Item[first+t+1]]
				}
				if h.Answered != nil {
					a.Time = h.Answered[first+t+1]
				}
				a.ID = id.at(first + t + 1)
				next++
				if !yield(a) {
					return
				}
			}
		}
	}
}
