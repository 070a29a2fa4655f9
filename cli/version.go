package cli

import (
	_ "embed"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/wire"
)

func (p *program) versionCommand() *cli.Command {
	return p.Command("version", "", "print the version", nil, func(*cli.Context) error {
		version, revision := buildVersion()
		if p.Format == "json" {
			return p.PrintJSON(map[string]any{
				"version": version, "revision": revision, "go": runtime.Version(), "feature_level": wire.FeatureLevel,
			})
		}
		p.Printf("cohort %s (%s, %s/%s)\n", version, runtime.Version(), runtime.GOOS, runtime.GOARCH)
		return nil
	})
}

// releaseNumber is the number of the latest release, as 1.LEVEL.PATCH. It is the source of all other version numbers.
//
//go:embed VERSION
var releaseNumber string

// The Makefile sets these variables at link time, from cli/package/version and the checkout's commit.
var linkedVersion, linkedRevision string //nolint:gochecknoglobals // for the linker

// Version returns the version and revision that were set at link time. A plain "go build" cannot tell whether it
// builds a release, so its version always has a suffix.
func buildVersion() (version, revision string) {
	if linkedVersion != "" {
		return linkedVersion, linkedRevision
	}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == "vcs.revision" {
				revision = s.Value
			}
		}
	}
	return strings.TrimSpace(releaseNumber) + "+0.unknown", revision
}
