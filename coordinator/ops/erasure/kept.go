package erasure

import (
	"maps"
	"slices"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
)

// Entries of wire.KeptFiles.Files.
const (
	keptLookup = "data.lookup.file"
	keptFilter = "the job file: data.filter"
)

// keptFiles lists the files of jobs and schedules that an erasure leaves in place, although they may contain any student. cohort
// does not know their formats, and a command can fetch data from anywhere. The runs of a pipeline share one entry.
type keptFiles struct {
	forgotten *wire.ForgottenSet
	names     *mask.Redactor             // a certificate must not reveal an ID through a name
	files     map[string][]string        // by job name
	filters   map[string]map[string]bool // erasure record → names of the jobs whose data.filter lists the student
}

func findKeptFiles(v *state.View) *keptFiles {
	forgotten := v.ErasureSummary(nil).Set
	k := &keptFiles{
		forgotten: forgotten, names: mask.NewRedactor(forgotten.Has), files: map[string][]string{}, filters: map[string]map[string]bool{},
	}
	jobFiles := map[string]string{} // text → job name
	for _, j := range v.Jobs(nil, 0) {
		jobFiles[j.Spec] = j.Name
		for _, s := range v.Stages(nil, j.ID) {
			k.addStage(j.Name, s)
		}
	}
	for _, s := range v.Schedules(nil) {
		jobFiles[s.Spec] = s.Name
	}
	for text, name := range jobFiles {
		k.addJobFile(name, text)
	}
	return k
}

func (k *keptFiles) add(job, file string) {
	if !slices.Contains(k.files[job], file) {
		k.files[job] = append(k.files[job], file)
	}
}

func (k *keptFiles) addStage(job string, s *wire.Stage) {
	if s.Kind != stagekind.Exec {
		if lake.ValidHash(s.Inputs["lookup"]) {
			k.add(job, keptLookup)
		}
		return
	}
	for name, hash := range s.Outputs {
		if lake.ValidHash(hash) {
			k.add(job, s.Name+": output "+name)
		}
	}
}

// addJobFile adds the uploads that a job file names, because they exist even if no stage has read them.
func (k *keptFiles) addJobFile(job, text string) {
	if !strings.Contains(text, uploadPrefix) && !strings.Contains(text, "filter") {
		return
	}
	spec, err := jobfile.ParseStored(job, text)
	if err != nil {
		k.add(job, "the job file, which is invalid, and its uploads")
		return
	}
	if isStoredUpload(spec.Data.Lookup.File) {
		k.add(job, keptLookup)
	}
	for _, stage := range spec.Stages {
		for _, in := range stage.Exec.Inputs {
			if isStoredUpload(in.From) {
				k.add(job, stage.Name+": input "+in.Name)
			}
		}
	}
	for _, filter := range spec.Data.Filter {
		k.addFilterValues(job, slices.Concat(filter.Keep, filter.Drop))
	}
}

// uploadPrefix precedes the hash of an upload in a stored job file.
const uploadPrefix = "sha256:"

func isStoredUpload(file string) bool {
	return strings.HasPrefix(file, uploadPrefix) && file != jobfile.ErasedUpload
}

func (k *keptFiles) addFilterValues(job string, values []string) {
	for _, value := range values {
		record := k.forgotten.Find(value)
		if record == "" {
			continue
		}
		if k.filters[record] == nil {
			k.filters[record] = map[string]bool{}
		}
		k.filters[record][job] = true
	}
}

// listFor returns the entries of a student's certificate.
func (k *keptFiles) listFor(student *wire.ForgottenStudent) (all []wire.KeptFiles) {
	files := maps.Clone(k.files)
	for job := range k.filters[student.ID] {
		files[job] = append(slices.Clone(files[job]), keptFilter)
	}
	for _, job := range slices.Sorted(maps.Keys(files)) {
		entry := wire.KeptFiles{Job: k.names.Name(job)}
		for _, file := range slices.Sorted(slices.Values(files[job])) {
			entry.Files = append(entry.Files, k.names.Name(file))
		}
		all = append(all, entry)
	}
	return all
}
