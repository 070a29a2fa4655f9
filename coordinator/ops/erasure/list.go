package erasure

import (
	"net/http"

	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/wire"
)

func (s *Service) serveForgotten(_ *http.Request) (wire.ForgottenReply, error) {
	return s.list()
}

// list returns the erased students, and the jobs, models, disks and errors that their erasure is waiting for.
func (s *Service) list() (r wire.ForgottenReply, err error) {
	v := s.State.Read()
	r = wire.ForgottenReply{Students: v.ForgottenStudents(nil), Waiting: []string{}, Disks: []string{}}
	if waiting := s.waiting.Load(); waiting != nil {
		r.Waiting = append(r.Waiting, *waiting...)
	}
	if failed := s.blocked.Load(); failed != nil && *failed != nil && IsDue(v, s.Now()) {
		r.Blocked = (*failed).Error()
	}
	r.Models = placement.BlockingVersions(v)
	r.MLflowUnsearched = v.AwaitedSegment() != ""
	through := v.ErasedThrough()
	coordinators, err := s.uncleanCoordinators(v, through)
	awaited, absent := s.uncleanWorkers(v, through)
	r.Disks = append(r.Disks, coordinators...)
	r.Disks = append(r.Disks, awaited...)
	r.AbsentWorkers = absent
	return r, err
}
