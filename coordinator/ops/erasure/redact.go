package erasure

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cohort/coordinator/auth/privacy"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
)

// startRedacting makes the pass also remove the students' ids from file names and messages.
func (f *finder) startRedacting() {
	f.found.Redactions = &wire.Redactions{}
	f.redactor = &blobRedactor{
		blobs: f.blobs, names: mask.NewRedactor(f.forgotten.Has), isErased: f.view.IsErased,
		successors: map[string]string{}, holding: map[string]bool{}, links: map[string][]string{},
	}
	f.eraser.EditExtraction = f.redactor.editExtraction
}

// redactAll redacts the students' IDs in the text fields of records and in blobs that contain file names. It runs last,
// because a blob that only needs redaction does not taint the outputs computed from it.
func (f *finder) redactAll(ctx context.Context, jobs []*wire.Job) error {
	read := map[string]bool{}
	for _, j := range jobs {
		if err := f.redactJob(ctx, j, read); err != nil {
			return fmt.Errorf("redact job %s: %w", j.ID, err)
		}
	}
	for _, latest := range f.view.LatestResults() {
		if _, err := f.redactBlob(ctx, latest.Plan, f.redactor.rewritePlan, true); err != nil {
			return err
		}
	}
	if err := f.noteManifests(ctx); err != nil {
		return err
	}
	f.redactResultsAndAlerts()
	for _, hash := range slices.Sorted(maps.Keys(f.redactor.holding)) {
		if f.redactor.holding[hash] && !read[hash] && !f.view.IsErased(hash) {
			f.found.Removed = append(f.found.Removed, hash)
		}
	}
	return nil
}

// redactJob redacts the records and blobs of a finished job. It does not change an unfinished job. Instead, it protects
// the job's blobs from removal by adding them to the map named read, and makes the erasure wait if the job contains a
// student's ID.
func (f *finder) redactJob(ctx context.Context, j *wire.Job, read map[string]bool) error {
	stages := f.view.Stages(nil, j.ID)
	ended := j.Status.Final()
	texts := &wire.Redactions{}
	if ended {
		texts = f.found.Redactions
	}
	f.redactTexts(j, stages, texts)
	hasID := !texts.Empty()
	for _, s := range stages {
		for hash, rewrite := range f.namingBlobs(s) {
			changed, err := f.redactBlob(ctx, hash, rewrite, ended)
			if err != nil {
				return err
			}
			hasID = hasID || changed
		}
		if !ended {
			for _, hash := range slices.Concat([]string{s.Plan}, slices.Collect(maps.Values(inputsOf(s))), slices.Collect(maps.Values(s.Outputs))) {
				f.redactor.addReachable(hash, read)
			}
		}
	}
	if !ended && hasID && !slices.Contains(f.found.Waiting, j.ID) {
		f.found.Waiting = append(f.found.Waiting, j.ID)
	}
	return nil
}

// namingBlobs returns a stage's blobs that contain file names, each with its rewrite function. It omits extractions,
// because finder.searchBlob redacts them.
func (f *finder) namingBlobs(s *wire.Stage) map[string]rewrite {
	switch s.Kind {
	case stagekind.Extract:
		return map[string]rewrite{s.Plan: f.redactor.rewritePlan, s.Outputs["difference"]: f.redactor.rewriteText}
	case stagekind.Validate:
		return map[string]rewrite{s.Outputs["report"]: f.redactor.rewriteReport, s.Outputs["quarantine"]: f.redactor.rewriteRejects}
	default:
		return nil
	}
}

// redactBlob reports whether a blob needs redaction. If replace is true, it records the redacted successor as the
// blob's replacement, unless the blob is already being deleted.
func (f *finder) redactBlob(ctx context.Context, hash string, r rewrite, replace bool) (changed bool, err error) {
	if successor, ok := f.found.Replaced[hash]; ok && successor == "" {
		return true, nil
	}
	successor, err := f.redactor.successor(ctx, hash, r)
	if err != nil || successor == hash {
		return false, err
	}
	if replace {
		f.found.Replaced[hash] = successor
	}
	return true, nil
}

