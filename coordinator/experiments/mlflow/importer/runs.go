package importer

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"cohort/coordinator/experiments/mlflow/tracking"
)

type sourceRun struct {
	Info struct {
		Name      string   `json:"run_name"`
		User      string   `json:"user_id"`
		Status    string   `json:"status"`
		Start     integer  `json:"start_time"`
		End       *integer `json:"end_time"`
		Location  string   `json:"artifact_uri"`
		Lifecycle string   `json:"lifecycle_stage"`
	}
	Data   sourceData
	Inputs struct {
		Datasets []tracking.DatasetInput `json:"dataset_inputs"`
		Models   []sourceUse             `json:"model_inputs"`
	}
	Outputs struct {
		Models []sourceUse `json:"model_outputs"`
	}
}

type sourceData struct {
	Metrics      []sourcePoint
	Params, Tags tracking.Pairs
}

type sourceUse struct {
	Model string  `json:"model_id"`
	Step  integer `json:"step"`
}

func convertUses(all []sourceUse) (uses []tracking.ModelUse) {
	for _, u := range all {
		uses = append(uses, tracking.ModelUse{Model: u.Model, Step: int64(u.Step)})
	}
	return uses
}

// owner is a run or a logged model that is being copied.
type owner struct {
	item string // name in the import's summary, such as "run ID"
	key  string // its value of tracking.Origin.Owner
	root artifactRoot
	// ended identifies how the run or model finished, such as its status and end time. It is hashed into each file's
	// stamp, so that the files are copied again if it changes. It is empty while the run or model is active; its files
	// are then always copied.
	ended  string
	points func() ([]tracking.Point, error)
}

func (im *Importer) copyRun(ctx context.Context, m member) {
	var reply struct{ Run sourceRun } // fetched by ID, because searches omit inputs and outputs in some releases
	var result tracking.Imported
	item := "run " + m.id
	err := im.read(ctx, http.MethodGet, trackingAPI+"runs/get", fields{"run_id": m.id}, &reply)
	if err == nil {
		r := reply.Run
		info := reply.Run.Info
		o := owner{
			item: item, key: tracking.RunKey(m.id), root: runRoot(m.id, info.Location),
			points: func() ([]tracking.Point, error) { return im.readHistories(ctx, m.id, r.Data.Metrics) },
		}
		if info.Status != "RUNNING" && info.Status != "SCHEDULED" {
			o.ended = tracking.Digest(info.Status, info.End)
		}
		run := &tracking.Run{
			ID: m.id, Experiment: m.experiment, Name: info.Name, User: info.User, Status: info.Status, Start: int64(info.Start), End: (*int64)(info.End),
			Deleted: deletionOf(info.Lifecycle), Params: r.Data.Params, Tags: r.Data.Tags,
			Datasets: r.Inputs.Datasets, Inputs: convertUses(r.Inputs.Models), Outputs: convertUses(r.Outputs.Models),
		}
		result, err = im.copyOwner(ctx, o, tracking.Import{Run: run}, &run.Location)
	}
	im.record(ctx, &im.summary.Runs, item, result.Verdict, err)
	if reason := reasonToWithhold(item, result.Verdict, err); reason != nil {
		im.locked(func() { im.withheld[m.id] = reason })
	}
}

// reasonToWithhold takes the result of importing a run or logged model. It returns the reason why the models that
// depend on that item must not be copied, or nil if they may be copied.
func reasonToWithhold(item string, verdict tracking.Verdict, err error) error {
	switch {
	case err != nil:
		return fmt.Errorf("it depends on %s, which was not copied", item)
	case verdict == tracking.Erased:
		return errErased
	}
	return nil
}

// checkRun returns an error if a run was not imported because it failed to copy or involves an erased student. The
// models of such a run must not be copied, because a later erasure could not find them.
func (im *Importer) checkRun(id string) (err error) {
	im.locked(func() { err = im.withheld[id] })
	return err
}

