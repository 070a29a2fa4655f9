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

// EraseLogLines overwrites the job log lines that name skipped input files, because a file name can contain an erased
// student's ID. It does so only for jobs whose extract stage has a redacted file name in its result.
func (n *Node) EraseLogLines(ctx context.Context, v *state.View) error {
	for _, j := range v.Jobs(nil, 0) {
		s, ok := v.Stage(nil, j.ID, string(stagekind.Extract))
		if !ok || !bytes.Contains(s.Result, []byte(mask.Redacted)) || !bytes.Contains(s.Result, []byte(`"what":"file"`)) {
			continue
		}
		var lines []wire.LogLine
		for from := uint64(0); ; {
			page, err := n.Read(ctx, j.ID, from, 0)
			if err != nil {
				return err
			}
			if len(page.Lines) == 0 {
				break
			}
			lines = append(lines, page.Lines...)
			from = page.Next
		}
		_, naming := privacy.SplitLog(lines)
		for _, line := range slices.Backward(naming) { // erase a message's first line last, because a retry needs it to find the remaining lines
			if err := n.conn.EraseLogLine(ctx, line.Seq); err != nil {
				return err
			}
		}
	}
	return nil
}
