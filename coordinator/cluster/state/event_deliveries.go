package state

import "cohort/coordinator/wire"

// eventMemory is how long the deliveries of an event are kept, in milliseconds. It exceeds alert.MaxNoticeDelay, after
// which the leader no longer sends the event.
const eventMemory = 2 * 3600 * 1000

// eventDelivery records which receivers have accepted or permanently refused the notice of an event.
type eventDelivery struct {
	ID       string           `json:"id"`
	Notified map[string]int64 `json:"notified"`
	Updated  int64            `json:"updated_ms"`
}

// markEventNotified records a delivery, and forgets old events.
func (t *tx) markEventNotified(n wire.DeliveredNotice) {
	deleteRecords(t, tableEventDeliveries, func(d *eventDelivery) bool { return d.Updated < t.now-eventMemory })
	notified := withLatestTime(t.view().EventDeliveries(n.ID), n.Receiver, n.At)
	t.put(tableEventDeliveries, &eventDelivery{ID: n.ID, Notified: notified, Updated: t.now})
}

// EventDeliveries returns when each receiver was notified of an event.
func (v *View) EventDeliveries(id string) map[string]int64 {
	if d, ok := getRecord[eventDelivery](v, nil, tableEventDeliveries, id); ok {
		return d.Notified
	}
	return nil
}
