package evaluate

import (
	"fmt"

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
)

// measureBaselines tests simple predictors. They see the same of each answer, whatever the model takes.
// Only how far back they count is as the model's sequences reach, which moves AUC by less than 0.001.
// answers is the result of readAnswers, and is needed only if the shards have no items.
func measureBaselines(c *train.Corpus, answers *lake.Answers, seed uint32) (map[string]metric.Binary, error) {
	o := baseline.Options{Skills: len(c.Skills), Items: len(c.Items), Seed: seed}
	learnt, test := c.Parts[sequence.Train].Plain(o.Skills), c.Parts[sequence.Test].Plain(o.Skills)
	mean, err := baseline.SkillMean(learnt, test, o.Skills)
	if err != nil {
		return nil, fmt.Errorf("skill mean: %w", err)
	}
	if c.ItemNames == nil && answers != nil {
		o.Items = addItems(c, answers, learnt, test)
	}
	regression, err := baseline.Regression(learnt, test, o)
	if err != nil {
		return nil, fmt.Errorf("logistic regression: %w", err)
	}
	return map[string]metric.Binary{skillMean: mean, logistic: regression}, nil
}

// addItems gives sequences the items that the model does not read, from the events of the dataset. It
// returns how many are known from the training part.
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
