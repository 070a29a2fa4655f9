package evaluate

import (
	"context"
	"sync"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dkt/metric"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/worker/team"
)

// Names of the baselines in results.
const (
	skillMean = "skill_mean"
	logistic  = "logistic"
	starter   = "starter"
)

// baselines holds the metrics of three simple predictors, which ignore model.inputs. They are fitted on the model's
// sequences, so they depend on its history length, but that changes their AUC by less than 0.001.
type baselines struct{ skillMean, logistic, starter metric.Binary }

// byName returns the metrics by baseline name, or nil if the settings do not enable baselines.
func (b *baselines) byName(c *comparison) map[string]metric.Binary {
	if !c.s.Baselines {
		return nil
	}
	return map[string]metric.Binary{skillMean: b.skillMean, logistic: b.logistic, starter: b.starter}
}

// addBaselines adds the parts that measure the baselines, if the settings enable them. answers is passed to plainSets.
// It may first run a plan of its own.
func (c *comparison) addBaselines(ctx context.Context, p *team.Plan, answers *lake.PackedAnswers) (*baselines, error) {
	b := &baselines{}
	if !c.s.Baselines {
		return b, nil
	}
	sets := sync.OnceValue(func() plainSets { return c.plainSets(answers) })
	skills := len(c.data.Skills)
	fitted := func() *starterSums { return fitStarter(sets().training, skills) }
	isLogisticFitted := c.a.Stage.Inputs[logistic] != ""
	if c.team != nil || isLogisticFitted { // otherwise the starter is fitted beside the regression, which takes longer
		sums, err := c.fitStarterInParts(ctx, sets().training)
		if err != nil {
			return nil, err
		}
		fitted = func() *starterSums { return sums }
	}
	cost := costOfLogistic
	if isLogisticFitted {
		cost = costOfScoring
	}
	team.AddPart(p, cost, &b.logistic, func() (metric.Binary, error) { return c.measureLogistic(ctx, sets()) })
	team.AddPart(p, costOfStarter, &b.starter, func() (metric.Binary, error) {
		return measureLogits("starter model", fitted().predict(sets().test, skills), c.test.Right())
	})
	team.AddPart(p, costOfMetrics, &b.skillMean, c.measureSkillMean)
	return b, nil
}

func (c *comparison) measureSkillMean() (metric.Binary, error) {
	z, err := c.sharedSkillMean()
	if err != nil {
		return metric.Binary{}, err
	}
	return measureLogits("skill mean", z, c.test.Right())
}

// plainSets holds the training and test sequences as the logistic regression and the starter model read them.
type plainSets struct {
	training, test *sequence.Set
	items          int // number of items that have their own weight
}

// plainSets converts the sequences for the baselines. answers is the result of readAnswers, and is needed only if the shards
// have no items.
func (c *comparison) plainSets(answers *lake.PackedAnswers) plainSets {
	skills := len(c.data.Skills)
	sets := plainSets{training: c.data.Parts[sequence.Train].Plain(skills), test: c.test.Plain(skills), items: len(c.data.Items)}
	if c.data.ItemNames == nil && answers != nil {
		sets.addItems(answers, c.data.Window)
	}
	return sets
}

// addItems gives the sequences the items of the dataset's answers. The baselines need them even if the model does not read
// items.
func (p *plainSets) addItems(answers *lake.PackedAnswers, window int) {
	itemsOf := func(set *sequence.Set, k int) []int32 {
		at, ok := answers.Students.Find(set.Student(k))
		if !ok {
			return nil
		}
		rows := answers.Students.Rows(at)
		first := set.First(k, window)
		var h dataplane.Answered
		answers.Students.Read(at, min(first, rows), min(first+set.Steps(k)+1, rows), &h)
		return h.Item
	}
	counts := make([]int, len(answers.Items))
	for k := range p.training.Len() {
		sequence.CountItems(counts, &dataplane.History{Item: itemsOf(p.training, k)})
	}
	known := sequence.FrequentItems(counts, answers.Items)
	numbers := sequence.NumberItems(answers.Items, known)
	withItems := func(set *sequence.Set) *sequence.Set {
		return set.Map(func(k int, q *kernels.Sequence) {
			q.Items = make([]int32, len(q.In)+1)
			for t, item := range itemsOf(set, k) {
				q.Items[t] = numbers[item]
			}
		})
	}
	*p = plainSets{training: withItems(p.training), test: withItems(p.test), items: len(known)}
}
