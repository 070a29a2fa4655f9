package routes

import (
	"crypto/rand"
	"encoding/hex"
	"net/http"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/api/service"
	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

func (a *api) serveAlerts() {
	a.handleOnLeader("GET /v1/alerts", a.listAlerts)
	a.handleOnLeader("GET /v1/alerts/{id}", a.getAlert)
	a.handleOnLeader("POST /v1/alerts/{id}/ack", a.ackAlert)
	a.handleOnLeader("GET /v1/silences", a.listSilences)
	a.handleOnLeader("POST /v1/silences", a.createSilence)
	a.handleOnLeader("POST /v1/silences/{id}/end", a.endSilence)
}

// longestSilence bounds a silence, so that a forgotten one does not last for ever.
const longestSilence = 30 * 24 * time.Hour

func (a *api) listAlerts(w http.ResponseWriter, r *http.Request) error {
	ended, err := countParameter(r, "ended", 0)
	if err != nil {
		return err
	}
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		found := v.OpenAlerts(on)
		if ended > 0 {
			found = slices.Concat(found, v.EndedAlerts(on, min(ended, wire.MaxListLimit)))
		}
		views, silences := []wire.AlertView{}, v.Silences(on)
		for _, k := range found {
			views = append(views, alertView(k, silences))
		}
		return views, nil
	})
}

func (a *api) getAlert(w http.ResponseWriter, r *http.Request) error {
	id := r.PathValue("id")
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		k, err := findAlert(v, on, id)
		if err != nil {
			return nil, err
		}
		return alertView(k, v.Silences(on)), nil
	})
}

// findAlert returns the incident that an id or a prefix of one means.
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

func (a *api) ackAlert(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.AckRequest](r)
	if err != nil {
		return err
	}
	k, err := findAlert(a.State.Read(), nil, r.PathValue("id"))
	if err != nil {
		return err
	}
	return a.proposeForID(w, r, wire.CmdAckAlert, wire.AckAlert{ID: k.ID, By: access.Of(r.Context()).Name, Note: q.Note})
}

func (a *api) listSilences(w http.ResponseWriter, r *http.Request) error {
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		if all := v.Silences(on); all != nil {
			return all, nil
		}
		return []wire.Silence{}, nil
	})
}

// createSilence adds a silence that begins now.
func (a *api) createSilence(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.SilenceRequest](r)
	if err != nil {
		return err
	}
	if err := checkSilence(q); err != nil {
		return err
	}
	return a.proposeForID(w, r, wire.CmdPutSilence, wire.PutSilence{Silence: wire.Silence{
		ID: silenceID(), Rule: q.Rule, Labels: q.Labels, Until: a.Now().UnixMilli() + q.ForMS,
		By: access.Of(r.Context()).Name, Reason: q.Reason,
	}})
}

func checkSilence(q wire.SilenceRequest) error {
	switch {
	case strings.TrimSpace(q.Reason) == "":
		return invalidRequest("a silence needs a reason, so that others know why notifications are suppressed")
	case q.ForMS < 1 || q.ForMS > longestSilence.Milliseconds():
		return invalidRequest("the maximum duration of a silence is %d hours, got %d ms", int(longestSilence.Hours()), q.ForMS)
	case q.All != (q.Rule == "" && len(q.Labels) == 0):
		return invalidRequest("specify which alerts to silence: set either \"all\", or at least one of \"rule\" and \"labels\"")
	}
	for name := range q.Labels {
		if !slices.Contains(jobfile.AlertLabels(), name) {
			return invalidRequest("label %q is unknown; known: %s", name, strings.Join(jobfile.AlertLabels(), ", "))
		}
	}
	return nil
}

// silenceID returns a random id.
func silenceID() string {
	var b [3]byte
	_, _ = rand.Read(b[:]) // never fails
	return "si-" + hex.EncodeToString(b[:])
}

func (a *api) endSilence(w http.ResponseWriter, r *http.Request) error {
	k, candidates := a.State.Read().FindSilence(nil, r.PathValue("id"))
	s, err := service.FoundOne(k, "silence", r.PathValue("id"), candidates)
	if err != nil {
		return err
	}
	return a.proposeForID(w, r, wire.CmdPutSilence, wire.PutSilence{Silence: wire.Silence{ID: s.ID, Until: a.Now().UnixMilli() - 1}})
}
