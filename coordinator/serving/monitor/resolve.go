package monitor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/service"
	"cohort/coordinator/serving/itemreport"
	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
)

const (
	maxItemBytes   = 256
	maxReasonBytes = 1000
	// clockTolerance is how far a client's clock may be ahead of the leader's clock.
	clockTolerance = 15 * time.Minute
)

// resolveItem handles POST /v1/items/resolutions.
func (s *Service) resolveItem(r *http.Request, q wire.ResolveItemRequest) (made wire.ItemResolution, err error) {
	v := s.State.Read()
	if err := cmp.Or(service.CheckLevel(v, wire.CmdResolveItem), checkResolveRequest(q)); err != nil {
		return made, err
	}
	m, err := reportedVersion(v, cmp.Or(q.Model, r.Header.Get(wire.HeaderModel)))
	if err != nil {
		return made, err
	}
	report, err := s.findItem(r.Context(), v, m, q.Item)
	if err != nil {
		return made, err
	}
	made = wire.ItemResolution{Model: m.Name, Course: courseOf(v, m), Item: value.Name(q.Item), Verdict: q.Verdict, Reason: q.Reason}
	if q.Verdict == wire.VerdictSound {
		if report == nil || report.Finding == "" {
			return made, service.Conflict("question %q has no finding in %s@%d, so there is nothing to dismiss", q.Item, m.Name, m.Version)
		}
		made.Dismissed = &wire.DismissedFinding{Finding: report.Finding, Correct: report.Correct}
	} else {
		until, err := parseUntil(q.Until, s.Now())
		if err != nil {
			return made, err
		}
		made.Until = until.Format(time.RFC3339Nano)
		if same, err := findExclusion(v, made, until); same != nil || err != nil {
			return *same, err
		}
	}
	out, err := s.commitRequest(r, wire.CmdResolveItem, wire.ResolveItem{Resolution: made})
	if err != nil {
		return made, err
	}
	made, ok := s.State.Read().Resolution(out.ID)
	if !ok {
		return made, service.Conflict("resolution %s was made, but has since been undone", out.ID)
	}
	return made, nil
}

// undoResolution handles POST /v1/items/resolutions/{id}/delete.
func (s *Service) undoResolution(r *http.Request) (wire.SubmitReply, error) {
	v := s.State.Read()
	if err := service.CheckLevel(v, wire.CmdUndoResolution); err != nil {
		return wire.SubmitReply{}, err
	}
	id := r.PathValue("id")
	had, _ := v.Resolution(id) // the state rejects an unknown ID, unless the request is a retry
	out, err := s.commitRequest(r, wire.CmdUndoResolution, wire.UndoResolution{ID: id, Model: had.Model, Item: had.Item})
	return wire.SubmitReply{ID: out.ID, Index: out.Index}, err
}

// commitRequest commits a command on behalf of the caller, at most once for the request's ID.
func (s *Service) commitRequest(r *http.Request, n wire.Number, command any) (wire.Outcome, error) {
	env, err := state.Envelope(n, command, access.Of(r.Context()).Name, r.Header.Get(wire.HeaderRequest))
	if err != nil {
		return wire.Outcome{}, err
	}
	env.Time = s.Now().UnixMilli()
	out, err := s.Propose(r.Context(), env)
	if err != nil {
		return out, err
	}
	return out, service.Refusal(out)
}

func checkResolveRequest(q wire.ResolveItemRequest) error {
	switch {
	case value.Name(q.Item) == "":
		return service.Invalid(`field "item" is missing: name the question`)
	case len(q.Item) > maxItemBytes:
		return service.Invalid(`field "item" is longer than %d bytes`, maxItemBytes)
	case len(q.Reason) > maxReasonBytes:
		return service.Invalid(`field "reason" is longer than %d bytes`, maxReasonBytes)
	case q.Verdict != wire.VerdictSound && q.Verdict != wire.VerdictWrongKey:
		return service.Invalid(`field "verdict" must be %q or %q`, wire.VerdictSound, wire.VerdictWrongKey)
	case q.Verdict == wire.VerdictSound && q.Until != "":
		return service.Invalid(`field "until" requires the verdict %q`, wire.VerdictWrongKey)
	}
	return nil
}

// parseUntil parses the time at which a key was corrected. An empty text means now.
func parseUntil(text string, now time.Time) (time.Time, error) {
	if text == "" {
		return time.UnixMilli(now.UnixMilli() + 1).UTC(), nil // includes the attempts that arrived in this millisecond
	}
	until, err := jobfile.ParseBound(text)
	switch {
	case err != nil:
		return until, service.Invalid("until: %v", err)
	case until.After(now.Add(clockTolerance)):
		return until, service.Invalid("until: %s is in the future: correct the key first, and then resolve the question", text)
	case !value.Clock(until.UnixMicro()):
		return until, service.Invalid("until: %s is before 1990", text)
	}
	return until, nil
}

// findExclusion returns an existing exclusion of the item that ends at or after until, or nil. If it ends later, it also returns
// an error, because the new resolution would have no effect.
func findExclusion(v *state.View, made wire.ItemResolution, until time.Time) (*wire.ItemResolution, error) {
	for _, r := range slices.Backward(v.Resolutions(made.Model, made.Course).List()) {
		had, err := jobfile.ParseBound(r.Until)
		switch {
		case err != nil || value.ID(r.Item) != value.ID(made.Item):
		case had.Equal(until):
			return &r, nil
		case had.After(until):
			return &r, service.Conflict("the answers to question %q are already excluded until %s: to set an earlier time, undo resolution %s first",
				made.Item, r.Until, r.ID)
		}
	}
	return nil, nil //nolint:nilnil // there is no such exclusion
}

// findItem returns the report on an item before any resolution, or nil if it has none. It returns an error if the version has a
// report, and neither the report nor a recent attempt has the item.
func (s *Service) findItem(ctx context.Context, v *state.View, m wire.ServedModel, item string) (*wire.ItemReport, error) {
	findings, err := s.findingsOf(ctx, v, m)
	if err != nil && !errors.Is(err, errReportPending) {
		return nil, err
	}
	id := value.ID(item)
	isItem := func(name string) bool { return value.ID(name) == id }
	if k := slices.IndexFunc(findings, func(f *itemreport.Finding) bool { return isItem(f.Item) }); k >= 0 {
		return &findings[k].ItemReport, nil
	}
	isRecent := slices.ContainsFunc(v.AttemptTail(0), func(a wire.Attempt) bool { return isItem(a.Item) })
	isResolved := slices.ContainsFunc(resolutionsOf(v, m), func(r wire.ItemResolution) bool { return isItem(r.Item) })
	if len(findings) == 0 || isRecent || isResolved {
		return nil, nil //nolint:nilnil // the item may exist, but has no report
	}
	return nil, &wire.Error{
		Code:    wire.CodeNotFound,
		Message: fmt.Sprintf("%s@%d has no question %q: list its questions with \"cohort model items %s\"", m.Name, m.Version, item, m.Name),
	}
}
