package state_test

import (
	"cohort/coordinator/wire"
)

// loseBlob writes off a blob that the state refers to, and may find a written-off blob again.
func (g *generator) loseBlob() {
	c := wire.WriteOffBlob{Hash: draw(g, g.view().References()...).Hash, Reason: "the disks failed"}
	if segment := draw(g, g.view().AttemptSegments(0)...); g.oneIn(4) {
		c.Hash = segment.Hash
		c.Placeholder = &wire.AttemptSegment{First: segment.First, Last: segment.Last, Hash: g.drawHash("placeholder")}
	}
	c.Outputs = []string{c.Hash}
	g.propose(wire.CmdPutLostBlobs, wire.LostBlobs{Count: 1, Blobs: []wire.LostBlob{{Hash: c.Hash}}})
	g.request(wire.CmdWriteOffBlob, c)
	if g.oneIn(2) {
		g.propose(wire.CmdReinstateBlob, wire.ReinstateBlob{Hash: drawRecord(g, g.view().WrittenOffBlobs()).Hash})
	}
}

// manageAccess creates a token. It then revokes a token, or rotates the certificate authority.
func (g *generator) manageAccess() {
	g.request(wire.CmdPutToken, newTokenRecord(g.newID("token"), draw(g, 0, 1, g.now+roundMillis)))
	if g.oneIn(2) {
		g.request(wire.CmdDeleteToken, wire.DeleteToken{ID: drawRecord(g, g.view().Tokens(nil)).ID})
		return
	}
	g.request(wire.CmdPutAuthority, wire.PutAuthority{
		Authority: wire.Authority{ID: g.newID("authority"), Since: g.now},
		After:     draw(g, g.view().Authorities(nil)...).ID,
		Until:     g.now + roundMillis,
	})
}

// manageAlerts opens, updates or resolves an incident, and lets a user react.
func (g *generator) manageAlerts() {
	a := incident(draw(g, g.newID("incident"), drawRecord(g, g.view().OpenAlerts(nil)).ID))
	if g.oneIn(4) {
		a.Status = wire.AlertResolved
		a.Ended = g.now
	}
	notice := wire.DeliveredNotice{ID: a.ID, Receiver: "ops", At: g.now, Refused: g.now%2 == 1}
	failure := wire.ReceiverError{Receiver: "ops", Error: "status 503", At: g.now}
	if a.Status == wire.AlertResolved {
		failure.Error = ""
	}
	g.propose(wire.CmdPutAlerts, wire.PutAlerts{Alerts: []wire.Alert{a}, Told: []wire.DeliveredNotice{notice}, ReceiverErrors: []wire.ReceiverError{failure}})

	switch g.random.IntN(3) {
	case 0:
		g.request(wire.CmdAckAlert, wire.AckAlert{ID: a.ID, By: "ann"})
	case 1:
		silence := wire.Silence{ID: draw(g, "s1", "s2"), Rule: a.Rule, Reason: "known", Until: g.now + g.random.Int64N(3)*roundMillis}
		g.request(wire.CmdPutSilence, wire.PutSilence{Silence: silence})
	default:
		g.request(wire.CmdPutAlertSettings, wire.PutAlertSettings{Text: g.newID("settings"), CheckIndex: g.view().AlertSettings().ModifyIndex})
	}
}

func (g *generator) recordBackup() {
	backup := wire.Backup{Taken: g.now, Index: g.view().Index()}
	g.propose(draw(g, wire.CmdPutBackup, wire.CmdPutIncompleteBackup), wire.PutBackup{Backup: backup})
}

// recordAudit advances the head of an audit trail, or records that its old lines were removed.
func (g *generator) recordAudit() {
	c := wire.PutAudit{Key: []byte("key"), Coordinator: "c1", Lost: g.oneIn(4)}
	if trail, ok := g.view().AuditTrail(c.Coordinator); ok {
		c.After = trail.Head.Seq
		c.Removed = draw(g, nil, nil, &trail.Head)
	}
	c.Head = &wire.AuditHead{Seq: c.After + 1, Hash: g.drawHash("line")}
	g.propose(wire.CmdPutAudit, c)
}
