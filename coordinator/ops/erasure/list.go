package erasure

import (
	"net/http"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/scheduler/retrain"
	"cohort/coordinator/wire"
)

// digestParameter is the query parameter with which a client asks whether its list of erased students is current.
const digestParameter = "digest"

func (s *Service) serveForgotten(r *http.Request) (wire.ForgottenReply, error) {
	if query := r.URL.Query(); query.Has(digestParameter) {
		return listIfChanged(s.State.Read(), query.Get(digestParameter)), nil
	}
	return s.list()
}

// listIfChanged returns the digest of the erased students. It adds the students unless the client knows that digest.
func listIfChanged(v *state.View, known string) wire.ForgottenReply {
	r := wire.ForgottenReply{Digest: v.ErasureSummary(nil).Digest}
	if r.Digest != known {
		r.Students = v.ForgottenStudents(nil)
	}
	return r
}

// list returns the erased students, and the jobs, models, disks and errors that their erasure is waiting for.
func (s *Service) list() (r wire.ForgottenReply, err error) {
	v := s.State.Read()
	r = wire.ForgottenReply{Students: v.ForgottenStudents(nil), Waiting: []string{}, Disks: []string{}}
	if waiting := s.waiting.Load(); waiting != nil {
		r.Waiting = append(r.Waiting, awaitedJobs(v, *waiting, IsDue(v, s.Now()))...)
	}
	if failed := s.blocked.Load(); failed != nil && *failed != nil && IsDue(v, s.Now()) {
		r.Blocked = (*failed).Error()
	}
	r.Models = retrain.BlockingVersions(v)
	r.MLflowUnsearched = v.AwaitedSegment() != ""
	through := v.ErasedThrough()
	coordinators, err := s.uncleanCoordinators(v, through)
	awaited, absent := s.uncleanWorkers(v, through)
	r.Disks = append(r.Disks, coordinators...)
	r.Disks = append(r.Disks, awaited...)
	r.AbsentWorkers = absent
	return r, err
}

// awaitedJobs returns the jobs that the erasures still wait for, given those that the last pass has found. Only another pass
// renews that list, so without a due pass the jobs that have ended are left out.
func awaitedJobs(v *state.View, found []string, isPassDue bool) []string {
	return slices.DeleteFunc(slices.Clone(found), func(id string) bool {
		j, ok := v.Job(nil, id)
		return !isPassDue && (!ok || j.Status.Final())
	})
}
