package wire

// AlertStatus is where an incident stands.
type AlertStatus string

// The statuses of an incident.
const (
	AlertFiring       AlertStatus = "firing"
	AlertAcknowledged AlertStatus = "acknowledged"
	AlertResolved     AlertStatus = "resolved"
)

// Alert is an incident: all that fires under one rule and group until it is over.
type Alert struct {
	ID       string            `json:"id"`
	Rule     string            `json:"rule"`
	Labels   map[string]string `json:"labels"`
	Status   AlertStatus       `json:"status"`
	Text     string            `json:"text"`  // what is wrong, and what to do
	Count    int               `json:"count"` // maximum number of items that were firing at the same time
	Since    int64             `json:"since_ms"`
	Ended    int64             `json:"ended_ms,omitempty"`
	Grown    int64             `json:"grown_ms,omitempty"` // when count last increased
	Notified map[string]int64  `json:"notified,omitempty"` // time of the last notification, by receiver
	By       string            `json:"by,omitempty"`       // who acknowledged it
	Note     string            `json:"note,omitempty"`
	Meta
}

// Silence suppresses the notifications of matching alerts. The alerts themselves are still raised.
type Silence struct {
	ID     string            `json:"id"`
	Rule   string            `json:"rule,omitempty"` // empty matches all rules
	Labels map[string]string `json:"labels,omitempty"`
	Until  int64             `json:"until_ms"`
	By     string            `json:"by"`
	Reason string            `json:"reason"`
	Meta
}

// PutAlerts opens, changes and resolves incidents, and keeps who was told.
type PutAlerts struct {
	Alerts []Alert           `json:"alerts,omitempty"`
	Told   []DeliveredNotice `json:"told,omitempty"`
}

// DeliveredNotice says that a receiver took the notice of how an incident stood at a time.
type DeliveredNotice struct {
	ID       string `json:"id"`
	Receiver string `json:"receiver"`
	At       int64  `json:"at_ms"`
}

// AckAlert says that a person takes care of an incident.
type AckAlert struct {
	ID   string `json:"id"`
	By   string `json:"by"`
	Note string `json:"note,omitempty"`
}

// PutSilence begins a silence, or ends the one of its ID with Until in the past.
type PutSilence struct {
	Silence Silence `json:"silence"`
}

// Holds reports whether a silence holds back the notices of an incident now,
// Unix milliseconds.
func (s *Silence) Holds(a *Alert, now int64) bool {
	if now >= s.Until || s.Rule != "" && s.Rule != a.Rule {
		return false
	}
	for k, v := range s.Labels {
		if a.Labels[k] != v {
			return false
		}
	}
	return true
}

// ReasonLeft begins the reason of a node that is down because it left in order.
const ReasonLeft = "left in order"
