package expand

import (
	"fmt"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// courseSettings returns the settings that select a job's attempts. Without a course, keep_history only satisfies
// CheckSharedLog, and does not affect what the job or its version reads.
func courseSettings(spec jobfile.Spec) wire.CourseSettings {
	return wire.CourseSettings{Course: spec.Course, KeepHistory: spec.KeepHistory && spec.Course != ""}
}

// withModelCourse gives a job without a course and without a schedule the course of its model, so that a release of its version hides
// no attempt. The model's schedule decides that course, or else its serving version.
func withModelCourse(spec jobfile.Spec, run Run) jobfile.Spec {
	model := spec.Register.Model
	if run.State == nil || run.Reproduces || model == "" || spec.Course != "" || spec.Schedule.Cron != "" {
		return spec
	}
	var course wire.CourseSettings
	dropsHistory := spec.DropsHistory
	if owners := SchedulesOf(run.State, model); len(owners) > 0 {
		owner := owners[max(indexOfName(owners, spec.Name), 0)]
		course = courseSettings(owner)
		dropsHistory = dropsHistory || owner.DropsHistory
	} else if version, ok := run.State.ServingVersion(model); ok {
		course = version.CourseSettings
	}
	if course.Course != "" {
		spec.Course = course.Course
		spec.KeepHistory = course.KeepHistory && !dropsHistory
		spec.DropsHistory = dropsHistory
	}
	return spec
}

// withModelHistory lets a job with a course keep the attempts that its model's serving version reads outside that course.
func withModelHistory(spec jobfile.Spec, run Run) jobfile.Spec {
	if run.State == nil || run.Reproduces || spec.Course == "" || spec.DropsHistory {
		return spec
	}
	serving, ok := run.State.ServingVersion(spec.Register.Model)
	if ok && (serving.Course == "" || (serving.Course == spec.Course && serving.KeepHistory)) {
		spec.KeepHistory = true
	}
	return spec
}

// JoinsSharedLog reports whether a job would deploy a new model without a course, and does not say that this is intended.
func JoinsSharedLog(v *state.View, spec jobfile.Spec) bool {
	if !deploysWithoutCourse(spec) || spec.KeepHistory {
		return false
	}
	_, hasVersion := v.CourseOf(spec.Register.Model)
	return !hasVersion
}

// CheckSharedLog rejects a job that JoinsSharedLog while another model uses that log, because only the user knows whether the two
// models have the same subject. replaced is the name of the schedule that the job file replaces, or "".
//
// It applies only to files that users submit. Runs of stored schedules, retries and the cluster's own jobs cannot answer.
func CheckSharedLog(v *state.View, spec jobfile.Spec, replaced string) error {
	if !JoinsSharedLog(v, spec) {
		return nil
	}
	model := spec.Register.Model
	users := plannedLogUsers(v)
	if slices.ContainsFunc(users, func(u logUser) bool { return u.model == model }) {
		return nil // the model was accepted earlier, and waits for its first version
	}
	for _, other := range slices.Concat(currentLogUsers(v), users) {
		isReplaced := replaced != "" && other.schedule == replaced
		if other.model != model && !isReplaced {
			return fmt.Errorf("the new model %s would share students' answers with model %s, which %s, because neither has a course: "+
				`for another subject, add "course: %[1]s" to the job file; for the same subject, add "keep_history: true"`,
				model, other.model, other.reason)
		}
	}
	return nil
}

// logUser is a model without a course that uses the shared attempt log, or is about to.
type logUser struct {
	model    string
	reason   string // completes "the model …"
	schedule string // the schedule that deploys the model, if that is the reason
}

// currentLogUsers returns the models without a course that are deployed or have attempts.
func currentLogUsers(v *state.View) (users []logUser) {
	for _, m := range v.Models(nil) {
		if course, _ := v.CourseOf(m.Name); course != "" {
			continue
		}
		if d, ok := v.Deployment(nil, m.Name); ok && d.Status != wire.Ended {
			users = append(users, logUser{model: m.Name, reason: "is deployed"})
		} else if m.HasSharedAttempts {
			users = append(users, logUser{model: m.Name, reason: "has recorded attempts"})
		}
	}
	return users
}

// plannedLogUsers returns the models that a schedule or an unfinished job deploys without a course.
func plannedLogUsers(v *state.View) (users []logUser) {
	for _, s := range v.Schedules(nil) {
		if spec, err := jobfile.ParseStored(s.Name, s.Spec); err == nil && deploysWithoutCourse(spec) {
			users = append(users, logUser{model: spec.Register.Model, reason: "has the schedule " + s.Name, schedule: s.Name})
		}
	}
	for _, j := range v.OpenJobs() {
		if j.ByResearcher { // it deploys nothing
			continue
		}
		// Backfills and benchmarks omit the promotion that their files describe.
		if !slices.ContainsFunc(v.Stages(nil, j.ID), func(s *wire.Stage) bool { return s.Kind == stagekind.Promote }) {
			continue
		}
		if spec, _, err := ParseStored(j); err == nil && deploysWithoutCourse(spec) {
			users = append(users, logUser{model: spec.Register.Model, reason: "has the unfinished job " + j.ID})
		}
	}
	return users
}

func deploysWithoutCourse(spec jobfile.Spec) bool { return spec.Deploys() && spec.Course == "" }
