package monitor

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"slices"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dkt/checkpoint"
)

// Reasons why a student's contribution to the item sums cannot be recomputed.
var (
	errNoReplica      = errors.New("the version has no replica")
	errInputsChanged  = errors.New("the item statistics were computed before the upgrade, or mask.key or the model's dataset has changed")
	errHistoryErased  = errors.New("the student's earlier history is already erased from the version's training data")
	errHistoryMissing = errors.New("the version's training data is missing")
	errPartNotInTotal = errors.New("the student's recomputed contribution does not match the stored item statistics")
)

// Subtract returns each model version's item sums without the contribution of the attempts in emptied. These must be
// all sealed attempts of the students who are being erased. The segments, the index and the training data must still
// contain these students. Sums are exact integers, so the result equals a replay of the log without the attempts.
//
// Subtract omits any version whose sums it cannot recompute. The command that erases the attempts then resets those
// sums.
func (s *Service) Subtract(ctx context.Context, v *state.View, emptied []wire.Attempt) (all []wire.SubtractedSums, err error) {
	for _, stored := range v.AllItemSums() {
		if stored.Blob == "" {
			continue
		}
		blob, err := s.subtractFrom(ctx, v, stored, emptied)
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if err != nil {
			s.Log.Info("an erasure resets a model's item statistics, which are then replayed from the attempt log",
				"model", stored.Model, "version", stored.Version, "reason", err)
			continue
		}
		all = append(all, wire.SubtractedSums{Model: stored.Model, Version: stored.Version, Blob: blob, CheckIndex: stored.ModifyIndex})
	}
	return all, nil
}

// subtractFrom recomputes what the attempts in emptied have contributed to a version's sums, and stores the sums
// without that contribution. It returns the hash of the new blob, or stored.Blob if the sums include none of the
// attempts.
func (s *Service) subtractFrom(ctx context.Context, v *state.View, stored *wire.QuestionSums, emptied []wire.Attempt) (string, error) {
	isOutsideSums := func(a wire.Attempt) bool { return a.Seq <= stored.Began || a.Seq > stored.Position }
	counted := slices.DeleteFunc(slices.Clone(emptied), isOutsideSums)
	if len(counted) == 0 {
		return stored.Blob, nil
	}
	scope, err := s.ScopeOf(ctx, stored.Model, stored.Version)
	if err != nil {
		return "", err
	}
	if err := s.checkRecomputable(ctx, v, stored, scope, counted); err != nil {
		return "", err
	}

	// Repeat the predictions that went into the sums.
	missesBefore := s.historyMisses()
	answers, err := s.predictAttempts(ctx, v, stored, scope, counted, trainedCounts{})
	if err != nil {
		return "", err
	}
	if s.historyMisses() != missesBefore {
		return "", errHistoryMissing
	}

	learned, err := checkpoint.ReadLearned(ctx, s.Blobs, stored.Blob)
	if err != nil {
		return "", err //nolint:wrapcheck // the error already names the operation
	}
	trained, err := s.trainedOf(ctx, v, stored.Model, stored.Version)
	if err != nil {
		return "", err
	}
	sums := learned.Sums()
	part := checkpoint.LearnedSums{}
	addAnswers(part, answers, trained)
	if err := subtractPart(sums, part); err != nil {
		return "", err
	}
	return checkpoint.WriteLearned(ctx, s.Blobs, stored.Began, stored.Position, sums) //nolint:wrapcheck // the error already names the operation
}

// checkRecomputable returns an error if the version may no longer reproduce the predictions that went into its sums for
// these attempts.
func (s *Service) checkRecomputable(
	ctx context.Context, v *state.View, stored *wire.QuestionSums, scope *attempts.Scope, counted []wire.Attempt,
) error {
	version, ok := v.Version(nil, stored.Model, stored.Version)
	hasReplicas := func(d *wire.Deployment) bool { return d.Model == stored.Model && d.Jobs[stored.Version] != "" }
	if !ok || !slices.ContainsFunc(v.Deployments(nil), hasReplicas) {
		return errNoReplica
	}
	inputs, err := s.inputsDigest(ctx, v, stored, scope)
	switch {
	case err != nil:
		return err
	case stored.Inputs != inputs:
		return errInputsChanged
	case version.Remaining != nil && isErasedFrom(v, version.Remaining, counted), mayLackStudents(v, version, counted):
		return errHistoryErased
	}
	return nil
}

