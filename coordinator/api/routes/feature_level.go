package routes

import (
	"net/http"
	"strconv"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// withFeatureLevel reports the cluster's feature level to clients that send their own level. Other requests, such as
// predictions, do not pay for reading the state.
func (a *api) withFeatureLevel(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get(wire.HeaderFeatureLevel) != "" {
			w.Header().Set(wire.HeaderFeatureLevel, strconv.Itoa(a.State.Read().Level()))
		}
		next.ServeHTTP(w, r)
	})
}

// checkMigration returns an error that names the voters for which the migration of outdated data waits.
func (a *api) checkMigration() error {
	level := a.State.Read().Level()
	if !featurelevel.IsOutdated(level) {
		return nil
	}
	if leader, _ := a.Consensus.Leader(); leader == "" {
		return nil
	}
	return wire.CheckMigration(level, featurelevel.Newest, a.Members.List())
}

// isWorkerTooOld reports whether the worker that has sent r is older than the previous release.
func isWorkerTooOld(r *http.Request) bool {
	level, err := strconv.Atoi(r.Header.Get(wire.HeaderFeatureLevel))
	return err != nil || level < featurelevel.Oldest
}
