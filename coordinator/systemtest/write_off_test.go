package systemtest

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/backup"
	"cohort/coordinator/wire"
)

func TestWriteOff_NeedsEveryCoordinatorAndEndsTheAlert(t *testing.T) {
	t.Parallel()
	withSegment(t, func(w *simCluster, api *client.Client, hash string) {
		ctx, q := w.t.Context(), wire.WriteOffRequest{Reason: "the disks failed"}
		wantRefusal := func(when string) {
			w.t.Helper()
			if _, err := api.WriteOff(ctx, hash, q); code(err) != wire.CodeConflict || !strings.Contains(err.Error(), "coordinator c3") {
				w.t.Errorf("%s: got %v, want a conflict that names c3", when, err)
			}
		}
		w.corruptBlob(hash, "c1", "c2")
		wantRefusal("with a good copy")
		w.removeBlob(hash, "c1")
		w.corruptBlob(hash, "c2", "c3")
		w.awaitAlert(jobfile.WhenBlobLost, true, time.Minute)
		if _, err := api.WriteOff(ctx, hash, wire.WriteOffRequest{}); code(err) != wire.CodeInvalid {
			w.t.Errorf("without a reason: got %v, want an invalid request", err)
		}
		for range 2 { // a second write-off changes nothing
			if r, err := api.WriteOff(ctx, hash, q); err != nil || !r.WrittenOff {
				w.t.Fatalf("got %+v, %v, want a write-off", r, err)
			}
		}
		w.awaitAlert(jobfile.WhenBlobLost, false, time.Minute)
		if _, err := backup.SaveTo(ctx, backup.API{Client: api}, filepath.Join(w.dir, "backups")+"/", nil, nil); err != nil {
			w.t.Errorf("save after the write-off: %v", err)
		}
		w.await("no corrupt copy is left, and the index is rebuilt", time.Minute, func() bool {
			r, err := api.FindStudents(ctx, wire.ForgetStudentsRequest{Students: []wire.StudentToForget{{Student: "ann"}}})
			return err == nil && r.Students[0].Attempts == 0 &&
				!slices.ContainsFunc(w.ids, func(id string) bool { return isThere(w.blobPath(id, hash)) })
		})

		attemptsOf(w.t, api, "ann", "a1") // the attempt ID is free again
		segments, err := api.SealAttempts(ctx, 0)
		if err != nil || len(segments) != 2 {
			w.t.Fatalf("got segments %v, %v, want two", segments, err)
		}
		hash = segments[1].Hash
		w.removeBlob(hash, w.ids...)
		w.stopCoordinator("c3", false)
		wantRefusal("with a coordinator down")
	})
}
