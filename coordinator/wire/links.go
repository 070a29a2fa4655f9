package wire

// Links is the result of a member's check of its links to other workers, by node ID. The value is false for a link that
// is cut or too slow for training.
type Links map[string]bool

// Witness is a worker outside a training round, against which the members can check their links.
type Witness struct {
	Node string `json:"node"`
	Addr string `json:"addr"` // see Member.Addr
}

// UnreachablePeer is a worker to which another worker cannot connect; see Node.UnreachablePeers.
type UnreachablePeer struct {
	Node    string `json:"node"`
	Session string `json:"session"`            // the entry applies only while the peer has this session
	Since   int64  `json:"since_ms,omitempty"` // when the cluster first stored the entry; ignored in a registration
}
