package wire

import "time"

// CertificateNotice is how long before its end a certificate is a problem. Nodes renew their own two months before.
const CertificateNotice = 14 * 24 * time.Hour

// Checkup is how a coordinator finds its machine, and its way to the other coordinators.
type Checkup struct {
	Node     string `json:"node"`
	Time     int64  `json:"time_ms"`    // of its clock
	Disk     int64  `json:"disk_bytes"` // of its data folder; 0: not known
	DiskFree int64  `json:"disk_free_bytes"`
	// Stream says that its server of the event stream is ready.
	Stream bool `json:"stream_ready"`
	// Unreachable are the ports of other coordinators to which it can't connect, each with the reason.
	Unreachable []string `json:"unreachable"`
	// Founds says that its file names no others to join: with an empty data folder it begins another cluster.
	Founds bool `json:"founds"`
	// CertificateEnds is when the certificate ends that people see, Unix milliseconds; 0: there is none.
	CertificateEnds int64 `json:"certificate_ends_ms,omitempty"`
	// Panics maps each background service that has panicked to the time of its last panic, in Unix milliseconds.
	Panics map[string]int64 `json:"panics,omitempty"`
}
