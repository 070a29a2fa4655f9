package rejoin

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// batchSize is the maximum number of attempts in one request.
const batchSize = 1000

// SendAttempts calls send with every attempt that the provisional cluster acknowledged, in batches. Each batch belongs
// to one student, and each correction is a separate batch. A student's attempts stay in log order.
//
// SendAttempts stops at the first error, and returns it with the number of attempts sent before it. It is safe to call
// again, because attempts keep their times and IDs, so the cluster recognizes duplicates.
func (p *Plan) SendAttempts(
	ctx context.Context, blobs lake.Blobs, send func(student string, all []wire.Attempt) error,
) (count int, err error) {
	v, err := p.readState()
	if err != nil {
		return 0, err
	}
	sendAll := func(all []wire.Attempt) error {
		for _, batch := range batchesByStudent(all) {
			if err := send(batch[0].Student, batch); err != nil {
				return err
			}
			count += len(batch)
		}
		return nil
	}
	for _, s := range v.AttemptSegments(0) {
		var all []wire.Attempt
		err := attempts.ReadSegment(ctx, blobs, s, func(a wire.Attempt) error {
			all = append(all, a)
			return nil
		})
		if err := errors.Join(err, ctx.Err()); err != nil {
			return count, err
		}
		if err := sendAll(all); err != nil {
			return count, err
		}
	}
	err = sendAll(v.AttemptTail(0))
	return count, err
}

// readState reads the provisional cluster's last state.
func (p *Plan) readState() (*state.View, error) {
	f, err := os.Open(filepath.Join(p.asideDir(), stateFile))
	if err != nil {
		return nil, fmt.Errorf("cannot read the archived state of the temporary (provisional) cluster that this coordinator left: %w", err)
	}
	defer f.Close() //nolint:errcheck // read only
	s := state.New()
	plain, err := p.Keys.Keys().NewReader(f)
	if err == nil {
		err = s.Restore(plain)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the archived state of the temporary (provisional) cluster that this coordinator left: %w", err)
	}
	return s.Read(), nil
}

// IsCorrection reports whether a stored attempt was sent as a correction, and must be resent as one.
func IsCorrection(a *wire.Attempt) bool { return a.Corrects != 0 || a.Amends }

// batchesByStudent splits attempts into batches of at most batchSize, each for one student and one model, and keeps
// each student's order. A correction is a separate batch. Seq is reset to 0, because it is a
// position in the provisional cluster's log.
func batchesByStudent(all []wire.Attempt) (batches [][]wire.Attempt) {
	last := map[string]int{} // student → index of the student's last batch
	for _, a := range all {
		if a.Student == "" { // the student was erased
			continue
		}
		a.Seq = 0
		a.Sent = 0
		k, ok := last[a.Student]
		if !ok || len(batches[k]) == batchSize || IsCorrection(&a) || IsCorrection(&batches[k][0]) || batches[k][0].Model != a.Model {
			k = len(batches)
			last[a.Student] = k
			batches = append(batches, nil)
		}
		batches[k] = append(batches[k], a)
	}
	return batches
}
