package stage

import (
	"context"
	"encoding/json"
	"errors"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/source"
)

// readMode says how an extraction reads its source if it has a base.
type readMode int

const (
	readNew   readMode = iota // only the rows after the base's plan
	readAgain                 // all rows of the base's source; see lake.Plan.Rereads
	readOther                 // like readAgain, but the base's plan is for another source
)

// Advice in the errors of a run that cannot keep the stored answers by itself.
const (
	acceptGapAdvice = wire.AdviceAfterChangedSource
	freshAdvice     = "To keep only what the job reads from the source now, run the job once with --set fresh=true"
)

// ErrReused means that an earlier extraction has already read the same data. The coordinator has completed the stage
// with that extraction's result.
var ErrReused = errors.New("no new data: reusing the earlier result")

// committedPlan returns the plan that the coordinator has stored for the stage. If no earlier attempt committed a plan,
// it creates and commits one.
func (x *extractor) committedPlan(ctx context.Context, src source.Source) (*lake.Plan, error) {
	hash := x.a.Stage.Plan
	if hash == "" {
		x.env.Progress(wire.Progress{Message: "looking for what is new in " + x.name()})
		made, err := x.makePlan(ctx, src)
		if err != nil {
			return nil, err
		}
		var reused bool
		if hash, reused, err = x.env.Commit(ctx, made); err != nil {
			return nil, err
		}
		if reused {
			x.env.Logger.Info("nothing new in the source")
			return nil, ErrReused
		}
	}
	x.made.Plan = hash
	plan, err := lake.ReadPlan(ctx, x.env.Blobs, hash)
	if err != nil {
		return nil, err
	}
	x.made.Base = plan.Base
	x.made.At = plan.At
	return plan, nil
}

// makePlan makes a plan that continues after the stage's last extraction, and returns its hash. If
// the source has nothing new, it returns the hash of the last plan.
func (x *extractor) makePlan(ctx context.Context, src source.Source) (hash string, err error) {
	p := &lake.Plan{At: x.a.At}
	hasNew := true
	if base := x.in["base"]; base != "" && x.a.Last != "" {
		p.Base = continuedBase(src, base)
		hasNew, err = x.planAfterBase(ctx, src, p)
	} else {
		p.Source, _, err = src.Plan(ctx, nil)
	}
	if err != nil || !hasNew {
		return x.a.Last, err
	}
	return lake.WritePlan(ctx, x.env.Blobs, p)
}

// keepsAnswers reports whether the extraction builds on answers that its source may no longer have.
func (x *extractor) keepsAnswers() bool {
	return x.a.Stored != nil && x.in["base"] != "" && x.source.KeepsExpiredAnswers()
}

// planAfterBase completes the plan of an extraction that has a base, and reports whether there is anything to read.
func (x *extractor) planAfterBase(ctx context.Context, src source.Source, p *lake.Plan) (hasNew bool, err error) {
	if x.mode == readOther {
		return true, planReread(ctx, src, p, nil)
	}
	last, err := lake.ReadPlan(ctx, x.env.Blobs, x.a.Last)
	if err != nil {
		return false, err
	}
	p.Source, hasNew, err = src.Plan(ctx, last.Source)
	if errors.Is(err, source.ErrRowsChanged) {
		x.env.Logger.Info("earlier rows have changed: reading the whole source again, on one worker")
		return true, planReread(ctx, src, p, nil)
	}
	if refusal, ok := errors.AsType[*dataplane.InputError](err); ok && x.keepsAnswers() {
		return true, x.planAfterRefusal(ctx, src, p, last.Source, *refusal)
	}
	if err != nil || !x.keepsAnswers() {
		return hasNew, err
	}
	if s, ok := src.(source.GapCounter); ok && hasNew {
		if p.Gap, err = s.Gap(p.Source); err != nil {
			return false, err
		}
	}
	hasNewLookup := x.in["base"] == x.a.Stored.Hash && x.in["lookup"] != x.a.Stored.Lookup
	if x.mode == readAgain || (hasNewLookup && !hasNew) {
		return true, planReread(ctx, src, p, last.Source)
	}
	if files, ok := src.(source.FileSource); ok && hasNew {
		_, isWithdrawn, err := x.findValidated(ctx, files, last.Source)
		if err != nil || !isWithdrawn {
			return true, err
		}
		return true, planReread(ctx, src, p, last.Source) // a new file may be the correction of the withdrawn file
	}
	if hasNew {
		return true, nil
	}
	return x.acceptsRecordedGap(ctx)
}

// planReread makes a plan cover the whole source. last is the source's previous plan, or nil.
func planReread(ctx context.Context, src source.Source, p *lake.Plan, last json.RawMessage) (err error) {
	p.Rereads = true
	p.KeepsMissing = true
	if files, ok := src.(source.FileSource); ok {
		p.Source, err = files.PlanAgain(ctx, last)
		return err
	}
	p.Source, _, err = src.Plan(ctx, nil)
	return err
}

// planAfterRefusal plans a reread of a source that cannot continue its last plan. Replaced files need no permission.
func (x *extractor) planAfterRefusal(ctx context.Context, src source.Source, p *lake.Plan, last json.RawMessage, refusal dataplane.InputError) error {
	if err := planReread(ctx, src, p, last); err != nil || x.source.AcceptGap {
		return err
	}
	files, ok := src.(source.FileSource)
	if !ok {
		refusal.Text += ". " + acceptGapAdvice
		return &refusal
	}
	validated, isWithdrawn, err := x.findValidated(ctx, files, last)
	if err != nil {
		return err
	}
	if validated != "" && !isWithdrawn {
		p.Base = validated // all later files can be read again, so nothing of a broken file needs to remain
	}
	// If no file has expired, a missing answer was removed from its file, and only the user knows whether that was intended.
	p.KeepsMissing, err = files.LacksFiles(ctx, nil, last)
	return err
}

// findValidated returns the last extraction that passed validation, if the base is a later increment of it. isWithdrawn reports
// whether a file that was read since then is gone.
func (x *extractor) findValidated(ctx context.Context, files source.FileSource, last json.RawMessage) (hash string, isWithdrawn bool, err error) {
	if x.a.Previous == "" || x.a.Previous == x.in["base"] || x.a.Previous == wire.ErasedFile {
		return "", false, nil
	}
	validated, err := findAncestor(ctx, x.env.Blobs, x.in["base"], x.a.Previous)
	if err != nil || validated == nil {
		return "", false, err
	}
	since, err := lake.ReadPlan(ctx, x.env.Blobs, validated.Plan)
	if err != nil {
		return "", false, err
	}
	isWithdrawn, err = files.LacksFiles(ctx, since.Source, last)
	if _, isOtherKind := errors.AsType[*dataplane.InputError](err); isOtherKind {
		return "", false, nil
	}
	return x.a.Previous, isWithdrawn, err
}

// findAncestor returns the manifest of the extraction ancestor, or nil if the extraction hash does not build on it. It compares
// plans, because an erasure changes the hashes of extractions.
func findAncestor(ctx context.Context, b lake.Blobs, hash, ancestor string) (*lake.Extraction, error) {
	wanted, err := lake.ReadExtraction(ctx, b, ancestor)
	for err == nil && hash != "" {
		var e *lake.Extraction
		if e, err = lake.ReadExtraction(ctx, b, hash); err != nil {
			break
		}
		if e.Plan == wanted.Plan {
			return wanted, nil
		}
		hash = e.Base
	}
	if errors.Is(err, lake.ErrNotFound) {
		err = nil
	}
	return nil, err
}
