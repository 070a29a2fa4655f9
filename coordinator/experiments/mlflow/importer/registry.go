package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"cohort/coordinator/experiments/mlflow/tracking"
	"cohort/coordinator/wire"
)

// sourceEntry has the fields that registered models and versions share.
type sourceEntry struct {
	Name        string         `json:"name"`
	Created     integer        `json:"creation_timestamp"`
	Updated     integer        `json:"last_updated_timestamp"`
	Description string         `json:"description"`
	Tags        tracking.Pairs `json:"tags"`
}

func (e sourceEntry) times() wire.SourceTimes {
	return wire.SourceTimes{Created: int64(e.Created), Updated: int64(e.Updated)}
}

func (e sourceEntry) tagMap() map[string]string {
	tags := map[string]string{}
	for _, tag := range e.Tags {
		tags[tag.Key] = tag.Value
	}
	return tags
}

type sourceModel struct {
	sourceEntry
	Aliases []struct {
		Alias   string
		Version integer
	}
}

type sourceVersion struct {
	sourceEntry
	Version     integer `json:"version"`
	Stage       string  `json:"current_stage"`
	Source      string  `json:"source"`
	Run         string  `json:"run_id"`
	RunLink     string  `json:"run_link"`
	LoggedModel string  `json:"model_id"`
}

func (im *Importer) copyRegistry(ctx context.Context) {
	models, err := readAll[sourceModel](ctx, im, http.MethodGet, trackingAPI+"registered-models/search", "registered_models", fields{"max_results": pageSize})
	if isUnsupported(err) && len(models) == 0 {
		im.notef("model registry", "the MLflow server has no registry")
		return
	}
	var versions []sourceVersion
	if err == nil && len(models) > 0 { // list the versions second, so that every version that a model's aliases refer to is included
		versions, err = readAll[sourceVersion](ctx, im, http.MethodGet, trackingAPI+"model-versions/search", "model_versions",
			fields{"max_results": pageSize, "order_by": []string{"name ASC", "version_number ASC"}})
	}
	if err != nil {
		im.fail(ctx, "model registry", err)
		return
	}
	slices.SortStableFunc(versions, func(a, b sourceVersion) int { return cmp.Compare(a.Version, b.Version) })
	byModel := map[string][]sourceVersion{}
	for _, v := range versions {
		byModel[v.Name] = append(byModel[v.Name], v)
	}
	forEach(ctx, im, "registered models", models, func(m sourceModel) {
		verdict, err := im.copyModel(ctx, m, byModel[m.Name])
		im.record(ctx, &im.summary.RegisteredModels, fmt.Sprintf("registered model %q", m.Name), verdict, err)
	})
}

// copyModel creates a model, copies its versions, and then sets its aliases and other fields.
func (im *Importer) copyModel(ctx context.Context, m sourceModel, versions []sourceVersion) (tracking.Verdict, error) {
	name := im.nameInCohort(m.Name)
	request := struct {
		wire.ImportModel
		Overwrite  bool `json:"overwrite"`
		CreateOnly bool `json:"create_only"`
	}{Overwrite: im.Overwrite, CreateOnly: true}
	request.CreateModel = wire.CreateModel{Model: name, Description: m.Description, Tags: m.tagMap()}
	request.Times = m.times()
	var created, updated tracking.Imported
	if err := im.write(ctx, "registered-model", request, &created); err != nil || created.Verdict == tracking.Deleted {
		return created.Verdict, err
	}
	for _, v := range versions {
		item := fmt.Sprintf("version %d of registered model %q", v.Version, m.Name)
		verdict, err := im.copyVersion(ctx, item, name, v)
		im.record(ctx, &im.summary.Versions, item, verdict, err)
	}
	request.CreateOnly = false
	request.Aliases = map[string]int{}
	for _, a := range m.Aliases {
		request.Aliases[a.Alias] = int(a.Version)
	}
	if err := im.write(ctx, "registered-model", request, &updated); err != nil || updated.Verdict != tracking.Unchanged {
		return updated.Verdict, err
	}
	return created.Verdict, nil
}

