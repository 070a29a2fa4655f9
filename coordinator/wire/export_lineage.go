package wire

// RepeatedExport summarises the exports that a pipeline made to the same place.
type RepeatedExport struct {
	Count    int    `json:"count"` // number of exports, including the first
	LastJob  string `json:"last_job"`
	LastTime int64  `json:"last_time_ms"`
	// LocationPrefix is the text with which the locations of all these exports begin.
	LocationPrefix string `json:"location_prefix"`
}

// countExports returns the number of exports, including the repetitions.
func countExports(exports []Export) int {
	count := len(exports)
	for _, e := range exports {
		if e.Repeated != nil {
			count += e.Repeated.Count - 1
		}
	}
	return count
}

// ExportedDatasets lists datasets that show which students a pipeline may have exported.
type ExportedDatasets struct {
	Pipeline string   `json:"pipeline"`
	Datasets []string `json:"datasets"`
}

// ExportedStudents lists the erased students in exported datasets that an erasure replaces.
type ExportedStudents struct {
	ExportedDatasets
	Masked []string `json:"masked"` // hashes of the students' masked IDs; see HashMasked
}

// PutSuperset records that the dataset Superset has all students of the exported datasets.
type PutSuperset struct {
	ExportedDatasets
	Superset string `json:"superset"`
}
