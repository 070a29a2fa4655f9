package routes

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/service"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/format/scores"
)

// checkScoredModel rejects a scoring job whose version does not exist or has no weights, unless the job itself may
// register that version.
func checkScoredModel(v *state.View, spec jobfile.Spec) error {
	name, _, hasVersion := strings.Cut(spec.Score.Model, "@")
	if !spec.Scores() || (name == spec.Register.Model && (spec.Register.Promote || hasVersion)) {
		return nil
	}
	version, ok := v.ScoredVersion(expand.ScoreSettings(spec))
	switch {
	case !ok:
		return &wire.Error{Code: wire.CodeNotFound, Message: fmt.Sprintf("score.model: %s does not exist or has no version in production: list the models with \"cohort model list\"", spec.Score.Model)}
	case version.Predictor != nil:
		return service.Conflict("score.model: %s@%d is a script's model, and only built-in models compute scores in batches",
			version.Model, version.Version)
	case !version.HasWeights():
		return service.Conflict("score.model: %s@%d has no weights, because it is external or was trained on an erased student: use another version",
			version.Model, version.Version)
	}
	return nil
}

// getScores responds with a job's scores as one file.
func (a *api) getScores(w http.ResponseWriter, r *http.Request) error {
	format := r.URL.Query().Get("format")
	if format != "" && format != scores.CSV && format != scores.Parquet {
		return service.Invalid("format %q is unknown; known: csv, parquet", format)
	}
	v := a.State.Read()
	j, err := service.FindJob(v, nil, r.PathValue("job"))
	if err != nil {
		return err
	}
	service.NoteTarget(r.Context(), j.ID)
	stage, hashes, err := scoresOf(v, j)
	if err != nil {
		return err
	}
	var set wire.ExportSettings
	if err := json.Unmarshal(stage.Settings, &set); err != nil {
		return fmt.Errorf("decode the settings of stage %s: %w", stage.Name, err)
	}
	erased, err := a.recordDownload(r, wire.RecordDownload{Job: j.ID, Dataset: stage.Resolved["dataset"]})
	if err != nil {
		return err
	}
	parts := scores.Parts{Blobs: a.Blobs, Hashes: hashes, Erased: erased}
	format = cmp.Or(format, set.Format)
	w.Header().Set("Content-Type", predictionFormats[format])
	ctx := r.Context()
	a.streamDownload(w, r, "scores of job "+j.ID, func(out io.Writer) error {
		_, err := parts.Export(ctx, out, format)
		return err
	})
	return nil
}

// scoresOf returns a job's export stage and the blobs of its scores, or an error that says why there are none.
func scoresOf(v *state.View, j *wire.Job) (export *wire.Stage, hashes []string, err error) {
	export, ok := v.Stage(nil, j.ID, jobfile.ExportStage)
	if !ok || export.Kind != stagekind.Export {
		return nil, nil, service.Conflict("job %s does not score students: only jobs of kind score and pipelines with a score section do", j.ID)
	}
	for k := range dataplane.Parts {
		if hash := export.Resolved[stagekind.ScorePart(k)]; hash == wire.ErasedFile {
			return nil, nil, service.Conflict("job %s no longer has scores because students in its data or its model were erased: run the job again", j.ID)
		} else if hash != "" {
			hashes = append(hashes, hash)
		}
	}
	switch {
	case len(hashes) > 0:
		return export, hashes, nil
	case j.Status.Final():
		return nil, nil, service.Conflict("job %s ended without scores: find the cause with \"cohort job status %s\"", j.ID, j.ID)
	}
	return nil, nil, service.Conflict("job %s has not scored the students yet: wait for the job with \"cohort job wait %s\"", j.ID, j.ID)
}
