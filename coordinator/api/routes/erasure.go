package routes

import (
	"net/http"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/scheduler/retrain"
	"cohort/coordinator/service"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
)

func (a *api) erasureRoutes() []route.Route {
	return []route.Route{
		route.OnLeader("GET /v1/students/{student}/certificate", route.Admin, readHandler(a, a.getErasure),
			"Get a student's signed erasure certificate; a 409 response lists the steps that remain").With(route.ReadsStudents),
	}
}

// getErasure returns a student's erasure certificate, or an error that lists the steps that remain.
func (a *api) getErasure(r *http.Request, v *state.View) (wire.SignedErasure, error) {
	f, err := findErasureRecord(v, r.PathValue("student"))
	if err != nil {
		return wire.SignedErasure{}, err
	}
	if e, ok := v.Erasure(nil, f); ok {
		return e.SignedErasure, nil
	}
	_, missing := retrain.LearnedModels(v, f)
	if len(missing) == 0 {
		missing = []string{"the certificate is being signed"}
	}
	return wire.SignedErasure{}, &wire.Error{Code: wire.CodeConflict, Message: "the erasure certificate is not available yet: " + strings.Join(missing, "; ")}
}

// findErasureRecord finds an erasure by the student's ID, or by the account name with which it was requested.
func findErasureRecord(v *state.View, student string) (*wire.ForgottenStudent, error) {
	if f, ok := v.ForgottenStudent(student); ok {
		return f, nil
	}
	accounts := v.ForgottenAccounts(student)
	switch len(accounts) {
	case 0:
		return nil, &wire.Error{Code: wire.CodeNotFound, Message: `no erasure was requested for a student with this id: request it with "cohort student forget ID"`}
	case 1:
		return accounts[0], nil
	}
	return nil, service.Conflict(`%d erased accounts have this name: pass the full id, "SITE / NAME"`, len(accounts))
}
