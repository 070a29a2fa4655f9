package state

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// Reference identifies a blob that a record in the state needs.
type Reference struct {
	Hash    string
	Content stagekind.Content // the kind of content; determines which other blobs this blob refers to, and how an erasure treats it
	What    string            // human-readable description
	// Standalone is set for datasets, feeds and cached results, which outlive the jobs that created them.
	Standalone bool
}

// References lists the blobs that the records refer to, the most valuable first. A blob may be listed several times.
//
// This file is the only place that declares these references, and package blobrefs follows them through manifests.
// Garbage collection, backups, scrubbing, recovery and erasure all start from this list.
func (v *View) References() []Reference {
	r := &references{View: v}
	r.addLogs()
	r.addModels()
	r.addFeeds()
	r.all = append(r.all, v.Checkpoints()...)
	for _, d := range v.Datasets(nil) {
		r.addStandalone(d.ID, stagekind.ContentDataset, "dataset %s (%s)", d.ID, d.Name)
	}
	producers := r.addStageOutputs()
	for _, f := range v.FeatureSets(nil) {
		r.add(f.ID, stagekind.ContentFeatures, "feature set %s", f.Name)
	}
	for _, s := range v.Schedules(nil) {
		r.addUploads(s)
	}
	for s := range eachRecord[wire.Stage](v, tableStages, "id") {
		r.addInputs(s)
	}
	r.addCachedOutputs(producers)
	r.addStoredLookups()
	return r.all
}

// references collects the result of View.References.
type references struct {
	*View
	all []Reference
}

// add appends a reference, whose description is built from format and args. It ignores an empty hash, and the marker of
// an erased file.
func (r *references) add(hash string, c stagekind.Content, format string, args ...any) {
	if hash != "" && hash != wire.ErasedFile {
		r.all = append(r.all, Reference{Hash: hash, Content: c, What: fmt.Sprintf(format, args...)})
	}
}

// addStandalone is like add, but marks the reference as Standalone.
func (r *references) addStandalone(hash string, c stagekind.Content, format string, args ...any) {
	countBefore := len(r.all)
	r.add(hash, c, format, args...)
	if len(r.all) > countBefore { // add skips empty and erased hashes
		r.all[countBefore].Standalone = true
	}
}

// addStageOutputs adds the outputs of all stages. It returns the kind of stage that produced each output, by hash.
func (r *references) addStageOutputs() (producers map[string]stagekind.Kind) {
	producers = map[string]stagekind.Kind{}
	contents := contentByName()
	for s := range eachRecord[wire.Stage](r.View, tableStages, "id") {
		for _, name := range slices.Sorted(maps.Keys(s.Outputs)) {
			hash := s.Outputs[name]
			producers[hash] = s.Kind
			r.add(hash, contents[name], "%s of stage %s of job %s", name, s.Name, s.Job)
		}
	}
	return producers
}

// addCachedOutputs adds the outputs of cached results. producers is the result of addStageOutputs.
func (r *references) addCachedOutputs(producers map[string]stagekind.Kind) {
	contents := contentByName()
	for _, outputs := range r.CachedOutputs() {
		for _, name := range slices.Sorted(maps.Keys(outputs)) {
			hash := outputs[name]
			content := contents[name] // used if the stage that produced the output has been deleted
			if kind, ok := producers[hash]; ok {
				content = stagekind.Of(kind).Outputs[name]
			}
			r.addStandalone(hash, content, "%s of a cached stage result", name)
		}
	}
}

// addStoredLookups adds the lookup files with which stored answers were read. The answers may outlive the job that names the file.
func (r *references) addStoredLookups() {
	for latest := range eachRecord[wire.LatestResult](r.View, tableLatestResults, "id") {
		if len(latest.Settings) > 0 {
			const what = "the lookup file of the stored answers of pipeline %s"
			r.add(latest.Inputs["lookup"], stagekind.ContentGeneral, what, pipelineOfAnswers(latest.Line))
		}
	}
}

// addLogs adds the blobs of the attempt log and of journals.
func (r *references) addLogs() {
	for _, s := range r.AttemptSegments(0) {
		r.add(s.Hash, stagekind.ContentDerived, "attempts %d to %d", s.First, s.Last)
	}
	for _, j := range r.Journals() {
		for _, s := range j.Segments {
			const what = "entries %d to %d of journal %s"
			r.add(s.Records, stagekind.ContentDerived, what, s.First, s.Last, j.Name)
			r.add(s.Series, stagekind.ContentDerived, what, s.First, s.Last, j.Name)
			r.add(s.Named, stagekind.ContentFileList, what, s.First, s.Last, j.Name)
		}
	}
	for e := range eachRecord[tailEntry](r.View, tableJournalTails, "id") {
		for _, hash := range e.Blobs {
			r.add(hash, stagekind.ContentDerived, "a file of entry %d of journal %s", e.Seq, e.Journal)
		}
	}
}

