package lake

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/support/intern"
	"cohort/dataplane/table/value"
)

// Answers has the answers of a dataset by student, after events of the same answer have been
// merged.
type Answers struct {
	Dataset, Mask string // ID of the dataset and fingerprint of its mask key
	MultiSkill    string // how the events of an answer were merged
	Cut           *Cut   // the later events were not read; nil: all were read

	Skills   []string             // in shortlex order; the histories' Skill is an index in it
	Items    []string             // in order of first occurrence; the histories' Item is an index in it
	Students []dataplane.Answered // by ascending masked id
}

// ReadAnswers reads a dataset and merges the events of each answer, in the way that multiSkill says
// (Combine, Repeat or First). If an answer and skill are recorded several times, the first record
// counts.
func ReadAnswers(ctx context.Context, b Blobs, dataset, multiSkill string) (*Answers, error) {
	return ReadAnswersBefore(ctx, b, dataset, multiSkill, nil)
}

// ReadAnswersBefore is ReadAnswers for the events before a cut, as if the dataset had no others. A nil cut reads all events.
func ReadAnswersBefore(ctx context.Context, b Blobs, dataset, multiSkill string, cut *Cut) (*Answers, error) {
	m, err := readManifestFor(ctx, b, dataset, multiSkill)
	if err != nil {
		return nil, err
	}
	parts, students := make([]partNames, len(m.Parts)), make([][]dataplane.Answered, len(m.Parts))
	err = inParallel(ctx, len(parts), m.Events, func() func(context.Context, int) error {
		return func(ctx context.Context, k int) (err error) {
			parts[k], err = m.readHistories(ctx, b, k, dataset, multiSkill, cut, func(h *dataplane.Answered) error {
				students[k] = append(students[k], cloneHistory(h))
				return nil
			})
			return err
		}
	})
	if err != nil {
		return nil, err
	}
	all := &Answers{Dataset: dataset, Mask: m.Mask, MultiSkill: multiSkill, Cut: cut, Students: slices.Concat(students...)}
	var numbers []partNumbers
	all.Skills, all.Items, numbers = joinNames(parts)
	for k := range students {
		for _, h := range students[k] {
			replaceNumbers(h.Skill, numbers[k].skills)
			replaceNumbers(h.Item, numbers[k].items)
		}
	}
	slices.SortFunc(all.Students, func(a, b dataplane.Answered) int { return strings.Compare(a.Student, b.Student) })
	return all, nil
}

// readManifestFor reads the manifest of a dataset whose answers are to be merged as multiSkill says.
func readManifestFor(ctx context.Context, b Blobs, dataset, multiSkill string) (*Manifest, error) {
	if multiSkill != Combine && multiSkill != Repeat && multiSkill != First {
		return nil, fmt.Errorf("multi_skill %q is unknown; use combine, repeat or first", multiSkill)
	}
	return ReadManifest(ctx, b, dataset)
}

func cloneHistory(h *dataplane.Answered) dataplane.Answered {
	return dataplane.Answered{Elapsed: slices.Clone(h.Elapsed), History: dataplane.History{
		Student: strings.Clone(h.Student), Skill: slices.Clone(h.Skill), Correct: slices.Clone(h.Correct), Item: slices.Clone(h.Item),
		Again: slices.Clone(h.Again), Together: slices.Clone(h.Together), Answered: slices.Clone(h.Answered), Asked: slices.Clone(h.Asked),
	}}
}

// partNames has the skills and items of one part of a dataset, in the order of their first occurrence.
type partNames struct{ skills, items intern.Texts }

// historyBuilder makes the histories of one part, whose events come student by student.
type historyBuilder struct {
	partNames
	merger
	multiSkill string
	events     []dataplane.Event  // of the current student
	columns    dataplane.Answered // memory of the history
}

