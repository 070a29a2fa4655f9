package erasure

import (
	"encoding/json"
	"iter"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
)

// The stage inputs that are uploads.
const (
	eventsInput = "events"
	foldsInput  = "folds"
)

// upload is an uploaded events file or fold file that the state references.
type upload struct {
	mappings    []uploadMapping
	readBy      map[string]bool // names of the jobs that have read the whole file
	isAwaited   bool            // a schedule has yet to read the file, so the schedule cannot continue from a dataset
	replaceable bool            // a record other than an unfinished job references the file
}

// uploadMapping is one way to read an upload.
type uploadMapping struct {
	table.StudentSearch
	File     string
	Encoding string
}

// mappingOf returns the mapping of an input of an import.
func mappingOf(s *wire.ImportSettings, input string) uploadMapping {
	if input == foldsInput {
		columns := settings.Columns{Student: s.FoldStudent, Order: s.FoldColumn}
		return uploadMapping{StudentSearch: table.StudentSearch{Columns: columns}, File: s.FoldFile, Encoding: s.Encoding}
	}
	return uploadMapping{StudentSearch: table.StudentSearch{Columns: s.Columns, LookedUp: s.Lookup.Take}, File: s.File, Encoding: s.Encoding}
}

// addMapping adds a mapping, unless another mapping finds the same students. It returns the mapping's index.
func (u *upload) addMapping(m uploadMapping) int {
	if k := slices.IndexFunc(u.mappings, func(other uploadMapping) bool { return other.key() == m.key() }); k >= 0 {
		return k
	}
	u.mappings = append(u.mappings, m)
	return len(u.mappings) - 1
}

// mappingKey has the settings that decide which students a mapping finds.
type mappingKey struct{ file, encoding, student string }

func (m *uploadMapping) key() mappingKey { return mappingKey{m.File, m.Encoding, m.Columns.Student} }

// uploadList holds uploads by their hashes.
type uploadList map[string]*upload

// listUploads returns the uploads of all jobs, schedules and backfills.
func listUploads(v *state.View) uploadList {
	list := uploadList{}
	jobs := v.Jobs(nil, 0)
	for _, j := range jobs {
		for _, s := range v.Stages(nil, j.ID) {
			list.addStage(j, s)
		}
	}
	jobFiles := map[string]bool{}
	for _, s := range v.Schedules(nil) {
		for _, b := range v.Backfills(nil, s.Name) {
			jobFiles[b.Spec] = true
		}
		for hash, m := range uploadsInJobFile(s.Spec) {
			u := list.findOrAdd(hash)
			u.addMapping(m)
			u.replaceable = true
			u.isAwaited = u.isAwaited || !u.readBy[s.Name]
		}
	}
	for _, j := range jobs {
		if j.Status.Final() {
			jobFiles[j.Spec] = true
		}
	}
	list.addJobFiles(jobFiles)
	return list
}

func (l uploadList) findOrAdd(hash string) *upload {
	if l[hash] == nil {
		l[hash] = &upload{readBy: map[string]bool{}}
	}
	return l[hash]
}

func (l uploadList) addStage(j *wire.Job, s *wire.Stage) {
	for input, hash := range inputsOf(s) {
		if !isUpload(s, input) || !lake.ValidHash(hash) {
			continue
		}
		m := mappingOf(&sourceSettings(s).ImportSettings, input)
		m.MayBeWrong = j.Status.Final() && s.Status != wire.Done
		u := l.findOrAdd(hash)
		k := u.addMapping(m)
		u.replaceable = u.replaceable || j.Status.Final()
		if s.Status == wire.Done {
			u.mappings[k] = m
			u.readBy[j.Name] = true
		}
	}
}

// sourceSettings returns the settings of an import or extract stage.
func sourceSettings(s *wire.Stage) *wire.ExtractSettings {
	set := &wire.ExtractSettings{}
	_ = json.Unmarshal(s.Settings, set) // without a mapping, the upload is searched as text
	return set
}

// addJobFiles adds the uploads that stored job files name. A retraining, for example, keeps an upload without reading it.
func (l uploadList) addJobFiles(texts map[string]bool) {
	for text := range texts {
		for hash, m := range uploadsInJobFile(text) {
			u := l.findOrAdd(hash)
			u.replaceable = true
			u.addMapping(m)
		}
	}
}

// uploadsInJobFile yields the hash and the mapping of a stored job file's events and folds.
func uploadsInJobFile(text string) iter.Seq2[string, uploadMapping] {
	return func(yield func(string, uploadMapping) bool) {
		if !strings.Contains(text, "sha256:") {
			return
		}
		spec := parseLeniently(text)
		set := &wire.ImportSettings{
			File: spec.Data.EventsName, Columns: spec.Data.Columns, Encoding: spec.Data.Encoding, Lookup: spec.Data.Lookup,
			FoldFile: spec.Split.FileName, FoldStudent: spec.Split.Student, FoldColumn: spec.Split.Column,
		}
		for input, file := range map[string]string{eventsInput: spec.Data.Events, foldsInput: spec.Split.File} {
			hash := strings.TrimPrefix(file, "sha256:")
			isStored := lake.ValidHash(hash) && file != jobfile.ErasedUpload
			if isStored && !yield(hash, mappingOf(set, input)) {
				return
			}
		}
	}
}

// parseLeniently parses a stored job file. If this release rejects the file, the result has the keys that can still be decoded.
func parseLeniently(text string) jobfile.Spec {
	spec, err := jobfile.ParseStored("job file", text)
	if err != nil {
		spec = jobfile.Spec{}
		_ = yaml.Unmarshal([]byte(text), &spec) // decoding continues after a value of the wrong type
	}
	return spec
}
