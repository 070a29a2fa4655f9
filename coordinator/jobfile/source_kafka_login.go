package jobfile

import (
	"maps"
	"regexp"
	"slices"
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
	checkSASLExtensions(d, s)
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

// The syntax of extensions is from RFC 7628, section 3.1.
var (
	extensionName  = regexp.MustCompile(`^[A-Za-z]+$`)
	extensionValue = regexp.MustCompile(`^[ -~]+$`)
)

func checkSASLExtensions(d *decoder, s *settings.SASL) {
	const path = "source.kafka.sasl.extensions"
	extensions := s.Extensions.All()
	if len(extensions) > 0 && s.Mechanism != settings.SASLOAuth {
		d.errorAt(path, "does not apply to the mechanism %s: remove it", s.Mechanism)
		return
	}
	for _, name := range slices.Sorted(maps.Keys(extensions)) {
		switch full := path + "." + name; {
		case name == "auth":
			d.errorAt(full, "is reserved for the token: use source.kafka.sasl.token")
		case !extensionName.MatchString(name):
			d.errorAt(full, "is not a valid name: use only letters, as in logicalCluster")
		case !extensionValue.MatchString(extensions[name]):
			d.errorAt(full, "needs a value of printable ASCII characters")
		}
	}
}