func (im *Importer) copyVersion(ctx context.Context, item, model string, v sourceVersion) (tracking.Verdict, error) {
	if err := im.checkRun(v.Run); err != nil {
		return "", err
	}
	var download struct {
		Location string `json:"artifact_uri"`
	}
	if err := im.read(ctx, http.MethodGet, trackingAPI+"model-versions/get-download-uri", fields{"name": v.Name, "version": v.Version}, &download); err != nil {
		return "", err
	}
	from := cmp.Or(download.Location, v.Source)
	location, err := im.locateVersion(ctx, item, from)
	if err != nil {
		return "", err
	}
	external := wire.External{Source: v.Source, Location: location, Run: v.Run, RunLink: v.RunLink, LoggedModel: v.LoggedModel}
	if v.Source == from {
		external.Source = location
		external.Location = ""
	}
	var result tracking.Imported
	err = im.write(ctx, "model-version", struct {
		wire.ImportVersion
		StageName string `json:"current_stage"`
		Overwrite bool   `json:"overwrite"`
	}{wire.ImportVersion{
		AddVersion: wire.AddVersion{Model: model, External: external, Notes: v.Description, Tags: v.tagMap()}, Version: int(v.Version), Times: v.times(),
	}, cmp.Or(v.Stage, "None"), im.Overwrite}, &result)
	if moved, _ := im.relocate(from); moved.purged && err == nil && result.Verdict != tracking.Deleted {
		if err := im.checkFilesRemain(ctx, location); err != nil {
			im.fail(ctx, "artifacts of "+item, err)
		}
	}
	return result.Verdict, err
}

// checkFilesRemain returns an error if an artifact directory in cohort is empty. It is called for locations whose run
// or logged model has been purged.
func (im *Importer) checkFilesRemain(ctx context.Context, location string) error {
	dir, ours := tracking.PathOf(location)
	if !ours {
		return nil
	}
	var listing struct{ Files []file }
	err := im.retry(ctx, func() error {
		return im.Cluster.CallMLflow(ctx, http.MethodGet, artifactsAPI+fields{"path": dir}.query(), nil, &listing)
	})
	if err == nil && len(listing.Files) == 0 {
		return errors.New("the files belong to a run or logged model that was deleted in cohort: log them again as a new version, and delete this version")
	}
	return err
}

// locateVersion returns the location in cohort of a version's files. It copies proxied files that belong to no
// imported run or logged model, such as the files of a deleted logged model.
func (im *Importer) locateVersion(ctx context.Context, item, from string) (string, error) {
	if rest, ok := strings.CutPrefix(from, "runs:/"); ok { // the cluster resolves runs:/ locations
		run, _, _ := strings.Cut(rest, "/")
		return from, im.checkRun(run)
	}
	if moved, known := im.relocate(from); known {
		return moved.location, moved.err
	}
	if im.unlisted {
		return "", errors.New("the version's files may belong to a run or logged model that was not copied")
	}
	if !isProxiedLocation(from) {
		im.notef(item, "its files stay at their external location, because they belong to no run or logged model")
		return from, nil
	}
	for part := range strings.SplitSeq(from, "/") {
		if err := im.checkRun(part); err != nil {
			return "", err
		}
	}
	id := tracking.Digest(from)
	o := owner{item: item, key: tracking.DirectoryKey(id), root: artifactRoot{location: from}, ended: "registered"}
	files, err := im.listFiles(ctx, o.root, "")
	if err != nil {
		return "", err
	}
	if len(files) == 0 {
		im.fail(ctx, "artifacts of "+item, errors.New("the MLflow server lists no files at the version's location"))
	}
	location := tracking.Scheme + "imported/" + id + "/artifacts"
	im.copyContent(ctx, o, files, location)
	return location, nil
}
