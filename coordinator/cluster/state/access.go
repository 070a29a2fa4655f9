package state

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// expiredTokenLife is how long an expired token stays listed, in milliseconds. Every login creates a token, so expired
// tokens must eventually be deleted.
const expiredTokenLife = 7 * 24 * 3600 * 1000

// putToken adds a token, and deletes the tokens that expired more than expiredTokenLife ago.
func (t *tx) putToken(c wire.PutToken) (string, *wire.Error) {
	token := c.Token
	sum, err := hex.DecodeString(token.Hash)
	if err != nil || len(sum) != sha256.Size || token.ID == "" {
		return "", refuseWith(wire.CodeInvalid, "a token needs an id and the SHA-256 of its secret in hex")
	}
	isTooNew := token.Role == wire.AccessResearcher && t.level() < featurelevel.Researchers
	if isTooNew || !slices.Contains(wire.Roles(), token.Role) {
		return "", refuseWith(wire.CodeInvalid, "role %q is unknown", token.Role)
	}
	if firstRecord[wire.Token](t.Txn, tableTokens, "id", token.ID) != nil {
		return "", refuseWith(wire.CodeConflict, "token %s is known", token.ID)
	}

	for _, old := range listRecords[wire.Token](nil, t.Txn, tableTokens, "id") {
		if old.Expires != 0 && old.Expires < t.now-expiredTokenLife {
			t.remove(tableTokens, old)
		}
	}
	t.put(tableTokens, &token)
	return token.ID, nil
}

// deleteToken revokes a token.
func (t *tx) deleteToken(c wire.DeleteToken) (string, *wire.Error) {
	token := firstRecord[wire.Token](t.Txn, tableTokens, "id", c.ID)
	if token == nil {
		return "", refuseWith(wire.CodeNotFound, "no token %q", c.ID)
	}
	t.remove(tableTokens, token)
	return token.ID, nil
}

// putAuthority adds a certificate authority (CA). It rejects the command unless c.After names the newest stored CA and
// the new CA starts later. For the first CA, c.After must be empty.
//
// Earlier CAs are retired if they expired before the new CA starts. The others expire at c.Until at the latest. An
// Until of 0 in a stored CA means that it has no expiry time.
func (t *tx) putAuthority(c wire.PutAuthority) (string, *wire.Error) {
	added := c.Authority
	existing := listRecords[wire.Authority](nil, t.Txn, tableAuthorities, "id") // oldest first
	followsNewest := c.After == ""
	if len(existing) > 0 {
		newest := existing[len(existing)-1]
		followsNewest = c.After == newest.ID && added.Since > newest.Since
	}
	if !followsNewest || added.ID == "" {
		return "", refuseWith(wire.CodeConflict, "the cluster has another authority by now")
	}

	for _, old := range existing {
		hasExpired := old.Until != 0 && old.Until < added.Since
		expiresTooLate := old.Until == 0 || old.Until > c.Until
		if hasExpired {
			t.retireAuthority(old)
		} else if expiresTooLate {
			shortened := *old
			shortened.Until = c.Until
			t.put(tableAuthorities, &shortened)
		}
	}
	t.put(tableAuthorities, &added)
	return added.ID, nil
}

// retireAuthority deletes the keys of a CA. Its certificates stay, because they link older tokens to the newest CA.
func (t *tx) retireAuthority(a *wire.Authority) {
	if t.level() < featurelevel.RetiredAuthorities {
		t.remove(tableAuthorities, a)
		return
	}
	retired := *a
	retired.Key = nil
	retired.Gossip = nil
	t.put(tableAuthorities, &retired)
}

// Tokens lists the tokens.
func (v *View) Tokens(w *Watch) []*wire.Token { return allRecords[wire.Token](v, w, tableTokens, "id") }

// TokenOf returns the token whose secret has the given hash.
func (v *View) TokenOf(hash string) (*wire.Token, bool) {
	t := firstRecord[wire.Token](v.txn, tableTokens, "hash", hash)
	return t, t != nil
}

// Authorities lists the certificate authorities, the newest first.
func (v *View) Authorities(w *Watch) (all []wire.Authority) {
	for _, a := range slices.Backward(allRecords[wire.Authority](v, w, tableAuthorities, "id")) {
		all = append(all, *a)
	}
	return all
}
