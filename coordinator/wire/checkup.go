package wire

import "time"

// CertificateNotice is how long before its expiry a certificate is reported as a problem. Nodes renew their own
// certificates two months before expiry.
const CertificateNotice = 14 * 24 * time.Hour

// CorruptSnapshotNotice is how long a corrupt Raft snapshot is reported after it has been replaced.
const CorruptSnapshotNotice = 15 * time.Minute

// Checkup is a coordinator's report on its machine and on its connectivity to the other coordinators.
type Checkup struct {
	Node     string `json:"node"`
	Time     int64  `json:"time_ms"`    // the time on the coordinator's clock
	Disk     int64  `json:"disk_bytes"` // size of the disk with the data directory; 0 if unknown
	DiskFree int64  `json:"disk_free_bytes"`
	// Stream is true if the coordinator's event stream server is ready.
	Stream bool `json:"stream_ready"`
	// Unreachable lists the ports of other coordinators that this one cannot connect to, or at which another coordinator answers,
	// each with the reason.
	Unreachable []string `json:"unreachable"`
	// Founds is true if the configuration file lists no coordinators to join. With an empty data directory, the
	// coordinator would bootstrap a new cluster.
	Founds bool `json:"founds"`
	// OpenToNetwork is true if other machines can use the coordinator's API without a token.
	OpenToNetwork bool `json:"open_to_network,omitempty"`
	// CertificateEnds is when the certificate presented to clients expires, in Unix milliseconds; 0 if there is none.
	CertificateEnds int64 `json:"certificate_ends_ms,omitempty"`
	// Panics maps each background service that has panicked to the time of its last panic, in Unix milliseconds.
	Panics map[string]int64 `json:"panics,omitempty"`
	// LastShed is when the coordinator last rejected a request because of overload, in Unix milliseconds; 0 if never.
	LastShed int64 `json:"last_shed_ms,omitempty"`
	// ReportsOutage is true if the coordinator has notified an alert receiver of a lost quorum that still lasts.
	ReportsOutage bool `json:"reports_outage,omitempty"`
	// DiskFault describes a write that has stalled or failed recently.
	DiskFault string `json:"disk_fault,omitempty"`
	// Encrypted is true if the coordinator encrypts its data directory.
	Encrypted bool `json:"encrypted,omitempty"`
	// NeedsBackupKey is true if the configuration file has at_rest.key and backup.to, but no backup.key.
	NeedsBackupKey bool `json:"needs_backup_key,omitempty"`
	// BackupFault is the reason why the leader's last try to save a scheduled backup failed.
	BackupFault string `json:"backup_fault,omitempty"`
	// Stall is the reason why the coordinator cannot commit although it is the leader.
	Stall string `json:"stall,omitempty"`
	// LastCorruptSnapshot is the last time at which the coordinator's Raft snapshot was known to be corrupt, in Unix
	// milliseconds; 0 if never. The coordinator replaces a corrupt snapshot.
	LastCorruptSnapshot int64 `json:"last_corrupt_snapshot_ms,omitempty"`
	// UnreadableAuditFiles lists the full files of the audit trail that cannot be read. They are neither archived nor removed.
	UnreadableAuditFiles []string `json:"unreadable_audit_files,omitempty"`
	// Mask is the fingerprint of the coordinator's mask key, or empty if it has none.
	Mask *string `json:"mask,omitempty"`
	// KnownMasks has the fingerprints of all mask keys with which the coordinator reads histories, including the public key.
	KnownMasks []string `json:"known_masks,omitempty"`
	// CopiedBlobs counts the missing blobs that the coordinator has copied since its start. It rises while the coordinator joins.
	CopiedBlobs int64 `json:"copied_blobs,omitempty"`
	// StateHash is the hash of the replicated state after the log entry StateIndex. All coordinators hash the same entry, once an hour.
	StateHash  string `json:"state_hash,omitempty"`
	StateIndex uint64 `json:"state_index,omitempty"`
}

// HadCorruptSnapshot reports whether the coordinator's Raft snapshot was corrupt within CorruptSnapshotNotice before the
// checkup.
func (c Checkup) HadCorruptSnapshot() bool {
	return c.LastCorruptSnapshot != 0 && c.Time-c.LastCorruptSnapshot <= CorruptSnapshotNotice.Milliseconds()
}
