// Package journeys tests the main user journeys end to end with the installed binary, in an
// environment that differs from a developer's. It contains only tests, which require the build tag
// journeys.
package journeys
