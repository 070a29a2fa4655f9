package routes

import (
	"context"
	"fmt"
	"strings"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// checkInputs rejects a job whose exec stages cannot run, or read files that have not been uploaded.
func (a *api) checkInputs(ctx context.Context, spec jobfile.Spec) error {
	if err := spec.CheckCommands(); err != nil {
		return &wire.Error{Code: wire.CodeInvalid, Message: err.Error()}
	}
	names := spec.StageNames()
	for k, g := range spec.Stages {
		for j, in := range g.Exec.Inputs {
			if _, _, ok := names.Output(in.From); ok {
				continue
			}
			if err := a.checkFile(ctx, fmt.Sprintf("stages[%d].exec.inputs[%d].from", k, j), in.From); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkFile checks that name has the form sha256:HASH and that the blob exists. key is the job file key, for error
// messages.
func (a *api) checkFile(ctx context.Context, key, name string) error {
	hash, ok := strings.CutPrefix(name, "sha256:")
	if !ok {
		return &wire.Error{Code: wire.CodeInvalid, Message: fmt.Sprintf("%s: %q was not uploaded: submit the job with \"cohort job run\"", key, name)}
	}
	has, err := a.Blobs.Has(ctx, hash)
	if err != nil {
		return err
	}
	if !has {
		return &wire.Error{Code: wire.CodeNotFound, Message: fmt.Sprintf("%s: blob %s does not exist: upload the file first", key, hash)}
	}
	return nil
}