// redactTexts adds to texts a redacted copy of each job, stage and task record that contains a student's ID or console output.
func (f *finder) redactTexts(j *wire.Job, stages []*wire.Stage, texts *wire.Redactions) {
	errs := f.errorReplacer(stages)
	redact := func(text string) string { return privacy.CutConsoleOutput(errs.Replace(text)) }
	if reason := redact(j.Reason); reason != j.Reason {
		texts.Jobs = append(texts.Jobs, wire.Job{ID: j.ID, Reason: reason, Meta: j.Meta})
	}
	for _, s := range stages {
		reason := redact(s.Reason)
		result := s.Result
		if privacy.ReadsRawData(s.Kind) {
			result = privacy.RedactResult(f.redactor.names, result)
		}
		if reason != s.Reason || !bytes.Equal(result, s.Result) {
			texts.Stages = append(texts.Stages, wire.Stage{Job: s.Job, Name: s.Name, Reason: reason, Result: result, Meta: s.Meta})
		}
		for _, k := range f.view.Tasks(nil, s.Job, s.Name) {
			if reason, text := redact(k.Reason), redact(k.Error); reason != k.Reason || text != k.Error {
				texts.Tasks = append(texts.Tasks, wire.Task{ID: k.ID, Reason: reason, Error: text, Meta: k.Meta})
			}
		}
	}
}

// errorReplacer returns a replacer that redacts the error messages of stages that read raw data. The Reason fields of
// the job and its other stages quote those messages.
func (f *finder) errorReplacer(stages []*wire.Stage) *strings.Replacer {
	pairs := f.maskedErrorPairs(stages)
	for _, s := range stages {
		if !privacy.ReadsRawData(s.Kind) {
			continue
		}
		for _, k := range f.view.Tasks(nil, s.Job, s.Name) {
			if redacted := f.redactor.names.Text(k.Error); redacted != k.Error {
				pairs = append(pairs, k.Error, redacted)
			}
		}
	}
	return strings.NewReplacer(pairs...)
}

func (f *finder) redactResultsAndAlerts() {
	texts := f.found.Redactions
	for _, k := range f.view.CachedResults() {
		if k.Outputs["extraction"] == "" {
			continue
		}
		if result := privacy.RedactResult(f.redactor.names, k.Result); !bytes.Equal(result, k.Result) {
			texts.Results = append(texts.Results, wire.CachedResult{Key: k.Key, Result: result, Meta: k.Meta})
		}
	}
	// Alerts created below feature level 15 quote errors. The quote may be truncated in the middle of an ID, so the
	// entire error is removed. The same applies to the console output in alerts from below level 26.
	for _, a := range slices.Concat(f.view.OpenAlerts(nil), f.view.ResolvedAlerts(nil, 0)) {
		if text := f.redactMaskedIDs(privacy.HideError(a.Text)); text != a.Text {
			texts.Alerts = append(texts.Alerts, wire.Alert{ID: a.ID, Text: text, Meta: a.Meta})
		}
	}
}

// noteManifests looks for student IDs in the extractions that model manifests reference. The searches of jobs and
// datasets can miss such an extraction, because only the manifest may still reference it.
func (f *finder) noteManifests(ctx context.Context) error {
	for _, v := range f.view.AllVersions() {
		if !lake.ValidHash(v.Manifest) {
			continue
		}
		var m wire.ModelManifest
		text, err := lake.Read(ctx, f.blobs, v.Manifest)
		if err == nil {
			err = json.Unmarshal(text, &m)
		}
		if err == nil {
			err = f.redactor.noteExtraction(ctx, m.Extraction)
		}
		if err != nil && !isGone(err) {
			return fmt.Errorf("redact the extracted source data of model %s@%d: %w", v.Model, v.Version, err)
		}
	}
	return nil
}

// namesStudent reports whether a stage's result has a file name that contains an erased student's ID, or that was
// already redacted.
func (f *finder) namesStudent(s *wire.Stage) bool {
	return bytes.Contains(privacy.RedactResult(f.redactor.names, s.Result), []byte(mask.Redacted))
}
