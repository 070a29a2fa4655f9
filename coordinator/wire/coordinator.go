package wire

// Coordinator is one of the cluster's coordinators, as the responding coordinator sees it.
type Coordinator struct {
	ID      string `json:"id"`
	HTTP    string `json:"http"`   // address of its API, HOST:PORT
	Gossip  string `json:"gossip"` // HOST:PORT
	Raft    string `json:"raft"`   // HOST:PORT; empty if it has not joined the cluster yet
	Leader  bool   `json:"leader"`
	Voter   bool   `json:"voter"` // false while it is still catching up with the log
	Alive   bool   `json:"alive"` // whether gossip reports it as alive
	Version string `json:"version"`
	Level   int    `json:"feature_level"` // the highest feature level that its binary supports
	// Since is when the coordinator started running a binary that supports this feature level, in Unix milliseconds; 0
	// if unknown.
	Since   int64  `json:"feature_level_since_ms,omitempty"`
	Cluster string `json:"cluster,omitempty"` // the first characters of the cluster's name; empty if the coordinator has not joined yet
	// Provisional is true if the coordinator bootstrapped the cluster, and neither a second coordinator nor an operator
	// has confirmed the cluster.
	Provisional bool `json:"provisional,omitempty"`
	// SetAside counts the writes that are missing from this cluster because the coordinator accepted them in a
	// separate, provisional cluster before it rejoined.
	SetAside int         `json:"set_aside,omitempty"`
	Machine  *MachineUse `json:"machine,omitempty"` // null if not known yet
	// Fault is the leader's reason why a voter does not do its job: a follower stores none of the leader's entries, or the
	// leader cannot commit. It is empty for a follower that is down or catching up.
	Fault string `json:"fault,omitempty"`
}

// InitReply names the cluster that an operator has confirmed.
type InitReply struct {
	Cluster     string `json:"cluster"`
	Provisional bool   `json:"provisional"` // the cluster was provisional until this request
}

// JoinRequest is a coordinator's request to join the cluster or to update its address.
type JoinRequest struct {
	ID    string `json:"id"`
	HTTP  string `json:"http"`
	Raft  string `json:"raft"`
	Level int    `json:"feature_level"`
	// Cluster is the name of the cluster whose log the coordinator has; empty if it has no log.
	Cluster string `json:"cluster"`
	// Vote asks to become a voter. A coordinator sets it once its log has reached the index in the last JoinReply and
	// it holds every blob.
	Vote bool `json:"vote"`
}

// JoinReply reports the coordinator's membership in the cluster.
type JoinReply struct {
	Cluster string `json:"cluster"`
	Index   uint64 `json:"index"` // index of the leader's last log entry
	Voter   bool   `json:"voter"`
	// Coordinators lists all coordinators that the leader knows.
	Coordinators []Coordinator `json:"coordinators"`
}
