package wire

// ErasureRemains lists the places in the cluster that may still contain a student when the certificate is signed.
type ErasureRemains struct {
	// Kept lists the files of jobs that an erasure does not change.
	Kept []KeptFiles `json:"kept,omitempty"`
	// UncleanNodes names the nodes that had yet to clean their disks. MoreUncleanNodes counts those that a long list omits.
	UncleanNodes     []string `json:"unclean_nodes,omitempty"`
	MoreUncleanNodes int      `json:"more_unclean_nodes,omitempty"`
}

// KeptFiles describes files of all jobs and schedules with one name.
type KeptFiles struct {
	Job string `json:"job"`
	// Files has entries such as "data.lookup.file", "tidy: input export.csv" and "tidy: output events.csv". tidy is a stage.
	Files []string `json:"files"`
}
