package extract

import (
	"cmp"
	"context"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/decision"
	"cohort/dataplane/lake"
	"cohort/dataplane/source"
	"cohort/dataplane/table"
	"cohort/worker/task"
)

// recordedPlan is a plan of the extraction that a run reproduces, or of an extraction that it has continued.
type recordedPlan struct {
	*lake.Plan
	keepsRecords bool // see decision.KeepsRecords
	stampsFiles  bool // see lake.Extraction.StampsFiles
}

// recordedPlans returns the plans that a reproduction reads, oldest first. It returns nil for any other run.
func recordedPlans(ctx context.Context, c *config) (plans []recordedPlan, err error) {
	if c.recorded == nil {
		return nil, nil
	}
	if err := checkRecordedMask(ctx, c); err != nil {
		return nil, err
	}
	for hash := c.files["recorded"]; hash != ""; {
		e, err := lake.ReadExtraction(ctx, c.env.Blobs, hash)
		if err != nil {
			return nil, err
		}
		if e.Retained > 0 || e.RetainsOmitted {
			return nil, &dataplane.InputError{File: c.name(), Text: "some answers had already expired before the training run", Expired: true}
		}
		hash = e.Base
		if e.Plan == "" {
			continue // extractions of files have no plan: the whole file is read
		}
		p, err := lake.ReadPlan(ctx, c.env.Blobs, e.Plan)
		if err != nil {
			return nil, err
		}
		if !p.ReadsNothing {
			plans = append(plans, recordedPlan{p, decision.KeepsRecords(e.MoveRule), e.StampsFiles})
		}
		if p.Rereads {
			break
		}
	}
	slices.Reverse(plans)
	return plans, nil
}

// checkRecordedMask returns an error unless the recorded dataset is masked with this job's key. With different keys, students
// cannot be matched.
func checkRecordedMask(ctx context.Context, c *config) error {
	m, err := lake.ReadManifest(ctx, c.env.Blobs, c.recorded.Dataset)
	if err != nil {
		return err
	}
	if m.Mask != c.mask.Fingerprint() {
		return task.Inputf("mask key %s differs from the key that was used when the recorded dataset was extracted",
			cmp.Or(c.s.MaskKey, "(none)"))
	}
	return nil
}

// readRecordedPlans reads each plan by itself and by its own rules, as the original runs did, so that the events are the same.
func readRecordedPlans(ctx context.Context, src source.Source, plans []recordedPlan, to *table.Reader) error {
	files := to.Files
	for _, p := range plans {
		to.Files = files
		if files != nil && !p.stampsFiles {
			to.Files = unorderedFiles{files}
		}
		read := readPlan
		if to.KeepsRecords && !p.keepsRecords {
			read = readPlanWithoutMarkers
		}
		if err := read(ctx, src, p.Plan, to); err != nil {
			return err
		}
	}
	return nil
}

// unorderedFiles gives no file a place, as below feature level 28.
type unorderedFiles struct{ files table.FileStamper }

// BeginStampedFile implements table.FileStamper.
func (u unorderedFiles) BeginStampedFile(string) { u.files.BeginStampedFile("") }

// NoteRow implements table.FileStamper.
func (unorderedFiles) NoteRow(_, _ int64) {}

// readPlanWithoutMarkers reads a plan from below feature level 27, which a later extraction has continued.
func readPlanWithoutMarkers(ctx context.Context, src source.Source, plan *lake.Plan, to *table.Reader) error {
	emit := to.Emit
	to.KeepsRecords = false
	to.Emit = func(e dataplane.Event) error {
		e.Updated = decision.ScaleRevision(e.Updated)
		return emit(e)
	}
	err := readPlan(ctx, src, plan, to)
	to.KeepsRecords = true
	to.Emit = emit
	return err
}
