package routes

import (
	"net/http"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/wire"
)

// getErasure answers the certificate that a student is forgotten, or what is still missing for it.
func (a *api) getErasure(w http.ResponseWriter, r *http.Request) error {
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		f, ok := v.ForgottenStudent(r.PathValue("student"))
		if !ok {
			return nil, &wire.Error{Code: wire.CodeNotFound, Message: `no erasure was requested for a student with this id: request it with "cohort student forget ID"`}
		}
		if e, ok := v.Erasure(on, f); ok {
			return e.SignedErasure, nil
		}
		_, missing := placement.LearnedModels(v, f)
		if len(missing) == 0 {
			missing = []string{"the certificate is being signed"}
		}
		return nil, &wire.Error{Code: wire.CodeConflict, Message: "the erasure certificate is not available yet: " + strings.Join(missing, "; ")}
	})
}