// addModels adds the blobs of model versions that have weights, and the blobs of live statistics.
func (r *references) addModels() {
	for m := range eachRecord[wire.ModelVersion](r.View, tableVersions, "id") {
		if !m.HasWeights() {
			continue
		}
		r.add(m.Weights, stagekind.ContentLearned, "weights of model %s@%d", m.Model, m.Version)
		r.add(m.Manifest, stagekind.ContentModel, "manifest of model %s@%d", m.Model, m.Version)
		if remaining := m.Remaining; remaining != nil {
			const what = "the remaining training data of model %s@%d"
			r.add(remaining.Dataset, stagekind.ContentDataset, what, m.Model, m.Version)
			r.add(remaining.Extraction, stagekind.ContentExtraction, what, m.Model, m.Version)
			r.add(remaining.Folds, stagekind.ContentFolds, what, m.Model, m.Version)
		}
	}
	for sums := range eachRecord[wire.QuestionSums](r.View, tableItemSums, "id") {
		for _, hash := range sums.Blobs() {
			r.add(hash, stagekind.ContentDerived, "online item statistics of model %s@%d", sums.Model, sums.Version)
		}
		r.add(sums.Counts, stagekind.ContentDerived, "live answers of model %s@%d", sums.Model, sums.Version)
	}
}

// addFeeds adds the datasets from which models read students' histories.
func (r *references) addFeeds() {
	const what = "the students' histories of model %s"
	for _, f := range r.Feeds() {
		for _, d := range f.Datasets {
			r.addStandalone(d.Dataset, stagekind.ContentDataset, what, f.Model)
			r.addStandalone(d.Extraction, stagekind.ContentExtraction, what, f.Model)
		}
	}
}

// addUploads adds the uploads that each run of a schedule reads.
//
// A stored job file may be invalid for this release, for example because a check has become stricter. Its uploads are
// still needed, because the corrected schedule will read them.
func (r *references) addUploads(s *wire.Schedule) {
	what := "an uploaded file of schedule %s"
	files, err := inputFilesOf(s)
	if err != nil {
		what += ", whose job file is invalid"
		files = guessUploads(s.Spec)
	}
	for _, file := range files {
		if hash, ok := strings.CutPrefix(file, "sha256:"); ok && file != jobfile.ErasedUpload {
			r.add(hash, stagekind.ContentUpload, what, s.Name)
		}
	}
}

// inputFilesOf returns the values of the keys that may name an upload in a schedule's job file.
func inputFilesOf(s *wire.Schedule) ([]string, error) {
	spec, err := jobfile.ParseStored(s.Name, s.Spec)
	if err != nil {
		return nil, err
	}
	files := []string{spec.Data.Events, spec.Data.Lookup.File, spec.Split.File}
	for _, stage := range spec.Stages {
		for _, in := range stage.Exec.Inputs {
			files = append(files, in.From)
		}
	}
	return files, nil
}

var uploadInText = regexp.MustCompile(`sha256:[0-9a-f]{64}\b`)

// guessUploads returns the values of the form sha256:HASH in an invalid job file, under any key.
//
// A hash that is not a stored blob counts as lost, which makes backups incomplete until the schedule is corrected. The
// search therefore ignores comments and longer values, such as an image digest in a command. Only if the text is not
// even YAML does it return every match.
func guessUploads(text string) []string {
	var root yaml.Node
	if err := yaml.Unmarshal([]byte(text), &root); err != nil {
		return uploadInText.FindAllString(text, -1)
	}
	return uploadsBelow(&root)
}

// uploadsBelow returns the values of the form sha256:HASH in a YAML node and its descendants.
func uploadsBelow(node *yaml.Node) (files []string) {
	if hash, ok := strings.CutPrefix(node.Value, "sha256:"); ok && isHash(hash) {
		files = append(files, node.Value)
	}
	for _, child := range node.Content {
		files = append(files, uploadsBelow(child)...)
	}
	return files
}

// addInputs adds a stage's checkpoint, and its inputs if they are known to exist. A job file may refer to a file that
// was never uploaded, so an input counts only once the stage has read it. The inputs of exec stages always count,
// because they are checked at submission.
func (r *references) addInputs(s *wire.Stage) {
	if s.Checkpoint != nil {
		r.add(s.Checkpoint.Hash, stagekind.ContentLearned, "checkpoint of stage %s of job %s", s.Name, s.Job)
	}
	if s.Answers != nil && !s.Status.Final() { // another run may have replaced the record from which the stage started
		r.add(s.Resolved[baseInput], stagekind.ContentExtraction, "the stored answers that job %s continues", s.Job)
	}
	hasReadInputs := s.Status == wire.Done && s.Reused == ""
	if s.Kind != stagekind.Exec && !hasReadInputs {
		return
	}
	for _, inputs := range []map[string]string{s.Resolved, s.Inputs} {
		for _, name := range slices.Sorted(maps.Keys(inputs)) {
			if isHash(inputs[name]) { // an input may also be the name of another stage's output
				r.add(inputs[name], stagekind.Of(s.Kind).Inputs[name], "input %s of stage %s of job %s", name, s.Name, s.Job)
			}
		}
	}
}

// contentByName maps the name of each stage output to its type of content. If several kinds of stage have an output of
// the same name, the alphabetically first kind wins.
func contentByName() map[string]stagekind.Content {
	contents := map[string]stagekind.Content{}
	kinds := slices.Sorted(maps.Keys(stagekind.Versions()))
	for _, kind := range slices.Backward(kinds) {
		maps.Copy(contents, stagekind.Of(kind).Outputs)
	}
	return contents
}

// isHash reports whether s is a SHA-256 hash in lowercase hex.
func isHash(s string) bool {
	return len(s) == 2*sha256.Size && strings.Trim(s, "0123456789abcdef") == ""
}
