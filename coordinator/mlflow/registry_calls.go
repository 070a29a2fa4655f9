package mlflow

// registryCalls returns the calls of the registry by their patterns.
func (s *server) registryCalls() map[string]handler {
	const api = " /api/2.0/mlflow/"
	return map[string]handler{
		"GET" + api + "registered-models/get":                  s.call(getModel),
		"GET" + api + "registered-models/search":               s.call(searchModels),
		"GET" + api + "registered-models/get-latest-versions":  s.call(getLatestVersions),
		"POST" + api + "registered-models/get-latest-versions": s.call(getLatestVersions),
		"GET" + api + "registered-models/alias":                s.call(getVersionByAlias),
		"GET" + api + "model-versions/get":                     s.call(getVersion),
		"GET" + api + "model-versions/search":                  s.call(searchVersions),
		"GET" + api + "model-versions/get-download-uri":        s.call(getDownloadURI),

		"POST" + api + "registered-models/alias":         forOperators(s.call(s.setAlias)),
		"DELETE" + api + "registered-models/alias":       forOperators(s.call(s.deleteAlias)),
		"POST" + api + "model-versions/transition-stage": forOperators(s.call(s.transitionStage)),
		"PATCH" + api + "model-versions/update":          forOperators(s.call(s.updateVersion)),
		"DELETE" + api + "model-versions/delete":         forOperators(s.call(s.deleteVersion)),
	}
}
