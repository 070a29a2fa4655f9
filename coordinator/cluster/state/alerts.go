package state

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// keepAlerts is the maximum number of resolved incidents that are kept. The same limit applies to expired silences.
const keepAlerts = 1000

func (t *tx) alert(id string) *wire.Alert {
	return firstRecord[wire.Alert](t.Txn, tableAlerts, "id", id)
}

// putAlerts stores the incidents that the leader detected, and the results of notifying the receivers.
func (t *tx) putAlerts(c wire.PutAlerts) (string, *wire.Error) {
	for _, a := range c.Alerts {
		if a.ID == "" || a.Rule == "" || a.Since == 0 {
			return "", refuseWith(wire.CodeInvalid, "an incident needs an id, a rule and a start time")
		}
		t.putAlert(a)
	}
	for _, notification := range c.Told {
		t.markNotified(notification)
	}
	t.putReceiverErrors(c.ReceiverErrors)
	t.dropAlerts()
	return "", nil
}

// setAlert stores a changed copy of an incident.
func (t *tx) setAlert(a wire.Alert, change func(*wire.Alert)) {
	change(&a)
	a.ModifyIndex = t.index
	t.put(tableAlerts, &a)
}

// markNotified records when a receiver was last notified, or last refused a notification.
func (t *tx) markNotified(n wire.DeliveredNotice) {
	if strings.HasPrefix(n.ID, wire.EventPrefix) && t.level() >= featurelevel.AlertEvents {
		t.markEventNotified(n)
		return
	}
	old := t.alert(n.ID)
	if old == nil {
		return
	}
	t.setAlert(*old, func(a *wire.Alert) {
		if n.Refused && t.level() >= featurelevel.ReceiverErrors {
			a.Refused = withLatestTime(a.Refused, n.Receiver, n.At)
		} else {
			a.Notified = withLatestTime(a.Notified, n.Receiver, n.At)
		}
	})
}

// withLatestTime returns a copy of times with a receiver's new time. The time never decreases, because notifications may
// be recorded out of order.
func withLatestTime(times map[string]int64, receiver string, at int64) map[string]int64 {
	updated := map[string]int64{}
	maps.Copy(updated, times)
	updated[receiver] = max(updated[receiver], at)
	return updated
}

// putAlert stores an incident that the leader detected. It preserves the acknowledgement, which a user sets, and the
// notification times, which markNotified sets. A new subject ends the acknowledgement. A resolved incident is never reopened.
func (t *tx) putAlert(a wire.Alert) {
	old := t.alert(a.ID)
	if old == nil {
		a.By = ""
		a.Note = ""
		a.Refused = nil
		a.CreateIndex = t.index
		t.setAlert(a, noChange)
		return
	}
	if old.Status == wire.AlertResolved {
		return
	}
	a.Notified = old.Notified
	a.Refused = old.Refused
	a.Since = old.Since
	a.CreateIndex = old.CreateIndex
	a.By = old.By
	a.Note = old.Note
	switch {
	case !old.Covers(a.Subjects):
		a.Status = wire.AlertFiring
		a.By = ""
		a.Note = ""
	case a.Status == wire.AlertFiring:
		a.Status = old.Status // an acknowledged incident stays acknowledged
	}
	if a.Status == wire.AlertResolved {
		// Set the end time after the last notification, so that every notified receiver also gets the resolution.
		for _, at := range a.Notified {
			a.Ended = max(a.Ended, at+1)
		}
		for _, at := range a.Refused {
			a.Ended = max(a.Ended, at+1)
		}
	}
	t.setAlert(a, noChange)
}

// dropAlerts deletes the oldest resolved incidents beyond keepAlerts.
func (t *tx) dropAlerts() {
	resolved := listRecords[wire.Alert](nil, t.Txn, tableAlerts, "over")
	excess := max(0, len(resolved)-keepAlerts)
	for _, a := range resolved[:excess] {
		t.remove(tableAlerts, a)
	}
}

