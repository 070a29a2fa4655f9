package dataplane

// RecordState says whether a stored record is part of a pipeline's dataset. It is 0 for every event of a dataset. Other values
// occur only among the stored records, from feature level 27; see lake.Extraction.Written.
type RecordState uint32
