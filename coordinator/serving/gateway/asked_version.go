package gateway

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"cohort/coordinator/wire"
)

// askedVersion returns the version that a request names by number or alias. It returns 0 if the deployment chooses the
// version, as for NAME and NAME@production. It also returns 0 for an unknown version or alias.
func (g *Gateway) askedVersion(r *http.Request) int {
	name, alias, _ := strings.Cut(modelOf(r), "@")
	if alias == "" || alias == string(wire.Production) {
		return 0
	}
	if v, ok := g.State.Read().VersionNamed(nil, name, alias); ok {
		return v.Version
	}
	return 0
}

// checkServes returns an error with wire.CodeConflict if a version has neither traffic nor a replica. A version with traffic is
// about to get a replica, so the request waits for it.
func (m *model) checkServes(version int) error {
	serving := m.orderVersions(0) // the versions with traffic; the bucket affects only their order
	if len(m.pools[version]) > 0 || slices.Contains(serving, version) {
		return nil
	}
	if len(serving) == 0 {
		return apiError(wire.CodeConflict, "%s@%d has no replica, and no other version is serving", m.name, version)
	}
	names := make([]string, len(serving))
	for k, v := range serving {
		names[k] = fmt.Sprintf("%s@%d", m.name, v)
	}
	return apiError(wire.CodeConflict, "%s@%d has no replica; currently serving: %s. To let the deployment choose the version, request the model %s",
		m.name, version, strings.Join(names, " and "), m.name)
}
