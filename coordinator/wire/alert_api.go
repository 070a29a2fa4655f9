package wire

// HTTP routes for incidents and silences:
//
//	GET  /v1/alerts?ended=N           []AlertView: open incidents, oldest first, then the last N that ended
//	GET  /v1/alerts/receiver-errors   []ReceiverError
//	GET  /v1/alerts/{id}              AlertView
//	POST /v1/alerts/{id}/ack          AckRequest      SubmitReply
//	GET  /v1/silences                 []Silence, including expired silences
//	POST /v1/silences                 SilenceRequest  SubmitReply
//	POST /v1/silences/{id}/end                        SubmitReply

// AlertView is an alert as the API returns it.
type AlertView struct {
	Alert
	Silence string `json:"silence,omitempty"` // the silence that currently suppresses notifications
	// ReceiverErrors lists the current errors of all receivers. Lists of alerts omit it.
	ReceiverErrors []ReceiverError `json:"receiver_errors,omitempty"`
}

// AckRequest acknowledges an alert on behalf of the caller.
type AckRequest struct {
	Note string `json:"note,omitempty"`
}

// SilenceRequest suppresses notifications. It needs either Alert, or All, or at least one of Rule and Labels.
type SilenceRequest struct {
	Rule   string            `json:"rule,omitempty"`
	Labels map[string]string `json:"labels,omitempty"`
	All    bool              `json:"all,omitempty"` // match all alerts
	ForMS  int64             `json:"for_ms"`
	Reason string            `json:"reason"`
	// Alert is the ID of an alert. The silence covers only the jobs, nodes and models that the alert has now.
	Alert string `json:"alert,omitempty"`
}

// AlertCondition is the current state of a condition that alert rules can watch.
type AlertCondition struct {
	Name    string `json:"name"`
	Count   int    `json:"count"`          // number of problems; 0 if the condition does not hold
	Text    string `json:"text,omitempty"` // what is wrong, and what to do
	Watched bool   `json:"watched"`        // true if a rule watches the condition
}

// ReceiverTest is the result of sending a test message to a receiver.
type ReceiverTest struct {
	Receiver string `json:"receiver"`
	Error    string `json:"error,omitempty"` // absent if the receiver has accepted the message
}
