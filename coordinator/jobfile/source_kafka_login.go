package jobfile

import (
	"strings"

	"cohort/dataplane/settings"
)

func saslMechanisms() []string {
	return []string{"plain", "scram-sha-256", "scram-sha-512", settings.SASLOAuth, settings.SASLAWS}
}

func checkSASL(d *decoder, s *settings.SASL) {
	const path = "source.kafka.sasl"
	known := saslMechanisms()
	if s.Mechanism == "" {
		if *s != (settings.SASL{}) {
			d.errorAt(path+".mechanism", "is missing; known: %s", strings.Join(known, ", "))
		}
		return
	}
	d.oneOf(path+".mechanism", s.Mechanism, known...)
	needs := map[string]bool{"user": true, "password": true}
	switch s.Mechanism {
	case settings.SASLOAuth:
		needs = map[string]bool{"token": true}
	case settings.SASLAWS:
		needs = nil
	}
	for _, key := range []struct{ name, value string }{{"user", s.User}, {"password", s.Password}, {"token", s.Token}} {
		if full := path + "." + key.name; needs[key.name] {
			d.checkReference(full, key.value)
		} else if key.value != "" {
			d.errorAt(full, "does not apply to the mechanism %s: remove it", s.Mechanism)
		}
	}
}
