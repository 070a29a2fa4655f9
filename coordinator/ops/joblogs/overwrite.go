package joblogs

import (
	"bytes"
	"context"
	"slices"

	"cohort/coordinator/auth/privacy"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
)

// overwriteLines overwrites the job log lines that may contain data of an erased student. It serves below
// featurelevel.CompleteErasure, where coordinators may run a release that cannot read the log archive.
func (n *Node) overwriteLines(ctx context.Context, v *state.View) error {
	for _, j := range v.Jobs(nil, 0) {
		if err := n.eraseFileNames(ctx, v, j); err != nil {
			return err
		}
		if err := n.eraseConsoleOutput(ctx, v, j); err != nil {
			return err
		}
	}
	return nil
}

// eraseFileNames overwrites the lines that name skipped input files, because a file name can contain an erased student's ID.
// It does so only if the job's extract stage has a redacted file name in its result.
func (n *Node) eraseFileNames(ctx context.Context, v *state.View, j *wire.Job) error {
	s, ok := v.Stage(nil, j.ID, string(stagekind.Extract))
	if !ok || !bytes.Contains(s.Result, []byte(mask.Redacted)) || !bytes.Contains(s.Result, []byte(`"what":"file"`)) {
		return nil
	}
	lines, err := n.readAll(ctx, j.ID)
	if err != nil {
		return err
	}
	_, naming := privacy.SplitLog(lines)
	return n.eraseLines(ctx, naming)
}

// eraseConsoleOutput overwrites what the private stages of a job have printed, unless the job is newer than the erasure. The
// output is not searched, because a command can print a student's data in any form.
func (n *Node) eraseConsoleOutput(ctx context.Context, v *state.View, j *wire.Job) error {
	private := privacy.FindPrivateStages(v.Stages(nil, j.ID))
	if len(private) == 0 || j.CreateIndex > v.ErasedThrough() {
		return nil
	}
	lines, err := n.readAll(ctx, j.ID)
	if err != nil {
		return err
	}
	printed := slices.DeleteFunc(lines, func(line wire.LogLine) bool { return !private.Printed(line) })
	return n.eraseLines(ctx, printed)
}

func (n *Node) readAll(ctx context.Context, job string) (lines []wire.LogLine, err error) {
	for from := uint64(0); ; {
		page, err := n.Read(ctx, job, from, 0)
		if err != nil || len(page.Lines) == 0 {
			return lines, err
		}
		lines = append(lines, page.Lines...)
		from = page.Next
	}
}

// eraseLines erases a message's first line last, because a retry needs it to find the remaining lines.
func (n *Node) eraseLines(ctx context.Context, lines []wire.LogLine) error {
	for _, line := range slices.Backward(lines) {
		if err := n.conn.EraseLogLine(ctx, line.Seq); err != nil {
			return err
		}
	}
	return nil
}
