package main

import "cohort/coordinator/serving/advice"

// An arm is a policy under comparison.
type arm struct {
	name string
	// newPolicy returns the policy of one student. trained is the version that was trained on the student's world.
	newPolicy func(s *session, trained *version) policy
}

// The arms. Every arm is compared with the baseline.
var (
	baselineArm = arm{"three-in-a-row", func(s *session, _ *version) policy {
		return &threeInARow{skills: s.world.skills()}
	}}
	skillsArm = arm{"skills", func(s *session, trained *version) policy {
		return newAdviser(s.id, trained, skillsRequest(s.world))
	}}
	itemsArm = arm{"items", func(s *session, trained *version) policy {
		return newAdviser(s.id, trained, itemsRequest(s.world))
	}}
	noAfterArm = arm{"no-after", func(s *session, trained *version) policy {
		return newAdviser(s.id, trained, shuffledRequest(s.world, seeded("candidates "+s.id)))
	}}
	untrainedArm = arm{"untrained", func(s *session, _ *version) policy {
		return newAdviser(s.id, &version{course: advice.NewCourse(nil, nil)}, skillsRequest(s.world))
	}}
	oracleArm = arm{"oracle", func(s *session, _ *version) policy { return oracle{s} }}
)

// comparedArms lists the arms other than the baseline.
var comparedArms = []arm{skillsArm, itemsArm, noAfterArm, untrainedArm, oracleArm}
