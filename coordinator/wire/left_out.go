package wire

// LeftOut counts the rows or files that were excluded from training for one reason.
type LeftOut struct {
	Count  int64  `json:"count"`
	What   string `json:"what"` // row, file, event or answer
	Reason string `json:"reason"`
	At     string `json:"at,omitempty"` // location of the first occurrence
}
