package routes

import (
	"strconv"
	"strings"

	"cohort/coordinator/wire"
)

// The leader, not the admin, commits the promotion that ends a forced rollout, and the reason is the only part of the admin's
// request that a deployment keeps until then. The stored reason therefore ends with the admin's name, and responses split the
// two again. The format is stored, so it must not change.
const forcedByPrefix = ` (forced by "`

// leaderActor is the actor of the commands that the leader proposes by itself.
const leaderActor = "leader"

// joinForcedBy appends the admin's name to a reason. A blank reason stays blank, so that the state machine rejects it.
func joinForcedBy(reason, admin string) string {
	if strings.TrimSpace(reason) == "" || admin == "" {
		return reason
	}
	return reason + forcedByPrefix + strconv.Quote(admin)[1:] + ")"
}

// splitForcedBy reverses joinForcedBy. admin is empty if the stored reason has no name.
func splitForcedBy(stored string) (reason, admin string) {
	at := strings.LastIndex(stored, forcedByPrefix)
	if at < 0 || !strings.HasSuffix(stored, ")") {
		return stored, ""
	}
	admin, err := strconv.Unquote(stored[at+len(forcedByPrefix)-1 : len(stored)-1])
	if err != nil {
		return stored, ""
	}
	return stored[:at], admin
}

// attributeForced names the admin as the actor of a promotion that the leader committed for a forced deployment. If another
// user moved the traffic, that user remains the actor, and the reason names the admin.
func attributeForced(c wire.ModelChange) wire.ModelChange {
	reason, admin := splitForcedBy(c.Reason)
	if c.What == wire.ChangePromoted && admin != "" && (c.Actor == leaderActor || c.Actor == admin) {
		c.Actor, c.Reason = admin, reason
	}
	return c
}