type sourceLoggedModel struct {
	Info struct {
		Name     string         `json:"name"`
		Type     string         `json:"model_type"`
		Run      string         `json:"source_run_id"`
		Status   string         `json:"status"`
		Location string         `json:"artifact_uri"`
		Created  integer        `json:"creation_timestamp_ms"`
		Updated  integer        `json:"last_updated_timestamp_ms"`
		Tags     tracking.Pairs `json:"tags"`
	}
	Data sourceData
}

func (im *Importer) copyLoggedModel(ctx context.Context, m member) {
	var reply struct{ Model sourceLoggedModel }
	var result tracking.Imported
	item := "logged model " + m.id
	err := im.read(ctx, http.MethodGet, trackingAPI+"logged-models/"+url.PathEscape(m.id), nil, &reply)
	info := reply.Model.Info
	data := reply.Model.Data
	if err != nil {
		im.locked(func() { im.unlisted = true }) // the model's artifact location is unknown, so im.relocations is incomplete
	}
	if err = cmp.Or(err, im.checkRun(info.Run)); err == nil {
		o := owner{
			item: item, key: tracking.ModelKey(m.id), root: modelRoot(m.id, info.Location),
			points: func() ([]tracking.Point, error) { return convertPoints(data.Metrics, m.id), nil },
		}
		status := strings.TrimPrefix(strings.TrimPrefix(info.Status, "LOGGED_MODEL_"), "UPLOAD_")
		if status != "PENDING" {
			o.ended = status
		}
		model := &tracking.Model{
			ID: m.id, Experiment: m.experiment, Name: info.Name, Type: info.Type, Run: info.Run, Status: status,
			Created: int64(info.Created), Updated: int64(info.Updated), Params: data.Params, Tags: info.Tags,
		}
		result, err = im.copyOwner(ctx, o, tracking.Import{Model: model}, &model.Location)
	} else if info.Location != "" {
		im.setRelocation(info.Location, relocation{err: err})
	}
	im.record(ctx, &im.summary.LoggedModels, item, result.Verdict, err)
}

// copyOwner copies the record of a run or logged model, and then its points and files. location points to the record's
// Location field. copyOwner returns an error only if the record fails; it adds other failures to the summary.
func (im *Importer) copyOwner(ctx context.Context, o owner, c tracking.Import, location *string) (result tracking.Imported, err error) {
	files, unlisted := im.listFiles(ctx, o.root, "")
	if !o.root.isProxied() && len(files) == 0 {
		*location = o.root.location
	}
	c.Overwrite = im.Overwrite
	err = im.write(ctx, "record", c, &result)
	im.setRelocation(o.root.location, relocation{result.Location, reasonToWithhold(o.item, result.Verdict, err), result.Verdict == tracking.Deleted})
	if err != nil || result.Verdict == tracking.Erased || result.Verdict == tracking.Deleted {
		return result, err
	}
	if result.Location == *location {
		im.locked(func() { im.summary.External++ })
		if unlisted != nil {
			unlisted = fmt.Errorf("the files stay at their external location: %w", unlisted)
		}
	} else if len(files) > 0 && !isProxiedLocation(result.Location) { // a conflict left cohort's record with an external location, so the files have no destination
		files = nil
	}
	if unlisted != nil {
		im.fail(ctx, "artifacts of "+o.item, unlisted)
	}
	im.copyContent(ctx, o, files, result.Location)
	return result, nil
}

// copyContent copies the points and files of o, except those that the cluster already has.
func (im *Importer) copyContent(ctx context.Context, o owner, files []file, location string) {
	var stamps map[string]string
	if err := im.retry(ctx, func() (err error) {
		stamps, err = im.readStamps(ctx, o.key)
		return err
	}); err != nil {
		im.fail(ctx, "metrics and artifacts of "+o.item, err)
		return
	}
	if o.points != nil {
		if err := im.copyPoints(ctx, o, stamps[tracking.PointsPart]); err != nil {
			im.fail(ctx, "metrics of "+o.item, err)
		}
	}
	root, _ := tracking.PathOf(location)
	for _, f := range files {
		verdict, err := im.copyFile(ctx, o, f, root, stamps)
		im.record(ctx, &im.summary.Artifacts, fmt.Sprintf("artifact %q of %s", f.Path, o.item), verdict, err)
	}
}
