package preflight

import (
	"archive/zip"
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/pack"
)

// Apply returns the job file that the CLI would have submitted, and the warnings that it would have printed. The text changes
// only if a rule applies. It is unchanged if q is nil or the file is invalid; the submission reports that error.
func Apply(ctx context.Context, blobs lake.Blobs, text string, q *wire.Preflight, now time.Time) (string, []string, error) {
	if q == nil {
		return text, nil, nil
	}
	spec, invalid := jobfile.ParseSpec("job file", []byte(text))
	if invalid != nil {
		return text, nil, nil //nolint:nilerr // see the function's comment
	}
	warnings := jobfile.Warnings([]byte(text), now)
	hash, isUpload := strings.CutPrefix(spec.Data.Events, "sha256:")
	if q.Events == "" || !isUpload {
		return text, warnings, nil
	}

	log := decode.File{Name: spec.Data.EventsName, Open: func(ctx context.Context) (io.ReadCloser, error) { return blobs.Get(ctx, hash) }}
	without, assumesItem := jobfile.WithoutAssumedItem("job file", []byte(text))
	dropsItem := assumesItem && LacksItemColumn(Check(ctx, log, spec.Data))
	if dropsItem {
		spec = without
		warnings = append([]string{NoItemNote}, warnings...)
	}
	renames := q.Events == wire.EventsFile && IsNamedAfterStudent(ctx, log, spec.Data)
	if renames {
		packed, err := storeArchive(ctx, blobs, log)
		if err != nil {
			return "", nil, fmt.Errorf("data.events: store the log under a neutral name: %w", err)
		}
		spec.Data.Events = "sha256:" + packed
		spec.Data.EventsName = NeutralName
	}
	if !dropsItem && !renames {
		return text, warnings, nil
	}
	text, err := spec.Text()
	return text, warnings, err
}

// storeArchive stores an archive of a log, and returns its hash. The name stays in the archive, which an erasure deletes.
func storeArchive(ctx context.Context, blobs lake.Blobs, log decode.File) (string, error) {
	r, w := io.Pipe()
	var writer sync.WaitGroup
	writer.Go(func() {
		err := pack.WriteArchive(w, func(archive *zip.Writer) error { return pack.AddFile(ctx, archive, log) })
		_ = w.CloseWithError(err) // Put returns the error
	})
	hash, _, err := blobs.Put(ctx, r)
	_ = r.Close() // ends the writer if Put failed early
	writer.Wait()
	return hash, err
}
