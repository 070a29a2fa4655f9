package train

import (
	"context"
	"fmt"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/packed"
	"cohort/dataplane/table/value"
	"cohort/dkt/sequence"
	"cohort/kernels"
)

// timeSplit holds the data that Corpus.After needs for a split by time.
type timeSplit struct {
	past      *Corpus             // the corpus as LoadCorpus returned it
	trained   *packed.Histories   // histories of the training part
	newSkills bool                // true if the model can predict answers on skills that it was not trained on
	answers   *lake.PackedAnswers // all answers in the dataset; nil until After reads them
	untilCut  map[string]int      // per student, the number of rows up to the cutoff time
}

// ByTime reports whether the data is split by time, so that the test answers are those after a cutoff time (Set.Cut).
// It returns false in a cross-validation fold, which always holds out students.
func (c *Corpus) ByTime() bool { return c.timed != nil }

// IsAfterCut reports whether a row of a student's history is after the cutoff time (Set.Cut). It is always false unless
// c was returned by Corpus.After.
func (c *Corpus) IsAfterCut(student string, row int) bool {
	return c.rowsBeforeTest != nil && row >= c.timed.untilCut[student]
}

// ReadAnswers returns the dataset's answers from which the corpus's histories were built. The caller must not modify
// them.
func (c *Corpus) ReadAnswers(ctx context.Context, b lake.Blobs) (*lake.PackedAnswers, error) {
	// A corpus from After already holds all answers.
	if c.rowsBeforeTest != nil {
		return c.timed.answers, nil
	}
	return lake.ReadPackedAnswers(ctx, b, c.Set.Dataset, c.Set.MultiSkill, c.Set.Cut)
}

// ReadItems is like ReadAnswers for a caller that needs no response times. It reads nothing if the shards have the
// items.
func (c *Corpus) ReadItems(ctx context.Context, b lake.Blobs) (*lake.PackedAnswers, error) {
	if c.rowsBeforeTest == nil && c.ItemNames != nil && c.all != nil {
		return &lake.PackedAnswers{Skills: c.Skills, Items: c.ItemNames, Students: c.all}, nil
	}
	return c.ReadAnswers(ctx, b)
}

// After returns a corpus for testing on the answers that are later than the given time, which must not be before the
// cutoff time (Set.Cut). ByTime must be true.
//
// In the result, Tested holds the whole history of each student with such an answer, but only the later answers are
// predicted. Skills lists the model's skills (Set.Skills), followed by the skills that first occur after the cutoff.
// The sequences lack difficulty levels and response-time bins. They are suitable for baselines, but a model's engine
// cannot read them.
func (c *Corpus) After(ctx context.Context, b lake.Blobs, at int64) (*Corpus, error) {
	t := c.timed
	rowsBeforeTest, err := t.readRowsUntil(ctx, b, at)
	if err != nil {
		return nil, fmt.Errorf("read the answers after the cutoff time: %w", err)
	}
	skills, skillNumbers := extendSkills(c.Set.Skills, t.answers.Skills)

	later := *t.past
	later.rowsBeforeTest = rowsBeforeTest
	later.Skills = skills
	later.Inputs = nil
	later.validated = nil
	later.Parts[sequence.Valid] = &sequence.Set{}
	later.testOptions.Vocabulary = kernels.Vocabulary{Skills: len(skills)}
	later.Parts[sequence.Train], err = t.plainTrainingPart(later.testOptions)
	if err != nil {
		return nil, fmt.Errorf("cut histories into windows: %w", err)
	}

	if later.ItemNames != nil {
		later.ItemNames = t.answers.Items
		later.itemNumbers = sequence.NumberItems(t.answers.Items, later.Items)
	}
	later.testOptions.Items = later.itemNumbers
	modelSkills := len(c.Set.Skills)
	// Predict only the rows after the given time. Skip new skills, unless the model can predict them.
	later.testOptions.Only = func(h *dataplane.History, row int) bool {
		if row < rowsBeforeTest[h.Student] {
			return false
		}
		return t.newSkills || int(h.Skill[row]) < modelSkills
	}
	later.Tested = later.laterHistories(skillNumbers)
	later.Parts[sequence.Test], err = sequence.CutPacked(later.Tested, later.testOptions)
	if err != nil {
		return nil, fmt.Errorf("cut histories into windows: %w", err)
	}
	return &later, nil
}

// readRowsUntil returns each student's number of rows up to the given time. The first call also fills t.answers and
// t.untilCut.
func (t *timeSplit) readRowsUntil(ctx context.Context, b lake.Blobs, at int64) (_ map[string]int, err error) {
	set := t.past.Set
	if t.untilCut == nil {
		t.answers, err = lake.ReadPackedAnswers(ctx, b, set.Dataset, set.MultiSkill, nil)
		if err != nil {
			return nil, err
		}
		t.untilCut, err = lake.CountRowsUntil(ctx, b, set.Dataset, set.MultiSkill, set.Cut.At)
		if err != nil {
			return nil, err
		}
	}
	if at == set.Cut.At {
		return t.untilCut, nil
	}
	return lake.CountRowsUntil(ctx, b, set.Dataset, set.MultiSkill, at)
}

// extendSkills returns the known skills, followed by any names that are not among them. numbers[k] is the index of
// names[k] in that list. Names are matched the same way as in replicas.
func extendSkills(known, names []string) (skills []string, numbers []int32) {
	skills = slices.Clone(known)
	vocabulary := value.NewVocabulary(known)
	for _, name := range names {
		k, ok := vocabulary.Find(name)
		if !ok {
			k = len(skills)
			skills = append(skills, name)
		}
		numbers = append(numbers, int32(k))
	}
	return skills, numbers
}

// plainTrainingPart cuts the training histories into windows, without difficulty levels and response-time bins. o holds
// the test part's options.
func (t *timeSplit) plainTrainingPart(o sequence.Options) (*sequence.Set, error) {
	o.Windows = 0
	return t.past.recent.cut(t.trained.WithoutInputs(), o)
}

// laterHistories returns the whole histories of the students who have test answers. numbers maps the dataset's skill
// indexes to indexes in c.Skills.
func (c *Corpus) laterHistories(numbers []int32) *packed.Histories {
	histories := c.timed.answers.Students
	hasTestAnswers := func(k int) bool { return histories.Rows(k) > c.rowsBeforeTest[histories.Student(k)] }
	return histories.Select(hasTestAnswers).Renumbered(numbers, nil)
}
