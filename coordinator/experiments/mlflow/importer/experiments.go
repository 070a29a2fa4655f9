package importer

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"

	"cohort/coordinator/experiments/mlflow/tracking"
)

// pageSize is the largest page size that all MLflow search endpoints accept.
const pageSize = 1000

type sourceExperiment struct {
	ID        string         `json:"experiment_id"`
	Name      string         `json:"name"`
	Lifecycle string         `json:"lifecycle_stage"`
	Created   integer        `json:"creation_time"`
	Updated   integer        `json:"last_update_time"`
	Tags      tracking.Pairs `json:"tags"`
}

// member is a run or a logged model that is to be copied.
type member struct {
	id         string
	experiment string // the experiment's ID in cohort
}

// deletionOf converts an MLflow lifecycle stage to the Deleted field of an imported experiment or run.
func deletionOf(lifecycle string) int64 {
	if lifecycle == "deleted" {
		return 1
	}
	return 0
}

// copyTracking copies the experiments, then all runs, and then all logged models, which depend on their runs.
func (im *Importer) copyTracking(ctx context.Context) error {
	experiments, err := readAll[sourceExperiment](ctx, im, http.MethodPost, trackingAPI+"experiments/search", "experiments",
		fields{"view_type": "ALL", "max_results": pageSize})
	if isUnsupported(err) {
		return fmt.Errorf("list experiments: %w; the URL must be the tracking URI of an MLflow server, as in MLFLOW_TRACKING_URI", err)
	}
	if err != nil {
		return fmt.Errorf("list experiments: %w", err)
	}
	// Import the highest ID first, so that an experiment that gets a new ID cannot take the ID of an experiment that is
	// imported later.
	slices.SortFunc(experiments, func(a, b sourceExperiment) int { return cmp.Or(len(b.ID)-len(a.ID), cmp.Compare(b.ID, a.ID)) })
	experiments = slices.CompactFunc(experiments, func(a, b sourceExperiment) bool { return a.ID == b.ID })
	var runs, models []member
	for k, e := range experiments {
		im.locked(func() { im.progress = Progress{Phase: "experiments", Done: k, Total: len(experiments)} })
		moreRuns, moreModels, ok := im.copyExperiment(ctx, e)
		runs = append(runs, moreRuns...)
		models = append(models, moreModels...)
		im.unlisted = im.unlisted || !ok
	}
	forEach(ctx, im, "runs", runs, func(m member) { im.copyRun(ctx, m) })
	forEach(ctx, im, "logged models", models, func(m member) { im.copyLoggedModel(ctx, m) })
	return nil
}

// copyExperiment copies an experiment, and lists its runs and logged models. ok is false if the lists are incomplete.
func (im *Importer) copyExperiment(ctx context.Context, e sourceExperiment) (runs, models []member, ok bool) {
	item := fmt.Sprintf("experiment %q", e.Name)
	var result tracking.Imported
	err := im.write(ctx, "record", tracking.Import{Overwrite: im.Overwrite, Experiment: &tracking.Experiment{
		ID: e.ID, Name: im.nameInCohort(e.Name), Created: int64(e.Created), Updated: int64(e.Updated), Deleted: deletionOf(e.Lifecycle), Tags: e.Tags,
	}}, &result)
	im.record(ctx, &im.summary.Experiments, item, result.Verdict, err)
	if err != nil {
		return nil, nil, false
	}
	if result.Merged && result.ID != tracking.DefaultExperiment {
		im.notef(item, "merged into cohort's experiment with the same name, whose ID is %s", result.ID)
	} else if result.ID != e.ID {
		im.notef(item, "its ID is %s in cohort and %s on the MLflow server", result.ID, e.ID)
	}
	if runs, err = im.listMembers(ctx, "runs", "runs", fields{"run_view_type": "ALL"}, e.ID, result.ID); err != nil {
		im.fail(ctx, "runs of "+item, err)
		return nil, nil, false
	}
	models, err = im.listMembers(ctx, "logged-models", "models", fields{}, e.ID, result.ID)
	if isUnsupported(err) && len(models) == 0 {
		im.noLoggedModels.Do(func() {
			im.notef("logged models", "the MLflow server does not list any, which is normal before MLflow 3")
		})
	} else if err != nil {
		im.fail(ctx, "logged models of "+item, err)
		return runs, nil, false
	}
	return runs, models, true
}

// listMembers lists the runs or logged models of an experiment. from is the experiment's ID on the source, and to is
// its ID in cohort.
func (im *Importer) listMembers(ctx context.Context, resource, list string, f fields, from, to string) (members []member, err error) {
	type listed struct {
		Info struct {
			Run   string `json:"run_id"`
			Model string `json:"model_id"`
		}
	}
	f["experiment_ids"] = []string{from}
	f["max_results"] = pageSize
	all, err := readAll[listed](ctx, im, http.MethodPost, trackingAPI+resource+"/search", list, f)
	seen := map[string]bool{} // an entry can appear twice if new entries shift the pages during the listing
	for _, each := range all {
		if id := cmp.Or(each.Info.Model, each.Info.Run); !seen[id] {
			seen[id] = true
			members = append(members, member{id, to})
		}
	}
	return members, err
}
