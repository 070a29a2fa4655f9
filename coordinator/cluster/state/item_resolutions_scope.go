package state

import (
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/featurelevel"
)

// AnswerReader describes which answers a version or a job reads. The same rule selects its resolutions.
type AnswerReader struct {
	Model  string
	Course string
	// OtherCourses means that the reader also has the answers that its model received in other courses.
	OtherCourses bool
}

// ServingReader returns the reader of a serving version, as attempts.Scope defines it.
func ServingReader(model string, c wire.CourseSettings) AnswerReader {
	return AnswerReader{Model: model, Course: c.Course, OtherCourses: c.KeepHistory || c.Course == ""}
}

// JobReader returns the reader of a job, as dataplane.CourseFilter defines it.
func JobReader(model string, c wire.CourseSettings) AnswerReader {
	return AnswerReader{Model: model, Course: c.Course, OtherCourses: c.KeepHistory}
}

// VersionReader returns the ServingReader of a version. A version that does not exist has no course.
func (v *View) VersionReader(model string, version int) AnswerReader {
	var course wire.CourseSettings
	if found, ok := v.Version(nil, model, version); ok {
		course = found.CourseSettings
	}
	return ServingReader(model, course)
}

// Owns reports whether a resolution was made in the reader's course, or for its model without a course.
func (a AnswerReader) Owns(r *wire.ItemResolution) bool {
	if r.Course == "" {
		return r.Model == a.Model
	}
	return r.Course == a.Course
}

// inheritance selects the wrong-key resolutions of other courses that concern a reader's answers. The zero value selects none.
type inheritance struct {
	reader  AnswerReader
	joined  map[string]int64 // for each course of the model, the creation time of its first version there
	keeping map[string]bool  // the courses in which the model has a version that keeps its history
}

func (v *View) inheritanceOf(w *Watch, reader AnswerReader) inheritance {
	if v.Level() < featurelevel.InheritedResolutions || reader.Model == "" {
		return inheritance{}
	}
	in := inheritance{reader: reader, joined: map[string]int64{}, keeping: map[string]bool{}}
	for _, version := range slices.Backward(v.Versions(w, reader.Model)) {
		if version.External == nil {
			in.joined[version.Course] = version.Created
			in.keeping[version.Course] = in.keeping[version.Course] || version.KeepHistory
		}
	}
	return in
}

func (in inheritance) includes(r *wire.ItemResolution) bool {
	if r.Verdict != wire.VerdictWrongKey || r.Course == "" {
		return false
	}
	isOfModel := r.Model == in.reader.Model
	if in.reader.OtherCourses {
		_, wasInCourse := in.joined[r.Course]
		return isOfModel || wasInCourse
	}
	// A resolution for a version that keeps its history covers the model's earlier courses, so it survives a rollback.
	since, wasInOwnCourse := in.joined[in.reader.Course]
	return isOfModel && in.keeping[r.Course] && wasInOwnCourse && since <= r.Time
}

// Resolutions is a list of resolutions.
type Resolutions []wire.ItemResolution

// Resolutions returns the resolutions that apply to a reader: first those of its model without a course, and then those of
// the courses, each oldest first. w does not fire if the feature level changes.
func (v *View) Resolutions(w *Watch, reader AnswerReader) Resolutions {
	inherited := v.inheritanceOf(w, reader)
	var ofModel, ofCourses Resolutions
	for _, record := range allRecords[wire.CourseResolutions](v, w, tableResolutions, "id") {
		for _, r := range record.Resolutions {
			switch {
			case reader.Owns(&r) && r.Course == "":
				ofModel = append(ofModel, r)
			case reader.Owns(&r) || inherited.includes(&r):
				ofCourses = append(ofCourses, r)
			}
		}
	}
	slices.SortFunc(ofCourses, func(a, b wire.ItemResolution) int { return dataplane.Shortlex(a.ID, b.ID) }) // IDs are Raft indexes
	return append(ofModel, ofCourses...)
}

// Exclusions returns the resolutions that mark an item's answer key as wrong, converted to a job file's exclusions.
func (r Resolutions) Exclusions() (exclusions []jobfile.ExcludeSpec) {
	for _, resolution := range r {
		if resolution.Verdict == wire.VerdictWrongKey {
			exclusions = append(exclusions, jobfile.ExcludeSpec{Item: resolution.Item, Until: resolution.Until})
		}
	}
	return exclusions
}
