package alert

import (
	"fmt"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

const week = 7 * 24 * time.Hour

// findExpiringTokens adds the tokens that expire soon or have just expired. The notice is shorter for a short-lived token.
// An application's token counts until it is revoked, because it may have expired while the cluster was switched off.
func findExpiringTokens(in Input, add func(string, problem)) {
	for _, t := range in.View.Tokens(nil) {
		lifetime := time.Duration(t.Expires-t.Created) * time.Millisecond
		left := time.Duration(t.Expires-in.Now) * time.Millisecond
		isNear := left <= min(2*week, lifetime/4)
		isPast := t.Role != wire.AccessApp && -left >= week
		if t.Expires == 0 || !isNear || isPast || isMeantToExpire(t, lifetime) {
			continue
		}
		verb := "expires"
		if left <= 0 {
			verb = "expired"
		}
		add(jobfile.WhenTokenExpiring, problem{
			key:  t.ID + " " + verb, // the expiry notifies again, even after an acknowledgement
			text: fmt.Sprintf("the token %q (%s) %s at %s", shortenLine(t.Name), t.ID, verb, time.UnixMilli(t.Expires).UTC().Format("2006-01-02 15:04Z")),
			todo: fmt.Sprintf(`Create a new token with "cohort token create", give it to the application, and then run "cohort token revoke %s"`, t.ID),
		})
	}
}

// isMeantToExpire reports whether a token is a login, a join token, or a person's access for a few days.
func isMeantToExpire(t *wire.Token, lifetime time.Duration) bool {
	return t.By == wire.ByLogin || t.Role == wire.AccessNode || (t.Role != wire.AccessApp && lifetime <= week)
}
