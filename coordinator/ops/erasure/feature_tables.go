package erasure

import (
	"context"
	"slices"

	"cohort/coordinator/experiments/datasplit"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dkt/feature"
	"cohort/dkt/sequence"
)

// rewriteTables removes the erased students from the tables of a set whose dataset already lacks them. Unless refits is set, the
// remaining items keep their difficulties.
func (f *finder) rewriteTables(ctx context.Context, set *lake.FeatureSet, refits bool) error {
	for k := range set.Tables {
		if t := &set.Tables[k]; t.ByStudent() {
			if err := f.dropErasedRows(ctx, t, set.Mask); err != nil {
				return err
			}
		}
	}
	set.Students = set.Table(feature.Users).Rows

	answers, err := recountAnswers(ctx, f.blobs, set)
	if err != nil {
		return err
	}
	rows, err := remainingItems(ctx, f.blobs, set, answers, refits)
	if err != nil {
		return err
	}
	items := set.Table(feature.Items)
	items.Parts = nil
	items.Rows = 0
	return items.Write(ctx, f.blobs, feature.ItemTable(rows))
}

// dropErasedRows rewrites the parts of a table in which the search has found erased students.
func (f *finder) dropErasedRows(ctx context.Context, t *lake.FeatureTable, mask string) error {
	for k, old := range t.Parts {
		if old.Hash == "" || f.eraser.Clean[old.Hash] {
			continue
		}
		rows, err := t.Read(ctx, f.blobs, k)
		if err != nil {
			return err
		}
		if t.Parts[k], err = t.WritePart(ctx, f.blobs, k, f.remainingRows(rows, mask)); err != nil {
			return err
		}
		t.Rows -= old.Rows - t.Parts[k].Rows
		f.eraser.Clean[t.Parts[k].Hash] = true
	}
	return nil
}

func (f *finder) remainingRows(rows *dataplane.Table, mask string) *dataplane.Table {
	kept := rows.Empty()
	students := rows.Columns[0].Texts
	for from, to := 0, 0; from < len(students); from = to {
		for to < len(students) && students[to] == students[from] {
			to++
		}
		if f.forgotten.FindMasked(mask, students[from]) == "" {
			kept.Append(rows, from, to)
		}
	}
	return kept
}

// recountAnswers reads a set's dataset as the features stage does. It sets set.Events, and returns the training students' answers.
func recountAnswers(ctx context.Context, blobs lake.Blobs, set *lake.FeatureSet) (*feature.Collector, error) {
	dataset, err := lake.ReadManifest(ctx, blobs, set.Dataset)
	if err != nil {
		return nil, err
	}
	split := wire.Split{Test: set.Settings.Test, Valid: set.Settings.Valid, Seed: set.Settings.Seed}
	partOf, err := datasplit.PartByStudent(ctx, blobs, set.Settings.Folds, split)
	if err != nil {
		return nil, err
	}
	answers := feature.NewCollector()
	answers.Of = set.Code
	set.Events = 0
	addStudent := func(events []dataplane.Event) error {
		student := events[0].Student
		events = slices.DeleteFunc(events, func(e dataplane.Event) bool { return set.Cut != feature.All && e.Time >= set.Cut })
		set.Events += int64(len(events))
		if part, ok := partOf(student); ok && part == sequence.Train {
			answers.Add(student, events)
		}
		return nil
	}
	for k := range dataset.Parts {
		if err := dataset.ReadPartStudents(ctx, blobs, k, addStudent); err != nil {
			return nil, err
		}
	}
	return answers, nil
}

// remainingItems returns the rows of a set's new item table. It updates set.Fit if it fits the difficulties.
func remainingItems(
	ctx context.Context, blobs lake.Blobs, set *lake.FeatureSet, answers *feature.Collector, refits bool,
) ([]feature.ItemRow, error) {
	if !refits {
		old, err := set.Table(feature.Items).Read(ctx, blobs, 0)
		if err != nil {
			return nil, err
		}
		rows := answers.Count()
		if feature.CopyDifficulties(rows, old) { // fails if the erasure has changed the spelling of items
			return rows, nil
		}
	}
	rows, fit, err := answers.Fit(ctx, func(int) {})
	set.Fit = lake.ItemFit(fit)
	return rows, err
}
