package oidc

import (
	"encoding/json"
	"fmt"
	"maps"

	"cohort/coordinator/wire"
)

// claimAppRoles is the claim in which Entra ID lists a user's app roles, which are specific to this application.
const claimAppRoles = "roles"

// isClaimOmitted reports whether the provider omitted a claim from a token and refers to another source for it (OpenID
// Connect Core, section 5.6.2). Entra ID does this for users in more than 200 groups, and calls it the groups overage
// claim. Some of its tokens have hasgroups instead of _claim_names.
func isClaimOmitted(claims map[string]json.RawMessage, key string) bool {
	var elsewhere map[string]json.RawMessage
	if json.Unmarshal(claims["_claim_names"], &elsewhere) == nil && elsewhere[key] != nil {
		return true
	}
	has := string(claims["hasgroups"])
	return key == defaultGroupsClaim && (has == "true" || has == `"true"`)
}

// findAppRoles returns the roles of a user whose groups were omitted from the token. It uses the token's Entra ID app
// roles instead. An app role counts if it is listed in login.groups or has the name of a cohort role.
func (v *Verifier) findAppRoles(name string, claims map[string]json.RawMessage) ([]wire.Access, error) {
	known := Config{Groups: map[string]wire.Access{}}
	for _, role := range userRoles() {
		known.Groups[string(role)] = role
	}
	maps.Copy(known.Groups, v.config.Groups)
	appRoles, err := parseGroups(claims[claimAppRoles])
	if roles := known.rolesOf(appRoles); err == nil && len(roles) > 0 {
		return roles, nil
	}
	return nil, fmt.Errorf("%w: the provider omitted the groups of %s from the ID token because there are too many: configure the "+
		"provider to list only the groups assigned to the application, or assign %s one of the app roles %s",
		ErrNoRole, name, name, joinRoles())
}
