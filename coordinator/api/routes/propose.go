package routes

import (
	"net/http"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

// propose commits a command with the actor and the request ID of the HTTP request. It returns an error if the state
// rejects the command.
func (a *api) propose(r *http.Request, n wire.Number, command any) (wire.Outcome, error) {
	env, err := state.Envelope(n, command, access.Of(r.Context()).Name, r.Header.Get(wire.HeaderRequest))
	if err != nil {
		return wire.Outcome{}, err
	}
	env.Time = a.Now().UnixMilli()
	out, err := a.Consensus.Propose(r.Context(), env)
	if err != nil {
		return out, err
	}
	return out, service.Refusal(out)
}

// proposeForID commits a command, and returns the ID of the record that it changed.
func (a *api) proposeForID(r *http.Request, n wire.Number, command any) (wire.SubmitReply, error) {
	out, err := a.propose(r, n, command)
	return wire.SubmitReply{ID: out.ID, Index: out.Index}, err
}

// stopReason returns the reason that a request gives for a stop. The default names the caller.
func stopReason(r *http.Request, given string) string {
	if name := access.Of(r.Context()).Name; given == "" && name != "" {
		return "stopped by " + name
	}
	return given
}
