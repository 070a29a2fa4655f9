package watch

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"slices"

	"cohort/coordinator/wire"
)

// OutageFile lets a coordinator report an outage after a restart. Without a leader, Raft does not replay its log, so the
// state lacks every change since the last snapshot. The file exists once the coordinator has had a leader.
const OutageFile = "alerts.json"

// outageRecord is the content of OutageFile.
type outageRecord struct {
	Settings  wire.AlertSettings `json:"settings"`
	Silences  []*wire.Silence    `json:"silences"`
	Incidents []*wire.Alert      `json:"incidents"`
}

func parseOutageRecord(text []byte) (outageRecord, error) {
	var record outageRecord
	if err := json.Unmarshal(text, &record); err != nil {
		return outageRecord{}, err
	}
	if slices.Contains(record.Silences, nil) || slices.Contains(record.Incidents, nil) {
		return outageRecord{}, errors.New("a silence or an incident is null")
	}
	return record, nil
}

// loadFile reads OutageFile. If the file is unreadable, the settings of the last snapshot apply.
func (w *outageWatcher) loadFile() {
	text, err := w.Outages.Keys.Keys().ReadFile(w.Outages.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	var record outageRecord
	if err == nil {
		record, err = parseOutageRecord(text)
	}
	if err != nil {
		w.Log.Warn("the saved alert settings are unreadable and will be replaced", "file", w.Outages.Path, "error", err)
		record.Settings = w.State.Read().AlertSettings()
	}
	w.hadLeader = true
	w.saved = text
	w.stored = record.Settings
	w.silences = record.Silences
	w.incidents.Alerts = record.Incidents
}

// saveFile writes OutageFile if its content has changed. A failure stops no notice, because a full disk may have caused the outage.
func (w *outageWatcher) saveFile() {
	if !w.hadLeader || w.Outages.Path == "" {
		return
	}
	text, err := json.Marshal(outageRecord{Settings: w.stored, Silences: w.silences, Incidents: w.incidents.Alerts})
	if err == nil && !bytes.Equal(text, w.saved) {
		err = w.Outages.Keys.Keys().WriteFile(w.Outages.Path, text)
	}
	switch {
	case err == nil:
		w.saved = text
	case !w.saveFailed:
		w.Log.Warn("after a restart, this coordinator may not report a lost quorum", "file", w.Outages.Path, "error", err)
	}
	w.saveFailed = err != nil
}
