package state

import (
	"encoding/hex"
	"slices"

	"cohort/coordinator/wire"
)

// expiredTokenLife is how long an expired token stays listed, in milliseconds. Every login creates a token, so expired
// tokens must eventually be deleted.
const expiredTokenLife = 7 * 24 * 3600 * 1000

// putToken adds a token, and deletes the tokens that expired more than expiredTokenLife ago.
func (t *tx) putToken(c wire.PutToken) (string, *wire.Error) {
	k := c.Token
	if sum, err := hex.DecodeString(k.Hash); err != nil || len(sum) != 32 || k.ID == "" {
		return "", refuseWith(wire.CodeInvalid, "a token needs an id and the SHA-256 of its secret in hex")
	}
	if !slices.Contains(wire.Roles(), k.Role) {
		return "", refuseWith(wire.CodeInvalid, "role %q is unknown", k.Role)
	}
	if firstRecord[wire.Token](t.Txn, tableTokens, "id", k.ID) != nil {
		return "", refuseWith(wire.CodeConflict, "token %s is known", k.ID)
	}
	for _, old := range listRecords[wire.Token](nil, t.Txn, tableTokens, "id") {
		if old.Expires != 0 && old.Expires < t.now-expiredTokenLife {
			must(0, t.Delete(tableTokens, old))
		}
	}
	t.put(tableTokens, &k)
	return k.ID, nil
}

// deleteToken revokes a token.
func (t *tx) deleteToken(c wire.DeleteToken) (string, *wire.Error) {
	k := firstRecord[wire.Token](t.Txn, tableTokens, "id", c.ID)
	if k == nil {
		return "", refuseWith(wire.CodeNotFound, "no token %q", c.ID)
	}
	must(0, t.Delete(tableTokens, k))
	return k.ID, nil
}

// putAuthority adds a certificate authority (CA). Earlier CAs expire by c.Until, and CAs that have already expired are
// deleted.
func (t *tx) putAuthority(c wire.PutAuthority) (string, *wire.Error) {
	all := listRecords[wire.Authority](nil, t.Txn, tableAuthorities, "id")
	newest := ""
	if len(all) > 0 {
		newest = all[len(all)-1].ID
	}
	a := c.Authority
	if newest != c.After || a.ID == "" || (len(all) > 0 && a.Since <= all[len(all)-1].Since) {
		return "", refuseWith(wire.CodeConflict, "the cluster has another authority by now")
	}
	for _, old := range all {
		if old.Until != 0 && old.Until < a.Since {
			must(0, t.Delete(tableAuthorities, old))
		} else if old.Until == 0 || old.Until > c.Until {
			ended := *old
			ended.Until = c.Until
			t.put(tableAuthorities, &ended)
		}
	}
	t.put(tableAuthorities, &a)
	return a.ID, nil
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
