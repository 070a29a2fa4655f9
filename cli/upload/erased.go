package upload

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// adviceTimeout limits how long an unreachable cluster delays the error for a missing local file.
const adviceTimeout = 3 * time.Second

// ExplainErasedUpload adds advice to the error for a missing or rejected file, if an erasure has deleted an upload of the
// job file's schedule. It returns any other error unchanged.
func ExplainErasedUpload(ctx context.Context, api *client.Client, spec *jobfile.Spec, err error) error {
	if spec.Schedule.Cron == "" {
		return err
	}
	reply, isReply := errors.AsType[*wire.Error](err)
	isRejected := isReply && reply.Code == wire.CodeConflict
	if !isRejected && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, adviceTimeout)
	defer cancel()
	s, findErr := api.Schedule(ctx, spec.Name)
	if findErr != nil {
		return err
	}
	keys := cleanedDatasetKeys(s.Spec)
	if len(keys) == 0 {
		return err
	}
	return fmt.Errorf("%w. An erasure has deleted an upload of schedule %s. To continue from its cleaned dataset, set these keys in the job file: %s",
		err, spec.Name, strings.Join(keys, ", "))
}

// cleanedDatasetKeys returns the settings by which a stored job file refers to its erased uploads.
func cleanedDatasetKeys(text string) (keys []string) {
	spec, err := jobfile.ParseSpec("job file", []byte(text))
	if err != nil {
		return nil
	}
	for _, f := range []struct{ key, file, name string }{
		{"data.events", spec.Data.Events, spec.Data.EventsName},
		{"data.lookup.file", spec.Data.Lookup.File, spec.Data.Lookup.FileName},
		{"split.file", spec.Split.File, spec.Split.FileName},
	} {
		if f.file == jobfile.ErasedReference {
			keys = append(keys, fmt.Sprintf("%s: %q", f.key, f.file), fmt.Sprintf("%s_name: %q", f.key, f.name))
		}
	}
	if len(keys) > 0 && spec.Data.Columns.Item == "" { // without the log, JobText.parse cannot detect this
		keys = append(keys, `data.columns.item: ""`)
	}
	return keys
}
