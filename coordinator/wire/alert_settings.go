package wire

// AlertSettings configure alert rules and receivers. They override the alerts section in the configuration files of
// all coordinators.
type AlertSettings struct {
	// Text is YAML with the alerts section of a coordinator's configuration file; secrets are given as references. If it
	// is empty, the configuration files apply.
	Text string `json:"text"`
	Meta
}

// PutAlertSettings stores alert settings. CheckIndex is the expected ModifyIndex of the current settings; 0 skips the
// check.
type PutAlertSettings struct {
	Text       string `json:"text"`
	CheckIndex uint64 `json:"check_index,omitempty"`
}