// mayLackStudents reports whether a dataset that a version reads was rewritten after the erasure of a student with an
// attempt in counted was requested.
func mayLackStudents(v *state.View, version *wire.ModelVersion, counted []wire.Attempt) bool {
	feed, ok := v.Feed(nil, version.Model)
	if !ok {
		return false
	}
	var rewritten uint64
	for _, d := range feed.DatasetsOf(version) {
		rewritten = max(rewritten, d.ErasedIndex)
	}
	return rewritten > 0 && slices.ContainsFunc(counted, func(a wire.Attempt) bool {
		erasure, ok := v.ForgottenStudent(a.Student)
		return !ok || erasure.CreateIndex < rewritten
	})
}

// isErasedFrom reports whether any student with an attempt in counted may already have been erased from a version's
// training data. It returns true in case of doubt: if r does not list the erased students, or if a student has no
// erasure record.
func isErasedFrom(v *state.View, r *wire.RemainingData, counted []wire.Attempt) bool {
	if len(r.Students) == 0 { // it is not known who was erased
		return true
	}
	removed := map[string]bool{} // keyed by masked ID, because several erasure records may refer to the same student
	for _, record := range v.ForgottenStudents(nil) {
		if _, isListed := slices.BinarySearch(r.Students, record.ID); isListed {
			for _, masked := range record.Masked {
				removed[masked] = true
			}
		}
	}

	isRemoved := func(masked string) bool { return removed[masked] }
	for _, a := range counted {
		erasure, ok := v.ForgottenStudent(a.Student)
		if !ok || slices.ContainsFunc(erasure.Masked, isRemoved) {
			return true
		}
	}
	return false
}

// subtractPart subtracts part from sums. It deletes items that have no answers left, because a replay would not list
// them.
func subtractPart(sums, part checkpoint.LearnedSums) error {
	for item, removed := range part {
		sum := sums[item]
		if sum == nil {
			return errPartNotInTotal
		}
		sum.Excess -= removed.Excess
		sum.Variance -= removed.Variance
		sum.Answers -= removed.Answers
		sum.Right -= removed.Right

		isEmpty := sum.Answers == 0 && sum.Right == 0 && sum.Excess == 0 && sum.Variance == 0
		isImpossible := sum.Answers <= 0 || sum.Right < 0 || sum.Right > sum.Answers || sum.Variance < 0
		switch {
		case isEmpty:
			delete(sums, item)
		case isImpossible:
			return errPartNotInTotal
		}
	}
	return nil
}

func (s *Service) historyMisses() uint64 {
	if s.HistoryMisses == nil {
		return 0
	}
	return s.HistoryMisses()
}

func (s *Service) historyMask(ctx context.Context, model string, version int) (string, error) {
	if s.HistoryMask == nil {
		return "", nil
	}
	return s.HistoryMask(ctx, model, version)
}

// inputsDigest returns a hash of the mask key and the scope of the version that has the given sums, because a change in
// either can change the predictions.
//
// The mask key is the key with which the version reads its dataset, and decides whether a student's earlier history is found.
// The configured key is not enough, because older releases read no dataset with the public key unless that key is configured.
// The scope changes if the version's manifest is written off as lost. The hash also covers inherited resolutions, which an
// upgrade or a new version can add without a reset of the sums.
func (s *Service) inputsDigest(ctx context.Context, v *state.View, sums *wire.QuestionSums, scope *attempts.Scope) (string, error) {
	fingerprint, err := s.historyMask(ctx, sums.Model, sums.Version)
	if err != nil {
		return "", err
	}
	inputs := []string{fingerprint, scope.Key()}
	reader := scope.Reader()
	for _, r := range v.Resolutions(nil, reader) {
		if !reader.Owns(&r) {
			inputs = append(inputs, r.ID)
		}
	}
	sum := sha256.Sum256([]byte(strings.Join(inputs, " ")))
	return hex.EncodeToString(sum[:8]), nil
}
