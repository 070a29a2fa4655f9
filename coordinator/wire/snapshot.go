package wire

// Snapshots of the whole cluster, for backups.
//
//	GET  /v1/snapshot                     SnapshotPoint, a line for each blob, the state's lines
//	POST /v1/snapshot/saved  Backup       SubmitReply: a backup is known to be good
//	POST /v1/snapshot/incomplete  Backup  SubmitReply: a backup lacks blobs
//	POST /v1/snapshot/restore?check=true  RestoreReply: whether the cluster is empty
//	POST /v1/snapshot/restore?index=N&sha256=HASH  the state's lines; RestoreReply

// SnapshotPoint is the moment that a snapshot of the cluster is of.
type SnapshotPoint struct {
	Taken   int64  `json:"taken_ms"`
	Cluster string `json:"cluster"`
	Version string `json:"version"`       // of the binary
	Level   int    `json:"feature_level"` // of the state
	Index   uint64 `json:"index"`
	// Contents count what a person looks for.
	Contents SnapshotContents `json:"contents"`
	// Blobs is how many hashes follow, a line each, before the state. They are all blobs that
	// the cluster holds.
	Blobs int `json:"blobs"`
	// Checkpoints are those that open jobs go on from. A training that goes on drops them.
	Checkpoints []string `json:"checkpoints,omitempty"`
}

// SnapshotContents counts records of a state.
type SnapshotContents struct {
	Jobs        int    `json:"jobs"`
	OpenJobs    int    `json:"open_jobs"`
	Schedules   int    `json:"schedules"`
	Versions    int    `json:"model_versions"`
	Deployments int    `json:"deployments"`
	SigningKeys int    `json:"signing_keys"` // public keys, which verify models
	Attempts    uint64 `json:"attempts"`
}

// RestoreReply says what a restored cluster holds.
type RestoreReply struct {
	Index     uint64           `json:"index"`
	StateHash string           `json:"state_sha256,omitempty"` // hash of the state as it was read
	Contents  SnapshotContents `json:"contents"`
}

// Backup is a snapshot that was saved.
type Backup struct {
	Taken int64  `json:"taken_ms"`
	Index uint64 `json:"index"`
	To    string `json:"to"` // the directory, file or bucket, with secrets removed
	Bytes int64  `json:"bytes"`
}

// PutBackup notes the newest good backup or, with CmdPutIncompleteBackup, the newest incomplete one. An older one changes nothing.
type PutBackup struct {
	Backup Backup `json:"backup"`
}