// readHistories calls visit with the history of each student of part k, which is valid until visit returns. Its Skill and Item are
// numbers of the part's own names. Events after the cut are skipped.
func (m *Manifest) readHistories(
	ctx context.Context, b Blobs, k int, dataset, multiSkill string, cut *Cut, visit func(*dataplane.Answered) error,
) (partNames, error) {
	a := historyBuilder{multiSkill: multiSkill}
	err := m.readPart(ctx, b, k, func(e *dataplane.Event) (err error) {
		if cut.Excludes(e.Time) {
			return nil
		}
		if len(a.events) > 0 && e.Student != a.events[0].Student {
			err = visit(a.endStudent())
		}
		a.events = append(a.events, *e)
		return err
	})
	if err == nil && len(a.events) > 0 {
		err = visit(a.endStudent())
	}
	if err != nil {
		return partNames{}, fmt.Errorf("dataset %s, %w", dataset, err)
	}
	return a.partNames, nil
}

// endStudent converts the events of the current student to a history.
func (a *historyBuilder) endStudent() *dataplane.Answered {
	c := &a.columns
	c.Student, c.Skill, c.Item, c.Correct, c.Elapsed = a.events[0].Student, c.Skill[:0], c.Item[:0], c.Correct[:0], c.Elapsed[:0]
	c.Again, c.Together, c.Answered, c.Asked = c.Again[:0], c.Together[:0], c.Answered[:0], c.Asked[:0]
	merged := a.merge(a.events)
	for k := range merged {
		of, first := &merged[k], len(c.Skill)
		for n, skill := range of.steps(a.multiSkill) {
			a.addStep(c, of.first, skill, min(n, 1))
		}
		if k > 0 && of.first.Moment().Is(merged[k-1].first.Moment()) {
			c.Together[first] = 1
		}
	}
	h := *c
	if !slices.ContainsFunc(h.Answered, isTime) {
		h.Answered, h.Asked = nil, nil
	}
	for _, marks := range []*[]uint8{&h.Again, &h.Together} {
		if !slices.Contains(*marks, 1) {
			*marks = nil
		}
	}
	a.events = a.events[:0]
	return &h
}

// addStep appends one step to a history. again is 1 for a further skill of the step before.
func (a *historyBuilder) addStep(h *dataplane.Answered, e *dataplane.Event, skill string, again int) {
	right := uint8(0)
	if e.Correct {
		right = 1
	}
	skillNumber, _ := a.skills.Add(skill)
	itemNumber, _ := a.items.Add(e.Item)
	h.Skill, h.Correct = append(h.Skill, int32(skillNumber)), append(h.Correct, right)
	h.Item, h.Elapsed = append(h.Item, int32(itemNumber)), append(h.Elapsed, int32(e.Elapsed))
	h.Again, h.Together = append(h.Again, uint8(again)), append(h.Together, 0)
	answered, asked := int64(0), int64(0)
	if value.Clock(e.Time) {
		answered = e.Time / 1000
		asked = answered - e.Elapsed
	}
	h.Answered, h.Asked = append(h.Answered, answered), append(h.Asked, asked)
}

func isTime(ms int64) bool { return ms != 0 }

// partNumbers has the numbers that skills and items have in a whole dataset, by those that they have in a part.
type partNumbers struct{ skills, items []int32 }

// joinNames returns the names of all parts as Answers has them, and their numbers by part.
func joinNames(parts []partNames) (skills, items []string, numbers []partNumbers) {
	var all partNames
	for k := range parts {
		numbersIn(&all.skills, parts[k].skills.All())
	}
	skills = slices.SortedFunc(slices.Values(all.skills.All()), dataplane.Shortlex)
	all.skills = intern.Texts{}
	numbersIn(&all.skills, skills)
	for k := range parts {
		numbers = append(numbers, partNumbers{numbersIn(&all.skills, parts[k].skills.All()), numbersIn(&all.items, parts[k].items.All())})
	}
	return skills, all.items.All(), numbers
}

// numbersIn adds names to a table, and returns their numbers.
func numbersIn(table *intern.Texts, names []string) []int32 {
	numbers := make([]int32, len(names))
	for k, name := range names {
		number, _ := table.Add(name)
		numbers[k] = int32(number)
	}
	return numbers
}

func replaceNumbers(column, by []int32) {
	for k, n := range column {
		column[k] = by[n]
	}
}
