package state

import "cohort/coordinator/wire"

// putAlertSettings stores the alert notification settings. It rejects the command if c.CheckIndex is neither 0 nor the
// ModifyIndex of the stored settings.
func (t *tx) putAlertSettings(c wire.PutAlertSettings) (string, *wire.Error) {
	updated := wire.AlertSettings{Text: c.Text, Meta: wire.Meta{CreateIndex: t.index, ModifyIndex: t.index}}
	old := firstRecord[wire.AlertSettings](t.Txn, tableAlertSettings, "id", "settings")
	if old != nil {
		updated.CreateIndex = old.CreateIndex
	}
	if c.CheckIndex != 0 && (old == nil || old.ModifyIndex != c.CheckIndex) {
		return "", refuseWith(wire.CodeConflict, "the settings of alerts have changed")
	}
	t.put(tableAlertSettings, &updated)
	return "", nil
}

// AlertSettings returns the stored alert notification settings. The zero value means that the coordinators'
// configuration files apply.
func (v *View) AlertSettings() wire.AlertSettings {
	if s, ok := getRecord[wire.AlertSettings](v, nil, tableAlertSettings, "settings"); ok {
		return *s
	}
	return wire.AlertSettings{}
}
