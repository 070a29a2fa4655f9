package routes

import (
	"crypto/rand"
	"encoding/hex"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/service"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
)

func (a *api) alertRoutes() []route.Route {
	return []route.Route{
		route.OnLeader("GET /v1/alerts", route.Readers, watchHandler(a, a.listAlerts),
			"List open alerts, followed by the most recently resolved alerts", route.Param("ended", 0, "Number of resolved alerts to include.")),
		route.OnLeader("GET /v1/alerts/receiver-errors", route.Readers, watchHandler(a, a.listReceiverErrors),
			"List the last error of each failing alert receiver"),
		route.OnLeader("GET /v1/alerts/{id}", route.Readers, watchHandler(a, a.getAlert), "Get an alert"),
		route.OnLeader("POST /v1/alerts/{id}/ack", route.Operators, route.JSON(a.ackAlert), "Acknowledge an alert"),
		route.OnLeader("GET /v1/silences", route.Readers, watchHandler(a, a.listSilences), "List silences"),
		route.OnLeader("POST /v1/silences", route.Operators, route.JSON(a.createSilence),
			"Create a silence, which suppresses notifications for matching alerts"),
		route.OnLeader("POST /v1/silences/{id}/end", route.Operators, route.NoBody(a.endSilence), "End a silence"),
	}
}

// maxSilence is the maximum duration of a silence, so that a forgotten silence does not last forever.
const maxSilence = 30 * 24 * time.Hour

func (a *api) listAlerts(r *http.Request, v *state.View, on *state.Watch) ([]wire.AlertView, error) {
	ended, err := countParameter(r, "ended", 0)
	if err != nil {
		return nil, err
	}
	found := v.OpenAlerts(on)
	if ended > 0 {
		found = slices.Concat(found, v.ResolvedAlerts(on, min(ended, wire.MaxListLimit)))
	}
	views := []wire.AlertView{}
	silences := v.Silences(on)
	for _, k := range found {
		views = append(views, alertView(k, silences))
	}
	return views, nil
}

func (a *api) getAlert(r *http.Request, v *state.View, on *state.Watch) (wire.AlertView, error) {
	id := r.PathValue("id")
	k, err := findAlert(v, on, id)
	if err != nil {
		return wire.AlertView{}, err
	}
	view := alertView(k, v.Silences(on))
	view.ReceiverErrors = v.ReceiverErrors(on)
	return view, nil
}

func (a *api) listReceiverErrors(_ *http.Request, v *state.View, on *state.Watch) ([]wire.ReceiverError, error) {
	return v.ReceiverErrors(on), nil
}

// findAlert returns the alert with the given ID or ID prefix.
func findAlert(v *state.View, on *state.Watch, ref string) (*wire.Alert, error) {
	k, candidates := v.FindAlert(on, ref)
	return service.FoundOne(k, "alert", ref, candidates)
}

func alertView(k *wire.Alert, silences []*wire.Silence) wire.AlertView {
	view := wire.AlertView{Alert: *k}
	if k.Status == wire.AlertResolved {
		return view
	}
	now := time.Now().UnixMilli()
	for _, s := range silences {
		if s.Holds(k, now) {
			view.Silence = s.ID
		}
	}
	return view
}

func (a *api) ackAlert(r *http.Request, q wire.AckRequest) (wire.SubmitReply, error) {
	k, err := findAlert(a.State.Read(), nil, r.PathValue("id"))
	if err != nil {
		return wire.SubmitReply{}, err
	}
	return a.proposeForID(r, wire.CmdAckAlert, wire.AckAlert{ID: k.ID, By: access.Of(r.Context()).Name, Note: q.Note})
}

func (a *api) listSilences(_ *http.Request, v *state.View, on *state.Watch) ([]*wire.Silence, error) {
	return append([]*wire.Silence{}, v.Silences(on)...), nil
}

// createSilence adds a silence that begins now.
func (a *api) createSilence(r *http.Request, q wire.SilenceRequest) (wire.SubmitReply, error) {
	if err := checkSilence(q); err != nil {
		return wire.SubmitReply{}, err
	}
	s := wire.Silence{
		ID: silenceID(), Rule: q.Rule, Labels: q.Labels, Until: a.Now().UnixMilli() + q.ForMS,
		By: access.Of(r.Context()).Name, Reason: q.Reason,
	}
	if q.Alert != "" {
		if err := limitSilenceToAlert(a.State.Read(), &s, q.Alert); err != nil {
			return wire.SubmitReply{}, err
		}
	}
	return a.proposeForID(r, wire.CmdPutSilence, wire.PutSilence{Silence: s})
}

// limitSilenceToAlert makes a silence match only the current subjects of an alert. ref is the alert's ID or ID prefix.
func limitSilenceToAlert(v *state.View, s *wire.Silence, ref string) error {
	k, err := findAlert(v, nil, ref)
	if err != nil {
		return err
	}
	s.Rule = k.Rule
	s.Labels = maps.Clone(k.Labels)
	s.Subjects = k.Subjects
	delete(s.Labels, "run") // like an acknowledgement, the silence covers further runs of the same job
	return nil
}

func checkSilence(q wire.SilenceRequest) error {
	hasMatcher := q.Rule != "" || len(q.Labels) > 0
	switch {
	case strings.TrimSpace(q.Reason) == "":
		return service.Invalid("a silence needs a reason, so that others know why notifications are suppressed")
	case q.ForMS < 1 || q.ForMS > maxSilence.Milliseconds():
		return service.Invalid("the maximum duration of a silence is %d hours, got %d ms", int(maxSilence.Hours()), q.ForMS)
	case q.Alert != "" && (q.All || hasMatcher):
		return service.Invalid(`"alert" cannot be combined with "all", "rule" or "labels"`)
	case q.Alert == "" && q.All == hasMatcher:
		return service.Invalid("specify which alerts to silence: set either \"all\", or at least one of \"rule\" and \"labels\"")
	}
	for name := range q.Labels {
		if !slices.Contains(jobfile.AlertLabels(), name) {
			return service.Invalid("label %q is unknown; known: %s", name, strings.Join(jobfile.AlertLabels(), ", "))
		}
	}
	return nil
}

func silenceID() string {
	var b [3]byte
	_, _ = rand.Read(b[:]) // never fails
	return "si-" + hex.EncodeToString(b[:])
}

func (a *api) endSilence(r *http.Request) (wire.SubmitReply, error) {
	k, candidates := a.State.Read().FindSilence(nil, r.PathValue("id"))
	s, err := service.FoundOne(k, "silence", r.PathValue("id"), candidates)
	if err != nil {
		return wire.SubmitReply{}, err
	}
	return a.proposeForID(r, wire.CmdPutSilence, wire.PutSilence{Silence: wire.Silence{ID: s.ID, Until: a.Now().UnixMilli() - 1}})
}
