package evaluate

import (
	"fmt"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dkt/baseline"
	"cohort/dkt/metric"
	"cohort/dkt/sequence"
	"cohort/worker/train"
)

// Names of the baselines in results.
const (
	skillMean = "skill_mean"
	logistic  = "logistic"
	starter   = "starter"
)

// baselines holds the metrics of three simple predictors, which ignore model.inputs. They are fitted on the model's
// sequences, so they depend on its history length, but that changes their AUC by less than 0.001. The measure methods
// may run concurrently, and do nothing unless the settings enable baselines.
type baselines struct{ skillMean, logistic, starter metric.Binary }

// byName returns the metrics by baseline name, or nil if the settings do not enable baselines.
func (b *baselines) byName(c *comparison) map[string]metric.Binary {
	if !c.s.Baselines {
		return nil
	}
	return map[string]metric.Binary{skillMean: b.skillMean, logistic: b.logistic, starter: b.starter}
}

func (b *baselines) measureSkillMean(c *comparison) (err error) {
	if !c.s.Baselines {
		return nil
	}
	z := c.skillMean // already computed in an evaluate stage; nil in a test stage
	if z == nil {
		if z, err = c.skillMeanLogits(); err != nil {
			return err
		}
	}
	if b.skillMean, err = metric.Compute(z, c.test.Right()); err != nil {
		return fmt.Errorf("skill mean: %w", err)
	}
	return nil
}

// measureLogistic fits and measures the logistic regression, and then the starter model on the same sequences. answers is
// the result of readAnswers, and is needed only if the shards have no items.
func (b *baselines) measureLogistic(c *comparison, answers *lake.Answers) (err error) {
	if !c.s.Baselines {
		return nil
	}
	c.env.Progress(wire.Progress{Message: "fitting the baselines"})
	o := baseline.Options{Skills: len(c.data.Skills), Items: len(c.data.Items), Seed: c.s.Train.Seed}
	learnt, test := c.data.Parts[sequence.Train].Plain(o.Skills), c.test.Plain(o.Skills)
	if c.data.ItemNames == nil && answers != nil {
		o.Items = addItems(c.data, answers, learnt, test)
	}
	if b.logistic, err = baseline.Regression(learnt, test, o); err != nil {
		return fmt.Errorf("logistic regression: %w", err)
	}
	if b.starter, err = metric.Compute(starterLogits(learnt, test, o.Skills), test.Right()); err != nil {
		return fmt.Errorf("starter model: %w", err)
	}
	return nil
}

// addItems sets the Items of the training and test sequences from the dataset's answers. The baseline needs them even
// if the model does not read items. It returns the number of items that have enough training answers to get their own
// weight.
func addItems(c *train.Corpus, answers *lake.Answers, learnt, test *sequence.Set) (known int) {
	byStudent := make(map[string][]int32, len(answers.Students))
	for k := range answers.Students {
		byStudent[answers.Students[k].Student] = answers.Students[k].Item
	}
	rows := func(set *sequence.Set, k int) []int32 {
		items, first := byStudent[set.Student(k)], set.First(k, c.Window)
		return items[min(first, len(items)):min(first+len(set.Seqs[k].In)+1, len(items))]
	}
	var trained []dataplane.History
	for k := range learnt.Seqs {
		trained = append(trained, dataplane.History{Item: rows(learnt, k)})
	}
	names := sequence.KnownItems(trained, answers.Items)
	numbers := sequence.NumberItems(answers.Items, names)
	for _, set := range []*sequence.Set{learnt, test} {
		for k := range set.Seqs {
			q := &set.Seqs[k]
			q.Items = make([]int32, len(q.In)+1)
			for t, item := range rows(set, k) {
				q.Items[t] = numbers[item]
			}
		}
	}
	return len(names)
}
