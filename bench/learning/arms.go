package main

// An arm is the name of a policy under comparison.
type arm string

const (
	baselineArm arm = "three-in-a-row"
	skillsArm   arm = "skills"
	itemsArm    arm = "items"
	noAfterArm  arm = "no-after"
	lessonsArm  arm = "lessons"
	retriesArm  arm = "retries"
	starterArm  arm = "starter"
	oracleArm   arm = "oracle"
)

// comparedArms lists the arms that are compared with the baseline.
func comparedArms() []arm {
	return []arm{skillsArm, itemsArm, noAfterArm, lessonsArm, retriesArm, starterArm, oracleArm}
}

// newPolicy returns the policy of one student. trained is the version that was trained on the student's world.
func (a arm) newPolicy(s *session, trained *version) policy {
	switch a {
	case baselineArm:
		return &threeInARow{skills: s.world.skills()}
	case skillsArm:
		return newAdviser(s.id, trained, skillsRequest(s.world))
	case itemsArm:
		return newAdviser(s.id, trained, itemsRequest(s.world))
	case noAfterArm:
		return newAdviser(s.id, trained, shuffledRequest(s.world, seeded("candidates "+s.id)))
	case lessonsArm:
		return newAdviser(s.id, trained, lessonRequests(s.world)...)
	case retriesArm:
		p := newAdviser(s.id, trained, itemsRequest(s.world))
		p.recordsRetries = true
		return p
	case starterArm:
		return newAdviser(s.id, starterVersion(), skillsRequest(s.world))
	case oracleArm:
		return oracle{s}
	}
	panic("unknown arm " + a)
}
