package oidc

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cohort/coordinator/wire"
)

// parseGroups parses a groups claim. Most providers send a list, but some send a single group as a string.
func parseGroups(claim json.RawMessage) ([]string, error) {
	var list []string
	if json.Unmarshal(claim, &list) == nil {
		return list, nil
	}
	var one string
	if err := json.Unmarshal(claim, &one); err != nil {
		return nil, fmt.Errorf("is neither a string nor a list of strings")
	}
	return []string{one}, nil
}

// maxListed is the maximum number of groups that an error lists, because some users are in hundreds of groups.
const maxListed = 20

// listGroups formats groups for an error message.
func listGroups(groups []string) string {
	if len(groups) == 0 {
		return "none"
	}
	shown := groups[:min(len(groups), maxListed)]
	text := Sanitize(strings.Join(shown, ", "))
	if more := len(groups) - len(shown); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

func sortedGroups(groups map[string]wire.Access) []string { return slices.Sorted(maps.Keys(groups)) }

// rolesOf returns the roles that a user's groups grant, most privileged first. The admin and operator roles include all
// lesser roles, so they are returned alone.
func (c Config) rolesOf(groups []string) (roles []wire.Access) {
	for _, role := range userRoles() {
		if !slices.ContainsFunc(groups, func(g string) bool { return c.Groups[g] == role }) {
			continue
		}
		roles = append(roles, role)
		if role == wire.AccessAdmin || role == wire.AccessOperator {
			break
		}
	}
	return roles
}
