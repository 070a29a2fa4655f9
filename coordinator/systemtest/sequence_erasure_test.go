package systemtest

import (
	"fmt"
	"slices"
	"strings"

	"cohort/coordinator/wire"
)

type erasedStudent struct {
	id     string
	masked string // the student's ID in lists
}

func (s *school) isErased(student string) bool {
	return slices.ContainsFunc(s.erased, func(e erasedStudent) bool { return e.id == student })
}

// erase erases a student from all courses, and checks at once that the student is gone.
func (s *school) erase(c *courseLedger, choice int) error {
	if len(c.answers) == 0 {
		return errNothingToChoose
	}
	student := choose(choice, c.regulars()...)
	view, _ := s.readStudent(s.api, c.name, student) // fails if the course has no model yet
	request := wire.ForgetStudentsRequest{Students: []wire.StudentToForget{{Student: student}}}
	if _, err := s.api.ForgetStudents(s.t.Context(), request); err != nil {
		return err
	}
	erased := erasedStudent{student, view.Masked}
	s.erased = append(s.erased, erased)
	for _, course := range s.courses {
		delete(course.answers, student)
		delete(course.exported, student)
		for _, edition := range course.added.editions {
			delete(edition, student)
		}
	}
	for _, id := range s.ids {
		s.checkStudentIsGone(id, erased)
	}
	return nil
}

// checkStudentIsGone checks that a coordinator does not serve, list or accept the answers of an erased student.
func (s *school) checkStudentIsGone(coordinator string, student erasedStudent) {
	const invariant = "an erased student is gone"
	api := s.direct[coordinator]
	for _, course := range schoolCourses {
		view, err := s.readStudent(api, course, student.id)
		s.checkResponse("read of an erased student", err)
		if view.Answers > 0 || len(view.History) > 0 {
			s.violate(invariant, "%s serves %d answers of %s in %s", coordinator, view.Answers, student.id, course)
		}
		class, err := api.Standings(s.t.Context(), course, student.id)
		s.checkResponse("standing of an erased student", err)
		if len(class.Students) > 0 && class.Students[0].Answers > 0 {
			s.violate(invariant, "%s serves the standing of %s in %s", coordinator, student.id, course)
		}
		if _, err := api.SendAttempts(s.t.Context(), course, student.id, s.courses[course].nextAnswers(student.id, 1)); err == nil {
			s.violate(invariant, "%s accepts an answer of %s in %s", coordinator, student.id, course)
		}
	}
	var list wire.StudentsReply
	s.checkResponse("list of students", s.get(api, "/v1/students?limit=500", &list))
	if slices.ContainsFunc(list.Students, func(listed wire.StudentSummary) bool { return listed.ID == student.masked }) {
		s.violate(invariant, "%s lists %s", coordinator, student.id)
	}
}

// checkRetrainingKeepsCleanVersions checks that a retraining replaces only a version that was trained on erased students.
func (s *school) checkRetrainingKeepsCleanVersions(c *courseLedger) {
	now := s.view()
	for _, change := range now.History(nil, c.name) {
		v, ok := now.Version(nil, c.name, change.Version)
		isNewlyRetrained := ok && v.CreateIndex > s.before.Index() && strings.HasPrefix(v.Job, wire.RetrainingName(c.name))
		if !isNewlyRetrained || change.To != wire.Production {
			continue
		}
		if replaced, ok := now.Version(nil, c.name, change.Before); ok && replaced.Remaining == nil {
			s.violate("a retraining replaces only affected versions", "job %s replaced %s@%d", v.Job, c.name, replaced.Version)
		}
	}
}

// checkErasuresFinish lets the waiting periods of erasures pass. The first period ends the old versions' replicas, and
// the second period protects their files.
func (s *school) checkErasuresFinish() {
	if len(s.erased) == 0 {
		return
	}
	for k := 0; k < 2 && s.violation == nil; k++ {
		s.perform(userStep{"outage", liveCourse, 0})
	}
	s.eventually("an erasure is certified, or its blocker is listed", s.unexplainedErasure)
	for _, course := range schoolCourses {
		s.checkProductionWasRetrained(course)
	}
}

// checkProductionWasRetrained checks that the production version knows erased students only if its retraining has failed
// or was stopped, or if a user has rolled back the retrained version's canary.
func (s *school) checkProductionWasRetrained(course string) {
	v, ok := s.view().VersionNamed(nil, course, string(wire.Production))
	if !ok || v.Remaining == nil {
		return
	}
	m, _ := s.view().Model(nil, course)
	for _, rollback := range m.Rollbacks {
		retrained, ok := s.view().Version(nil, course, rollback.Version)
		wasOnlyCanary := ok && retrained.Stage == wire.Development
		if wasOnlyCanary && retrained.Job == v.Remaining.Job {
			return
		}
	}
	j, ok := s.view().Job(nil, v.Remaining.Job)
	if v.Remaining.Job == "" || (ok && j.Status == wire.Done) {
		s.violate("an affected production version is retrained", "%s@%d remains after the job %q", course, v.Version, v.Remaining.Job)
	}
}

func (s *school) unexplainedErasure() error {
	remaining, err := s.api.Forgotten(s.t.Context())
	if err != nil {
		return err
	}
	if len(remaining.Waiting) > 0 || len(remaining.Disks) > 0 || remaining.Blocked != "" {
		return fmt.Errorf("an idle cluster waits for the jobs %v and the disks %v; error %q", remaining.Waiting, remaining.Disks, remaining.Blocked)
	}
	for _, student := range s.erased {
		_, err := s.api.Erasure(s.t.Context(), student.id)
		record, _ := s.view().ForgottenStudent(student.id)
		isListed := slices.ContainsFunc(remaining.Models, func(b wire.BlockingVersion) bool { return slices.Contains(b.Records, record.ID) })
		if err != nil && !isListed {
			return fmt.Errorf("%s: %w", student.id, err)
		}
	}
	return nil
}
