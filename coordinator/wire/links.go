package wire

// Links is the result of a member's check of its links to other workers, by node ID. The value is false for a link that
// is cut or too slow for training.
type Links map[string]bool

// Witness is a worker outside a training round, against which the members can check their links.
type Witness struct {
	Node string `json:"node"`
	Addr string `json:"addr"` // see Member.Addr
}