// ackAlert records that a user has acknowledged an incident.
func (t *tx) ackAlert(c wire.AckAlert) (string, *wire.Error) {
	a := t.alert(c.ID)
	switch {
	case a == nil:
		return "", refuseWith(wire.CodeNotFound, "no alert %s", c.ID)
	case a.Status == wire.AlertResolved:
		return "", refuseWith(wire.CodeConflict, "alert %s is over", a.ID)
	case a.Status == wire.AlertAcknowledged && a.By == c.By && a.Note == c.Note:
		return "", refuseWith(wire.CodeConflict, "alert %s is acknowledged by %s already", a.ID, a.By)
	}
	t.setAlert(*a, func(a *wire.Alert) {
		a.Status = wire.AlertAcknowledged
		a.By = c.By
		a.Note = c.Note
	})
	return a.ID, nil
}

// putSilence creates a silence or expires an existing silence. An end time that has passed is a request to expire the
// silence. Any other change to an existing silence is rejected.
func (t *tx) putSilence(c wire.PutSilence) (string, *wire.Error) {
	s := c.Silence
	old := firstRecord[wire.Silence](t.Txn, tableSilences, "id", s.ID)
	hasEnded := s.Until <= t.now
	switch {
	case s.ID == "":
		return "", refuseWith(wire.CodeInvalid, "a silence needs an id")
	case old != nil && !hasEnded:
		return "", refuseWith(wire.CodeConflict, "silence %s exists", s.ID)
	case old != nil:
		ended := *old
		ended.Until = min(old.Until, s.Until)
		ended.ModifyIndex = t.index
		t.put(tableSilences, &ended)
	case hasEnded: // a request to expire a silence that does not exist
		return "", refuseWith(wire.CodeNotFound, "no silence %s", s.ID)
	case s.Reason == "":
		return "", refuseWith(wire.CodeInvalid, "a silence needs a reason")
	default:
		s.CreateIndex = t.index
		s.ModifyIndex = t.index
		t.put(tableSilences, &s)
	}
	t.dropSilences()
	return s.ID, nil
}

// dropSilences deletes the oldest expired silences beyond keepAlerts.
func (t *tx) dropSilences() {
	var expired []*wire.Silence
	for _, s := range listRecords[wire.Silence](nil, t.Txn, tableSilences, "id") {
		if s.Until <= t.now {
			expired = append(expired, s)
		}
	}
	slices.SortFunc(expired, func(a, b *wire.Silence) int {
		return cmp.Or(cmp.Compare(a.Until, b.Until), cmp.Compare(a.ID, b.ID))
	})
	excess := max(0, len(expired)-keepAlerts)
	for _, s := range expired[:excess] {
		t.remove(tableSilences, s)
	}
}

// resolvedAlertKey returns the index key that orders resolved incidents by end time, or nil for an open incident.
func resolvedAlertKey(a *wire.Alert) []byte {
	if a.Status != wire.AlertResolved {
		return nil
	}
	return append(numberKey(uint64(a.Ended)), textKey(a.ID)...)
}

// openAlertKey returns the index key that orders open incidents oldest first, or nil for a resolved incident.
func openAlertKey(a *wire.Alert) []byte {
	if a.Status == wire.AlertResolved {
		return nil
	}
	return append(numberKey(a.CreateIndex), textKey(a.ID)...)
}

// Alert returns the incident with the given ID.
func (v *View) Alert(w *Watch, id string) (*wire.Alert, bool) {
	return getRecord[wire.Alert](v, w, tableAlerts, id)
}

// OpenAlerts lists the unresolved incidents, oldest first.
func (v *View) OpenAlerts(w *Watch) []*wire.Alert {
	return allRecords[wire.Alert](v, w, tableAlerts, "open")
}

// ResolvedAlerts lists up to limit resolved incidents, most recently resolved first. A limit of 0 means all.
func (v *View) ResolvedAlerts(w *Watch, limit int) []*wire.Alert {
	newestFirst := v.scanBackward(w, tableAlerts, "over")
	return collectRecords[wire.Alert](newestFirst, limit)
}

// Silences lists all silences by ID, including expired silences.
func (v *View) Silences(w *Watch) []*wire.Silence {
	return allRecords[wire.Silence](v, w, tableSilences, "id")
}
